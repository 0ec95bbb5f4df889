// Knows what a source contains. It checks only the files that events name. Systems lose events without notice, so a
// slow full scan finds the rest.

import { basename, join } from 'node:path';
import { databaseOf } from '../../../peer/disk/databases/database-files.ts';
import { differentFiles } from '../../../peer/disk/tree/found-files.ts';
import { IGNORE_FILE, ignoreRules } from '../../../peer/disk/tree/ignore-rules.ts';
import type { ScanChoices, Source } from '../../../peer/disk/tree/source.ts';
import { findAgain, findSource, type ScanOptions } from '../../../peer/store/create-torrent/source-files.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { SourceProblem } from '../../entries/version-source.ts';
import { ChangeEvents, type ChangeListener, EVERYTHING, type WatchedTree, type WatchFolder } from '../change-events.ts';
import { ScannedStates } from './scanned-states.ts';
import type { WatchPace } from './watch-pace.ts';

/** With more names than this, a full scan costs little more. */
const MAX_NAMED = 100;
/** While polling, scans take at most this share of the time. */
const POLL_SHARE = 0.1;

export class SourceScanner {
  /** How long the last scan took. */
  scanMs = 0;
  readonly #path: string;
  readonly #choices: ScanChoices;
  readonly #pace: WatchPace;
  readonly #scope: Scope;
  readonly #events: ChangeEvents;
  /** Undefined during a scan. */
  #last: Source | undefined;
  /** The file states that the last finished scan found. */
  #states: ScannedStates | undefined;
  /** The paths that events have named since the last scan began. */
  #named = new Set<string>();
  /** The last full scan. `isCovered`: all its folders had a watch before it began. */
  #full = { tookMs: 0, nextAtMs: 0, isCovered: false };
  /** Set when a scan finds a change that sent no event. The next event clears it. */
  #missesEvents = false;

  constructor(
    path: string,
    choices: ScanChoices,
    pace: WatchPace,
    onChange: ChangeListener,
    scope: Scope,
    watchFolder?: WatchFolder,
  ) {
    this.#path = path;
    this.#choices = choices;
    this.#pace = pace;
    this.#scope = scope;
    const listener: ChangeListener = (path) => {
      const changed = path !== undefined && basename(path) === IGNORE_FILE ? EVERYTHING : path;
      if (changed === undefined) this.invalidate();
      else this.#named.add(this.#named.size < MAX_NAMED ? changed : EVERYTHING);
      this.#missesEvents = false;
      onChange(changed);
    };
    this.#events = new ChangeEvents(listener, scope.clock, watchFolder);
  }

  /** The time between full scans while events cannot be trusted, or something is wrong. */
  get pollMs(): number {
    return Math.max(this.#pace.pollMs, this.#full.tookMs / POLL_SHARE);
  }

  /** Returns the time until the next scan. @param atMostMs counts only while scans are cheap */
  waitMs(atMostMs = Number.POSITIVE_INFINITY): number {
    if (this.#missesEvents || this.#events.failure) return this.pollMs;
    const soonMs = Math.max(atMostMs, this.scanMs / POLL_SHARE);
    return Math.max(this.#pace.quietMs, Math.min(soonMs, this.#full.nextAtMs - this.#scope.clock.now()));
  }

  get problem(): SourceProblem | undefined {
    return this.#events.problem;
  }

  /** @returns also the paths that have changed without an event. They may still be changing. @throws {SourceError} */
  async scan(signal: AbortSignal, onFound?: ScanOptions['onFound']): Promise<{ source: Source; unreported: string[] }> {
    const last = this.#last;
    const named = this.#named;
    const beganMs = this.#scope.clock.now();
    this.#named = new Set();
    this.#last = undefined;
    // The full scan explains an error better.
    const found =
      last && named.size > 0 ? await findAgain(last, named, signal, this.#scope).catch(() => undefined) : last;
    const options = { ...this.#choices, signal, onFound, scope: this.#scope };
    const isDue = this.#missesEvents || beganMs >= this.#full.nextAtMs;
    const source = found && !isDue ? found : await findSource(this.#path, options);
    this.scanMs = this.#scope.clock.now() - beganMs;
    this.#last = source;
    this.#states = new ScannedStates(source);
    if (source === found) return { source, unreported: [] };

    const isCovered = await this.#events.cover({ ...watchedTreeOf(source), isUnchanged: this.#isUnchanged });
    let unreported = last ? differences(last, source) : [EVERYTHING];
    // An event for anything but a plain file may stand for any change.
    if (last && isCovered)
      unreported = found ? unreported.filter((path) => !named.has(path) && !this.#named.has(path)) : [];
    this.#missesEvents ||=
      unreported.length > 0 && this.#named.size === 0 && found !== undefined && this.#full.isCovered;
    const restMs = Math.max(this.#pace.rescanMs, this.scanMs / this.#pace.scanShare);
    // A change between the scan and a new watch would be missed.
    const nextAtMs = isCovered && unreported.length === 0 ? this.#scope.clock.now() + restMs : 0;
    this.#full = { tookMs: this.scanMs, nextAtMs, isCovered };
    return { source, unreported };
  }

  /** Makes the next scan a full one. */
  invalidate(): void {
    this.#full.nextAtMs = 0;
  }

  /** Makes the next scan check this file. */
  invalidateFile(path: string): void {
    this.#named.add(path);
  }

  /** Makes everything in the next scan count as changed. A disk that returns may do so in the middle of it. */
  forget(): void {
    this.#states = undefined;
    this.#last = undefined;
  }

  /** Ends all watches, until the next scan. */
  close(): void {
    this.#events.close();
    this.invalidate();
    this.#full.isCovered = false;
  }

  readonly #isUnchanged = (path: string): boolean => {
    const isCompanion = databaseOf(path) !== undefined;
    // Skip the `lstat` for the many events of a long copy. A database's companion files are always checked, because a
    // mere reader can cause events forever.
    const isKnownChange = this.#named.has(path) || this.#named.size >= MAX_NAMED;
    if (isKnownChange && !isCompanion) return false;
    if (!this.#states?.isCurrent(path)) return false;
    // The scan under way may have seen a log while it had data.
    if (isCompanion && !this.#last) this.invalidateFile(path);
    return true;
  };
}

function watchedTreeOf(source: Source): WatchedTree {
  const isIgnored = ignoreRules(source);
  return {
    top: join(source.folder, source.name),
    folders: new Set(source.folders.map(({ path }) => path.join('/'))),
    isIgnored: (path, isFolder) => path.at(-1) !== IGNORE_FILE && isIgnored(path, isFolder),
  };
}

/**
 * Returns the paths of the files that differ, and EVERYTHING for folders and links. Times of folders change with
 * excluded files too.
 */
export function differences(one: Source, other: Source): string[] {
  const treeOf = ({ folders, links }: Source) => JSON.stringify([folders.map(({ path, mode }) => [path, mode]), links]);
  return [...differentFiles(one.files, other.files), ...(treeOf(one) === treeOf(other) ? [] : [EVERYTHING])];
}
