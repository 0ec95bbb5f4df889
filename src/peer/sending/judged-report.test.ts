import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judged } from './judged-report.ts';

test('a machine that cannot say where it saved something is named, and is no success for an exact mode', () => {
  const states = { plain: 'done', 'keep-edits': 'done', mirror: 'paused', update: 'paused' };
  for (const [mode, expected] of Object.entries(states)) {
    const demand = { mode, isFolder: true, hasEarlier: false };
    const { state, reason } = judged({ state: 'done' }, demand);
    assert.equal(state, expected, mode);
    assert.match(reason, /its release cannot/);
    assert.deepEqual(judged({ state: 'done', savedAs: 'exam' }, demand), { state: 'done', savedAs: 'exam' });
  }
});

test('a public correction counts only on a machine that has understood it', () => {
  const demand = { mode: 'keep-edits', isPrivate: false, isFolder: true, hasEarlier: true };
  const done = { state: 'done', savedAs: 'exam' };
  assert.equal(judged({ ...done, isCorrecting: true }, demand).state, 'done');
  assert.equal(judged(done, { ...demand, isPrivate: true }).state, 'done');
  for (const report of [done, { state: 'paused', reason: 'its user has edited exam', editsKept: 1 }]) {
    const { state, reason } = judged(report, demand);
    assert.equal(state, 'paused');
    assert.match(reason, /its release cannot do --keep-edits/);
  }
});
