import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { writeAnnounceReplyHeader } from '../../../bittorrent/bep15.ts';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { Scope } from '../../../runtime/scope.ts';
import { TestClock } from '../../../runtime/testing/test-clock.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import type { AnnounceFields } from '../announcement.ts';
import { SYSTEM_NETWORK } from '../network/machine-network.ts';
import { TestUdpTracker } from './testing/test-udp-tracker.ts';
import { type UdpTrackerAddress, UdpTrackers } from './udp-trackers.ts';

const PATIENT = { waitMs: 10_000, copies: 9 };
const NEVER = new AbortController().signal;

test('sends the given fields and returns the reply of the tracker', async () => {
  await using tracker = await TestUdpTracker.open();
  await using udp = open();
  tracker.peers = [
    { host: '192.0.2.1', port: 1 },
    { host: '192.0.2.2', port: 0 },
  ];
  tracker.intervalSeconds = 77;
  const said = { ...fields(), key: 5, left: 2 ** 53 - 1, event: 'completed' as const };
  const answer = await udp.announce(at(tracker, '/announce?passkey=1'), said, PATIENT, NEVER);
  assert.equal(answer.intervalSeconds, 77);
  assert.deepEqual(answer.peers, [{ host: '192.0.2.1', port: 1 }]);
  const [heard] = tracker.announces;
  const { sha1, event, key, left, port, urlData } = heard;
  assert.deepEqual(
    { sha1, event, key, left, port, urlData },
    {
      sha1: formatInfoHash(said.infoHash),
      event: 1,
      key: 5,
      left: 2n ** 53n - 1n,
      port: said.port,
      urlData: '/announce?passkey=1',
    },
  );
  assert.equal(heard.connectionId, tracker.connectionId);
});

test('shares a socket and one connection ID among many announces to a tracker', async () => {
  await using tracker = await TestUdpTracker.open();
  await using udp = open();
  const all = Array.from({ length: 500 }, () => udp.announce(at(tracker), fields(), PATIENT, NEVER));
  await Promise.all(all);
  assert.equal(tracker.connects.length, 1);
  assert.equal(new Set(tracker.heard.map(({ from }) => from.port)).size, 1);
  assert.equal(new Set(tracker.announces.map(({ sha1 }) => sha1)).size, 500);
});

test('repeats a request unchanged, so that a slow reply to the first copy counts', async () => {
  await using tracker = await TestUdpTracker.open();
  const clock = new TestClock();
  await using udp = open(clock);
  tracker.manner = (_, count) => {
    if (count % 3 === 0) return 'reply';
    clock.tick(PATIENT.waitMs);
    return 'silence';
  };
  await udp.announce(at(tracker), fields(), PATIENT, NEVER);
  for (const copies of [tracker.connects, tracker.announces]) {
    assert.equal(copies.length, 3);
    assert.equal(new Set(copies.map(({ transactionId }) => transactionId)).size, 1);
  }
});

test('requests a connection ID no more often for several announces than for one', async () => {
  await using tracker = await TestUdpTracker.open();
  await using udp = open();
  tracker.manner = ({ kind }) => (kind === 'connect' && tracker.connects.length < 4 ? 'silence' : 'reply');
  const all: Promise<unknown>[] = [];
  for (let i = 0; i < 10; i++) {
    all.push(udp.announce(at(tracker), fields(), { waitMs: 250, copies: 9 }, NEVER));
    await waitFor('the next', () => new Promise((resolve) => setImmediate(() => resolve(true))));
  }
  await Promise.all(all);
  // Separately, the announces would have sent ten requests before the first timeout.
  assert.equal(tracker.connects.length, 4);
});

test('gives up after the last attempt and says why', async () => {
  await using tracker = await TestUdpTracker.open();
  await using udp = open();
  tracker.manner = () => 'silence';
  const asked = udp.announce(at(tracker), fields(), { waitMs: 5, copies: 4 }, NEVER);
  await assert.rejects(asked, { code: 'NO_ANSWER', message: /did not answer 4 requests/ });
  // The last timeout may end before the tracker reads the last request.
  await waitFor('the last request', () => tracker.heard.length >= 4);
  assert.equal(tracker.heard.length, 4);
});

test('sends every attempt, however early its timers fire', async () => {
  await using tracker = await TestUdpTracker.open();
  await using udp = open({ ...SYSTEM_CLOCK, now: () => 0 });
  tracker.manner = () => 'silence';
  await assert.rejects(udp.announce(at(tracker), fields(), { waitMs: 1, copies: 4 }, NEVER), { code: 'NO_ANSWER' });
  // The tracker reads in order, so it has heard all attempts when it answers the next announce.
  tracker.manner = ({ transactionId }) => (transactionId === tracker.heard[0].transactionId ? 'silence' : 'reply');
  await udp.announce(at(tracker), fields(), PATIENT, NEVER);
  assert.equal(tracker.connects.length, 5);
});

