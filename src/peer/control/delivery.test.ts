import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DeliveryWait, LATECOMERS_MS, PATIENCE_MS } from './delivery.ts';
import type { MachineStatus } from './peer-control.ts';

const inStates = (...states: MachineStatus['state'][]): MachineStatus[] =>
  states.map((state, i) => ({
    id: `${i}`,
    name: `${i}`,
    host: `${i}`,
    state,
    bytesDone: 0,
    bytesPerSecond: 0,
    reason: null,
  }));

test('each outage of a machine gets the whole patience, however late it begins', () => {
  const wait = new DeliveryWait(0);
  const looks: [number, MachineStatus['state'], boolean][] = [
    [0, 'downloading', false],
    [100_000, 'silent', false],
    [100_000 + PATIENCE_MS - 1, 'silent', false],
    [100_000 + PATIENCE_MS, 'downloading', false],
    [200_000, 'silent', false],
    [200_000 + PATIENCE_MS, 'silent', true],
  ];
  for (const [atMs, state, isOver] of looks)
    assert.equal(wait.isOver(inStates('done', state), atMs), isOver, `${atMs}`);
});

test('the wait leaves time for latecomers, and ends if nobody answers', () => {
  const wait = new DeliveryWait(0);
  assert.equal(wait.isOver(inStates('done'), 1_000), false);
  assert.equal(wait.isOver(inStates('done'), 1_000 + LATECOMERS_MS), true);
  const lonely = new DeliveryWait(0);
  assert.deepEqual([lonely.isOver([], PATIENCE_MS - 1), lonely.isOver([], PATIENCE_MS)], [false, true]);
});

test('a mistake is not waited for, but the other machines are', () => {
  const about = { name: 'pc', bytesDone: 0, bytesPerSecond: 0, reason: null };
  const mistaken = { ...about, id: 'a', host: null, state: 'silent', mistake: 'key' } as const;
  assert.equal(new DeliveryWait(0).isOver([mistaken], 0), true);
  const wait = new DeliveryWait(0);
  const isOver = (state: 'downloading' | 'done', atMs: number) =>
    wait.isOver([mistaken, { ...about, id: 'b', host: '192.0.2.1', state }], atMs);
  assert.deepEqual(
    [isOver('downloading', 0), isOver('downloading', LATECOMERS_MS), isOver('done', LATECOMERS_MS)],
    [false, false, true],
  );
});
