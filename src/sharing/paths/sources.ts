// Gives entries their lasting sources: a watched path, or a followed key. An entry has at most one. A new follower of a
// path that has one waits in an entry without a place, and takes over once it knows its key.
//
// The stored source may lag behind the contents. So a start finds the content by its path, and a watcher shares once in
// every run.

import type { PeerContent } from '../../peer/content/peer-content.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import { folderChoicesOf } from '../base/folder-choices.ts';
import type { Entries } from '../entries/entries.ts';
import { type Entry, type EntryParts, PlacedEntry } from '../entries/entry.ts';
import type { SharedPath, SharePathOptions } from '../entries/share-path.ts';
import type { SavedFollow, SavedWatch, VersionSource } from '../entries/version-source.ts';
import type { Follower, FollowerParts } from '../follow/follower.ts';
import type { Watcher, WatcherParts, WatchOptions } from '../follow/watcher.ts';

/** Of `FollowingStatus.id`. */
const ID_BYTES = 8;

export type FollowOptions = Pick<SavedFollow, 'peers' | 'files' | 'isAtomic'>;

/** See `Paths`. Sources call these from within the loop of the given entry. */
export interface SourceCommands extends Pick<FollowerParts, 'updateIn'> {
  share(entry: PlacedEntry, options: SharePathOptions): Promise<SharedPath>;
  discard(sha1: string, entry: Entry): Promise<void>;
}

/** Methods throw `StoreError`. */
export class Sources {
  readonly #entries: Entries;
  readonly #parts: EntryParts;
  readonly #commands: SourceCommands;
  /** The entries that have a source, the oldest first. */
  readonly #sourced = new Set<Entry>();

  constructor(entries: Entries, parts: EntryParts, commands: SourceCommands) {
    this.#entries = entries;
    this.#parts = parts;
    this.#commands = commands;
  }

