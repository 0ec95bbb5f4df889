// Assembles the BitTorrent client: discovery with the Peer Info Requester, and the Download Manager with its store.

import { Emitter } from '../runtime/emitter.ts';
import { Scope } from '../runtime/scope.ts';
import { openPeerTransport } from './base/transport/open-peer-transport.ts';
import type { PeerTransport, PeerTransportError } from './base/transport/peer-transport.ts';
import type { TransportMode } from './base/transport/transport-mode.ts';
import { ContentList } from './content/content-list.ts';
import { DownloadManager, type DownloadManagerOptions } from './content/download-manager.ts';
import type { PeerSources } from './content/peer-content.ts';
import { Discovery, type DiscoveryEvent, type DiscoveryOptions } from './discovery/discovery.ts';
import { poolOf } from './store/pool/thread-pool.ts';

/**
 * What changed around the client. After an outage or a move, it has told the trackers immediately, or will when one
 * answers.
 */
export type ClientNotice =
  | DiscoveryEvent
  /** A tracker has a message for the user, for example that it does not list this peer. */
  | {
      readonly type: 'tracker warning';
      readonly sha1: string;
      readonly name: string | undefined;
      readonly message: string;
    }
  /** This machine has new addresses. */
  | { readonly type: 'moved'; readonly addresses: readonly string[] };

/** What the user decides about a client. Higher layers pass it on whole. */
export interface ClientSettings
  extends Pick<DiscoveryOptions, 'host' | 'localDiscovery' | 'chosenName'>,
    Pick<DownloadManagerOptions, 'encryption' | 'compression' | 'uploadRate' | 'downloadRate' | 'seedingLimits'> {
  /** Default: 0, which picks a free port. */
  readonly port?: number | undefined;
  /** Default: `both`. */
  readonly transport?: TransportMode | undefined;
}

export interface ClientOptions
  extends ClientSettings,
    DiscoveryOptions,
    Omit<DownloadManagerOptions, 'transport' | 'isOwnAddress' | 'localInterfaces'>,
    Pick<PeerSources, 'guard' | 'publications'> {
  /** Replaces TCP and uTP, in simulations. */
  readonly peerTransport?: ((scope: Scope) => PeerTransport) | undefined;
}

/**
 * Downloads and seeds torrents. Callers use its parts directly.
 *
 * ```ts
 * const client = await Client.open({ dataFolder, cluster: { group: { host: '239.255.77.69', port: 6969 } } });
 * const wanted = await findWanted('debian.iso.torrent', client.discovery.directory);
 * const content = await client.contents.download(wanted, { folder: '/srv' });
 * content.on((event) => { ... });
 * await client.close();
 * ```
 */
export class Client {
  /** Owns all work of this client, and closes last. */
  readonly scope: Scope;
  readonly discovery: Discovery;
  readonly manager: DownloadManager;
  readonly contents: ContentList;
  readonly #events = new Emitter<ClientNotice>();
  #closed: Promise<void> | undefined;

  /** @throws {TrackerError} BAD_INTERFACE {@link PeerTransportError} {@link StoreError} */
  static async open(options: ClientOptions): Promise<Client> {
    const client = new Client({ ...options, scope: options.scope ?? Scope.root() });
    try {
      await client.discovery.cluster.open();
      await listen(client.manager, options);
      return client;
    } catch (error) {
      // The first error is reported already.
      await client.close().catch(() => {});
      throw error;
    }
  }

  private constructor(options: ClientOptions & { readonly scope: Scope }) {
    const { scope, guard, publications } = options;
    const transport = options.peerTransport?.(scope) ?? openPeerTransport(options.transport ?? 'both', scope);
    this.scope = scope;
    this.discovery = new Discovery(options, transport, (event) => this.#events.emit(event));
    const { cluster, trackers, neighbours, network, networks } = this.discovery;
    this.manager = new DownloadManager({
      ...options,
      transport: this.discovery.transport,
      isOwnAddress: (host) => network.isOwnAddress(host),
      localInterfaces: () => network.interfaces.listening,
    });
    this.contents = new ContentList(this.manager, {
      guard,
      publications,
      cluster,
      trackers,
      neighbours,
      networks,
      isTrackerNamed: cluster.isNamed,
      warned: ({ sha1, name }, message) => this.#events.emit({ type: 'tracker warning', sha1, name, message }),
    });
    network.onMoved((addresses) => this.#moved(addresses));
  }

  /** The port that it listens on. */
  get port(): number {
    return this.manager.address?.port ?? 0;
  }

  /** The listener also learns what blocks multicast DNS already. @returns a function that removes it */
  on(listener: (event: ClientNotice) => void): () => void {
    const { blocked } = this.discovery.network;
    if (blocked) listener(blocked);
    return this.#events.on(listener);
  }

  /**
   * Stops cleanly: tells the trackers, and makes all written data durable. If one part fails, the others still close.
   * May be called more than once.
   * @param higherLayers close these first, while the network is still open for their last messages
   */
  close(...higherLayers: { close(): unknown }[]): Promise<void> {
    this.#closed ??= closeInOrder([
      () => this.discovery.directory.close(),
      ...higherLayers.map((layer) => () => layer.close()),
      () => this.discovery.neighbours?.close(),
      () => this.contents.close(),
      () => this.discovery.close(),
      () => this.manager.close(),
      () => this.scope.close(),
      // Creating a torrent has kept its thread until now.
      () => poolOf(this.scope).endIdleThreads(),
    ]);
    return this.#closed;
  }

  /** @param addresses new ones; none if the machine only woke up */
  #moved(addresses: readonly string[]): void {
    if (this.#closed) return;
    for (const content of this.contents.all) content.moved();
    if (addresses.length > 0) this.#events.emit({ type: 'moved', addresses });
  }
}

/** Listens on both IPv4 and IPv6 if the system supports them. */
async function listen(manager: DownloadManager, { host, port = 0 }: ClientOptions): Promise<void> {
  if (host !== undefined) return await manager.listen(host, port);
  try {
    await manager.listen('::', port);
  } catch (error) {
    if ((error as PeerTransportError).code !== 'CANNOT_LISTEN') throw error;
    await manager.listen('0.0.0.0', port);
  }
}

async function closeInOrder(steps: readonly (() => unknown)[]): Promise<void> {
  const errors: unknown[] = [];
  for (const step of steps) await Promise.try(step).catch((error) => errors.push(error));
  if (errors.length > 0) throw errors[0];
}
