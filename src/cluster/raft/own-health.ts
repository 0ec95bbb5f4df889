import type { Core } from '../consensus/core.ts';
import { ServingWatch } from '../engine/serving-watch.ts';
import type { MemberProblem } from '../replicated-log.ts';
import { DiskWatch } from './disk-watch.ts';

/** Detects problems of this instance, except failures that end it. */
export class OwnHealth {
  readonly disk = new DiskWatch();
  readonly #serving: ServingWatch;
  readonly #onServing: (serves: boolean) => void;
  #serves = true;
  #olderDataAt = Number.NEGATIVE_INFINITY;

  /** @param onServing called when the thread that answers clients stalls, and when it runs again */
  constructor(now: number, onServing: (serves: boolean) => void) {
    this.#serving = new ServingWatch(now);
    this.#onServing = onServing;
  }

  /** Records that the data folder lacked changes that this member had acknowledged. */
  foundOlderData(now: number): void {
    this.#olderDataAt = now;
  }

  /**
   * Returns the current problems. Call it in each round of chores.
   * @param beats see `SharedLogNumbers`
   */
  look(core: Core, beats: bigint, now: number): MemberProblem[] {
    const serves = this.#serving.look(beats, now);
    if (serves !== this.#serves) {
      this.#serves = serves;
      this.#onServing(serves);
    }
    const found = this.disk.look(core.writingMs(now), now);
    if (!serves) found.push('not-serving');
    if (now < this.#olderDataAt + SHOW_OLDER_DATA_MS) found.push('older-data');
    return found;
  }
}

/** The problem itself is over within seconds, but the operator should have time to notice it. */
const SHOW_OLDER_DATA_MS = 3_600_000;
