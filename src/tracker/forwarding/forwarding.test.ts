import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { otherMember } from '../../../test/harness/memory-tracker.ts';
import { EVENT_STARTED, EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import { MAX_MESSAGES_QUEUED_BYTES } from '../../cluster/engine/message-flow.ts';
import { BATCH_SLOTS } from '../../net/udp/udp-socket.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { COUNTER } from '../base/counters.ts';
import { bundleCount } from '../base/messages/datagram-bundle.ts';
import { KIND_DATAGRAMS, KIND_OUTCOME, KIND_REPLIES, KIND_REQUEST } from '../base/messages/forward-messages.ts';
import {
  announceRequest,
  answerAtOnce,
  answered,
  answerLater,
  byNumber,
  byPort,
  connectRequest,
  datagrams,
  elect,
  mockClock,
  threeInstances,
  tracker,
  transactionOf,
} from './testing/test-instances.ts';

describe('datagrams that clients send to slaves', () => {
  test('mark their socket as behind while they arrive faster than the master replies', async (t) => {
    mockClock(t);
    const [slave, master] = threeInstances();
    elect(master, [slave, master]);
    const { answer, kept } = answerLater(master);
    const [socket] = slave.sockets;
    let sent = 0;
    const send = (batches: number) => {
      for (let batch = 0; batch < batches; batch++) {
        socket.arrive(...Array.from({ length: BATCH_SLOTS }, () => connectRequest(++sent)));
      }
    };
    send(64);
    assert.ok(!socket.isBehind);
    send(1);
    assert.ok(socket.isBehind);
    await waitFor('the master to have all requests', () => kept() === sent);
    answer();
    await waitFor('the replies', () => socket.sent.length === sent);
    send(1);
    assert.ok(!socket.isBehind);
  });

  test('do not mark their socket as behind any more once this instance is the master', (t) => {
    mockClock(t);
    const [own, old] = threeInstances();
    elect(old, [own, old]);
    const [socket] = own.sockets;
    for (let batch = 0; batch <= 64; batch++) {
      socket.arrive(...Array.from({ length: BATCH_SLOTS }, (_, slot) => connectRequest(batch * BATCH_SLOTS + slot)));
    }
    assert.ok(socket.isBehind);
    answerAtOnce(own);
    elect(own, [own, old]);
    own.receiver.answerHeld();
    assert.ok(!socket.isBehind);
  });

  test('are answered from the socket that received them, on every slave', async () => {
    const instances = threeInstances();
    const [master, ...slaves] = instances;
    elect(master, instances);
    answerAtOnce(master);
    const asked = slaves.flatMap((slave, i) =>
      slave.sockets.map((socket, j) => ({ socket, sent: datagrams(socket.family, 40, 1_000 * (4 * i + j)) })),
    );
    for (const { socket, sent } of asked) socket.arrive(...sent);
    for (const { socket, sent } of asked) {
      await waitFor('the answers', () => socket.sent.length >= sent.length);
      assert.deepEqual(socket.sent, answered(sent));
    }
    for (const { counters } of slaves) assert.equal(counters[COUNTER.udpForwarded], 4 * 40);
  });

  test('are answered from the right socket even if replies come late and in another order', async () => {
    const instances = threeInstances();
    const [master, ...slaves] = instances;
    elect(master, instances);
    const later = answerLater(master);
    const asked = slaves.flatMap((slave, i) =>
      slave.sockets.map((socket, j) => ({ socket, sent: datagrams(socket.family, BATCH_SLOTS, 1_000 * (4 * i + j)) })),
    );
    // Alternate between the sockets, so that each batch of replies is for several slaves and sockets.
    for (let at = 0; at < BATCH_SLOTS; at++) for (const { socket, sent } of asked) socket.arrive(sent[at]);
    await waitFor('all datagrams', () => later.kept() === asked.length * BATCH_SLOTS);
    later.answer();
    for (const { socket, sent } of asked) {
      await waitFor('the answers', () => socket.sent.length >= sent.length);
      assert.deepEqual(socket.sent.toSorted(byPort), answered(sent).toSorted(byPort));
    }
  });

  test('are lost if the network loses them, without affecting other slaves', async () => {
    const instances = threeInstances();
    const [master, slave, other] = instances;
    elect(master, instances);
    answerAtOnce(master);
    slave.log.connected = false;
    const sent = datagrams(4, 2, 5);
    slave.sockets[0].arrive(sent[0]);
    other.sockets[0].arrive(sent[1]);
    await waitFor('the answer', () => other.sockets[0].sent.length > 0);
    assert.deepEqual(slave.sockets[0].sent, []);
    assert.deepEqual(other.sockets[0].sent, answered([sent[1]]));
  });

  test('are counted but not forwarded if they are too short for a request', () => {
    const [master, slave] = threeInstances();
    elect(master, [master, slave]);
    const bytes = [0, 1, 15].map((length) => new Uint8Array(length));
    slave.sockets[0].arrive(...bytes.map((bytes) => ({ host: '10.0.0.1', port: 1, bytes })));
    assert.equal(slave.counters[COUNTER.udpMalformed], bytes.length);
    assert.equal(slave.counters[COUNTER.udpForwarded], 0);
    assert.deepEqual(slave.log.sent, []);
  });

  test('are held while there is no master, and answered by the next one in order of arrival', async () => {
    const instances = threeInstances();
    const [master, slave] = instances;
    answerAtOnce(master);
    const sent = datagrams(4, 10, 1);
    for (const datagram of sent) slave.sockets[0].arrive(datagram);
    assert.deepEqual(slave.log.sent, []);
    elect(master, instances);
    await waitFor('the answers', () => slave.sockets[0].sent.length >= sent.length);
    assert.deepEqual(slave.sockets[0].sent, answered(sent));
    assert.equal(slave.counters[COUNTER.udpForwarded], sent.length);
  });

  test('are answered by this instance if it becomes the master', () => {
    const [own] = threeInstances();
    answerAtOnce(own);
    const sent = datagrams(6, 10, 1);
    own.sockets[1].arrive(...sent);
    assert.deepEqual(own.sockets[1].sent, []);
    own.log.setMaster('one');
    own.receiver.answerHeld();
    assert.deepEqual(own.sockets[1].sent, answered(sent));
    own.receiver.answerHeld();
    assert.equal(own.sockets[1].sent.length, sent.length);
  });

  test('are not held for longer than clients wait', (t) => {
    const clock = mockClock(t);
    const instances = threeInstances();
    const [master, slave] = instances;
    const [old, fresh] = datagrams(4, 2, 1);
    slave.sockets[0].arrive(old);
    clock.now += 10_000;
    slave.sockets[0].arrive(fresh);
    elect(master, instances);
    assert.equal(slave.log.sent.length, 1);
    assert.equal(slave.counters[COUNTER.udpForwarded], 1);
  });

  test('are held in limited number; beyond it the oldest are dropped', () => {
    const instances = threeInstances();
    const [master, slave] = instances;
    for (let batch = 0; batch < 100; batch++) {
      const sent = Array.from({ length: BATCH_SLOTS }, (_, slot) => {
        return { host: '10.0.0.1', port: 1 + batch * BATCH_SLOTS + slot, bytes: new Uint8Array(1_400) };
      });
      slave.sockets[0].arrive(...sent);
    }
    elect(master, instances);
    const bytes = slave.log.sent.reduce((sum, { message }) => sum + message.length, 0);
    assert.ok(bytes > 512 << 10 && bytes <= MAX_MESSAGES_QUEUED_BYTES, `${bytes} bytes`);
  });
});

describe('datagrams that the master has not answered', () => {
  test('are answered exactly once by the next master', async () => {
    const instances = threeInstances();
    const [old, slave, next] = instances;
    elect(old, instances);
    const atOld = tracker(old);
    const atNext = tracker(next);
    const sent = Array.from({ length: 200 }, (_, i) => connectRequest(i));
    const { sockets } = slave;
    sockets[0].arrive(...sent.slice(0, 50));
    await waitFor('the first answers', () => sockets[0].sent.length === 50);
    atOld.pause();
    for (let at = 50; at < 200; at += 50) sockets[0].arrive(...sent.slice(at, at + 50));
    await waitFor('the master to have them', () => atOld.asked.length === 200);
    elect(next, instances);
    await waitFor('all answers', () => sockets[0].sent.length === 200);
    assert.equal(atNext.asked.length, 150);
    // The former master resumes and sends its overdue replies.
    const before = old.log.sent.length;
    atOld.resume();
    await waitFor('its answers', () => old.log.sent.length > before);
    await nextTurn();
    await nextTurn();
    assert.deepEqual(
      sockets[0].sent.map(transactionOf).sort(byNumber),
      sent.map((_, i) => i),
    );
  });

  test('are answered exactly once by this instance if it is the next master', async () => {
    const instances = threeInstances();
    const [old, own] = instances;
    elect(old, instances);
    tracker(old).pause();
    own.sockets[0].arrive(connectRequest(7));
    const asked = tracker(own).asked;
    elect(own, instances);
    own.receiver.answerHeld();
    own.receiver.answerHeld();
    assert.deepEqual(asked, [7]);
    assert.deepEqual(own.sockets[0].sent.map(transactionOf), [7]);
  });

  test('are forwarded again once for each new connection to the master, and for no other connection', async () => {
    const instances = threeInstances();
    const [master, { log, sockets, forwarder }] = instances;
    const connected = (one: number, three: number) => {
      log.members = Object.entries({ one, three }).map(([id, connectionNumber]) =>
        otherMember({ id, connectionNumber }),
      );
      const before = log.sent.length;
      log.setMaster('one');
      return log.sent.slice(before).map(({ message }) => bundleCount(message));
    };
    elect(master, instances);
    tracker(master);
    connected(1, 2);
    log.cutFrom(master.log);
    sockets[0].arrive(connectRequest(1), connectRequest(2));
    const asked = forwarder.ask({ type: 'http', path: '/scrape', query: '', ip: [127, 0, 0, 1] });
    await nextTurn();
    log.heal();
    assert.deepEqual(connected(1, 3), []);
    assert.deepEqual(connected(4, 3), [2]);
    await assert.rejects(asked, { name: 'UncertainError', message: /connection to the master broke/ });
    assert.deepEqual(connected(4, 3), []);
    await waitFor('the answers', () => sockets[0].sent.length === 2);
    assert.deepEqual(connected(5, 3), []);
  });

  test('are forwarded once to the next master, however often the client sent them', () => {
    const instances = threeInstances();
    const [old, slave, next] = instances;
    elect(old, instances);
    for (const id of [1, 2, 1, 1]) slave.sockets[0].arrive(connectRequest(id));
    const before = slave.log.sent.length;
    elect(next, instances);
    assert.deepEqual(
      slave.log.sent.slice(before).map(({ message }) => bundleCount(message)),
      [2],
    );
  });

  test('are not forwarded again if they would undo a later announce', async () => {
    const instances = threeInstances();
    const [old, slave, next] = instances;
    elect(old, instances);
    const atOld = tracker(old);
    atOld.pause();
    const started = announceRequest(1, { event: EVENT_STARTED, port: 5 });
    const otherPeer = announceRequest(2, { event: EVENT_STARTED, port: 6 });
    slave.sockets[0].arrive(started, otherPeer);
    await waitFor('the master to have them', () => atOld.asked.length === 2);
    atOld.forget();
    atOld.resume();
    slave.sockets[0].arrive(announceRequest(3, { event: EVENT_STOPPED, port: 5 }));
    await waitFor('the answer', () => slave.sockets[0].sent.length === 1);
    const atNext = tracker(next);
    elect(next, instances);
    await waitFor('the other answer', () => slave.sockets[0].sent.length === 2);
    assert.deepEqual(atNext.asked, [2]);
  });
});

describe('messages that cannot be read', () => {
  test('are dropped, and later messages are still read', async () => {
    const instances = threeInstances();
    const [master, slave] = instances;
    elect(master, instances);
    answerAtOnce(master);
    const garbage = [[], [0], [KIND_DATAGRAMS], [KIND_DATAGRAMS, 4, 9, 0, 1, 2, 3, 4], [KIND_DATAGRAMS, 5, 1, 0]];
    const others = [
      [KIND_REPLIES, 6, 1, 0],
      [KIND_REQUEST, 1],
      [KIND_OUTCOME, 0, 0],
      [250, 1, 2, 3],
    ];
    const unreadable = [KIND_REQUEST, 0, 0, 0, 1, 0, 0, 0, 0x7b];
    for (const bytes of [...garbage, ...others, unreadable]) {
      for (const { log } of instances) log.receive('stranger', Uint8Array.from(bytes));
    }
    assert.deepEqual(master.asked, []);
    const sent = datagrams(4, 1, 7);
    slave.sockets[2].arrive(...sent);
    await waitFor('the answer', () => slave.sockets[2].sent.length > 0);
    assert.deepEqual(slave.sockets[2].sent, answered(sent));
  });

  test('include replies for a socket that does not exist; these are not sent', async () => {
    const instances = threeInstances();
    const [master, slave] = instances;
    elect(master, instances);
    const later = answerLater(master);
    const [one, two] = datagrams(4, 2, 7);
    slave.sockets[0].arrive(one);
    slave.sockets[2].arrive(two);
    await waitFor('both datagrams', () => later.kept() === 2);
    const before = master.log.sent.length;
    later.answer();
    const [{ message }] = master.log.sent.slice(before);
    // The tag of the first record follows the header and the length.
    message[6] = 77;
    const sentBefore = slave.sockets.map(({ sent }) => sent.length);
    slave.log.receive('one', message);
    assert.equal(
      slave.sockets.reduce((sum, { sent }) => sum + sent.length, 0),
      sentBefore.reduce((sum, count) => sum + count, 0) + 1,
    );
  });
});
