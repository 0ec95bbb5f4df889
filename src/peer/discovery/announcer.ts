import { DEFAULT_INTERVAL_SECONDS, MAX_INTERVAL_SECONDS } from '../../bittorrent/http-tracker-client.ts';
import type { Alarms } from '../../runtime/alarms.ts';
import { backoffMs } from '../../runtime/backoff.ts';
import type { Scope } from '../../runtime/scope.ts';
import {
  type AnnounceAnswer,
  type AnnounceEvents,
  type Announcing,
  type AnnouncingStatus,
  type Leave,
  STOP_WITHIN_MS,
  type TrackerReport,
} from './announcement.ts';
import { TrackerError } from './trackers/tracker-error.ts';

/**
 * Announces are delayed by up to this share of the interval, so that those of many peers spread out. They are never
 * early.
 */
export const JITTER = 0.1;
/** Wait after a failure if the tracker names no time. It doubles with each further failure. */
export const FIRST_RETRY_MS = 15_000;
export const LONGEST_RETRY_MS = 30 * 60 * 1_000;
/** The share of the time for `stop` that a tracker gets to acknowledge `completed`. The rest is for `stopped`. */
const COMPLETED_SHARE = 2 / 3;

export interface NextAnnounce {
  /** A time of `Clock.now`, and the same as Unix time. */
  readonly atMs: number;
  readonly unixMs: number;
  /** True if the last announce has failed. */
  readonly isRetry: boolean;
}

/** Where each announce goes: the cluster, or trackers of a content that replace each other. */
export interface AnnounceRound {
  /** Announces once. The caller has received the peers when this resolves. @throws {TrackerError} */
  announce(signal: AbortSignal): Promise<AnnounceAnswer>;
  /** Sends `stopped` to all trackers that may know of us. @throws {TrackerError} if one could not be reached */
  stop(leave: Leave): Promise<void>;
  /** Called when something changed here. If it was the network, trackers that could not be reached may answer now. */
  changed?(): void;
  /** @param next undefined if no announce is scheduled */
  reports(next: NextAnnounce | undefined): TrackerReport[];
}

export interface AnnouncerOptions {
  /** Must stay open until `stop` has done its work. */
  readonly scope: Scope;
  readonly alarms: Alarms;
  /** Minimum time between a reply and an announce requested by `morePeers`, if the tracker names none. */
  readonly gapMs: number;
  /** Doubles that time with each such announce, so that a content that never finds enough peers returns to the interval. */
  readonly doublesGap?: boolean;
  /** The most time that `stop` takes if no announce was ever answered. */
  readonly unansweredStopMs?: number;
  /**
   * While the content is incomplete and no peer is known, the next announce follows after this time. The wait doubles
   * each time, up to `longestLonelyMs`. By default, the usual interval applies.
   */
  readonly lonelyMs?: number;
  readonly longestLonelyMs?: number;
  /** Returns true while peers are wanted. */
  readonly isIncomplete: () => boolean;
  readonly events?: Pick<AnnounceEvents, 'failed' | 'counted' | 'warned'>;
  /** Called when `stop` has done its work. */
  readonly stopped?: () => void;
}

/** Announces one content repeatedly until it is stopped, at the interval that the tracker requests. */
export class Announcer implements Announcing {
  readonly #round: AnnounceRound;
  readonly #options: AnnouncerOptions;
  /** Owns the announces, but not the farewell. */
  readonly #scope: Scope;
  #cancelAlarm: (() => void) | undefined;
  #state: AnnouncingStatus['state'] = 'asking';
  #nextAtMs = 0;
  #nextUnixMs = 0;
  #answer: Pick<AnnounceAnswer, 'seeders' | 'leechers' | 'warning' | 'minIntervalSeconds'> | undefined;
  #answeredAtMs = 0;
  #replies = 0;
  #failure: TrackerError | undefined;
  #failures = 0;
  #lonely = 0;
  /** The replies in a row after which `morePeers` was called, and whether it was since the last one. */
  #hungryReplies = 0;
  #isHungry = false;
  /**
   * The replies since `counted` reported another number of leechers. Undefined if nobody has asked to meet them since.
   */
  #meeting: { lastReply: number; answers: number } | undefined;
  /** True if something changed during a round that the round may not have included. */
  #again = false;
  #stopped: Promise<boolean> | undefined;

