import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BatchWriter, batchTime } from '../../base/log/operations.ts';
import { Backlog } from './backlog.ts';

const FORGET_BYTES = 21;

function forgetAt(ms: number): Uint8Array {
  const writer = new BatchWriter(1_024);
  writer.forget(new Uint8Array(20).fill(ms / 25), 0);
  return writer.take(ms);
}

test('keeps one batch for each second, with all operations in their order', () => {
  const backlog = new Backlog();
  for (let index = 0; index < 120; index++) backlog.add(BigInt(index), forgetAt(25 * index));
  const { batches } = backlog;
  assert.deepEqual(
    batches.map(({ index, batch }) => [index, batchTime(batch)]),
    [
      [39n, 975],
      [79n, 1_975],
      [119n, 2_975],
    ],
  );
  const firstBytes = batches.flatMap(({ batch }) => [...batch.subarray(16)].filter((_, at) => at % FORGET_BYTES === 1));
  assert.deepEqual(firstBytes, [...Array(120).keys()]);
  assert.equal(backlog.loggedBytes, 120 * FORGET_BYTES);
});

test('joins nothing to a batch that a transaction may be writing', () => {
  const backlog = new Backlog();
  backlog.add(1n, forgetAt(0));
  assert.equal(backlog.batches.length, 1);
  backlog.add(2n, forgetAt(25));
  backlog.drop(1n);
  assert.equal(backlog.loggedBytes, FORGET_BYTES);
  backlog.drop(2n);
  assert.deepEqual([backlog.isEmpty, backlog.memoryBytes, backlog.batches], [true, 0, []]);
});
