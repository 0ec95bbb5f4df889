import { basename, dirname, join, resolve } from 'node:path';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import type { Scope } from '../../runtime/scope.ts';
import { FILE_POLICIES } from '../base/file-policy.ts';
import type { ResumeOptions } from '../content/content-list.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { WantedContent } from '../content/wanted-content.ts';
import { UpdateError } from '../disk/switch/update-error.ts';
import { type Place, pathOfPlace } from '../disk/work-folders/place.ts';
import { readMetainfo } from '../store/local-metainfo.ts';
import { visibleName } from '../store/ownership/saved-name.ts';
import type { UpdateStatus } from '../store/stage/update-status.ts';
import { toStoreError } from '../store/threads/storage-messages.ts';
import { DAMAGED } from '../swarm/damage-check.ts';
import { Follower } from './following/follower.ts';
import type { FollowingState, Policy, SavedFollow, SavedPolicy, SavedWatch } from './following/policy.ts';
import type { WatchOptions } from './following/watcher.ts';
import { PathLoop } from './path-loop.ts';
import type { PathParts } from './path-parts.ts';
import { type PolicyJob, PolicyJobs } from './policy-jobs.ts';
import { ResumedUpdates } from './resumed-updates.ts';
import type { SharedPath, ShareOptions, SharingPeer } from './share-path.ts';
import { jobIn, type UpdateInOptions } from './update/update-job.ts';
import { VersionedPath } from './versioned-path.ts';

const ID_BYTES = 8;

export type FollowOptions = Pick<SavedFollow, 'peers' | 'files' | 'isAtomic'>;

/** The paths of a peer. Each call about a content that may belong to one comes here, and methods throw `StoreError`. */
export class Paths {
  readonly #parts: PathParts;
  readonly #remembers: boolean;
  readonly #jobs: PolicyJobs;
  readonly #byPath = new Map<string, VersionedPath>();
  /** The oldest first. */
  readonly #loops = new Set<PathLoop>();
  /** Outlasts `close`, because a share that checks a download ends only when the contents have closed. */
  readonly #shares: Scope;

