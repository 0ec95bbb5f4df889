import type { Admission } from './admission.ts';
import type { MemberId } from './identity.ts';
import type { State } from './state.ts';

/**
 * The commit rule `all` (rule 12): the master holds back what a majority has stored until every living voter has it too. That only delays
 * commits, so the other rules do not depend on it, and members need not agree on it.
 *
 * A voter is left out if it is proven dead, is silent for `leaveOutMs`, or still lacks an entry that long after a majority had it. That
 * includes the master's own disk.
 *
 * Under load, a voter that nobody waits for may always be a little behind. So it returns in two steps: the master waits for it again once
 * it keeps up, and reports that once it has all committed entries.
 */
export class AllReady {
  protected readonly state: State;
  private readonly admission: Admission;
  private readonly voters = new Map<MemberId, Voter>();
  /** The voters that may lack committed entries. Each change creates a new array. */
  leftOut: readonly MemberId[] = [];

  constructor(state: State, admission: Admission) {
    this.state = state;
    this.admission = admission;
  }

  /** This member became master. */
  start(): void {
    this.voters.clear();
    this.leftOut = [];
  }

  /**
   * Returns the last entry that may be committed. Call it at the master after each event.
   * @param majorityHas the last entry on the disks of a majority
   * @param matchOf returns the last entry on the disk of a voter
   */
  limit(majorityHas: number, matchOf: (voter: MemberId) => number): number {
    const counted = this.state.membership.counted();
    for (const id of this.voters.keys()) if (!counted.includes(id)) this.voters.delete(id);
    let limit = majorityHas;
    const leftOut: MemberId[] = [];
    for (const id of counted) {
      const match = matchOf(id);
      const standing = this.judge(id, match, majorityHas);
      if (standing !== 'left-out') limit = Math.min(limit, match);
      if (standing !== 'awaited') leftOut.push(id);
    }
    if (leftOut.join() !== this.leftOut.join()) this.leftOut = leftOut;
    return limit;
  }

  protected get patienceMs(): number {
    return this.state.timing.leaveOutMs + this.state.timing.graceMs;
  }

  private judge(id: MemberId, match: number, majorityHas: number): Standing {
    const { now, self, commit, awakeSince, timing } = this.state;
    const voter = this.voters.get(id) ?? { standing: 'awaited', target: 0, targetAt: now };
    this.voters.set(id, voter);
    const hasTarget = match >= voter.target;
    const keepsUp = match >= majorityHas || (hasTarget && now - voter.targetAt <= timing.leaveOutMs / 2);
    if (hasTarget) {
      voter.target = majorityHas;
      voter.targetAt = now;
    }
    const heardAt = id === self.member ? now : this.admission.heardAt(id);
    const awaitedSince = Math.min(heardAt, voter.targetAt);
    if (id !== self.member && this.admission.isDead(id)) voter.standing = 'left-out';
    else if (now - awaitedSince > this.patienceMs) {
      // After a stall of the master, the voter's replies may not have been read yet.
      if (now - awakeSince > this.patienceMs) voter.standing = 'left-out';
    } else if (voter.standing === 'left-out' && keepsUp) voter.standing = 'returning';
    if (voter.standing === 'returning' && match >= commit) voter.standing = 'awaited';
    return voter.standing;
  }
}

type Standing = 'awaited' | 'left-out' | 'returning';

interface Voter {
  standing: Standing;
  /** The last entry that a majority had at `targetAt`. It moves on when the voter has it too. */
  target: number;
  targetAt: number;
}
