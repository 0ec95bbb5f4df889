import assert from 'node:assert/strict';
import { test } from 'node:test';
import { timelineOf } from '../testing/made-up-cluster.ts';
import { lastFailover, STEP_MS, stepsDue } from './failover.ts';

const VOTE = 'b asked for votes in term 2';
const STORIES: [what: string, events: string, steps: string[]][] = [
  ['the first election is no failover', 'vote a, master a, joined b, promoted b', []],
  ['a late vote for the master is no failover', 'master a, voted a', []],
  ['the death of a slave is no failover', 'master a, suspected b, died b', []],
  ['a false alarm is no failover', 'master a, suspected a, election b, returned a', []],
  ['no election is invented without a majority', 'master a, died a, election b', ['a died']],
  ['a member that did not vote saw no election', 'master a, died a, master b', ['a died', 'b took over']],
  ['the death may be noticed last', 'master a, voted b, master b, died a', ['a died', VOTE, 'b took over']],
  ['a handover is no death', 'master a, voted b, handed-over a, master b', ['a handed over', VOTE, 'b took over']],
  ['only the last failover counts', 'master a, died a, master b, joined d, left b', ['b was stopped']],
  [
    'a false alarm keeps the last failover',
    'master a, died a, master b, suspected b, returned b',
    ['a died', 'b took over'],
  ],
  [
    'the replacement ends a failover',
    'master a, suspected a, died a, vote b, master b, joined d, promoted d, removed a, joined e',
    ['a died', VOTE, 'b took over', 'd joined to copy the data', 'd has the data and got a vote'],
  ],
];

for (const [what, events, steps] of STORIES) {
  test(what, () => {
    const shown = lastFailover(timelineOf(events)).map(({ member, text }) => `${member.name} ${text}`);
    assert.deepEqual(shown, steps);
  });
}

test('steps that took milliseconds appear one by one, unless the clock was set back', () => {
  const steps = lastFailover(timelineOf('master a, died a, vote b, master b'));
  const countAfter = (ms: number) => stepsDue(steps, steps[0].at + ms).length;
  assert.deepEqual([-900, STEP_MS - 1, STEP_MS, 2 * STEP_MS].map(countAfter), [1, 1, 2, 3]);
  assert.equal(countAfter(-60_000), 3);
});
