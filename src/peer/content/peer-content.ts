import { join } from 'node:path';
import { contentBytes } from '../../bittorrent/content-layout.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { Metainfo, Sent } from '../../bittorrent/metainfo.ts';
import { encodeMetainfo } from '../../bittorrent/metainfo-create.ts';
import { LazySet } from '../../runtime/lazy-collections.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { Bitfield } from '../base/bitfield.ts';
import type { Version } from '../base/versions/version.ts';
import type { AnnouncedContent, AnnouncingStatus, Progress } from '../discovery/announcement.ts';
import { type AnnounceTargets, ContentPresence } from '../discovery/content-presence.ts';
import { refusalOf } from '../discovery/trackers/tracker-error.ts';
import { readMetainfo } from '../store/local-metainfo.ts';
import type { UpdateStatus } from '../store/stage/update-status.ts';
import type { Storage } from '../store/storage.ts';
import { Candidates, type KnownPeer } from '../swarm/candidates.ts';
import type { Download, DownloadEvent } from '../swarm/download.ts';
import type { DownloadState } from '../swarm/download-status.ts';
import { HeadStart } from '../swarm/head-start.ts';
import type { MetadataFetch } from '../swarm/metadata-fetch.ts';
import { VersionKeeper } from '../swarm/versions/version-keeper.ts';
import type { AddOptions, PeerContentOptions, StartMode } from './content-options.ts';
import { type OfferedAs, requireAsOffered } from './offered-as.ts';
import type { PathKeys } from './signing/path-keys.ts';
import { fallbackPublicationOf, publicationOf } from './signing/publications.ts';

export type { AddOptions, PeerContentOptions, StartMode };

/** `metadata`: the torrent file is being fetched from peers. */
export type ContentState = 'metadata' | DownloadState;

export type ContentEvent =
  | { readonly type: 'state'; readonly state: ContentState; readonly reason: string | undefined }
  /** The torrent file of a content that was known only by its sha1 has arrived. */
  | { readonly type: 'metainfo'; readonly metainfo: Uint8Array }
  /** A tracker refused the content, or must not be asked. */
  | { readonly type: 'refused'; readonly message: string }
  /** Its version has become known, or is another one now. */
  | { readonly type: 'version'; readonly version: Version }
  /** These events of its download are passed on. */
  | Extract<DownloadEvent, { readonly type: 'fault' | 'web seed' | 'manifest' | 'done' | 'taken' }>;

/** What all contents of a peer use to find other peers, and to be found. */
export interface PeerSources extends AnnounceTargets {
  readonly pathKeys?: PathKeys | undefined;
  /** Receives each warning of a tracker once. */
  readonly warned?: (content: PeerContent, message: string) => void;
}

/** What the Download Manager does for each of its contents. */
export interface ContentHost {
  readonly scope: Scope;
  readonly peerId: Uint8Array;
  readonly address: PeerEndpoint | undefined;
  readonly storage: Pick<Storage, 'saveVersion' | 'staged'>;
  /** Opens the files of a content. The download is not started. @throws {StoreError} */
  openDownload(content: PeerContent, options: AddOptions): Promise<Download>;
  /** Returns a search for its metadata (BEP 9), which is not started. */
  newSearch(content: PeerContent): MetadataFetch;
  /** Connects to the content's candidates, and calls its `tick` from now on until it is idle. */
  wake(content: PeerContent): void;
}

/**
 * One content that this peer shares or downloads, together with its announces. It is announced while it downloads or seeds. When
 * it is paused, by the user or because of an error, the trackers are told that this peer has left.
 */
export class PeerContent implements AnnouncedContent {
  readonly scope: Scope;
  readonly infoHash: Uint8Array;
  /** The info-hash, 40 digits. */
  readonly sha1: string;
  readonly folder: string;
  /** Known addresses of its peers, from all sources. The search for metadata and the download both use them. */
  readonly candidates = new Candidates();
  /** Set by its `VersionedPath` if it replaces an earlier download. */
  update: UpdateStatus | undefined;
  readonly versions: VersionKeeper;
  /** The search for its metadata, unless it is paused. It passes the metadata on for a while after it has found it. */
  search: MetadataFetch | undefined;
  readonly headStart: HeadStart | undefined;
  #options: PeerContentOptions;
  readonly #manager: ContentHost;
  readonly #sources: PeerSources;
  readonly #presence: ContentPresence;
  readonly #listeners = new LazySet<(event: ContentEvent) => void>();
  /** Its torrent file, once that is known. */
  #torrent: Uint8Array | undefined;
  #download: Download | undefined;
  /** Defined while its files are being opened. */
  #opening: Promise<void> | undefined;
  /** What the user wants. A problem can pause a content in mode `run` too. */
  #mode: StartMode = 'run';
  readonly #addedMs = Date.now();
  /** Why there is no download. Once there is one, it has the reasons. */
  #reason: string | undefined;
  #publication: Uint8Array | undefined;
  #closed = false;

