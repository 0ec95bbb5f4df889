import assert from 'node:assert/strict';
import { randomInt, randomUUID } from 'node:crypto';
import { describe, it, type TestContext } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import type { ClusterId, Incarnation } from '../consensus/identity.ts';
import { generateMemberKey, type MemberKeys } from './member-key.ts';
import {
  MAX_BROADCAST_BYTES,
  MAX_KIND,
  MAX_MESSAGE_BYTES,
  MAX_QUEUED_BYTES,
  type MemberTransport,
  type Peer,
  refusedCount,
  type TransportListener,
} from './member-transport.ts';
import { TestClock } from './testing/test-clock.ts';

/** For the transports of tests. No machine is so busy that they give up a connection or a handshake. */
export const ELECTION_TIMEOUT_MS = 30_000;

/** A network for one test, without any other members. Its transports have ELECTION_TIMEOUT_MS. */
export interface TestNetwork {
  /** @param other another cluster name, or other keys than the network's */
  open(
    self: Incarnation,
    cluster: ClusterId | null,
    other?: { name?: string; keys?: MemberKeys },
  ): Promise<MemberTransport>;
  close(): Promise<void>;
}

/** The events that a listener received, in order. */
export interface Heard {
  readonly events: string[];
  readonly messages: { from: Peer; kind: number; body: Uint8Array }[];
  readonly datagrams: { from: Peer; body: Uint8Array }[];
  readonly listener: TransportListener;
}

export function incarnation(boot = 1, member: string = randomUUID()): Incarnation {
  return { member, boot, nonce: randomInt(2 ** 31) };
}

/** Records every event. Members appear under the given names, or under the number of their run. */
export function hearing(names: Record<string, string> = {}): Heard {
  const events: string[] = [];
  const messages: Heard['messages'] = [];
  const datagrams: Heard['datagrams'] = [];
  const nameOf = ({ incarnation: { member, boot } }: Peer) => `${names[member] ?? 'peer'}/${boot}`;
  const listener: TransportListener = {
    connected: (peer) => events.push(`connected ${nameOf(peer)}`),
    disconnected: (peer, reason) => events.push(`disconnected ${nameOf(peer)}: ${reason}`),
    died: (peer, proof) => events.push(`died ${nameOf(peer)}: ${proof}`),
    message: (from, kind, body) => messages.push({ from, kind, body }),
    datagram: (from, body) => datagrams.push({ from, body }),
    pulse: () => {},
    foreign: (cluster) => events.push(`foreign ${cluster}`),
  };
  return { events, messages, datagrams, listener };
}

export async function until(condition: () => boolean, what: string): Promise<void> {
  await waitFor(what, condition);
}

