import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryLog } from '../../../test/harness/memory-log.ts';
import { ClusterClock } from '../state/cluster-clock.ts';
import { TrackerState } from '../state/tracker-state.ts';
import { DEFAULT_LIMITS } from '../swarms/swarm-table.ts';
import { raiseDownloadCounts } from './download-counts.ts';

const [A, B] = ['a', 'b'].map((digit) => digit.repeat(40));

function master() {
  const [log, state] = [new MemoryLog('a'), new TrackerState(new ClusterClock())];
  log.setMaster('a');
  log.decide = async () => state.apply(BigInt(log.proposed.length), log.proposed[log.proposed.length - 1]);
  return { log, state, raise: (sha1: string, count: number) => raiseDownloadCounts([[sha1, count]], state, log) };
}

test('an import only raises a count, and does not look like new downloads', async () => {
  const { state, raise } = master();
  for (const count of [5, 7, 7, 6]) await raise(A, count);
  assert.deepEqual([state.table.swarms.size, state.table.completedOf(0), state.downloads], [1, 7, 0]);
});

test('nothing is logged that a member could not hold', async () => {
  const { log, state, raise } = master();
  await raise(A, 1);
  Object.defineProperty(state.table.swarms, 'size', { value: DEFAULT_LIMITS.swarms - 1 });
  await assert.rejects(raise(B, 1), { code: 'TABLE_FULL' });
  assert.equal(log.proposed.length, 1);
});
