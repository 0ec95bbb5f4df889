import type { Admission } from './admission.ts';
import { Backlog } from './backlog.ts';
import type { MemberId } from './identity.ts';
import { majority } from './quorum.ts';
import type { State } from './state.ts';
import { type FailureCause, FORGIVE_MS, type UnsteadyVoter, VoterRecord } from './voter-record.ts';

/**
 * The commit rule `all` (rule 12): the master holds back what a majority has stored until every living voter has it too. That only delays
 * commits, so the other rules do not depend on it, and members need not agree on it.
 *
 * A voter is left out if it is proven dead, is silent for `leaveOutMs`, or still lacks an entry that long after a majority had it. That
 * includes the master's own disk. Shorter delays add up, because a client may wait for two commits in a row. So a voter is also left out
 * if it keeps storing entries more than `lateMs` after a majority. A disk is only slow in comparison: a voter may always take about as
 * long again as the majority did.
 *
 * A voter that keeps failing is unsteady (see `VoterRecord`). It returns only after it has been steady for a while, and the master then
 * waits only `lateMs` for it.
 *
 * Under load, a voter that nobody waits for may always be a little behind. So it returns in two steps: the master waits for it again once
 * it keeps up, and reports that once it has all committed entries.
 */
export class AllReady {
  protected readonly state: State;
  private readonly admission: Admission;
  private readonly voters = new Map<MemberId, Voter>();
  /** The entries in the log that no majority has yet. */
  private majorityBacklog = new Backlog();
  /** A voter that is at most this far behind is no slower than the majority was with its last entries. */
  private allowanceMs = 0;
  /** The voters that may lack committed entries. Each change creates a new array. */
  leftOut: readonly MemberId[] = [];
  /** Each change creates a new array. */
  unsteady: readonly UnsteadyVoter[] = [];

  constructor(state: State, admission: Admission) {
    this.state = state;
    this.admission = admission;
  }

  /** This member became master. */
  start(): void {
    this.voters.clear();
    this.majorityBacklog = new Backlog();
    this.allowanceMs = 0;
    this.leftOut = [];
    this.unsteady = [];
  }

  /**
   * Returns the last entry that may be committed. Call it at the master after each event.
   * @param majorityHas the last entry on the disks of a majority
   * @param matchOf returns the last entry on the disk of a voter
   */
  limit(majorityHas: number, matchOf: (voter: MemberId) => number): number {
    const counted = this.state.membership.counted();
    for (const id of this.voters.keys()) if (!counted.includes(id)) this.voters.delete(id);
    this.measureMajority(majorityHas);
    let limit = majorityHas;
    const leftOut: MemberId[] = [];
    const unsteady: UnsteadyVoter[] = [];
    for (const id of counted) {
      const match = matchOf(id);
      const { standing, record } = this.judge(id, match, majorityHas);
      if (standing !== 'left-out') limit = Math.min(limit, match);
      if (standing !== 'awaited') leftOut.push(id);
      if (record.unsteady !== null) unsteady.push(record.unsteady);
    }
    if (!haveSameItems(leftOut, this.leftOut)) this.leftOut = leftOut;
    if (!haveSameItems(unsteady, this.unsteady)) this.unsteady = unsteady;
    return limit;
  }

  protected get patienceMs(): number {
    return this.state.timing.leaveOutMs + this.state.timing.graceMs;
  }

  private measureMajority(majorityHas: number): void {
    const storedSince = this.majorityBacklog.update(majorityHas, this.state.log.last, this.state.now);
    if (storedSince === null) return;
    this.allowanceMs = Math.min(ALLOWANCE_FACTOR * this.awakeMs(storedSince), LONGEST_ALLOWANCE_MS);
  }

  private judge(id: MemberId, match: number, majorityHas: number): Voter {
    const { now, commit } = this.state;
    const voter = this.voters.get(id) ?? newVoter(id, now);
    this.voters.set(id, voter);
    const storedSince = voter.backlog.update(match, majorityHas, now);
    if (voter.standing === 'left-out') {
      if (this.mayReturn(voter, storedSince)) voter.standing = 'returning';
    } else {
      const cause = this.failureOf(voter, storedSince);
      if (cause !== null) this.leaveOut(voter, cause);
    }
    if (voter.standing === 'returning' && match >= commit) {
      voter.standing = 'awaited';
      voter.steadySince = now;
    }
    if (voter.standing === 'awaited' && now >= voter.steadySince + FORGIVE_MS) voter.record.forgive();
    return voter;
  }

