// `PeerControl` for a peer in this process, from `openPeer`. Its further members are for the commands and routes that
// run the peer, and return plain data too.

import type { MemberKey } from '../../cluster/transport/member-key.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { ChunkPage } from '../../peer/store/database/database.ts';
import type { Scope } from '../../runtime/scope.ts';
import { folderChoicesOf } from '../base/folder-choices.ts';
import { isAway, pathOf } from '../base/listed-entries.ts';
import type {
  ContentHandle,
  ContentStatus,
  Delivery,
  FeedStatus,
  FileStatus,
  FollowerStatus,
  FollowingStatus,
  NearbyMachine,
  OfferOptions,
  PeerControl,
  PeerEvent,
  RemoveOptions,
  ResumeOptions,
  SeedingLimits,
  SendOptions,
  SentContent,
  SharedContent,
  ShareOptions,
  Stall,
} from '../base/peer-control.ts';
import { closedError, noLimits, PeerError, unknownContent } from '../base/peer-error.ts';
import { checkedLimits } from '../base/seeding-limits.ts';
import { Classroom } from '../classroom/classroom.ts';
import { type Confirming, Deliveries, type HandOutChoices } from '../send/deliveries/deliveries.ts';
import { modeFrom } from '../send/deliveries/delivery-request.ts';
import type { TryOptions } from '../send/deliveries/delivery-tries.ts';
import { delivery } from '../send/deliveries/delivery-wait.ts';
import { AwaitedNames } from './get/awaited-names.ts';
import { type FeedNotice, type LocalFeedOptions, PeerFeeds } from './get/peer-feeds.ts';
import type { LocalGetOptions, TorrentBytes } from './get/start-download.ts';
import { isWebUrl } from './get/torrent-path.ts';
import { type Asked, UserMemory, type UserMemoryOptions } from './get/user-memory.ts';
import type { WebDownloads, WebDownloadsOptions } from './get/web-downloads.ts';
import { LocalContent } from './local-content.ts';
import type { Peer, PeerNotice } from './peer.ts';
import type { Leaving, RemovalPlan } from './removal.ts';
import type { PeerService, ServiceOptions } from './service/peer-service.ts';
import type { Hash } from './service/shares.ts';
import { contentHandle, selectsFiles, sharedContent } from './status/completion.ts';
import { ContentEvents } from './status/content-events.ts';
import { rowsOf, rowsToRemove } from './status/entry-rows.ts';
import { StatusList, type StatusWatch } from './status/status-list.ts';

/** Notices about trackers, clusters and the network. */
export type { FeedNotice, LocalGetOptions, PeerNotice, StatusWatch, TorrentBytes };

export interface LocalPeerOptions extends WebDownloadsOptions {
  /** The cluster's key. Machines that have the same accept each other's offers without asking. */
  readonly key: MemberKey | null;
  /** The folder of this peer's state. */
  readonly dataFolder: string;
  /** See `DeliveriesOptions`. */
  readonly userFolder?: string | undefined;
  readonly receivingFolder?: string | undefined;
  /** Undefined if it has nothing to do with the user's other peers. */
  readonly user?: UserMemoryOptions | undefined;
  /** Called last, when the peer has closed. */
  readonly release?: () => Promise<void>;
}

export interface LocalRemoveOptions extends RemoveOptions {
  /** From `planRemoval`. With `deleteFiles`, the removal fails with CHANGED unless it would delete exactly that. */
  readonly planId?: string | undefined;
}

export type LocalSendOptions = SendOptions & TryOptions & Confirming & Pick<HandOutChoices, 'answeredItem'>;

export class LocalPeer implements PeerControl {
  readonly deliveries: Deliveries;
  readonly classroom: Classroom;
  readonly awaited: AwaitedNames;
  readonly #feeds: PeerFeeds;
  readonly #memory: UserMemory | undefined;
  readonly #peer: Peer;
  readonly #options: LocalPeerOptions;
  readonly #statuses: StatusList;
  readonly #events = new ContentEvents();
  /** Owns the requests and what they leave running. It closes before the layers below. */
  readonly #scope: Scope;
  #service: PeerService | undefined;
  #web: WebDownloads | undefined;
  #webLoaded: Promise<WebDownloads> | undefined;
  #closed: Promise<void> | undefined;

