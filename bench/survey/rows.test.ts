import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Measured } from './measure.ts';
import { growsFasterThanInput, needsUsualSize, type Row, sortedByGap } from './rows.ts';

function rowOf(small: number, usual: number, large: number): Row {
  const measured = (wallMs: number): Measured => ({
    through: 'command',
    name: 'job',
    rival: 'node',
    rivalMs: 50,
    wallMs,
  });
  return { small: measured(small), usual: measured(usual), large: measured(large) };
}

test('a slow start does not hide quadratic work', () => {
  assert.equal(growsFasterThanInput(rowOf(300, 320, 2_300)), true);
});

test('linear work and noise are not flagged', () => {
  assert.equal(growsFasterThanInput(rowOf(305, 800, 5_300)), false);
  assert.equal(growsFasterThanInput(rowOf(300, 290, 380)), false);
});

test('only a job that has grown is measured at the usual size', () => {
  assert.equal(needsUsualSize(rowOf(300, 0, 380)), false);
  assert.equal(needsUsualSize(rowOf(300, 0, 2_300)), true);
});

test('the widest gap at any size comes first', () => {
  const rows = [rowOf(200, 200, 200), rowOf(100, 100, 900), rowOf(500, 100, 100)];
  assert.deepEqual(sortedByGap(rows), [rows[1], rows[2], rows[0]]);
});
