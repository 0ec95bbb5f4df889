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

test('in the system tier, only unit tests and simulated stories share processes, and not with each other', () => {
  const groups = [
    ['a.unit.system.test.ts', 'b.unit.system.test.ts'],
    ['c.sim.system.test.ts', 'd.sim.system.test.ts'],
    ['e.system.test.ts'],
    ['f.system.test.ts'],
    ['g.timing.test.ts'],
    ['test/faults/h.test.ts'],
    ['test/faults/i.test.ts'],
  ];
  assert.deepEqual(
    groupFiles(groups.flat(), () => ''),
    groups,
  );
});
