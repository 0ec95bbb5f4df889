import { openPeerTransport } from '../../peer/base/transport/open-peer-transport.ts';
import type { PeerTransport, PeerTransportError } from '../../peer/base/transport/peer-transport.ts';
import type { TransportMode } from '../../peer/base/transport/transport-mode.ts';
import { ContentList } from '../../peer/content/content-list.ts';
import { DownloadManager, type DownloadManagerOptions } from '../../peer/content/download-manager.ts';
import type { PeerSources } from '../../peer/content/peer-content.ts';
import { Discovery, type DiscoveryEvent, type DiscoveryOptions } from '../../peer/discovery/discovery.ts';
import type { OwnData } from '../../peer/disk/tree/own-data.ts';
import type { HashMemory } from '../../peer/store/create-torrent/hash-memory.ts';
import { poolOf } from '../../peer/store/pool/thread-pool.ts';
import { Emitter } from '../../runtime/emitter.ts';
import { Scope } from '../../runtime/scope.ts';
import { PrivateFiles } from '../entries/private-files.ts';
import { Paths } from '../paths/paths.ts';
import { Publisher, type PublisherWarning } from '../versions/publisher.ts';
import type { PathKeys } from '../versions/signing/path-keys.ts';
import { VersionNetwork } from '../versions/version-network.ts';

/**
 * What changed around the peer. After an outage or a move, it has told the trackers immediately, or will when one
 * answers.
 */
export type PeerNotice =
  | DiscoveryEvent
  | PublisherWarning
  /** A tracker has a message for the user, for example that it does not list this peer. */
  | {
      readonly type: 'tracker warning';
      readonly sha1: string;
      readonly name: string | undefined;
      readonly message: string;
    }
  /** This machine has new addresses. */
  | { readonly type: 'moved'; readonly addresses: readonly string[] };

export interface PeerOptions
  extends DiscoveryOptions,
    Omit<DownloadManagerOptions, 'transport' | 'isOwnAddress' | 'localInterfaces'> {
  /** Default: 0, which picks a free port. */
  readonly port?: number | undefined;
  /** Default: `both`. */
  readonly transport?: TransportMode | undefined;
  /** Replaces TCP and uTP, in simulations. */
  readonly peerTransport?: ((scope: Scope) => PeerTransport) | undefined;
  /**
   * Signs what the cluster learns of shared files, so that a new version of them replaces the older one in its list.
   */
  readonly pathKeys?: PathKeys | undefined;
  /** Saves hashing unchanged files when a path is shared again. */
  readonly hashes?: HashMemory | undefined;
  /** Our own secrets, and where received files are recorded. */
  readonly own?: OwnData | undefined;
  /**
   * Resumes all contents of earlier runs, and saves what the next run needs to do the same. Only one process may use
   * this.
   */
  readonly remembers?: boolean;
}

/**
 * Assembles the parts of a peer: discovery, which finds contents and peers, the Download Manager, which transfers the
 * data, and the layers above them. Callers use the parts directly.
 *
 * ```ts
 * const peer = await Peer.open({ dataFolder, cluster: { group: { host: '239.255.77.69', port: 6969 } } });
 * const shared = await peer.paths.share('/srv/big.iso');
 * const wanted = await findWanted('other.iso', peer.discovery.directory);
 * await peer.contents.download(wanted, { folder: '/srv' });
 * await peer.close();
 * ```
 */
export class Peer {
  /** Owns all work of this peer, and closes last. */
  readonly scope: Scope;
  readonly discovery: Discovery;
  readonly manager: DownloadManager;
  readonly contents: ContentList;
  readonly versions: VersionNetwork;
  readonly paths: Paths;
  /** See `PeerOptions.pathKeys`. */
  readonly keys: PathKeys | undefined;
  /** See `PeerOptions.own`. */
  readonly own: OwnData | undefined;
  readonly #events: Emitter<PeerNotice>;
  #closed: Promise<void> | undefined;

