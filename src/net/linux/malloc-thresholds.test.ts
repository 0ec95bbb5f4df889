import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freeBuffer } from '../../runtime/free-buffer.ts';
import { hasBatchedCalls } from '../platform.ts';

const MIB = 1 << 20;

test('large buffers return to the system, even after a larger one was freed', { skip: !hasBatchedCalls }, async () => {
  const { fixMallocThresholds } = await import('./malloc-thresholds.ts');
  freeBuffer(new Uint8Array(16 * MIB));
  fixMallocThresholds();
  const buffers = Array.from({ length: 64 }, () => new Uint8Array(MIB).fill(1));
  const before = process.memoryUsage.rss();
  // Every other one stays, so that the free space is in the middle of the heap.
  for (let i = 0; i < buffers.length; i += 2) freeBuffer(buffers[i]);
  const returned = (before - process.memoryUsage.rss()) / MIB;
  assert.ok(returned > 16, `${returned} of 32 MiB`);
});
