import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judged } from './judged-report.ts';

test('a copy under another name is no success for an update', () => {
  const beside = { state: 'done', savedAs: 'exam (2)', isBeside: true };
  for (const mode of ['plain', 'keep-edits']) assert.equal(judged(beside, mode), beside);
  const { state, reason } = judged(beside, 'update');
  assert.equal(state, 'paused');
  assert.match(reason, /it arrived as .*exam \(2\)/);
});

test('an edit that stops a plain delivery leads to the options that handle it', () => {
  const edited = { state: 'paused', reason: 'its user has edited exam', editsKept: 1 };
  assert.match(judged(edited, 'plain').reason, /--keep-edits accepts edits/);
  assert.equal(judged(edited, 'keep-edits'), edited);
});
