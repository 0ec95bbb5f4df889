import { setTimeout as pause } from 'node:timers/promises';
import { StorageError } from '../../runtime/files/sqlite-file.ts';
import type { Logger } from '../../runtime/logger.ts';
import { newClusterId } from '../engine/cluster-uuid.ts';
import { oldProgramReason } from '../feature-levels.ts';
import { logFounding } from '../founding-notice.ts';
import { awaitEarlierRun } from './earlier-run.ts';
import type { EtcdClient } from './etcd-client.ts';
import { equals, put, read, transaction } from './key-value.ts';
import type { Keys } from './keys.ts';
import type { MemberFile } from './member-file.ts';
import { formatHead, NO_LOG } from './records.ts';

/**
 * Founds the cluster in etcd, or joins it if it exists. Waits for etcd as long as necessary; the client reports why.
 * @param level the highest feature level that this program supports
 * @throws {StorageError} if the data folder belongs to another cluster or is a copy of one in use, or if this program is too old for the cluster
 */
export async function joinCluster(
  client: EtcdClient,
  keys: Keys,
  file: MemberFile,
  level: number,
  logger: Logger,
): Promise<void> {
  const { identity, path } = file;
  const id = newClusterId();
  // A folder with data must not found a new cluster: its tables would not match the empty log.
  const mayFound = identity.clusterUuid === '';
  const founding = [put(keys.cluster, id), put(keys.head, formatHead(NO_LOG))];
  for (;;) {
    const result = await transaction(client, [equals(keys.cluster, undefined)], mayFound ? founding : [], [
      read(keys.cluster),
      read(keys.level),
    ]).catch(() => undefined);
    if (result === undefined) {
      await pause(RETRY_MS);
      continue;
    }
    const found = result.succeeded ? undefined : result.read[0][0].value.toString();
    if (found === undefined && !mayFound) {
      throw new StorageError(
        'FOREIGN_FILE',
        path,
        `etcd has no data of the cluster "${identity.cluster}", to which the data folder belongs: check the addresses of etcd, or ` +
          'restore its backup. To begin without the old data, start all instances with empty data folders',
      );
    }
    if (found !== undefined && !mayFound && found !== identity.clusterUuid) {
      throw new StorageError(
        'FOREIGN_FILE',
        path,
        `etcd has another cluster "${identity.cluster}" than the data folder: check the addresses of etcd, or start with an empty data folder`,
      );
    }
    const needed = Number(result.read[1]?.[0]?.value.toString() ?? 1);
    if (needed > level) throw new StorageError('NEWER_VERSION', path, oldProgramReason(needed, level));
    if (needed > 1) file.requireLevel(needed);
    if (found === undefined || found === id) logFounding(logger, identity.cluster);
    if (mayFound) file.join(found ?? id);
    else await awaitEarlierRun(client, keys, file, logger);
    return;
  }
}

const RETRY_MS = 500;
