import type { LogSettings } from '../../runtime/logger.ts';
import { workerUrl } from '../../runtime/threads/worker-url.ts';
import type { CommitRule } from '../consensus/commit-rule.ts';
import { DEFAULT_ELECTION_TIMEOUT_MS, LONGEST_ELECTION_TIMEOUT_MS } from '../consensus/config.ts';
import { RunningLog } from '../engine/running-log.ts';
import type { MemberKey } from '../transport/member-key.ts';
import type { MemberNetwork } from '../transport/open-transport.ts';
import { MOST_FOUNDERS } from './genesis-codec.ts';

export interface RaftLogOptions {
  /** The data folder, which contains `log.db`. Created if it does not exist. */
  readonly folder: string;
  /** The cluster's name. Instances with the same name (and key) on one network find each other. */
  readonly cluster: string;
  /** The display name of this instance. */
  readonly name: string;
  /** See `MemberStatus.launch`. */
  readonly launch?: string | undefined;
  readonly network: MemberNetwork;
  /** 0 while unknown; see `RunningLog.describe`. */
  readonly clientPort: number;
  /** If no formed cluster is in reach, this many instances found one: 1 to 7. */
  readonly expect: number;
  /** The cluster's secret; null restricts the cluster to loopback. */
  readonly key?: MemberKey | null;
  /** See `MemberKeys`. */
  readonly secondKey?: MemberKey | undefined;
  /**
   * The highest feature level that this program supports. The cluster gets the highest one that all members support, see
   * `ClusterStatus.featureLevel`. Default: 1.
   */
  readonly featureLevel?: number;
  /**
   * Memory for the log kept for members that were offline. A member that missed more gets a snapshot. Default: 64 MiB, set by the
   * consensus core.
   */
  readonly keepLogBytes?: number;
  /**
   * A voter that was silent for this long is replaced by a learner that has caught up, if there is one. At least 1,000. Default:
   * set by the consensus core.
   */
  readonly replaceAfterMs?: number;
  /** A stall that is shorter than this causes no election: 300 (the default) to 60,000. A dead master is replaced immediately. */
  readonly electionTimeoutMs?: number;
  /** Applies while this instance is the master. Default: `majority`. */
  readonly commit?: CommitRule | undefined;
  /** By default nothing is logged. */
  readonly logging?: LogSettings;
}

/**
 * Starts the log of a cluster member. Resolves when the disk is open and the instance listens on the network. `LogClient.status`
 * shows when there is a master.
 *
 *     const network = { transport: 'lan', host: '127.0.0.1', port: 0 } as const;
 *     const log = await startRaftLog({ folder: 'data', cluster: 'default', name: 'a', network, clientPort: 6969, expect: 3 });
 *     const client = await LogClient.connect(log.connect());
 *     client.subscribe(0n, { apply, restore, snapshot });
 *
 * @throws {StorageError} if the folder or the file in it cannot be used
 * @throws {TransportError} if the network cannot be used
 * @throws {RangeError} if `expect`, `replaceAfterMs` or `electionTimeoutMs` is out of range
 */
export async function startRaftLog(options: RaftLogOptions): Promise<RunningLog> {
  const { expect, replaceAfterMs = LEAST_REPLACE_AFTER_MS, electionTimeoutMs = DEFAULT_ELECTION_TIMEOUT_MS } = options;
  if (!Number.isInteger(expect) || expect < 1 || expect > MOST_FOUNDERS) {
    throw new RangeError(`${expect} instances cannot found a cluster: expect 1 to ${MOST_FOUNDERS}`);
  }
  if (!(replaceAfterMs >= LEAST_REPLACE_AFTER_MS)) {
    throw new RangeError(
      `replacing a member after ${replaceAfterMs} ms of silence is too early: wait at least ${LEAST_REPLACE_AFTER_MS} ms`,
    );
  }
  if (!(electionTimeoutMs >= DEFAULT_ELECTION_TIMEOUT_MS && electionTimeoutMs <= LONGEST_ELECTION_TIMEOUT_MS)) {
    throw new RangeError(
      `an election timeout of ${electionTimeoutMs} ms is out of range: give ${DEFAULT_ELECTION_TIMEOUT_MS} to ${LONGEST_ELECTION_TIMEOUT_MS} ms`,
    );
  }
  return RunningLog.start(workerUrl('./log-thread', import.meta.url), options);
}

/** A member that was paused, or whose network was briefly cut, is not dead. */
const LEAST_REPLACE_AFTER_MS = 1_000;
