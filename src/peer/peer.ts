import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { formatInfoHash, parseInfoHash } from '../bittorrent/info-hash.ts';
import { formatMagnet, type PeerEndpoint, parseMagnet } from '../bittorrent/magnet.ts';
import type { TorrentInfo } from '../bittorrent/metainfo.ts';
import { isLoopback } from '../net/address.ts';
import { AddressWatch } from '../net/address-watch.ts';
import type { MdnsSocket } from '../net/discovery/mdns-socket.ts';
import type { ContentWatch } from './content-registry.ts';
import type { HashMemory } from './create-torrent/hash-memory.ts';
import {
  changedMeanwhile,
  type MadeTorrent,
  type MakeTorrentOptions,
  makeTorrent,
} from './create-torrent/make-torrent.ts';
import type { Content } from './database.ts';
import { DownloadManager, type DownloadManagerOptions, type TransferRates } from './download-manager.ts';
import type { TlsDoors } from './encryption/tls-doors.ts';
import type { Intent } from './folders/update/update-intents.ts';
import { Updates } from './folders/update/updates.ts';
import { ContentVersion } from './folders/versions/content-version.ts';
import { Publisher, type PublisherWarning } from './folders/versions/publisher.ts';
import type { Version } from './folders/versions/version.ts';
import { VersionNetwork } from './folders/versions/version-network.ts';
import type { GetOptions } from './get-options.ts';
import type { PeerContent, PeerContentOptions, PeerSources, StartMode } from './peer-content.ts';
import { PeerInfoRequester } from './peer-info-requester.ts';
import type { PlaceKeys } from './place-keys.ts';
import type { Remembered, RememberedContents } from './remembered-contents.ts';
import type { ClusterPlace } from './sources/cluster/cluster-lanes.ts';
import type { LinkEvent } from './sources/cluster/cluster-link.ts';
import { Directory, type LateNamesake } from './sources/directory.ts';
import type { Blockage } from './sources/local/blockage.ts';
import { Neighbourhood } from './sources/local/neighbourhood.ts';
import { TrackerClient } from './sources/trackers/tracker-client.ts';
import { readMetainfo } from './store/local-metainfo.ts';
import { openPeerTransport } from './transport/open-peer-transport.ts';
import type { PeerTransportError } from './transport/peer-transport.ts';
import type { TransportMode } from './transport/transport-mode.ts';
import { checkedName, findWanted, type WantedContent } from './wanted-content.ts';

/** Contents that are opened at the same time at a start, so that the threads exchange their messages in batches. */
const RESTORED_TOGETHER = 64;
/** Complete contents are announced after that, this many at a time, so that the user and other peers are served meanwhile. */
const ANNOUNCED_TOGETHER = 50;
const BETWEEN_ANNOUNCES_MS = 100;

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
  readonly cluster: ClusterPlace;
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

export type { GetOptions };

/** The user's decision about files that are in the way of a content. */
export interface ResumeOptions {
  /** Replaces the files. */
  readonly overwrite?: boolean | undefined;
  /** Saves the content in another folder, given by its absolute path, or under another name. */
  readonly folder?: string | undefined;
  readonly saveAs?: string | undefined;
}

export interface ShareOptions extends Omit<MakeTorrentOptions, 'sent'> {
  /** The name of this machine, to make it a sent content (`PeerContent.sent`). Needs `PeerOptions.places`. */
  readonly sentBy?: string | undefined;
  /** See `AddOptions.areCopies`. */
  readonly areCopies?: boolean;
}

