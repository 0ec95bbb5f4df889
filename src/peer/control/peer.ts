import { resolve } from 'node:path';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { isLoopback } from '../../net/address.ts';
import { AddressWatch } from '../../net/address-watch.ts';
import type { MdnsSocket } from '../../net/discovery/mdns-socket.ts';
import type { SigningKey } from '../../runtime/ed25519.ts';
import type { PskTls } from '../base/encryption/psk-tls.ts';
import type { SentKeys } from '../base/encryption/sent-keys.ts';
import { openPeerTransport } from '../base/transport/open-peer-transport.ts';
import type { PeerTransportError } from '../base/transport/peer-transport.ts';
import type { TransportMode } from '../base/transport/transport-mode.ts';
import type { PeerContentOptions, StartMode } from '../content/content-options.ts';
import type { ContentWatch } from '../content/content-registry.ts';
import { DownloadManager, type DownloadManagerOptions, type TransferRates } from '../content/download-manager.ts';
import type { GetOptions } from '../content/get-options.ts';
import type { PeerContent, PeerSources } from '../content/peer-content.ts';
import type { Remembered, RememberedContents } from '../content/remembered-contents.ts';
import type { PlaceKeys } from '../content/signing/place-keys.ts';
import { checkedName, findWanted, type WantedContent } from '../content/wanted-content.ts';
import type { LinkEvent } from '../discovery/cluster/cluster-link.ts';
import type { ClusterLookup } from '../discovery/cluster/cluster-sockets.ts';
import type { NameMatch } from '../discovery/cluster/find-content.ts';
import { Directory, type LateNamesake } from '../discovery/directory.ts';
import type { Blockage } from '../discovery/local/blockage.ts';
import { Neighbourhood } from '../discovery/local/neighbourhood.ts';
import { PeerInfoRequester } from '../discovery/peer-info-requester.ts';
import { TrackerClient } from '../discovery/trackers/tracker-client.ts';
import { type SharedPath, type ShareOptions, sharePath } from '../paths/share-path.ts';
import type { Intent } from '../paths/update/update-intents.ts';
import { Updates } from '../paths/update/updates.ts';
import { Publisher, type PublisherWarning } from '../paths/versions/publisher.ts';
import { VersionNetwork } from '../paths/versions/version-network.ts';
import type { HashMemory } from '../store/create-torrent/hash-memory.ts';
import type { Content } from '../store/database.ts';
import { ContentVersion } from '../swarm/versions/content-version.ts';
import { restoreContents, toRemember } from './restore-contents.ts';

/** What changed around the peer. After an outage or a move, it has told the trackers immediately, or will when one answers. */
export type PeerEvent =
  | LinkEvent
  | Blockage
  | LateNamesake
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

export interface PeerOptions extends Omit<DownloadManagerOptions, 'transport' | 'keepsEdits'> {
  /** Where to find the cluster. */
  readonly cluster: ClusterLookup;
  /** The address to listen on. Default: all addresses of the machine. */
  readonly host?: string | undefined;
  /** Default: 0, which picks a free port. */
  readonly port?: number | undefined;
  /** Default: `both`. */
  readonly transport?: TransportMode | undefined;
  /** Finds names and peers in the same network without a tracker, and opens firewalls for them. Default: true. */
  readonly localDiscovery?: boolean | undefined;
  /** Signs what the cluster learns of shared files, so that a new version of them replaces the older one in its list. */
  readonly places?: PlaceKeys | undefined;
  /** Saves hashing unchanged files when a path is shared again. */
  readonly hashes?: HashMemory | undefined;
  /** Resumes all contents of earlier runs, and saves what the next run needs to do the same. Only one process may use this. */
  readonly remembers?: boolean;
}

export type { GetOptions, SharedPath, ShareOptions };

/** The user's decision about files that are in the way of a content. */
export interface ResumeOptions {
  /** Replaces the files. */
  readonly overwrite?: boolean | undefined;
  /** Saves the content in another folder, given by its absolute path, or under another name. */
  readonly folder?: string | undefined;
  readonly saveAs?: string | undefined;
}

interface Sources extends Pick<PeerOptions, 'places' | 'hashes' | 'dataFolder'> {
  readonly neighbours: Neighbourhood | undefined;
  readonly directory: Directory;
  readonly updates: Updates;
}