  constructor(peer: Peer, options: LocalPeerOptions) {
    this.#peer = peer;
    this.#options = options;
    this.#scope = peer.scope.child();
    this.deliveries = new Deliveries(peer, options);
    this.classroom = new Classroom(peer, this.deliveries);
    const forFeeds = {
      exclusively: this.#exclusively,
      status: (sha1: string) => this.#statuses.get(sha1),
      planRemoval: (sha1: string) => this.planRemoval(sha1),
      remove: (sha1: string) => this.remove(sha1, { deleteFiles: true }),
    };
    this.#feeds = new PeerFeeds(peer, { ...options, ...forFeeds }, this.#scope);
    this.#statuses = new StatusList(
      peer,
      this.deliveries,
      () => this.#web,
      (sha1) => this.#feeds.feedOf(sha1),
    );
    this.awaited = new AwaitedNames(this, peer.paths.entries, this.#scope);
    this.#memory =
      options.user && new UserMemory(options.user, peer.paths.entries, () => this.watchStatuses(), this.#scope);
    peer.contents.on(this.#tell);
    this.#events.on(this.#recheckOthers);
    for (const { sha1 } of peer.contents.all) this.#tell(sha1);
  }

  /** Resumes what belongs to this layer. Only for a peer that remembers. @throws {StoreError} */
  async restore(): Promise<void> {
    this.awaited.restore();
    const entries = this.#peer.paths.entries.all;
    if (entries.some(({ saved }) => saved?.url)) await this.#loadWeb();
    if (entries.some(({ saved = {} }) => 'choices' in saved || saved.source?.role === 'watch')) {
      const { migrateChoices } = await import('./share/migrations/stored-choices.ts');
      for (const entry of entries) await migrateChoices(entry, this.#peer, this.#userFolder);
    }
    await this.#feeds.restore();
  }

  async share(path: string, options: ShareOptions & TryOptions = {}): Promise<SharedContent> {
    return await this.#share(path, options);
  }

  async send(path: string, to: readonly string[], options: LocalSendOptions = {}): Promise<SentContent> {
    const { onFound, onProgress, signal } = options;
    const { confirm, confirmations, update, keepEdits, keepOthers, answeredItem } = options;
    const { leaveOutChanging, steady, lastTry } = options;
    const hashing = { ...folderChoicesOf(options), onFound, onProgress, signal, leaveOutChanging, steady };
    const sent = { to, confirm, confirmations, update, keepEdits, keepOthers, answeredItem, lastTry };
    const { magnet: _, ...content } = await this.#share(path, { ...hashing, ...sent });
    return { ...content, ...this.#delivery(content.sha1) };
  }

  async get(what: string | TorrentBytes, options: LocalGetOptions = {}): Promise<ContentHandle> {
    const { files, update, atomic, publisher, previous } = options;
    const isUrl = typeof what === 'string' && isWebUrl(what) && !previous;
    const needsTorrent = Boolean(files || update || atomic || publisher || options.follow);
    if (options.sha256 !== undefined && (!isUrl || needsTorrent)) {
      throw new PeerError(
        'BAD_REQUEST',
        'a SHA-256 can be checked only for the URL of a file, without options for torrents',
      );
    }
    if (options.share && options.seedingLimits) throw noLimits('a shared file from a URL');
    if (!isUrl) return await this.#getContent(what, options);
    const web = await this.#loadWeb();
    const request = { ...options, signal: this.#signal(options.signal) };
    if (needsTorrent) return await this.#getContent(what, options, () => web.torrent(what, request));
    const sha1 = await web.get(what, request);
    if (typeof sha1 !== 'string') return await this.#getContent(sha1, options);
    const id = this.#peer.paths.entries.withSha1(this.#sha1Of(sha1))?.id ?? sha1;
    const follow = (listener: (event: PeerEvent) => void) => this.#events.on(listener, sha1);
    const started = { id, sha1, warnings: [], files: undefined, follow, stallAfter: this.stallAfter };
    return contentHandle(this, started, this.#scope);
  }

  async #getContent(
    what: string | TorrentBytes,
    options: LocalGetOptions,
    fetchTorrent?: () => Promise<TorrentBytes>,
  ): Promise<ContentHandle> {
    const { files, follow: isFollowed, previous } = options;
    const request = {
      ...options,
      what,
      fetchTorrent,
      seedingLimits: checkedLimits(options.seedingLimits),
      downloads: this.#options.downloads,
      signal: this.#signal(options.signal),
    };
    const takeoverWarnings: string[] = [];
    const { onWarning = (message: string) => void takeoverWarnings.push(message) } = options;
    const take = async (asked: Asked) => await this.#memory?.take(asked, onWarning);
    const { startDownload } = await import('./get/start-download.ts');
    const start = () => startDownload(this.#peer, { ...request, take, scope: this.#scope });
    const { isKnown, ...started } = await (this.#memory?.request(start) ?? start());
    const { sha1, warnings } = started;
    await this.#feeds.askedByUser(sha1);
    warnings.push(...takeoverWarnings);
    if (isKnown && files) {
      if (this.#peer.contents.get(sha1)?.download) await this.content(sha1).alsoWant(files);
      else warnings.push('the peer is already looking for this content; choose its files once they are known');
    }
    const follow = (listener: (event: PeerEvent) => void) => this.#events.on(listener, isFollowed ? undefined : sha1);
    return contentHandle(
      this,
      {
        ...started,
        files: previous ? undefined : files,
        hasSelection: selectsFiles(what),
        follow,
        isFollowed,
        stallAfter: this.stallAfter,
      },
      this.#scope,
    );
  }

  async list(): Promise<ContentStatus[]> {
    this.#scope.signal.throwIfAborted();
    return this.contents;
  }

  async status(sha1: string): Promise<ContentStatus> {
    return this.#webStatus(sha1) ?? this.#statuses.of(await this.#shown(sha1));
  }

  async pause(id: string): Promise<void> {
    await Promise.all(this.sha1sOf(id).map((sha1) => this.#pause(sha1)));
  }

  async resume(id: string, asked: ResumeOptions = {}): Promise<void> {
    const all = this.#torrentsOf(id)?.map(({ sha1 }) => sha1) ?? this.sha1sOf(id);
    // The end of an item's pause must not lift the limit of one of its torrents.
    const unfinished = all.filter((sha1) => !this.#peer.contents.get(sha1)?.hasFinishedSeeding);
    const [first, ...others] = unfinished.length > 0 ? unfinished : all;
    const status = this.#statuses.get(first);
    // Like the end of a pause, a new network does not ask for the files that the user has modified.
    const options = status && isAway(status) && !asked.overwrite ? { ...asked, keepEdits: true } : asked;
    await this.#allowHere([first, ...others]);
    const isPaused = (sha1: string) => {
      const { state, reason, following } = this.#statuses.get(sha1) ?? {};
      return state === 'paused' && reason === null && !following && !this.#peer.contents.get(sha1)?.isBeingReplaced;
    };
    await Promise.all([this.#resume(first, options), ...others.filter(isPaused).map((sha1) => this.#resume(sha1, {}))]);
  }

  async setSeedingLimits(id: string, limits: SeedingLimits): Promise<void> {
    const checked = checkedLimits(limits) ?? {};
    for (const sha1 of this.sha1sOf(id)) {
      if (this.#webStatus(sha1) || this.#known(sha1) || this.#existing(sha1).isDriven) {
        throw noLimits('a watched or followed item, or a file from a URL,');
      }
      await this.#peer.contents.setSeedingLimits(sha1, checked);
    }
  }

  async files(sha1: string): Promise<FileStatus[]> {
    const file = this.#webStatus(sha1);
    if (file) return [{ path: file.savedAs!, size: file.size ?? 0, bytesDone: file.bytesDone, isWanted: true }];
    const content = await this.present(sha1);
    if (!content.status.taken) return content.files().files;
    const itemFiles = await content.itemFiles();
    const { files } = await itemFiles.list(0, Number.POSITIVE_INFINITY);
    return files;
  }

  async choose(sha1: string, paths: readonly string[], isWanted: boolean): Promise<void> {
    await this.content(sha1).choose(paths, isWanted);
  }

  async torrent(sha1: string): Promise<Uint8Array> {
    return this.content(sha1).torrent();
  }

  machines(): Promise<NearbyMachine[]> {
    return this.deliveries.machines();
  }

  async offer(sha1: string, to: readonly string[], options: OfferOptions & TryOptions = {}): Promise<Delivery> {
    const content = options.follow ? await this.#shown(sha1) : this.#existing(sha1);
    if (this.#peer.paths.entries.get(sha1)?.twinSha1s.includes(content.sha1)) {
      throw new PeerError('BAD_REQUEST', 'another path serves these files; share this one with `willOffer` first');
    }
    const mode = modeFrom(options);
    const { keepOthers, lastTry, confirm } = options;
    await this.deliveries.deliver(content, to, mode, { keepOthers, lastTry, confirm });
    return this.#delivery(this.#sha1Of(sha1));
  }

  /** Returns what `remove` would delete with `deleteFiles`, and what would stay. */
  async planRemoval(id: string): Promise<RemovalPlan> {
    const { planRemoval } = await import('./removal.ts');
    return await planRemoval(await this.#leaving(id));
  }

  async remove(id: string, { deleteFiles = false, planId }: LocalRemoveOptions = {}): Promise<void> {
    this.#scope.signal.throwIfAborted();
    if (deleteFiles && planId !== undefined) {
      const { requirePlan } = await import('./removal.ts');
      await requirePlan(await this.#leaving(id), planId);
    }
    if (deleteFiles) this.#requireUnused(id);
    const { entries, twins } = this.#peer.paths;
    const entry = entries.get(id);
    if (!entry) {
      const sha1 = this.#sha1Of(id);
      if (!this.#webStatus(sha1)) this.#known(sha1);
      if (twins.of(sha1).length > 0) await twins.remove(sha1);
      return await this.#remove(sha1, deleteFiles);
    }
    await this.awaited.remove(id);
    for (const sha1 of entry.twinSha1s) await twins.remove(sha1, entry);
    for (const sha1 of rowsToRemove(entry, this.#statuses)) await this.#remove(sha1, deleteFiles);
  }

  async stopFollowing(id: string): Promise<void> {
    if (this.#webStatus(id)) return;
    const sha1 = this.#sha1Of(id);
    this.#known(sha1);
    await this.#peer.paths.endSource(sha1);
  }

  async followers(sha1: string): Promise<FollowerStatus[]> {
    const { version, following } = await this.status(sha1);
    return this.followersOf(following?.role === 'watch' ? following.key : version?.isOwn ? version.key : null);
  }

  followFeed(source: string, options: LocalFeedOptions = {}): Promise<FeedStatus> {
    return this.#feeds.follow(source, options);
  }

  async feeds(): Promise<FeedStatus[]> {
    return this.#feeds.all;
  }

  async pauseFeed(id: string): Promise<void> {
    await this.#feeds.with(id).pause(id);
  }

  async resumeFeed(id: string): Promise<void> {
    await this.#feeds.with(id).resume(id);
  }

  async removeFeed(id: string): Promise<void> {
    await this.#feeds.with(id).remove(id);
  }

  on(listener: (event: PeerEvent) => void): () => void {
    return this.#events.on(listener);
  }

  /** Ends the callers' waits with CLOSED, cancels hashing, tells the trackers, and makes all written data durable. */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** The port for other peers. */
  get port(): number {
    return this.#peer.port;
  }

  /** The same as `list`, for callers that cannot wait. */
  get contents(): ContentStatus[] {
    return this.#statuses.all;
  }

  watchStatuses(): StatusWatch {
    return this.#statuses.watch();
  }

  /** Like `ContentStatus.stall`, for any time without progress. @throws {PeerError} NOT_FOUND */
  readonly stallAfter = async (sha1: string, ms: number): Promise<Stall | undefined> =>
    this.#webStatus(sha1) ? this.#web!.stallAfter(this.#sha1Of(sha1), ms) : (await this.#shown(sha1)).stalls.after(ms);

  /**
   * Resolves when the machines that wait for files that this peer has fetched from URLs have them, or after a limited
   * time.
   * @throws the signal's reason
   */
  async serveWaiting(onWaiting: (name: string, machines: number) => void, signal: AbortSignal): Promise<void> {
    await this.#web?.stay(onWaiting, signal);
  }

  /** Returns whether this is the ID of a file from a URL that is no content, and so has no details. */
  isOnlyFile(sha1: string): boolean {
    return this.#webStatus(sha1) !== undefined;
  }

  /** Resolves the ID of an entry, a sha1 or `WebStatus.id`. Returns at least one sha1, which may be unknown. */
  sha1sOf(id: string): string[] {
    const entry = this.#peer.paths.entries.get(id);
    const rows = entry ? [...rowsOf(entry, this.#statuses), ...entry.twinSha1s] : [];
    return rows.length > 0 ? rows : [this.#web?.sha1Of(id) ?? id];
  }

  has(sha1: string): boolean {
    return this.#peer.contents.get(this.#sha1Of(sha1)) !== undefined;
  }

  /** Returns whether any peer of this user has since shared other files from the path of a content. Never rejects. */
  async isOutdated(sha1: string): Promise<boolean> {
    const { sharedPath, version } = this.#peer.contents.get(sha1) ?? {};
    const later = sharedPath && version && (await this.#peer.keys?.counter.later(version));
    return later ? later.sha1 !== sha1 : false;
  }

  /** @param key of a path that is shared here */
  followersOf(key: string | null): FollowerStatus[] {
    const machines = key === null ? [] : this.#peer.versions.machines(key);
    return machines.map(({ id, name, host, number, state, problem, reason, isPresent, lastSeenMs }) => ({
      id,
      name,
      host: host === '' ? null : host,
      version: number === 0 ? null : number,
      state: isPresent && state !== 'left' ? state : 'away',
      problem: problem ?? null,
      ...(reason !== undefined && { reason }),
      lastSeen: lastSeenMs,
    }));
  }

  /** Calls the listener when `followersOf` may have changed. @returns a function that removes it */
  onFollowers(listener: () => void): () => void {
    return this.#peer.versions.onMachines(listener);
  }

  /** Like `content`, but an earlier sha1 of a watched or followed path stands for its present one. */
  async present(sha1: string): Promise<LocalContent> {
    return this.content((await this.#shown(sha1)).sha1);
  }

  /** Reads the rows of CHUNK of an item's present version; see `PeerDatabase.chunkPage`. @throws {PeerError} NOT_FOUND */
  async chunkPage(id: string, limit: number, after?: number): Promise<ChunkPage> {
    const { sha1 } = await this.status(id);
    return await this.#peer.manager.storage.chunkPage(sha1, limit, after);
  }

  /** Returns the details of a content. @throws {PeerError} NOT_FOUND */
  content(sha1: string): LocalContent {
    const content = this.#existing(sha1);
    const entry = this.#peer.paths.entries.of(content);
    return new LocalContent(content, entry, () => this.#peer.contents.get(content.sha1) === content, this.#statuses.of);
  }

  /** @returns a function that removes the listener */
  onNotice(listener: (notice: PeerNotice) => void): () => void {
    return this.#peer.on(listener);
  }

  /** @returns a function that removes the listener */
  onFeedNotice(listener: (notice: FeedNotice) => void): () => void {
    return this.#feeds.notices.on(listener);
  }

  /** Resolves once a tracker of the cluster has answered. @throws {TrackerError} NO_TRACKER; the peer keeps looking */
  async locateTracker(): Promise<void> {
    await this.#peer.discovery.cluster.locate();
  }

  /**
   * Adds what a peer with pages and an API needs. It ends with the peer. From now on, deliveries are stored.
   * @throws as `PeerService.open`
   */
  async serve(options: ServiceOptions): Promise<PeerService> {
    const { PeerService } = await import('./service/peer-service.ts');
    const exclusively = this.#exclusively;
    const parts = { ...this.#options, peer: this.#peer, hash: this.#hash, exclusively, scope: this.#scope };
    await this.deliveries.restore();
    this.#service = await PeerService.open({ ...parts, deliveries: this.deliveries }, options);
    return this.#service;
  }

  /** What is only sent gets no networks, which a later share of its path would inherit. */
  async #allowHere(sha1s: readonly string[]): Promise<void> {
    const { contents, paths } = this.#peer;
    for (const sha1 of sha1s) {
      const entry = paths.entries.withSha1(sha1);
      if (entry?.saved?.networks && !contents.get(sha1)?.sent) await paths.entries.audiences.allowHere(entry);
      await this.deliveries.allowHere(sha1);
    }
  }

  async #pause(sha1: string): Promise<void> {
    if (this.#webStatus(sha1)) return await this.#web!.pause(sha1);
    this.#known(sha1);
    await this.#peer.paths.pause(sha1);
  }

  async #resume(sha1: string, options: ResumeOptions): Promise<void> {
    if (this.#webStatus(sha1)) return await this.#web!.resume(sha1, options);
    const following = this.#known(sha1);
    if ((options.folder ?? options.saveAs) !== undefined && following && following.version !== null) {
      const message = `${pathOf(await this.status(sha1))} cannot move while it gets new versions; remove it, and add it again`;
      throw new PeerError('BAD_REQUEST', message);
    }
    const content = this.#peer.contents.get(sha1);
    if (content?.hasFinishedSeeding) {
      const lifted = Object.fromEntries(content.seeding.reached.map((limit) => [limit, 0]));
      await this.#peer.contents.setSeedingLimits(sha1, lifted);
    }
    await this.#peer.paths.resume(sha1, options);
  }

  /** Returns the downloads that seed the files of one entry, the oldest first; undefined unless there are several. */
  #torrentsOf(id: string): PeerContent[] | undefined {
    const entry = this.#peer.paths.entries.get(id);
    const contents = entry?.next === undefined ? (entry?.contents ?? []) : [];
    const areSeveral = contents.length > 1 && contents.every(({ download }) => download?.isShared === false);
    return areSeveral ? contents.sort((a, b) => (a.addedMs ?? 0) - (b.addedMs ?? 0)) : undefined;
  }

  /** A file that one torrent has fetched again is back for the others too. */
  readonly #recheckOthers = (event: PeerEvent): void => {
    const torrents = event.type === 'done' ? this.#torrentsOf(event.content.id) : undefined;
    // A failure stops that content, and its status says why.
    for (const content of torrents ?? [])
      if (content.download!.userModified.length > 0) content.recheck().catch(() => {});
  };

  #requireUnused(id: string): void {
    const statuses = this.sha1sOf(id).flatMap((sha1) => this.#statuses.get(sha1) ?? []);
    for (const status of statuses) if (!status.isShared) this.#memory?.requireUnused(status);
  }

  /** Returns the rows that `remove` removes. */
  async #leaving(id: string): Promise<Leaving> {
    const peer = this.#peer;
    const entry = peer.paths.entries.get(id);
    if (entry) return { peer, web: this.#web, sha1s: rowsToRemove(entry, this.#statuses) };
    const sha1 = this.#webStatus(id) ? this.#sha1Of(id) : (await this.#shown(id)).sha1;
    // Any version of a followed path stands for all that are downloaded there.
    const followed = peer.paths.statusOf(sha1) && peer.paths.entries.withSha1(sha1)?.contents;
    const versions = followed?.filter(({ sharedPath }) => sharedPath === undefined) ?? [];
    return { peer, web: this.#web, sha1s: [sha1, ...versions.map((each) => each.sha1)] };
  }

  async #remove(sha1: string, deletesFiles: boolean): Promise<void> {
    if (this.#webStatus(sha1)) return await this.#web!.remove(sha1, deletesFiles);
    await this.classroom.end(sha1, () => this.#peer.paths.remove(sha1, deletesFiles));
    await this.deliveries.drained(sha1);
  }

  async #share(path: string, options: Parameters<Hash>[1]): Promise<SharedContent> {
    const hashed = await this.#hash(path, options).catch((error) => {
      this.#signal(options.signal).throwIfAborted();
      throw error;
    });
    await this.#feeds.askedByUser(hashed.sha1);
    return await sharedContent(this, path, hashed);
  }

  #delivery(sha1: string): Delivery {
    const status = async () => {
      this.#known(sha1);
      return this.deliveries.status(sha1);
    };
    return delivery({ status, changes: this.deliveries.changes }, this.#scope);
  }

  readonly #exclusively = <Result>(asked: Asked, start: () => Promise<Result>): Promise<Result> => {
    const memory = this.#memory;
    return memory?.request(() => memory.take(asked, () => {}).then(start)) ?? start();
  };

  readonly #tell = (sha1: string): void => {
    if (this.#scope.isClosed) return;
    const status = this.#statuses.get(sha1);
    this.#statuses.changed(sha1);
    this.deliveries.changed(sha1);
    // The user's next command may come as soon as this one has said that it is done, or has failed.
    if (!status || status.state === 'seeding' || status.state === 'paused') this.#memory?.publish();
    if (status) this.#events.update(status);
    else if (this.#events.has(sha1)) this.#events.remove(sha1);
  };

  /** Most peers never get a URL. */
  #loadWeb(): Promise<WebDownloads> {
    this.#webLoaded ??= this.#scope.run(async () => {
      const { WebDownloads } = await import('./get/web-downloads.ts');
      this.#web = new WebDownloads(this.#peer, this.#options, this.#tell, this.#scope);
      await this.#web.restore();
      return this.#web;
    });
    return this.#webLoaded;
  }

  #webStatus(id: string): ContentStatus | undefined {
    this.#scope.signal.throwIfAborted();
    return this.#web && this.#statuses.ofUrl(this.#sha1Of(id));
  }

  #sha1Of(id: string): string {
    return this.sha1sOf(id)[0];
  }

  readonly #hash: Hash = async (path, options) => {
    // Many peers only receive.
    const { startShare } = await import('./share/start-share.ts');
    return await startShare(this.#peer, this.deliveries, path, {
      ...options,
      userFolder: this.#userFolder,
      signal: this.#signal(options.signal),
    });
  };

  get #userFolder(): string {
    return this.#options.userFolder ?? this.#options.dataFolder;
  }

  async #shown(sha1: string): Promise<PeerContent> {
    return this.#existing((await this.#peer.paths.shown(this.#sha1Of(sha1)))?.sha1 ?? sha1);
  }

  /**
   * Returns the watching or following of a sha1, if any. Such a path may have no content.
   * @throws {PeerError} NOT_FOUND
   */
  #known(sha1: string): FollowingStatus | undefined {
    this.#scope.signal.throwIfAborted();
    const following = this.#peer.paths.statusOf(sha1);
    if (!following) this.#existing(sha1);
    return following;
  }

  #existing(sha1: string): PeerContent {
    this.#scope.signal.throwIfAborted();
    const content = this.#peer.contents.get(this.#sha1Of(sha1));
    if (content) return content;
    if (!this.#webStatus(sha1)) throw unknownContent(sha1);
    throw new PeerError('NOT_NOW', 'a file from a URL has a torrent and peers only once it is complete and shared');
  }

  #signal(signal: AbortSignal | undefined): AbortSignal {
    return signal ? AbortSignal.any([signal, this.#scope.signal]) : this.#scope.signal;
  }

  async #close(): Promise<void> {
    const stopped = this.#scope.close(closedError());
    this.#events.close();
    try {
      await Promise.all([this.#service?.close(), this.deliveries.close(), stopped]).finally(() => this.#peer.close());
    } finally {
      this.#memory?.release();
      await this.#options.release?.();
    }
  }
}
