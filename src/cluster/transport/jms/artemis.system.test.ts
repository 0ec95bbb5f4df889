import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import rhea from 'rhea';
import { type ArtemisBroker, STRANGER, startArtemis } from '../../../../test/harness/brokers/artemis.ts';
import { freePorts } from '../../../../test/harness/free-ports.ts';
import { missingArtemis } from '../../../../test/harness/programs.ts';
import { inSoak } from '../../../runtime/testing/variants.ts';
import { DatagramSeal } from '../datagram-seal.ts';
import { generateMemberKey } from '../member-key.ts';
import {
  describeMemberTransport,
  ELECTION_TIMEOUT_MS,
  type Heard,
  hearing,
  incarnation,
  until,
} from '../member-transport.conformance.ts';
import type { MemberTransport } from '../member-transport.ts';
import { REPORT_MS } from './bounds.ts';
import { parseBroker } from './broker-address.ts';
import { BrokerConnection, type Publisher } from './broker-connection.ts';
import { type JmsOptions, openJmsTransport } from './jms-transport.ts';
import { decodeAnnouncement } from './messages.ts';
import { Presence } from './presence.ts';
import { networkAt } from './testing/test-network.ts';

const key = generateMemberKey();

describe('members that talk through Artemis', { skip: missingArtemis() }, () => {
  let broker: ArtemisBroker;
  before(async () => {
    broker = await startArtemis({ tls: true });
  });
  after(() => broker[Symbol.asyncDispose]());

  describeMemberTransport('jms with a key', async () => networkAt(broker, generateMemberKey()));
  // In CI, the members of raft-through-broker.system.test.ts have no key.
  for (const none of inSoak(null)) {
    describeMemberTransport('jms without a key, on loopback', async () => networkAt(broker, none));
  }

  interface Member extends Heard {
    readonly transport: MemberTransport;
    readonly warnings: string[];
  }
  const join = (t: TestContext, clusterName: string, other: Partial<JmsOptions> = {}): Member => {
    const warnings: string[] = [];
    const transport = openJmsTransport({
      clusterName,
      cluster: null,
      self: incarnation(),
      host: '127.0.0.1',
      brokers: [broker.url],
      login: broker.login,
      key,
      electionTimeoutMs: ELECTION_TIMEOUT_MS,
      warn: (message) => warnings.push(message),
      ...other,
    });
    t.after(() => transport.close());
    const heard = hearing();
    transport.start(heard.listener);
    return { transport, warnings, ...heard };
  };
  const connected = (...members: Member[]) =>
    until(
      () => members.every(({ transport }) => transport.peers().length === members.length - 1),
      'everyone connected',
    );
  const warned = ({ warnings }: Member, text: RegExp) =>
    until(() => warnings.some((warning) => text.test(warning)), `a warning like ${text}`);

  it('waits for a broker that is missing at the start, and reconnects when it has died', async (t) => {
    const startedAt = performance.now();
    const early = [join(t, 'early'), join(t, 'early')];
    await connected(...early);
    await broker.stop();
    await until(() => early.every(({ transport }) => transport.peers().length === 0), 'the loss');
    assert.deepEqual(early[0].events, ['connected peer/1', 'disconnected peer/1: unreachable']);
    const late = [join(t, 'late'), join(t, 'late')];
    await warned(late[0], /amqp:\/\/127\.0\.0\.1:\d+ does not run: .*keeps trying/);
    await broker.start();
    await connected(...early);
    await connected(...late);
    await warned(late[0], /works again/);
    const warnings = [...early[0].warnings, ...late[0].warnings];
    const most = 6 + (performance.now() - startedAt) / REPORT_MS;
    assert.ok(warnings.length <= most, warnings.join('\n'));
  });

  it('turns to another broker if one is gone or has stopped responding', async (t) => {
    const brokers = [`amqp://127.0.0.1:${freePorts(1)[0]}`, broker.url];
    const members = [join(t, 'two', { brokers }), join(t, 'two', { brokers: brokers.toReversed() })];
    await connected(...members);
    assert.deepEqual(members[0].warnings, []);
  });

  it('says what is wrong with the login', async (t) => {
    await warned(
      join(t, 'login', { login: { ...broker.login, password: 'wrong' } }),
      /refuses the user or the password/,
    );
    await warned(join(t, 'login', { login: undefined }), /refuses the user or the password/);
    await warned(join(t, 'login', { login: STRANGER }), /does not allow this user to use the topics/);
  });

  it('uses TLS, and trusts only the given authority', async (t) => {
    const brokers = [broker.tlsUrl!];
    await connected(
      join(t, 'tls', { brokers, ca: broker.certificate }),
      join(t, 'tls', { brokers, ca: broker.certificate }),
    );
    await warned(join(t, 'tls', { brokers }), /certificate that is not trusted .*--broker-ca/);
  });

  it('delivers messages once and in order if the broker repeats all of them', async (t) => {
    const parrot = new BrokerConnection(parseBroker(broker.url), broker);
    await parrot.opened();
    t.after(() => parrot.close());
    const repeating = async (topic: string, seen: (body: Uint8Array) => void = () => {}) => {
      const heard = new Set<string>();
      const publisher: Publisher = parrot.publisher(topic, () => {});
      await parrot.subscribe(topic, (body) => {
        const name = Buffer.from(body).toString('latin1');
        if (heard.has(name)) return;
        heard.add(name);
        seen(body);
        publisher.publish(body);
        publisher.publish(body);
      });
    };
    const seal = new DatagramSeal({ key }, 'parrot');
    const members = new Set<string>();
    await repeating('swarmkeeper.parrot.members', (body) => {
      const opened = seal.open(body);
      if (typeof opened === 'string') return;
      const { member } = decodeAnnouncement(opened.content).card.incarnation;
      if (members.has(member)) return;
      members.add(member);
      void repeating(`swarmkeeper.parrot.member.${member}`);
    });
    const [a, b] = [join(t, 'parrot'), join(t, 'parrot')];
    await connected(a, b);
    for (let i = 0; i < 100; i++) {
      a.transport.send(b.transport.self, 1, Buffer.from([i]));
      a.transport.broadcast(Buffer.from([i]));
      await until(() => b.messages.length > i, 'the message');
    }
    await until(() => b.transport.counters.datagramsReplayed > 50, 'the repetitions');
    assert.deepEqual(
      b.messages.map(({ body }) => body[0]),
      [...Array(100).keys()],
    );
    const datagrams = b.datagrams.map(({ body }) => body[0]);
    assert.deepEqual(
      datagrams,
      [...new Set(datagrams)].sort((x, y) => x - y),
    );
    assert.deepEqual([a.events, b.events], [['connected peer/1'], ['connected peer/1']]);
  });

  it('drops a datagram that the greeting has overtaken, and calls it replayed only when it comes again', async (t) => {
    const topic = 'swarmkeeper.overtaken.members';
    const slow = new BrokerConnection(parseBroker(broker.url), broker);
    await slow.opened();
    t.after(() => slow.close());
    const held = [];
    await slow.subscribe(topic, (body) => held.push(Buffer.from(body)));
    const announcing = t.mock.method(Presence.prototype, 'tellAll');
    const a = join(t, 'overtaken');
    await until(() => held.length > 0, 'the first datagram');
    // After a newer datagram of a, even the first copy would be a replay.
    t.mock.method(announcing.mock.calls[0].this, 'tellAll', () => true);
    const b = join(t, 'overtaken');
    await connected(a, b);
    const { counters } = b.transport;
    const publisher = slow.publisher(topic, () => {});
    publisher.publish(held[0]);
    publisher.publish(held[0]);
    publisher.publish(Buffer.from('the end'));
    await until(() => counters.datagramsMalformed > 0, 'the end');
    assert.equal(counters.datagramsReplayed, 1);
  });

  it('ignores what others publish on its topics, even if it cannot be decoded', async (t) => {
    const [a, b] = [join(t, 'noise'), join(t, 'noise')];
    await connected(a, b);
    const { user: username, password } = broker.login;
    const stranger = rhea.create_container().connect({ port: broker.port, username, password, reconnect: false });
    t.after(() => stranger.close());
    const sender = stranger.open_sender({ target: { address: 'swarmkeeper.noise.members', capabilities: ['topic'] } });
    await new Promise<unknown>((resolve) => sender.once('sendable', resolve));
    // A value of an unknown type, a text, and an array that says that it has four billion elements.
    for (const body of ['005377ff', '005377a10178', '005377f000000005ffffffff41']) {
      sender.send(Buffer.from(body, 'hex'), undefined, 0);
    }
    sender.send({ body: rhea.message.data_section(Buffer.from('noise')) });
    await until(() => [a, b].every(({ transport }) => transport.counters.datagramsMalformed > 0), 'the noise');
    a.transport.send(b.transport.self, 1, Buffer.from('signal'));
    await until(() => b.messages.length === 1, 'the message');
    assert.deepEqual([a.events, b.events], [['connected peer/1'], ['connected peer/1']]);
  });

  it('reconnects if the broker loses messages, and never skips one between connecting and disconnecting', async (t) => {
    const [a, b] = [join(t, 'lossy'), join(t, 'lossy')];
    await connected(a, b);
    // The positions in `messages` where a connection began.
    const begun: number[] = [];
    const { connected: onConnected } = b.listener;
    b.listener.connected = (peer) => {
      begun.push(b.messages.length);
      onConnected(peer);
    };
    let sent = 0;
    await until(() => {
      for (let i = 0; i < 20; i++) {
        const body = Buffer.alloc(50_000);
        body.writeUInt32BE(sent++);
        a.transport.send(b.transport.self, 1, body);
      }
      return begun.length >= 3 && b.messages.length > 100;
    }, 'losses and messages');
    const numbers = b.messages.map(({ body }) => Buffer.from(body).readUInt32BE());
    for (let i = 1; i < numbers.length; i++) {
      if (!begun.includes(i)) assert.equal(numbers[i], numbers[i - 1] + 1, `message ${i} of ${numbers}`);
    }
    assert.ok(b.events.includes('disconnected peer/1: unreachable'));
  });
});