/**
 * A peer with the contents that it shares and downloads. It combines the Peer Info Requester, which finds contents and peers,
 * with the Download Manager, which transfers the data.
 *
 * ```ts
 * const peer = await Peer.open({ dataFolder, cluster: { group: { host: '239.255.77.69', port: 6969 } } });
 * const shared = await peer.share('/srv/big.iso');
 * const wanted = await peer.get(await peer.find('other.iso'), { folder: '/srv' });
 * await peer.close();
 * ```
 */
export class Peer {
  readonly requester: PeerInfoRequester;
  readonly directory: Directory;
  readonly versions: VersionNetwork;
  readonly updates: Updates;
  readonly #publisher: Publisher | undefined;
  readonly #manager: DownloadManager;
  readonly #trackers = new TrackerClient();
  /** Contents of earlier runs, by sha1. */
  readonly #remembered: ReadonlyMap<string, Content>;
  /** Undefined unless contents resume automatically. */
  readonly #memory: RememberedContents | undefined;
  readonly #addresses: AddressWatch;
  readonly #neighbours: Neighbourhood | undefined;
  readonly #hashes: HashMemory | undefined;
  readonly #sources: PeerSources;
  readonly #listeners: Set<(event: PeerEvent) => void>;
  #isRestored = false;
  #closed: Promise<void> | undefined;

  /** @throws {TrackerError} BAD_INTERFACE {@link PeerTransportError} {@link StoreError} */
  static async open(options: PeerOptions): Promise<Peer> {
    const { host, cluster, localDiscovery = true } = options;
    const listeners = new Set<(event: PeerEvent) => void>();
    const onEvent = (event: PeerEvent) => {
      for (const listener of listeners) listener(event);
    };
    const plain = openPeerTransport(options.transport ?? 'both');
    const neighbours = localDiscovery
      ? new Neighbourhood({ ...cluster, host, transport: plain, onBlockage: onEvent })
      : undefined;
    const transport = neighbours?.transport ?? plain;
    const manager = new DownloadManager({ ...options, transport, keepsEdits: options.remembers });
    const updates = new Updates(manager, options.dataFolder);
    let requester: PeerInfoRequester | undefined;
    try {
      const prefersNetwork = localDiscovery && !isLoopback(host ?? '');
      requester = await PeerInfoRequester.open({ ...cluster, prefersNetwork, onEvent });
      const intents = await updates.recover();
      const remembered = await manager.savedContents();
      await listen(manager, options);
      // With --tracker, the user has said whose list counts.
      const directory = new Directory(requester, cluster.instances ? undefined : neighbours, onEvent);
      const sources = {
        neighbours,
        directory,
        updates,
        places: options.places,
        hashes: options.hashes,
        dataFolder: options.dataFolder,
      };
      if (!options.remembers) return new Peer(requester, manager, remembered, undefined, listeners, sources);
      const { RememberedContents } = await import('../content/remembered-contents.ts');
      const memory = new RememberedContents(options.dataFolder);
      const last = await memory.load();
      const peer = new Peer(requester, manager, remembered, memory, listeners, sources);
      await peer.#restore(last, intents);
      return peer;
    } catch (error) {
      // The first error is reported already.
      await updates.close();
      await manager.close().catch(() => {});
      await requester?.close();
      neighbours?.close();
      throw error;
    }
  }

  private constructor(
    requester: PeerInfoRequester,
    manager: DownloadManager,
    remembered: readonly Content[],
    memory: RememberedContents | undefined,
    listeners: Set<(event: PeerEvent) => void>,
    { neighbours, directory, updates, places, hashes, dataFolder }: Sources,
  ) {
    this.updates = updates;
    updates.get = (wanted, options) => this.get(wanted, options);
    this.directory = directory;
    this.#neighbours = neighbours;
    this.#hashes = hashes;
    const warned = ({ sha1, name }: PeerContent, message: string) =>
      this.#tell({ type: 'tracker warning', sha1, name, message });
    this.#sources = { cluster: requester, trackers: this.#trackers, neighbours, places, warned };
    this.#listeners = listeners;
    this.#addresses = new AddressWatch((addresses) => this.#moved(addresses));
    this.requester = requester;
    this.#manager = manager;
    this.#remembered = new Map(remembered.map((each) => [each.sha1, each]));
    this.#memory = memory;
    const { peerId, transport } = manager;
    const member = { peerId, port: this.port, transport, identity: dataFolder, random: Math.random };
    this.versions = new VersionNetwork({ ...member, cluster: requester, neighbours });
    manager.sharePort(this.versions);
    this.#publisher = places && new Publisher(places, this.versions, (warning) => this.#tell(warning));
  }

