import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listStates, stateIn } from './state-list.ts';

test('a list of states returns each state, and tells a missing file from one that is not listed', () => {
  const stateOf = (place: number) =>
    [{ bytes: 2 ** 40 + place, changed: `-${place} 17`, inode: `${2n ** 63n}` }, undefined, null][place % 3];
  for (const count of [0, 1, 256, 1_000]) {
    const list = structuredClone(listStates(count, stateOf));
    for (let place = 0; place < count; place++) assert.deepEqual(stateIn(list, place), stateOf(place));
    assert.equal(stateIn(list, count), null);
  }
});
