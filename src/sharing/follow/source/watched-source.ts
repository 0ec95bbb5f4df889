// Publishes a file or folder again whenever it has changed and become quiet.
//
// A scan is published only if the source was quiet before it, except for its busy files. Events prove that, if every
// folder had a watch. A change that a scan finds by itself counts like an event, so another scan must follow.

import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import { fileIn } from '../../../peer/disk/tree/found-files.ts';
import { withheldFrom } from '../../../peer/disk/tree/missing.ts';
import type { OwnData } from '../../../peer/disk/tree/own-data.ts';
import { type LeftOut, type LeftOutReason, type Source, SourceError } from '../../../peer/disk/tree/source.ts';
import type { HashMemory } from '../../../peer/store/create-torrent/hash-memory.ts';
import { keepTorrentThread } from '../../../peer/store/pool/thread-pool.ts';
import { DAMAGED } from '../../../peer/swarm/damage-check.ts';
import { Emitter } from '../../../runtime/emitter.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { machineOf } from '../../../runtime/threads/machine.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';
import { folderChoicesOf } from '../../base/folder-choices.ts';
import {
  type FollowingState,
  MAX_LISTED,
  numbersOf,
  problemOf,
  type SavedWatch,
  type SourceProblem,
  type VersionSource,
} from '../../entries/version-source.ts';
import { EVERYTHING, type WatchFolder } from '../change-events.ts';
import { Notifier } from '../notifier.ts';
import { aroundBusyFiles, type BlockingFile, type BusyFile } from './busy-files.ts';
import { mountPointsOf } from './mount-points.ts';
import { filesBeingWritten } from './open-files.ts';
import { PendingChanges } from './pending-changes.ts';
import { QuietCopies } from './quiet-copies.ts';
import { lossBehind, lossIn } from './source-losses.ts';
import { differences, SourceScanner } from './source-scanner.ts';
import { WATCH_PACE, type WatchPace } from './watch-pace.ts';

/**
 * A failure such as a full disk may come after minutes of hashing, so an unchanged source is retried only after this
 * time.
 */
const RETRY_MS = 30_000;
const INTENDED: ReadonlySet<LeftOutReason> = new Set(['excluded', 'excluded-before', 'ignored', 'temporary']);

export interface WatchParts {
  readonly scope: Scope;
  content(sha1: string): PeerContent | undefined;
  /** Shares exactly this scan, and returns its sha1. @throws as `Paths.share` */
  publish(source: Source, signal: AbortSignal): Promise<string>;
  /** Keeps the publisher within reach of followers, until the returned function is called. */
  keepPublishing(key: string): () => void;
  /** Returns whether any peer of this user has ever published the path. */
  hasVersions(): Promise<boolean>;
  /** Has the last torrent of the path. Without it, a busy file holds back all others. */
  readonly hashes?: HashMemory | undefined;
  /** See `ScanOptions`. It is called only before the first version. */
  readonly onFound?: ((files: number) => void) | undefined;
  readonly own?: OwnData | undefined;
  readonly pace?: Partial<WatchPace> | undefined;
  readonly watchFolder?: WatchFolder | undefined;
}

/** How the source relates to its last version. Times are on the monotonic clock. */
type Phase =
  | { readonly name: 'current' }
  | { readonly name: 'changing'; readonly sinceMs: number; readonly problem?: SourceProblem | undefined }
  /** The source cannot be seen whole. */
  | { readonly name: 'lost'; readonly problem: SourceProblem }
  | { readonly name: 'failed'; readonly problem: SourceProblem; readonly source: Source; readonly retryAtMs: number };

export class WatchedSource implements VersionSource {
  readonly changed = new Emitter();
  readonly #parts: WatchParts;
  readonly #pace: WatchPace;
  readonly #scanner: SourceScanner;
  readonly #changes: PendingChanges;
  readonly #copies: QuietCopies | undefined;
  readonly #now: () => number;
  readonly #notifier = new Notifier();
  #saved: SavedWatch;
  #phase: Phase = { name: 'current' };
  /** Until the next check. */
  #waitMs = 0;
  /** The last version of this run. Each run shares once, which costs little if nothing has changed. */
  #published: { readonly source: Source; readonly leftOut: LeftOut[] } | undefined;
  /** Aborted by the next event, which makes the current scan outdated. */
  #outdated = new AbortController();
  #forgetContent: (() => void) | undefined;
  #stopPublishing: (() => void) | undefined;

