import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alternate } from './alternate.ts';

test('a machine that gets slower and slower favours neither version', async () => {
  let machineMs = 100;
  const { before, now } = await alternate(10, 0, async (side) => {
    machineMs += 10;
    return [
      { name: 'same', unit: 'ms', value: machineMs },
      { name: 'doubled', unit: 'ms', value: side === 'now' ? 2 * machineMs : machineMs },
    ];
  });
  const ratios = now.map(({ value }, index) => value / before[index].value);
  assert.deepEqual(ratios, [1, 2]);
});
