import type { MemberId } from './identity.ts';
import { reachedByMajority } from './quorum.ts';
import type { State } from './state.ts';

/**
 * Allows the master to answer without asking other members (rule 10).
 *
 * By acknowledging a message, a member promises not to elect another master for electionMinMs. The master counts from when it
 * *sent* the message, which is earlier, and only for leaseMs, which is shorter by more than two clocks can drift apart. So while
 * a quorum's acknowledgements are that recent, there is no other master: every other quorum shares a voter with this one.
 */
export class Lease {
  protected readonly state: State;
  /** The send time of the newest message that each member has acknowledged in this term, moved by its credit (see `Pace`). */
  private readonly sentAt = new Map<MemberId, number>();
  /** The master's first entry of its term. Until it is applied, the tables may lack older acknowledged entries. */
  private firstIndex = 0;
  /** The master has ordered a handover. It cannot take that back in this term, since the order may arrive at any time. */
  private relinquished = false;

  constructor(state: State) {
    this.state = state;
  }

  start(firstIndex: number): void {
    this.sentAt.clear();
    this.firstIndex = firstIndex;
    this.relinquished = false;
  }

  /**
   * `member` has acknowledged, in this term, a message that was sent at `stamp`. Old and repeated acknowledgements have no
   * effect.
   */
  acknowledged(member: MemberId, stamp: number): void {
    const known = this.sentAt.get(member);
    if (known === undefined || stamp > known) this.sentAt.set(member, stamp);
  }

  relinquish(): void {
    this.relinquished = true;
  }

  /**
   * Until when this member may answer, by its monotonic clock. `-Infinity` if not at all. `Infinity` if it is the only voter:
   * no other member can be elected before its own log contains another voter, and then the result changes.
   */
  until(now: number): number {
    const { state } = this;
    if (state.role !== 'master' || this.relinquished || state.applied < this.firstIndex)
      return Number.NEGATIVE_INFINITY;
    if (state.level < state.leastLevel) return Number.NEGATIVE_INFINITY;
    const voters = state.membership.counted();
    if (voters.length === 1 && voters[0] === state.self.member) return Number.POSITIVE_INFINITY;
    const times = voters.map((id) =>
      id === state.self.member ? now : (this.sentAt.get(id) ?? Number.NEGATIVE_INFINITY),
    );
    return reachedByMajority(times) + state.timing.leaseMs;
  }

  /** Check this for every answer, with the current time, since the event loop may have stalled after the last event. */
  mayAnswer(now: number): boolean {
    return now < this.until(now);
  }
}
