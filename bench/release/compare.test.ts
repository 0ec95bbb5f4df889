import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compare } from './compare.ts';

test('a figure has grown if most pairs show more than a tenth', () => {
  const figures = [
    { name: 'start', unit: 'ms', isStart: true, before: 100, now: 109, ratios: [1.09, 3, 1] },
    { name: 'idle', unit: 'MiB', before: 50, now: 60, ratios: [1.2, 1.2, 1] },
  ] as const;
  const { rows, grown } = compare(figures, '0.3.0', 20);
  assert.deepEqual(grown, ['idle: 20 % more memory']);
  assert.deepEqual(rows[1], ['start', 'ms', '100.0', '109.0', '1.09', '3', '1.00 to 3.00', '5.0', '5.5']);
});
