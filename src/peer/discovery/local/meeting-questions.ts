import type { Scope } from '../../../runtime/scope.ts';
import { Allowance } from './allowance.ts';
import type { MetPeers } from './met-peers.ts';
import { MAX_HASHES } from './neighbour-messages.ts';
import { isComplete, type OwnContent } from './own-contents.ts';

/** Contents that are added within this time share a question. The first one does not wait. */
export const GATHER_MS = 50;
/**
 * A new download that nobody has answered for asks again after each of these times, because multicast is easily lost.
 */
export const REPEAT_AFTER_MS = [250, 250, 250, 250, 500, 500, 1_000];
/**
 * Questions for which no user waits: for complete contents, and for downloads that have been without peers for a while.
 */
export const SLOW_QUESTIONS = { burst: 10, perSecond: 0.2 };
/** The same question of another peer stands for ours for this time (RFC 6762, section 7.3). */
const DUPLICATE_MS = 5_000;
/** A download leaves out only this many questions in a row, because holders may ignore the other asker. */
const MAX_LEFT_OUT = 3;

/** A download that has begun to ask. */
interface Asking {
  readonly sinceMs: number;
  /** When another peer asked the same, if that was after our last turn. */
  askedByOtherMs: number | undefined;
  /** Whether another asker has got an answer since our last turn. That opens no firewall for us. */
  isAnswerable: boolean;
  /** Turns in a row without a question. */
  leftOut: number;
}

type Ask = (some: readonly OwnContent[], isRepeat: boolean) => void;

/** Decides when a peer names its contents to the network. */
export class MeetingQuestions {
  readonly #ask: Ask;
  readonly #met: MetPeers;
  readonly #asking = new Map<OwnContent, Asking>();
  /** What a user waits for, each with the number of questions so far. */
  readonly #urgent = new Map<OwnContent, number>();
  readonly #hungry = new Set<OwnContent>();
  readonly #complete = new Set<OwnContent>();
  readonly #scope: Scope;
  readonly #slowQuestions: Allowance;
  #isGathering = false;
  #isWaitingForAllowance = false;

  constructor(ask: Ask, met: MetPeers, scope: Scope) {
    this.#ask = ask;
    this.#met = met;
    this.#scope = scope;
    this.#slowQuestions = new Allowance(SLOW_QUESTIONS, scope.clock);
  }

  /** Names a content: immediately if it is incomplete, and otherwise when there is room. */
  begin(own: OwnContent): void {
    if (isComplete(own)) this.#complete.add(own);
    else {
      const sinceMs = this.#scope.clock.now();
      this.#asking.set(own, { sinceMs, askedByOtherMs: undefined, isAnswerable: false, leftOut: 0 });
      this.#urgent.set(own, 0);
    }
    this.#send();
  }

  /** Returns the milliseconds since a download began to ask; undefined if it has not. */
  ageOf(own: OwnContent): number | undefined {
    const asking = this.#asking.get(own);
    return asking && this.#scope.clock.now() - asking.sinceMs;
  }

  repeat(own: OwnContent): void {
    if (this.#takeTurn(own)) this.#hungry.add(own);
    this.#send();
  }

  /** Another peer wants the content too. */
  otherAsked(own: OwnContent): void {
    const asking = this.#asking.get(own);
    if (asking) asking.askedByOtherMs = this.#scope.clock.now();
  }

  /** A peer that this one has not met answers others. */
  otherAnswered(own: OwnContent): void {
    const asking = this.#asking.get(own);
    if (!asking) return;
    asking.isAnswerable = true;
    if (asking.leftOut > 0) this.repeat(own);
  }

  end(own: OwnContent): void {
    for (const each of [this.#asking, this.#urgent, this.#hungry, this.#complete]) each.delete(own);
  }

  /** A further question is due. @returns false if it is left out, because another peer has just asked without an answer */
  #takeTurn(own: OwnContent): boolean {
    const asking = this.#asking.get(own);
    if (!asking) return false;
    const { askedByOtherMs, isAnswerable, leftOut } = asking;
    const isDuplicate = askedByOtherMs !== undefined && this.#scope.clock.now() - askedByOtherMs < DUPLICATE_MS;
    const isLeftOut = isDuplicate && !isAnswerable && leftOut < MAX_LEFT_OUT;
    asking.askedByOtherMs = undefined;
    asking.isAnswerable = false;
    asking.leftOut = isLeftOut ? leftOut + 1 : 0;
    return !isLeftOut;
  }

  #send(): void {
    if (this.#isGathering || this.#scope.isClosed) return;
    if (!this.#askUrgently() && !this.#askSlowly()) return;
    this.#isGathering = true;
    this.#after(GATHER_MS, () => {
      this.#isGathering = false;
      this.#send();
    });
  }

  #askUrgently(): boolean {
    const some = [...this.#urgent.entries().take(MAX_HASHES)];
    if (some.length === 0) return false;
    for (const [own] of some) this.#urgent.delete(own);
    const needed = some.flatMap(([own, count]) => (count === 0 || this.#takeTurn(own) ? own : []));
    this.#ask(needed, false);
    for (const [count, alike] of Map.groupBy(some, ([, count]) => count)) {
      if (count >= REPEAT_AFTER_MS.length) continue;
      this.#after(REPEAT_AFTER_MS[count], () => {
        for (const [own] of alike)
          if (this.#asking.has(own) && !this.#met.hasAny(own)) this.#urgent.set(own, count + 1);
        this.#send();
      });
    }
    return true;
  }

  #askSlowly(): boolean {
    const queue = this.#hungry.size > 0 ? this.#hungry : this.#complete;
    if (queue.size === 0 || this.#isWaitingForAllowance) return false;
    if (!this.#slowQuestions.take()) {
      this.#isWaitingForAllowance = true;
      this.#after(this.#slowQuestions.waitMs, () => {
        this.#isWaitingForAllowance = false;
        this.#send();
      });
      return false;
    }
    // A download that knows nobody needs an answer even from those that have answered before.
    const isRepeat = (own: OwnContent) => queue === this.#hungry && this.#met.hasAny(own);
    const [first] = queue;
    const some = [
      ...queue
        .values()
        .filter((own) => isRepeat(own) === isRepeat(first))
        .take(MAX_HASHES),
    ];
    for (const own of some) queue.delete(own);
    this.#ask(some, isRepeat(first));
    return true;
  }

  #after(ms: number, then: () => void): void {
    this.#scope.after(ms, then).unref();
  }
}