  constructor(parts: Omit<PathParts, 'updates'>, remembers: boolean) {
    const { storage } = parts.manager;
    const scope = parts.scope.child();
    this.#parts = { ...parts, scope, updates: storage.jobs('update') };
    this.#remembers = remembers;
    this.#jobs = new PolicyJobs(remembers ? storage.jobs('policy') : undefined, storage.jobs('request'), scope.logger);
    this.#shares = parts.scope.child();
    parts.contents.on((sha1) => this.#forgetIfDamaged(sha1));
    scope.defer(() => Promise.all(this.#byPath.values().map((path) => path.close())));
  }

  at(place: Place): VersionedPath {
    const path = this.#byPath.get(pathOfPlace(place)) ?? new VersionedPath(place, this.#parts);
    this.#byPath.set(path.path, path);
    return path;
  }

  /** Finishes the switches of earlier runs. A peer that remembers then resumes its contents, updates and policies. */
  async restore(): Promise<void> {
    const { scope, contents, updates, publisher } = this.#parts;
    const jobs = [...(await updates.all()).values()];
    for (const job of jobs) {
      const { folder, savedAs, magnet } = job;
      if (savedAs === undefined) continue;
      const path = this.at({ folder, savedAs });
      // Another process may be at work there, or the disk may still be full. The next update of the path says so.
      const recovered = path.recover(this.#remembers && magnet ? job : undefined);
      await recovered.catch((error) => scope.logger.debug(`path ${path.path}: not recovered: ${error.message}`));
    }
    if (!this.#remembers) return;
    const resumption = new ResumedUpdates(this, this.#parts);
    await contents.restore(async (isPaused) => {
      for (const content of contents.all) publisher?.restore(content);
      for (const { unreported, present } of this.#byPath.values()) {
        const content = unreported && contents.get(present!);
        if (content) content.update = unreported;
      }
      for (const job of jobs) await resumption.resume(job, isPaused);
    });
    for (const job of await this.#jobs.load()) await this.#restorePolicy(job);
    await resumption.listFailed();
  }

  /**
   * Creates a torrent from a file or folder, and shares it in place of its earlier version.
   * @throws as `sharePath`
   */
  share(path: string, options: ShareOptions = {}): Promise<SharedPath> {
    return this.#share(this.#at(resolve(path)), path, options, false);
  }

  isWatched(path: string): boolean {
    return this.#byPath.get(resolve(path))?.policy?.saved.role === 'watch';
  }

  /**
   * Shares a path, and then each change of it. A path that is watched already starts anew.
   * @throws as `WatchedSource.publishFirst`
   */
  watch(typed: string, options: WatchOptions): Promise<SharedPath> {
    const path = this.#at(resolve(typed));
    // As a task of the path, so that no update and no other watcher begins meanwhile.
    return path.enqueue(async () => {
      const watching = await loadWatching();
      if (path.policy instanceof Follower) {
        const message = `${path.path} follows another publisher; remove it from the peer before you publish it yourself`;
        throw new CodedError('FOLLOWED', message);
      }
      const ending = this.#loopWith(path.policy);
      if (ending?.isEnding) await ending.end();
      const loop = this.#loopWith(path.policy);
      const { exclude, followLinks, trackers } = options;
      const id = loop?.policy.saved.id ?? this.#newId();
      const nothingYet = { role: 'watch', sha1: '', mounts: [], isDirect: false } as const;
      const saved = { ...nothingYet, id, path: path.path, exclude, followLinks, trackers };
      const { policy, publishFirst } = this.#watcher(watching, saved, options);
      if (loop) return await loop.replace(policy, publishFirst);
      const shared = await publishFirst(this.#parts.scope);
      await this.#startLoop(policy, path, false).save();
      return shared;
    });
  }

  /**
   * Like `VersionedPath.update`, for a content whose name is not known yet. If it has no earlier download, it is simply
   * downloaded.
   */
  async updateIn(folder: string, wanted: WantedContent, options: UpdateInOptions = {}): Promise<PeerContent> {
    const { contents, updates } = this.#parts;
    const sha1 = formatInfoHash(wanted.infoHash);
    await updates.save(join(folder, sha1), jobIn(folder, wanted, options));
    const beforeOpening = async (metainfo: Uint8Array) => {
      const path = this.at({ folder, savedAs: wanted.saveAs ?? visibleName(readMetainfo(metainfo).info.name) });
      await options.onPlace?.(path.place);
      if (!options.isAtomic && !(await path.record())) return this.#endJobWhenOpen(folder, sha1);
      await path.takeOver({ ...wanted, metainfo }, options);
      await updates.save(join(folder, sha1), undefined);
    };
    try {
      const choices = { ...options.choices, onEdit: FILE_POLICIES['get --background'].onEdit };
      const content = await contents.download(wanted, { ...options, folder, choices, beforeOpening });
      // If the list had it already, nothing else would end the job, which would bring it back after a removal.
      const isBegun = !content.isStaged || content.download !== undefined || this.#updating(sha1) !== undefined;
      if (isBegun) await updates.save(join(folder, sha1), undefined);
      return content;
    } catch (error) {
      await updates.save(join(folder, sha1), undefined);
      await this.#updating(sha1)?.cancel('nothing');
      throw error;
    }
  }

  /** Follows a download, complete or not, unless it is followed already. @param request the ID of the command */
  async follow(content: PeerContent, options: FollowOptions, publisher?: string, request?: string): Promise<void> {
    const { sha1, folder } = content;
    const ending = this.#loopOf(sha1);
    if (ending?.isEnding) {
      await ending.end();
      // The end may have been part of a removal.
      if (!this.#parts.contents.get(sha1)) return;
    }
    let loop = this.#loopOf(sha1);
    if (loop && follows(loop.policy, sha1, publisher)) await loop.restart();
    else {
      const peers = options.peers.map(({ host, port }) => ({ host, port }));
      const saved: SavedFollow = { ...options, role: 'follow', id: this.#newId(), sha1, folder, peers, kept: [] };
      const path = this.#pathOf(content);
      const free = path?.policy ? undefined : path;
      free?.adopt(sha1);
      loop = this.#startLoop(this.#follower(saved, free), free, content.isPausedByHand);
      await loop.save();
    }
    if (request !== undefined) loop.addRequest(request);
  }

  /** Returns what a request has led to before. */
  async recall(request: string) {
    return (await this.#jobs.requests.all()).get(request);
  }

  /** Returns the content with this sha1, or the one that has taken its place in a watched or followed path. */
  async shown(sha1: string): Promise<PeerContent | undefined> {
    const { contents } = this.#parts;
    const loop = (await contents.settled(sha1)) ? undefined : this.#loopOf(sha1);
    if (!loop) return contents.get(sha1);
    const { policy, path } = loop;
    // A watcher learns the sha1 of a new version only after that has replaced the old one.
    if (!(policy instanceof Follower)) return await contents.settled(path?.present ?? policy.state.sha1);
    await path?.settled();
    return (await contents.settled(policy.state.sha1)) ?? contents.all.find((each) => isAt(each, path, policy.saved));
  }

  statusOf(sha1: string): (FollowingState & Pick<SavedPolicy, 'id' | 'role'>) | undefined {
    const loop = this.#loopOf(sha1);
    if (!loop) return undefined;
    const { id, role } = loop.policy.saved;
    return { id, role, ...loop.status };
  }

  /** Pauses a content, or the whole path if it is watched or followed. */
  pause(sha1: string): Promise<void> {
    return this.#loopOf(sha1)?.pause() ?? this.#parts.contents.pause(sha1);
  }

  /** The reverse of `pause`. @throws IN_USE; as `ContentList.resume` */
  async resume(sha1: string, options: ResumeOptions): Promise<void> {
    const { contents } = this.#parts;
    const loop = this.#loopOf(sha1);
    if (loop) return await loop.resume(options);
    const replaced = contents.get(sha1)?.isHeldByUpdate && this.#replacing(sha1);
    if (replaced) {
      throw new UpdateError('IN_USE', `an update replaces ${replaced.path}; wait for it, or remove ${replaced.next}`);
    }
    // The end of a pause does not ask for the files that the user has modified.
    const isAsked = contents.get(sha1)?.isPausedByHand === false;
    await contents.resume(sha1, options);
    if (isAsked) await contents.get(sha1)?.restore(options.overwrite);
  }

  /** Ends the watching or following of a content, and an update under way. Returns the sha1 that stays. */
  async endPolicy(sha1: string): Promise<string> {
    const loop = this.#loopOf(sha1);
    if (!loop) return sha1;
    await loop.end();
    const staying = loop.policy.saved.sha1;
    this.#parts.contents.tell(staying);
    return staying;
  }

  /**
   * Removes a content, and ends the policy and the update that it is part of.
   * @throws UNMOUNTED if files cannot be deleted now
   */
  async remove(sha1: string, deletesFiles = false): Promise<void> {
    const content = deletesFiles ? await this.shown(sha1) : undefined;
    const replaced = content && (this.#updating(content.sha1)?.present ?? content.sha1);
    const stored = replaced === undefined ? undefined : await this.#parts.manager.storage.storedVersion(replaced);
    if (stored?.savedAs !== undefined) await this.at({ folder: stored.folder, savedAs: stored.savedAs }).requireDisks();
    await this.#remove(await this.endPolicy(sha1), deletesFiles);
  }

  /** Returns, once, what switches of earlier runs have kept, unless an update under way will report it. */
  takeUnreported(): UpdateStatus['kept'] {
    const idle = [...this.#byPath.values()].filter(({ next }) => next === undefined);
    const kept = idle.flatMap(({ unreported }) => unreported?.kept ?? []);
    for (const path of idle) path.unreported = undefined;
    return kept;
  }

  /** Ends all policies, and waits for switches under way. */
  close(): Promise<void> {
    return this.#parts.scope.close(toStoreError());
  }

  readonly #remove = async (sha1: string, deletesFiles = false): Promise<void> => {
    const { contents, versions, updates } = this.#parts;
    const content = contents.get(sha1);
    if (!content) return await contents.removed(sha1);
    const { version, folder, savedAs, isStaged } = content;
    if (version) versions.withdraw(version);
    const replacing = this.#replacing(sha1);
    const updating = replacing ?? this.#updating(sha1);
    const isLive = !updating || replacing !== undefined;
    await updating?.cancel();
    // A switch under way has finished, so the path that the user means has another sha1 now.
    const present = replacing?.present ?? sha1;
    if (present !== sha1) return await this.#remove(present, deletesFiles);
    await contents.remove(sha1, deletesFiles);
    if (isStaged) await updates.save(join(folder, sha1), undefined);
    const path = updating ?? (deletesFiles && savedAs !== undefined ? this.at({ folder, savedAs }) : undefined);
    if (deletesFiles && isLive) await path?.deleteVersions();
  };

  /** @param isInTask true if a task of the path waits for this */
  #share(path: VersionedPath, typed: string, options: ShareOptions, isInTask: boolean): Promise<SharedPath> {
    const { own, scope } = this.#parts;
    return this.#shares.run(async (closing) => {
      // Many peers only receive.
      const { sharePath } = await import('./share-path.ts');
      const signal = options.signal ? AbortSignal.any([closing, options.signal]) : closing;
      const peer: SharingPeer = {
        ...this.#parts,
        scope: this.#shares,
        closing: scope.signal,
        remove: this.#remove,
        asTask: (task) => (isInTask ? task() : path.enqueueUnlessAborted(task, signal)),
        adopt: (content) => path.adoptShared(content),
      };
      return sharePath(typed, { own, createdBy: 'Swarmkeeper', ...options, signal }, peer);
    });
  }

  /** The next share must read a damaged source again. A watcher must not, or it would publish the damage unasked. */
  #forgetIfDamaged(sha1: string): void {
    const { scope, contents, hashes } = this.#parts;
    const content = contents.get(sha1);
    const path = content?.reasonCode === DAMAGED ? content.sharedPath : undefined;
    if (hashes && path !== undefined && !this.isWatched(path)) scope.spawn(() => hashes.forget(path));
  }

  #newId(): string {
    return this.#parts.scope.random.bytes(ID_BYTES).toString('hex');
  }

  #at(path: string): VersionedPath {
    return this.at({ folder: dirname(path), savedAs: basename(path) });
  }

  #updating(sha1: string): VersionedPath | undefined {
    return this.#byPath.values().find(({ next }) => next === sha1);
  }

  /** Returns the path whose update replaces this content. */
  #replacing(sha1: string): VersionedPath | undefined {
    return this.#byPath.values().find(({ next, present }) => next !== undefined && present === sha1);
  }

  #pathOf({ sha1, folder, savedAs }: PeerContent): VersionedPath | undefined {
    return this.#updating(sha1) ?? (savedAs === undefined ? undefined : this.at({ folder, savedAs }));
  }

  /** Returns the loop that a content belongs to, or that had this sha1 not long ago. */
  #loopOf(sha1: string): PathLoop | undefined {
    if (this.#loops.size === 0) return undefined;
    const content = this.#parts.contents.get(sha1);
    const loops = [...this.#loops];
    if (!content) return loops.findLast((loop) => loop.hasHad(sha1));
    // A new version is in the list before its policy knows its sha1, so the path counts too.
    return loops.findLast(({ policy, path }) => policy.sha1s.includes(sha1) || isAt(content, path, policy.saved));
  }

  #loopWith(policy: Policy | undefined): PathLoop | undefined {
    return this.#loops.values().find((loop) => loop.policy === policy);
  }

  #startLoop(policy: Policy, path: VersionedPath | undefined, isPaused: boolean, formerSha1?: string): PathLoop {
    const { scope, contents } = this.#parts;
    const onEnded = (): void => void this.#loops.delete(loop);
    const loop = new PathLoop(policy, path, isPaused, { scope, contents, jobs: this.#jobs, onEnded });
    this.#loops.add(loop);
    loop.start(formerSha1);
    return loop;
  }

  async #restorePolicy({ isPaused, ...saved }: PolicyJob): Promise<void> {
    const { contents } = this.#parts;
    const watching = saved.role === 'watch' ? await loadWatching() : undefined;
    const named = saved.role === 'watch' ? saved.path : saved.savedAs && join(saved.folder, saved.savedAs);
    const path = named && !this.#at(named).policy ? this.#at(named) : undefined;
    // The job may lag behind the contents.
    const there = contents.all.find((each) => each.sha1 !== path?.next && isAt(each, path, saved));
    const content = there ?? contents.get(saved.sha1);
    // The first version of `--atomic` is not in the list while its disk is away.
    const isFirst = saved.role === 'follow' && saved.isAtomic && saved.newest && !saved.version;
    if (!content && !path?.next && !isFirst) return await this.#jobs.delete(saved.id);
    if (content && !path?.next) path?.adopt(content.sha1);
    const policy = saved.role === 'watch' ? this.#watcher(watching!, saved, {}).policy : this.#follower(saved, path);
    const loop = this.#startLoop(policy, path, isPaused, saved.sha1);
    // The last run may have ended in the middle of a pause or a resume.
    const isAnyRunning = policy.sha1s.some((sha1) => contents.get(sha1)?.isPausedByHand === false);
    if (isPaused && isAnyRunning) await loop.pause().catch(this.#jobs.warn);
  }

  /** Until the store has opened a plain download of `updateIn`, the next run knows of it only through its job. */
  #endJobWhenOpen(folder: string, sha1: string): void {
    const { contents, updates } = this.#parts;
    const content = contents.get(sha1);
    if (!content) return;
    const forget = content.on(() => {
      if (content.isOpening || content.scope.isClosed) return;
      forget();
      updates.save(join(folder, sha1), undefined).catch(this.#jobs.warn);
    });
  }

  #watcher({ watcherOf }: Awaited<ReturnType<typeof loadWatching>>, saved: SavedWatch, first: WatchOptions) {
    const path = this.#at(saved.path);
    // `watch` waits for the first version in a task of the path.
    const share = (options: ShareOptions, isFirst: boolean) => this.#share(path, saved.path, options, isFirst);
    return watcherOf(saved, first, { ...this.#parts, share });
  }

  #follower(saved: SavedFollow, path: VersionedPath | undefined): Follower {
    const follower: Follower = new Follower(saved, path, {
      ...this.#parts,
      pathOf: (content) => this.#pathOf(content),
      updateIn: (...what) => this.updateIn(...what),
      remove: this.#remove,
      attach: (to) => this.#attach(follower, to),
    });
    return follower;
  }

  /** Gives a path to a follower. The former one ends, because its next version would undo the user's choice. */
  #attach(follower: Follower, path: VersionedPath): void {
    const loop = this.#loopWith(follower);
    const former = this.#loopWith(path.policy);
    if (!loop) return;
    // Without its path, the former follower leaves the update of the new one alone.
    former?.moveTo(undefined);
    loop.moveTo(path);
    if (!former) return;
    this.#loops.delete(former);
    this.#parts.scope.spawn(() => this.#jobs.delete(former.policy.saved.id).catch(this.#jobs.warn));
    former.end().catch((error) => this.#parts.scope.isClosed || this.#jobs.warn(error));
  }
}

/** Returns whether a policy has this content, and no other publisher than the given one. */
function follows({ sha1s, state: { key } }: Policy, sha1: string, publisher: string | undefined): boolean {
  return sha1s.includes(sha1) && (key === null || publisher === undefined || key === publisher);
}

/** A shared content has the name of its torrent, even while its files are not open. */
function isAt(content: PeerContent, path: VersionedPath | undefined, { role }: SavedPolicy): boolean {
  const name = content.savedAs ?? (role === 'watch' && !content.saveAs ? content.name : undefined);
  return name === path?.place.savedAs && content.folder === path?.place.folder && !content.isPrivate;
}

/** Most peers watch nothing. */
function loadWatching() {
  return import('./following/watcher.ts');
}
