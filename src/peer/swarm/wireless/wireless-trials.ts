// Decides whether the Wi-Fi channel has room for data from wireless peers. A machine cannot see that from its wired
// sources alone: a full channel and a slow sender look alike. So it requests small batches from wireless neighbours,
// and compares. On a full channel, a batch gets at most the share that a wired source gets, because both share the
// channel.

import { SHORT_REQUEST_BYTES } from '../exchange/request-budget.ts';
import { SpeedMeter } from '../exchange/speed-meter.ts';

/** A batch is quick if it arrives this many times as fast as the data from all wired sources. */
const QUICK_FACTOR = 1.3;
/**
 * While the channel is free, the batches of the whole room fill it. That is fine unless the wired sources did better.
 */
const STILL_QUICK_FACTOR = 1;
/** Even on a free channel, a batch needs this long for its round trip. */
const ROUND_TRIP_MS = 10;
/** A batch has as many bytes as the download receives in this time. */
const BATCH_MS = 100;
/** The wired sources are measured for this long before the first batch. */
const FIRST_WAIT_MS = 500;
/** The channel is free from this score on. Each further point allows another batch at the same time. */
const FREE_SCORE = 2;
const MOST_SCORE = 5;
/** After a slow batch, the wired sources deliver this many times its bytes before the next; twice as many each time. */
const FIRST_PAUSE = 4;
const LONGEST_PAUSE = 64;
const LONGEST_PAUSE_MS = 20_000;
/** A pause ends early if the wired sources fall to this share of their speed. */
const SLOWED_SHARE = 0.5;

/** A quick batch adds a point to a score, and a slow one takes one away. The caller passes the time. */
export class WirelessTrials {
  readonly #wiredMeter: SpeedMeter;
  #score = 0;
  #pause = FIRST_PAUSE;
  #dueMs: number;
  /** The speed of the wired sources at the last verdict while they were kept busy. */
  #judgedSpeed = 0;

  /** @param nowMs when the wired sources begin to deliver */
  constructor(nowMs: number) {
    this.#wiredMeter = new SpeedMeter(nowMs);
    this.#dueMs = nowMs + FIRST_WAIT_MS;
  }

  /** True while wireless neighbours are clearly faster than the wired sources. */
  get isFree(): boolean {
    return this.#score >= FREE_SCORE;
  }

  /** True from a slow batch until the next trial is due. */
  isFull(nowMs: number): boolean {
    return this.#pause > FIRST_PAUSE && this.mostBatches(nowMs) === 0;
  }

  wiredArrived(nowMs: number, bytes: number): void {
    this.#wiredMeter.add(nowMs, bytes);
  }

  /** Returns how many batches may be under way. */
  mostBatches(nowMs: number): number {
    if (this.#score > 0) return Math.max(1, this.#score - FREE_SCORE + 1);
    const hasSlowed = this.#wiredMeter.bytesPerSecond(nowMs) < this.#judgedSpeed * SLOWED_SHARE;
    return Number(nowMs >= this.#dueMs || hasSlowed);
  }

  /** @param bytesPerSecond from all sources */
  batchBytes(bytesPerSecond: number): number {
    return Math.max(SHORT_REQUEST_BYTES, (bytesPerSecond * BATCH_MS) / 1000);
  }

  /** Returns how long a quick batch of this size may take. */
  quickMs(nowMs: number, bytes: number): number {
    const wiredMs = (bytes * 1000) / this.#wiredSpeed(nowMs);
    return Math.min(LONGEST_PAUSE_MS, ROUND_TRIP_MS + wiredMs / (this.isFree ? STILL_QUICK_FACTOR : QUICK_FACTOR));
  }

  wasQuick(nowMs: number): void {
    if (!this.isFree) this.#judgedSpeed = this.#wiredMeter.bytesPerSecond(nowMs);
    this.#score = Math.min(MOST_SCORE, this.#score + 1);
    if (this.isFree) this.#pause = FIRST_PAUSE;
  }

  wasSlow(nowMs: number, bytes: number): void {
    if (!this.isFree) this.#judgedSpeed = this.#wiredMeter.bytesPerSecond(nowMs);
    this.#score = Math.max(0, this.#score - 1);
    if (this.#score > 0) return;
    const pauseMs = (this.#pause * bytes * 1000) / this.#judgedSpeed;
    this.#dueMs = nowMs + Math.min(LONGEST_PAUSE_MS, pauseMs);
    this.#pause = Math.min(LONGEST_PAUSE, 2 * this.#pause);
  }

  /** While the channel is free, a seeder sends only what it assigns. That says nothing about what it could send. */
  #wiredSpeed(nowMs: number): number {
    return Math.max(this.#wiredMeter.bytesPerSecond(nowMs), this.isFree ? this.#judgedSpeed : 0);
  }
}
