import type { RemovalOutcome } from './effects.ts';
import { membershipEntry } from './entry.ts';
import type { MemberId } from './identity.ts';
import { changed, FIRST_LEVEL, isMember, type MembershipChange } from './membership.ts';
import { majority } from './quorum.ts';
import type { Replication } from './replication.ts';
import type { State } from './state.ts';

/**
 * The master's policy for changing the membership, one member at a time. It stores no plan: every step follows from the current
 * membership and from the members that are heard. So a new master continues where the last one stopped.
 *
 * - An instance that asks to join becomes a learner.
 * - The number of voters stays odd unless all are heard and two learners have caught up (1 -> 3 -> 5 -> 7), or a voter has been
 *   dead for replaceAfterMs and one learner has caught up to replace it.
 * - An even number is temporary. A dead voter is removed, which completes a replacement; otherwise a learner is promoted. If
 *   neither is possible for evenVotersMs, a voter is demoted.
 * - A learner that has been dead for replaceAfterMs is removed.
 * - When the programs of all members support a higher feature level, the cluster gets it. After that, an instance with an older
 *   program cannot join.
 * - A cluster below `State.leastLevel` gets that level before any other change, even if members are dead.
 * - An administrator can remove a silent member, which then counts as dead. With more than three voters it is removed even
 *   without a replacement, but only if the others can still form a majority.
 */
export class Reconfiguration {
  protected readonly state: State;
  private readonly replication: Replication;
  /** Instances that asked to join and are not members yet. At most limits.learners. */
  private readonly asking = new Set<MemberId>();
  /** Members that an administrator wants to remove. If one is heard again, it stays. */
  private readonly unwanted = new Set<MemberId>();
  /** Since when the number of voters has been even. */
  private evenSince: number | null = null;
  /** A change may follow at any moment, so `advance` should not wait for the next heartbeat. */
  isBusy = false;

  constructor(state: State, replication: Replication) {
    this.state = state;
    this.replication = replication;
  }

  start(): void {
    this.asking.clear();
    this.unwanted.clear();
    this.evenSince = null;
    this.isBusy = true;
  }

  /** An instance asks to join. It repeats that until it is a member, so requests beyond the limit are dropped. */
  onJoin(member: MemberId): void {
    const { current } = this.state.membership;
    const level = this.state.levels.get(member) ?? FIRST_LEVEL;
    if (isMember(current, member) || level < Math.max(current.level, this.state.leastLevel)) return;
    if (this.asking.size < this.state.limits.learners) this.asking.add(member);
    this.isBusy = true;
  }

  /** An administrator wants to remove the member. */
  remove(member: MemberId): RemovalOutcome {
    const { membership, timing } = this.state;
    if (!isMember(membership.current, member)) return 'no-member';
    if (member === this.state.self.member || this.silentFor(member) <= timing.livenessMs) return 'alive';
    const { voters, learners } = membership.current;
    const replaced = voters.length === LEAST_VOTERS && learners.some((id) => this.caughtUp(id));
    if (voters.includes(member) && voters.length <= LEAST_VOTERS && !replaced) return 'needed';
    if (voters.includes(member) && !this.canSpare(member)) return 'needed';
    this.unwanted.add(member);
    return 'begun';
  }

  /** Appends the next change, if there is one. @returns whether there was one */
  advance(): boolean {
    const { state } = this;
    if (state.membership.current.voters.length % 2 === 1) this.evenSince = null;
    else this.evenSince ??= state.now;
    if (this.changePending() || !this.committedInOwnTerm()) return false;
    const change = state.level < state.leastLevel ? this.raise() : (this.next() ?? this.raise());
    this.isBusy = change !== null;
    if (change === null) return false;
    const membership = changed(state.membership.current, change);
    const index = state.log.last + 1;
    state.log.append(membershipEntry(index, state.term, membership));
    state.membership.add(index, membership);
    // All of them ask again soon, but some may be too old now.
    if (change.change === 'raise') this.asking.clear();
    else this.asking.delete(change.member);
    for (const id of this.unwanted) if (!isMember(membership, id)) this.unwanted.delete(id);
    return true;
  }

  /** Rule 7: one change at a time. */
  protected changePending(): boolean {
    return this.state.membership.currentIndex > this.state.commit;
  }

  /**
   * Rule 7: before that, a change of an earlier master might still appear, and the quorums of both need not have a voter in
   * common.
   */
  protected committedInOwnTerm(): boolean {
    return this.state.log.termAt(this.state.commit) === this.state.term;
  }