  get contents(): readonly PeerContent[] {
    return this.#manager.contents.all;
  }

  content(sha1: string): PeerContent | undefined {
    return this.#manager.contents.get(sha1);
  }

  get pskTls(): PskTls {
    return this.#manager.pskTls;
  }

  get sentKeys(): SentKeys<PeerContent> {
    return this.#manager.sentKeys;
  }

  watch(): ContentWatch {
    return this.#manager.contents.watch();
  }

  /** Bytes of all contents together since the start. */
  get transferred(): { readonly down: number; readonly up: number } {
    const { downMeter, upMeter } = this.#manager.traffic;
    return { down: downMeter.total, up: upMeter.total };
  }

  /** The port that this peer listens on. */
  get port(): number {
    return this.#manager.address?.port ?? 0;
  }

  /** The socket for questions and answers in the local network; undefined without local discovery. */
  get mdns(): MdnsSocket | undefined {
    return this.#neighbours?.mdns;
  }

  /** See `Neighbourhood.admit`. Does nothing without local discovery. */
  admit(endpoint: PeerEndpoint): void {
    this.#neighbours?.admit(endpoint);
  }

  /** Limits for all contents together, in bytes per second; Infinity for no limit. */
  get rates(): TransferRates {
    return this.#manager.rates;
  }

  /** Changes the limits with immediate effect. Omitted limits stay as they are. */
  setRates(rates: Partial<TransferRates>): void {
    this.#manager.setRates(rates);
  }