test('renews a connection ID after a minute', async () => {
  await using tracker = await TestUdpTracker.open();
  let passedMs = 0;
  await using udp = open({ ...SYSTEM_CLOCK, now: () => passedMs });
  await udp.announce(at(tracker), fields(), PATIENT, NEVER);
  passedMs = 59_000;
  await udp.announce(at(tracker), fields(), PATIENT, NEVER);
  assert.equal(tracker.connects.length, 1);
  passedMs = 60_500;
  tracker.connectionId++;
  await udp.announce(at(tracker), fields(), PATIENT, NEVER);
  assert.equal(tracker.connects.length, 2);
  assert.equal(tracker.announces.at(-1)?.connectionId, tracker.connectionId);
});

test('gets a new connection ID after a silence, because some trackers ignore one that they have forgotten', async () => {
  await using tracker = await TestUdpTracker.open();
  await using udp = open();
  tracker.checksConnectionId = true;
  await udp.announce(at(tracker), fields(), PATIENT, NEVER);
  tracker.connectionId++;
  await assert.rejects(udp.announce(at(tracker), fields(), { waitMs: 1, copies: 1 }, NEVER), { code: 'NO_ANSWER' });
  await udp.announce(at(tracker), fields(), PATIENT, NEVER);
});

test('reports a refusal, but first retries once if the connection ID may be the cause', async () => {
  await using tracker = await TestUdpTracker.open();
  await using udp = open();
  await udp.announce(at(tracker), fields(), PATIENT, NEVER);
  const old = tracker.connectionId++;
  tracker.manner = ({ connectionId }) => (connectionId === old ? { error: 'unknown connection' } : 'reply');
  await udp.announce(at(tracker), fields(), PATIENT, NEVER);
  assert.equal(tracker.announces.length, 3);

  tracker.manner = ({ kind }) => (kind === 'connect' ? 'reply' : { error: 'not here' });
  await assert.rejects(udp.announce(at(tracker), fields(), PATIENT, NEVER), { code: 'REFUSED', message: /not here/ });
  assert.equal(tracker.announces.length, 5);
});

test('accepts a reply only from the tracker that was asked, and only to that request', async () => {
  await using tracker = await TestUdpTracker.open();
  await using stranger = await TestUdpTracker.open();
  await using udp = open();
  tracker.manner = (request) => {
    if (request.kind === 'connect') return 'reply';
    const reply = (transactionId: number, intervalSeconds: number) => {
      const bytes = new Uint8Array(20);
      writeAnnounceReplyHeader(new DataView(bytes.buffer), 0, transactionId, intervalSeconds, 0, 0);
      return bytes;
    };
    // The right transaction from the wrong address; then a wrong transaction, a wrong action and garbage from the right
    // one.
    stranger.send(reply(request.transactionId, 1), request.from);
    tracker.send(reply(request.transactionId ^ 1, 2), request.from);
    tracker.send(Buffer.concat([new Uint8Array(4), reply(request.transactionId, 3).subarray(4)]), request.from);
    tracker.send(reply(request.transactionId, 4).subarray(0, 19), request.from);
    tracker.send(randomBytes(7), request.from);
    return 'reply';
  };
  tracker.intervalSeconds = 99;
  for (let i = 0; i < 20; i++) {
    const { intervalSeconds } = await udp.announce(at(tracker), fields(), PATIENT, NEVER);
    assert.equal(intervalSeconds, 99);
  }
});

test('returns IPv6 peers over IPv6', async () => {
  await using tracker = await TestUdpTracker.open('::1');
  await using udp = open();
  tracker.peers = [{ host: '2001:db8::1', port: 9 }];
  const { peers } = await udp.announce(
    { endpoint: { host: '0:0:0:0:0:0:0:1', port: tracker.port }, family: 6, path: '' },
    fields(),
    PATIENT,
    NEVER,
  );
  assert.deepEqual(peers, tracker.peers);
  assert.equal(tracker.announces[0].urlData, undefined);
});

test('fails immediately if nothing can be sent to the address', async () => {
  await using udp = open();
  // The kernel refuses to send to the broadcast address of loopback from this socket.
  const address: UdpTrackerAddress = { endpoint: { host: '127.255.255.255', port: 9 }, family: 4, path: '' };
  await assert.rejects(udp.announce(address, fields(), PATIENT, NEVER), { code: 'UNREACHABLE' });
});

test('ends an aborted announce immediately, while another that shares its connect request continues', async () => {
  await using tracker = await TestUdpTracker.open();
  await using udp = open();
  tracker.manner = () => 'silence';
  const calledOff = new AbortController();
  const first = udp.announce(at(tracker), fields(), PATIENT, calledOff.signal);
  const second = udp.announce(at(tracker), fields(), { waitMs: 200, copies: 9 }, NEVER);
  await waitFor('the connect', () => tracker.connects.length > 0);
  calledOff.abort();
  await assert.rejects(first, { code: 'STOPPED' });
  tracker.manner = () => 'reply';
  await second;
});

function open(clock: Clock = SYSTEM_CLOCK) {
  const scope = Scope.root({ clock });
  return Object.assign(new UdpTrackers(SYSTEM_NETWORK, scope), { [Symbol.asyncDispose]: () => scope.close() });
}

function at({ port }: TestUdpTracker, path = ''): UdpTrackerAddress {
  return { endpoint: { host: '127.0.0.1', port }, family: 4, path };
}

function fields(): AnnounceFields {
  return { infoHash: randomBytes(20), peerId: randomBytes(20), port: 6881, uploaded: 1, downloaded: 2, left: 3 };
}
