import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { connect } from 'node:net';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../../../test/harness/free-ports.ts';
import type { ClusterEvent } from '../cluster-event.ts';
import { DEFAULT_TIMING } from '../consensus/config.ts';
import { LogClient } from '../engine/log-client.ts';
import { MINIMUM_TAIL_ENTRIES } from '../engine/log-messages.ts';
import { MAX_FLOW_BYTES, MAX_MEMBER_MESSAGE_BYTES } from '../engine/message-flow.ts';
import { KIND_CLIENT, KIND_CONSENSUS, KIND_GENESIS } from '../engine/message-kinds.ts';
import { bytes, describeReplicatedLog } from '../replicated-log.conformance.ts';
import { LogStore } from '../storage/log-store.ts';
import { readAll } from '../storage/read-all.ts';
import { generateMemberKey } from '../transport/member-key.ts';
import { hearing } from '../transport/member-transport.conformance.ts';
import { openTransport } from '../transport/open-transport.ts';
import { loopbackNetwork, TestCluster, type TestMember, until } from './testing/test-cluster.ts';

/** Returns what the status of one member says about another. */
function seenBy({ client }: TestMember, other: TestMember) {
  return client.status.members.find(({ id }) => id === other.log.identity.member);
}

for (const expect of [1, 3]) {
  describeReplicatedLog(`raft log of ${expect}`, async (t) => {
    const cluster = TestCluster.of(t) ?? new TestCluster(t, { expect });
    const master = await cluster.form();
    return {
      connect: () => LogClient.connect(master.log.connect()),
      crash: async () => {
        await Promise.all(cluster.alive.map((member) => member.crash()));
      },
      close: () => cluster.close(),
    };
  });
}

describe('an instance that was told of another member', () => {
  it('founds no cluster of its own, but waits for that member', async (t) => {
    const [port] = freePorts(1);
    const alone = () => ({ ...loopbackNetwork(), transport: 'lan', host: '127.0.0.1' }) as const;
    const cluster = new TestCluster(t, { expect: 1 });
    const members = [{ host: '127.0.0.1', port }];
    const second = await cluster.start('second', { network: { ...alone(), port: 0, members } });
    await sleep(1_000);
    assert.equal(second.client.status.role, 'learner');
    // Either of them may found the cluster, but only one.
    const first = await cluster.start('first', { network: { ...alone(), port } });
    const masters = () => [first, second].map(({ client }) => client.status.master);
    await until(() => masters()[0] !== undefined && masters()[0] === masters()[1], 'both are in one cluster');
  });

  it('with an address to join, neither proposes nor endorses a cluster of new instances, and joins later', async (t) => {
    const [port] = freePorts(1);
    const lan = { ...loopbackNetwork(), transport: 'lan', host: '127.0.0.1', port: 0 } as const;
    const network = { ...lan, members: [{ host: '127.0.0.1', port, isToJoin: true }] };
    const cluster = new TestCluster(t, { expect: 2, network });
    const startFirst = () => cluster.start('first', { expect: 1, network: { ...lan, port } });
    await startFirst();
    await (await cluster.master()).close();
    // The lowest ID proposes, and IDs are random. So this one often asks the others to endorse.
    const plain = await cluster.start('plain', { network: lan });
    const joining = [await cluster.start('b'), await cluster.start('c')];
    await until(() => plain.client.status.awaited === 0, 'enough new instances are in sight');
    await sleep(1_000);
    for (const { client } of [plain, ...joining]) {
      assert.deepEqual(
        client.status.members.filter(({ voter }) => voter),
        [],
      );
    }
    await plain.close();
    await startFirst();
    await cluster.knownMaster();
  });

  it('founds one with others that are all told to join the same new instance', async (t) => {
    const [port] = freePorts(1);
    const members = [{ host: '127.0.0.1', port, isToJoin: true }];
    const network = { ...loopbackNetwork(), transport: 'lan', host: '127.0.0.1', port: 0, members } as const;
    const cluster = new TestCluster(t, { expect: 3, network });
    await cluster.start('b');
    await cluster.start('c');
    await cluster.start('a', { network: { ...network, port } });
    await cluster.knownMaster();
  });

  it('founds one if the address is its own', async (t) => {
    const [port] = freePorts(1);
    const cluster = new TestCluster(t, { expect: 1 });
    const network = { transport: 'lan', host: '127.0.0.1', port, members: [{ host: '127.0.0.1', port }] } as const;
    await cluster.start('only', { network });
    await cluster.master();
  });
});

