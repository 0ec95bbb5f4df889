import type { MemberId } from './identity.ts';

/** `slow`: it answered, but stored changes too late. `silent`: it did not answer. `died`: its process crashed. */
export type FailureCause = (typeof FAILURE_CAUSES)[number];
/** The position is the number on the wire: append only. */
export const FAILURE_CAUSES = ['slow', 'silent', 'died'] as const;

/** A voter that the master has left out for repeated failures, and has not forgiven yet. The master may be waiting for it again. */
export interface UnsteadyVoter {
  readonly id: MemberId;
  /** The cause of its last failure. */
  readonly cause: FailureCause;
  /** How long it must be steady before the master waits for it again. */
  readonly holdMs: number;
}

/** The hold after the second failure. Each further failure doubles it. */
export const FIRST_HOLD_MS = 10_000;
export const LONGEST_HOLD_MS = 300_000;
/** The failures of a voter are forgotten when the master has waited for it this long without another one. */
export const FORGIVE_MS = 600_000;
/** A voter is slow if it stores this many changes late, each at most LATE_PAUSE_MS after the one before. */
const LATE_CHANGES = 3;
const LATE_PAUSE_MS = 30_000;
/** One stall delays all changes in flight. They are stored within this time after it, and count once. */
const SAME_STALL_MS = 300;

/**
 * What the master remembers about the failures of one voter, with the commit rule `all`. One failure has no consequences, because any
 * machine restarts or stalls now and then. After the second, the voter is unsteady.
 */
export class VoterRecord {
  /** Null unless the voter is unsteady. Each change creates a new object. */
  unsteady: UnsteadyVoter | null = null;
  private readonly id: MemberId;
  private hasFailed = false;
  private lateChanges = 0;
  private lateAt = Number.NEGATIVE_INFINITY;

  constructor(id: MemberId) {
    this.id = id;
  }

  /** The voter is left out by its own fault. */
  failed(cause: FailureCause): void {
    const holdMs = this.unsteady === null ? FIRST_HOLD_MS : Math.min(2 * this.unsteady.holdMs, LONGEST_HOLD_MS);
    if (this.hasFailed) this.unsteady = { id: this.id, cause, holdMs };
    this.hasFailed = true;
    this.lateChanges = 0;
  }

  /**
   * The voter has stored a change late, but before the master left it out.
   * @returns whether that has happened too often. The next call of `failed` then makes the voter unsteady
   */
  storedLate(now: number): boolean {
    if (now < this.lateAt + SAME_STALL_MS) return false;
    this.lateChanges = now > this.lateAt + LATE_PAUSE_MS ? 1 : this.lateChanges + 1;
    this.lateAt = now;
    if (this.lateChanges < LATE_CHANGES) return false;
    this.hasFailed = true;
    return true;
  }

  forgive(): void {
    this.hasFailed = false;
    this.unsteady = null;
  }
}
