import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Emitter } from '../../../runtime/emitter.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import type { MachineStatus } from '../../base/peer-control.ts';
import { DeliveryWait, everywhere, LATECOMERS_MS, SILENCE_TIMEOUT_MS } from './delivery-wait.ts';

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

test('each outage of a machine gets the whole timeout, however late it begins', () => {
  const wait = new DeliveryWait(0);
  const checks: [number, MachineStatus['state'], boolean][] = [
    [0, 'downloading', false],
    [100_000, 'silent', false],
    [100_000 + SILENCE_TIMEOUT_MS - 1, 'silent', false],
    [100_000 + SILENCE_TIMEOUT_MS, 'downloading', false],
    [200_000, 'silent', false],
    [200_000 + SILENCE_TIMEOUT_MS, 'silent', true],
  ];
  for (const [atMs, state, isOver] of checks)
    assert.equal(wait.isOver(inStates('done', state), atMs), isOver, `${atMs}`);
});

test('the wait leaves time for latecomers, and ends if nobody answers', () => {
  const wait = new DeliveryWait(0);
  assert.equal(wait.isOver(inStates('done'), 1_000), false);
  assert.equal(wait.isOver(inStates('done'), 1_000 + LATECOMERS_MS), true);
  const lonely = new DeliveryWait(0);
  assert.deepEqual([lonely.isOver([], SILENCE_TIMEOUT_MS - 1), lonely.isOver([], SILENCE_TIMEOUT_MS)], [false, true]);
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

/** Waits for one machine. Returns when and how the wait has ended, or undefined after half a minute. */
async function outcome(t: TestContext, timeoutMs: number, machineAt: (ms: number) => Partial<MachineStatus>) {
  const { scope, clock } = testScope(t);
  const machines = async () => [{ ...inStates('downloading')[0], name: 'pc', ...machineAt(clock.now()) }];
  const status = async () => ({ machines: await machines() });
  const changes = new Emitter();
  scope.every(200, () => isDeepStrictEqual(machineAt(clock.now()), machineAt(clock.now() - 200)) || changes.emit());
  const ended = everywhere({ status, changes }, { timeoutMs }, scope).then(
    () => 'done',
    ({ code, message }) => `${clock.now()} ${code} ${message}`,
  );
  return await Promise.race([ended, clock.advance(30_000)]);
}

test('a time limit counts from the last progress, and names the machine with its reason', async (t) => {
  const stall = { code: 'DISK', message: 'waiting for the disk', since: 0 };
  const stopping = (ms: number) => ({
    bytesDone: Math.min(ms, 5_000),
    bytesPerSecond: Math.max(0, 11_000 - ms),
    ...(ms >= 15_000 && { stall }),
  });
  assert.match((await outcome(t, 12_000, stopping))!, /^17000 TIMED_OUT .*pc \(waiting for the disk\)/);
  assert.match((await outcome(t, 2_000, () => ({ state: 'asked' })))!, /^2000 TIMED_OUT .*has not accepted/);
});

test('a time limit spares slow and busy machines, and the wait for latecomers', async (t) => {
  assert.equal(await outcome(t, 1_000, () => ({ bytesPerSecond: 5 })), undefined);
  assert.equal(await outcome(t, 10_000, () => ({})), undefined);
  assert.equal(await outcome(t, 1_000, () => ({ stall: { code: 'PREPARING', message: '', since: 0 } })), undefined);
  assert.equal(await outcome(t, 1_000, () => ({ state: 'done' })), 'done');
});

test('a complete search ends the wait with the last report, but not while a machine is silent', async (t) => {
  const { scope, clock } = testScope(t);
  const changes = new Emitter();
  let machines = inStates('done', 'silent');
  const status = async () => ({ machines, isSearchComplete: true });
  const ended = everywhere({ status, changes }, {}, scope).then(() => 'done');
  assert.equal(await Promise.race([ended, clock.advance(1_010)]), undefined);
  machines = inStates('done', 'done');
  changes.emit();
  assert.equal(await Promise.race([ended, clock.advance(10)]), 'done');
});

test('without changes, the wait asks for the machines only once more, before it gives up', async (t) => {
  const { scope, clock } = testScope(t);
  const status = t.mock.fn(async () => ({ machines: inStates('done', 'silent') }));
  const onProgress = t.mock.fn();
  const changes = new Emitter();
  const ended = everywhere({ status, changes }, { onProgress }, scope).catch(({ code }) => `${clock.now()} ${code}`);
  assert.equal(
    await Promise.race([ended, clock.advance(2 * SILENCE_TIMEOUT_MS)]),
    `${SILENCE_TIMEOUT_MS} NOT_EVERYWHERE`,
  );
  assert.deepEqual([status.mock.callCount(), changes.hasListeners], [2, false]);
  assert.ok(onProgress.mock.callCount() > 100);
});