describe('raft log of three', () => {
  it('in one cluster', async (t) => {
    const cluster = new TestCluster(t, { expect: 3 });
    await cluster.form();

    await t.test('elects one master, which all members know and which alone may answer', async () => {
      const master = await cluster.knownMaster();
      const { self } = master.client.status;
      assert.ok(cluster.alive.every((member) => member === master || !member.client.mayAnswer()));
      const [slave] = cluster.alive.filter((member) => member !== master);
      await assert.rejects(slave.client.propose(bytes('x')), { code: 'NOT_MASTER', master: self });
      const ids = cluster.alive.map(({ log }) => log.identity.member).sort();
      await until(() => slave.client.status.members.every(({ alive, name }) => alive && name !== ''), 'all are alive');
      assert.deepEqual(
        slave.client.status.members.map(({ id }) => id),
        ids,
      );
      assert.ok(slave.client.status.members.every(({ voter }) => voter));
      const linked = () =>
        slave.client.status.members.filter(
          ({ roundTripMs = 0, connection }) => roundTripMs > 0 && roundTripMs < 1_000 && connection === 'multicast',
        );
      await until(() => linked().length === 2, 'the round trips to the others are measured');
      assert.ok(linked().every(({ id }) => id !== slave.log.identity.member));
    });

    await t.test('delivers messages between instances in order to every listening client', async () => {
      const master = await cluster.master();
      await cluster.complete();
      const [slave, other] = cluster.alive.filter((member) => member !== master);
      const second = await LogClient.connect(master.log.connect());
      const heard: string[] = [];
      const heardBySecond: string[] = [];
      const note = (list: string[]) => (from: string, message: Uint8Array) => {
        assert.equal(from, slave.log.identity.member);
        assert.equal(message.byteLength, message.buffer.byteLength, 'the bytes are its own');
        list.push(`${message.length} ${message[0]} ${message.at(-1)}`);
      };
      master.client.onMessage(note(heard));
      const stop = second.onMessage(note(heardBySecond));
      other.client.onMessage(() => assert.fail('it was for the master'));
      const replies: string[] = [];
      slave.client.onMessage((from, message) => replies.push(`${from} ${Buffer.from(message)}`));
      const sizes = [1, 64, 17_000, 65_000, MAX_MEMBER_MESSAGE_BYTES, 0, 5];
      for (const [i, size] of sizes.entries()) {
        slave.client.send(master.log.identity.member, new Uint8Array(size).fill(i));
      }
      const expected = sizes.map((size, i) => (size === 0 ? '0 undefined undefined' : `${size} ${i} ${i}`));
      await until(() => heard.length === sizes.length && heardBySecond.length === sizes.length, 'all were heard');
      assert.deepEqual(heard, expected);
      assert.deepEqual(heardBySecond, expected);
      stop();
      slave.client.send(master.log.identity.member, bytes('more'));
      await until(() => heard.length === sizes.length + 1, 'one still listens');
      assert.equal(heardBySecond.length, sizes.length);
      second.send(slave.log.identity.member, bytes('an answer'));
      await until(() => replies.length > 0, 'the answer came');
      assert.deepEqual(replies, [`${master.log.identity.member} an answer`]);
    });

    await t.test('hands mastership over on request and when the master stops', async () => {
      const first = await cluster.knownMaster();
      await first.client.transferMastership();
      const second = await cluster.knownMaster();
      assert.notEqual(second, first);
      assert.equal(first.client.mayAnswer(), false);
      await assert.rejects(first.client.transferMastership(), /not the master/);
      await second.close();
      const third = await cluster.master();
      await third.client.propose(bytes('still here'));
    });
  });

  it('loses no acknowledged entry with its master, elects another and readmits the old one', async (t) => {
    const cluster = new TestCluster(t, { expect: 3 });
    const first = await cluster.form();
    const acknowledged: string[] = [];
    const storm = Array.from({ length: 300 }, async (_, i) => {
      const index = await first.client.propose(bytes(`batch ${i}`)).catch((error: Error) => {
        if (first.alive) throw error;
      });
      if (index === undefined) return;
      acknowledged.push(`${index} batch ${i}`);
      if (acknowledged.length === 100) await first.crash();
    });
    await Promise.all(storm);
    assert.ok(acknowledged.length >= 100);
    const second = await cluster.master();
    assert.notEqual(second, first);
    const old = await cluster.start(first.name);
    const index = await second.client.propose(bytes('after'));
    await cluster.applied(index);
    for (const { entries } of cluster.alive) {
      assert.deepEqual(entries.slice(0, acknowledged.length), acknowledged);
      assert.equal(entries.at(-1), `${index} after`);
    }
    assert.equal(old.client.status.role, 'slave');
  });

  it('records on each member what that member saw of a failover', async (t) => {
    const cluster = new TestCluster(t, { expect: 3 });
    await cluster.form();
    const events = new Map(cluster.alive.map((member) => [member, [] as ClusterEvent[]]));
    for (const [{ client }, seen] of events) client.onEvent((event) => seen.push(event));
    await until(
      () => [...events.values()].every((seen) => seen.some(({ kind }) => kind === 'master')),
      'the first election',
    );
    // Distant members skip the pre-vote, and the first measurements of a round trip include the start of the threads.
    const isNear = ({ client }: TestMember) =>
      client.status.members.filter(({ roundTripMs = 0 }) => roundTripMs > 0 && roundTripMs < 10).length === 2;
    await until(() => cluster.alive.every(isNear), 'all know that they are near each other');
    const first = await cluster.master();
    const before = new Map([...events].map(([member, seen]) => [member, seen.length]));
    await first.crash();
    const others = cluster.alive;
    // Tell the log that this thread answers clients.
    const beats = setInterval(() => {
      for (const { client } of others) client.beat();
    }, 100);
    t.after(() => clearInterval(beats));
    const second = await cluster.master();
    const news = (member: TestMember) => events.get(member)!.slice(before.get(member));
    await until(() => news(second).some(({ kind }) => kind === 'serving'), 'the new master reports that it answers');
    const serving = news(second).find((event) => event.kind === 'serving')!;
    const kinds = [...new Set(news(second).map(({ kind }) => kind))];
    const steps = ['suspected', 'died', 'election', 'vote', 'master', 'committed', 'serving'] as const;
    assert.deepEqual(
      kinds.filter((kind) => (steps as readonly string[]).includes(kind)),
      steps,
    );
    assert.equal(news(second).find((event) => event.kind === 'election')?.cause, 'died');
    assert.ok(serving.ms !== undefined && serving.ms > 0 && serving.ms < 5_000, `${serving.ms} ms`);
    const other = others.find((member) => member !== second)!;
    await until(() => news(other).some(({ kind }) => kind === 'master'), 'the slave knows the new master');
    assert.ok(!news(other).some(({ kind }) => kind === 'committed' || kind === 'serving'));
  });

  it('never lets two instances answer at the same time, whichever member dies', async (t) => {
    const cluster = new TestCluster(t, { expect: 3 });
    await cluster.form();
    let most = 0;
    let checks = 0;
    const watch = setInterval(() => {
      checks++;
      most = Math.max(most, cluster.answering.length);
    }, 1);
    t.after(() => clearInterval(watch));
    for (let round = 0; round < 4; round++) {
      const master = await cluster.master();
      await master.client.propose(bytes(`round ${round}`));
      if (round % 2 === 0) await master.crash();
      else await master.close();
      await cluster.master();
      await cluster.start(master.name);
      await cluster.applied((await cluster.master()).client.status.commitIndex);
    }
    assert.equal(most, 1);
    assert.ok(checks > 100);
  });

  it('keeps everything after all three were killed', async (t) => {
    const cluster = new TestCluster(t, { expect: 3 });
    const master = await cluster.form();
    const proposals = Array.from({ length: 50 }, (_, i) => master.client.propose(bytes(`batch ${i}`)));
    const indexes = await Promise.all(proposals);
    await Promise.all(cluster.alive.map((member) => member.crash()));
    const again = await cluster.form();
    const index = await again.client.propose(bytes('after'));
    await cluster.applied(index);
    for (const { entries } of cluster.alive) {
      assert.deepEqual(entries, [...indexes.map((at, i) => `${at} batch ${i}`), `${index} after`]);
    }
  });

  it('replaces entries that only its own disk had with newly committed ones', async (t) => {
    const cluster = new TestCluster(t, { expect: 3 });
    const former = await cluster.form();
    const committed = await former.client.propose(bytes('committed'));
    await cluster.applied(committed);
    const [b, c] = cluster.alive.filter((member) => member !== former).map(({ name }) => name);
    await cluster.close();
    const store = LogStore.open(cluster.folderOf(former.name), 'test');
    const { lastIndex } = store;
    const { term } = readAll(store).at(-1)!;
    const lost = Array.from({ length: 50 }, (_, i) => ({
      index: lastIndex + 1 + i,
      term,
      kind: 0,
      batch: bytes(`lost ${i}`),
    }));
    store.write({ entries: lost });
    store.close();

    for (const name of [b, c]) await cluster.start(name);
    await cluster.master();
    const old = await cluster.start(former.name);
    await until(() => old.client.status.commitIndex > BigInt(lastIndex), 'it follows the others');
    const master = await cluster.knownMaster();
    const third = cluster.alive.find((member) => member !== old && member !== master)!;
    await third.close();
    await until(() => seenBy(master, third)?.alive === false, 'the master knows that only one successor is left');
    await master.client.transferMastership();
    assert.equal(await cluster.master(), old);
    const index = await old.client.propose(bytes('in their place'));
    assert.ok(index <= lastIndex + 50, 'at an index that its disk had');
    await cluster.applied(index);
    for (const { entries } of cluster.alive) {
      assert.deepEqual(
        entries.map((entry) => entry.replace(/^\d+ /, '')),
        ['committed', 'in their place'],
      );
    }
  });

  it('removes a dead member on request if another has caught up to take its place', async (t) => {
    const cluster = new TestCluster(t, { expect: 3 });
    const master = await cluster.form();
    const [slave, other] = cluster.alive.filter((member) => member !== master);
    const dead = slave.log.identity.member;
    await cluster.applied(await master.client.propose(bytes('all take part')));
    await assert.rejects(master.client.removeMember(dead), { code: 'MEMBER_ALIVE' });
    await assert.rejects(master.client.removeMember('nobody'), { code: 'NO_MEMBER' });
    await assert.rejects(other.client.removeMember(dead), { code: 'NOT_MASTER' });
    await slave.close();
    const isSilent = () => seenBy(master, slave)!.lastKeepaliveMs > DEFAULT_TIMING.livenessMs;
    await until(isSilent, 'it has been silent for long enough');
    await assert.rejects(master.client.removeMember(dead), { code: 'MEMBER_NEEDED' });
    const spare = await cluster.start('d');
    await cluster.applied(await master.client.propose(bytes('for the spare')));
    const spareIndex = () => seenBy(master, spare)?.appliedIndex ?? 0n;
    await until(() => spareIndex() > 0n, 'it has the log');
    // A keepalive can overtake the first acknowledgement. The master sends a further entry only after that one.
    const further = await master.client.propose(bytes('after its acknowledgement'));
    await until(() => spareIndex() >= further, 'the master knows that it has caught up');
    await master.client.removeMember(dead);
    await until(() => !master.client.status.members.some(({ id }) => id === dead), 'the status knows');
    assert.equal(master.client.status.members.filter(({ voter }) => voter).length, 3);
    await assert.rejects(master.client.removeMember(dead), { code: 'NO_MEMBER' });
    await master.client.propose(bytes('still here'));
  });

  it('drops messages rather than delay consensus', async (t) => {
    const cluster = new TestCluster(t, { expect: 3 });
    const master = await cluster.form();
    const [slave] = cluster.alive.filter((member) => member !== master);
    let received = 0;
    slave.client.onMessage(() => received++);
    const size = 60_000;
    const perRound = 2 * Math.ceil(MAX_FLOW_BYTES / size);
    let sent = 0;
    for (let round = 0; round < 20; round++) {
      // Send all in one turn, so that the log thread cannot receive any of them before the last one is sent.
      for (let i = 0; i < perRound; i++, sent++) {
        master.client.send(slave.log.identity.member, new Uint8Array(size));
      }
      await master.client.propose(bytes(`round ${round}`));
    }
    assert.equal(master.client.status.role, 'master');
    await until(() => received > 0, 'some messages arrive');
    assert.ok(received < sent, `all ${sent} were taken`);
    const before = received;
    master.client.send(slave.log.identity.member, bytes('afterwards'));
    await until(() => received > before, 'messages arrive again');
  });

  it('replaces a permanently lost voter with a learner after the configured time', async (t) => {
    const cluster = new TestCluster(t, { expect: 3, replaceAfterMs: 3_000 });
    const master = await cluster.form();
    const newcomer = await cluster.start('d');
    const votes = (id: string) => master.client.status.members.find((member) => member.id === id)?.voter;
    await until(() => votes(newcomer.log.identity.member) === false, 'the new member is a learner');
    const [lost] = cluster.alive.filter((member) => member !== master && member !== newcomer);
    await lost.crash();
    await until(() => votes(newcomer.log.identity.member) === true, 'the new member votes');
    await until(() => !votes(lost.log.identity.member), 'the lost member does not');
  });

  it('brings a new member up to date with a snapshot and the entries after it, even across a restart', async (t) => {
    const cluster = new TestCluster(t, { expect: 3, keepLogBytes: 20_000 });
    const master = await cluster.form();
    const propose = (count: number) =>
      Promise.all(Array.from({ length: count }, (_, i) => master.client.propose(bytes(`batch ${i}`))));
    await propose(MINIMUM_TAIL_ENTRIES + 1_500);
    for (const { client, position } of cluster.alive) client.trimmable(position);
    await propose(10);
    const newcomer = await cluster.start('d');
    await cluster.applied(master.client.status.commitIndex);
    assert.equal(newcomer.restored, 1);
    assert.deepEqual(newcomer.entries, master.entries);
    const late = (await propose(10)).at(-1)!;
    await cluster.applied(late);
    await until(() => newcomer.client.status.role === 'learner', 'the new member is a learner');
    assert.deepEqual(newcomer.entries, master.entries);

    await newcomer.crash();
    const again = await cluster.start('d');
    const last = (await propose(10)).at(-1)!;
    await cluster.applied(last);
    assert.equal(again.restored, 1);
    assert.deepEqual(again.entries, master.entries);
  });

  it('grows from the log of a single instance', async (t) => {
    const cluster = new TestCluster(t, { expect: 1 });
    const alone = await cluster.form();
    const index = await alone.client.propose(bytes('alone'));
    await alone.close();
    const first = await cluster.form();
    for (const name of ['b', 'c']) await cluster.start(name, { expect: 3 });
    const last = await first.client.propose(bytes('together'));
    await cluster.applied(last);
    for (const { entries } of cluster.alive) assert.deepEqual(entries, [`${index} alone`, `${last} together`]);
    const voters = () => first.client.status.members.filter(({ voter }) => voter).length;
    await until(() => voters() === 3, 'both others are voters');
  });

  it('gives the reason if it cannot start', async (t) => {
    const cluster = new TestCluster(t, { expect: 1 });
    await cluster.start('a');
    const inUse = cluster.start('b', { folder: cluster.folderOf('a') });
    await assert.rejects(inUse, { name: 'StorageError', code: 'IN_USE', message: /another instance uses/ });
    await assert.rejects(cluster.start('c', { network: { transport: 'lan', host: '192.0.2.1', port: 0 } }), {
      code: 'NO_KEY',
    });
    await assert.rejects(cluster.start('d', { expect: 8 }), RangeError);
    await assert.rejects(cluster.start('e', { replaceAfterMs: 100 }), RangeError);
    await assert.rejects(cluster.start('f', { electionTimeoutMs: 199 }), RangeError);
  });

  it('admits no instance without the key', async (t) => {
    const cluster = new TestCluster(t, { expect: 3, key: generateMemberKey() });
    const master = await cluster.form();
    const stranger = await cluster.start('stranger', { key: generateMemberKey() });
    for (let i = 0; i < 20; i++) await master.client.propose(bytes(`batch ${i}`));
    await until(() => master.client.refusedMessages > 0, 'the master counts the datagrams that it refuses');
    await until(() => stranger.client.refusedMessages > 0, 'so does the stranger');
    await until(() => master.warnings !== '', 'the operator is warned');
    assert.equal(stranger.client.status.master, undefined);
    assert.equal(stranger.client.status.members.length, 1);
    assert.equal(master.client.status.members.length, 3);
    assert.deepEqual(stranger.entries, []);
    await stranger.close();
    const before = master.client.refusedMessages;
    const plain = connect({ host: '127.0.0.1', port: master.log.memberPort }, () => plain.write('no TLS at all'));
    plain.on('error', () => {});
    t.after(() => plain.destroy());
    await until(() => master.client.refusedMessages > before, 'a connection without the key counts too');
  });

  it('counts malformed messages and keeps listening', async (t) => {
    const network = loopbackNetwork();
    const cluster = new TestCluster(t, { expect: 1, network });
    const master = await cluster.form();
    const self = { member: randomUUID(), boot: 1, nonce: 1 };
    const transport = await openTransport(network, { clusterName: 'test', cluster: null, self, key: null });
    t.after(() => transport.close());
    const heard = hearing();
    transport.start(heard.listener);
    await until(() => heard.events.length > 0, 'the stranger is connected');
    for (const kind of [KIND_CONSENSUS, KIND_GENESIS]) {
      // A datagram that arrives too late for the connection counts too.
      const before = master.client.refusedMessages;
      transport.send(master.log.identity.member, kind, Buffer.from('garbage'));
      await until(() => master.client.refusedMessages > before, `kind ${kind} is counted`);
    }
    master.client.onMessage(() => assert.fail('the stranger belongs to no cluster'));
    transport.send(master.log.identity.member, KIND_CLIENT, Buffer.from('from outside'));
    await master.client.propose(bytes('still here'));
    assert.equal(transport.peers().length, 1);
  });
});
