import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listStates, stateIn } from './state-list.ts';

test('a list of states returns each state, and tells a missing file from one that is not listed', () => {
  const stateOf = (index: number) =>
    [{ bytes: 2 ** 40 + index, changed: `-${index} 17`, inode: `${2n ** 63n}` }, undefined, null][index % 3];
  for (const count of [0, 1, 256, 1_000]) {
    const list = structuredClone(listStates(count, stateOf));
    for (let index = 0; index < count; index++) assert.deepEqual(stateIn(list, index), stateOf(index));
    assert.equal(stateIn(list, count), null);
  }
});
