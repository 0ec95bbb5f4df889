import { DEFAULT_TIMING } from '../consensus/config.ts';
import type { MemberProblem } from '../replicated-log.ts';

/** A write of the log should take less. A spinning disk needs a tenth of this. */
const SLOW_WRITE_MS = 200;
/** The disk is slow when its writes have exceeded SLOW_WRITE_MS by this much in total. Faster writes reduce the total. */
const MAX_EXCESS_MS = 4_000;
/** A slow disk must be fast for this long before the problem ends. */
export const RECOVERY_MS = 30_000;
/** A disk that is known to be slow counts as hanging only after this time. Otherwise each write would begin and end that problem. */
const SLOW_DISK_OVERDUE_MS = 15_000;

/** Judges this instance's disk by the writes of the log. One stall does not make it slow, however long it lasts. */
export class DiskWatch {
  /** Between 0 and MAX_EXCESS_MS. */
  #excessMs = 0;
  #isSlow = false;
  /** When the last slow write ended that was one of many. */
  #slowAt = 0;
  #wasLastFast = true;

  /** Records a write that took `ms` with its sync. */
  wrote(ms: number, now: number): void {
    const excessMs = Math.min(ms, DEFAULT_TIMING.diskOverdueMs) - SLOW_WRITE_MS;
    this.#excessMs = Math.min(Math.max(this.#excessMs + excessMs, 0), MAX_EXCESS_MS);
    this.#wasLastFast = excessMs <= 0;
    if (this.#excessMs === MAX_EXCESS_MS) this.#isSlow = true;
    if (excessMs > 0 && this.#excessMs > MAX_EXCESS_MS / 2) this.#slowAt = now;
  }

  /** Returns the problems of the disk. @param writingMs the age of the write in progress */
  look(writingMs: number, now: number): MemberProblem[] {
    if (this.#isSlow && this.#wasLastFast && now >= this.#slowAt + RECOVERY_MS) {
      this.#isSlow = false;
      this.#excessMs = 0;
    }
    if (writingMs > (this.#isSlow ? SLOW_DISK_OVERDUE_MS : DEFAULT_TIMING.diskOverdueMs)) {
      return this.#isSlow ? ['disk-hangs', 'disk-slow'] : ['disk-hangs'];
    }
    return this.#isSlow ? ['disk-slow'] : [];
  }
}
