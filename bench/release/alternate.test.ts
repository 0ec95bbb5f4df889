import assert from 'node:assert/strict';
import { test } from 'node:test';
import { median } from '../median.ts';
import { alternate, hasGrown } from './alternate.ts';

test('a machine that suddenly gets slower favours neither version', async () => {
  let runs = 0;
  const figures = await alternate(9, async (side) => {
    const machineMs = ++runs <= 9 ? 100 : 150;
    return [
      { name: 'same', unit: 'ms', value: machineMs },
      { name: 'doubled', unit: 'ms', value: side === 'now' ? 2 * machineMs : machineMs },
    ];
  });
  assert.deepEqual(
    figures.map(({ ratios }) => median(ratios)),
    [1, 2],
  );
});

/** @param nowMs what each run of the new version costs; the old one always costs 100 */
async function judge(nowMs: (run: number) => number) {
  let runs = 0;
  const [figure] = await alternate(3, async (side) => [
    { name: 'start', unit: 'ms', value: side === 'now' ? nowMs(++runs) : 100 },
  ]);
  return { pairs: figure.ratios.length, hasGrown: hasGrown(figure) };
}

test('only a figure that stays high in many pairs has grown', async () => {
  assert.deepEqual(await judge(() => 109), { pairs: 3, hasGrown: false });
  assert.deepEqual(await judge((run) => (run <= 3 ? 130 : 100)), { pairs: 7, hasGrown: false });
  assert.deepEqual(await judge((run) => (run % 3 === 0 ? 100 : 115)), { pairs: 25, hasGrown: true });
});
