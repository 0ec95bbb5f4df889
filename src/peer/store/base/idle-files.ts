import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import type { Timer } from '../../../runtime/clock.ts';
import type { Scope } from '../../../runtime/scope.ts';

/** The files of a content are closed when it was not used for between one and two times this long. */
export const IDLE_MS = 2_000;
/**
 * If this many contents are used within that time, those before them count as idle sooner. It exceeds the number of
 * connections.
 */
export const MAX_RECENT = boundByDescriptors(320, 1 / 8);

/** Finds the contents whose files are no longer used, so that they can be closed. Has no timer while all are closed. */
export class IdleFiles {
  readonly #scope: Scope;
  readonly #onIdle: (sha1: string) => void;
  /** Contents that were used in this period, and those that were last used in the one before. */
  #recent = new Set<string>();
  #earlier = new Set<string>();
  #timer: Timer | undefined;

  constructor(scope: Scope, onIdle: (sha1: string) => void) {
    this.#scope = scope;
    this.#onIdle = onIdle;
  }

  /** Call this for each use that may open a file. */
  used(sha1: string): void {
    if (this.#recent.has(sha1) || this.#scope.isClosed) return;
    this.#earlier.delete(sha1);
    if (this.#recent.size >= MAX_RECENT) this.#endPeriod();
    this.#recent.add(sha1);
    this.#timer ??= this.#scope.every(IDLE_MS, () => this.#endPeriod()).unref();
  }

  #endPeriod(): void {
    const idle = this.#earlier;
    this.#earlier = this.#recent;
    this.#recent = new Set();
    for (const sha1 of idle) this.#onIdle(sha1);
    if (this.#earlier.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