  /** Returns why the master must stop waiting for a voter, or null. @param storedSince see `Backlog.update` */
  private failureOf({ id, backlog, record }: Voter, storedSince: number | null): FailureCause | null {
    const { now, timing } = this.state;
    if (this.isDead(id)) return 'died';
    const patienceMs = record.unsteady === null ? this.patienceMs : timing.lateMs;
    const silentMs = this.awakeMs(this.heardAt(id));
    if (silentMs > patienceMs) return 'silent';
    if (this.awakeMs(backlog.since ?? now) > Math.max(patienceMs, this.allowanceMs)) {
      return silentMs > this.promptMs ? 'silent' : 'slow';
    }
    const isLate = storedSince !== null && this.awakeMs(storedSince) > Math.max(timing.lateMs, this.allowanceMs);
    return isLate && record.storedLate(now) ? 'slow' : null;
  }

  private leaveOut(voter: Voter, cause: FailureCause): void {
    voter.standing = 'left-out';
    voter.steadySince = this.state.now;
    if (!this.admission.hasStopped(voter.id)) voter.record.failed(cause);
  }

  /** Watches a voter that is left out. @param storedSince see `Backlog.update` */
  private mayReturn(voter: Voter, storedSince: number | null): boolean {
    const { now } = this.state;
    const { id, backlog, record } = voter;
    const isAbsent = this.isDead(id) || now - this.heardAt(id) > this.state.timing.lateMs;
    const behindMs = now - (storedSince ?? backlog.since ?? now);
    if (isAbsent || behindMs > Math.max(this.promptMs, this.allowanceMs)) {
      voter.steadySince = now;
      if (isAbsent || backlog.since !== null) return false;
    }
    // A young backlog proves nothing until the voter has stored a part of it.
    if (backlog.since !== null && storedSince === null) return false;
    return now >= voter.steadySince + (record.unsteady?.holdMs ?? 0) || this.lacksMajority();
  }

  /** Whether changes must wait for a voter that is left out, because the others are too few. */
  private lacksMajority(): boolean {
    let awaited = 0;
    for (const { standing } of this.voters.values()) if (standing !== 'left-out') awaited++;
    return awaited < majority(this.voters.size);
  }

  /**
   * A steady voter is at most this far behind. An entry waits for the write in progress and then for its own, so the same disk may be
   * twice as far behind under load.
   */
  private get promptMs(): number {
    return this.state.timing.lateMs / 2;
  }

  /** Returns the time since `at`, or since the master's last stall. After a stall, the replies of voters may not have been read yet. */
  private awakeMs(at: number): number {
    return this.state.now - Math.max(at, this.state.awakeSince);
  }

  private heardAt(id: MemberId): number {
    return id === this.state.self.member ? this.state.now : this.admission.heardAt(id);
  }

  private isDead(id: MemberId): boolean {
    return id !== this.state.self.member && this.admission.isDead(id);
  }
}

interface Voter {
  readonly id: MemberId;
  standing: 'awaited' | 'left-out' | 'returning';
  /** The entries that a majority has and this voter lacks. */
  readonly backlog: Backlog;
  readonly record: VoterRecord;
  /** While it is left out: when it was last dead, silent or behind. While it is awaited: since when. */
  steadySince: number;
}

function newVoter(id: MemberId, now: number): Voter {
  return { id, standing: 'awaited', backlog: new Backlog(), record: new VoterRecord(id), steadySince: now };
}

function haveSameItems<Item>(a: readonly Item[], b: readonly Item[]): boolean {
  return a.length === b.length && a.every((item, at) => item === b[at]);
}

/** Equal disks end their writes up to one write apart, and a majority needs at least one. The rest is a margin. */
const ALLOWANCE_FACTOR = 1.25;
/** Limits the wait for a disk that still hangs after those of a majority hung too. */
const LONGEST_ALLOWANCE_MS = 4_000;
