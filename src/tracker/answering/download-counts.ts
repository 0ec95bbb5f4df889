import { parseInfoHash } from '../../bittorrent/info-hash.ts';
import type { ReplicatedLog } from '../../cluster/replicated-log.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import { BatchWriter, MAX_OPERATION_BYTES } from '../base/log/operations.ts';
import type { DownloadCounts } from '../base/messages/forward-messages.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import { DEFAULT_LIMITS } from '../swarms/swarm-table.ts';

/** Counts of one change. */
export const MAX_DOWNLOAD_COUNTS = 2_000;
/** Leaves room for further downloads in the table's 31 bits. */
export const MAX_DOWNLOADS = 1_000_000_000;

export class DownloadCountsError extends CodedError<'TABLE_FULL'> {
  override readonly name = 'DownloadCountsError';
}

/**
 * Raises the download counts of contents to these, and adds the contents that are missing. Repeating that changes
 * nothing. Resolves with the log index once the change is durable and applied.
 * @throws {DownloadCountsError}, or as `ReplicatedLog.propose`
 */
export async function raiseDownloadCounts(
  counts: DownloadCounts,
  state: TrackerState,
  log: ReplicatedLog,
): Promise<bigint> {
  const { swarms } = state.table;
  const infoHashes = counts.map(([sha1]) => parseInfoHash(sha1));
  const words = new Int32Array(5);
  const isNew = (infoHash: Uint8Array) => {
    new Uint8Array(words.buffer).set(infoHash);
    return swarms.find(words, 0) < 0;
  };
  const most = Math.floor(DEFAULT_LIMITS.swarms * SHARE_OF_TABLE);
  if (swarms.size + counts.length > most && infoHashes.some(isNew)) {
    throw new DownloadCountsError('TABLE_FULL', `the tracker has no room for more than ${most} imported contents`);
  }
  const writer = new BatchWriter(MAX_OPERATION_BYTES + counts.length * OPERATION_BYTES);
  for (const [at, [, downloads]] of counts.entries()) {
    writer.downloads(infoHashes[at], Math.min(downloads, MAX_DOWNLOADS));
  }
  return log.propose(writer.take(state.clock.now()));
}

const OPERATION_BYTES = 25;
/** The rest is for announces and for changes that are not applied yet, so that no replica runs out of room. */
const SHARE_OF_TABLE = 0.9;