  constructor(manager: ContentHost, sources: PeerSources, options: PeerContentOptions) {
    this.scope = manager.scope.child();
    this.#manager = manager;
    this.#sources = sources;
    this.#presence = new ContentPresence(this, sources);
    this.#options = options;
    this.infoHash = options.infoHash;
    this.sha1 = formatInfoHash(options.infoHash);
    this.folder = options.folder;
    this.versions = new VersionKeeper(this, options);
    if (options.metainfo) this.#learn(options.metainfo);
    for (const peer of [...(options.peers ?? []), ...(options.neighbours ?? [])]) this.candidates.add(peer);
    if (options.neighbours?.length) this.headStart = this.#newHeadStart(options.neighbours);
  }

  /** Call this when there may be something to do, or to show. */
  readonly wake = (): void => this.#manager.wake(this);

  readonly #fail = (error: Error & { code?: string }): void => this.#download?.pause(error.message, error.code);

  get state(): ContentState {
    if (this.#download) return this.#download.state;
    return this.#isPaused || this.#reason !== undefined ? 'paused' : 'metadata';
  }

  /** Why it is paused, unless the user paused it. */
  get reason(): string | undefined {
    return this.#download ? this.#download.reason : this.#reason;
  }

  /** The error code for programs. On FILE_EXISTS and FOLDER_EXISTS the user must decide, see `ContentList.resume`. */
  get reasonCode(): string | undefined {
    return this.#download?.reasonCode;
  }

  /** Whether the user paused it, or wants to look at its files before it is downloaded. */
  get isPausedByHand(): boolean {
    return this.#mode !== 'run';
  }

  /** Whether it has begun as an update, whose job resumes it after a restart. */
  get isStaged(): boolean {
    return this.#options.beforeOpening !== undefined;
  }

  /** Whether an update is putting its files in place. */
  get isSwitching(): boolean {
    return this.#manager.storage.staged(this.sha1)?.isSwitching ?? false;
  }

  /** Whether the user has yet to look at its files and decide. */
  get isPreview(): boolean {
    return this.#mode === 'preview';
  }

  /** When it was added, Unix time in milliseconds; undefined if an earlier release added it. */
  get addedMs(): number | undefined {
    return this.#download ? this.#download.added : this.#addedMs;
  }

  /** Trackers of its torrent or magnet link, in tiers as in BEP 12. */
  get tiers(): readonly (readonly string[])[] {
    return this.#metainfo?.trackers ?? (this.#options.trackers ?? []).map((url) => [url]);
  }

  /** Undefined until the metadata is known. */
  get download(): Download | undefined {
    return this.#download;
  }

  get name(): string | undefined {
    return this.#metainfo?.info.name ?? this.#options.name;
  }

  /** The path of its file or folder if the user shares it; undefined for a downloaded content. */
  get sharedPath(): string | undefined {
    return this.#download?.isShared ? join(this.folder, this.#download.savedAs) : undefined;
  }

  /** When the user shared it, Unix time in milliseconds; undefined for a downloaded content. */
  get sharedAt(): number | undefined {
    return this.#download?.isShared ? (this.#options.sharedMs ?? this.#download.added ?? 0) : undefined;
  }

  /** Undefined for a downloaded content. */
  get publication(): Uint8Array | undefined {
    this.#publication ??= publicationOf(this, this.#sources.pathKeys);
    return this.#publication;
  }

  get fallbackPublication(): Uint8Array | undefined {
    return fallbackPublicationOf(this, this.#sources.pathKeys, this.#options.sharedMs !== undefined);
  }

  /** Undefined if it comes from other clients or earlier releases, and until a peer has named it. */
  get version(): Version | undefined {
    return this.versions.known.current;
  }

  get encodedVersion(): Uint8Array | undefined {
    return this.versions.encoded;
  }

  /** For the user: why no update may trust the key of `version`; undefined if it may. */
  get versionDispute(): string | undefined {
    return this.versions.known.dispute;
  }

  /** The name of its file or folder; undefined until the metadata is known. */
  get savedAs(): string | undefined {
    return this.#download?.savedAs;
  }

  /** The name that the user asked for. */
  get saveAs(): string | undefined {
    return this.#options.saveAs;
  }

  /** The number of peers that may have it, from any source, and of its web seeds. */
  get knownPeers(): number {
    return this.candidates.size + (this.#download?.connections.webSeeds?.allowed ?? 0);
  }

  /** The options to download it again to another place. */
  get wanted(): PeerContentOptions {
    const { endpoints } = this.candidates;
    return {
      ...this.#options,
      metainfo: this.#torrent,
      hashedStates: undefined,
      beforeOpening: undefined,
      manifest: undefined,
      publisher: this.versions.namedKey,
      version: this.versionDispute ? undefined : this.version,
      peers: endpoints,
    };
  }

  /** Bytes, without pad files. */
  get size(): number | undefined {
    return this.#metainfo ? contentBytes(this.#metainfo.info) : this.#options.size;
  }

  get isPrivate(): boolean {
    return this.#metainfo?.info.isPrivate ?? this.#options.sent !== undefined;
  }

  /** Defined if it was sent to chosen machines. It is then announced nowhere, and only links with a key of `SentKeys` may carry it. */
  get sent(): Sent | undefined {
    return this.#metainfo?.info.sent ?? this.#options.sent;
  }

  /** What its torrent must say, if it comes from an offer. */
  get offered(): OfferedAs | undefined {
    return this.#options.offered;
  }

  /** The latest replies of the trackers; undefined while it is not announced. */
  get announcing(): AnnouncingStatus | undefined {
    return this.#presence.announcing?.status;
  }

  get peerId(): Uint8Array {
    return this.#manager.peerId;
  }

  get port(): number {
    return this.#manager.address?.port ?? 0;
  }

  progress(): Progress {
    return this.#download?.progress() ?? { uploaded: 0, downloaded: 0, left: undefined };
  }

  on(listener: (event: ContentEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Starts the content. When this resolves, existing files may still be being hashed, or the metadata may still be missing.
   * @param mode `paused`: do nothing until `resume`. `preview`: get the metadata, then wait for `resume`
   * @throws {StoreError}
   */
  async start(mode: StartMode = 'run'): Promise<void> {
    this.#mode = mode;
    this.#reason = undefined;
    if (this.#options.metainfo) await this.#begin(this.#options.metainfo);
    else if (!this.#isPaused) void this.#findMetadata();
  }

  pause(): void {
    this.#mode = 'paused';
    if (this.#download) this.#download.pause();
    else this.#stopSearch(undefined);
  }

  /** @param overwrite allows replacing the user's files that are in the way */
  async resume(overwrite = false): Promise<void> {
    this.#mode = 'run';
    if (this.#opening) await this.#opening;
    if (this.#closed || this.#mode !== 'run') return;
    if (this.#download) await this.#download.resume(overwrite);
    else if (this.#options.metainfo) await this.start();
    else if (!this.search) void this.#findMetadata();
  }

  /**
   * Waits until its files are open and checked.
   * @returns false if it was removed, or the peer has stopped
   * @throws {StoreError}
   */
  async settled(): Promise<boolean> {
    await this.#opening;
    await this.#download?.settled();
    return !this.#closed && !this.#download?.isClosed;
  }

  /** Changes which files are downloaded, see `Download.choose`. @throws {StoreError} */
  async choose(unwanted: Bitfield): Promise<void> {
    await this.#download?.choose(unwanted);
    this.wake();
    // While nothing was missing, it may have lost touch with the peers that have everything.
    if (this.#isHungry) this.#presence.announcing?.morePeers();
  }

  /** Pins the key of a trusted version of this sha1, and takes only its manifest. */
  expectVersion(version: Version): void {
    this.versions.learn({ version });
  }

  /** Lets a later offer that was accepted count instead of the first one, which may have been false. */
  offeredAgain(offered: OfferedAs): void {
    if (this.offered && !this.#torrent)
      this.#options = { ...this.#options, offered, name: offered.name, size: offered.size };
  }

  /** For `versions`. */
  versionChanged(before: Version | undefined, stored: Uint8Array | undefined): void {
    const { version } = this;
    this.#manager.storage.saveVersion(this.sha1, stored).catch(this.#fail);
    if (!version || version === before) return;
    this.#publication = undefined;
    // A complete download that has another manifest fetches this one, and is then done again.
    const wasSeeding = this.state === 'seeding';
    this.#download?.expectManifest(version.manifest);
    this.wake();
    if (wasSeeding && this.state !== 'seeding') this.#askForSeeders();
    for (const { extensions } of this.#download?.connections.sessions.values() ?? []) extensions.tellVersion();
    // Other contents of the path may have come in between, and the cluster reads a publication only from a peer that is new to it.
    if (this.sharedPath && this.#presence.announcing && version.number !== (before?.number ?? 0) + 1) {
      this.#presence.leave();
      this.#announce();
    }
    this.#tell({ type: 'version', version });
  }

  /** For `versions`. A download that was paused for a wrong key resumes with the next one. */
  awaitedKeyChanged(): void {
    const download = this.#download;
    const going = download?.reasonCode === 'OTHER_PUBLISHER' ? this.resume() : download?.checkPublisherAgain();
    going?.catch(this.#fail);
  }

  /** True if it has finished without a manifest that is known to exist. */
  get isManifestMissing(): boolean {
    return this.#download?.state === 'seeding' && this.#download.manifest.isMissing;
  }

  /** Looks for a missing manifest again. */
  retryManifest(): void {
    if (!this.isManifestMissing) return;
    this.#download?.seekManifest();
    this.#askForSeeders();
  }

  /** Downloads again what the user has moved, deleted or edited since it was finished. @throws {StoreError} */
  async restore(overwrite = false): Promise<void> {
    if (!this.isPausedByHand && !this.#download?.isShared) await this.#download?.restore(overwrite);
  }

  /** Hashes all existing data again. @throws {StoreError} */
  async recheck(): Promise<void> {
    await this.#download?.recheck();
  }

  /** Pauses a content that could not start, with this reason. `resume` tries again. */
  failed(reason: string): void {
    this.#stopSearch(reason);
  }

  addPeers(peers: readonly KnownPeer[]): void {
    for (const peer of peers) this.candidates.add(peer);
    this.wake();
  }

  /** Tells the trackers immediately that this machine has new addresses, and tries all known peers again. */
  moved(): void {
    this.#presence.announcing?.changed();
    this.candidates.retryAll();
  }

  /**
   * Must be called every second after `wake`.
   * @returns false if it is idle: it is paused, or it seeds and knows of no peer. It then needs no more calls until it wakes
   */
  tick(nowMs: number): boolean {
    this.#presence.tick(nowMs, this.#isHungry);
    const download = this.#download;
    if (!download) return this.state === 'metadata';
    const { connections, state } = download;
    connections.tick();
    if (state === 'checking' || state === 'downloading') return true;
    const hasStrangers =
      state === 'seeding' && connections.seeksPeers && this.#presence.announcing?.meetLeechers(connections.leechers);
    if (connections.sources.size > 0) return true;
    download.shrink();
    const speed = connections.upMeter.bytesPerSecond(nowMs) + connections.downMeter.bytesPerSecond(nowMs);
    return hasStrangers || speed > 0 || (state === 'seeding' && this.candidates.size > 0);
  }

  #askForSeeders(): void {
    this.#presence.announcing?.changed();
    this.#presence.announcing?.morePeers();
  }

  /** Ends all its connections permanently. */
  disconnect(): void {
    this.#closed = true;
    this.search?.close();
    this.headStart?.end();
    this.#download?.close();
    void this.scope.close();
  }

  /** Tells the trackers that this peer has left. Uploads continue until `disconnect`. May be called more than once. */
  async close(): Promise<void> {
    this.#closed = true;
    this.search?.close();
    this.#presence.leave();
    await this.#presence.farewell;
  }

  /** A preview pauses once the metadata is known. */
  get #isPaused(): boolean {
    return (
      this.#mode === 'paused' || (this.#mode === 'preview' && (this.#download ?? this.#options.metainfo) !== undefined)
    );
  }

  get #metainfo(): Metainfo | undefined {
    return this.#torrent && readMetainfo(this.#torrent);
  }

  /** @throws the errors of `parseMetainfo` */
  #learn(torrent: Uint8Array): void {
    const { info } = readMetainfo(torrent);
    const { sent } = info;
    if (this.offered) requireAsOffered(this.offered, info);
    const promised = this.#options.sent;
    // After a restart, only the torrent file keeps it private.
    if (promised && !(sent && Buffer.from(sent.secret).equals(promised.secret))) {
      throw new Error(`what ${promised.from} sends is not private, although it said so; remove it`);
    }
    this.#torrent = torrent;
  }

  /** True if no connected peer has anything we need. The tracker may have returned only waiting leechers. */
  get #isHungry(): boolean {
    if (this.state === 'metadata') return true;
    const download = this.#download;
    if (download?.state !== 'downloading') return false;
    for (const { requests } of download.connections.sessions.values()) if (requests.amInterested) return false;
    return true;
  }

  #newHeadStart(neighbours: readonly KnownPeer[]): HeadStart {
    return new HeadStart({
      isWaiting: () => {
        const download = this.#download;
        if (!download) return !this.#opening;
        return download.state === 'downloading' && (!download.picker.isDone || download.manifest.isMissing);
      },
      isAnswered: () => this.search?.isAnswered ?? (this.#download?.connections.sessions.size ?? 0) > 0,
      receivedBytes: () => this.#download?.connections.downMeter.total ?? 0,
      retry: () => this.addPeers(neighbours.map((peer) => ({ ...peer, isWaiting: true }))),
      ended: () => this.#announce(),
    });
  }

  async #findMetadata(): Promise<void> {
    this.#reason = undefined;
    const search = this.#manager.newSearch(this);
    this.search = search;
    const found = search.run();
    this.#announce();
    this.#tell({ type: 'state', state: 'metadata', reason: undefined });
    try {
      const infoBytes = await found;
      if (!infoBytes) return;
      const metainfo = encodeMetainfo(infoBytes, { trackers: this.tiers });
      this.#learn(metainfo);
      await this.#begin(metainfo);
      this.#tell({ type: 'metainfo', metainfo });
      this.#presence.announcing?.changed();
    } catch (error) {
      if (this.#closed || this.search !== search) return;
      // The torrent is not what was offered, or contains file names that are not allowed on this machine.
      this.#torrent = undefined;
      this.#stopSearch((error as Error).message);
    }
  }

  #stopSearch(reason: string | undefined): void {
    this.search?.close();
    this.search = undefined;
    this.#reason = reason;
    this.#presence.leave();
    this.#tell({ type: 'state', state: 'paused', reason });
  }

  #begin(metainfo: Uint8Array): Promise<void> {
    this.#opening = this.#open(metainfo).finally(() => {
      this.#opening = undefined;
    });
    return this.#opening;
  }

  async #open(metainfo: Uint8Array): Promise<void> {
    const download = await this.#manager.openDownload(this, { ...this.#options, metainfo });
    // The store has these now, and they are large.
    this.#options = { ...this.#options, hashedStates: undefined, manifest: undefined };
    if (this.#closed) return download.close();
    this.#download = download;
    download.on((event) => {
      if (event.type === 'state') this.#stateChanged(event);
      if (event.type === 'done') this.#presence.announcing?.changed();
      if (event.type !== 'state' && event.type !== 'piece' && event.type !== 'closed') this.#tell(event);
    });
    if (this.version) download.expectManifest(this.version.manifest);
    download.start().catch(this.#fail);
    if (this.#isPaused) download.pause();
    else this.#stateChanged({ type: 'state', state: download.state, reason: download.reason });
  }

  #stateChanged(event: ContentEvent & { type: 'state' }): void {
    // While files are being hashed, it is unknown what is missing. A tracker told now would count a finished download afterwards.
    if (event.state === 'downloading' || event.state === 'seeding') this.#announce();
    else if (event.state === 'paused') this.#presence.leave();
    this.#tell(event);
  }

  #announce(): void {
    if (this.sent || this.headStart?.isRunning) return;
    const { tiers } = this;
    const everyTier = this.#options.metainfo === undefined;
    const areTyped = this.#options.areTrackersTyped ?? false;
    const turn = this.state === 'seeding' ? this.#options.turn : undefined;
    void this.#presence.ready(turn).then(() => {
      const isWanted = !this.#isPaused && this.state !== 'paused' && !this.#closed;
      if (this.#presence.announcing || !isWanted) return;
      this.wake();
      this.#presence.enter(
        { tiers, everyTier, areTyped },
        {
          peers: (peers) => this.addPeers(peers),
          switched: () => this.#download?.connections.leaveSwarm(),
          counted: this.wake,
          warned: (message) => this.#sources.warned?.(this, message),
          failed: (error) => {
            this.wake();
            const refusal = refusalOf(error);
            if (refusal) this.#tell({ type: 'refused', message: refusal.message });
          },
        },
      );
    });
  }

  #tell(event: ContentEvent): void {
    if (event.type === 'state') this.wake();
    if (this.state === 'seeding' || this.state === 'paused') this.headStart?.end();
    if (this.state === 'paused') this.search?.close();
    for (const listener of this.#listeners) listener(event);
  }
}
