import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alternate } from './alternate.ts';

test('a machine that suddenly gets slower favours neither version', async () => {
  let runs = 0;
  const { ratios } = await alternate(9, 0, async (side) => {
    const machineMs = ++runs <= 9 ? 100 : 150;
    return [
      { name: 'same', unit: 'ms', value: machineMs },
      { name: 'doubled', unit: 'ms', value: side === 'now' ? 2 * machineMs : machineMs },
    ];
  });
  assert.deepEqual(ratios, [1, 2]);
});
