import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testFiles } from '../tiers.ts';
import { groupFiles } from './file-groups.ts';

test('every file is in exactly one group', () => {
  const files = testFiles('quick');
  const groups = groupFiles(files, () => '');
  assert.deepEqual(groups.flat().sort(), files);
});

test('a file that changes or measures its process shares it with no other', () => {
  for (const text of ['process.env.HOME = home', 'process.memoryUsage()', '// Needs its own process: it forks.']) {
    const groups = groupFiles(['a', 'b', 'c'], (file) => (file === 'b' ? text : 't.mock.fn()'));
    assert.deepEqual(groups, [['a', 'c'], ['b']], text);
  }
});