  /** @returns a function that removes the listener */
  on(listener: (event: PeerEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Finds a content by its sha1, magnet link, torrent file path or name. @throws as `findWanted` */
  find(text: string, signal?: AbortSignal, match?: NameMatch): Promise<WantedContent> {
    return findWanted(text, this.directory, signal, match);
  }

  /**
   * Creates a torrent from a file or folder, and shares it. It replaces an earlier version that was shared from the same path.
   * @throws as `makeTorrent`; {@link StoreError}
   */
  share(path: string, options: ShareOptions = {}): Promise<SharedPath> {
    return sharePath(path, options, {
      manager: this.#manager,
      publisher: this.#publisher,
      places: this.#sources.places,
      hashes: this.#hashes,
      add: (made) => this.#add(made),
      remove: (sha1) => this.remove(sha1),
    });
  }

  /**
   * Downloads a content, or returns the existing one. A download from an earlier run resumes without fetching its metadata again.
   * @throws {StoreError} {@link WantedError} BAD_NAME
   */
  async get(wanted: WantedContent, getOptions: GetOptions): Promise<PeerContent> {
    const {
      folder,
      peers = [],
      choices,
      start,
      sent,
      manifestHash,
      replaces,
      beforeOpening,
      version,
      publisher,
    } = getOptions;
    if (wanted.saveAs !== undefined) checkedName(wanted.saveAs);
    const sha1 = formatInfoHash(wanted.infoHash);
    const metainfo = wanted.metainfo ?? this.#remembered.get(sha1)?.metainfo;
    const options = {
      ...wanted,
      metainfo,
      folder: resolve(folder),
      peers: [...wanted.peers, ...peers].map((peer) => ({ ...peer, isNamed: true })),
      choices,
      manifestHash,
      replaces,
      beforeOpening,
      version,
      publisher,
      ...(sent && { sent }),
    };
    const content = await this.#add(options, start);
    content.retryManifest();
    return content;
  }

  /** Returns the version of a content of this or an earlier run, even if it is not open. @throws {StoreError} */
  async versionOf(sha1: string): Promise<Pick<PeerContent, 'version' | 'versionDispute'>> {
    const content = this.content(sha1);
    if (content?.download) return { version: content.version, versionDispute: content.versionDispute };
    const known = new ContentVersion(sha1, {});
    known.recall(await this.#manager.storedVersion(sha1), true);
    return { version: known.current, versionDispute: known.dispute };
  }

  /** Returns whether a key is the one with which any peer of this user signs what it shares from a path. */
  isKeyOf(path: string, key: string): boolean {
    const own = this.#sources.places?.keyOf(path, 'public').publicKey;
    return own !== undefined && Buffer.from(own).toString('hex') === key;
  }

  /** Returns whether any peer of this user has since shared other files from the path of a content. Never rejects. */
  async isOutdated(sha1: string): Promise<boolean> {
    const { sharedPath, version } = this.content(sha1) ?? {};
    const later = sharedPath && version && (await this.#sources.places?.counter.later(version));
    return later ? later.sha1 !== sha1 : false;
  }

  /** Returns the key that signs the versions of a sent content; undefined if the peer has only received it. */
  signerOf({ sharedPath }: PeerContent): SigningKey | undefined {
    return sharedPath === undefined ? undefined : this.#sources.places?.keyOf(sharedPath, 'sent');
  }

  /** Removes a content. Its files stay, unless `deletesFiles` is true and this peer created them (`Download.deletable`). */
  async remove(sha1: string, deletesFiles = false): Promise<void> {
    const content = this.content(sha1);
    if (!content) return;
    if (content.version) this.versions.withdraw(content.version);
    const remove = () => Promise.all([this.#manager.remove(sha1, deletesFiles), this.#remember()]);
    await this.updates.remove(content, deletesFiles, remove);
  }

  /** Pauses a content until it is resumed, even across restarts. */
  async pause(sha1: string): Promise<void> {
    this.content(sha1)?.pause();
    await this.#remember();
  }

  /** @throws {StoreError} {@link WantedError} BAD_NAME */
  async resume(sha1: string, { overwrite, folder, saveAs }: ResumeOptions = {}): Promise<void> {
    const content = this.content(sha1);
    if (!content) return;
    if (folder === undefined && saveAs === undefined) {
      await content.resume(overwrite);
      await this.#remember();
      return;
    }
    if (saveAs !== undefined) checkedName(saveAs);
    // Start over in the new place. Data downloaded so far stays in the old one.
    const { wanted, download } = content;
    await this.remove(sha1);
    const unwanted = download?.unwanted;
    const wants = unwanted && ((_: unknown, place: number) => !unwanted.has(place));
    const choices = { ...wanted.choices, overwrite, wants };
    const there = { ...wanted, folder: folder ?? wanted.folder, saveAs: saveAs ?? wanted.saveAs, choices };
    await this.#add(there).catch(async (error) => {
      // The new place cannot be written to, so keep the content in the list as it was.
      await this.#add(wanted);
      throw error;
    });
  }

  /** Stops cleanly: tells the trackers, and makes all written data durable. May be called more than once. */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #add(options: PeerContentOptions, start?: StartMode): Promise<PeerContent> {
    const content = await this.#manager.enter(options, this.#sources, start);
    // The database has all there is to know about the others.
    const hasPublisher = options.publisher !== undefined || this.#memory?.hasPublisher(content.sha1);
    if (content.isPausedByHand || !content.download || hasPublisher) await this.#remember();
    return content;
  }

  /** Resumes the contents and the updates of earlier runs. */
  async #restore(last: Remembered, intents: readonly Intent[]): Promise<void> {
    const restored = Promise.withResolvers<void>();
    const peer = { manager: this.#manager, sources: this.#sources, publisher: this.#publisher };
    await restoreContents(this.#remembered, last, peer, restored.promise);
    await this.updates.resume(intents, new Set(last.paused));
    this.#isRestored = true;
    restored.resolve();
  }

  async #remember(): Promise<void> {
    if (!this.#memory || !this.#isRestored) return;
    await this.#memory.save(toRemember(this.contents, this.#remembered));
  }

  /** @param addresses new ones; none if the machine only woke up */
  #moved(addresses: readonly string[]): void {
    this.#neighbours?.moved();
    this.versions.moved();
    for (const content of this.contents) content.moved();
    if (addresses.length > 0) this.#tell({ type: 'moved', addresses });
  }

  #tell(event: PeerEvent): void {
    for (const listener of this.#listeners) listener(event);
  }

  async #close(): Promise<void> {
    this.#addresses.close();
    this.directory.close();
    this.versions.close();
    this.#neighbours?.close();
    try {
      await this.updates.close();
      // Keep uploading until the trackers know that this peer leaves, which takes a few seconds at most.
      await Promise.all(this.contents.map((content) => content.close()));
      await Promise.all([this.#trackers.close(), this.requester.close()]);
    } finally {
      await this.#manager.close();
    }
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
