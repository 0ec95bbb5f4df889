// The commands for the user's files and folders. Each finds the entry that it concerns. Whatever changes the versions or
// the source of a path then runs in that entry's loop.

import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { ResumeOptions } from '../../peer/content/content-list.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { WantedContent } from '../../peer/content/wanted-content.ts';
import type { NetworkIds } from '../../peer/discovery/network/audience.ts';
import type { Place } from '../../peer/disk/place.ts';
import { readMetainfo } from '../../peer/store/base/local-metainfo.ts';
import { visibleName } from '../../peer/store/database/saved-name.ts';
import { toStoreError } from '../../peer/store/messages/storage-messages.ts';
import type { Scope } from '../../runtime/scope.ts';
import { FILE_POLICIES } from '../base/file-policy.ts';
import { Entries } from '../entries/entries.ts';
import { type Entry, type EntryParts, PlacedEntry } from '../entries/entry.ts';
import { EntryRecords } from '../entries/entry-record.ts';
import type { PathParts } from '../entries/path-parts.ts';
import type { SharedPath, SharePathOptions, SharingPeer } from '../entries/share-path.ts';
import { Twins } from '../entries/twins.ts';
import type { FollowingState, SavedSource } from '../entries/version-source.ts';
import type { WatchOptions } from '../follow/watcher.ts';
import type { UpdateStatus } from '../update/stage/update-status.ts';
import { UpdateError } from '../update/switch/update-error.ts';
import { pendingUpdateOf, type UpdateInOptions } from '../update/update-job.ts';
import { ResumedUpdates } from './resumed-updates.ts';
import { type FollowOptions, Sources } from './sources.ts';
import type { PathSurvey, PathSurveyOptions } from './survey-path.ts';

/** Methods throw `StoreError`. */
export class Paths {
  readonly entries: Entries;
  readonly twins: Twins;
  readonly #parts: EntryParts;
  readonly #remembers: boolean;
  readonly #sources: Sources;
  /** Outlasts `close`, because a share that checks a download ends only when the contents have closed. */
  readonly #shares: Scope;

  constructor(parts: PathParts, remembers: boolean) {
    const scope = parts.scope.child();
    const records = new EntryRecords(parts.manager.storage, remembers, scope.logger);
    this.#parts = { ...parts, scope, records, unreported: new Map() };
    this.#remembers = remembers;
    this.entries = new Entries(this.#parts);
    this.twins = new Twins(this.entries, this.#parts);
    this.#sources = new Sources(this.entries, this.#parts, {
      share: (entry, options) => this.#share(entry, entry.path, options, true),
      discard: (sha1, entry) => this.#discard(sha1, false, entry),
      updateIn: (...what) => this.updateIn(...what),
    });
    this.#shares = parts.scope.child();
    scope.defer(parts.discovery.networks.changes.on(() => this.entries.audiences.renew(this.entries.all)));
    this.entries.audiences.changes.on(() => parts.versions.audiencesChanged());
    parts.contents.setOwner(this.entries);
    scope.defer(() => Promise.all(this.entries.all.map((entry) => entry.close())));
  }

  at(place: Place): PlacedEntry {
    return this.entries.at(place);
  }

