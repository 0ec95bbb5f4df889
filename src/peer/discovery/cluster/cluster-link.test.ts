import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { on, once } from 'node:events';
import { test } from 'node:test';
import { testNetwork } from '../../../../test/harness/test-network.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { Scope } from '../../../runtime/scope.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import type { AnnounceFields } from '../announcement.ts';
import { HurriedClock } from '../testing/hurried-clock.ts';
import { TestUdpTracker } from '../trackers/testing/test-udp-tracker.ts';
import type { ClusterLink } from './cluster-link.ts';
import { openLink } from './testing/open-link.ts';

const LOOPBACK = '127.0.0.1';
/** Resolvers reject a name with such a long label without asking a server. */
const UNKNOWN_NAME = `${'x'.repeat(64)}.invalid`;
const NEVER = new AbortController().signal;

test('repeats an announce as the same transaction until it is acknowledged', async () => {
  await using place = await open();
  const [master] = place.masters;
  // The first two datagrams of each kind are lost.
  master.manner = ({ kind }) => (master.heard.filter((each) => each.kind === kind).length > 2 ? 'reply' : 'silence');
  await place.link.announce(fields(), NEVER);
  assert.ok(master.connects.length >= 3 && master.announces.length >= 3, `${master.heard.length}`);
  assert.equal(new Set(master.announces.map(({ transactionId }) => transactionId)).size, 1);
});

test('asks the master by its address, and the group after a second of silence', async () => {
  const clock = new HurriedClock();
  await using place = await open(2, clock);
  const [master, other] = place.masters;
  place.answering = master;
  await place.link.announce(fields(), NEVER);
  // No time passes, so the master cannot seem silent.
  clock.dropsTimers = true;
  await place.drained();
  const before = place.multicasts;
  for (let i = 0; i < 10; i++) await place.link.announce(fields(), NEVER);
  await place.drained();
  assert.equal(place.multicasts, before);
  clock.dropsTimers = false;
  assert.deepEqual(place.link.master, { host: LOOPBACK, port: master.port });

  master.manner = () => 'silence';
  place.answering = other;
  other.connectionId = master.connectionId;
  const { from } = await place.link.announce(fields(), NEVER);
  assert.deepEqual(from, { host: LOOPBACK, port: other.port });
  assert.deepEqual(place.link.master, from);
  assert.ok(place.multicasts > before);
  // Other clusters may listen to the group.
  assert.equal(place.announcesToGroup, 0);
});

test('keeps a master that was only slow, and ignores a late reply from a former one', async () => {
  await using place = await open(2);
  const [master, other] = place.masters;
  place.answering = master;
  await place.link.announce(fields(), NEVER);
  place.answering = other;
  let silent = true;
  master.manner = () => (silent ? 'silence' : 'reply');
  const first = place.link.announce(fields(), NEVER);
  await waitFor('the other to be found', () => place.link.master?.port === other.port);
  silent = false;
  await first;
  await place.link.announce(fields(), NEVER);
  assert.equal(place.link.master?.port, other.port);
});

test('searches only once for many announces that lose the master', async () => {
  await using place = await open();
  const [master] = place.masters;
  place.answering = undefined;
  const all = Array.from({ length: 500 }, () => place.link.announce(fields(), NEVER));
  await waitFor('a few questions', () => place.multicasts >= 4);
  assert.ok(place.multicasts < 20);
  place.answering = master;
  await Promise.all(all);
  assert.equal(new Set(master.announces.map(({ sha1 }) => sha1)).size, 500);
});

test('ends an announce if it is refused or aborted, or the link closes', async () => {
  await using place = await open();
  const [master] = place.masters;
  master.manner = ({ kind }) => (kind === 'connect' ? 'reply' : { error: 'not here' });
  await assert.rejects(place.link.announce(fields(), NEVER), { code: 'REFUSED', message: /not here/ });
  master.manner = () => 'silence';
  const calledOff = new AbortController();
  const first = place.link.announce(fields(), calledOff.signal);
  const second = place.link.announce(fields(), NEVER);
  calledOff.abort();
  await assert.rejects(first, { code: 'STOPPED' });
  place.link.close();
  await assert.rejects(second, { code: 'STOPPED' });
  await assert.rejects(place.link.announce(fields(), NEVER), { code: 'STOPPED' });
});

test('asks instances over both address families without waiting for a name that no longer exists', async () => {
  await using tracker = await TestUdpTracker.open('::1');
  await using silent = await TestUdpTracker.open();
  silent.manner = () => 'silence';
  const instances = [
    { host: UNKNOWN_NAME, port: 1 },
    { host: LOOPBACK, port: silent.port },
    { host: '::1', port: tracker.port },
  ];
  const link = await openLink({ group: testNetwork().group, instances });
  try {
    const { from } = await link.announce(fields(), NEVER);
    assert.deepEqual(from, { host: '::1', port: tracker.port });
    assert.equal(link.isByAddress, true);
  } finally {
    link.close();
  }
});

test('a lasting peer starts although the name of its tracker fails, says so once, and keeps searching', async () => {
  await using tracker = await TestUdpTracker.open('::1');
  const warnings: string[] = [];
  const instances = [{ host: UNKNOWN_NAME, port: 1 }];
  const link = await openLink({ group: testNetwork().group, instances, warn: (message) => warnings.push(message) });
  try {
    const located = link.locate(NEVER);
    link.learn([{ host: '::1', port: tracker.port }]);
    assert.equal((await located).port, tracker.port);
    assert.equal(warnings.length, 1);
    assert.match(warnings[0], /x\.invalid cannot be looked up: \w+\. Trying again$/);
  } finally {
    link.close();
  }
});

/** A group with several instances, one of which replies, and a link to it. */
class Scene implements AsyncDisposable {
  readonly link: ClusterLink;
  readonly masters: TestUdpTracker[];
  answering: TestUdpTracker | undefined;
  /** Number of datagrams sent to the group. */
  multicasts = 0;
  announcesToGroup = 0;
  readonly #group: Socket;

  constructor(link: ClusterLink, masters: TestUdpTracker[], group: Socket) {
    this.link = link;
    this.masters = masters;
    this.answering = masters[0];
    this.#group = group;
    group.on('message', (datagram, { address, port }) => {
      if (datagram.length === 0) return;
      this.multicasts++;
      if (datagram.length > 16) this.announcesToGroup++;
      this.answering?.hear(datagram, { host: address, port } satisfies PeerEndpoint);
    });
  }

  /** Waits until the datagrams that were sent to the group so far are counted. */
  async drained(): Promise<void> {
    const { address, port } = this.#group.address();
    this.#group.setMulticastInterface(LOOPBACK);
    this.#group.send(new Uint8Array(0), port, address);
    for await (const [datagram] of on(this.#group, 'message')) if (datagram.length === 0) return;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.link.close();
    this.#group.close();
    await Promise.all(this.masters.map((master) => master[Symbol.asyncDispose]()));
  }
}

async function open(count = 1, clock = new HurriedClock()): Promise<Scene> {
  const { group } = testNetwork();
  const socket = createSocket({ type: 'udp4', reuseAddr: true });
  socket.bind(group.port, group.host);
  await once(socket, 'listening');
  socket.addMembership(group.host, LOOPBACK);
  const masters = await Promise.all(Array.from({ length: count }, () => TestUdpTracker.open()));
  return new Scene(await openLink({ group, interfaces: [LOOPBACK], scope: Scope.root({ clock }) }), masters, socket);
}

function fields(): AnnounceFields {
  return { infoHash: randomBytes(20), peerId: randomBytes(20), port: 6881, uploaded: 1, downloaded: 2, left: 3 };
}
