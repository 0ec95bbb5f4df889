import assert from 'node:assert/strict';
import { test } from 'node:test';
import { verdict } from '../promise/verdict.ts';

const known = { file: 'a.test.ts', name: 'one', wrongResult: 'it was wrong' };

test('only the listed failures keep the promise, and each listed one must occur', () => {
  assert.equal(verdict([known], [known]).isKept, true);
  for (const other of [
    { ...known, name: 'two' },
    { ...known, file: 'b.test.ts' },
  ]) {
    const { isKept, lines } = verdict([known, other], [known]);
    assert.deepEqual([isKept, lines.at(-1)], [false, `BROKEN    ${other.file}: ${other.name}`]);
  }
  assert.match(verdict([], [known]).lines.join(), /^OUTDATED/);
  assert.equal(verdict([], [known]).isKept, false);
});
