// Publishes a file or folder again whenever it has changed and become quiet.
//
// A scan is published only if the source was quiet before it. Events prove that, if every folder had a watch. Otherwise two equal
// scans, some time apart, prove it.

import { realpath } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PeerContent } from '../../../content/peer-content.ts';
import type { OwnData } from '../../../disk/tree/own-data.ts';
import type { LeftOut, LeftOutReason, Source } from '../../../disk/tree/source.ts';
import { findSource, SourceError } from '../../../store/create-torrent/source-files.ts';
import { keepTorrentThread } from '../../../store/threads/thread-pool.ts';
import { Doorbell } from '../doorbell.ts';
import {
  type FollowingState,
  MAX_LISTED,
  numbersOf,
  type Policy,
  type Problem,
  problemOf,
  type SavedWatch,
} from '../policy.ts';
import { ChangeEvents, type WatchFolder } from './change-events.ts';
import { fingerprint } from './fingerprint.ts';
import { mountPointsOf } from './mount-points.ts';
import { fileBeingWritten } from './open-files.ts';
import { lossBehind, lossIn } from './source-losses.ts';

export const WATCH_PACE = {
  /** Silence after a single save. Half the time that changes have lasted is added, because a long copy has longer pauses. */
  quietMs: 400,
  longestQuietMs: 3_000,
  /** Between scans while events cannot be trusted, or something is wrong. */
  pollMs: 2_000,
  /** Between scans otherwise. They find what sends no events, such as a change on a file server. */
  rescanMs: 15_000,
  /** A file that is open for writing counts as finished when it has not changed for this long. */
  openFileMs: 30_000,
  /** The user hears of changes that last longer. */
  patienceMs: 30_000,
  /** Large sources are scanned less often, so that the regular scans take at most this part of the time. */
  scanShare: 0.01,
};
/** The same as `scanShare`, for `pollMs`. */
const POLL_SHARE = 0.1;
/** A failure such as a full disk may come after minutes of hashing, so the same scan is tried again only this late. */
const RETRY_MS = 30_000;
const INTENDED: ReadonlySet<LeftOutReason> = new Set(['excluded', 'ignored', 'temporary']);

export interface WatchParts {
  content(sha1: string): PeerContent | undefined;
  /** Shares exactly this scan, and returns its sha1. @throws as `Peer.share` */
  publish(source: Source, signal: AbortSignal): Promise<string>;
  /** Keeps the publisher within reach of followers, until the returned function is called. */
  keepPublishing(key: string): () => void;
  onChange(): void;
  readonly own?: OwnData | undefined;
  readonly pace?: Partial<typeof WATCH_PACE> | undefined;
  readonly watchFolder?: WatchFolder | undefined;
}

export class WatchedSource implements Policy {
  readonly #parts: WatchParts;
  readonly #pace: typeof WATCH_PACE;
  readonly #events: ChangeEvents;
  readonly #bell = new Doorbell();
  #saved: SavedWatch;
  #problem: Problem | undefined;
  /** When the changes began that are not published yet, and when the last event came; on the monotonic clock. */
  #changingSinceMs: number | undefined;
  #lastEventMs: number | undefined;
  /** Raised by the next event: the scan at hand is then out of date. */
  #outdated = new AbortController();
  /** The fingerprint of the scan that was published. Each run shares once, which costs little if nothing has changed. */
  #published: string | undefined;
  /** The fingerprint of the last scan, if it differed from the published one. */
  #unconfirmed: string | undefined;
  #failed: { readonly print: string; readonly untilMs: number } | undefined;
  /** True while changes are found only by scanning. */
  #isDeaf = false;
  #scanMs = 0;
  /** From the first version until `start`: the time until the next look. */
  #firstWaitMs: number | undefined;
  #leftOut: LeftOut[] = [];
  #run: { readonly stop: AbortController; readonly ended: Promise<void> } | undefined;
  #forgetContent: (() => void) | undefined;
  #stopPublishing: (() => void) | undefined;

  /** @param saved with an empty sha1 if nothing is published yet */
  constructor(saved: SavedWatch, parts: WatchParts) {
    this.#saved = saved;
    this.#parts = parts;
    this.#pace = { ...WATCH_PACE, ...parts.pace };
    this.#events = new ChangeEvents(() => this.#heard(), parts.watchFolder);
  }

  get path(): string {
    return this.#saved.path;
  }

