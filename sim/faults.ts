import type { CommitRule } from '../src/cluster/consensus/commit-rule.ts';
import type { Random } from '../src/runtime/testing/random.ts';

/** The cluster and the faults of one seed. Times are virtual milliseconds; rates are between 0 and 1. */
export interface Scenario {
  readonly voters: number;
  /** Instances with an empty disk that ask to join, at random moments. */
  readonly joiners: number;
  readonly chaosMs: number;
  readonly network: {
    /** Whether messages arrive in order and without loss, as over TCP. Otherwise each message is independent of the others. */
    readonly ordered: boolean;
    readonly delayMs: number;
    /** The greatest distance between two machines, one way; 0 if all are on one switch. */
    readonly distanceMs: number;
    readonly loss: number;
    readonly duplicates: number;
    /** Share of messages that are delayed by up to `strayMs`. */
    readonly strays: number;
    readonly strayMs: number;
  };
  readonly disk: { readonly delayMs: number };
  /** Clocks run at 1 - drift .. 1 + drift. */
  readonly drift: number;
  /** Maximum delay of a tick. */
  readonly tickJitterMs: number;
  readonly proposeEveryMs: number;
  readonly keepLogBytes: number;
  readonly replaceAfterMs: number;
  /** Members have different ones of these, and each restart takes the next. */
  readonly electionTimeoutsMs: readonly number[];
  /** The same for the commit rule. */
  readonly commitRules: readonly CommitRule[];
  /** Mean time between two faults. */
  readonly faultEveryMs: number;
  readonly faults: readonly Fault[];
  /** Probability that the other members notice a crash because its connections close. */
  readonly noticed: number;
}

export type Fault =
  /** The disk keeps none, all or a part of the current write. The others may not notice the closed connections. */
  | 'crash'
  | 'crash-all'
  /** SIGSTOP: messages wait in the socket, and then arrive together, before or after the timer. */
  | 'pause'
  | 'partition'
  | 'one-way'
  /** Cuts the network between two members only. */
  | 'link'
  /** A restart within a few milliseconds. */
  | 'bounce'
  | 'isolate-master'
  | 'crash-master'
  | 'fsync-failure'
  /** All disks are twenty times slower for a while. */
  | 'slow-disk'
  /** One disk, often the master's, finishes no write for up to five seconds. */
  | 'frozen-disk'
  /** A disk is lost, and the machine returns with a new identity. */
  | 'wipe'
  /** A slave restarts with an earlier state of its disk. */
  | 'older-disk'
  /** A second process starts from a copy of a running instance's data folder. */
  | 'copy'
  | 'transfer'
  /** An administrator removes a random member, whether it is silent or not. */
  | 'remove';

const KINDS: readonly Fault[] = [
  'crash',
  'crash-all',
  'pause',
  'partition',
  'one-way',
  'link',
  'bounce',
  'isolate-master',
  'crash-master',
  'fsync-failure',
  'slow-disk',
  'frozen-disk',
  'wipe',
  'older-disk',
  'copy',
  'transfer',
  'remove',
];

/** Their number has no factor in common with that of the distances, so that all combinations occur. */
const ELECTION_TIMEOUTS_MS = [[200], [200, 300], [1_000], [200, 2_000, 300, 600]];

/** Draws a mix of faults. Each seed has only some kinds of fault, so that one kind does not hide the effects of another. */
export function drawScenario(random: Random, seed: number): Scenario {
  const rough = random.chance(0.6);
  // Drawn from the seed alone, so that seeds without a distance do the same as before there were any.
  const distanceMs = [0, 0, 20, 80, 200][seed % 5];
  return {
    voters: random.pick([1, 3, 3, 3, 3, 5, 5]),
    joiners: random.pick([0, 0, 1, 2, 2, 3]),
    chaosMs: random.between(4_000, 12_000),
    network: {
      ordered: random.chance(0.4),
      delayMs: random.pick([0.2, 1, 5, 20]),
      distanceMs,
      loss: rough ? random.pick([0, 0.01, 0.1, 0.2]) : 0,
      duplicates: rough ? random.pick([0, 0.05, 0.2]) : 0,
      strays: rough ? random.pick([0, 0.01, 0.1]) : 0,
      strayMs: random.pick([20, 200, 2_000]),
    },
    disk: { delayMs: random.pick([0.3, 2, 10, 30]) },
    drift: random.pick([0, 0.01, 0.05]),
    tickJitterMs: random.pick([0, 5, 20]),
    proposeEveryMs: random.pick([3, 10, 30, 100, 2_000]),
    // Snapshots travel in tiny pieces, which takes too long over a distance if members need them all the time.
    keepLogBytes: Math.max(random.pick([7_000, 70_000, 10_000_000]), distanceMs < 80 ? 0 : 70_000),
    // Much longer than an election.
    replaceAfterMs: Math.max(random.pick([1_000, 3_000, 60_000]), 20 * distanceMs),
    electionTimeoutsMs: ELECTION_TIMEOUTS_MS[seed % ELECTION_TIMEOUTS_MS.length],
    commitRules: random.pick<CommitRule[]>([['majority'], ['majority'], ['all'], ['all', 'majority']]),
    faultEveryMs: random.pick([100, 300, 800]),
    faults: KINDS.filter(() => random.chance(0.4)),
    noticed: random.pick([0, 0.5, 1]),
  };
}
