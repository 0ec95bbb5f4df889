import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NearbyMachineView } from '../../../../../src/api/peer/send/machine-schemas.ts';
import { groupsOf, groupText } from './machine-words.ts';

const machine = (labels: string[], accepts = true) => ({ labels, accepts }) as NearbyMachineView;

test('groups count the machines that would get an offer, whatever the case of their labels', () => {
  assert.deepEqual(groupsOf([machine(['b', 'B']), machine(['a', 'b']), machine(['a', 'c'], false)]), [
    { target: 'all', count: 2 },
    { target: 'a', count: 1 },
    { target: 'b', count: 2 },
  ]);
});

test('labels of a stranger neither pose as other targets nor crowd out those of a room', () => {
  const many = Array.from({ length: 50 }, (_, i) => `a${i}`);
  const stranger = machine(['ALL', '10.0.0.1', 'fe80::1', 'two words', ...many]);
  const targets = groupsOf([stranger, machine(['room']), machine(['room'])]).map(({ target }) => target);
  assert.deepEqual(targets, ['all', ...many.slice(0, 7), 'room']);
});

test('the text about a group names its machines with another key', () => {
  const machines = [
    { name: 'pc-1', labels: ['lab'], accepts: true },
    { name: 'pc-2', labels: ['Lab'], accepts: false },
    { name: 'pc-3', labels: [], accepts: false },
  ];
  assert.match(groupText({ target: 'lab', count: 1 }, machines), /keys differ: pc-2\.$/);
  assert.match(groupText({ target: 'all', count: 1 }, machines), /keys differ: pc-2, pc-3\.$/);
  assert.doesNotMatch(groupText({ target: 'all', count: 1 }, machines.slice(0, 1)), /Left out/);
});
