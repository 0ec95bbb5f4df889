import { workerUrl } from '../../runtime/threads/worker-url.ts';
import type { CommitRule } from '../consensus/commit-rule.ts';
import { DEFAULT_ELECTION_TIMEOUT_MS, LONGEST_ELECTION_TIMEOUT_MS } from '../consensus/config.ts';
import type { LogOptions } from '../engine/log-options.ts';
import { RunningLog } from '../engine/running-log.ts';
import { MOST_FOUNDERS } from './genesis-codec.ts';

export interface RaftLogOptions extends LogOptions {
  /** If no formed cluster is in reach, this many instances found one: 1 to 7. */
  readonly expect: number;
  /** False if this instance never proposes a new cluster. It still endorses the proposal of another one. Default: true. */
  readonly mayFound?: boolean;
  /** Applies while this instance is the master. Default: `majority`. */
  readonly commit?: CommitRule | undefined;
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
 * @throws {LogFailedError} if a living member is too old, see `LogOptions.leastLevel`
 * @throws {RangeError} if `expect`, `replaceAfterMs` or `electionTimeoutMs` is out of range
 */
export async function startRaftLog(options: RaftLogOptions): Promise<RunningLog> {
  const { expect, replaceAfterMs = LEAST_REPLACE_AFTER_MS, electionTimeoutMs = DEFAULT_ELECTION_TIMEOUT_MS } = options;
  if (!Number.isInteger(expect) || expect < 1 || expect > MOST_FOUNDERS) {
    throw new RangeError(`${expect} instances cannot found a cluster: expect 1 to ${MOST_FOUNDERS}`);
  }
  if (!(replaceAfterMs >= LEAST_REPLACE_AFTER_MS)) {
    throw new RangeError(
      `replacing an instance after ${replaceAfterMs} ms of silence is too early: wait at least ${LEAST_REPLACE_AFTER_MS} ms`,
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