  /** @throws {TrackerError} BAD_INTERFACE {@link PeerTransportError} {@link StoreError} */
  static async open(given: PeerOptions): Promise<Peer> {
    const options = { ...given, scope: given.scope ?? Scope.root() };
    const { scope } = options;
    const events = new Emitter<PeerNotice>();
    const transport = options.peerTransport?.(scope) ?? openPeerTransport(options.transport ?? 'both', scope);
    const discovery = new Discovery(options, transport, (event) => events.emit(event));
    const manager = new DownloadManager({
      ...options,
      transport: discovery.transport,
      isOwnAddress: (host) => discovery.network.isOwnAddress(host),
      localInterfaces: () => discovery.network.interfaces.listening,
    });
    let peer: Peer | undefined;
    try {
      await discovery.cluster.open();
      await listen(manager, options);
      peer = new Peer(options, manager, discovery, events);
      await peer.paths.restore();
      return peer;
    } catch (error) {
      // The first error is reported already.
      await (peer ?? manager).close().catch(() => {});
      await discovery.close();
      await scope.close().catch(() => {});
      throw error;
    }
  }

  private constructor(
    { dataFolder, pathKeys: keys, hashes, own, remembers = false, scope }: PeerOptions & { readonly scope: Scope },
    manager: DownloadManager,
    discovery: Discovery,
    events: Emitter<PeerNotice>,
  ) {
    const { cluster, trackers, neighbours, network, networks } = discovery;
    network.onMoved((addresses) => this.#moved(addresses));
    this.scope = scope;
    this.#events = events;
    this.discovery = discovery;
    this.manager = manager;
    this.keys = keys;
    this.own = own;
    const warned: PeerSources['warned'] = ({ sha1, name }, message) =>
      this.#events.emit({ type: 'tracker warning', sha1, name, message });
    const privateFiles = new PrivateFiles(dataFolder, own, scope);
    const sources = {
      guard: privateFiles,
      cluster,
      trackers,
      neighbours,
      networks,
      isTrackerNamed: cluster.isNamed,
      pathKeys: keys,
      warned,
    };
    this.contents = new ContentList(manager, sources);
    const { peerId, transport } = manager;
    const member = {
      peerId,
      port: this.port,
      transport,
      identity: dataFolder,
      machine: network.machine.hostname(),
      chosenName: () => network.chosenName,
      scope,
    };
    this.versions = new VersionNetwork({ ...member, cluster, neighbours, directory: discovery.directory });
    manager.sharePort(this.versions);
    const { contents, versions } = this;
    const publisher = keys && new Publisher(keys, versions, (warning) => this.#events.emit(warning));
    this.paths = new Paths(
      { discovery, manager, contents, versions, keys, publisher, hashes, own, privateFiles, scope },
      remembers,
    );
  }

  /** The port that this peer listens on. */
  get port(): number {
    return this.manager.address?.port ?? 0;
  }

  /** The listener also learns what blocks multicast DNS already. @returns a function that removes it */
  on(listener: (event: PeerNotice) => void): () => void {
    const { blocked } = this.discovery.network;
    if (blocked) listener(blocked);
    return this.#events.on(listener);
  }

  /** Stops cleanly: tells the trackers, and makes all written data durable. May be called more than once. */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  /** @param addresses new ones; none if the machine only woke up */
  #moved(addresses: readonly string[]): void {
    if (this.#closed) return;
    this.versions.moved();
    for (const content of this.contents.all) content.moved();
    if (addresses.length > 0) this.#events.emit({ type: 'moved', addresses });
  }

  /**
   * The higher layers close first, and the network stays open for their farewells. If one part fails, the others still
   * close.
   */
  async #close(): Promise<void> {
    const inOrder = [
      () => this.discovery.directory.close(),
      () => this.paths.close(),
      () => this.versions.close(),
      () => this.discovery.neighbours?.close(),
      () => this.contents.close(),
      () => this.discovery.close(),
      () => this.manager.close(),
      () => this.scope.close(),
      // A share has kept its thread until now.
      () => poolOf(this.scope).endIdleThreads(),
    ];
    const errors: unknown[] = [];
    for (const close of inOrder) await Promise.try(close).catch((error) => errors.push(error));
    if (errors.length > 0) throw errors[0];
  }
}

/** Listens on both IPv4 and IPv6 if the system supports them. */
async function listen(manager: DownloadManager, { host, port = 0 }: PeerOptions): Promise<void> {
  if (host !== undefined) return await manager.listen(host, port);
  try {
    await manager.listen('::', port);
  } catch (error) {
    if ((error as PeerTransportError).code !== 'CANNOT_LISTEN') throw error;
    await manager.listen('0.0.0.0', port);
  }
}