  /** Returns the entry whose source a content belongs to, or had this sha1 not long ago. */
  entryOf(sha1: string): Entry | undefined {
    if (this.#sourced.size === 0) return undefined;
    const content = this.#parts.contents.get(sha1);
    const sourced = [...this.#sourced].filter(({ source }) => source);
    if (!content) return sourced.findLast(({ loop, source }) => loop.hasHad(sha1) || source!.sha1s.includes(sha1));
    // A new version is in the list before its source knows its sha1, so the path counts too.
    const own = isVersion(content) ? this.#entries.of(content) : undefined;
    return sourced.findLast((entry) => entry === own || entry.source!.sha1s.includes(sha1));
  }

  /**
   * Shares a path, and then each change of it. A path that is watched already starts anew.
   * @throws FOLLOWED; as `WatchedSource.publishFirst`
   */
  async watch(entry: PlacedEntry, options: WatchOptions): Promise<SharedPath> {
    const { path } = entry;
    requireNoFollower(entry);
    return await entry.loop.steer(async (scope) => {
      requireNoFollower(entry);
      const id = entry.source?.saved.id ?? this.#newId();
      const nothingYet = { role: 'watch', sha1: '', mounts: [], isDirect: false } as const;
      const saved = { ...nothingYet, id, path, ...folderChoicesOf(options), trackers: options.trackers };
      const { source, publishFirst } = await this.#watcher(entry, saved, options);
      const shared = await publishFirst(scope);
      this.#set(entry, source, false);
      await entry.saveSource(true);
      return shared;
    });
  }

  /** Follows a download, complete or not, unless it is followed already. @param request a hash of the command */
  async follow(content: PeerContent, options: FollowOptions, publisher?: string, request?: string): Promise<void> {
    const { sha1, folder } = content;
    const entry = this.#entryToFollow(content, publisher);
    const isDone = await entry.loop.steer(async () => {
      const Loaded = await loadFollower();
      if (!entry.source && !this.#parts.contents.get(sha1)) return true;
      // Earlier commands may have given either of them another source.
      const other = this.entryOf(sha1)?.source;
      if (entry.source ? !follows(entry.source, sha1, publisher) : other && follows(other, sha1, publisher))
        return false;
      if (!entry.source) {
        const peers = options.peers.map(({ host, port }) => ({ host, port }));
        const saved: SavedFollow = { ...options, role: 'follow', id: this.#newId(), sha1, folder, peers, kept: [] };
        if (entry instanceof PlacedEntry) entry.versions.adopt(sha1);
        this.#set(entry, this.#follower(Loaded, entry, saved), content.isPausedByHand);
      }
      if (request !== undefined) entry.source!.requests?.push(request);
      await entry.saveSource(true);
      return true;
    });
    if (!entry.place) this.#entries.endIfEmpty(entry);
    if (!isDone) await this.follow(content, options, publisher, request);
  }

  /** Ends the source of an entry, and a follower's update under way. Returns the sha1 that stays. */
  async end(entry: Entry): Promise<string> {
    let ended = entry.source!;
    await entry.loop.end(async (source) => {
      ended = source;
      if (source.saved.role === 'follow' && entry instanceof PlacedEntry) await entry.versions.cancel();
    });
    this.#forget(entry);
    return ended.saved.sha1;
  }

  /** Starts the source that an entry had in the last run, unless its content is gone. */
  async restore(entry: Entry): Promise<void> {
    if (!entry.saved?.source) return;
    const { contents, records } = this.#parts;
    const { isPaused, ...saved } = entry.saved.source;
    const placed = entry instanceof PlacedEntry ? entry : undefined;
    // The record may lag behind the contents.
    const there = placed?.contents.find((each) => each.sha1 !== entry.next && isVersion(each));
    const content = there ?? contents.get(saved.sha1);
    // The first version of `--atomic` is not in the list while its disk is away.
    const isFirst = saved.role === 'follow' && saved.isAtomic && saved.newest && !saved.version;
    if (!content && !entry.next && !isFirst) return await entry.save({ source: undefined });
    if (content && !entry.next) placed?.versions.adopt(content.sha1);
    const source =
      saved.role === 'watch'
        ? (await this.#watcher(placed!, saved, {})).source
        : this.#follower(await loadFollower(), entry, saved);
    await entry.loop.steer(async () => this.#set(entry, source, isPaused, [saved.sha1]));
    // The last run may have ended in the middle of a pause or a resume.
    const isAnyRunning = source.sha1s.some((sha1) => contents.get(sha1)?.isPausedByHand === false);
    if (isPaused && isAnyRunning) await entry.loop.pause().catch(records.warn);
  }

  #entryToFollow(content: PeerContent, publisher: string | undefined): Entry {
    const followed = this.entryOf(content.sha1);
    if (followed && follows(followed.source!, content.sha1, publisher)) return followed;
    const own = this.#placedEntryOf(content);
    return own && !own.source ? own : this.#entries.withoutPlace();
  }

  /** Returns undefined while only its torrent can tell where a download will be. */
  #placedEntryOf(content: PeerContent): PlacedEntry | undefined {
    const entry = this.#entries.of(content);
    const isThere = content.savedAs !== undefined || entry?.next === content.sha1;
    return isThere && entry instanceof PlacedEntry ? entry : undefined;
  }

  #set(entry: Entry, source: VersionSource, isPaused: boolean, formerSha1s?: readonly string[]): void {
    entry.loop.setSource(source, isPaused, formerSha1s);
    this.#sourced.add(entry);
  }

  #forget(entry: Entry): void {
    if (!entry.source) this.#sourced.delete(entry);
    this.#entries.endIfEmpty(entry);
  }

  async #watcher(entry: PlacedEntry, saved: SavedWatch, first: WatchOptions): Promise<Watcher> {
    // Most peers watch nothing.
    const { watcherOf } = await import('../follow/watcher.ts');
    const share: WatcherParts['share'] = (options) =>
      this.#commands.share(entry, { ...options, networks: first.networks });
    return watcherOf(saved, first, { ...this.#parts, share });
  }

  #follower(Loaded: typeof Follower, first: Entry, saved: SavedFollow): Follower {
    let entry = first;
    return new Loaded(saved, first instanceof PlacedEntry ? first.versions : undefined, {
      ...this.#parts,
      // A follower has an entry of its own until its download has a place.
      audienceOf: (sha1) =>
        this.#entries.audiences.of(entry.saved?.networks ? entry : (this.#entries.withSha1(sha1) ?? entry)),
      entryOf: (content) => this.#placedEntryOf(content),
      updateIn: this.#commands.updateIn,
      discard: async (sha1, successor) => {
        const own = this.#entries.withSha1(sha1);
        await this.#commands.discard(sha1, entry);
        if (own && !this.#parts.contents.get(successor)) this.#entries.join(successor, own);
      },
      moveTo: (target, prepare, signal) =>
        target.loop.run(async () => {
          if (!prepare()) return;
          const from = entry;
          entry = target;
          target.loop.takeSourceFrom(from.loop);
          this.#sourced.add(target);
          const saved = [target.saveSource(false), from.saveSource(false)];
          this.#forget(from);
          await Promise.all(saved);
        }, signal),
    });
  }

  #newId(): string {
    return this.#parts.scope.random.bytes(ID_BYTES).toString('hex');
  }
}

/** Most peers follow nothing. */
async function loadFollower(): Promise<typeof Follower> {
  return (await import('../follow/follower.ts')).Follower;
}

function requireNoFollower({ source, path }: PlacedEntry): void {
  if (source?.saved.role !== 'follow') return;
  const message = `${path} follows another publisher; remove it from the peer before you publish it yourself`;
  throw new CodedError('FOLLOWED', message);
}

/** Returns whether a source has this content, and no other publisher than the given one. */
function follows({ sha1s, state: { key } }: VersionSource, sha1: string, publisher: string | undefined): boolean {
  return sha1s.includes(sha1) && (key === null || publisher === undefined || key === publisher);
}

/** A path's source has nothing to do with what is sent from there, nor with an update that has not opened its files. */
function isVersion({ isPrivate, isStaged, download, folder, place }: PeerContent): boolean {
  return !isPrivate && folder === place?.folder && (download !== undefined || !isStaged);
}