/** Tests that every MemberTransport must pass. */
export function describeMemberTransport(name: string, createNetwork: () => Promise<TestNetwork>): void {
  describe(name, () => {
    interface Member extends Heard {
      readonly self: Incarnation;
      readonly transport: MemberTransport;
    }
    const networkOf = async (t: TestContext) => {
      const network = await createNetwork();
      t.after(() => network.close());
      return network;
    };
    const join = async (
      network: TestNetwork,
      self = incarnation(),
      cluster: ClusterId | null = CLUSTER,
      other?: { name?: string; keys?: MemberKeys },
    ): Promise<Member> => {
      const transport = await network.open(self, cluster, other);
      const heard = hearing();
      transport.start(heard.listener);
      return { self, transport, ...heard };
    };
    const pairOf = async (network: TestNetwork) => {
      const [a, b] = await Promise.all([join(network), join(network)]);
      await connected(a, b);
      await connected(b, a);
      return [a, b];
    };
    const connected = (a: Member, ...others: Member[]) =>
      until(
        () => others.every(({ self }) => a.transport.peers().some((peer) => peer.incarnation.nonce === self.nonce)),
        'everyone connected',
      );

    it('connects instances that know nothing of each other, with one connection per pair', async (t) => {
      const network = await networkOf(t);
      const members = await Promise.all(Array.from({ length: 5 }, () => join(network)));
      for (const member of members) await connected(member, ...members.filter((other) => other !== member));
      for (const { self, transport, events } of members) {
        assert.deepEqual(events, Array(4).fill('connected peer/1'));
        for (const peer of transport.peers()) {
          const other = members.find(({ self: { member } }) => member === peer.incarnation.member) as Member;
          assert.deepEqual(peer.incarnation, other.self);
          assert.equal(peer.cluster, CLUSTER);
          assert.notEqual(peer.incarnation.member, self.member);
        }
      }
    });

    it('delivers messages of all sizes whole, once and in order, in both directions at the same time', async (t) => {
      const [a, b] = await pairOf(await networkOf(t));
      const sizes = [0, 1, 5, 100, 1_000, 16_384, 16_385, 65_536, 1_000_000, MAX_MESSAGE_BYTES];
      const sent: { kind: number; body: Buffer }[] = [];
      for (let i = 0; i < 400; i++) sent.push({ kind: i % (MAX_KIND + 1), body: patterned(sizes[i % 7], i) });
      for (const size of sizes) sent.push({ kind: 7, body: patterned(size, size) });
      await Promise.all(
        [
          [a, b],
          [b, a],
        ].map(async ([from, to]) => {
          for (const { kind, body } of sent) {
            const fits = () => from.transport.queuedBytes(to.self.member) + body.length <= MAX_QUEUED_BYTES;
            await until(fits, 'room for a message');
            from.transport.send(to.self.member, kind, new Uint8Array(body));
          }
          await until(() => to.messages.length === sent.length, 'all messages');
        }),
      );
      for (const member of [a, b]) {
        for (const [i, { kind, body }] of member.messages.entries()) {
          assert.equal(kind, sent[i].kind);
          assert.ok(sent[i].body.equals(body), `message ${i} of ${sent[i].body.length} bytes is another`);
        }
      }
    });

    it('drops messages that do not fit in the queue of a slow member, and counts them', async (t) => {
      const [a, b] = await pairOf(await networkOf(t));
      const body = Buffer.alloc(1 << 20);
      // Nothing leaves until the event loop has had a turn.
      const { counters } = a.transport;
      while (counters.messagesDropped === 0) a.transport.send(b.self.member, 1, new Uint8Array(body));
      const sent = counters.messagesSent;
      assert.ok(a.transport.queuedBytes(b.self.member) <= MAX_QUEUED_BYTES + body.length);
      assert.ok(sent >= 10, `dropped after ${sent} messages`);
      await until(() => a.transport.queuedBytes(b.self.member) === 0, 'room again');
      a.transport.send(b.self.member, 2, new Uint8Array(body));
      await until(() => b.messages.length === sent + 1, 'all accepted messages');
      assert.equal(b.messages[sent].kind, 2);
    });

    it('broadcasts to all connected peers but not to itself', async (t) => {
      const network = await networkOf(t);
      const members = await Promise.all([join(network), join(network), join(network)]);
      for (const member of members) await connected(member, ...members.filter((other) => other !== member));
      const [a, b, c] = members;
      const longest = patterned(MAX_BROADCAST_BYTES, 3);
      a.transport.broadcast(longest);
      await until(() => b.datagrams.length > 0 && c.datagrams.length > 0, 'the datagram');
      for (const { datagrams } of [b, c]) {
        assert.equal(datagrams.length, 1);
        assert.deepEqual(datagrams[0].from.incarnation, a.self);
        assert.ok(longest.equals(datagrams[0].body));
      }
      assert.equal(a.datagrams.length, 0);
    });

    it('refuses messages that no receiver would accept', async (t) => {
      const [a, b] = await pairOf(await networkOf(t));
      assert.throws(() => a.transport.send(b.self.member, MAX_KIND + 1, new Uint8Array(1)), RangeError);
      assert.throws(() => a.transport.send(b.self.member, -1, new Uint8Array(1)), RangeError);
      assert.throws(() => a.transport.send(b.self.member, 1, new Uint8Array(MAX_MESSAGE_BYTES + 1)), RangeError);
      assert.throws(() => a.transport.broadcast(new Uint8Array(MAX_BROADCAST_BYTES + 1)), RangeError);
    });

    it('sends nothing to an unknown member', async (t) => {
      const [a] = await pairOf(await networkOf(t));
      const { messagesSent } = a.transport.counters;
      a.transport.send(randomUUID(), 1, new Uint8Array(1));
      a.transport.send(incarnation(), 1, new Uint8Array(1));
      assert.equal(a.transport.counters.messagesSent, messagesSent);
      assert.equal(a.transport.queuedBytes(randomUUID()), 0);
    });

    it('delivers messages sent before an orderly stop, and reports the stop as proven', async (t) => {
      const [a, b] = await pairOf(await networkOf(t));
      for (let i = 0; i < 100; i++) a.transport.send(b.self.member, 1, Buffer.from([i]));
      await a.transport.close();
      await until(() => b.events.length === 3, 'the end');
      assert.deepEqual(b.events, ['connected peer/1', 'disconnected peer/1: stopped', 'died peer/1: stopped']);
      assert.equal(b.messages.length, 100);
      assert.deepEqual(b.transport.peers(), []);
      b.transport.send(a.self.member, 1, new Uint8Array(1));
      assert.equal(b.transport.counters.messagesSent, 0);
    });

    it('can be closed twice and reports nothing afterwards', async (t) => {
      const [a, b] = await pairOf(await networkOf(t));
      await Promise.all([a.transport.close(), a.transport.close()]);
      await a.transport.close();
      const heard = a.events.length;
      a.transport.send(b.self.member, 1, new Uint8Array(1));
      a.transport.broadcast(new Uint8Array(1));
      assert.deepEqual(a.transport.peers(), []);
      await until(() => b.events.length === 3, 'b to know');
      assert.equal(a.events.length, heard);
    });

    it('keeps the connection to a peer that stalls for less than the election timeout, but not for ever', async (t) => {
      const network = await networkOf(t);
      const clock = new TestClock(t);
      const [a, b] = [await network.open(incarnation(), CLUSTER), await network.open(incarnation(), CLUSTER)];
      const [byA, byB] = [hearing(), hearing()];
      clock.start(a, byA.listener);
      clock.start(b, byB.listener);
      await until(() => a.peers().length + b.peers().length === 2, 'the connection');
      clock.stall(b);
      b.send(a.self, 1, new Uint8Array(1));
      await until(() => byA.messages.length === 1, 'the last message before the stall');
      await clock.pass(ELECTION_TIMEOUT_MS - 1_000);
      clock.resume(b);
      b.send(a.self, 1, new Uint8Array(1));
      await until(() => byA.messages.length === 2 || byA.events.length > 1, 'the first message after the stall');
      assert.deepEqual([byA.events, byB.events], [['connected peer/1'], ['connected peer/1']]);
      clock.stall(b);
      await clock.pass(3 * ELECTION_TIMEOUT_MS);
      assert.match(byA.events.join(), /^connected peer\/1,disconnected peer\/1: (?:silent|unreachable)/);
    });

    it('finds a restarted member again', async (t) => {
      const network = await networkOf(t);
      const [a, b] = await pairOf(network);
      await b.transport.close();
      const again = await join(network, incarnation(2, b.self.member));
      await connected(a, again);
      await connected(again, a);
      a.transport.send(b.self.member, 9, Buffer.from('new'));
      await until(() => again.messages.length === 1, 'the message');
      assert.equal(b.messages.length, 0);
      const order = a.events.filter((event) => !event.startsWith('died'));
      assert.deepEqual(order, ['connected peer/1', 'disconnected peer/1: stopped', 'connected peer/2']);
    });

    it('distinguishes two live runs of one member', async (t) => {
      const network = await networkOf(t);
      const [a, b] = await pairOf(network);
      const double = await join(network, incarnation(2, b.self.member));
      await connected(a, b, double);
      await connected(b, double);
      await connected(double, a, b);
      a.transport.send(b.self, 1, Buffer.from('first'));
      a.transport.send(double.self, 2, Buffer.from('second'));
      b.transport.send(double.self, 3, Buffer.from('to my double'));
      await until(() => b.messages.length === 1 && double.messages.length === 2, 'the messages');
      assert.deepEqual(b.messages[0].kind, 1);
      assert.deepEqual(double.messages.map(({ kind }) => kind).sort(), [2, 3]);
      // Messages to the member go to the run that connected first, as long as it is heard. So send at the moment when it is heard.
      a.listener.message = () => a.transport.send(b.self.member, 4, Buffer.from('to the member'));
      b.transport.send(a.self, 1, new Uint8Array(1));
      await until(() => b.messages.length + double.messages.length === 4, 'the message to the member');
      assert.equal(double.messages.length, 2);
    });

    it('connects an instance without a cluster to all instances with its cluster name', async (t) => {
      const network = await networkOf(t);
      const [formed, unformed, other] = [
        await join(network),
        await join(network, incarnation(), null),
        await join(network, incarnation(), null),
      ];
      await connected(unformed, formed, other);
      await connected(other, formed);
      const seen = unformed.transport.peers().map(({ cluster }) => cluster);
      assert.deepEqual(new Set(seen), new Set([CLUSTER, null]));
      other.transport.setCluster(CLUSTER);
      await until(() => unformed.transport.peers().every(({ cluster }) => cluster === CLUSTER), 'the news');
      assert.deepEqual(unformed.events, ['connected peer/1', 'connected peer/1']);
    });

    it('never connects two formed clusters, and reports each to the other', async (t) => {
      const network = await networkOf(t);
      const a = await join(network);
      const b = await join(network, incarnation(), OTHER_CLUSTER);
      await until(() => a.events.length > 0 && b.events.length > 0, 'the reports');
      assert.deepEqual(a.events, [`foreign ${OTHER_CLUSTER}`]);
      assert.deepEqual(b.events, [`foreign ${CLUSTER}`]);
    });

    it('disconnects from its peers when it joins another cluster', async (t) => {
      const network = await networkOf(t);
      const a = await join(network);
      const b = await join(network, incarnation(), null);
      await connected(a, b);
      await connected(b, a);
      b.transport.setCluster(OTHER_CLUSTER);
      await until(() => a.transport.peers().length === 0 && b.transport.peers().length === 0, 'the parting');
      assert.equal(a.events[1], 'disconnected peer/1: foreign');
      assert.equal(b.events[1], 'disconnected peer/1: foreign');
      assert.ok(![...a.events, ...b.events].some((event) => event.startsWith('died')));
    });

    it('keeps clusters of different names apart', async (t) => {
      const network = await networkOf(t);
      const [a, b] = await pairOf(network);
      const other = await join(network, incarnation(), CLUSTER, { name: 'another' });
      const more = await join(network, incarnation(), CLUSTER, { name: 'another' });
      await connected(other, more);
      await connected(more, other);
      a.transport.broadcast(Buffer.from('ours'));
      other.transport.broadcast(Buffer.from('theirs'));
      await until(() => b.datagrams.length > 0 && more.datagrams.length > 0, 'the datagrams');
      assert.equal(a.transport.peers().length + b.transport.peers().length, 2);
      assert.ok(b.datagrams.every(({ body }) => Buffer.from(body).toString() === 'ours'));
      assert.ok(more.datagrams.every(({ body }) => Buffer.from(body).toString() === 'theirs'));
    });

    it('connects instances that are at most one step apart in replacing the key', async (t) => {
      const old = generateMemberKey();
      const next = generateMemberKey();
      const steps = [{ key: old }, { key: old, secondKey: next }, { key: next, secondKey: old }, { key: next }];
      for (let step = 1; step < steps.length; step++) {
        const network = await networkOf(t);
        const mixed = [steps[step - 1], steps[step], steps[step - 1], steps[step]];
        const members = await Promise.all(mixed.map((keys) => join(network, incarnation(), CLUSTER, { keys })));
        const othersOf = (member: Member) => members.filter((other) => other !== member);
        for (const member of members) await connected(member, ...othersOf(member));
        for (const member of members) {
          member.transport.broadcast(Buffer.from('to all'));
          for (const { self } of othersOf(member)) member.transport.send(self, 1, Buffer.from('to you'));
        }
        for (const { messages, datagrams, transport } of members) {
          await until(() => messages.length === 3 && datagrams.length === 3, 'all messages and datagrams');
          assert.equal(transport.counters.datagramsForged + transport.counters.handshakesFailed, 0);
        }
      }
    });

    it('accepts no third key beside a second one', async (t) => {
      const network = await networkOf(t);
      const keys = { key: generateMemberKey(), secondKey: generateMemberKey() };
      const member = await join(network, incarnation(), CLUSTER, { keys });
      await join(network, incarnation(), CLUSTER, {
        keys: { key: generateMemberKey(), secondKey: generateMemberKey() },
      });
      await until(() => refusedCount(member.transport.counters) > 0, 'a refusal');
      assert.deepEqual(member.events, []);
    });

    it('accepts no instance without the key', async (t) => {
      const network = await networkOf(t);
      const [a, b] = await pairOf(network);
      const stranger = await join(network, incarnation(), CLUSTER, { keys: { key: generateMemberKey() } });
      await until(() => refusedCount(a.transport.counters) > 0, 'a refusal');
      stranger.transport.broadcast(Buffer.from('let me in'));
      a.transport.broadcast(Buffer.from('hello'));
      await until(() => b.datagrams.length > 0, 'the datagram of the member');
      assert.deepEqual(stranger.events, []);
      assert.equal(a.events.length + b.events.length, 2);
      assert.equal(a.datagrams.length, 0);
    });
  });
}

const CLUSTER = randomUUID();
const OTHER_CLUSTER = randomUUID();

function patterned(bytes: number, seed: number): Buffer {
  const body = Buffer.alloc(bytes);
  for (let i = 0; i < bytes; i += 97) body[i] = (i * 31 + seed) & 0xff;
  return body;
}
