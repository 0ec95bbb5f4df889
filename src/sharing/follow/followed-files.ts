// Decides which of its files a follower checks, and when. It checks those that events name. Systems lose events without
// notice, so a rare full scan finds the rest.

import { isDeepStrictEqual } from 'node:util';
import type { Download } from '../../peer/swarm/download.ts';
import type { Clock } from '../../runtime/clock.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { mayBeRemote } from '../base/network-disks.ts';
import type { SourceProblem } from '../entries/version-source.ts';
import { ChangeEvents, type WatchFolder } from './change-events.ts';
import { FileIndex } from './file-index.ts';

/** The events of one save, or of one switch, arrive within this time. */
export const SETTLE_MS = 500;
/**
 * The time between checks of the top folder, because no event reports that a parent folder has moved. It is also the
 * least time between full scans.
 */
export const POLL_MS = 5_000;
/** After a slow check, the pause is this many times as long as the check, up to LONGEST_PAUSE_MS. */
const PAUSE_FACTOR = 40;
const LONGEST_PAUSE_MS = 30_000;
/** Between full scans while events work. A file takes about 10 µs, so these scans need less than 0.1 % of a core. */
export const SCAN_MS_PER_FILE = 15;
/** More names than this count as lost events. */
export const MAX_NAMED = 5_000;

/** The parts of a `PeerContent` that seeds. */
export interface FollowedContent {
  readonly folder: string;
  readonly download: Pick<Download, 'unwanted' | 'userModified'> & { readonly info: Pick<Download['info'], 'files'> };
  verify(indexes?: readonly number[]): Promise<void>;
}

/** It lasts from version to version, so it also receives events during an update. */
export class FollowedFiles {
  readonly #now: () => number;
  readonly #events: ChangeEvents;
  readonly #wake: () => void;
  /** The version of the last check. Undefined before the first, and after `close`. */
  #known: (Pick<FollowedContent['download'], 'info' | 'unwanted'> & { readonly index: FileIndex }) | undefined;
  /** The paths that events have named since the last check began. */
  #named = new Set<string>();
  /** True if changes may have been missed since the last full scan began. */
  #hasGap = true;
  /** Set when a scan finds a change that sent no event. The next event clears it. */
  #missesEvents = false;
  #isRemote = false;
  /** These three are on the monotonic clock. `#restUntilMs` delays the other two. */
  #checkAtMs = 0;
  #scanAtMs = 0;
  #restUntilMs = 0;

  /** @param wake is called when `dueAtMs` has become earlier */
  constructor(clock: Clock, wake: () => void, watchFolder?: WatchFolder) {
    this.#now = clock.now;
    this.#wake = wake;
    this.#events = new ChangeEvents((path) => this.#onChange(path), clock, watchFolder);
  }

  /** When to call `check`, on the monotonic clock. */
  get dueAtMs(): number {
    return Math.max(this.#restUntilMs, Math.min(this.#checkAtMs, this.#scanAtMs));
  }

  /** Whether events have reported every change since the last full scan, as far as can be known. */
  get areEventsReliable(): boolean {
    return !this.#hasGap && !this.#missesEvents && !this.#isRemote && this.#events.failure === undefined;
  }

  /** Set while the system refuses to watch the files. */
  get problem(): SourceProblem | undefined {
    return this.#events.problem;
  }

  /** Returns whether a content knows of all changes of its files. */
  covers(content: FollowedContent): boolean {
    return this.areEventsReliable && this.#named.size === 0 && this.#isKnown(content);
  }

  /**
   * Has the content verify the files that may have changed. No switch may be under way, because its renames would count
   * as edits. Calls must not overlap.
   * @throws the signal's reason; as `PeerContent.verify`
   */
  async check(content: FollowedContent, signal: AbortSignal): Promise<void> {
    const beganMs = this.#now();
    const isFull = this.#hasGap || beganMs >= this.#scanAtMs;
    this.#checkAtMs = Number.POSITIVE_INFINITY;
    try {
      await (isFull ? this.#scan(content, signal) : this.#checkNamed(content, signal));
    } catch (error) {
      this.close();
      throw error;
    }
    const nowMs = this.#now();
    const pauseMs = Math.min(LONGEST_PAUSE_MS, PAUSE_FACTOR * (nowMs - beganMs));
    const pollAtMs = nowMs + Math.max(POLL_MS, pauseMs);
    if (isFull) this.#scanAtMs = Math.max(pollAtMs, nowMs + this.#known!.index.count * SCAN_MS_PER_FILE);
    if (!this.areEventsReliable) this.#scanAtMs = Math.min(this.#scanAtMs, pollAtMs);
    this.#checkAtMs = Math.min(this.#checkAtMs, nowMs + POLL_MS);
    // A file that keeps changing is hashed at each check.
    const isEdited = content.download.userModified.length > 0;
    if (isEdited || !this.areEventsReliable) this.#restUntilMs = pollAtMs;
    else this.#restUntilMs = nowMs + (isFull ? 0 : pauseMs);
  }

  /** Ends all watches. The next check is a full scan, after POLL_MS. */
  close(): void {
    this.#events.close();
    this.#known = undefined;
    this.#hasGap = true;
    this.#restUntilMs = this.#now() + POLL_MS;
    this.#scanAtMs = 0;
  }

  async #scan(content: FollowedContent, signal: AbortSignal): Promise<void> {
    const isExplained = !this.covers(content);
    const before = content.download.userModified;
    const index = this.#indexOf(content);
    this.#named = new Set();
    this.#hasGap = false;
    const wasCovered = await this.#events.cover(index);
    this.#isRemote = await mayBeRemote(index.top);
    await untilAborted(content.verify(), signal);
    const hasChanged = !isDeepStrictEqual(before, content.download.userModified);
    if (hasChanged && wasCovered && !isExplained && this.covers(content)) this.#missesEvents = true;
  }

  async #checkNamed(content: FollowedContent, signal: AbortSignal): Promise<void> {
    const index = this.#indexOf(content);
    const named = this.#named;
    this.#named = new Set();
    const indexes = index.find(named, await this.#events.refresh(index));
    if (indexes.length > 0) await untilAborted(content.verify(indexes), signal);
  }

  #onChange(path: string | undefined): void {
    if (path === undefined || this.#named.size >= MAX_NAMED) this.#hasGap = true;
    else this.#named.add(path);
    this.#missesEvents = false;
    const settledMs = this.#now() + SETTLE_MS;
    if (settledMs >= this.#checkAtMs) return;
    this.#checkAtMs = settledMs;
    this.#wake();
  }

  #indexOf(content: FollowedContent): FileIndex {
    const { info, unwanted } = content.download;
    if (this.#isKnown(content)) return this.#known!.index;
    this.#known = { info, unwanted, index: new FileIndex(content.folder, info.files, unwanted) };
    return this.#known.index;
  }

  #isKnown({ download }: FollowedContent): boolean {
    return download.info === this.#known?.info && download.unwanted === this.#known.unwanted;
  }
}
