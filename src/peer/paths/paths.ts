import { basename, dirname, join, resolve } from 'node:path';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { ResumeOptions } from '../content/content-list.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { WantedContent } from '../content/wanted-content.ts';
import { type Place, pathOfPlace } from '../disk/work-folders/place.ts';
import { readMetainfo } from '../store/local-metainfo.ts';
import { visibleName } from '../store/ownership/saved-name.ts';
import type { UpdateStatus } from '../store/stage/update-status.ts';
import { toStoreError } from '../store/threads/storage-messages.ts';
import { Follower } from './following/follower.ts';
import type { FollowingState, Policy, SavedFollow, SavedPolicy, SavedWatch } from './following/policy.ts';
import { type WatchOptions, watcherOf } from './following/watcher.ts';
import type { PathParts } from './path-parts.ts';
import { type SharedPath, type ShareOptions, sharePath } from './share-path.ts';
import { resumed, toResume, type UpdateInOptions } from './update/update-job.ts';
import { VersionedPath } from './versioned-path.ts';

const ID_BYTES = 8;
/** The sha1s of this many versions still name a path, besides the first one. A caller may act while the next version appears. */
const MAX_FORMER = 20;

/** A policy that is in force. */
interface Kept {
  /** Undefined until a follower has learned it. */
  path: VersionedPath | undefined;
  /** Its sha1s so far, the oldest first. */
  readonly sha1s: Set<string>;
  /** The JSON of its job. */
  saved?: string;
  /** The IDs of the requests that have led to it, until its path and its key are known. */
  readonly requests: string[];
}

export type FollowOptions = Pick<SavedFollow, 'peers' | 'files' | 'isAtomic'>;

/** The paths of a peer. Each call about a content that may belong to one comes here, and methods throw `StoreError`. */
export class Paths {
  readonly #parts: PathParts;
  readonly #closing = new AbortController();
  readonly #byPath = new Map<string, VersionedPath>();
  readonly #policies = new Map<Policy, Kept>();
  readonly #sharing = new Set<Promise<unknown>>();
  #hasWarned = false;

  constructor(parts: Omit<PathParts, 'closing' | 'updates' | 'policies' | 'requests'>, remembers: boolean) {
    const { storage } = parts.manager;
    const policies = remembers ? storage.jobs<SavedPolicy>('policy') : undefined;
    const jobs = { policies, updates: storage.jobs<never>('update'), requests: storage.jobs<never>('request') };
    this.#parts = { ...parts, ...jobs, closing: this.#closing.signal };
  }

  at(place: Place): VersionedPath {
    const path = this.#byPath.get(pathOfPlace(place)) ?? new VersionedPath(place, this.#parts);
    this.#byPath.set(path.path, path);
    return path;
  }

  /** Finishes the switches of earlier runs. A peer that remembers then resumes its contents, updates and policies. */
  async restore(): Promise<void> {
    const { contents, updates, policies, publisher } = this.#parts;
    const jobs = [...(await updates.all()).values()];
    for (const { folder, savedAs } of jobs) {
      // Another process may be at work there, or the disk may still be full. The next update of the path says so.
      if (savedAs !== undefined) await this.at({ folder, savedAs }).recover().catch(ignore);
    }
    if (!policies) return;
    await contents.restore(async (isPaused) => {
      for (const content of contents.all) publisher?.restore(content);
      for (const { untold, present } of this.#byPath.values()) {
        const content = untold && contents.get(present!);
        if (content) content.update = untold;
      }
      for (const job of jobs) {
        const [{ wanted, options } = {}, { folder, savedAs }] = [resumed(job), job];
        if (!wanted) continue;
        const how = { ...options, start: isPaused(formatInfoHash(wanted.infoHash)) ? 'paused' : 'run' } as const;
        const path = savedAs === undefined ? undefined : this.at({ folder, savedAs });
        // If it cannot start, its folder keeps its version.
        await (path ? path.update(wanted, how) : this.updateIn(folder, wanted, how)).catch(ignore);
      }
    });
    for (const saved of (await policies.all()).values()) await this.#restorePolicy(saved);
  }

