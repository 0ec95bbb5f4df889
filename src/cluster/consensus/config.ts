import { CodedError } from '../../runtime/coded-error.ts';

/** Times of the protocol, in milliseconds of the monotonic clock handed to `step`. */
export interface Timing {
  /** A master speaks to every member at least this often. */
  readonly heartbeatMs: number;
  /** A voter that has heard its master within this time does not vote for another member. The lease depends on this. */
  readonly electionMinMs: number;
  /** Takes the place of `electionMinMs` while the master's messages arrive on time; see `Pace`. At most `electionMinMs`. */
  readonly steadyElectionMs: number;
  /** After a late message of the master, `steadyElectionMs` does not apply for this long. */
  readonly unsteadyMs: number;
  /**
   * A slave campaigns after a random silence in [electionMinMs, electionMaxMs]. A master without a quorum for
   * electionMaxMs steps down.
   */
  readonly electionMaxMs: number;
  /**
   * How much longer a member waits for a process that may only be stalled, see `graceOf`. It is no promise: the lease
   * does not depend on it, so members need not agree on it and a restart may forget it.
   */
  readonly graceMs: number;
  /**
   * How long a quorum's acknowledgement allows the master to answer, counted from when it *sent* the acknowledged
   * message.
   */
  readonly leaseMs: number;
  /** Relative error of any member's clock that the lease must survive, for example 0.05. */
  readonly clockDrift: number;
  /** A candidate that lost tries again after a random pause in [retryMinMs, retryMaxMs]. */
  readonly retryMinMs: number;
  readonly retryMaxMs: number;
  /** When the master is proven dead, the voter of rank k waits k times this long before it campaigns. */
  readonly staggerMs: number;
  /** A member heard within this time counts as alive, so another process with its identity is refused. */
  readonly livenessMs: number;
  /** A restarted member waits this long for replies to its hello. After that, the welcome of a quorum is enough. */
  readonly helloWaitMs: number;
  /** A process that was never accepted stops after being refused as a duplicate for this long. */
  readonly duplicateStopMs: number;
  /** The same for a process that had been accepted. It is longer, so that the duplicate stops first. */
  readonly establishedStopMs: number;
  /** Pause between retries of a join or a hello. */
  readonly askMs: number;
  /** A snapshot chunk not acknowledged within this time is sent again. */
  readonly resendMs: number;
  /** A voter silent for this long is replaced by a learner that has caught up. */
  readonly replaceAfterMs: number;
  /**
   * A disk write that takes longer counts as hanging. The member does not campaign, and hands over if the other disks
   * are faster.
   */
  readonly diskOverdueMs: number;
  /**
   * Pause between two attempts of an unfit master to hand over. A new master also waits this long before it does so
   * because of its disk.
   */
  readonly handOverPauseMs: number;
  /** If the number of voters is even for this long and no learner can make it odd, one voter is demoted. */
  readonly evenVotersMs: number;
  /** With the commit rule `all`: how long the master waits for a voter that is silent or lacks an entry, see `AllReady`. */
  readonly leaveOutMs: number;
  /**
   * A voter that stores an entry this long after a majority is late. An HTTP announce may wait for two commits, and is refused after two
   * seconds.
   */
  readonly lateMs: number;
}

/** Limits for everything that could grow. */
export interface Limits {
  /** Size of the entries in one append message. A larger entry is sent alone. */
  readonly messageBytes: number;
  /** Unacknowledged append messages for one member. */
  readonly inflightMessages: number;
  readonly inflightBytes: number;
  /** Proposals without an outcome. Further ones are refused as overloaded. */
  readonly pendingProposals: number;
  readonly uncommittedBytes: number;
  /** Memory of entries that are not on the master's own disk yet. Beyond this, proposals are refused as overloaded. */
  readonly unsavedBytes: number;
  /** Memory of applied entries that are kept for members that were away for a while. */
  readonly keepLogBytes: number;
  /** The same for a single member: no other can have been offline. */
  readonly soleKeepLogBytes: number;
  readonly snapshotChunkBytes: number;
  /** Unacknowledged snapshot chunks for one member. */
  readonly snapshotWindow: number;
  /** A learner counts as caught up if it is at most this many entries behind. */
  readonly caughtUpEntries: number;
  readonly voters: number;
  readonly learners: number;
}