export interface SharedPath extends Pick<MadeTorrent, 'leftOut'> {
  readonly content: PeerContent;
  /** A torrent file. */
  readonly metainfo: Uint8Array;
  /** Files and folders below the path that are not shared because of their names. */
  readonly skipped: readonly string[];
  /** The sha1s of the earlier versions that were removed. */
  readonly replaced: readonly string[];
  /** Undefined without `PeerOptions.places`. */
  readonly version: Version | undefined;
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
      const { RememberedContents } = await import('./remembered-contents.ts');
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
    const warned = ({ sha1, name }: PeerContent, message: string) => {
      for (const listener of listeners) listener({ type: 'tracker warning', sha1, name, message });
    };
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
    manager.versions = this.versions;
    this.#publisher =
      places &&
      new Publisher(places, this.versions, (warning) => {
        for (const listener of listeners) listener(warning);
      });
  }

  get contents(): readonly PeerContent[] {
    return this.#manager.contents.all;
  }

  content(sha1: string): PeerContent | undefined {
    return this.#manager.contents.get(sha1);
  }

  get doors(): TlsDoors {
    return this.#manager.doors;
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
  find(text: string, signal?: AbortSignal): Promise<WantedContent> {
    return findWanted(text, this.directory, signal);
  }

  /**
   * Creates a torrent from a file or folder, and shares it. It replaces an earlier version that was shared from the same path.
   * @throws as `makeTorrent`; {@link StoreError}
   */
  async share(path: string, options: ShareOptions = {}): Promise<SharedPath> {
    const { sentBy } = options;
    const sent = sentBy === undefined ? undefined : (info: Uint8Array) => this.#sources.places!.sent(sentBy, info);
    const torrent = await makeTorrent(path, { ...options, sent, memory: this.#hashes });
    const { metainfo, manifest, folder, states, skipped, leftOut } = torrent;
    const { info } = readMetainfo(metainfo);
    const { infoHash } = info;
    const isNew = !this.content(formatInfoHash(infoHash));
    const { areCopies } = options;
    const audience = sent ? 'sent' : info.isPrivate ? 'private' : 'public';
    const place = { path: join(folder, info.name), audience } as const;
    const earlier = this.#manager.contents.sharedFrom(place.path);
    const version = await this.#publisher?.number(place, formatInfoHash(infoHash), torrent.manifestHash, earlier);
    const made = {
      ...(isNew && { version }),
      infoHash,
      folder,
      metainfo,
      manifest,
      hashedStates: states,
      follows: torrent.follows,
      areCopies,
      areTrackersTyped: true,
      sharedMs: Date.now(),
    };
    const content = await this.#add(made);
    await content.download?.settled();
    if (isNew && content.state === 'downloading') {
      await this.remove(content.sha1);
      throw changedMeanwhile(path);
    }
    // A download keeps the manifest of its publisher.
    if (!isNew && content.download?.isShared) await this.#manager.saveManifest(content.sha1, manifest);
    if (version) this.#publisher?.publish(place, version, content);
    // The same data may be shared twice, for example as a private torrent too.
    const replaced = this.#manager.contents
      .sharedFrom(content.sharedPath ?? '')
      .filter((other) => other !== content && (hasKeyOf(other, version) || !hasSameFiles(other.download!.info, info)))
      .map(({ sha1 }) => sha1);
    for (const sha1 of replaced) await this.remove(sha1);
    return { content, metainfo, skipped, leftOut, replaced, version };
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
      staging,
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
      staging,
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
    if (content.isPausedByHand || !content.download) await this.#remember();
    return content;
  }

  /** Starts the contents of earlier runs. If one fails, the others still start. */
  async #restore({ paused, magnets }: Remembered, intents: readonly Intent[]): Promise<void> {
    const isPaused = new Set(paused);
    // A magnet link may have been saved before its metadata arrived. It then comes second, and changes nothing.
    const all: Iterable<PeerContentOptions> = [
      ...this.#remembered
        .values()
        .map(({ sha1, folder, metainfo }) => ({ infoHash: parseInfoHash(sha1), folder, metainfo })),
      ...magnets.map(({ magnet, ...place }) => ({ ...parseMagnet(magnet), ...place })),
    ].values();
    const restored = Promise.withResolvers<void>();
    let [turn, count] = [restored.promise, 0];
    const startNext = async () => {
      for (const options of all) {
        if (++count % ANNOUNCED_TOGETHER === 0)
          turn = turn.then(() => sleep(BETWEEN_ANNOUNCES_MS, undefined, { ref: false }));
        const mode = isPaused.has(formatInfoHash(options.infoHash)) ? 'paused' : 'run';
        const content = await this.#manager.enter({ ...options, turn }, this.#sources, mode, 'pause');
        this.#publisher?.restore(content);
      }
    };
    await Promise.all(Array.from({ length: RESTORED_TOGETHER }, startNext));
    await this.updates.resume(intents, isPaused);
    this.#isRestored = true;
    restored.resolve();
  }

  async #remember(): Promise<void> {
    if (!this.#memory || !this.#isRestored) return;
    // As a magnet link, a sent content would be announced after a restart. Its sender offers it again instead.
    const magnets = this.contents.filter(({ download, sent, isStaged }) => !download && !sent && !isStaged);
    await this.#memory.save({
      paused: this.contents.filter(({ isPausedByHand }) => isPausedByHand).map(({ sha1 }) => sha1),
      magnets: magnets.map(({ infoHash, name, tiers, folder, saveAs }) => {
        const link = { infoHash, trackers: tiers.flat(), peers: [], ...(name === undefined ? {} : { name }) };
        return { magnet: formatMagnet(link), folder, saveAs };
      }),
    });
  }

  /** @param addresses new ones; none if the machine only woke up */
  #moved(addresses: readonly string[]): void {
    this.#neighbours?.moved();
    this.versions.moved();
    for (const content of this.contents) content.moved();
    if (addresses.length === 0) return;
    for (const listener of this.#listeners) listener({ type: 'moved', addresses });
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

/** Returns whether two torrents have the same bytes in the same files. A new name of a file need not change any piece. */
function hasSameFiles(one: TorrentInfo, other: TorrentInfo): boolean {
  return Buffer.compare(one.pieceHashes, other.pieceHashes) === 0 && isDeepStrictEqual(one.files, other.files);
}

function hasKeyOf(content: PeerContent, version: Version | undefined): boolean {
  return version !== undefined && content.version?.key === version.key;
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
