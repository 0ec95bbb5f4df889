import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { otherMember } from '../../../test/harness/memory-tracker.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { KIND_OUTCOME } from '../base/messages/forward-messages.ts';
import {
  byNumber,
  connectRequest,
  elect,
  mockClock,
  threeInstances,
  tracker,
  transactionOf,
} from './testing/test-instances.ts';

describe('a slave that cannot reach the master', () => {
  test('forwards datagrams and requests through another slave until the master is reachable again', async (t) => {
    const clock = mockClock(t);
    const instances = threeInstances();
    const [master, slave, other] = instances;
    elect(master, instances);
    const { asked } = tracker(master);
    const { sockets, log, forwarder } = slave;
    log.cutFrom(master.log);
    for (const socket of sockets) socket.arrive(connectRequest(1, socket.family));
    log.setMaster(undefined);
    for (const socket of sockets) socket.arrive(connectRequest(2, socket.family));
    assert.deepEqual(asked, []);

    log.members = [otherMember({ id: 'one', alive: false }), otherMember({ id: 'three' })];
    clock.now += 400;
    log.setMaster(undefined);
    assert.equal(forwarder.canForward, false, 'there may be an election');
    clock.now += 400;
    log.setMaster(undefined);
    for (const socket of sockets) socket.arrive(connectRequest(3, socket.family));
    for (const socket of sockets) {
      await waitFor('the answers', () => socket.sent.length === 3);
      assert.deepEqual(socket.sent.map(transactionOf), [1, 2, 3]);
    }
    assert.deepEqual((await forwarder.ask({ type: 'step-down' })).body, Uint8Array.of(1, 2, 3));
    assert.deepEqual(other.asked, []);

    log.heal();
    log.members = [];
    log.setMaster('one');
    const passedOn = other.log.sent.length;
    sockets[0].arrive(connectRequest(4));
    await waitFor('the direct answer', () => sockets[0].sent.length === 4);
    assert.equal(other.log.sent.length, passedOn);
  });

  test('passes on one reply to each request, even if the master received it twice', async (t) => {
    const clock = mockClock(t);
    const instances = threeInstances();
    const [master, slave] = instances;
    elect(master, instances);
    const atMaster = tracker(master);
    atMaster.pause();
    // The client repeats the second request itself. Only its newer copy is sent again.
    slave.sockets[0].arrive(connectRequest(1), connectRequest(2), connectRequest(2));
    await waitFor('the master to have them', () => atMaster.asked.length === 3);
    slave.log.members = [otherMember({ id: 'one', alive: false }), otherMember({ id: 'three' })];
    slave.log.setMaster('one');
    clock.now += 1_000;
    slave.log.setMaster('one');
    await waitFor('the master to have them again', () => atMaster.asked.length === 5);
    slave.log.members = [];
    slave.log.setMaster('one');
    await waitFor('the master to have them once more', () => atMaster.asked.length === 7);
    atMaster.resume();
    slave.sockets[0].arrive(connectRequest(3));
    await waitFor('the last answer', () => slave.sockets[0].sent.some((reply) => transactionOf(reply) === 3));
    assert.deepEqual(slave.sockets[0].sent.map(transactionOf).sort(byNumber), [1, 2, 3]);
  });

  test('tries one slave after another until it gets a reply', async (t) => {
    const clock = mockClock(t);
    const instances = threeInstances();
    const [master, slave, other] = instances;
    elect(master, instances);
    tracker(master);
    slave.log.members = [otherMember({ id: 'gone' }), otherMember({ id: 'three' })];
    slave.log.setMaster(undefined);
    slave.sockets[0].arrive(connectRequest(1));
    for (let second = 0; second < 2; second++) {
      clock.now += 1_000;
      slave.log.setMaster(undefined);
    }
    await waitFor('the answer', () => slave.sockets[0].sent.length > 0);
    assert.deepEqual(
      slave.log.sent.map(({ to }) => to),
      ['gone', 'three'],
    );
    assert.equal(other.log.sent.length, 2);
  });

  test('does not relay requests that were already relayed, so that they cannot loop', async (t) => {
    const clock = mockClock(t);
    const [, two, three] = threeInstances();
    // Each believes that the other follows a master.
    two.log.members = [otherMember({ id: 'three' })];
    three.log.members = [otherMember({ id: 'two' })];
    for (const { log } of [two, three]) log.setMaster(undefined);
    clock.now += 1_000;
    for (const { log } of [two, three]) log.setMaster(undefined);
    two.sockets[0].arrive(connectRequest(1));
    const refused = await two.forwarder.ask({ type: 'step-down' });
    assert.equal(refused.status, 409);
    assert.equal(two.log.sent.length, 2);
    assert.deepEqual(
      three.log.sent.map(({ message }) => message[0]),
      [KIND_OUTCOME],
    );
  });
});
