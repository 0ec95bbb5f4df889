import assert from 'node:assert/strict';
import { openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Logger } from '../../runtime/logger.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import type { Event } from '../consensus/events.ts';
import { SnapshotFiles } from '../engine/snapshot-files.ts';
import { SnapshotTransfers } from './snapshot-transfers.ts';
import { until } from './testing/test-cluster.ts';

test('a master that cannot make snapshots says so once, although members keep asking', async () => {
  const log = join(temporaryFolder(), 'log');
  const events: Event[] = [];
  const transfers = new SnapshotTransfers({
    files: new SnapshotFiles(temporaryFolder(), 0),
    make: () => Promise.reject(new Error('the disk is full')),
    step: (event) => events.push(event),
    core: () => assert.fail('there is no snapshot to compare with the log'),
    fail: (error) => assert.fail(error),
    onSent: () => assert.fail('nothing was sent'),
    logger: new Logger({ level: 'warn', format: 'text', fd: openSync(log, 'a') }, 'cluster'),
  });
  for (const to of ['a', 'b']) {
    transfers.read({ type: 'read-snapshot', to, transfer: 1, index: null, offset: 0, maxBytes: 1_000 });
  }
  await until(() => events.length === 2, 'both members were told to wait');
  assert.deepEqual(
    events.map((event) => event.type === 'snapshot-read' && event.chunk),
    [null, null],
  );
  assert.equal(readFileSync(log, 'utf8').match(/the disk is full/g)?.length, 1);
  assert.deepEqual(transfers.problems, ['cannot-copy']);
});
