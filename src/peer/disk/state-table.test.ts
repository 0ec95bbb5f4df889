import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { type FileState, isSameState } from './file-layer.ts';
import {
  applyChanges,
  bytesOnDisk,
  changesAt,
  haveSameState,
  resized,
  stateIn,
  statesOfRuns,
  stateTable,
} from './state-table.ts';
import { parsedState, storedState } from './stored-state.ts';

/** Nanoseconds since 1970 reach this in the year 2262. */
const LIMIT = 2n ** 63n;
const time = fc.oneof(
  fc.constantFrom(0n, -1n, LIMIT - 1n, LIMIT, -LIMIT, -LIMIT - 1n, 2n * LIMIT),
  fc.bigInt(-LIMIT * 10n ** 9n, LIMIT * 10n ** 9n),
);
// Node gives an inode with the highest bit as a negative number.
const inode = fc.bigInt(-LIMIT, LIMIT - 1n);
const state = fc.record({ bytes: fc.maxSafeNat(), mtimeNs: time, ctimeNs: time, inode }, { noNullPrototype: true });
const states = fc.array(fc.oneof(state, fc.constantFrom(undefined, null)));
const tableOf = (all: readonly (FileState | undefined | null)[]) => stateTable(all.length, (index) => all[index]);

test('a table returns each state, and tells a missing file from an unknown one', async () => {
  const check = fc.property(states, (all) => {
    const table = structuredClone(tableOf(all));
    for (const [index, each] of [...all, null].entries()) {
      assert.deepEqual([stateIn(table, index), bytesOnDisk(table, index)], [each, each?.bytes]);
    }
  });
  await fc.assert(check);
});

test('two rows are the same only if the file is there, and every field is equal', async () => {
  const field = fc.constantFrom('bytes', 'mtimeNs', 'ctimeNs', 'inode');
  const check = fc.property(state, state, field, (one, source, key) => {
    const other = { ...one, [key]: source[key] };
    assert.equal(haveSameState(tableOf([one]), 0, tableOf([null, other]), 1), isSameState(one, other));
    const table = tableOf([one, { ...one, mtimeNs: one.mtimeNs + 2n * LIMIT }, undefined, null]);
    assert.deepEqual(
      [0, 1].map((index) => haveSameState(table, 0, table, index)),
      [true, false],
    );
    for (const index of [2, 3, 4]) assert.equal(haveSameState(table, index, table, index), false);
  });
  await fc.assert(check);
});

test('rows stay the same in changes, in runs and in a table of another size', async () => {
  const check = fc.property(states, fc.nat(10), (all, pick) => {
    const table = tableOf(all);
    const first = Math.min(pick, all.length);
    const changed = stateTable(all.length);
    applyChanges(changed, changesAt(table, [...all.keys()].slice(first)));
    const moved = statesOfRuns(table, [{ from: first, to: 0, count: all.length - first }], all.length);
    for (const [index, each] of all.entries()) {
      assert.deepEqual(stateIn(changed, index), index < first ? null : each);
      assert.deepEqual(stateIn(resized(table, pick), index), index < pick ? each : null);
      if (index >= first) assert.deepEqual(stateIn(moved, index - first), each);
    }
  });
  await fc.assert(check);
});

test('a state stays the same in JSON', async () => {
  await fc.assert(
    fc.property(state, (one) => assert.deepEqual(parsedState(JSON.parse(JSON.stringify(storedState(one)))), one)),
  );
});
