import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../../../../test/harness/free-ports.ts';
import { StallingProxy } from '../../../../test/harness/stalling-proxy.ts';
import { CHORES_MS } from '../../chores.ts';
import { generateMemberKey } from '../member-key.ts';
import { ELECTION_TIMEOUT_MS, hearing, incarnation, until } from '../member-transport.conformance.ts';
import { TestClock } from '../testing/test-clock.ts';
import { HANDSHAKE_MS, SILENT_MS, STALL_MS, STALLED_MS, STRANDED_TICKS } from './bounds.ts';
import { type LanOptions, openLanTransport } from './lan-transport.ts';
import { newGroup } from './testing/test-network.ts';

/** Prepares two members that hear each other by multicast, and whose connections lead through proxies. */
async function behindProxies(t: TestContext) {
  const clock = new TestClock(t);
  const key = generateMemberKey();
  const common = { clusterName: 'c', cluster: randomUUID(), key, host: '127.0.0.1', ...newGroup() };
  const ports = freePorts(2);
  const proxies = await Promise.all(ports.map((port) => StallingProxy.start(port)));
  t.after(() => Promise.all(proxies.map((proxy) => proxy[Symbol.asyncDispose]())));
  const join = async (place: number, other: Partial<LanOptions> = {}) => {
    const advertise = { host: '127.0.0.1', port: proxies[place].port };
    const own = { self: incarnation(), port: ports[place], advertise, electionTimeoutMs: ELECTION_TIMEOUT_MS };
    const transport = await openLanTransport({ ...common, ...own, ...other });
    t.after(() => transport.close());
    const heard = hearing();
    clock.start(transport, heard.listener);
    return { transport, ...heard };
  };
  const pair = async (other: Partial<LanOptions> = {}) => {
    const [a, b] = [await join(0, other), await join(1, other)];
    for (const [from, to] of [
      [a, b],
      [b, a],
    ]) {
      await until(
        () => from.transport.peers()[0]?.connection === 'multicast',
        'one to hear the datagrams of the other',
      );
      from.transport.send(to.transport.self, 1, new Uint8Array(1));
      await until(() => to.messages.length === 1, 'the other to know that');
    }
    return [a, b];
  };
  return { clock, proxies, join, pair };
}

test('finds a restarted member after an outage even if multicast no longer reaches it', async (t) => {
  const { clock, proxies, join, pair } = await behindProxies(t);
  const [a, b] = await pair({ electionTimeoutMs: undefined });
  for (const proxy of proxies) proxy.stall();
  clock.stall(b.transport);
  await b.transport.close();
  // A thread that stands still now and then must notice it, too.
  for (let passedMs = 0; passedMs < 2 * SILENT_MS; passedMs += 2_000) {
    await clock.pass(2_000);
    clock.jump(2 * STALL_MS);
  }
  assert.ok(a.events.includes('disconnected peer/1: silent'), a.events.join());
  await join(1, { self: incarnation(2, b.transport.self.member), ...newGroup() });
  for (const proxy of proxies) proxy.resume();
  await until(() => a.events.includes('connected peer/2'), 'a to find the member again');
});

test('replaces a silent connection if datagrams keep arriving, but not if its peer stalls again after one', async (t) => {
  const { clock, proxies, pair } = await behindProxies(t);
  const [a, b] = await pair();
  const wake = async () => {
    const heard = a.datagrams.length;
    b.transport.broadcast(new Uint8Array(1));
    await until(() => a.datagrams.length > heard || a.events.length > 1, 'the datagram');
  };
  clock.stall(b.transport);
  for (const proxy of proxies) proxy.stall();
  await clock.pass(2 * STALLED_MS);
  await wake();
  await clock.pass(2 * STALLED_MS);
  assert.deepEqual(a.events, ['connected peer/1']);
  // A real stall of this thread starts the count again.
  for (let i = 0; i < 5 * STRANDED_TICKS && a.events.length === 1; i++) {
    await wake();
    await clock.pass(CHORES_MS);
  }
  assert.equal(a.events[1], 'disconnected peer/1: silent');
});

test('waits for a handshake that stalls for less than the election timeout', async (t) => {
  const { proxies, join } = await behindProxies(t);
  for (const proxy of proxies) proxy.stall();
  const both = [await join(0), await join(1)];
  await until(() => both.every(({ transport }) => transport.counters.connectionsAccepted > 0), 'both dials');
  const dials = () => both.map(({ transport }) => transport.counters.connectionsDialed);
  const before = dials();
  await sleep(HANDSHAKE_MS + 500);
  assert.deepEqual(dials(), before);
  for (const proxy of proxies) proxy.resume();
  await until(() => both.every(({ transport }) => transport.peers().length === 1), 'the connection');
  for (const { transport, events } of both) {
    assert.deepEqual(events, ['connected peer/1']);
    assert.equal(transport.counters.handshakesFailed, 0);
  }
});

test('keeps a connection although this thread stood still twice before it could read from it', async (t) => {
  const common = {
    clusterName: 'c',
    cluster: randomUUID(),
    key: null,
    host: '127.0.0.1',
    port: 0,
    ...newGroup(),
    electionTimeoutMs: ELECTION_TIMEOUT_MS,
  };
  const [a, b] = [
    await openLanTransport({ ...common, self: incarnation() }),
    await openLanTransport({ ...common, self: incarnation() }),
  ];
  t.after(() => Promise.all([a.close(), b.close()]));
  const heard = hearing();
  const clock = new TestClock(t);
  const { datagram } = heard.listener;
  const stalls = [STALLED_MS + 100, 2 * STALL_MS];
  heard.listener.datagram = (from, body) => {
    datagram(from, body);
    // The second datagram is read right after the first one, and before the connection.
    clock.jump(stalls.shift() ?? 0);
  };
  a.start(heard.listener);
  const heardByB = hearing();
  b.start(heardByB.listener);
  await until(() => a.peers()[0]?.connection === 'multicast', 'a to hear the datagrams of b');
  a.send(b.self.member, 1, new Uint8Array(1));
  await until(() => heardByB.messages.length === 1, 'b to know that');
  for (const _ of [...stalls]) b.broadcast(new Uint8Array(1));
  await until(() => stalls.length === 0, 'the stalls');
  b.send(a.self.member, 1, new Uint8Array(1));
  await until(() => heard.messages.length === 1, 'a message');
  assert.deepEqual(heard.events, ['connected peer/1']);
});
