import type { Core } from '../consensus/core.ts';
import type { RemovalOutcome } from '../consensus/effects.ts';
import { isMember } from '../consensus/membership.ts';
import type { Refusal } from '../engine/log-messages.ts';
import type { MemberId } from '../replicated-log.ts';

/** After this long a request is reported as uncertain. The member may still be removed later. */
const PATIENCE_MS = 5_000;

interface Waiting {
  readonly member: MemberId;
  readonly until: number;
  readonly resolve: (refusal: Refusal | undefined) => void;
}

/** Requests to remove members that have no outcome yet. Bounded by time and by the clients that ask. */
export class Removals {
  /** Set until the core has accepted or refused the request. */
  #asking: Waiting | undefined;
  readonly #begun = new Set<Waiting>();

  /**
   * @param ask passes the request to the core, which calls `answered` before `ask` returns
   * @returns the reason for a refusal; undefined once the removal is committed
   */
  begin(member: MemberId, now: number, ask: () => void): Promise<Refusal | undefined> {
    return new Promise((resolve) => {
      this.#asking = { member, until: now + PATIENCE_MS, resolve };
      ask();
      this.#asking?.resolve({ code: 'UNCERTAIN', why: 'this instance stops' });
      this.#asking = undefined;
    });
  }

  answered(outcome: RemovalOutcome, master: MemberId | null): void {
    const asking = this.#asking;
    this.#asking = undefined;
    if (asking === undefined) return;
    if (outcome === 'begun') this.#begun.add(asking);
    else asking.resolve(refusal(outcome, master));
  }

  /** Settles requests with an outcome. Call it after each step. */
  look(core: Core, now: number): void {
    if (this.#begun.size === 0) return;
    const { membership, index } = core.membership;
    for (const waiting of this.#begun) {
      if (core.role === 'master' && !isMember(membership, waiting.member) && core.commitIndex >= index) {
        this.#end(waiting, undefined);
      } else if (core.role !== 'master' || now > waiting.until) {
        const why =
          core.role === 'master' ? 'the instances have not agreed yet' : 'mastership ended before it was done';
        this.#end(waiting, { code: 'UNCERTAIN', why });
      }
    }
  }

  stop(): void {
    for (const waiting of this.#begun) this.#end(waiting, { code: 'UNCERTAIN', why: 'this instance stops' });
  }

  #end(waiting: Waiting, outcome: Refusal | undefined): void {
    this.#begun.delete(waiting);
    waiting.resolve(outcome);
  }
}

function refusal(outcome: Exclude<RemovalOutcome, 'begun'>, master: MemberId | null): Refusal {
  switch (outcome) {
    case 'not-master':
      return { code: 'NOT_MASTER', master: master ?? undefined };
    case 'no-member':
      return { code: 'NO_MEMBER' };
    case 'alive':
      return { code: 'MEMBER_ALIVE' };
    case 'needed':
      return { code: 'MEMBER_NEEDED' };
  }
}
