import assert from 'node:assert/strict';
import { test } from 'node:test';
import { REPLACED_ENDING, replacedEnding } from './replaced-names.ts';

test('an ending has the local day, and the pattern finds it', () => {
  for (const hour of [0, 23]) {
    const unixMs = new Date(2026, 2, 31, hour, 30).getTime();
    const endings = [1, 12].map((number) => replacedEnding(unixMs, number));
    assert.deepEqual(endings, [' (replaced 2026-03-31)', ' (replaced 2026-03-31, 12)']);
    for (const ending of endings) assert.equal(`task${ending}.txt`.replace(REPLACED_ENDING, ''), 'task.txt');
  }
});
