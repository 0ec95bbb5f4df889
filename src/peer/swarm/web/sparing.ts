// A web seed is usually behind the site's uplink, which a copy from a neighbour does not use. So we measure the web
// seeds while they are in use, and spare them while the neighbours keep up with that speed.
//
// Two measurements can mislead. Neighbours look slow if they share our own link or rate limit with the web seeds, so
// they get trials alone. And the web seeds may have become faster, so they are measured again from time to time.

import { Backoff } from '../../../runtime/backoff.ts';
import { SpeedMeter } from '../exchange/speed-meter.ts';

/** The shortest periods that are judged. The second is longer, so that a short gap does not wake the web seeds. */
const IN_USE_PERIOD_MS = 250;
const SPARED_PERIOD_MS = 750;
/** The speed of web seeds is known after this many bytes or this long after the first, once it has stopped growing. */
const MEASURED_BYTES = 1024 * 1024;
const MEASURED_MS = 3_000;
const GROWTH = 1.25;
/** Below this fraction of the web seeds' speed, neighbours are clearly slower. */
const KEEPING_UP = 3 / 4;
/** Neighbours get a trial from this fraction on. On a shared link, one connection competes with several. */
const PROMISING = 1 / 8;
/** A failed trial would noticeably delay a download that has less time left. */
const TRIAL_FROM_SECONDS = 4;
/** The waits before the next trial and the next measurement. Both double. */
export const TRIAL_WAIT = { firstMs: 5_000, longestMs: 2 * 60_000 };
export const RECHECK_WAIT = { firstMs: 30_000, longestMs: 5 * 60_000 };

export interface SparingFacts {
  /** All that web seeds have sent so far. */
  webBytes(): number;
  /** The wanted blocks that neighbours have sent so far. */
  neighbourBytes(): number;
  bytesLeft(): number;
  /** True while our own download rate holds data back. */
  isRateLimited(): boolean;
}

/** What was measured since the web seeds were last put to use. Speeds are in bytes per second. */
interface Measurement {
  /** When the web seeds first sent anything. */
  readonly sinceMs: number;
  readonly web: SpeedMeter;
  readonly neighbours: SpeedMeter;
  /** The highest average of `web`. A server that pauses must not make a trickling neighbour look fast. */
  bestSpeed: number;
  /** Of the web seeds in the last period. */
  lastSpeed: number;
}

/** What arrived between two judgements. */
interface Period {
  readonly ms: number;
  readonly webBytes: number;
  readonly neighbourBytes: number;
}

/**
 * Decides whether the web seeds of a download are spared: asked only for pieces that no neighbour can send.
 *
 * Does no I/O; the caller passes the time.
 */
export class Sparing {
  readonly #facts: SparingFacts;
  readonly #trialWait = new Backoff(TRIAL_WAIT);
  readonly #recheckWait = new Backoff(RECHECK_WAIT);
  /** The time and the totals when the current period began. */
  #start: Period;
  /**
   * True if our rate limit has held data back at any call in the current period. A single sample may fall into a gap.
   */
  #hasReachedLimit = false;
  /** Defined while the web seeds are in use, from their first bytes on. */
  #measurement: Measurement | undefined;
  /** Defined while they are spared. */
  #spared: { readonly webSpeed: number; readonly untilMs: number } | undefined;
  #nextTrialMs = 0;

  constructor(nowMs: number, facts: SparingFacts) {
    this.#facts = facts;
    this.#start = this.#totals(nowMs);
  }

  get isSpared(): boolean {
    return this.#spared !== undefined;
  }

  /** Call this at least every second. More calls bring earlier decisions. @returns whether `isSpared` has changed */
  update(nowMs: number): boolean {
    const wasSpared = this.isSpared;
    const start = this.#start;
    this.#hasReachedLimit ||= this.#facts.isRateLimited();
    if (nowMs - start.ms < (wasSpared ? SPARED_PERIOD_MS : IN_USE_PERIOD_MS)) return false;
    const end = this.#totals(nowMs);
    this.#start = end;
    const period: Period = {
      ms: end.ms - start.ms,
      webBytes: end.webBytes - start.webBytes,
      neighbourBytes: end.neighbourBytes - start.neighbourBytes,
    };
    if (wasSpared) this.#considerUsing(nowMs, period);
    else this.#considerSparing(nowMs, period);
    this.#hasReachedLimit = false;
    return this.isSpared !== wasSpared;
  }

  #considerSparing(nowMs: number, period: Period): void {
    const webSpeed = this.#measure(nowMs, period);
    if (webSpeed === undefined) return;
    const isOvertaken = this.#measurement!.neighbours.bytesPerSecond(nowMs) >= webSpeed;
    const getsTrial = nowMs >= this.#nextTrialMs && this.#isPromising(speedOf(period.neighbourBytes, period), webSpeed);
    if (!isOvertaken && !getsTrial) return;
    this.#measurement = undefined;
    this.#spared = { webSpeed, untilMs: nowMs + this.#recheckWait.delayMs };
  }

  /** Returns whether the neighbours might keep up if they were alone. */
  #isPromising(neighbourSpeed: number, webSpeed: number): boolean {
    // A web seed can take nearly all of a limited rate.
    if (this.#hasReachedLimit) return neighbourSpeed > 0;
    const isLong = this.#facts.bytesLeft() >= webSpeed * TRIAL_FROM_SECONDS;
    return neighbourSpeed >= webSpeed * (isLong ? PROMISING : 1);
  }

  #considerUsing(nowMs: number, period: Period): void {
    // Another source would add nothing.
    if (this.#hasReachedLimit) return;
    const { webSpeed, untilMs } = this.#spared!;
    if (speedOf(period.neighbourBytes, period) < webSpeed * KEEPING_UP) {
      this.#nextTrialMs = nowMs + this.#trialWait.next();
      this.#spared = undefined;
      return;
    }
    this.#trialWait.reset();
    if (nowMs < untilMs) return;
    this.#recheckWait.next();
    this.#spared = undefined;
  }

  /** Adds a period to the measurement. @returns the speed of the web seeds, once it is known */
  #measure(nowMs: number, period: Period): number | undefined {
    if (!this.#measurement && period.webBytes === 0) return undefined;
    const startMs = nowMs - period.ms;
    this.#measurement ??= {
      sinceMs: nowMs,
      web: new SpeedMeter(startMs),
      neighbours: new SpeedMeter(startMs),
      bestSpeed: 0,
      lastSpeed: 0,
    };
    const measurement = this.#measurement;
    const { web, neighbours, sinceMs } = measurement;
    web.add(nowMs, period.webBytes);
    neighbours.add(nowMs, period.neighbourBytes);
    const speed = speedOf(period.webBytes, period);
    const isGrowing = speed > measurement.lastSpeed * GROWTH;
    measurement.lastSpeed = speed;
    measurement.bestSpeed = Math.max(measurement.bestSpeed, web.bytesPerSecond(nowMs));
    const isEnough = web.total >= MEASURED_BYTES || nowMs - sinceMs >= MEASURED_MS;
    return isEnough && !isGrowing ? Math.max(measurement.bestSpeed, speed) : undefined;
  }

  #totals(nowMs: number): Period {
    return { ms: nowMs, webBytes: this.#facts.webBytes(), neighbourBytes: this.#facts.neighbourBytes() };
  }
}

function speedOf(bytes: number, { ms }: Period): number {
  return (bytes * 1_000) / ms;
}
