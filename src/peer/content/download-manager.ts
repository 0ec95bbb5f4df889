import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { isSelected, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import { addressKind, isOwnAddress } from '../../net/address-kind.ts';
import type { LocalInterface } from '../../net/discovery/local-interfaces.ts';
import { KeyedQueue } from '../../runtime/queue.ts';
import { Scope } from '../../runtime/scope.ts';
import { EncryptingTransport, type EncryptionMode } from '../base/encryption/encrypting-transport.ts';
import { PskTls } from '../base/encryption/psk-tls.ts';
import { SentKeys } from '../base/encryption/sent-keys.ts';
import { unwantedFiles } from '../base/file-choice.ts';
import { newPeerId } from '../base/new-peer-id.ts';
import type { SeedingLimits } from '../base/seeding.ts';
import type { PeerLink, PeerLinkEvents, PeerListener, PeerTransport } from '../base/transport/peer-transport.ts';
import { TcpPeerTransport } from '../base/transport/tcp-peer-transport.ts';
import type { Place } from '../disk/place.ts';
import { groupNotCopied } from '../disk/tree/not-copied.ts';
import type { NotCopied } from '../disk/tree/tree.ts';
import { infoSavedAs } from '../store/base/content-info.ts';
import { readMetainfo } from '../store/base/local-metainfo.ts';
import { visibleName } from '../store/database/saved-name.ts';
import type { OpenContent, Purpose } from '../store/messages/storage-messages.ts';
import type { EarlierVersions } from '../store/reuse/earlier-versions.ts';
import { Storage } from '../store/storage.ts';
import { BlobServer } from '../swarm/blobs/blob-server.ts';
import type { KnownPeer } from '../swarm/connecting/candidates.ts';
import { Handshakes } from '../swarm/connecting/handshakes.ts';
import { IncomingHandshakes } from '../swarm/connecting/incoming-handshakes.ts';
import type { Traffic } from '../swarm/connections.ts';
import type { Download } from '../swarm/download.ts';
import type { DownloadOptions, OnEdit } from '../swarm/download-options.ts';
import { RateLimiter } from '../swarm/exchange/rate-limiter.ts';
import { SpeedMeter } from '../swarm/exchange/speed-meter.ts';
import { MetadataFetch } from '../swarm/metadata-fetch.ts';
import { ContentRegistry } from './content-registry.ts';
import { Dialer } from './dialer.ts';
import {
  type AddOptions,
  type ContentHost,
  PeerContent,
  type PeerContentOptions,
  type PeerSources,
  type StartMode,
} from './peer-content.ts';
import { TotalsWriter } from './totals-writer.ts';

const TICK_MS = 1_000;

export interface DownloadManagerOptions {
  /** The folder of `peer.db`, created if it does not exist. */
  readonly dataFolder: string;
  /** Default: one with the system's clock and random numbers, and no log. */
  readonly scope?: Scope | undefined;
  /** The storage of that folder, if it is open already. The manager closes it. */
  readonly storage?: Storage;
  /** Default: TCP. */
  readonly transport?: PeerTransport;
  /** Default: asks the system. */
  readonly isOwnAddress?: (host: string) => boolean;
  /** Returns the interfaces among which the fastest way to a neighbour is chosen. Default: none. */
  readonly localInterfaces?: () => readonly LocalInterface[];
  /** Default: `allow`. */
  readonly encryption?: EncryptionMode | undefined;
  /** Whether to compress blocks on slow links, and to accept compressed ones. Default: true. */
  readonly compression?: boolean | undefined;
  /** Peers of one content that receive data at the same time. */
  readonly uploadSlots?: number;
  /** True for a peer that resumes everything by itself. It never restores an edited file unasked. */
  readonly remembers?: boolean | undefined;
  /** Bytes per second. Default: no limit. */
  readonly uploadRate?: number | undefined;
  readonly downloadRate?: number | undefined;
  /** For the contents that have none of their own. Default: none. */
  readonly seedingLimits?: SeedingLimits | undefined;
}

/** Swarms that use the same port as the contents, but have no content. */
export interface OtherSwarms {
  /** Returns what takes over an incoming link; undefined if the info-hash is unknown. */
  accept(infoHash: Uint8Array, link: PeerLink): PeerLinkEvents | undefined;
  /** Returns the info-hash of such a swarm, given its `hiddenInfoHash`. */
  findInfoHash(hidden: Uint8Array): Uint8Array | undefined;
}

/** Limits in bytes per second; Infinity for no limit. */
export interface TransferRates {
  readonly upload: number;
  readonly download: number;
}

/**
 * The Download Manager: downloads contents from peers and uploads them to others. Its one timer visits only the
 * contents that have something to do.
 *
 * ```ts
 * const manager = new DownloadManager({ dataFolder });
 * await manager.listen('0.0.0.0', 6881);
 * const download = await manager.add({ metainfo, folder, peers: [{ host: '192.0.2.1', port: 6881 }] });
 * download.on((event) => { ... });
 * ```
 */
export class DownloadManager implements ContentHost {
  readonly scope: Scope;
  /** 20 bytes, chosen at random at each start. */
  readonly peerId: Uint8Array;
  readonly contents = new ContentRegistry();
  readonly traffic: Traffic;
  /** Encrypted connections for sent contents, and for the caller's own channels. */
  readonly pskTls: PskTls;
  readonly sentKeys: SentKeys<PeerContent>;
  readonly storage: Storage;
  /** For all that this peer receives. */
  readonly downloadLimiter: RateLimiter;
  /** Opens connections with encryption where it is needed. */
  readonly transport: PeerTransport;
  /** The list of contents replaces it when it gets an owner. */
  isDriven: (sha1: string) => boolean = () => false;
  readonly #options: DownloadManagerOptions;
  readonly #totals: TotalsWriter;
  /** The incoming links that have proven a key of a sent content. */
  readonly #proven = new WeakMap<PeerLink, PeerContent>();
  /**
   * Opens and closes the files of each sha1 in order, because a content may be added while it is still being removed.
   */
  readonly #filesQueue = new KeyedQueue<string>();
  readonly #blobServer: BlobServer;
  readonly #incomingHandshakes: IncomingHandshakes;
  readonly #handshakes = new Handshakes();
  readonly #uploadLimiter: RateLimiter;
  readonly #dialer: Dialer;
  /** Owns the timer and the connections that have no content yet. It closes before the storage. */
  readonly #networkScope: Scope;
  readonly #otherSwarms: OtherSwarms[] = [];
  #seedingLimits: SeedingLimits;
  #listener: PeerListener | undefined;
  #closed: Promise<void> | undefined;

  constructor(options: DownloadManagerOptions) {
    this.#options = options;
    this.#seedingLimits = options.seedingLimits ?? {};
    this.scope = options.scope?.child() ?? Scope.root();
    this.peerId = newPeerId(this.scope.random);
    this.#networkScope = this.scope.child();
    this.traffic = {
      sessions: new Set(),
      earlyLinks: new Set(),
      downMeter: new SpeedMeter(this.scope.clock.now()),
      upMeter: new SpeedMeter(this.scope.clock.now()),
    };
    const transport = options.transport ?? new TcpPeerTransport();
    this.pskTls = new PskTls(transport, this.scope);
    this.sentKeys = new SentKeys(this.pskTls, (link, content) => {
      this.#proven.set(link, content);
      this.#incomingHandshakes.enter(link);
    });
    this.transport = new EncryptingTransport(
      transport,
      {
        mode: options.encryption ?? 'allow',
        findInfoHash: (hidden) => {
          const content = this.contents.getHidden(hidden);
          if (!content) return this.#askOtherSwarms((each) => each.findInfoHash(hidden));
          const accepts = content.state !== 'paused' || content.linkOwner !== undefined;
          return accepts && !content.sent ? content.infoHash : undefined;
        },
      },
      this.scope,
    );
    this.storage = options.storage ?? new Storage(options.dataFolder, this.scope);
    this.storage.listen({
      has: (sha1, piece) => this.download(sha1)?.have.has(piece) ?? false,
      failed: (sha1, error) => this.download(sha1)?.filesFailed(error),
      applied: (sha1, notCopied) => this.reportNotCopied(sha1, notCopied),
      manifestSaved: (sha1, hash) => this.download(sha1)?.manifest.replace(hash),
    });
    this.#totals = new TotalsWriter(this.contents, this.storage, this.scope);
    this.#uploadLimiter = new RateLimiter(options.uploadRate ?? Number.POSITIVE_INFINITY, this.scope.clock.now());
    this.downloadLimiter = new RateLimiter(options.downloadRate ?? Number.POSITIVE_INFINITY, this.scope.clock.now());
    this.#blobServer = new BlobServer(this.#uploadLimiter, this.#networkScope);
    const accept = (infoHash: Uint8Array, link: PeerLink) => this.#accept(infoHash, link);
    this.#incomingHandshakes = new IncomingHandshakes(accept, this.pskTls, this.#networkScope);
    this.#dialer = new Dialer({
      scope: this.#networkScope,
      traffic: this.traffic,
      handshakes: this.#handshakes,
      transportFor: (content) => this.#transportFor(content),
      isHere: (endpoint) => this.#isHere(endpoint),
    });
    this.#networkScope.every(TICK_MS, () => this.#tick());
  }

  /** The address that this peer listens on; undefined before `listen`. */
  get address(): PeerEndpoint | undefined {
    return this.#listener && { host: this.#listener.host, port: this.#listener.port };
  }

  /** Limits for all contents together. */
  get rates(): TransferRates {
    return { upload: this.#uploadLimiter.bytesPerSecond, download: this.downloadLimiter.bytesPerSecond };
  }

  /** Changes the limits for all contents together, with immediate effect. Omitted limits stay as they are. */
  setRates({ upload, download }: Partial<TransferRates>): void {
    const now = this.scope.clock.now();
    if (upload !== undefined) this.#uploadLimiter.setRate(upload, now);
    if (download !== undefined) this.downloadLimiter.setRate(download, now);
    for (const { download } of this.contents.active) download?.transfer?.connections.ratesChanged();
  }

  /** For the contents that have none of their own. */
  get seedingLimits(): SeedingLimits {
    return this.#seedingLimits;
  }

  /** Replaces both limits, with immediate effect. */
  setSeedingLimits(limits: SeedingLimits): void {
    this.#seedingLimits = limits;
    for (const content of this.contents.all) {
      content.checkLimits();
      content.wake();
    }
  }

  download(sha1: string): Download | undefined {
    return this.contents.get(sha1)?.download;
  }

  /** Accepts connections from peers. @throws {PeerTransportError} */
  async listen(host: string, port: number): Promise<void> {
    this.#listener = await this.transport.listen(host, port, (link) => this.#incomingHandshakes.enter(link));
  }

  /** Passes on the incoming links whose info-hash is no content's. */
  sharePort(swarms: OtherSwarms): void {
    this.#otherSwarms.push(swarms);
  }

  /**
   * Puts a content into the list and starts it, see `PeerContent.start`. If it is there already, it only gets the
   * peers.
   * @param sources where to announce it
   * @param onFailure by default, a content that cannot start leaves the list. With `pause`, it stays there with the
   *   reason
   * @throws {StoreError} and the errors of `parseMetainfo`
   */
  async enter(
    options: PeerContentOptions,
    sources: PeerSources,
    mode?: StartMode,
    onFailure?: 'pause',
  ): Promise<PeerContent> {
    const there = this.contents.get(formatInfoHash(options.infoHash));
    if (options.expected) there?.setExpected(options.expected);
    there?.versions.learn(options);
    there?.addPeers([...(options.peers ?? []), ...(options.neighbours ?? [])]);
    if (options.seedingLimits) await there?.setSeedingLimits(options.seedingLimits);
    if (there) return there;
    const content = new PeerContent(this, sources, options);
    this.contents.add(content);
    try {
      await content.start(mode);
    } catch (error) {
      if (onFailure === 'pause') return content;
      this.#delete(content);
      throw error;
    }
    return content;
  }

  /**
   * Enters a torrent that is announced nowhere. Returns before its files are hashed, in state `checking`.
   * @throws as `enter`
   */
  async add(options: AddOptions): Promise<Download> {
    const { infoHash } = readMetainfo(options.metainfo).info;
    return (await this.enter({ ...options, infoHash }, {})).download!;
  }

  async openDownload(content: PeerContent, options: AddOptions): Promise<Download | undefined> {
    const isNamed = content.search?.isManifestNamed;
    // A tenth of the peer's code, which it does not need while it has no content.
    const { Download } = await import('../swarm/download.ts');
    await options.beforeOpening?.(options.metainfo);
    const opened = await this.#filesQueue.run(content.sha1, () => this.#openFiles(content, options));
    if (opened) content.seeding.restore(opened.seeding ?? (await this.storage.seeding(content.sha1)));
    const earlier = opened && (await this.#earlierVersions(content, options.replaces, opened));
    if (!opened || content.scope.isClosed) return undefined;
    content.versions.opened(opened.version, opened.have.isFull);
    return new Download(this.#downloadOptions(content, options, opened, earlier, isNamed));
  }

  /** The download keeps these closures. If any of them named `options`, all would keep its manifest in memory. */
  #downloadOptions(
    content: PeerContent,
    options: AddOptions,
    opened: OpenContent,
    earlier: EarlierVersions | undefined,
    isNamed = false,
  ): DownloadOptions {
    const { info, webSeeds, createdBy } = readMetainfo(options.metainfo);
    const { candidates, versions } = content;
    const { choices } = options;
    const { storage } = this;
    const { uploadSlots, compression = true } = this.#options;
    return {
      info: infoSavedAs(info, opened.savedAs, opened.renamed),
      storage,
      ...opened,
      choices,
      isOrigin: opened.isShared || options.isOrigin === true,
      sessionVersion: versions,
      manifestSetting: {
        server: this.#blobServer,
        evidence: isNamed ? 'named' : createdBy?.startsWith('Swarmkeeper') ? 'likely' : 'none',
        earlier: () => this.#earlier(content, 'manifest'),
        addPeers: (peers) => content.addPeers(peers.map((peer) => ({ ...peer, isFromPeer: true, isWaiting: true }))),
      },
      onEdit: choices?.onEdit ?? this.#defaultOnEdit(choices !== undefined),
      content,
      transfer: {
        earlier,
        webSeeds,
        candidates,
        meet: (peers) => this.#meet(content, peers),
        interfaces: this.#options.localInterfaces,
        traffic: this.traffic,
        transport: this.transport,
        peerId: this.peerId,
        port: () => this.#listener?.port,
        random: this.scope.random.next,
        uploadLimiter: this.#uploadLimiter,
        downloadLimiter: this.downloadLimiter,
        compressionScope: compression ? this.#networkScope : undefined,
        uploadSlots,
      },
    };
  }

  /**
   * Returns whether a new torrent can seed the files of another content in place.
   * @param scope closing it cancels the hashing
   * @throws {StoreError}
   */
  async canCrossSeed(
    metainfo: Uint8Array,
    place: Place,
    mayJoin: AddOptions['mayJoin'],
    scope: Scope,
  ): Promise<boolean> {
    const others = mayJoin ? await this.storage.contentsAt(place) : [];
    const { info } = readMetainfo(metainfo);
    if (others.length === 0 || others.includes(formatInfoHash(info.infoHash)) || !others.every(mayJoin!)) return false;
    // Few names are taken.
    const { hasSameFiles } = await import('./cross-seed.ts');
    return await hasSameFiles(this.storage, { info, place, other: others[0], signal: scope.signal });
  }

  /** Shows and stores what the disk could not take of a content's manifest. */
  reportNotCopied(sha1: string, notCopied: readonly NotCopied[]): void {
    const download = this.download(sha1);
    if (!download || (!download.notCopied && notCopied.length === 0)) return;
    download.notCopied = notCopied.length > 0 ? groupNotCopied(notCopied) : undefined;
    this.storage.saveNotCopied(sha1, download.notCopied).catch((error) => download.filesFailed(error));
  }

  newSearch(content: PeerContent): MetadataFetch {
    return new MetadataFetch({
      scope: content.scope,
      infoHash: content.infoHash,
      candidates: content.candidates,
      peerId: this.peerId,
      transport: this.transport,
      earlyLinks: this.traffic.earlyLinks,
      server: this.#blobServer,
      port: this.#listener?.port,
      isPrivate: content.isPrivate,
      maxBytes: () => content.listLimits.bytes,
      trackers: () => content.tiers,
      webSeeds: content.wanted.webSeeds,
      dial: () => this.#dialer.connect(content),
      meet: (peers) => this.#meet(content, peers),
      earlier: (name) => this.#earlier(content, 'torrent', name),
    });
  }

  wake(content: PeerContent): void {
    if (this.contents.wake(content)) this.#dialer.connect(content);
  }

  /**
   * Removes a content.
   * @param deletesFiles also deletes its files in `Storage.planRemoval`; all others stay
   * @throws {StoreError}
   */
  async remove(sha1: string, deletesFiles = false): Promise<void> {
    const content = this.contents.get(sha1);
    if (!content) return;
    this.#delete(content);
    const isSaved = content.wanted.metainfo !== undefined;
    const removed = isSaved && this.#afterStop(content, () => this.storage.remove(sha1, deletesFiles));
    const farewell = content.close();
    await Promise.resolve(removed).finally(() => farewell);
  }

  /**
   * Takes a content out of the list, but not out of the database. The caller must close it, which tells the trackers.
   */
  async retire(content: PeerContent): Promise<void> {
    this.#delete(content);
    await this.#afterStop(content, () => this.storage.closeContent(content.sha1)).catch((error) => {
      // A switch may have replaced the files of its last group. No rows were written for those chunks.
      if (error.code !== 'NOT_OPEN' && error.code !== 'CHUNKS_LOST') throw error;
    });
  }

  /** Stops cleanly, so that the next start need not hash anything. May be called more than once. */
  async close(): Promise<void> {
    this.#closed ??= this.#close();
    await this.#closed;
  }

  async #close(): Promise<void> {
    void this.#networkScope.close();
    for (const content of this.contents.all) content.disconnect();
    await this.#listener?.close();
    await Promise.all(this.contents.all.map((content) => content.stopped()));
    await this.#filesQueue.drained();
    await this.#totals.saveAll();
    await this.storage.close().finally(() => this.scope.close());
  }

  #defaultOnEdit(isRequested: boolean): OnEdit {
    // A pause waits for the user, who is not there when the peer reopens a download by itself.
    return isRequested || !this.#options.remembers ? 'pause' : 'keep';
  }

  async #openFiles({ sha1, scope, versions }: PeerContent, options: AddOptions): Promise<OpenContent | undefined> {
    if (scope.isClosed) return undefined;
    const { metainfo, manifest, folder, hashedStates, follows, copies, areCopies, choices, selectOnly } = options;
    const { info } = readMetainfo(metainfo);
    const name = options.saveAs ?? visibleName(info.name);
    const isCrossSeed = await this.canCrossSeed(metainfo, { folder, savedAs: name }, options.mayJoin, scope);
    if (scope.isClosed) return undefined;
    const saveAs = isCrossSeed ? name : options.saveAs;
    const hashed = hashedStates && { states: hashedStates, unreadPieces: options.unreadPieces, areCopies };
    const purpose: Purpose = hashed && !options.isDownload ? 'share' : choices ? 'get' : 'resume';
    const isSequential = choices?.sequential;
    const wanted = { sha1, folder, metainfo, manifest, saveAs, follows, copies, hashed, purpose, isSequential };
    const version = versions.known.pinnedKey === undefined ? undefined : versions.known.stored;
    const opened = await this.storage
      .of(sha1)
      .open({ ...wanted, version, isCrossSeed, replaces: options.replaces }, info.pieceCount);
    const wants = choices?.wants ?? (selectOnly && ((_: unknown, index: number) => isSelected(selectOnly, index)));
    if (!wants) return opened;
    const unwanted = unwantedFiles(info, wants);
    await this.storage.of(sha1).choose(unwanted);
    return { ...opened, unwanted };
  }

  /**
   * Closes the files of a content once nothing works on them. A late write could otherwise reach a new content of the
   * same sha1.
   */
  #afterStop(content: PeerContent, close: () => Promise<void>): Promise<void> {
    return this.#filesQueue.run(content.sha1, async () => {
      await content.stopped();
      await close();
    });
  }

  async #earlierVersions(
    { sha1, scope }: PeerContent,
    replaces: string | undefined,
    opened: OpenContent,
  ): Promise<EarlierVersions | undefined> {
    const sha1s = replaces ? [replaces] : opened.earlier;
    if (sha1s.length === 0 || (opened.have.isFull && !opened.isExternal)) return undefined;
    // Most downloads have none.
    const { EarlierVersions } = await import('../store/reuse/earlier-versions.ts');
    const load = (each: string) => this.storage.storedVersion(each);
    const external = this.storage.external(sha1);
    return new EarlierVersions({ scope, sha1s, isSuccessor: replaces !== undefined, load, external });
  }

  /** @param claimedName what a peer calls the content, which counts only if we know no name */
  async #earlier(
    content: PeerContent,
    part: 'torrent' | 'manifest',
    claimedName?: string,
  ): Promise<Uint8Array | undefined> {
    const { sha1, folder, saveAs, name = claimedName, isPrivate, wanted } = content;
    const query = { sha1, folder, name: saveAs ?? name, replaces: wanted.replaces, isPrivate };
    return await this.storage.earlierBlob(query, part);
  }

  #delete(content: PeerContent): void {
    this.contents.delete(content);
    content.disconnect();
    this.sentKeys.close(content);
  }

  #transportFor(content: PeerContent): Pick<PeerTransport, 'connect'> {
    if (!content.sent) return this.transport;
    return { connect: (endpoint, options) => this.sentKeys.connect(content, endpoint, options) };
  }

  #meet(content: PeerContent, peers: readonly KnownPeer[]): void {
    if (peers.length === 0 || (content.isPrivate && !content.sent)) return;
    for (const peer of peers) this.#options.transport?.admit?.(peer);
    content.addPeers(peers);
  }

  /** Returns what takes over an incoming link, or why it is refused. */
  #accept(infoHash: Uint8Array, link: PeerLink): PeerLinkEvents | string {
    const content = this.contents.get(formatInfoHash(infoHash));
    // A sent content needs one of its keys, and that key opens no other content.
    if (this.#proven.get(link) !== (content?.sent && content)) return 'it has no key for this content';
    if (!content)
      return this.#askOtherSwarms((each) => each.accept(infoHash, link)) ?? 'this peer does not have the content';
    if (!content.allowsLink(link.remote.host, true)) return 'the content is not offered in this network';
    if (!this.#dialer.makeRoomFor(link)) return 'this peer has too many connections';
    content.holdLinks();
    const { linkOwner } = content;
    if (!linkOwner) return `the content is in state ${content.state}`;
    this.contents.wake(content);
    return linkOwner.open(link) ?? 'the content has too many connections';
  }

  /** Returns the first answer, and asks no further. */
  #askOtherSwarms<Answer>(ask: (swarms: OtherSwarms) => Answer | undefined): Answer | undefined {
    return this.#otherSwarms.values().map(ask).find(Boolean);
  }

  #tick(): void {
    this.#dialer.connectCrowdedOut();
    this.#totals.tick(this.scope.clock.now());
    for (const content of this.contents.active) {
      if (content.tick(this.scope.clock.now())) this.#dialer.connect(content);
      else this.contents.rest(content);
    }
  }

  #isHere({ host, port }: PeerEndpoint): boolean {
    const bound = this.#listener;
    if (port !== bound?.port) return false;
    // At our other addresses, other peers may use the same port, unless we listen on all of them.
    return (
      host === bound.host || (addressKind(bound.host) === 'none' && (this.#options.isOwnAddress ?? isOwnAddress)(host))
    );
  }
}
