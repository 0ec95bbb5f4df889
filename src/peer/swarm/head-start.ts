import type { Scope } from '../../runtime/scope.ts';

/**
 * The neighbours have this long to answer, and to send everything. Time in which this peer works on its own files does
 * not count.
 */
export const ANSWER_MS = 500;
export const HEAD_START_MS = 2_000;
/** More than this comes sooner from the whole swarm. */
export const SMALL_CHANGE_BYTES = 256 * 1024;
/** The time that other peers need to connect once they can find this one. */
const MEETING_MS = 1_000;
export const STEP_MS = 100;

/** The content, as its head start sees it. */
export interface HeadStartOwner {
  /** Returns whether it needs something from other peers now. */
  isWaiting(): boolean;
  /** Returns whether a neighbour has answered. */
  isAnswered(): boolean;
  receivedBytes(): number;
  /** Connects again to the neighbours that it is not connected to. */
  retry(): void;
  /** The content may be announced now. */
  ended(): void;
}

/**
 * Lets a new version come from the neighbours that have named it, before it is announced.
 *
 * All followers learn of a version in the same moment. If each announced it, each would connect to all others, several
 * times, for a change that is usually a few kilobytes. Instead, a small change takes the way that its news has taken.
 */
export class HeadStart {
  readonly #owner: HeadStartOwner;
  /** Open while it runs. */
  readonly #scope: Scope;
  #waitedMs = 0;
  #isAnswered = false;
  #endedMs = Number.POSITIVE_INFINITY;

  constructor(owner: HeadStartOwner, scope: Scope) {
    this.#owner = owner;
    this.#scope = scope.child();
    this.#scope.every(STEP_MS, () => this.#step());
  }

  get isRunning(): boolean {
    return !this.#scope.isClosed;
  }

  /** True while other peers may exist that could not connect yet. */
  get isMeeting(): boolean {
    return this.#scope.clock.now() < this.#endedMs + MEETING_MS;
  }

  /** Can be called twice. */
  end(): void {
    if (!this.isRunning) return;
    void this.#scope.close();
    this.#scope.logger.debug(`the head start of the neighbours ended after ${this.#waitedMs} ms of waiting`);
    this.#endedMs = this.#scope.clock.now();
    this.#owner.ended();
  }

  #step(): void {
    const owner = this.#owner;
    if (!owner.isWaiting()) return;
    this.#isAnswered ||= owner.isAnswered();
    this.#waitedMs += STEP_MS;
    const isLate = this.#waitedMs >= (this.#isAnswered ? HEAD_START_MS : ANSWER_MS);
    if (isLate || owner.receivedBytes() > SMALL_CHANGE_BYTES) this.end();
    // A neighbour passes on the news before it has begun its own download, and refuses us until then.
    else owner.retry();
  }
}
