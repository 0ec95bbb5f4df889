import assert from 'node:assert/strict';
import { test } from 'node:test';
import { handIns } from './hand-ins.ts';

const machines = ['pc-1', 'pc-2', 'pc-3', 'pc-4'].map((name) => ({ name, labels: ['room'] }));
const from = (sentBy, state = 'seeding') => ({ sentBy, state, added: 5 });
const facts = { machines, ownLabels: [], offers: [], contents: [from('pc-1')] };

test('only a whole file counts as handed in', () => {
  const contents = [from('pc-1'), from('pc-1'), from('pc-2', 'downloading'), from('visitor')];
  const missing = [
    { name: 'pc-2', reason: 'its file has not arrived whole' },
    { name: 'pc-3', reason: 'its offer waits for you to accept it' },
    { name: 'pc-4', reason: 'nothing has arrived' },
  ];
  const offers = [{ from: 'pc-3', isPrivate: true }];
  assert.deepEqual(handIns({ ...facts, contents, offers }), [{ label: 'room', since: 5, done: 1, total: 4, missing }]);
});

test('one answer does not count for two machines of one name', () => {
  assert.equal(handIns({ ...facts, machines: [machines[0], machines[0]] })[0].done, 0);
});

test('a pupil who gets a file from the teacher or a neighbour collects nothing', () => {
  assert.deepEqual(handIns({ ...facts, ownLabels: ['Room'], contents: [from('teacher'), from('pc-1')] }), []);
});
