// Tells which paths of a watched or followed tree may have changed. The changes themselves are read from the disk.

import { type FSWatcher, realpathSync, type WatchEventType, watch } from 'node:fs';
import { realpath, stat } from 'node:fs/promises';
import { basename, dirname, join, sep } from 'node:path';
import { parentOf } from '../../peer/disk/slashed-paths.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { SourceProblem } from '../entries/version-source.ts';

/**
 * These systems watch a whole tree with one call. Elsewhere, Node's `recursive` takes a watch for each file, excluded
 * ones too, so we watch each folder ourselves.
 */
const WATCHES_TREES = process.platform === 'darwin' || process.platform === 'win32';
/** How many folders get a `stat` in one batch, before other work may run. */
const BATCH = 128;
/** A folder that is gone or closed by now needs no watch: its parent reports that. */
const HARMLESS = new Set(['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM']);

/** Linux drops events without notice once 16,384 are waiting, and those that have waited all arrive in one burst. */
const OVERFLOW_EVENTS = 10_000;
/** The sysctl limit behind each error code. All programs of a user share it. */
const LIMITS: Readonly<Record<string, string | undefined>> = {
  ENOSPC: 'fs.inotify.max_user_watches',
  EMFILE: 'fs.inotify.max_user_instances',
};
/**
 * An attempt that runs out of watches takes them from other programs for a moment. So the pause before the next attempt
 * grows with the watches taken.
 */
const RETRY_MS_PER_WATCH = 500;
const LONGEST_RETRY_MS = 600_000;
/** As in `C:\Users\RUNNER~1`. */
const SHORT_NAME = /~\d/;

/** Stands for the top of the tree, in place of a path inside it. */
export const EVERYTHING = '';

/** Gets a path inside the tree, with slashes; undefined if events may have been lost. */
export type ChangeListener = (path: string | undefined) => void;

/** `fs.watch`, or what a test puts in its place. */
export type WatchFolder = (
  folder: string,
  options: { readonly recursive: boolean },
  listener: (type: WatchEventType, name: string | null) => void,
) => FSWatcher;

export interface WatchedTree {
  /** The absolute path of its file or folder. */
  readonly top: string;
  /** Paths inside it, with slashes, and EVERYTHING for the top. Empty if it is a file. */
  readonly folders: ReadonlySet<string>;
  readonly isIgnored?: (path: readonly string[], isFolder: boolean) => boolean;
  /** Returns whether a path is known to be as it was, so that its event means nothing. */
  readonly isUnchanged?: (path: string) => boolean;
}

/** A folder to watch. */
interface Target {
  /** Its path in the tree. For a folder around the tree, a slash and its absolute path. */
  readonly key: string;
  readonly folder: string;
  /** Only for a folder around the tree: the names that the top has there. */
  readonly names?: readonly string[];
}

interface Watch {
  /** A watch follows its folder when that is moved, so each watch remembers its folder's device and inode. */
  readonly identity: string;
  /** Undefined if the recursive watch of the top covers this folder. */
  readonly watcher: FSWatcher | undefined;
}

/** Calls of `cover` and `refresh` must not overlap. */
export class ChangeEvents {
  /** The system's code, such as ENOSPC, if some folders have no watch. */
  failure: string | undefined;
  readonly #clock: Clock;
  readonly #onChange: ChangeListener;
  readonly #watchFolder: WatchFolder;
  /** By `Target.key`. */
  readonly #watches = new Map<string, Watch>();
  /**
   * The keys of folders that an event has named. Their watches may be dead although their identities are the same: a
   * new folder can get the inode of a deleted one, and not every disk records times of birth.
   */
  #suspects = new Set<string>();
  #tree: WatchedTree = { top: '', folders: new Set() };
  readonly #queue: EventQueue;
  readonly #onOverflow = (): void => this.#onChange(undefined);
  /** The failure of the `cover` or `refresh` under way. */
  #refusal: string | undefined;
  /** No watch is taken before this time, on the monotonic clock. */
  #retryAtMs = 0;

  constructor(onChange: ChangeListener, clock: Clock, watchFolder: WatchFolder = watch) {
    this.#clock = clock;
    this.#onChange = onChange;
    this.#watchFolder = watchFolder;
    this.#queue = EventQueue.of(clock);
  }

