import type { Timing } from './config.ts';
import type { MemberId } from './identity.ts';
import { majority } from './quorum.ts';
import type { State } from './state.ts';

/**
 * Adapts the times of the protocol to the distance between the members, and to the punctuality of the master.
 *
 * The times in `config.ts` suit members on one switch. Over a distance, each reply arrives a round trip later, and a lost message
 * about two. So a member extends its times by its own measurements. Members need not agree on them:
 *
 * - A voter promises its master a longer time than `electionMinMs`, and tells it so. It adds the difference to the stamp that it
 *   echoes, less what the clocks may drift apart. So the lease grows by what a majority has promised, and no more (rule 10).
 * - A promise must outlast a restart. So its greatest length is part of the hard state: the disk has it before an acknowledgement
 *   with a longer promise leaves (rule 1), and the next run keeps a promise of that length.
 *
 * Nearby members whose master is always on time go the other way. They promise only `steadyElectionMs`, and echo an earlier stamp, so
 * the lease shrinks with the promise. The master needs no knowledge of this, and may run any release. On a busy machine, short delays
 * are far more common than long stalls. So one late heartbeat brings back the usual times, for `unsteadyMs`.
 *
 * A wrong measurement can cost time, but it cannot give two masters a lease.
 */
export class Pace {
  protected readonly state: State;
  /** The times without any distance. */
  private readonly near: Timing;
  /** Measured by the host, in milliseconds. */
  private roundTrips: ReadonlyMap<MemberId, number> = new Map();
  private distanceMs = 0;
  /** The term of the last promise. */
  private promisedIn = 0;
  /** When a message of a master last came late. */
  private lateAt = Number.NEGATIVE_INFINITY;

  constructor(state: State) {
    this.state = state;
    this.near = state.timing;
    // The previous run may have promised this just before it ended.
    state.promisedUntil = state.now + state.promiseLimitMs;
  }

  /** @param roundTrips of the connected members, in milliseconds */
  measured(roundTrips: ReadonlyMap<MemberId, number>): void {
    // An isolated member keeps what it knows.
    if (roundTrips.size > 0) this.roundTrips = roundTrips;
  }

  /** Call this when the measurements, the master or the membership have changed. @returns whether the times changed */
  adapt(): boolean {
    const { state } = this;
    const distanceMs = Math.floor(this.distance() / STEP_MS) * STEP_MS;
    if (distanceMs === this.distanceMs) return false;
    this.distanceMs = distanceMs;
    state.timing = extended(this.near, distanceMs);
    if (state.timing.electionMinMs > state.promiseLimitMs) {
      // Store more than necessary now, so that small changes need no further writes.
      this.store(Math.ceil(state.timing.electionMinMs / LIMIT_STEP_MS) * LIMIT_STEP_MS);
    }
    return true;
  }

  /** A message of the master arrived: promise to elect no other for a while. Call this before updating `masterHeardAt`. */
  promise(): void {
    const { state, near } = this;
    const silenceMs = state.now - state.masterHeardAt;
    if (state.term === this.promisedIn && silenceMs > LATE_HEARTBEATS * near.heartbeatMs) this.lateAt = state.now;
    this.promisedIn = state.term;
    const promiseMs = this.isSteady ? near.steadyElectionMs : state.timing.electionMinMs;
    state.promisedUntil = Math.max(state.promisedUntil, state.now + promiseMs);
    state.creditMs = ((promiseMs - near.electionMinMs) * (1 - near.clockDrift)) / (1 + near.clockDrift);
  }

  /** Whether `steadyElectionMs` applies. */
  get isSteady(): boolean {
    const { state, near } = this;
    if (this.distanceMs > 0 || near.steadyElectionMs === near.electionMinMs) return false;
    return state.now > this.lateAt + near.unsteadyMs;
  }

  protected store(promiseLimitMs: number): void {
    this.state.promiseLimitMs = promiseLimitMs;
    this.state.durability.hardStateChanged();
  }

  /**
   * The round trip to the farthest voter whose help this member may need: to be the master, to elect another one when the nearest
   * voter is gone, or to follow the current master.
   */
  private distance(): number {
    const { membership, self, master } = this.state;
    const voters = membership.counted();
    // A voter whose distance is unknown counts as the farthest of the others.
    const others = voters
      .flatMap((id) => (id === self.member ? [] : (this.roundTrips.get(id) ?? [])))
      .sort((a, b) => a - b);
    const needed = others[Math.min(majority(voters.length), others.length) - 1] ?? 0;
    return Math.min(Math.max(needed, this.roundTrips.get(master ?? '') ?? 0), FARTHEST_MS);
  }
}

/**
 * Extends the times by several round trips. A lost message costs almost two: the sender notices the loss after one, and the repeated
 * message takes another half. The lease is not extended here, but by the promises of the voters.
 */
function extended(near: Timing, roundTripMs: number): Timing {
  return {
    ...near,
    electionMinMs: near.electionMinMs + 2 * roundTripMs,
    // The first candidate needs one and a half to win the votes that the next one would ask for.
    electionMaxMs: near.electionMaxMs + 4 * roundTripMs,
    retryMinMs: near.retryMinMs + roundTripMs,
    retryMaxMs: near.retryMaxMs + 2 * roundTripMs,
    // The first candidate must have asked for votes before the second one asks for pre-votes.
    staggerMs: near.staggerMs + roundTripMs,
    livenessMs: near.livenessMs + 2 * roundTripMs,
    helloWaitMs: near.helloWaitMs + 2 * roundTripMs,
    duplicateStopMs: near.duplicateStopMs + 4 * roundTripMs,
    establishedStopMs: near.establishedStopMs + 4 * roundTripMs,
    leaveOutMs: near.leaveOutMs + 2 * roundTripMs,
    lateMs: near.lateMs + 2 * roundTripMs,
    resendMs: near.resendMs + 2 * roundTripMs,
  };
}

/** Shorter round trips have no effect. On one switch they take a fraction of this, even if the machines are busy. */
const STEP_MS = 10;
/** A greater distance counts as this one. */
const FARTHEST_MS = 1_000;
const LIMIT_STEP_MS = 100;
/** A message of the master is late after a silence of this many heartbeats. */
const LATE_HEARTBEATS = 2;
