import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { COUNTER } from '../base/counters.ts';
import type { ForwardedRequest, Outcome } from '../base/messages/forward-messages.ts';
import { elect, threeInstances } from './testing/test-instances.ts';

describe('requests from a slave to the master', () => {
  const http: ForwardedRequest = { type: 'http', path: '/announce', query: 'a=b', ip: [127, 0, 0, 1] };

  test('each get their own outcome', async () => {
    const instances = threeInstances();
    const [master, ...slaves] = instances;
    elect(master, instances);
    master.answer = async (request) => ({ status: 200, body: new TextEncoder().encode(JSON.stringify(request)) });
    await Promise.all(
      slaves.flatMap((slave) =>
        Array.from({ length: 50 }, async (_, i) => {
          const request = { ...http, query: `${slave.log.self}=${i}` };
          const { status, body } = await slave.forwarder.ask(request);
          const stamped = { ...request, stamp: slave.forwarder.stamps.own };
          assert.deepEqual([status, JSON.parse(new TextDecoder().decode(body))], [200, stamped]);
        }),
      ),
    );
    assert.equal(master.asked.length, 100);
    assert.equal(slaves[0].counters[COUNTER.httpForwarded], 50);
  });

  test('are refused if no master is known', async () => {
    const [slave] = threeInstances();
    await assert.rejects(slave.forwarder.ask(http), { code: 'NOT_MASTER' });
    assert.equal(slave.forwarder.canForward, false);
    slave.log.setMaster('one');
    assert.equal(slave.forwarder.canForward, false, 'it is the master itself');
    await assert.rejects(slave.forwarder.ask(http), { code: 'NOT_MASTER' });
  });

  test('fail when the master is replaced or lost', async () => {
    for (const next of ['three', undefined]) {
      const instances = threeInstances();
      const [master, slave] = instances;
      elect(master, instances);
      master.answer = () => new Promise(() => {});
      const asked = [
        slave.forwarder.ask(http),
        slave.forwarder.ask({ type: 'change-admission', change: { mode: 'deny' } }),
      ];
      slave.log.setMaster('one');
      slave.log.setMaster(next);
      for (const outcome of asked) await assert.rejects(outcome, { code: 'UNCERTAIN' });
    }
  });

  test('to step down survive the change of master, and the former master reports the outcome', async () => {
    const instances = threeInstances();
    const [master, slave, other] = instances;
    elect(master, instances);
    master.answer = async () => {
      elect(other, instances);
      return { status: 200, body: new Uint8Array(0) };
    };
    assert.equal((await slave.forwarder.ask({ type: 'step-down' })).status, 200);
  });

  test('time out if the master does not reply, and a late outcome is not taken for another request', async (t: TestContext) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const instances = threeInstances();
    const [master, slave] = instances;
    elect(master, instances);
    const late = Promise.withResolvers<Outcome>();
    master.answer = () => late.promise;
    const given = assert.rejects(slave.forwarder.ask(http), { code: 'UNCERTAIN' });
    t.mock.timers.tick(4_000);
    const later = slave.forwarder.ask({ ...http, query: 'later' });
    t.mock.timers.tick(1_000);
    await given;
    t.mock.timers.reset();
    await waitFor('both requests', () => master.asked.length === 2);
    late.resolve({ status: 200, body: Uint8Array.of(9) });
    assert.deepEqual((await later).body, Uint8Array.of(9));
  });

  test('are refused when too many are waiting', async () => {
    const instances = threeInstances();
    const [master, slave] = instances;
    elect(master, instances);
    master.answer = () => new Promise(() => {});
    const waiting: Promise<unknown>[] = [];
    for (let i = 0; i < 4_096; i++) waiting.push(slave.forwarder.ask(http).catch(() => 'failed'));
    await assert.rejects(slave.forwarder.ask(http), { code: 'NOT_MASTER' });
    slave.log.setMaster(undefined);
    assert.deepEqual(new Set(await Promise.all(waiting)), new Set(['failed']));
  });
});