  /** Explains `failure` to the user. */
  get problem(): SourceProblem | undefined {
    const { failure } = this;
    if (failure === undefined) return undefined;
    const limit = LIMITS[failure];
    const advice = limit === undefined ? '' : `. To have them found immediately, raise ${limit} with sysctl`;
    const message = `the system cannot watch all of ${this.#tree.top} (${failure}), so changes are found later, by scanning${advice}`;
    return { code: 'NO_EVENTS', message };
  }

  /**
   * Watches the folders of a tree, and no others. It calls `stat` for each.
   * @returns whether all of them were watched already, so that no earlier change was missed
   */
  async cover(tree: WatchedTree): Promise<boolean> {
    if (this.#clock.now() < this.#retryAtMs) return false;
    const { around, suspects } = await this.#begin(tree);
    const targets = [...around, ...this.#targetsOf(tree.folders)];
    const added = await this.#renew(targets, suspects);
    return added.size === 0 && !targets.some(({ key }) => suspects.has(key));
  }

  /**
   * Like `cover`, but checks only the top, and folders that have no watch or that an event has named.
   * @returns the folders that are new, replaced or gone. Changes of their files may have been missed
   */
  async refresh(tree: WatchedTree): Promise<string[]> {
    if (this.#clock.now() < this.#retryAtMs) return [];
    const { around, suspects } = await this.#begin(tree);
    const isDue = (path: string) => path === EVERYTHING || suspects.has(path) || !this.#watches.has(path);
    const due = new Set(tree.folders.values().filter(isDue));
    const added = await this.#renew([...around, ...this.#targetsOf(due)], suspects);
    if (added.size === 0) return [];
    if (tree.folders.size === 0) return [EVERYTHING];
    // Only the top of a moved subtree sends an event.
    const below = tree.folders.values().filter((path) => !due.has(path) && isBelow(path, added));
    const addedBelow = await this.#renew(this.#targetsOf(below), suspects);
    return [...added, ...addedBelow].filter((key) => tree.folders.has(key));
  }

  /** Ends all watches, until the next `cover` or `refresh`. */
  close(): void {
    this.#retryAtMs = 0;
    this.#queue.listeners.delete(this.#onOverflow);
    for (const key of this.#watches.keys()) this.#drop(key);
  }

  async #begin(tree: WatchedTree): Promise<{ around: Target[]; suspects: ReadonlySet<string> }> {
    const around = await targetsAround(tree.top);
    const isWanted = (key: string) => tree.folders.has(key) || around.some((each) => each.key === key);
    for (const key of this.#watches.keys()) if (!isWanted(key)) this.#drop(key);
    const suspects = this.#suspects;
    this.#suspects = new Set();
    this.#tree = tree;
    this.#refusal = undefined;
    this.#queue.listeners.add(this.#onOverflow);
    return { around, suspects };
  }

  #targetsOf(paths: Iterable<string>): Target[] {
    return Array.from(paths, (path) => ({ key: path, folder: join(this.#tree.top, path) }));
  }

  /** @returns the keys of the targets that had no watch, or whose folder was replaced */
  async #renew(targets: readonly Target[], suspects: ReadonlySet<string>): Promise<Set<string>> {
    const added = new Set<string>();
    for (let at = 0; at < targets.length && this.#refusal === undefined; at += BATCH) {
      const batch = targets.slice(at, at + BATCH);
      const identities = await Promise.all(batch.map(identityOf));
      for (const [index, target] of batch.entries()) {
        const isSame = this.#watches.get(target.key)?.identity === identities[index];
        if (!isSame) added.add(target.key);
        if (!isSame || suspects.has(target.key)) this.#add(target, identities[index]);
      }
    }
    this.failure = this.#refusal;
    if (this.failure === 'ENOSPC' && this.#watches.size > 0) this.#releaseWatches();
    return added;
  }

  /** A partly watched tree must be scanned anyway, and its watches would leave none for the user's other programs. */
  #releaseWatches(): void {
    const pauseMs = Math.min(LONGEST_RETRY_MS, this.#watches.size * RETRY_MS_PER_WATCH);
    this.close();
    this.#retryAtMs = this.#clock.now() + pauseMs;
  }

  #add(target: Target, identity: string): void {
    const former = this.#watches.get(target.key);
    this.#watches.delete(target.key);
    try {
      this.#watches.set(target.key, { identity, watcher: this.#watch(target) });
    } catch (error) {
      const { code = 'UNKNOWN' } = error as NodeJS.ErrnoException;
      if (!HARMLESS.has(code)) this.#refusal = code;
    }
    // Close the old watch last, so that no event is lost in between.
    former?.watcher?.close();
  }

  #watch(target: Target): FSWatcher | undefined {
    const { key, folder, names } = target;
    const recursive = WATCHES_TREES && !names;
    if (recursive && key !== EVERYTHING) return undefined;
    const watcher = this.#watchFolder(longPathOf(folder), { recursive }, (type, name) =>
      this.#onEvent(target, type, name),
    );
    return watcher.on('error', () => {
      this.#drop(key);
      this.#onChange(EVERYTHING);
    });
  }

  #onEvent(target: Target, type: WatchEventType, name: string | null): void {
    this.#queue.countEvent();
    if (name === null) this.#onChange(undefined);
    // A folder that is deleted or unmounted reports its own name.
    if (type === 'rename' && name === basename(target.folder)) this.#suspects.add(target.key);
    const path = name === null ? EVERYTHING : this.#pathOf(target, type, name);
    if (path === undefined) return;
    if (type === 'rename' && this.#tree.folders.has(path)) this.#suspects.add(path);
    else if (name !== null && this.#tree.isUnchanged?.(path)) return;
    this.#onChange(path);
  }

  /** Returns undefined if the event does not concern the tree. */
  #pathOf({ key, names }: Target, type: WatchEventType, name: string): string | undefined {
    if (names) return names.some((each) => each.normalize() === name.normalize()) ? EVERYTHING : undefined;
    const path = [...(key === EVERYTHING ? [] : key.split('/')), ...name.split(sep)];
    const { isIgnored } = this.#tree;
    // The event does not say whether a new name is a folder.
    const isLeftOut = isIgnored?.(path, false) && (type !== 'rename' || isIgnored(path, true));
    return isLeftOut ? undefined : path.join('/');
  }

  #drop(key: string): void {
    const watcher = this.#watches.get(key)?.watcher;
    this.#watches.delete(key);
    watcher?.close();
    // The end of a watch takes a place in the queue too, although no listener is called.
    if (watcher) this.#queue.countEvent();
  }
}

/** A thread has one clock. A simulated machine has its own. */
const queues = new WeakMap<Clock, EventQueue>();

/** Notices an overflow of the queue that all watches of a thread share. */
class EventQueue {
  /** One for each watched tree. All are called after an overflow, because any of them may have lost events. */
  readonly listeners = new Set<() => void>();
  readonly #clock: Clock;
  #eventsInBurst = 0;

  static of(clock: Clock): EventQueue {
    if (!queues.has(clock)) queues.set(clock, new EventQueue(clock));
    return queues.get(clock)!;
  }

  private constructor(clock: Clock) {
    this.#clock = clock;
  }

  countEvent(): void {
    if (this.listeners.size === 0) return;
    if (this.#eventsInBurst === 0) this.#clock.soon(() => (this.#eventsInBurst = 0));
    this.#eventsInBurst++;
    if (this.#eventsInBurst === OVERFLOW_EVENTS) for (const listener of this.listeners) listener();
  }
}

/** With a short name of Windows in the watched path, libuv reports wrong names, or ends the process at an event. */
function longPathOf(folder: string): string {
  return process.platform === 'win32' && SHORT_NAME.test(folder) ? realpathSync.native(folder) : folder;
}

/** The folder around a tree shows when its top is replaced, as editors do with a file. */
async function targetsAround(top: string): Promise<Target[]> {
  const real = await realpath(top).catch(() => top);
  return Array.from(
    Map.groupBy([top, real], (path) => dirname(path)),
    ([folder, paths]) => ({ key: `/${folder}`, folder, names: paths.map((path) => basename(path)) }),
  );
}

function identityOf({ folder, names = [] }: Target): Promise<string> {
  return stat(folder, { bigint: true }).then(
    ({ dev, ino, birthtimeNs }) => `${dev} ${ino} ${birthtimeNs} ${names.join('/')}`,
    () => 'none',
  );
}

function isBelow(path: string, folders: ReadonlySet<string>): boolean {
  return path !== EVERYTHING && (folders.has(parentOf(path)) || isBelow(parentOf(path), folders));
}