  /** @param saved with an empty sha1 if nothing is published yet */
  constructor(saved: SavedWatch, parts: WatchParts) {
    const { path } = saved;
    const { own, hashes, watchFolder } = parts;
    this.#saved = saved;
    this.#parts = parts;
    this.#now = parts.scope.clock.now;
    this.#pace = { ...WATCH_PACE, ...parts.pace };
    this.#changes = new PendingChanges(this.#pace, parts.scope.clock);
    this.#copies = hashes && new QuietCopies(path, hashes);
    this.#scanner = new SourceScanner(
      path,
      { ...folderChoicesOf(saved), own },
      this.#pace,
      (changed) => this.#onChange(changed),
      parts.scope,
      watchFolder,
    );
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
    const { sha1, version } = this.#saved;
    const problem = this.#problem ?? damageOf(this.#parts.content(sha1));
    const state = problem ? 'waiting' : this.#phase.name === 'current' ? 'current' : 'changing';
    const shown = problem ?? this.#scanner.problem ?? null;
    return { sha1, ...numbersOf(version), state, problem: shown, kept: [], leftOut: this.#published?.leftOut ?? [] };
  }

  /**
   * Publishes the first version, as soon as the source is quiet.
   * @throws as `Paths.share`; CHANGED if it does not become quiet
   */
  async publishFirst(scope: Scope): Promise<void> {
    const { path } = this.#saved;
    this.#saved = { ...this.#saved, isDirect: (await realpath(path).catch(() => path)) === path };
    // Without this, the idle thread would end before the second scan.
    scope.defer(keepTorrentThread(scope));
    this.#notifier.notify();
    while (this.#saved.sha1 === '') await this.#waitAndCheck(scope);
  }

  start(scope: Scope): void {
    if (this.#phase.name === 'failed') this.#phase = { ...this.#phase, retryAtMs: 0 };
    scope.defer(keepTorrentThread(scope));
    this.#adopt();
  }

  async step(scope: Scope): Promise<void> {
    try {
      await this.#waitAndCheck(scope);
    } catch (error) {
      if (!scope.isClosed) this.#waitMs = this.#lose(await lossBehind(error, this.path, this.#saved.mounts));
    }
  }

  recheck(): void {
    this.#waitMs = 0;
    this.#scanner.close();
  }

  stop(): void {
    this.recheck();
    this.#forgetContent?.();
    this.#stopPublishing?.();
    this.#stopPublishing = undefined;
  }

  close(): void {
    this.stop();
  }

  async #waitAndCheck(scope: Scope): Promise<void> {
    await this.#notifier.wait(scope, this.#waitMs);
    this.#waitMs = await this.#check(scope.signal);
  }

  /** Scans the source once it is quiet, and publishes it if needed. Returns the time until the next check. */
  async #check(stop: AbortSignal): Promise<number> {
    await this.#almostQuiet(stop);
    const beganMs = this.#now();
    const { source, isConfirmed } = await this.#scan(stop);
    const content = this.#parts.content(this.#saved.sha1);
    // Damaged bytes must not replace the good copies of the followers.
    const isUnusable = () => !content || (isBroken(content) && !damageOf(content));
    const needsVersion = (scan: Source) => isUnusable() || !isSame(scan, this.#published?.source);
    const hasChanged = needsVersion(source);
    const lastFiles = content?.download?.info.files;
    const loss = hasChanged && this.#saved.sha1 !== '' && (await lossIn(source, this.#saved));
    if (loss) return this.#lose(loss);

    const wasBusy = this.#changes.busy;
    const busy = await this.#findBusy(hasChanged ? source : undefined);
    // The last write of a busy file may have come just before this scan, and no event follows it.
    for (const path of wasBusy.union(this.#changes.busy)) {
      if (fileIn(source.files, path)?.isSettled === false) this.#scanner.invalidateFile(path);
    }
    const { others } = this.#changes;
    // A file that was busy until now has not had its quiet time. Its state in this scan may not be the last one.
    const isTooEarly = others && beganMs - others.lastMs < this.#pace.quietMs / 2;
    if (isTooEarly) return this.#waitFor(undefined, isConfirmed ? 0 : this.#scanner.waitMs());
    this.#outdated = new AbortController();
    const published = this.#published?.source;
    const mayBePublished = async (path: string) =>
      published
        ? fileIn(published.files, path) !== undefined
        : lastFiles?.indexInside(path) !== undefined ||
          ((await this.#copies?.has(path)) ?? (await this.#parts.hasVersions()));
    const setting = { nowMs: this.#now(), pace: this.#pace, copies: this.#copies, published, mayBePublished, others };
    const version = await aroundBusyFiles(source, busy, setting);
    if ('isLasting' in version) {
      // Most files are closed soon.
      const lastedMs = beganMs - this.#changes.sinceMs(version.path);
      return this.#waitFor(version, this.#scanner.waitMs(Math.min(lastedMs / 4, this.#pace.pollMs)));
    }
    if (!needsVersion(version)) return this.#settle(version, beganMs);
    const phase = this.#phase;
    if (phase.name === 'failed' && this.#now() < phase.retryAtMs && isSame(version, phase.source))
      return this.#scanner.pollMs;
    await this.#parts.scope.sleep(this.#changes.quietInMs, stop);
    return await this.#publish(version, beganMs, stop);
  }

  /** The scan may overlap the end of the quiet period, because any event invalidates it. */
  async #almostQuiet(stop: AbortSignal): Promise<void> {
    const leftMs = () => this.#changes.quietInMs - Math.min(this.#scanner.scanMs, this.#pace.quietMs / 2);
    for (let waitMs = leftMs(); waitMs > 0; waitMs = leftMs()) {
      await this.#parts.scope.sleep(waitMs, stop);
      this.#waitFor(undefined, 0);
    }
    // These events are dealt with now.
    this.#notifier.clear();
  }

  async #scan(stop: AbortSignal): Promise<{ source: Source; isConfirmed: boolean }> {
    const { source, unreported } = await this.#scanner.scan(
      stop,
      this.#saved.sha1 === '' ? this.#parts.onFound : undefined,
    );
    for (const path of unreported) this.#changes.note(path);
    return { source, isConfirmed: unreported.length === 0 };
  }

  /** Closing a file sends no event, so each check asks again. @param source undefined if it is as it was published */
  async #findBusy(source: Source | undefined): Promise<BusyFile[]> {
    const open = source && (await filesBeingWritten(source, this.#pace.openFileMs, machineOf(this.#parts.scope).clock));
    const paths = [...new Set([...(open?.keys() ?? []), ...this.#changes.restless])];
    // A source that is a single file has no others.
    this.#changes.busy = new Set(paths.filter((path) => path !== EVERYTHING));
    return paths.map((path) => ({ path, sinceMs: this.#changes.sinceMs(path), isOutput: open?.get(path) === true }));
  }

  async #publish(source: Source, scannedMs: number, stop: AbortSignal): Promise<number> {
    const signal = AbortSignal.any([stop, this.#outdated.signal]);
    try {
      const mounts = await mountPointsOf(source);
      signal.throwIfAborted();
      const sha1 = await this.#parts.publish(source, signal);
      this.#saved = { ...this.#saved, sha1, mounts };
      this.#adopt();
      // An edit pauses a content. If the edit was undone, this is the same content.
      const content = this.#parts.content(sha1);
      if (content?.state === 'paused') await untilAborted(content.resume(), stop);
      if (content?.state === 'downloading') await untilAborted(content.recheck(), stop);
      if (content && isBroken(content)) throw new SourceError('CHANGED', content.reason ?? `${this.path} has changed`);
      const waitMs = this.#settle(source, scannedMs);
      await this.#copies?.keepOnly([...(source.copies?.values() ?? [])]);
      return waitMs;
    } catch (error) {
      stop.throwIfAborted();
      if (signal.aborted) return 0;
      // It may have changed without an event, or the event is still on its way.
      this.#scanner.invalidate();
      await this.#scan(stop);
      const { others } = this.#changes;
      if (others && others.lastMs >= scannedMs) return this.#pace.quietMs;
      if (this.#saved.sha1 === '') throw error;
      this.#changes.forget(scannedMs);
      this.#enter({ name: 'failed', problem: problemOf(error), source, retryAtMs: this.#now() + RETRY_MS });
      return this.#scanner.pollMs;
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
      if (event.type === 'state' && isBroken(event)) this.#onChange(undefined);
      if (event.type !== 'version') return;
      this.#saved = { ...this.#saved, version: event.version };
      this.changed.emit();
    });
  }

  /** @param path undefined if anything may have changed without an event */
  #onChange(path: string | undefined): void {
    if (path === undefined) this.#scanner.invalidate();
    else {
      this.#changes.note(path);
      if (this.#changes.busy.has(path)) return;
      this.#outdated.abort();
      if (this.#phase.name === 'current') this.#enter({ name: 'changing', sinceMs: this.#now() });
    }
    this.#notifier.notify();
  }

  /**
   * The source is not quiet yet. Returns `waitMs`.
   * @throws {SourceError} CHANGED if the user has waited too long for the first version
   */
  #waitFor(obstacle: BlockingFile | undefined, waitMs: number): number {
    const sinceMs = this.#phase.name === 'changing' ? this.#phase.sinceMs : this.#now();
    // Waiting for quiet and scanning take time too, but they are not changes.
    const untilMs = obstacle ? this.#now() : (this.#changes.others?.lastMs ?? sinceMs);
    const isLate = untilMs - sinceMs > this.#pace.stillChangingMs;
    const isFirst = this.#saved.sha1 === '';
    const holdsOthers = obstacle?.isLasting && !isFirst && this.#changes.others !== undefined;
    let problem = this.#problem;
    if (holdsOthers || (isLate && (obstacle || problem?.code !== 'STILL_CHANGING'))) {
      const what = obstacle
        ? `${join(this.path, obstacle.path)} is still being written`
        : `${this.path} keeps changing`;
      const message = `${what}; nothing is published until it is quiet. Exclude files that change all the time`;
      if (isFirst) throw new SourceError('CHANGED', message);
      problem = { code: 'STILL_CHANGING', message };
    }
    this.#enter({ name: 'changing', sinceMs, problem });
    return waitMs;
  }

  /** This scan is the published version. Returns the time until the next check. */
  #settle(source: Source, scannedMs: number): number {
    const leftOut = source.leftOut.filter(({ reason }) => !INTENDED.has(reason)).slice(0, MAX_LISTED);
    this.#published = { source, leftOut };
    this.#changes.forget(scannedMs);
    this.#enter(this.#changes.others ? { name: 'changing', sinceMs: this.#now() } : { name: 'current' });
    if (source.files.unsettled === 0)
      return this.#scanner.waitMs(this.#changes.busy.size > 0 ? this.#pace.pollMs : undefined);
    // A file that is not settled may change again without a new state.
    this.#scanner.invalidate();
    return this.#scanner.pollMs;
  }

  #lose(problem: SourceProblem): number {
    this.#scanner.forget();
    this.#changes.busy = new Set();
    this.#changes.forget(Number.POSITIVE_INFINITY);
    this.#enter({ name: 'lost', problem });
    return this.#scanner.pollMs;
  }

  #enter(phase: Phase): void {
    const before = this.#phase;
    this.#phase = phase;
    const hasChanged = phase.name !== 'changing' || before.name !== 'changing' || before.problem !== phase.problem;
    if (hasChanged) this.changed.emit();
  }

  /** It lasts until the next version, even if the source changes meanwhile. */
  get #problem(): SourceProblem | undefined {
    return this.#phase.name === 'current' ? undefined : this.#phase.problem;
  }
}

/** A file that was not settled is hashed again once it is. */
function isSame(one: Source, other: Source | undefined): boolean {
  if (one.files.unsettled !== other?.files.unsettled) return false;
  return differences(one, other).length === 0 && lacksTheSame(one, other);
}

/** A new file that is still being written is not worth a version of its own. */
function lacksTheSame(source: Source, published: Source): boolean {
  const before = new Set(withheldFrom(published));
  const leftOut = source.leftOut.filter(({ path, reason }) => reason !== 'busy' || before.has(path));
  return before.symmetricDifference(new Set(withheldFrom({ ...source, leftOut }))).size === 0;
}

/** A shared content is in these states when its files no longer match its torrent. */
function isBroken({ state }: Pick<PeerContent, 'state'>): boolean {
  return state === 'paused' || state === 'downloading';
}

function damageOf(content: PeerContent | undefined): SourceProblem | undefined {
  return content?.reasonCode === DAMAGED ? { code: DAMAGED, message: content.reason! } : undefined;
}
