import type { Clock } from '../../runtime/clock.ts';
import type { ContentStatus, Stall } from './peer-control.ts';
import { timedOut } from './peer-error.ts';

/** Resolves with the reason if a content has made no progress for this long. */
export type StallAfter = (sha1: string, ms: number) => Promise<Pick<Stall, 'code' | 'message'> | undefined>;

/** Ends the wait for a download that makes no progress. Time before the wait does not count. */
export class ProgressTimeout {
  readonly #timeoutMs: number;
  readonly #stallAfter: StallAfter;
  readonly #clock: Clock;
  #mark: string | undefined;
  #markedAtMs = 0;

  constructor(timeoutMs: number, stallAfter: StallAfter, clock: Clock) {
    this.#timeoutMs = timeoutMs;
    this.#stallAfter = stallAfter;
    this.#clock = clock;
  }

  /** Call this with each status. @throws {PeerError} TIMED_OUT */
  async check(content: ContentStatus): Promise<void> {
    const { sha1, name, bytesDone } = content;
    const mark = `${sha1} ${bytesDone} ${isPausedByUser(content)}`;
    if (mark !== this.#mark) this.#markedAtMs = this.#clock.now();
    this.#mark = mark;
    if (this.#clock.now() - this.#markedAtMs < this.#timeoutMs) return;
    const reason = await this.#reasonOf(content);
    if (reason !== undefined) throw timedOut(name ?? sha1, this.#timeoutMs, reason);
  }

  async #reasonOf(content: ContentStatus): Promise<string | undefined> {
    const { sha1, state, reason, following } = content;
    if (state === 'paused') return reason ?? 'it is paused';
    if (state === 'seeding') return following?.state === 'waiting' ? following.problem?.message : undefined;
    // Only the peer sees progress that completes no piece.
    const stall = await this.#stallAfter(sha1, this.#timeoutMs);
    return stall && isUncountedWork(stall) ? undefined : stall?.message;
  }
}

/** No counter shows this work, and it may take long. After a timeout, each new attempt would fail at the same point. */
export function isUncountedWork({ code }: Pick<Stall, 'code'>): boolean {
  return code === 'PREPARING' || code === 'FINISHING';
}

function isPausedByUser({ state, reason }: ContentStatus): boolean {
  return state === 'paused' && reason === null;
}
