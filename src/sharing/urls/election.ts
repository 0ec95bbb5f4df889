// Decides whether this machine fetches a file, waits for another one, or copies from one that has it. It does no I/O.
//
// All machines rank the same statuses in the same way, so one of them finds itself first. Nothing is agreed or promised:
// if two fetch, the one that is behind stops when it learns of the other. A status counts only while its machine
// delivers, and each kind of waiting has a budget. So a false status costs a limited time.

import { SpeedMeter } from '../../peer/swarm/exchange/speed-meter.ts';
import { RecentMap } from '../../runtime/recent-map.ts';
import type { FetchStatus } from './fetch-status.ts';

/** A machine fetches after it has been first for this time. */
export const LISTEN_MS = 1_500;
/** A tracker that has begun to answer delays the listening at most this long. It may know the other machines. */
export const MOST_SEARCH_MS = 10_000;
/** A status is dropped after this time without a beat. A leader has as long to show progress. */
export const SILENCE_MS = 6_000;
/** Bytes per second. A slower fetcher is replaced, unless this machine has found that it does no better. */
export const SLOWEST = 256 * 1024;
/** A machine's measurement of its own speed is valid this long. Its server may have recovered. */
export const OWN_SPEED_MS = 5 * 60_000;
/** The budget for all listening, and for all waiting for leaders that have shown no progress. */
export const MOST_IDLE_MS = 60_000;
/** The budget for waiting for fetchers that advance: the bytes that they report, in multiples of the file's size. */
export const MOST_AWAITED_COPIES = 3;
/** After this many copies that stalled, a machine relies on the server. */
export const MOST_FAILED_COPIES = 3;
/** The budgets count this size if the server states no length. */
export const MOST_UNSTATED_BYTES = 4 * 2 ** 30;
/** Once the server has refused this many neighbours, all others ask it at the same time, and not one after the other. */
const MOST_REFUSALS = 2;
/** A fetcher with this share of the file finishes, even if a neighbour turns up with all of it. */
const NEARLY_DONE = 0.75;
const MAX_STATUSES = 256;

export type Decision =
  | { readonly action: 'fetch' }
  /** This machine is first, but a better status may still arrive. */
  | { readonly action: 'listen' }
  /** The server has failed this machine, and no other one can help. */
  | { readonly action: 'give up' }
  | { readonly action: 'wait' | 'copy'; readonly leader: FetchStatus };

/** A machine's latest status, and its progress in its present phase. */
interface TrackedStatus {
  status: FetchStatus;
  receivedMs: number;
  readonly sinceMs: number;
  readonly meter: SpeedMeter;
  /** How long this machine has waited for it to begin. */
  awaitedMs: number;
  /** Copying its torrent has failed. */
  hasFailed: boolean;
}

export class Election {
  /** No status may have more bytes. */
  readonly #mostBytes: number;
  #expectedBytes: number;
  readonly #searchUntilMs: number;
  readonly #statuses = new RecentMap<string, TrackedStatus>(MAX_STATUSES);
  #own: TrackedStatus | undefined;
  /** When this machine last fetched for long enough. */
  #measured: { readonly bytesPerSecond: number; readonly atMs: number } | undefined;
  #decidedMs: number;
  #firstSinceMs: number | undefined;
  #idleMs = 0;
  #awaitedBytes = 0;
  #failedCopies = 0;

  /** @param size of the file, if the server has stated it together with the digest */
  constructor(size: number | undefined, nowMs: number) {
    this.#mostBytes = size ?? Number.POSITIVE_INFINITY;
    this.#expectedBytes = this.#mostBytes;
    this.#searchUntilMs = nowMs + MOST_SEARCH_MS;
    this.#decidedMs = nowMs;
  }

  /** The size by which the budgets are measured; Infinity until the server has been asked. */
  get expectedBytes(): number {
    return this.#expectedBytes;
  }

  /** Takes the length that the server states now. That may be of another version, so it only limits the budgets. */
  expect(size: number | undefined): void {
    this.#expectedBytes = size ?? MOST_UNSTATED_BYTES;
  }

