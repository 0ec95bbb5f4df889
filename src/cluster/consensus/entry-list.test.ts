import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { batchEntry, type Entry, noopEntry } from './entry.ts';
import { EntryList } from './entry-list.ts';

const STEP = fc.oneof(
  { weight: 8, arbitrary: fc.record({ push: fc.constantFrom(-1, 0, 50, 4_096, 4_096, 4_096, 4_097) }) },
  { weight: 1, arbitrary: fc.constant({ pop: true }) },
  { weight: 1, arbitrary: fc.record({ shift: fc.nat(12) }) },
);

test('holds the same entries as an array, and never releases a buffer that one of them needs', async () => {
  await fc.assert(
    fc.property(fc.array(STEP, { maxLength: 150, size: 'max' }), (steps) => {
      const list = new EntryList();
      const model: Entry[] = [];
      for (const [number, step] of steps.entries()) {
        if ('push' in step) {
          const entry = () =>
            step.push < 0
              ? noopEntry(number, number)
              : batchEntry(number, number, new Uint8Array(step.push).fill(number));
          list.push(entry());
          model.push(entry());
        } else if ('shift' in step) {
          list.shift(model.splice(0, step.shift).length, (bytes) => bytes.fill(255));
        } else if (model.pop()) list.pop();
      }
      assert.deepEqual(
        Array.from({ length: list.length }, (_, at) => list.at(at, model[at].index)),
        model,
      );
    }),
    { numRuns: 40 },
  );
});

test('small batches take little more than their bytes, and are released with the last one of their buffer', () => {
  const list = new EntryList();
  for (let index = 1; index <= 20_000; index++) list.push(batchEntry(index, 1, new Uint8Array(50)));
  const buffers = new Set(Array.from({ length: list.length }, (_, at) => list.at(at, at + 1).data.buffer));
  const retained = () => [...buffers].reduce((bytes, { byteLength }) => bytes + byteLength, 0);
  assert.ok(retained() < 1.1 * 20_000 * 50);
  list.shift(list.length, ({ buffer }) => buffers.delete(buffer));
  assert.equal(buffers.size, 1);
});
