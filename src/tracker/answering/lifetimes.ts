import type { ReplicatedLog } from '../../cluster/replicated-log.ts';
import { MAX_TAKEOVERS } from '../base/log/operations.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import { LIFETIME_INTERVALS } from './expiry-rules.ts';
import type { LogGroups } from './log-group.ts';

/**
 * Decides on the master which peers have been silent for long enough, although the log lacks most renewals.
 *
 * A master knows only the renewals that it has answered itself. So after its takeover, every peer gets a fresh lifetime, like a lease
 * of etcd. That alone would keep silent peers forever if the master changed often. Two rules prevent it:
 *
 * 1. A master logs the first renewal of each peer, and replies only after the commit (`ServedState.confirmBefore`).
 * 2. The log records the times of the recent takeovers.
 *
 * If a peer was last seen before a takeover, no master has renewed it since: otherwise the log would say so. One lifetime after that
 * takeover, any master may expire the peer. None of this depends on the renewals that slaves receive (renewal-feed.ts).
 */
export class Lifetimes {
  readonly #state: TrackerState;
  readonly #groups: LogGroups;
  readonly #intervalSeconds: number;
  /** Whether this takeover is in the log or on its way there, or needs no entry. */
  #isRecorded = false;

  constructor({ log, state, groups, intervalSeconds }: LifetimesOptions) {
    this.#state = state;
    this.#groups = groups;
    this.#intervalSeconds = intervalSeconds;
    this.end();
    log.on('role', () => this.end());
    groups.onSettled((_, error) => {
      if (error) this.#isRecorded = false;
    });
  }

  /** When this instance took over, in seconds of cluster time. It is later than any sign of life that it had before. */
  get takeover(): number {
    return this.#state.confirmBefore;
  }

  /** Notes and records a takeover. Call this regularly while this instance may answer. */
  turn(now: number): void {
    const state = this.#state;
    if (state.confirmBefore === NOT_MASTER) state.confirmBefore = now + 1;
    if (this.#isRecorded || !this.#groups.hasRoom) return;
    this.#isRecorded = true;
    const times = this.takeoversToRecord(now);
    if (times !== undefined) this.#groups.writer.takeovers(times);
  }

  /** Peers that were last seen at this time or earlier must expire. */
  cutoff(now: number): number {
    const state = this.#state;
    const cutoff = this.#lifetimeAgo(now);
    // The first takeover is not in the log yet.
    if (!state.renewsInMemory) return NOBODY;
    // A private tracker commits every announce before it replies.
    if (state.users.isPrivate || this.takeover <= cutoff) return cutoff;
    const expired = state.takeovers.findLast((time) => time <= cutoff);
    return expired === undefined ? NOBODY : expired - 1;
  }

  /** Returns undefined if the last takeover is so recent that this one adds little. */
  protected takeoversToRecord(now: number): number[] | undefined {
    const { takeovers } = this.#state;
    const last = takeovers.at(-1) ?? Number.NEGATIVE_INFINITY;
    if (this.takeover - last < this.#intervalSeconds * RECORDED_SHARE_OF_INTERVAL) return undefined;
    const cutoff = this.#lifetimeAgo(now);
    const expired = takeovers.filter((time) => time <= cutoff).slice(-1);
    const recent = takeovers.filter((time) => time > cutoff);
    // There are more only if the masters had different intervals.
    return [...expired, ...recent, this.takeover].slice(0, MAX_TAKEOVERS);
  }

  /** Forgets the takeover. The next turn as the master notes another. */
  protected end(): void {
    this.#state.confirmBefore = NOT_MASTER;
    this.#isRecorded = false;
  }

  #lifetimeAgo(now: number): number {
    return now - LIFETIME_INTERVALS * this.#intervalSeconds - 1;
  }
}

export interface LifetimesOptions {
  readonly log: Pick<ReplicatedLog, 'on'>;
  readonly state: TrackerState;
  readonly groups: LogGroups;
  readonly intervalSeconds: number;
}

/** The takeover of an instance that has had no turn as the master: later than every sign of life. */
export const NOT_MASTER = 0x7fff_ffff;
/** A cutoff before every sign of life. */
const NOBODY = -1;
/** Recorded takeovers are at least this share of the interval apart. */
const RECORDED_SHARE_OF_INTERVAL = 1 / 4;
