import { setTimeout as pause } from 'node:timers/promises';
import { StorageError } from '../../runtime/files/sqlite-file.ts';
import type { Logger } from '../../runtime/logger.ts';
import type { EtcdClient } from './etcd-client.ts';
import { read, transaction } from './key-value.ts';
import type { Keys } from './keys.ts';
import {
  CHECK_MS,
  type LeaseReading,
  QUIET_SECONDS,
  RENEWALS_OF_LIVING,
  Renewals,
  readLease,
} from './lease-readings.ts';
import type { MemberFile } from './member-file.ts';
import { damaged } from './records.ts';
import type { Registration } from './roster.ts';

/**
 * Waits until the run of this instance that etcd knows has ended, and makes this run the latest one. That takes no time if both use the same
 * file, because its lock proves the end. Otherwise the data folder may be a copy, and only the end of the other run's lease proves it.
 *
 * So a copy replaces an original that is suspended or cut off for longer than its lease. The original stops when it
 * reaches etcd again.
 * @throws {StorageError} IN_USE if the other run keeps renewing its lease
 */
export async function awaitEarlierRun(client: EtcdClient, keys: Keys, file: MemberFile, logger: Logger): Promise<void> {
  const renewals = new Renewals();
  let wasTold = false;
  for (;;) {
    const run = await lastRun(client, keys, file).catch((error: unknown) => {
      if (error instanceof SyntaxError) throw damaged(error.message);
      // The client reports problems of etcd.
      return undefined;
    });
    if (run !== undefined && run.lease === undefined) {
      // The others would take a run with a lower number for one that has ended.
      if (run.boot >= file.identity.bootCount) file.countRuns(run.boot + 1);
      return;
    }
    if (run?.lease !== undefined) {
      if (renewals.count(run.lease) >= RENEWALS_OF_LIVING) {
        throw new StorageError(
          'IN_USE',
          file.path,
          'another instance is running with a copy of this data folder: start this one with an empty data folder',
        );
      }
      if (!wasTold && run.lease.seconds > QUIET_SECONDS) {
        wasTold = true;
        logger.warn(
          `the data folder was last used on another machine, at another place or before a reboot: waiting up to ${run.lease.seconds} s to be sure that it is no longer in use`,
        );
      }
    }
    await pause(CHECK_MS);
  }
}

/** Returns the number of the run that registered last (0 if none did), and its lease unless that run has certainly ended. */
async function lastRun(
  client: EtcdClient,
  keys: Keys,
  file: MemberFile,
): Promise<{ readonly boot: number; readonly lease?: LeaseReading | undefined }> {
  const { read: found } = await transaction(client, [], [read(keys.member(file.identity.member))]);
  if (found[0].length === 0) return { boot: 0 };
  const { boot, lease, lock } = JSON.parse(found[0][0].value.toString()) as Registration;
  if (lock === file.lock || lease === undefined) return { boot };
  return { boot, lease: await readLease(client, lease) };
}
