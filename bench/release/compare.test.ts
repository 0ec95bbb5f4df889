import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compare } from './compare.ts';

test('a figure has grown if most rounds show more than a tenth', () => {
  const figures = (time: number, memory: number) =>
    [
      { name: 'start', unit: 'ms', value: time, isStart: true },
      { name: 'idle', unit: 'MiB', value: memory },
    ] as const;
  const rounds = [figures(109, 60), figures(300, 60), figures(100, 50)].map((now) => ({
    before: figures(100, 50),
    now,
    ratios: [now[0].value / 100, now[1].value / 50],
    nodeMs: 20,
  }));
  const { rows, grown } = compare(rounds, '0.3.0');
  assert.deepEqual(grown, ['idle: 20 % more memory']);
  assert.deepEqual(rows[1], ['start', 'ms', '100.0', '109.0', '1.09', '1.00 to 3.00', '5.0', '5.5']);
});
