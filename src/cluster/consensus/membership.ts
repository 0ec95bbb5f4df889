import type { MemberId } from './identity.ts';
import { invariant } from './invariant.ts';

/**
 * The members of the cluster. Voters elect and acknowledge; learners only receive (rule 8). Both lists are sorted and have no
 * member in common, so the same membership has the same arrays everywhere.
 */
export interface Membership {
  readonly voters: readonly MemberId[];
  readonly learners: readonly MemberId[];
  /** The cluster's feature level. Only a program that supports it can store it, and it never falls. */
  readonly level: number;
}

/** The feature level with which every cluster is founded. All founders must write the same, whatever their programs support. */
export const FIRST_LEVEL = 1;

/** The membership of an instance that has joined but not received the log yet. */
export const NO_MEMBERS: Membership = { voters: [], learners: [], level: FIRST_LEVEL };

/** A change of one member (Raft thesis §4.1), so majorities before and after it always share a voter. Or a higher level. */
export type MembershipChange =
  | { readonly change: 'raise'; readonly level: number }
  | { readonly change: 'add-learner'; readonly member: MemberId }
  | { readonly change: 'promote'; readonly member: MemberId }
  | { readonly change: 'demote'; readonly member: MemberId }
  | { readonly change: 'remove'; readonly member: MemberId };

export function membershipOf(
  voters: readonly MemberId[],
  learners: readonly MemberId[] = [],
  level = FIRST_LEVEL,
): Membership {
  return { voters: [...voters].sort(), learners: [...learners].sort(), level };
}

export function isVoter(membership: Membership, member: MemberId): boolean {
  return membership.voters.includes(member);
}

export function isMember(membership: Membership, member: MemberId): boolean {
  return membership.voters.includes(member) || membership.learners.includes(member);
}

/** Returns the membership after a change. A change without effect, or one that leaves no voter, is a programming error. */
export function changed(membership: Membership, step: MembershipChange): Membership {
  const { voters, learners, level } = membership;
  if (step.change === 'raise') {
    invariant(step.level > level, `level ${step.level} is not above ${level}`);
    return { ...membership, level: step.level };
  }
  const { member } = step;
  const without = (list: readonly MemberId[]) => list.filter((id) => id !== member);
  switch (step.change) {
    case 'add-learner':
      invariant(!isMember(membership, member), `${member} is a member already`);
      return membershipOf(voters, [...learners, member], level);
    case 'promote':
      invariant(learners.includes(member), `${member} is not a learner and cannot be promoted`);
      return membershipOf([...voters, member], without(learners), level);
    case 'demote':
      invariant(voters.includes(member) && voters.length > 1, `${member} cannot be demoted`);
      return membershipOf(without(voters), [...learners, member], level);
    case 'remove':
      invariant(isMember(membership, member), `${member} is not a member`);
      invariant(without(voters).length > 0, 'the last voter cannot be removed');
      return membershipOf(without(voters), without(learners), level);
  }
}

interface Step {
  /** The membership holds from this log index on. */
  readonly index: number;
  readonly membership: Membership;
}

/**
 * All memberships of the untrimmed log, oldest first. A membership holds as soon as its entry is *appended* (thesis §4.1), so a
 * truncation must be able to return to the previous one.
 */
export class MembershipHistory {
  /** Never empty. Indexes increase. The first one is the membership of the log's base. */
  private steps: Step[];

  constructor(baseIndex: number, membership: Membership) {
    this.steps = [{ index: baseIndex, membership }];
  }

  /** The current membership: the newest in the log, committed or not. */
  get current(): Membership {
    return this.steps[this.steps.length - 1].membership;
  }

  /** The index of the current membership's entry. */
  get currentIndex(): number {
    return this.steps[this.steps.length - 1].index;
  }

  /** Members whose acknowledgements, votes and contacts count: the voters, never a learner (rule 8). */
  counted(): readonly MemberId[] {
    return this.current.voters;
  }

  /** The membership that held at `index`. */
  at(index: number): Membership {
    for (let i = this.steps.length - 1; i > 0; i--) {
      if (this.steps[i].index <= index) return this.steps[i].membership;
    }
    return this.steps[0].membership;
  }

  add(index: number, membership: Membership): void {
    invariant(index > this.currentIndex, `membership at ${index} does not follow ${this.currentIndex}`);
    this.steps.push({ index, membership });
  }

  /** The entries from `index` on were removed. */
  truncate(index: number): void {
    while (this.steps.length > 1 && this.currentIndex >= index) this.steps.pop();
  }

  /** The log now starts after `index`. */
  trim(index: number): void {
    let drop = 0;
    while (drop + 1 < this.steps.length && this.steps[drop + 1].index <= index) drop++;
    if (drop > 0) this.steps.splice(0, drop);
  }

  /** A snapshot replaced the log up to and including `index`. `keepLater`: the log kept later entries. */
  reset(index: number, membership: Membership, keepLater: boolean): void {
    const later = keepLater ? this.steps.filter((step) => step.index > index) : [];
    this.steps = [{ index, membership }, ...later];
  }
}