  /** Sends the first announce immediately. */
  constructor(round: AnnounceRound, options: AnnouncerOptions) {
    this.#round = round;
    this.#options = options;
    this.#scope = options.scope.child();
    this.#scope.spawn((signal) => this.#announce(signal));
  }

  get status(): AnnouncingStatus {
    const isScheduled = this.#state === 'waiting' && Number.isFinite(this.#nextAtMs);
    const next = { atMs: this.#nextAtMs, unixMs: this.#nextUnixMs, isRetry: this.#failure !== undefined };
    return {
      state: this.#state,
      nextInMs: this.#state === 'waiting' ? Math.max(0, this.#nextAtMs - this.#scope.clock.now()) : 0,
      seeders: this.#answer?.seeders,
      leechers: this.#answer?.leechers,
      warning: this.#answer?.warning,
      failure: this.#failure,
      trackers: this.#round.reports(isScheduled ? next : undefined),
    };
  }

  changed(): void {
    this.#round.changed?.();
    this.#again = true;
    this.#callAt(this.#scope.clock.now());
  }

  morePeers(): void {
    this.#isHungry = true;
    this.#callSoon(this.#options.doublesGap ? 2 ** this.#hungryReplies : 1);
  }

  meetLeechers(connected: number): boolean {
    // Do not start again if a reply has another number of leechers. In a large swarm, every reply does.
    this.#meeting ??= { lastReply: this.#replies, answers: 0 };
    if (this.#replies !== this.#meeting.lastReply) {
      this.#meeting.lastReply = this.#replies;
      this.#meeting.answers++;
    }
    const hasMore = (this.#answer?.leechers ?? 0) > connected;
    if (hasMore) this.#callSoon(2 ** this.#meeting.answers);
    return hasMore;
  }

  /** Updates the numbers of peers between announces. Announces immediately if the tracker has forgotten this peer. */
  counted(now: Pick<AnnouncingStatus, 'seeders' | 'leechers'>): void {
    const before = this.#answer;
    if (!before || this.#state !== 'waiting') return;
    const { seeders, leechers } = now;
    if (seeders === before.seeders && leechers === before.leechers) return;
    this.#answer = { ...before, seeders, leechers };
    if (leechers !== before.leechers) this.#meeting = undefined;
    this.#options.events?.counted?.();
    const isLeecher = this.#options.isIncomplete();
    const ofOurKind = (of: typeof now) => (of.seeders ?? 0) + (isLeecher ? (of.leechers ?? 0) : 0);
    if (ofOurKind(before) > 0 && ofOurKind(now) === 0) this.changed();
  }

  stop(withinMs = STOP_WITHIN_MS): Promise<boolean> {
    const { unansweredStopMs = withinMs } = this.#options;
    const limitMs = this.#replies === 0 ? Math.min(withinMs, unansweredStopMs) : withinMs;
    this.#stopped ??= this.#leave(limitMs).finally(this.#options.stopped);
    return this.#stopped;
  }

  async #announce(signal: AbortSignal): Promise<void> {
    this.#state = 'asking';
    this.#again = false;
    const waitMs = await this.#ask(signal);
    this.#state = 'waiting';
    const isOutdated = this.#again && this.#failure === undefined;
    this.#schedule(this.#scope.clock.now() + (isOutdated ? 0 : waitMs));
  }

  /** @returns the time to wait before the next announce, in milliseconds */
  async #ask(signal: AbortSignal): Promise<number> {
    const { events } = this.#options;
    const { random } = this.#scope;
    try {
      const answer = await this.#round.announce(signal);
      const { seeders, leechers, warning, minIntervalSeconds } = answer;
      if (warning && warning !== this.#answer?.warning) events?.warned?.(warning);
      this.#answer = { seeders, leechers, warning, minIntervalSeconds };
      this.#hungryReplies = this.#isHungry ? this.#hungryReplies + 1 : 0;
      this.#isHungry = false;
      this.#replies++;
      this.#answeredAtMs = this.#scope.clock.now();
      this.#failure = undefined;
      this.#failures = 0;
      return this.#pauseAfter(answer) * (1 + JITTER * random.next());
    } catch (error) {
      if (signal.aborted) return 0;
      if (!(error instanceof TrackerError)) throw error;
      this.#failure = error;
      events?.failed?.(error);
      const { retryAfterMs } = error;
      if (retryAfterMs !== undefined) return retryAfterMs;
      return retryMs(this.#failures++) * (1 + JITTER * random.next());
    }
  }

  #pauseAfter({ intervalSeconds, peers }: AnnounceAnswer): number {
    const intervalMs = Math.min(intervalSeconds || DEFAULT_INTERVAL_SECONDS, MAX_INTERVAL_SECONDS) * 1_000;
    const { lonelyMs = Number.POSITIVE_INFINITY, longestLonelyMs = intervalMs, isIncomplete } = this.#options;
    this.#lonely = peers.length === 0 && isIncomplete() ? this.#lonely + 1 : 0;
    if (this.#lonely === 0) return intervalMs;
    return Math.min(intervalMs, backoffMs({ firstMs: lonelyMs, longestMs: longestLonelyMs }, this.#lonely - 1));
  }

  #schedule(atMs: number): void {
    if (this.#scope.isClosed) return;
    const ring = () => {
      if (this.#state === 'waiting') this.#scope.spawn((signal) => this.#announce(signal));
    };
    const { clock } = this.#scope;
    this.#nextAtMs = atMs;
    this.#nextUnixMs = Math.round(clock.unixMs() + atMs - clock.now());
    this.#cancelAlarm?.();
    // Changes of the same moment share one announce.
    if (atMs <= clock.now()) queueMicrotask(ring);
    else this.#cancelAlarm = this.#options.alarms.set(atMs, ring);
  }

  /** @param gaps the number of minimum gaps to leave after the last reply */
  #callSoon(gaps: number): void {
    // After a failure, the retry is already scheduled.
    if (this.#failure !== undefined || this.#answer === undefined) return;
    const { minIntervalSeconds } = this.#answer;
    const gapMs = minIntervalSeconds === undefined ? this.#options.gapMs : minIntervalSeconds * 1_000;
    this.#callAt(this.#answeredAtMs + gaps * gapMs);
  }

  #callAt(atMs: number): void {
    if (this.#state === 'waiting' && atMs < this.#nextAtMs) this.#schedule(atMs);
  }

  async #leave(withinMs: number): Promise<boolean> {
    const reason = new TrackerError('STOPPED', 'announcing was stopped');
    this.#cancelAlarm?.();
    await this.#scope.close(reason);
    this.#state = 'stopped';
    const farewell = this.#options.scope.child();
    const completion = farewell.child();
    farewell.after(withinMs, () => void farewell.close(reason));
    completion.after(Math.floor(withinMs * COMPLETED_SHARE), () => void completion.close(reason));
    try {
      await this.#round.stop({ signal: farewell.signal, lastCall: completion.signal });
      return true;
    } catch (error) {
      if (error instanceof TrackerError) return false;
      throw error;
    } finally {
      void farewell.close(reason);
    }
  }
}

/** @param failures number of earlier failures in a row */
export function retryMs(failures: number): number {
  return backoffMs({ firstMs: FIRST_RETRY_MS, longestMs: LONGEST_RETRY_MS }, failures);
}