  protected next(): MembershipChange | null {
    const { state } = this;
    const { voters, learners } = state.membership.current;
    for (const member of this.asking) {
      if (learners.length < state.limits.learners) return { change: 'add-learner', member };
    }
    const ready = learners.filter((id) => this.caughtUp(id));
    const goneVoters = voters.filter((id) => this.isGone(id));
    const dead = goneVoters.find((id) => this.unwanted.has(id)) ?? goneVoters.at(0);
    if (voters.length % 2 === 1) {
      // One of the learners may be the silent voter with a new disk.
      const allHeard = voters.every((id) => id === state.self.member || this.answers(id));
      const grow = allHeard && voters.length + 2 <= state.limits.voters && ready.length >= 2;
      const replace = dead !== undefined && ready.length >= 1;
      if (grow || replace) return { change: 'promote', member: ready[0] };
      if (dead !== undefined && this.unwanted.has(dead) && voters.length > LEAST_VOTERS) {
        return { change: 'remove', member: dead };
      }
    } else {
      if (dead !== undefined) return { change: 'remove', member: dead };
      if (ready.length > 0 && voters.length < state.limits.voters) return { change: 'promote', member: ready[0] };
      if (this.evenSince !== null && state.now > this.evenSince + state.timing.evenVotersMs) {
        return { change: 'demote', member: this.furthestBehind() };
      }
    }
    const gone = learners.find((id) => this.isGone(id));
    return gone === undefined ? null : { change: 'remove', member: gone };
  }

  /**
   * Raises the level as far as all members support it. A member that is not connected counts as `leastLevel`. If it returns with less,
   * it cannot store this entry, and so it is never elected after the commit.
   */
  private raise(): MembershipChange | null {
    const { membership, levels, leastLevel } = this.state;
    const { voters, learners, level } = membership.current;
    const common = Math.min(...[...voters, ...learners].map((id) => levels.get(id) ?? leastLevel));
    return common > level && common >= leastLevel ? { change: 'raise', level: common } : null;
  }

  private isGone(member: MemberId): boolean {
    const { membership, timing } = this.state;
    // With too few voters to spare one, the removal of a voter waits.
    const { voters } = membership.current;
    const isNeeded = voters.includes(member) && voters.length < LEAST_VOTERS;
    const atOnce = this.unwanted.has(member) && !isNeeded && this.canSpare(member);
    return this.silentFor(member) > (atOnce ? timing.livenessMs : timing.replaceAfterMs);
  }

  /**
   * Whether the other reachable members are a majority of those that would remain. Otherwise the removal could never be
   * committed.
   */
  private canSpare(voter: MemberId): boolean {
    const { membership, self, timing } = this.state;
    const left = membership.current.voters.filter((id) => id !== voter);
    const heard = left.filter((id) => id === self.member || this.silentFor(id) <= timing.electionMinMs);
    return heard.length >= majority(left.length);
  }

  /**
   * The voter with the shortest log. If the one with the longest log were demoted and the master died, no member could be
   * elected: the others have shorter logs, and a learner does not campaign.
   */
  private furthestBehind(): MemberId {
    const matchOf = (id: MemberId) => this.replication.progress.get(id)?.match ?? 0;
    const others = this.state.membership.current.voters.filter((id) => id !== this.state.self.member);
    return others.reduce((behind, id) => (matchOf(id) <= matchOf(behind) ? id : behind));
  }

  /** A new master counts silence from its election, so the member must also have acknowledged something. */
  private answers(member: MemberId): boolean {
    const match = this.replication.progress.get(member)?.match ?? 0;
    return match > 0 && this.silentFor(member) <= this.state.timing.livenessMs;
  }

  private caughtUp(member: MemberId): boolean {
    const progress = this.replication.progress.get(member);
    return (
      progress !== undefined &&
      progress.state === 'replicate' &&
      this.silentFor(member) < this.state.timing.electionMinMs &&
      progress.match + this.state.limits.caughtUpEntries >= this.state.log.last
    );
  }

  private silentFor(member: MemberId): number {
    const progress = this.replication.progress.get(member);
    return progress === undefined ? 0 : this.state.now - progress.heardAt;
  }
}

/** This many voters tolerate the loss of one. With fewer, keep even a dead one, since it may return. */
const LEAST_VOTERS = 3;