  get sha1s(): string[] {
    return [this.#saved.sha1];
  }

  get saved(): SavedWatch {
    return this.#saved;
  }

  get state(): FollowingState {
    const { sha1, isPaused, version } = this.#saved;
    const isChanging = this.#changingSinceMs !== undefined;
    const state = isPaused ? 'paused' : this.#problem ? 'waiting' : isChanging ? 'changing' : 'current';
    const problem = isPaused ? null : (this.#problem ?? this.#unwatched ?? null);
    return { sha1, ...numbersOf(version), state, problem, kept: [], leftOut: this.#leftOut };
  }

  /** Publishes the first version, as soon as the source is quiet. @throws as `Peer.share`; CHANGED if it does not become quiet */
  async publishFirst(signal: AbortSignal): Promise<void> {
    const { path } = this.#saved;
    this.#saved = { ...this.#saved, isDirect: (await realpath(path).catch(() => path)) === path };
    // The second scan comes so late that it would need a new thread.
    const releaseThread = keepTorrentThread();
    try {
      let waitMs = await this.#look(signal);
      while (this.#saved.sha1 === '') {
        await this.#bell.wait(signal, waitMs);
        waitMs = await this.#look(signal);
      }
      this.#firstWaitMs = waitMs;
    } catch (error) {
      this.#events.close();
      throw error;
    } finally {
      releaseThread();
    }
  }

  start(): void {
    this.#saved = { ...this.#saved, isPaused: false };
    this.#failed = undefined;
    const waitMs = this.#firstWaitMs;
    this.#firstWaitMs = undefined;
    if (waitMs === undefined) this.#bell.ring();
    if (this.#run) return;
    this.#adopt();
    const stop = new AbortController();
    this.#run = { stop, ended: this.#loop(stop.signal, waitMs).finally(keepTorrentThread()) };
    this.#parts.onChange();
  }

  async pause(): Promise<void> {
    await this.close();
    this.#saved = { ...this.#saved, isPaused: true };
    this.#parts.onChange();
  }

  async close(): Promise<void> {
    this.#run?.stop.abort();
    await this.#run?.ended;
    this.#run = undefined;
    this.#firstWaitMs = undefined;
    this.#events.close();
    this.#forgetContent?.();
    this.#stopPublishing?.();
    this.#stopPublishing = undefined;
  }

  async #loop(stop: AbortSignal, firstWaitMs = 0): Promise<void> {
    for (let waitMs = firstWaitMs; !stop.aborted; ) {
      try {
        await this.#bell.wait(stop, waitMs);
        waitMs = await this.#look(stop);
      } catch (error) {
        if (!stop.aborted) waitMs = this.#hold(await lossBehind(error, this.path, this.#saved.mounts));
      }
    }
  }

  /** Scans the source once it is quiet, and publishes it if that is right. Returns the time until the next look. */
  async #look(stop: AbortSignal): Promise<number> {
    const quietAtMs = await this.#almostQuiet(stop);
    const wasHeard = this.#lastEventMs !== undefined;
    this.#lastEventMs = undefined;
    this.#outdated = new AbortController();
    const [former, isFirst] = [this.#unconfirmed, this.#saved.sha1 === ''];
    this.#unconfirmed = undefined;
    const source = await this.#scan(stop);
    const [wasCovered, print] = await Promise.all([this.#events.cover(source), fingerprint(source)]);
    const content = this.#parts.content(this.#saved.sha1);
    if (print === this.#published && content && !isBroken(content)) {
      return this.#outdated.signal.aborted ? 0 : this.#settle(source, wasCovered);
    }

    const loss = !isFirst && (await lossIn(source, { ...this.#saved, files: content?.download?.info.files ?? [] }));
    if (loss) return this.#hold(loss);
    this.#unconfirmed = print;
    if (print === this.#failed?.print && performance.now() < this.#failed.untilMs) return this.#pollMs;
    if (wasHeard || former === undefined) this.#isDeaf = !wasHeard && wasCovered;
    this.#changing();
    // A disk that has just returned may have done so in the middle of the scan.
    const isProven = print === former || (wasHeard && wasCovered && !this.#problem);
    if (!isProven && former !== undefined) this.#giveUpFirst();
    if (!isProven) return this.#isDeaf || this.#events.failure ? this.#pace.pollMs : this.#pace.quietMs;
    await sleep(Math.max(0, quietAtMs - performance.now()), undefined, { signal: stop });
    if (this.#outdated.signal.aborted || (await this.#waitedForWriters(source, stop))) return 0;
    return await this.#publish(source, print, stop);
  }

  async #scan(signal: AbortSignal): Promise<Source> {
    const { exclude, followLinks } = this.#saved;
    const beganMs = performance.now();
    const source = await findSource(this.path, { exclude, followLinks, own: this.#parts.own, signal });
    this.#scanMs = performance.now() - beganMs;
    return source;
  }

  async #publish(source: Source, print: string, stop: AbortSignal): Promise<number> {
    const signal = AbortSignal.any([stop, this.#outdated.signal]);
    try {
      const mounts = await mountPointsOf(source);
      signal.throwIfAborted();
      const sha1 = await this.#parts.publish(source, signal);
      this.#saved = { ...this.#saved, sha1, mounts };
      this.#published = print;
      this.#adopt();
      // An edit pauses a content. If the edit was undone, this is the same content.
      const content = this.#parts.content(sha1);
      if (content?.state === 'paused') await content.resume();
      if (content?.state === 'downloading') await content.recheck();
      if (content && isBroken(content)) throw new SourceError('CHANGED', content.reason ?? `${this.path} has changed`);
      return this.#settle(source, true);
    } catch (error) {
      stop.throwIfAborted();
      if (signal.aborted) return 0;
      // It may have changed without an event, or the event is still on its way.
      const isChanged = (await fingerprint(await this.#scan(stop))) !== print;
      if (isChanged) return this.#pace.quietMs;
      if (this.#saved.sha1 === '') throw error;
      this.#failed = { print, untilMs: performance.now() + RETRY_MS };
      return this.#hold(problemOf(error));
    }
  }

  /** Takes the version from the published content, and listens to it. */
  #adopt(): void {
    const content = this.#parts.content(this.#saved.sha1);
    const version = content?.version ?? this.#saved.version;
    this.#saved = { ...this.#saved, version };
    if (version) this.#stopPublishing ??= this.#parts.keepPublishing(version.key);
    this.#forgetContent?.();
    this.#forgetContent = content?.on((event) => {
      if (event.type === 'state' && isBroken(event)) this.#bell.ring();
      if (event.type !== 'version') return;
      this.#saved = { ...this.#saved, version: event.version };
      this.#parts.onChange();
    });
  }

  #heard(): void {
    this.#lastEventMs = performance.now();
    this.#outdated.abort();
    this.#bell.ring();
    if (this.#changingSinceMs === undefined) this.#changing();
  }

  /** The scan can use the end of the wait, because any event makes it void. Returns when the wait is over, on the monotonic clock. */
  async #almostQuiet(stop: AbortSignal): Promise<number> {
    const { quietMs, longestQuietMs } = this.#pace;
    let quietAtMs = 0;
    while (this.#lastEventMs !== undefined) {
      const lastedMs = Math.max(0, this.#lastEventMs - (this.#changingSinceMs ?? this.#lastEventMs));
      quietAtMs = this.#lastEventMs + Math.min(longestQuietMs, quietMs + lastedMs / 2);
      const leftMs = quietAtMs - Math.min(this.#scanMs, quietMs / 2) - performance.now();
      if (leftMs <= 0) break;
      await sleep(leftMs, undefined, { signal: stop });
      this.#changing();
      this.#giveUpFirst();
    }
    // These events are dealt with now.
    await this.#bell.wait(stop, 0);
    return quietAtMs;
  }

  /** Closing a file sends no event, so this asks again and again. Returns whether there was a writer. */
  async #waitedForWriters(source: Source, stop: AbortSignal): Promise<boolean> {
    for (let hasWaited = false; ; hasWaited = true) {
      const file = await fileBeingWritten(source, this.#pace.openFileMs);
      if (file === undefined) return hasWaited;
      this.#changing(file);
      this.#giveUpFirst();
      await sleep(this.#pace.quietMs, undefined, { signal: stop });
    }
  }

  /** The user waits for the first version, and must hear why it does not come. */
  #giveUpFirst(): void {
    if (this.#problem && this.#saved.sha1 === '') throw new SourceError('CHANGED', this.#problem.message);
  }

  /** @param file one that is being written */
  #changing(file?: string): void {
    this.#changingSinceMs ??= performance.now();
    const lasts = performance.now() - this.#changingSinceMs > this.#pace.patienceMs;
    if (lasts && (file !== undefined || !this.#problem)) {
      const what = file === undefined ? `${this.path} keeps changing` : `${file} is still being written`;
      const message = `${what}; it can be published only when it is quiet. Exclude files that change all the time`;
      this.#problem = { code: 'STILL_CHANGING', message };
    }
    this.#parts.onChange();
  }

  /** The published version is the source as it was scanned. Returns the time until the next look. */
  #settle({ files, leftOut }: Source, wasCovered: boolean): number {
    this.#leftOut = leftOut.filter(({ reason }) => !INTENDED.has(reason)).slice(0, MAX_LISTED);
    this.#problem = undefined;
    this.#unconfirmed = undefined;
    this.#changingSinceMs = this.#lastEventMs;
    this.#parts.onChange();
    if (this.#isDeaf || this.#events.failure || !files.areSettled) return this.#pollMs;
    // A change between the scan and a new watch would go unheard.
    return wasCovered ? Math.max(this.#pace.rescanMs, this.#scanMs / this.#pace.scanShare) : this.#pace.quietMs;
  }

  #hold(problem: Problem): number {
    this.#problem = problem;
    this.#changingSinceMs = this.#lastEventMs;
    this.#parts.onChange();
    return this.#pollMs;
  }

  get #pollMs(): number {
    return Math.max(this.#pace.pollMs, this.#scanMs / POLL_SHARE);
  }

  get #unwatched(): Problem | undefined {
    const { failure } = this.#events;
    if (failure === undefined) return undefined;
    const limit = { ENOSPC: 'fs.inotify.max_user_watches', EMFILE: 'fs.inotify.max_user_instances' }[failure];
    const advice = limit === undefined ? '' : `. To have them published immediately, raise ${limit} with sysctl`;
    const message = `the system cannot watch all of ${this.path} (${failure}), so changes are found later, by scanning${advice}`;
    return { code: 'NO_EVENTS', message };
  }
}

/** A shared content is in these states when its files no longer match its torrent. */
function isBroken({ state }: Pick<PeerContent, 'state'>): boolean {
  return state === 'paused' || state === 'downloading';
}
