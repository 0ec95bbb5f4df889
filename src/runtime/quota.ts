import type { Clock } from './clock.ts';
import { SYSTEM_CLOCK } from './clock.ts';

export interface QuotaLimits {
  readonly total: number;
  /** The part of the total that one source may take. Default: all. */
  readonly perSource?: number;
  /** The counts start again after this time. Default: never. */
  readonly periodMs?: number;
}

/** Limits how often strangers can cause something, so that one of them cannot use up what all share. */
export class Quota {
  readonly #limits: QuotaLimits;
  readonly #clock: Clock;
  /** There are never more entries than the total allows. */
  readonly #counts = new Map<string, number>();
  #total = 0;
  #endsAtMs = Number.NEGATIVE_INFINITY;

  constructor(limits: QuotaLimits, clock: Clock = SYSTEM_CLOCK) {
    this.#clock = clock;
    this.#limits = limits;
  }

  /** Returns whether there is room for one more, and counts it. */
  take(source = ''): boolean {
    const { total, perSource = total, periodMs = Number.POSITIVE_INFINITY } = this.#limits;
    const nowMs = this.#clock.now();
    if (nowMs >= this.#endsAtMs) {
      this.#endsAtMs = nowMs + periodMs;
      this.#total = 0;
      this.#counts.clear();
    }
    const count = this.#counts.get(source) ?? 0;
    if (this.#total >= total || count >= perSource) return false;
    this.#total++;
    this.#counts.set(source, count + 1);
    return true;
  }
}