  /** Finishes the switches of earlier runs. A peer that remembers then resumes its entries. */
  async restore(): Promise<void> {
    const { contents, publisher } = this.#parts;
    const updates = new ResumedUpdates(this, this.#parts);
    this.entries.audiences.isRestoring = this.#remembers;
    await this.entries.load(this.#remembers);
    await updates.finishSwitches(this.#remembers);
    if (!this.#remembers) return;
    await this.#parts.privateFiles.restore(this.#parts.manager.storage);
    await contents.restore(async () => {
      await this.#restoreAudiences();
      for (const content of contents.all) publisher?.restore(content);
      await updates.resumeAll();
    });
    for (const entry of this.entries.all.filter(({ saved }) => saved?.source)) await this.#sources.restore(entry);
    await updates.listFailed();
    await this.entries.prune();
    await this.twins.restore();
    for (const entry of this.entries.all.filter(({ kept }) => kept.length > 0)) await entry.checkKept();
  }

  /**
   * Creates a torrent from a file or folder, and shares it in place of its earlier version.
   * @throws as `sharePath`
   */
  share(path: string, options: SharePathOptions = {}): Promise<SharedPath> {
    const entry = this.entries.atPath(path);
    if (options.sentBy !== undefined) return this.#share(entry, path, options, false);
    return this.#offerHere(entry, (networks) => this.#share(entry, path, { ...options, networks }, false));
  }

  /** Returns what `share` would find. @throws as `surveyPath` */
  survey(path: string, options: PathSurveyOptions): Promise<PathSurvey> {
    return this.#parts.scope.run(async () => {
      const { surveyPath } = await import('./survey-path.ts');
      return await surveyPath(path, options, this.#parts);
    });
  }

  isWatched(path: string): boolean {
    return this.entries.atPath(path).source?.saved.role === 'watch';
  }

  /** See `Sources`. */
  watch(path: string, options: WatchOptions): Promise<SharedPath> {
    const entry = this.entries.atPath(path);
    return this.#offerHere(entry, (networks) => this.#sources.watch(entry, { ...options, networks }));
  }

  /** See `Sources`. */
  follow(content: PeerContent, options: FollowOptions, publisher?: string, request?: string): Promise<void> {
    return this.#sources.follow(content, options, publisher, request);
  }

  /**
   * Like `PlacedEntry.update`, for a content whose name is not known yet. If it has no earlier download, it is simply
   * downloaded.
   */
  async updateIn(folder: string, wanted: WantedContent, options: UpdateInOptions = {}): Promise<PeerContent> {
    const { contents } = this.#parts;
    const sha1 = formatInfoHash(wanted.infoHash);
    let updated: PlacedEntry | undefined;
    const beforeOpening = async (metainfo: Uint8Array) => {
      const entry = this.at({ folder, savedAs: wanted.saveAs ?? visibleName(readMetainfo(metainfo).info.name) });
      await options.onPlace?.(entry.place);
      if (!options.isAtomic && !(await entry.record())) return;
      updated = entry;
      if (contents.get(sha1)) this.entries.join(sha1, entry);
      await entry.loop.run(() => entry.versions.takeOver({ ...wanted, metainfo }, options));
    };
    const choices = { ...options.choices, onEdit: FILE_POLICIES.get.onEdit };
    const pendingUpdate = pendingUpdateOf(folder, wanted, options);
    try {
      return await contents.download(wanted, { ...options, folder, choices, beforeOpening, pendingUpdate });
    } catch (error) {
      if (updated?.next === sha1) await updated.cancel('nothing');
      throw error;
    }
  }

  /** Returns the content with this sha1, or the one that has taken its place in a watched or followed path. */
  async shown(sha1: string): Promise<PeerContent | undefined> {
    const { contents } = this.#parts;
    const entry = (await contents.settled(sha1)) ? undefined : this.#sources.entryOf(sha1);
    if (!entry) return contents.get(sha1);
    const source = entry.source!;
    // A watcher learns the sha1 of a new version only after that has replaced the old one.
    const find = async () => contents.get(source.state.sha1) ?? entry.contents.findLast(({ isPrivate }) => !isPrivate);
    // While the loop replaces a content, the list may have none.
    return (await find()) ?? (source.saved.role === 'follow' ? await entry.loop.run(find) : undefined);
  }

  statusOf(sha1: string): (FollowingState & Pick<SavedSource, 'id' | 'role'>) | undefined {
    const entry = this.#sources.entryOf(sha1);
    if (!entry) return undefined;
    const { id, role } = entry.source!.saved;
    return { id, role, ...entry.loop.status! };
  }

  /** See `VersionedPath`. */
  updateOf(content: PeerContent): UpdateStatus | undefined {
    return this.#placed(content.sha1)?.updateOf(content);
  }

  /** Pauses a content, or the whole path if it is watched or followed. */
  async pause(sha1: string): Promise<void> {
    const sourced = this.#sources.entryOf(sha1);
    if (sourced && (await sourced.loop.pause())) return;
    await this.#parts.contents.pause(sha1);
  }

  /** The reverse of `pause`. @throws IN_USE; as `ContentList.resume` */
  async resume(sha1: string, options: ResumeOptions): Promise<void> {
    const { contents } = this.#parts;
    const share = contents.get(sha1);
    // Another peer of the user may have excluded one of its files during the pause.
    if (share?.sharedPath !== undefined && share.state === 'paused') await share.checkHold();
    const sourced = this.#sources.entryOf(sha1);
    if (sourced && (await sourced.loop.resume(options))) return;
    const { path, next } = this.entries.withSha1(sha1) ?? {};
    if (contents.get(sha1)?.isBeingReplaced && next !== undefined) {
      throw new UpdateError('IN_USE', `an update replaces ${path}; wait for it, or remove ${next}`);
    }
    // The end of a pause does not ask for the files that the user has modified.
    const isAsked = options.overwrite || (contents.get(sha1)?.isPausedByHand === false && !options.keepEdits);
    await contents.resume(sha1, options);
    if (isAsked) await contents.get(sha1)?.restore(options.overwrite);
  }

  /** Ends the watching or following of a content, and an update under way. Returns the sha1 that stays. */
  async endSource(sha1: string): Promise<string> {
    const entry = this.#sources.entryOf(sha1);
    if (!entry) return sha1;
    const staying = await this.#sources.end(entry);
    this.#parts.contents.tell(staying);
    return staying;
  }

  /**
   * Removes a content for the user, with the source and the update that it is part of. The entry ends with its last one.
   * @throws UNMOUNTED if files cannot be deleted now
   */
  async remove(sha1: string, deletesFiles = false): Promise<void> {
    const content = deletesFiles ? await this.shown(sha1) : undefined;
    if (content) await this.#placed(content.sha1)?.versions.requireDisks();
    const staying = await this.endSource(sha1);
    const entry = this.entries.withSha1(staying);
    await this.#discard(staying, deletesFiles);
    if (entry) this.entries.endIfEmpty(entry);
  }

  /** Removes a content that has become useless. Its files stay, and its path keeps its ID. */
  discard(sha1: string): Promise<void> {
    return this.#discard(sha1, false);
  }

  /** Returns, once, what switches of earlier runs have kept, unless an update under way will report it. */
  takeUnreported(): UpdateStatus['kept'] {
    const { unreported } = this.#parts;
    const idle = [...unreported].filter(([{ next }]) => next === undefined);
    for (const [path] of idle) unreported.delete(path);
    return idle.flatMap(([, { kept }]) => kept);
  }

  /** Ends all sources, and waits for switches under way. */
  close(): Promise<void> {
    return this.#parts.scope.close(toStoreError());
  }

  async #restoreAudiences(): Promise<void> {
    const { all, audiences } = this.entries;
    const isOffered = ({ contents, saved: { source, awaited, twins, update } = {} }: Entry) =>
      contents.some(({ sent }) => !sent) || Boolean(source ?? awaited ?? twins ?? update);
    const lacking = all.filter((entry) => !entry.saved?.networks && isOffered(entry));
    if (lacking.length > 0)
      (await import('../entries/migrations/first-networks.ts')).giveFirstNetworks(lacking, this.#parts);
    audiences.isRestoring = false;
    audiences.renew(all);
  }

  /** The networks of the command count, because the machine may have moved when the files are hashed. */
  async #offerHere(entry: Entry, share: (networks: NetworkIds) => Promise<SharedPath>): Promise<SharedPath> {
    const here = this.#parts.discovery.networks.here();
    const shared = await share(here.ids);
    // Another path may serve the same bytes.
    for (const each of new Set([entry, this.entries.of(shared.content)]))
      await this.entries.audiences.allow(each, here, true);
    return shared;
  }

  /** @param caller the entry whose loop calls this, if any */
  async #discard(sha1: string, deletesFiles: boolean, caller?: Entry): Promise<void> {
    const { contents, versions, manager } = this.#parts;
    const content = contents.get(sha1);
    if (!content) return await contents.removed(sha1);
    if (content.version) versions.withdraw(content.version);
    const entry = this.#placed(sha1);
    const isReplaced = entry?.next !== undefined && entry.present === sha1;
    const isNext = entry?.next === sha1;
    if (isReplaced || isNext) await (entry === caller ? entry.versions.cancel() : entry.cancel());
    // A switch under way has finished, so the path that the user means has another sha1 now.
    if (isReplaced && entry.present !== sha1) return await this.#discard(entry.present!, deletesFiles, caller);
    // With `--atomic`, the files that the user has shared lie among the versions.
    const hasOriginals = deletesFiles && entry && (await manager.storage.recordAt(entry.place))?.hasOriginals;
    await this.twins.release(content, deletesFiles);
    const wasLive = isReplaced || (!isNext && content.savedAs !== undefined);
    if (deletesFiles && wasLive && !hasOriginals) await entry?.deleteVersions();
  }

  /** @param isWatcher true if the entry's loop calls this. Other shares hash first, so that they hold up nothing */
  #share(entry: PlacedEntry, typed: string, options: SharePathOptions, isWatcher: boolean): Promise<SharedPath> {
    const { own, scope } = this.#parts;
    return this.#shares.run(async (closing) => {
      // Many peers only receive.
      const { sharePath } = await import('../entries/share-path.ts');
      const signal = options.signal ? AbortSignal.any([closing, options.signal]) : closing;
      let isInLoop = isWatcher;
      const peer: SharingPeer = {
        ...this.#parts,
        scope: this.#shares,
        closing: scope.signal,
        entry,
        twins: this.twins,
        remove: (sha1) => this.#discard(sha1, false, isInLoop ? entry : undefined),
        asTask: (task) => {
          isInLoop = true;
          return isWatcher ? task() : entry.loop.run(task, signal);
        },
        // A follower must still find its download.
        adopt: (content) => entry.source?.saved.role !== 'follow' && entry.versions.adoptShared(content),
      };
      return await sharePath(typed, { own, createdBy: 'Swarmkeeper', ...options, signal }, peer);
    });
  }

  #placed(sha1: string): PlacedEntry | undefined {
    const entry = this.entries.withSha1(sha1);
    return entry instanceof PlacedEntry ? entry : undefined;
  }
}