export const DEFAULT_TIMING: Timing = {
  heartbeatMs: 50,
  electionMinMs: 300,
  steadyElectionMs: 200,
  unsteadyMs: 3_600_000,
  electionMaxMs: 450,
  graceMs: 0,
  leaseMs: 240,
  clockDrift: 0.05,
  retryMinMs: 40,
  retryMaxMs: 120,
  staggerMs: 15,
  livenessMs: 500,
  helloWaitMs: 250,
  duplicateStopMs: 1_500,
  establishedStopMs: 5_000,
  askMs: 100,
  resendMs: 250,
  replaceAfterMs: 60_000,
  evenVotersMs: 5_000,
  diskOverdueMs: 2_000,
  handOverPauseMs: 5_000,
  leaveOutMs: 1_000,
  lateMs: 700,
};

/** How often a member wants a tick while it waits for something that has no deadline. */
export const BUSY_TICK_MS = 10;

/** The default election timeout is also the shortest: the lease that it allows must outlast a lost heartbeat. */
export const DEFAULT_ELECTION_TIMEOUT_MS = DEFAULT_TIMING.steadyElectionMs;
export const LONGEST_ELECTION_TIMEOUT_MS = 60_000;

/** Returns the times that depend on the election timeout. */
export function timingOf(
  electionTimeoutMs = DEFAULT_ELECTION_TIMEOUT_MS,
): Pick<Timing, 'steadyElectionMs' | 'graceMs'> {
  const steadyElectionMs = Math.min(electionTimeoutMs, DEFAULT_TIMING.electionMinMs);
  return { steadyElectionMs, graceMs: graceOf(electionTimeoutMs) };
}

/**
 * Returns `Timing.graceMs` for an election timeout. The silence of a stalled master begins with its last heartbeat
 * before the stall and ends with the first one after it, so up to two heartbeats are added.
 */
export function graceOf(electionTimeoutMs = DEFAULT_ELECTION_TIMEOUT_MS): number {
  const longerMs = Math.max(0, electionTimeoutMs - DEFAULT_TIMING.electionMinMs);
  return longerMs + Math.min(longerMs, 2 * DEFAULT_TIMING.heartbeatMs);
}

export const DEFAULT_LIMITS: Limits = {
  messageBytes: 1024 * 1024,
  inflightMessages: 64,
  inflightBytes: 8 * 1024 * 1024,
  pendingProposals: 8_192,
  uncommittedBytes: 64 * 1024 * 1024,
  unsavedBytes: 128 * 1024 * 1024,
  keepLogBytes: 64 * 1024 * 1024,
  soleKeepLogBytes: 4 * 1024 * 1024,
  snapshotChunkBytes: 1024 * 1024,
  snapshotWindow: 4,
  caughtUpEntries: 256,
  voters: 7,
  learners: 16,
};

/** The times contradict each other. The message names the broken rule. */
export class TimingError extends CodedError<'CONSENSUS_TIMING'> {
  constructor(rule: string) {
    super('CONSENSUS_TIMING', `consensus timing refused: ${rule}`);
    this.name = 'TimingError';
  }
}

/**
 * @throws {TimingError} if the lease could last longer than the voters' promise (rule 10), or if elections could not
 * work
 */
export function checkTiming(timing: Timing): Timing {
  const { heartbeatMs, electionMinMs, electionMaxMs, leaseMs, clockDrift } = timing;
  const need = (holds: boolean, rule: string) => {
    if (!holds) throw new TimingError(rule);
  };
  // The lease must end first even if the master's clock is slow and the voter's is fast.
  need(
    leaseMs * (1 + clockDrift) < electionMinMs * (1 - clockDrift),
    `leaseMs (${leaseMs}) must be below electionMinMs (${electionMinMs}) by more than the clocks may drift (${clockDrift})`,
  );
  need(heartbeatMs * 2 < leaseMs, `heartbeatMs (${heartbeatMs}) must fit at least twice into leaseMs (${leaseMs})`);
  need(electionMinMs < electionMaxMs, 'electionMinMs must be below electionMaxMs');
  need(timing.steadyElectionMs <= electionMinMs, 'steadyElectionMs must not exceed electionMinMs');
  need(timing.graceMs >= 0, 'graceMs must not be negative');
  need(timing.retryMinMs < timing.retryMaxMs, 'retryMinMs must be below retryMaxMs');
  return timing;
}