  /** Takes the status of another machine. */
  receive(status: FetchStatus, nowMs: number): void {
    const before = this.#statuses.get(status.id);
    if (status.bytes > this.#mostBytes || status.beat <= (before?.status.beat ?? -1)) return;
    this.#statuses.set(status.id, updated(before, status, nowMs));
  }

  /** Returns the statuses that count, the best first. */
  ranking(nowMs: number): FetchStatus[] {
    const counting = this.#statuses.values().filter((each) => this.#counts(each, nowMs));
    return Array.from(counting, ({ status }) => status).sort(compare);
  }

  /** The machines that the server has refused, the most recent last. */
  get refused(): FetchStatus[] {
    const tracked = this.#statuses.values().filter(({ status }) => status.phase === 'refused');
    return tracked
      .toArray()
      .sort((one, other) => one.sinceMs - other.sinceMs)
      .map(({ status }) => status);
  }

  /**
   * Call this several times a second.
   * @param own the status that was last sent, so that all machines compare the same values
   * @param isSearching true while a tracker is about to be asked for the other machines
   */
  decide(own: FetchStatus, nowMs: number, isSearching = false): Decision {
    const passedMs = nowMs - this.#decidedMs;
    this.#decidedMs = nowMs;
    this.#measure(own, nowMs);
    const isRefused = own.phase === 'refused';
    if (this.#failedCopies >= MOST_FAILED_COPIES) return { action: isRefused ? 'give up' : 'fetch' };
    const isFetching = own.phase === 'fetching';
    const isReady = isFetching || this.refused.length >= MOST_REFUSALS;
    const leader = this.ranking(nowMs).find((status) => {
      if (isRefused) return true;
      if (status.phase === 'complete') return !isFetching || !this.#isNearlyDone(status.bytes, nowMs);
      return compare(status, own) < 0 && (status.phase === 'fetching' || !isReady);
    });
    if (!leader && isRefused) return { action: 'give up' };
    if (!leader) return { action: isReady || this.#hasListened(passedMs, nowMs, isSearching) ? 'fetch' : 'listen' };
    this.#firstSinceMs = undefined;
    if (leader.phase === 'complete') return { action: 'copy', leader };
    // Even a short interruption costs a request, and all bytes if the server has no ranges.
    this.#charge(this.#statuses.get(leader.id)!, isFetching ? SILENCE_MS : passedMs, nowMs);
    return { action: 'wait', leader };
  }

  /** The machines that name this torrent now do not deliver it. Others may, later. */
  copyStalled(sha1: string, nowMs: number): void {
    for (const each of this.#statuses.values()) each.hasFailed ||= each.status.sha1 === sha1;
    this.#failedCopies++;
    this.#decidedMs = nowMs;
  }

  /** Neighbours have delivered another file. From now on, only the server counts. */
  copyWasWrong(): void {
    this.#failedCopies = MOST_FAILED_COPIES;
  }

  /** Statuses that come and go could otherwise keep a machine listening permanently. */
  #hasListened(passedMs: number, nowMs: number, isSearching: boolean): boolean {
    if (isSearching && nowMs < this.#searchUntilMs) this.#firstSinceMs = nowMs;
    this.#firstSinceMs ??= nowMs;
    this.#idleMs += passedMs;
    return nowMs - this.#firstSinceMs >= LISTEN_MS || this.#idleMs >= MOST_IDLE_MS;
  }

  #isNearlyDone(size: number, nowMs: number): boolean {
    const { status, meter, sinceMs } = this.#own!;
    const isStalled = nowMs - sinceMs >= SILENCE_MS && meter.bytesPerSecond(nowMs) === 0;
    return status.bytes >= NEARLY_DONE * size && !isStalled;
  }

  #counts(tracked: TrackedStatus, nowMs: number): boolean {
    const { phase } = tracked.status;
    if (nowMs - tracked.receivedMs >= SILENCE_MS || phase === 'copying' || phase === 'refused') return false;
    if (phase === 'complete') return !tracked.hasFailed && this.#failedCopies < MOST_FAILED_COPIES;
    if (this.#advances(tracked, nowMs)) return this.#awaitedBytes < MOST_AWAITED_COPIES * this.#expectedBytes;
    const idleMs = phase === 'fetching' ? nowMs - tracked.sinceMs : tracked.awaitedMs;
    return idleMs < SILENCE_MS && this.#idleMs < MOST_IDLE_MS;
  }

  /** On a slow uplink, every machine would otherwise replace the fetcher, and make it slower still. */
  #advances({ status, meter }: TrackedStatus, nowMs: number): boolean {
    const speed = meter.bytesPerSecond(nowMs);
    const own = this.#measured;
    const slowest = own && nowMs - own.atMs < OWN_SPEED_MS ? Math.min(SLOWEST, own.bytesPerSecond / 2) : SLOWEST;
    return status.phase === 'fetching' && speed > 0 && (speed >= slowest || this.#own?.status.phase === 'refused');
  }

  #charge(leader: TrackedStatus, passedMs: number, nowMs: number): void {
    leader.awaitedMs += passedMs;
    if (this.#advances(leader, nowMs)) this.#awaitedBytes += (leader.meter.bytesPerSecond(nowMs) * passedMs) / 1_000;
    else this.#idleMs += passedMs;
  }

  #measure(own: FetchStatus, nowMs: number): void {
    this.#own = updated(this.#own, own, nowMs);
    const { sinceMs, meter } = this.#own;
    if (own.phase !== 'fetching' || nowMs - sinceMs < SILENCE_MS) return;
    this.#measured = { bytesPerSecond: meter.bytesPerSecond(nowMs), atMs: nowMs };
  }
}

function updated(before: TrackedStatus | undefined, status: FetchStatus, nowMs: number): TrackedStatus {
  if (before?.status.phase !== status.phase) {
    return { status, receivedMs: nowMs, sinceMs: nowMs, meter: new SpeedMeter(nowMs), awaitedMs: 0, hasFailed: false };
  }
  before.meter.add(nowMs, Math.max(0, status.bytes - before.status.bytes));
  before.status = status;
  before.receivedMs = nowMs;
  return before;
}

/** The better status first: a complete one, then the most bytes, then one that fetches, then the lowest ID. */
function compare(one: FetchStatus, other: FetchStatus): number {
  const has = (phase: FetchStatus['phase']) => Number(other.phase === phase) - Number(one.phase === phase);
  return has('complete') || other.bytes - one.bytes || has('fetching') || (one.id < other.id ? -1 : 1);
}
