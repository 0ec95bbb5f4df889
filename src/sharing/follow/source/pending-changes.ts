// Records when each path with unpublished changes has changed. All times are on the monotonic clock.

import type { Clock } from '../../../runtime/clock.ts';
import { EVERYTHING } from '../change-events.ts';
import type { WatchPace } from './watch-pace.ts';

/** Beyond this, the oldest paths are merged into EVERYTHING. */
const MAX_PATHS = 1_000;

export interface Period {
  readonly firstMs: number;
  readonly lastMs: number;
}

export class PendingChanges {
  /** The files that were busy at the last check. The others do not wait for them to become quiet. */
  busy: ReadonlySet<string> = new Set();
  readonly #pace: WatchPace;
  readonly #clock: Clock;
  /** Ordered by the last change, oldest first. */
  readonly #byPath = new Map<string, Period>();

  constructor(pace: WatchPace, clock: Clock) {
    this.#clock = clock;
    this.#pace = pace;
  }

  /** The paths that have changed again and again, up to now. */
  get restless(): string[] {
    const { busyMs, longestQuietMs } = this.#pace;
    const isRestless = ({ firstMs, lastMs }: Period) =>
      lastMs - firstMs > busyMs && this.#clock.now() - lastMs < longestQuietMs;
    return [...this.#byPath]
      .filter(([path, period]) => path !== EVERYTHING && isRestless(period))
      .map(([path]) => path);
  }

  /** The changes of all paths that are neither busy nor restless; undefined if there are none. */
  get others(): Period | undefined {
    const apart = this.busy.union(new Set(this.restless));
    const periods = [...this.#byPath].filter(([path]) => !apart.has(path)).map(([, period]) => period);
    return periods.length > 0 ? periods.reduce(joined) : undefined;
  }

  /** The time until these others count as quiet; 0 or less if they do. */
  get quietInMs(): number {
    const { others } = this;
    if (!others) return 0;
    const { quietMs, longestQuietMs } = this.#pace;
    return others.lastMs + Math.min(longestQuietMs, quietMs + (others.lastMs - others.firstMs) / 2) - this.#clock.now();
  }

  /** Returns when the changes of a path began, which is now if none are known. */
  sinceMs(path: string): number {
    if (!this.#byPath.has(path)) this.note(path);
    return this.#byPath.get(path)!.firstMs;
  }

  note(path: string, period: Period = { firstMs: this.#clock.now(), lastMs: this.#clock.now() }): void {
    const before = this.#byPath.get(path) ?? period;
    this.#byPath.delete(path);
    this.#byPath.set(path, joined(before, period));
    if (this.#byPath.size <= MAX_PATHS) return;
    const [oldest, itsPeriod] = this.#byPath.entries().find(([each]) => each !== EVERYTHING)!;
    this.#byPath.delete(oldest);
    this.note(EVERYTHING, itsPeriod);
  }

  /** Forgets the changes from before a scan that began at this time, except those of busy files. */
  forget(scannedMs: number): void {
    for (const [path, { lastMs }] of this.#byPath)
      if (lastMs < scannedMs && !this.busy.has(path)) this.#byPath.delete(path);
  }
}

function joined(one: Period, other: Period): Period {
  return { firstMs: Math.min(one.firstMs, other.firstMs), lastMs: Math.max(one.lastMs, other.lastMs) };
}
