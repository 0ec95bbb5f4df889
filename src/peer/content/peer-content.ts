// One content that this peer shares or downloads: the bytes of one sha1. Commands only change what is wanted. The
// loop (`content-loop.ts`) changes the state, and the announces, the connections and the events follow that.

import { addAbortListener } from 'node:events';
import { join } from 'node:path';
import { contentBytes } from '../../bittorrent/content-layout.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { LIST_LIMITS, type ListLimits, SHORT_LIST_LIMITS } from '../../bittorrent/list-limits.ts';
import { MAX_TORRENT_URLS, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { Metainfo, Sent } from '../../bittorrent/metainfo.ts';
import { isOnLink } from '../../net/nearby.ts';
import { Emitter } from '../../runtime/emitter.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { Bitfield } from '../base/bitfield.ts';
import type { SeedingLimits } from '../base/seeding.ts';
import type { Version } from '../base/versions/version.ts';
import type { AnnouncedContent, AnnouncingStatus, Progress, TrackerReport } from '../discovery/announcement.ts';
import type { Audience } from '../discovery/network/audience.ts';
import type { Place } from '../disk/place.ts';
import { readMetainfo } from '../store/base/local-metainfo.ts';
import type { StoreError } from '../store/messages/storage-messages.ts';
import { CHANGES, type Storage } from '../store/storage.ts';
import { Candidates, type KnownPeer } from '../swarm/connecting/candidates.ts';
import type { LinkOwner } from '../swarm/connecting/link-owner.ts';
import type { Download, DownloadEvent } from '../swarm/download.ts';
import type { DownloadOwner, Problem } from '../swarm/download-status.ts';
import type { MetadataFetch } from '../swarm/metadata-fetch.ts';
import { VersionKeeper } from '../swarm/versions/version-keeper.ts';
import type { TorrentUrls } from '../swarm/web/torrent-urls.ts';
import type { WebSeedProblem } from '../swarm/web/web-seed.ts';
import { ContentAnnounces, type PeerSources } from './content-announces.ts';
import { ContentLoop, type LoopedContent } from './content-loop.ts';
import type { AddOptions, AskedVisibility, PeerContentOptions, PreviewMode, StartMode } from './content-options.ts';
import { ContentSeeding, type SeedingContent } from './content-seeding.ts';
import { type ContentState, isStopped, type OpenFile, openFileOf, problemOf, shownState } from './content-state.ts';
import { type ExpectedTorrent, requireExpected } from './expected-torrent.ts';
import { isBeingReplaced, stopOf } from './next-state.ts';
import { type ContentStall, StallWatch } from './stall.ts';
import { type Described, mergeSources, type SourceChanges } from './torrent-sources.ts';

export type { AddOptions, ContentState, PeerContentOptions, PeerSources, StartMode };

export type ContentEvent =
  | { readonly type: 'state'; readonly state: ContentState; readonly reason: string | undefined }
  /** The torrent file of a content that was known only by its sha1 has arrived. */
  | { readonly type: 'metainfo'; readonly metainfo: Uint8Array }
  /** A tracker refused the content, or must not be asked. */
  | { readonly type: 'refused'; readonly message: string }
  /** Its version has become known, or is another one now. */
  | { readonly type: 'version'; readonly version: Version }
  /** `stall` has changed. A new state ends it without this event. */
  | { readonly type: 'stall' }
  /** These events of its download are passed on. A failed URL of its torrent file is a `web seed` event too. */
  | Extract<DownloadEvent, { readonly type: 'fault' | 'web seed' | 'manifest' | 'done' | 'user-modified' }>;

/** What the Download Manager does for each of its contents. */
export interface ContentHost {
  readonly scope: Scope;
  readonly peerId: Uint8Array;
  readonly address: PeerEndpoint | undefined;
  readonly storage: Pick<Storage, 'saveVersion' | 'external' | 'saveSeeding' | 'replaceTorrent'>;
  readonly seedingLimits: SeedingLimits;
  /** See `ContentOwner.drives`. */
  readonly isDriven: (sha1: string) => boolean;
  /** Opens the files of a content. @returns undefined if it has closed meanwhile @throws {StoreError} */
  openDownload(content: PeerContent, options: AddOptions): Promise<Download | undefined>;
  /** Returns a search for its metadata (BEP 9), which is not started. */
  newSearch(content: PeerContent): MetadataFetch;
  /** Connects to the content's candidates, and calls its `tick` from now on until it is idle. */
  wake(content: PeerContent): void;
}

export class PeerContent implements AnnouncedContent, DownloadOwner, LoopedContent, SeedingContent {
  readonly scope: Scope;
  readonly infoHash: Uint8Array;
  /** The info-hash, 40 digits. */
  readonly sha1: string;
  readonly folder: string;
  /** Known addresses of its peers, from all sources. The search for metadata and the download both use them. */
  readonly candidates = new Candidates((host) => isOnLink(host, this.#manager.scope.clock));
  readonly versions: VersionKeeper;
  readonly seeding: ContentSeeding;
  readonly stalls = new StallWatch(this, () => this.#events.emit({ type: 'stall' }));
  /** The search for its metadata. It also holds the connections while the files are opened and checked. */
  search: MetadataFetch | undefined;
  /** Defined once the search has asked the URLs of its magnet link for the torrent file. */
  torrentUrls: TorrentUrls | undefined;
  /** The networks in which it may be announced and served; see `setAudience`. Without one, there are none. */
  audience: Audience | undefined;
  isUnlisted = false;
  /** `Audience.reach` and `isAway`, as announces and listeners know them. */
  #reach = '';
  #wasAway = false;
  #options: PeerContentOptions;
  readonly #manager: ContentHost;
  readonly #sources: PeerSources;
  readonly #loop = new ContentLoop(this);
  readonly #announces: ContentAnnounces;
  readonly #events = new Emitter<ContentEvent>();
  /** Its torrent file, once that is known. */
  #torrent: Uint8Array | undefined;
  #download: Download | undefined;
  readonly #beganAsLink: boolean;
  readonly #addedMs: number;
  #publication: Uint8Array | undefined;
  /** What announces, connections and listeners have followed last. */
  #followed: { state: ContentState; reason: string | undefined; isOpen: boolean } | undefined;

  constructor(manager: ContentHost, sources: PeerSources, options: PeerContentOptions) {
    this.#manager = manager;
    this.#sources = sources;
    this.#options = options;
    this.#beganAsLink = options.metainfo === undefined;
    this.infoHash = options.infoHash;
    this.sha1 = formatInfoHash(options.infoHash);
    this.folder = options.folder;
    this.audience = sources.networks?.audience([]);
    this.versions = new VersionKeeper(this, options);
    this.seeding = new ContentSeeding(this, options.seedingLimits);
    if (options.metainfo) this.#learn(options.metainfo);
    for (const peer of [...(options.peers ?? []), ...(options.neighbours ?? [])]) this.candidates.add(peer);
    // Only now, because an invalid torrent must leave nothing behind.
    this.scope = manager.scope.child();
    this.#addedMs = this.scope.clock.unixMs();
    this.#announces = new ContentAnnounces(this, sources, options);
  }

  /** Call this when there may be something to do, or to show. */
  readonly wake = (): void => this.#manager.wake(this);

  get state(): ContentState {
    const shown = shownState(this.#loop.state);
    if (shown !== 'metadata') return shown;
    // A paused content opens its files too. A preview pauses once the metadata is known.
    const isKnown = (this.#download ?? this.#options.metainfo) !== undefined;
    if (this.isPausedByHand && (isKnown || this.previewMode !== 'preview')) return 'paused';
    return this.#download ? 'checking' : 'metadata';
  }

  /** Why it is paused, unless the user paused it. */
  get reason(): string | undefined {
    return problemOf(this.#loop.state)?.message;
  }

  /**
   * The code of a problem with its open files, or with their disk. On FILE_EXISTS and FOLDER_EXISTS the user must
   * decide, see `ContentList.resume`.
   */
  get reasonCode(): string | undefined {
    return this.#download || this.lacksDisk ? problemOf(this.#loop.state)?.code : undefined;
  }

  /** The absolute paths of the user's files that stop it, and that `overwrite` would replace. */
  get filesInTheWay(): string[] | undefined {
    return problemOf(this.#loop.state)?.paths?.map((path) => join(this.folder, path));
  }

  get askedVisibility(): AskedVisibility {
    return this.#options;
  }

  /** True if it waits, because it has only the neighbours, and these are of another network than its audience. */
  get isAway(): boolean {
    if (!this.audience?.isAway || this.#worksEverywhere || this.state === 'paused') return false;
    return this.state !== 'downloading' || !this.#download?.transfer?.connections.sources.size;
  }

  /** Why it makes no progress, although it is neither paused nor complete; or why it `isAway`. */
  get stall(): ContentStall | undefined {
    return this.stalls.current;
  }

  get openFile(): OpenFile | undefined {
    return openFileOf(this.#loop.state);
  }

  get isOpening(): boolean {
    return this.#loop.step === 'open';
  }

  get hasTorrent(): boolean {
    return this.#torrent !== undefined;
  }

  /** The length of its torrent file; 0 until that is known. */
  get torrentBytes(): number {
    return this.#torrent?.length ?? 0;
  }

  /** For a torrent from peers. A content that nobody has agreed to download must cost little. */
  get listLimits(): ListLimits {
    return this.isPreview || this.#options.isUnsolicited ? SHORT_LIST_LIMITS : LIST_LIMITS;
  }

  get unprovenKey(): string | undefined {
    const { state } = this.#loop;
    return state.name === 'unproven' ? state.key : this.versions.awaitedKey;
  }

  /** True if it has finished without a manifest that is known to exist. */
  get isManifestMissing(): boolean {
    return this.#download?.state === 'seeding' && this.#download.manifest.isMissing;
  }

  /** Whether the user paused it, or wants to look at its files before it is downloaded. */
  get isPausedByHand(): boolean {
    return this.#loop.desired.mode !== 'run';
  }

  /** True if it is complete, and rests because it has reached a seeding limit. */
  get hasFinishedSeeding(): boolean {
    const isComplete = this.#loop.state.name === 'paused' && this.#download?.hasWantedPieces === true;
    return isComplete && this.seeding.reached.length > 0;
  }

  /** The user's own files, and those that were sent to this machine, are offered until the user removes them. */
  get defaultLimits(): SeedingLimits | undefined {
    return this.#download?.isShared || this.sent ? undefined : this.#manager.seedingLimits;
  }

  get isDriven(): boolean {
    return this.#manager.isDriven(this.sha1);
  }

  get lacksDisk(): boolean {
    return problemOf(this.#loop.state)?.code === 'UNMOUNTED';
  }

  get waitsForDisk(): boolean {
    return this.lacksDisk && !this.scope.isClosed && !this.isDriven;
  }

  /** Whether it was added with `beforeOpening`. After a restart, the caller then adds it again. */
  get isStaged(): boolean {
    return this.#options.beforeOpening !== undefined;
  }

  /** Whether it must stay stopped, because it is unfinished and is being replaced. */
  get isBeingReplaced(): boolean {
    return isBeingReplaced(this.#loop.desired, this.#download);
  }

  /** Whether its staged files are being put in place. */
  get isSwitching(): boolean {
    return this.#manager.storage.external(this.sha1)?.isSwitching ?? false;
  }

  /** Whether the user has yet to look at its files and decide. */
  get isPreview(): boolean {
    return this.previewMode !== undefined;
  }

  get previewMode(): PreviewMode | undefined {
    const { mode } = this.#loop.desired;
    return mode === 'preview' || mode === 'paused preview' ? mode : undefined;
  }

  /** When it was added, Unix time in milliseconds; undefined if that is not recorded. */
  get addedMs(): number | undefined {
    return this.#download ? this.#download.added : this.#addedMs;
  }

  /** Trackers of its torrent or magnet link, in tiers as in BEP 12. */
  get tiers(): readonly (readonly string[])[] {
    return this.#metainfo?.trackers ?? (this.#options.trackers ?? []).map((url) => [url]);
  }

  get areTrackersTyped(): boolean {
    return this.#options.areTrackersTyped ?? false;
  }

  /** Undefined until the metadata is known. */
  get download(): Download | undefined {
    return this.#download;
  }

  /** What takes its new connections now, if anything. */
  get linkOwner(): LinkOwner | undefined {
    if (this.search?.isClosed === false) return this.search;
    const connections = this.#download?.connections;
    return connections?.acceptsPeers ? connections : undefined;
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
    this.#publication ??= this.#sources.publications?.of(this);
    return this.#publication;
  }

  get fallbackPublication(): Uint8Array | undefined {
    return this.#sources.publications?.fallbackOf(this, this.#options.sharedMs !== undefined);
  }

  /** Undefined if it comes from other clients, and until a peer has named it. */
  get version(): Version | undefined {
    return this.versions.known.current;
  }

  get encodedVersion(): Uint8Array | undefined {
    return this.versions.encoded;
  }

  /** For the user: why the key of `version` cannot be trusted; undefined if it can. */
  get versionDispute(): string | undefined {
    return this.versions.known.dispute;
  }

  /** The name of its file or folder; undefined until the metadata is known. */
  get savedAs(): string | undefined {
    return this.#download?.savedAs;
  }

  /** Its folder and name. A plain download has none until its files are open, because its name may be taken. */
  get place(): Place | undefined {
    const { folder } = this;
    const { place, saveAs, hashedStates } = this.#options;
    if (place && (place.folder !== folder || !this.#download)) return place;
    const certain = hashedStates ? (saveAs ?? this.name) : this.isStaged ? saveAs : undefined;
    const savedAs = this.savedAs ?? certain;
    return savedAs === undefined ? undefined : { folder, savedAs };
  }

  /** The name that the user asked for. */
  get saveAs(): string | undefined {
    return this.#options.saveAs;
  }

  /** The number of peers that may have it, from any source, and of the web servers that may have it or its torrent. */
  get knownPeers(): number {
    if (this.#download) return this.candidates.size + (this.#download.transfer?.connections.webSeeds?.allowed ?? 0);
    const urls = this.#metainfo?.webSeeds ?? this.torrentUrls?.promising ?? this.#options.torrentUrls ?? [];
    return this.candidates.size + urls.length;
  }

  /** The `web seed` events that still matter. */
  get webProblems(): WebSeedProblem[] {
    const ofSeeds = this.#download?.transfer?.connections.webSeeds?.problems ?? [];
    return [...(this.torrentUrls?.problems ?? []), ...ofSeeds];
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

  /**
   * Defined if it was sent to chosen machines. It is then announced nowhere, and only links with a key of `SentKeys`
   * may carry it.
   */
  get sent(): Sent | undefined {
    return this.#metainfo?.info.sent ?? this.#options.sent;
  }

  /** The name and size that its torrent must have, if the caller gave them. */
  get expected(): ExpectedTorrent | undefined {
    return this.#options.expected;
  }

  /** The latest replies of the trackers; undefined while it is not announced. */
  get announcing(): AnnouncingStatus | undefined {
    return this.#announces.status;
  }

  get trackerReports(): readonly TrackerReport[] {
    return this.#announces.reports;
  }

  get peerId(): Uint8Array {
    return this.#manager.peerId;
  }

  get port(): number {
    return this.#manager.address?.port ?? 0;
  }

  /** Returns whether a connection with this machine may carry it. */
  allowsLink(host: string, isIncoming: boolean): boolean {
    return (this.audience?.allowsLink(host, isIncoming) ?? true) || this.#worksEverywhere;
  }

  progress(): Progress {
    return this.#download?.progress() ?? { uploaded: 0, downloaded: 0, left: undefined };
  }

  on(listener: (event: ContentEvent) => void): () => void {
    return this.#events.on(listener);
  }

  // ---- Commands. Those that wait for the loop throw `StoreError` ----

  /**
   * Call it once. When this resolves, existing files may still be being hashed, or the metadata may still be missing.
   * @param mode `paused`: do nothing until `resume`. `preview`: get the metadata, then wait for `resume`
   */
  async start(mode: StartMode = 'run'): Promise<void> {
    this.#loop.desired.mode = mode;
    await this.#loop.reach(() => !this.isOpening);
  }

  pause(): void {
    this.#loop.desired.mode = this.isPreview ? 'paused preview' : 'paused';
    this.#loop.desired.wantsCheck = false;
    this.#loop.update();
  }

  /** Lets the next `resume` download all files of a preview, even if the user has not seen their list. */
  endPreview(): void {
    if (!this.isPreview) return;
    // Their list was too long only for the preview.
    if (this.search?.isSaidTooLong) this.candidates.retryAll();
    this.#loop.desired.mode = 'paused';
  }

  /**
   * Also tries again after a problem. A preview without its list of files stays a preview.
   * @param overwrite allows replacing the user's files that are in the way
   */
  async resume(overwrite = false): Promise<void> {
    const loop = this.#loop;
    const isRunning = !isStopped(loop.state) && !this.isOpening;
    loop.desired.mode = this.isPreview && !this.hasTorrent ? 'preview' : 'run';
    loop.desired.obstacle = undefined;
    loop.desired.isSeedingOver = false;
    if (overwrite) this.#download?.files.allowOverwriting();
    await loop.reach(() => isRunning || loop.isResting);
  }

  /** Tries again after a problem, but ends no pause of the user. */
  retry(): void {
    this.#loop.desired.obstacle = undefined;
    this.#loop.update();
  }

  /** Sets limits of its own, and stores them. Omitted limits stay as they are. */
  async setSeedingLimits(limits: SeedingLimits): Promise<void> {
    this.seeding.setLimits(limits);
    this.#options = { ...this.#options, seedingLimits: this.seeding.ownLimits };
    this.checkLimits();
    this.wake();
    await this.#saveLimits();
  }

  /** Stops seeding at a limit, and starts again if the limit is lifted. */
  checkLimits(): void {
    const { desired } = this.#loop;
    const wasOver = desired.isSeedingOver;
    this.#followLimits();
    if (desired.isSeedingOver !== wasOver) this.#loop.update();
  }

  /** Takes what another torrent file or link brings, and stores it. @returns undefined if nothing is new */
  async addSources(given: Described): Promise<SourceChanges | undefined> {
    const isStaged = this.#manager.storage.external(this.sha1) !== undefined;
    const news = isStaged || this.sent ? undefined : mergeSources(this.wanted, given);
    if (!news) return undefined;
    const { merged, changes } = news;
    const { metainfo } = merged;
    if (metainfo) this.#learn(metainfo);
    this.#options = { ...this.#options, ...merged, areTrackersTyped: false };
    // The search starts again with the new URLs, or is over.
    if (this.#loop.step === 'search') this.search?.close();
    if (changes.addedTrackers.length + changes.removedTrackers.length > 0) this.#announces.enterAnew();
    await this.#loop.reach(() => !this.isOpening);
    if (metainfo) await this.#manager.storage.replaceTorrent(this.sha1, metainfo);
    if (metainfo && changes.addedWebSeeds.length > 0) this.#download?.connections.useWebSeeds(this.#metainfo!.webSeeds);
    this.wake();
    return changes;
  }

  /** Stops the content until `resume`, unless it stays stopped anyway. */
  fail(problem: Problem): void {
    const { desired } = this.#loop;
    if (!stopOf(desired, this)) desired.obstacle = { name: 'failed', problem };
    this.#loop.update();
  }

  /** Asks again whether its files may leave. See `DesiredState.hold`. */
  async checkHold(): Promise<void> {
    if (!this.#download?.isShared) return;
    await this.#guardFiles(this.#download);
    this.#loop.update();
  }

  /** While the content is being replaced, it creates no files, whatever commands it gets. */
  setReplaced(isReplaced: boolean): void {
    this.#loop.desired.isReplaced = isReplaced;
    this.#loop.update();
  }

  /** Hashes all existing data again. If the user has paused the content, it is paused again afterwards. */
  async recheck(): Promise<void> {
    if (!this.#download) return;
    const { desired } = this.#loop;
    desired.allUnverified = 'now';
    desired.wantsCheck = true;
    desired.isSeedingOver = false;
    desired.obstacle = undefined;
    await this.#rest();
  }

  /**
   * Finds the files of a complete content that changed or vanished, and hashes only their pieces again. A failure also
   * stops it.
   * @param indexes of the files to check. Default: all
   */
  async verify(indexes?: readonly number[]): Promise<void> {
    if (this.state !== 'seeding') return;
    this.#loop.desired.verify(indexes);
    await this.#rest();
  }

  /**
   * Downloads again what the user has moved, deleted or edited since it was finished. An edit is in the way like any
   * file of the user, unless `overwrite`.
   * @param isMeant if the user asks only for some files. Nothing happens unless one of these is user-modified
   */
  async restore(overwrite = false, isMeant?: (index: number) => boolean): Promise<void> {
    const download = this.#download;
    if (!download || download.isShared) return;
    // Hashing may take hours, and the claim after it takes the request.
    const isHashing = this.#loop.state.name === 'hashing' && !this.isPausedByHand;
    if (isHashing && !isMeant) return download.files.askForAll(overwrite);
    if (this.state === 'checking') await this.#rest();
    // On its way back to rest, it finds the files that have changed.
    await (this.hasFinishedSeeding && !this.isPausedByHand ? this.resume() : this.verify());
    const isFinished = this.state === 'seeding' || this.hasFinishedSeeding || this.#loop.state.name === 'gone';
    const isNeeded = download.userModified.some(({ index }) => isMeant?.(index) ?? true);
    if (!isFinished || this.isPausedByHand || !isNeeded) return;
    download.files.askForAll(overwrite);
    await this.recheck();
    // A complete content forgets its seeders, and nothing else may know these.
    this.addPeers(this.#options.peers ?? []);
  }

  /**
   * Changes which files are downloaded. If the download was finished and more files are wanted now, it continues.
   * @param unwanted indexes of all files that the user does not want
   */
  async choose(unwanted: Bitfield): Promise<void> {
    if (!this.#download) return;
    const loop = this.#loop;
    const wantsMore = this.#download.files.choose(unwanted);
    if (wantsMore) loop.desired.isSeedingOver = false;
    loop.desired.choice = { wantsMore: wantsMore || loop.desired.choice?.wantsMore === true };
    await loop.reach(() => loop.isResting || (loop.step === 'hash' && !loop.desired.choice));
    this.wake();
    // While nothing was missing, it may have lost touch with the peers that have everything.
    this.#announces.askIfHungry();
  }

  /** Pins the key of a trusted version of this sha1, and takes only its manifest. */
  expectVersion(version: Version): void {
    this.versions.learn({ version });
  }

  /** Searches for a missing manifest again. */
  retryManifest(): void {
    if (this.isManifestMissing) this.#seekManifest();
  }

  /** Replaces `expected`, which may have been wrong. Does nothing if there is none, or once the torrent is known. */
  setExpected(expected: ExpectedTorrent): void {
    if (this.expected && !this.#torrent)
      this.#options = { ...this.#options, expected, name: expected.name, size: expected.size };
  }

  addPeers(peers: readonly KnownPeer[]): void {
    for (const peer of peers) this.candidates.add(peer);
    this.wake();
  }

  /** Lets peers wait while its files are opened or checked. Some clients return only a minute after a refusal. */
  holdLinks(): void {
    if (!this.linkOwner && this.hasTorrent && this.state !== 'paused') this.search = this.#manager.newSearch(this);
  }

  /** The owner calls this, also whenever the networks of the machine have changed. */
  setAudience(audience: Audience, isUnlisted: boolean): void {
    const isListedNow = this.isUnlisted && !isUnlisted;
    this.audience = audience;
    this.isUnlisted = isUnlisted;
    const sessions = audience.isSettled ? this.#download?.transfer?.connections.sessions.values() : undefined;
    for (const session of sessions ?? []) {
      const { remote, incoming } = session.link;
      if (!this.allowsLink(remote.host, incoming)) session.close('the content is not offered in this network');
    }
    if (isListedNow) this.#announces.enterAnew();
    if (audience.reach !== this.#reach) {
      this.#reach = audience.reach;
      this.#announces.widened();
      this.candidates.retryAll();
    }
    if (audience.isAway === this.#wasAway) return;
    this.#wasAway = audience.isAway;
    this.stalls.restart();
    this.wake();
    this.#events.emit({ type: 'stall' });
  }

  /** Tells the trackers immediately that this machine has new addresses, and tries all known peers again. */
  moved(): void {
    this.#announces.changed();
    this.candidates.retryAll();
  }

  /** Waits until its files are open and checked. @returns false if it was removed, or the peer has stopped */
  async settled(): Promise<boolean> {
    await this.#loop.reach(() => !this.isOpening);
    await this.#download?.settled();
    return !this.scope.isClosed && !this.#announces.isClosed;
  }

  /** After `pause`, `fail` or `disconnect`: waits until nothing works on its open files any more. Never rejects. */
  async stopped(): Promise<void> {
    if (this.#download) await this.#loop.until(() => this.#loop.isResting);
  }

  /** Tells the trackers that this peer has left. Uploads continue until `disconnect`. May be called more than once. */
  async close(): Promise<void> {
    const farewell = this.#announces.close();
    if (!this.#download) this.disconnect();
    await farewell;
  }

  /** Ends all its work and its connections permanently. */
  disconnect(): void {
    this.seeding.follow(false);
    void this.scope.close();
    this.#loop.update();
  }

  /**
   * Must be called every second after `wake`.
   * @returns false if it is idle: it is paused, or it seeds and knows of no peer. It then needs no more calls until it
   * wakes
   */
  tick(nowMs: number): boolean {
    this.stalls.tick();
    this.#announces.tick(nowMs);
    if (this.state === 'seeding' && this.seeding.reached.length > 0) this.checkLimits();
    const download = this.#download;
    if (!download) return this.state === 'metadata';
    if (!download.transfer && download.state === 'paused') return false;
    if (!download.transfer && download.state === 'seeding')
      return this.#announces.meetLeechers(0) || this.candidates.size > 0;
    const { connections, state } = download;
    connections.tick();
    if (state === 'checking' || state === 'downloading') return true;
    const hasStrangers =
      state === 'seeding' && connections.seeksPeers && this.#announces.meetLeechers(connections.leechers);
    if (connections.sources.size > 0) return true;
    download.shrink();
    const speed = connections.upMeter.bytesPerSecond(nowMs) + connections.downMeter.bytesPerSecond(nowMs);
    return hasStrangers || speed > 0 || (state === 'seeding' && this.candidates.size > 0);
  }

  // ---- Reports of its download, its versions and its announces ----

  reconsider(): void {
    this.#loop.update();
  }

  async claimAgain(): Promise<void> {
    if (this.state !== 'downloading') return;
    this.#loop.desired.wantsClaim = true;
    this.#loop.update();
    await this.#loop.until(() => this.#loop.isResting);
  }

  filesFailed(error: StoreError): void {
    // The user may change a finished download. It then shares what is left.
    const isUsersChange =
      this.#download?.files.areLeftToUser && CHANGES.has(error.code) && this.state !== 'downloading';
    if (isUsersChange) this.#loop.desired.verify();
    else this.#loop.noteFailure(error);
    this.#loop.update();
  }

  versionChanged(before: Version | undefined, stored: Uint8Array | undefined): void {
    const { version } = this;
    this.#manager.storage.saveVersion(this.sha1, stored).catch((error) => this.fail(error));
    if (!version || version === before) return;
    this.#publication = undefined;
    if (this.#download?.manifest.expect(version.manifest)) this.#seekManifest();
    this.wake();
    for (const { extensions } of this.#download?.transfer?.connections.sessions.values() ?? [])
      extensions.tellVersion();
    // Other contents of the path may have come in between, and the cluster reads a publication only from a peer that is
    // new to it.
    if (this.sharedPath && version.number !== (before?.number ?? 0) + 1) this.#announces.enterAnew();
    this.#events.emit({ type: 'version', version });
  }

  /** A download that has stopped because of a wrong key continues with the next one. */
  awaitedKeyChanged(): void {
    if (this.reasonCode === 'OTHER_PUBLISHER') this.#loop.desired.obstacle = undefined;
    this.#loop.update();
  }

  refused(message: string): void {
    this.#events.emit({ type: 'refused', message });
  }

  // ---- For its loop ----

  async findTorrent(signal: AbortSignal): Promise<void> {
    const search = this.#manager.newSearch(this);
    this.search?.close();
    this.search = search;
    const closing = addAbortListener(signal, () => search.close());
    const asking = this.scope.child();
    asking.spawn(() => this.#askTorrentUrls(asking, search));
    const torrent = await search.run().finally(() => {
      closing[Symbol.dispose]();
      void asking.close();
    });
    const linkedTrackers = new Set(this.tiers.flat());
    // The user may have given the torrent file meanwhile.
    if (torrent && !this.#torrent) this.#learn(torrent);
    if (this.tiers.flat().some((url) => !linkedTrackers.has(url))) this.#announces.enterAnew();
    // These connections have proven no key.
    if (this.sent && !this.#options.sent) search.close();
  }

  async openFiles(): Promise<void> {
    const metainfo = this.#torrent!;
    const download = await this.#manager.openDownload(this, { ...this.#options, metainfo }).catch((error) => {
      // A torrent from peers is not stored yet, so the next run needs the link.
      this.#torrent = this.#options.metainfo;
      throw error;
    });
    if (download) await this.#guardFiles(download);
    if (!download || this.scope.isClosed) return download?.close();
    // The store has these now, and they are large.
    this.#options = { ...this.#options, hashedStates: undefined, manifest: undefined };
    if (this.version && download.manifest.expect(this.version.manifest)) download.manifest.begin();
    this.#download = download;
    if (this.#options.seedingLimits) this.#saveLimits().catch((error) => this.fail(error));
    download.on((event) => {
      if (event.type !== 'piece' && event.type !== 'closed') this.#events.emit(event);
    });
  }

  followState(): void {
    const { state, reason } = this;
    const download = this.#download;
    const isOpen = download !== undefined;
    const before = this.#followed;
    const isSame = state === before?.state && reason === before.reason && isOpen === before.isOpen;
    if (isSame || this.scope.isClosed) return;
    this.#followed = { state, reason, isOpen };
    this.stalls.restart();
    if (state === 'paused') this.#pauseSearch();
    if (state === 'seeding' && before?.state === 'downloading') this.candidates.markStale();
    if (state === 'seeding' && this.sent && !download!.isShared) this.#sources.guard?.noteArrived(this.place!);
    this.#followLimits();
    // Trackers need not hear of a seeder that stops in the same moment.
    if (state !== 'seeding' || !this.#loop.desired.isSeedingOver) this.#announces.followState(before?.state);
    if (before?.state === 'paused') this.candidates.retryAll();
    this.wake();
    if (download) download.followState(before?.state === 'paused');
    else this.#events.emit({ type: 'state', state, reason });
    this.#handOverLinks();
    if (isOpen && !before?.isOpen && this.#beganAsLink) {
      this.#announces.changed();
      this.#events.emit({ type: 'metainfo', metainfo: this.#torrent! });
    }
  }

  release(): void {
    this.search?.close();
    this.#download?.close();
  }

  #followLimits(): void {
    const { desired } = this.#loop;
    const isSeeding = this.state === 'seeding' && !this.scope.isClosed;
    this.seeding.follow(isSeeding);
    if (isSeeding || desired.isSeedingOver) desired.isSeedingOver = this.seeding.reached.length > 0;
  }

  async #saveLimits(): Promise<void> {
    await this.#manager.storage.saveSeeding(new Map([[this.sha1, this.seeding.record]]), true);
  }

  /** @throws {StoreError} */
  async #guardFiles(download: Download): Promise<void> {
    const { guard } = this.#sources;
    if (download.isShared) {
      const problem = await guard?.holdOf(this.sha1, join(this.folder, download.savedAs), download.info);
      this.#loop.desired.hold = problem && { name: 'failed', problem };
    }
    if (download.isShared || !this.sent) return;
    await guard
      ?.noteArriving(this.#options.place ?? { folder: this.folder, savedAs: download.savedAs })
      .catch(async (error) => {
        await download.close();
        throw error;
      });
  }

  async #askTorrentUrls(scope: Scope, search: MetadataFetch): Promise<void> {
    const urls = this.#options.torrentUrls?.slice(0, MAX_TORRENT_URLS);
    if (!urls) return;
    // Few contents need the HTTP client.
    const { TorrentUrls } = await import('../swarm/web/torrent-urls.ts');
    this.torrentUrls = new TorrentUrls(scope, {
      urls,
      infoHash: this.infoHash,
      found: (metainfo) => search.supply(metainfo),
      tell: (problem) => this.#events.emit({ type: 'web seed', ...problem }),
    });
  }

  #pauseSearch(): void {
    // A preview pauses as soon as it has the metadata, which other peers may be waiting for.
    if (this.isPreview && this.hasTorrent) this.search?.passOnAndClose();
    else {
      this.search?.close();
      this.search = undefined;
    }
  }

  #handOverLinks(): void {
    if (!this.search) return;
    const connections = this.#download?.connections;
    if (!connections?.acceptsPeers) return;
    this.search.handOver((link) => connections.open(link));
    this.search = undefined;
    this.wake();
  }

  #rest(): Promise<void> {
    return this.#loop.reach(() => this.#loop.isResting);
  }

  /**
   * Restarts the search for the manifest and its timeouts. A complete content downloads until it has that, and is then
   * done again.
   */
  #seekManifest(): void {
    this.#download!.manifest.begin();
    this.candidates.retryAll();
    this.#loop.desired.wantsManifest = true;
    this.#download!.manifestReleased();
  }

  /** Trackers bring peers from any network, and a sent content needs a key. */
  get #worksEverywhere(): boolean {
    return this.#sources.isTrackerNamed === true || this.sent !== undefined || this.tiers.length > 0;
  }

  get #metainfo(): Metainfo | undefined {
    return this.#torrent && readMetainfo(this.#torrent);
  }

  /** @throws the errors of `parseMetainfo` */
  #learn(torrent: Uint8Array): void {
    const { info } = readMetainfo(torrent);
    const { sent } = info;
    if (this.expected) requireExpected(this.expected, info);
    const promised = this.#options.sent;
    // After a restart, only the torrent file keeps it private.
    if (promised && !(sent && Buffer.from(sent.secret).equals(promised.secret))) {
      throw new Error(`what ${promised.from} sends is not private, although it said so; remove it`);
    }
    this.#torrent = torrent;
  }
}