  /**
   * Creates a torrent from a file or folder, and shares it in place of its earlier version.
   * @throws as `sharePath`
   */
  share(path: string, options: ShareOptions = {}): Promise<SharedPath> {
    const { manager, contents, publisher, keys: pathKeys, hashes, own } = this.#parts;
    const add = contents.add.bind(contents);
    const shared = sharePath(
      path,
      { own, createdBy: 'Swarmkeeper', ...options },
      { scope: this.#parts.scope, manager, publisher, pathKeys, hashes, add, remove: this.#remove },
    );
    const ended: Promise<unknown> = shared.catch(ignore).then(() => this.#sharing.delete(ended));
    this.#sharing.add(ended);
    return shared;
  }

  isWatched(path: string): boolean {
    return this.#byPath.get(resolve(path))?.policy?.saved.role === 'watch';
  }

  /** Shares a path, and then each change of it. A path that is watched already starts anew. @throws as `WatchedSource.publishFirst` */
  watch(typed: string, options: WatchOptions): Promise<SharedPath> {
    const path = this.#at(resolve(typed));
    return path.inTurn(async () => {
      const { policy: former } = path;
      if (former instanceof Follower) {
        const message = `${path.path} follows another publisher; remove it from the peer before you publish it yourself`;
        throw Object.assign(new Error(message), { code: 'FOLLOWED' });
      }
      await former?.close();
      const { exclude, followLinks, trackers, signal } = options;
      const nothingYet = { role: 'watch', sha1: '', mounts: [], isDirect: false, isPaused: false } as const;
      const saved = {
        ...nothingYet,
        id: former?.saved.id ?? this.#newId(),
        path: path.path,
        exclude,
        followLinks,
        trackers,
      };
      const { policy, publishFirst } = this.#watcher(saved, options);
      const shared = await publishFirst(AbortSignal.any([this.#closing.signal, ...(signal ? [signal] : [])])).catch(
        (error) => {
          if (former && !former.saved.isPaused && !this.#closing.signal.aborted) former.start();
          throw error;
        },
      );
      if (former) this.#policies.delete(former);
      await this.#enforce(policy, path);
      return shared;
    });
  }

  /** Like `VersionedPath.update`, for a content whose name is not known yet. If it has no earlier download, it is simply downloaded. */
  async updateIn(folder: string, wanted: WantedContent, options: UpdateInOptions = {}): Promise<PeerContent> {
    const { contents, updates } = this.#parts;
    const sha1 = formatInfoHash(wanted.infoHash);
    await updates.save(join(folder, sha1), { folder, ...toResume(wanted, options) });
    const beforeOpening = async (metainfo: Uint8Array) => {
      const path = this.at({ folder, savedAs: wanted.saveAs ?? visibleName(readMetainfo(metainfo).info.name) });
      await options.onPlace?.(path.place);
      if (options.isAtomic || (await path.record())) await path.takeOver({ ...wanted, metainfo }, options);
      await updates.save(join(folder, sha1), undefined);
    };
    try {
      const choices = { ...options.choices, keepsEdits: true };
      const content = await contents.download(wanted, { ...options, folder, choices, beforeOpening });
      // The list had it already, so nothing else would end the job, which would bring it back after a removal.
      if (!content.isStaged) await updates.save(join(folder, sha1), undefined);
      return content;
    } catch (error) {
      await updates.save(join(folder, sha1), undefined);
      await this.#updating(sha1)?.cancel('nothing');
      throw error;
    }
  }

  /** Follows a download, complete or not, unless it is followed already. @param request the ID of the command */
  async follow(content: PeerContent, options: FollowOptions, publisher?: string, request?: string): Promise<void> {
    const { sha1, folder, isPausedByHand: isPaused } = content;
    const former = this.#policyOf(sha1);
    const isSame = former?.sha1s.includes(sha1) && (former.state.key ?? publisher) === (publisher ?? former.state.key);
    const peers = options.peers.map(({ host, port }) => ({ host, port }));
    const saved = {
      ...options,
      role: 'follow',
      id: this.#newId(),
      sha1,
      folder,
      isPaused,
      peers,
      kept: [],
    } as SavedFollow;
    const path = this.#pathOf(content);
    const free = path?.policy ? undefined : path;
    if (free && !isSame && free.next !== sha1) free.present = sha1;
    const policy = former && isSame ? former : this.#follower(saved, free);
    if (policy !== former) await this.#enforce(policy, free);
    else if (!policy.saved.isPaused) policy.start();
    if (request !== undefined) this.#policies.get(policy)?.requests.push(request);
    this.#changed(policy);
  }

  /** Returns what a request has led to before. */
  async recall(request: string) {
    return (await this.#parts.requests.all()).get(request);
  }

  /** Returns the content with this sha1, or the one that has taken its place in a watched or followed path. */
  async shown(sha1: string): Promise<PeerContent | undefined> {
    const { contents } = this.#parts;
    const policy = (await contents.settled(sha1)) ? undefined : this.#policyOf(sha1);
    if (!policy) return contents.get(sha1);
    const path = this.#policies.get(policy)?.path;
    if (policy instanceof Follower) await path?.settled();
    // A watcher learns the sha1 of a new version only after that has replaced the old one.
    return (await contents.settled(policy.state.sha1)) ?? contents.all.find((each) => isAt(each, path, policy.saved));
  }

  statusOf(sha1: string): (FollowingState & Pick<SavedPolicy, 'id' | 'role'>) | undefined {
    const policy = this.#policyOf(sha1);
    return policy && { id: policy.saved.id, role: policy.saved.role, ...policy.state };
  }

  /** Pauses a content, or the whole path if it is watched or followed. */
  async pause(sha1: string): Promise<void> {
    const policy = this.#policyOf(sha1);
    await policy?.pause();
    for (const each of policy?.sha1s ?? [sha1]) await this.#parts.contents.pause(each);
    if (policy) await this.#save(policy, true);
  }

  /** The reverse of `pause`. @throws as `ContentList.resume` */
  async resume(sha1: string, options: ResumeOptions): Promise<void> {
    const { contents } = this.#parts;
    const policy = this.#policyOf(sha1);
    if (!policy) {
      // The end of a pause does not ask for the files that the user has taken.
      const isAsked = contents.get(sha1)?.isPausedByHand === false;
      await contents.resume(sha1, options);
      if (isAsked) await contents.get(sha1)?.restore(options.overwrite);
      return;
    }
    await policy.close();
    try {
      if (!(await policy.restore?.())) for (const each of policy.sha1s) await contents.resume(each, options);
    } finally {
      if (this.#policies.has(policy) && !this.#closing.signal.aborted) policy.start();
    }
    this.#changed(policy);
    await this.#save(policy, true);
  }

  /** Ends the watching or following of a content, and an update under way. Returns the sha1 of the content that stays. */
  async endPolicy(sha1: string): Promise<string> {
    const policy = this.#policyOf(sha1);
    if (!policy) return sha1;
    await policy.close();
    if (policy instanceof Follower) await this.#policies.get(policy)?.path?.cancel();
    await this.#drop(policy);
    this.#parts.contents.tell(policy.saved.sha1);
    return policy.saved.sha1;
  }

  /** Removes a content, and ends the policy and the update that it is part of. @throws UNMOUNTED if files cannot be deleted now */
  async remove(sha1: string, deletesFiles = false): Promise<void> {
    const content = deletesFiles ? await this.shown(sha1) : undefined;
    const replaced = content && (this.#updating(content.sha1)?.present ?? content.sha1);
    const stored = replaced === undefined ? undefined : await this.#parts.manager.storage.storedVersion(replaced);
    if (stored?.savedAs !== undefined) await this.at({ folder: stored.folder, savedAs: stored.savedAs }).requireDisks();
    await this.#remove(await this.endPolicy(sha1), deletesFiles);
  }

  /** Returns, once, what switches of earlier runs have kept, unless an update under way will report it. */
  takeUntold(): UpdateStatus['kept'] {
    const idle = [...this.#byPath.values()].filter(({ next }) => next === undefined);
    const kept = idle.flatMap(({ untold }) => untold?.kept ?? []);
    for (const path of idle) path.untold = undefined;
    return kept;
  }

  /** Ends all policies, and waits for switches under way. */
  async close(): Promise<void> {
    this.#closing.abort(toStoreError());
    await Promise.all(this.#policies.keys().map((each) => each.close()));
    await Promise.all(this.#byPath.values().map((path) => path.close()));
  }

  /** Resolves when no share is under way. One that waits for its content ends only when the contents have closed. */
  async sharesEnded(): Promise<void> {
    await Promise.all(this.#sharing);
  }

  readonly #remove = async (sha1: string, deletesFiles = false): Promise<void> => {
    const { contents, versions, updates } = this.#parts;
    const content = contents.get(sha1);
    if (!content) return;
    const { version, folder, savedAs, isStaged } = content;
    if (version) versions.withdraw(version);
    const updating = this.#byPath.values().find(({ next, present }) => next && (next === sha1 || present === sha1));
    const isLive = !updating || updating.present === sha1;
    await updating?.cancel();
    await contents.remove(sha1, deletesFiles);
    if (isStaged) await updates.save(join(folder, sha1), undefined);
    const path = updating ?? (deletesFiles && savedAs !== undefined ? this.at({ folder, savedAs }) : undefined);
    if (deletesFiles && isLive) await path?.deleteVersions();
  };

  #newId(): string {
    return this.#parts.scope.random.bytes(ID_BYTES).toString('hex');
  }

  #at(path: string): VersionedPath {
    return this.at({ folder: dirname(path), savedAs: basename(path) });
  }

  #updating(sha1: string): VersionedPath | undefined {
    return this.#byPath.values().find(({ next }) => next === sha1);
  }

  #pathOf({ sha1, folder, savedAs }: PeerContent): VersionedPath | undefined {
    return this.#updating(sha1) ?? (savedAs === undefined ? undefined : this.at({ folder, savedAs }));
  }

  /** Returns the policy that a content belongs to, or that had this sha1 not long ago. */
  #policyOf(sha1: string): Policy | undefined {
    if (this.#policies.size === 0) return undefined;
    const [content, all] = [this.#parts.contents.get(sha1), [...this.#policies]];
    if (!content) return all.findLast(([, { sha1s }]) => sha1s.has(sha1))?.[0];
    // A new version is in the list before its policy knows its sha1, so the path counts too.
    return all.findLast(([policy, { path }]) => policy.sha1s.includes(sha1) || isAt(content, path, policy.saved))?.[0];
  }

  async #restorePolicy(saved: SavedPolicy): Promise<void> {
    const { contents, policies } = this.#parts;
    const named = saved.role === 'watch' ? saved.path : saved.savedAs && join(saved.folder, saved.savedAs);
    const path = named && !this.#at(named).policy ? this.#at(named) : undefined;
    // The job may lag behind the contents.
    const there = contents.all.find((each) => each.sha1 !== path?.next && isAt(each, path, saved));
    const content = there ?? contents.get(saved.sha1);
    // The first version of `--atomic` is not in the list while its disk is away.
    const isFirst = saved.role === 'follow' && saved.isAtomic && saved.newest && !saved.version;
    if (!content && !path?.next && !isFirst) return await policies?.save(saved.id, undefined);
    if (path && !path.next) path.present = content?.sha1;
    const policy = saved.role === 'watch' ? this.#watcher(saved, {}).policy : this.#follower(saved, path);
    this.#policies.set(policy, { path, sha1s: new Set([saved.sha1]), saved: JSON.stringify(saved), requests: [] });
    if (path) path.policy = policy;
    if (!saved.isPaused) policy.start();
  }

  #watcher(saved: SavedWatch, first: WatchOptions) {
    const share = (options: ShareOptions) => this.share(saved.path, options);
    const watcher = watcherOf(saved, first, { ...this.#parts, share, onChange: () => this.#changed(watcher.policy) });
    return watcher;
  }

  #follower(saved: SavedFollow, path: VersionedPath | undefined): Follower {
    const follower: Follower = new Follower(saved, path, {
      ...this.#parts,
      pathOf: (content) => this.#pathOf(content),
      updateIn: (...what) => this.updateIn(...what),
      remove: this.#remove,
      attach: (to) => {
        const [kept, { policy: former }] = [this.#policies.get(follower), to];
        if (!kept) return;
        // The next version of the former publisher would undo the user's choice.
        if (former) Promise.all([former.close(), this.#drop(former)]).catch((error) => this.#warn(error));
        if (kept.path) kept.path.policy = undefined;
        [kept.path, to.policy] = [to, follower];
      },
      onChange: () => this.#changed(follower),
    });
    return follower;
  }

  async #enforce(policy: Policy, path: VersionedPath | undefined): Promise<void> {
    this.#policies.set(policy, { path, sha1s: new Set(policy.sha1s), requests: [] });
    if (path) path.policy = policy;
    if (this.#closing.signal.aborted) await policy.close();
    else if (!policy.saved.isPaused) policy.start();
    this.#changed(policy);
    await this.#save(policy, true);
  }

  async #drop(policy: Policy): Promise<void> {
    const { path } = this.#policies.get(policy) ?? {};
    if (path?.policy === policy) path.policy = undefined;
    this.#policies.delete(policy);
    await this.#parts.policies?.save(policy.saved.id, undefined);
  }

  #changed(policy: Policy): void {
    const [{ contents }, kept] = [this.#parts, this.#policies.get(policy)];
    if (!kept) return;
    for (const sha1 of policy.sha1s) {
      kept.sha1s.add(sha1);
      contents.get(sha1)?.wake();
      if (contents.get(sha1)) contents.tell(sha1);
    }
    for (const sha1 of [...kept.sha1s].slice(1, -MAX_FORMER)) kept.sha1s.delete(sha1);
    this.#save(policy, false).catch((error) => this.#warn(error));
  }

  async #save(policy: Policy, isDurable: boolean): Promise<void> {
    const [{ policies, requests }, kept, { saved }] = [this.#parts, this.#policies.get(policy), policy];
    if (!kept) return;
    const key = policy.state.key;
    const outcome = key !== null && kept.path && { key, savedAs: kept.path.place.savedAs };
    const writes = outcome ? kept.requests.splice(0).map((id) => requests.save(id, outcome)) : [];
    const text = policies && JSON.stringify(saved);
    if (text && (isDurable || text !== kept.saved)) writes.push(policies.save(saved.id, saved, isDurable));
    kept.saved = text ?? '';
    await Promise.all(writes);
    if (writes.length > 0) this.#hasWarned = false;
  }

  /** The next run finds the newer state by itself, from the contents and the disk. */
  #warn({ message }: Error): void {
    if (!this.#hasWarned) this.#parts.logger.warn(`cannot save the state of watched and followed folders: ${message}`);
    this.#hasWarned = true;
  }
}

/** A shared content has the name of its torrent, even while its files are not open. */
function isAt(content: PeerContent, path: VersionedPath | undefined, { role }: SavedPolicy): boolean {
  const name = content.savedAs ?? (role === 'watch' && !content.saveAs ? content.name : undefined);
  return name === path?.place.savedAs && content.folder === path?.place.folder && !content.isPrivate;
}

function ignore(): void {}
