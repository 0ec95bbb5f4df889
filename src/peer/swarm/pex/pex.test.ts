import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  type ExchangedPeer,
  encodePeerExchange,
  MAX_EXCHANGED_PEERS,
  type PeerExchange,
  parsePeerExchange,
} from '../../../bittorrent/peer-exchange.ts';
import { MAX_RECEIVED_PEERS, PexReceiver } from './pex-receiver.ts';
import { MAX_TOLD_PEERS, PexSender } from './pex-sender.ts';

const MINUTE = 60_000;
const RECEIVER = { host: '198.51.100.1', port: 1 };
const SENDER = { host: '198.51.100.2', port: 2 };

const peer = (port: number, host = '192.0.2.1'): ExchangedPeer => ({
  host,
  port,
  seed: false,
  utp: false,
  reachable: true,
});
const peers = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => peer(from + i));
const ports = (list: readonly { port: number }[] | undefined) => list?.map(({ port }) => port);

test('lists all peers in the first message and only changes in later ones', () => {
  const sender = new PexSender();
  const seed = { ...peer(1), seed: true };
  assert.deepEqual(sender.next(0, [seed, peer(2)], RECEIVER), { added: [seed, peer(2)], dropped: [] });
  const { added, dropped } = sender.next(MINUTE, [peer(2), peer(3)], RECEIVER)!;
  assert.deepEqual([ports(added), ports(dropped)], [[3], [1]]);
});

test('sends a message at most once a minute and only if peers changed, but immediately after a quiet minute', () => {
  const sender = new PexSender();
  assert.equal(sender.next(0, [], RECEIVER), undefined);
  assert.ok(sender.next(5, [peer(1)], RECEIVER));
  assert.equal(sender.next(MINUTE + 4, [peer(2)], RECEIVER), undefined);
  assert.ok(sender.next(MINUTE + 5, [peer(2)], RECEIVER));
  assert.equal(sender.next(3 * MINUTE, [peer(2)], RECEIVER), undefined);
  assert.ok(sender.next(3 * MINUTE + 1, [], RECEIVER));
});

test('mentions neither the receiver nor a peer that connected and left between two messages', () => {
  const sender = new PexSender();
  sender.next(0, [peer(1)], RECEIVER);
  assert.equal(sender.next(1, [peer(1), peer(2)], RECEIVER), undefined);
  assert.equal(sender.next(MINUTE, [peer(1), peer(RECEIVER.port, RECEIVER.host)], RECEIVER), undefined);
});

test('lists at most fifty peers of each kind and leaves the others for later messages', () => {
  const sender = new PexSender();
  assert.deepEqual(ports(sender.next(0, peers(1, 121), RECEIVER)?.added), ports(peers(1, 51)));
  assert.deepEqual(ports(sender.next(MINUTE, peers(1, 121), RECEIVER)?.added), ports(peers(51, 101)));
  const third = sender.next(2 * MINUTE, peers(61, 121), RECEIVER);
  assert.deepEqual([third?.added.length, third?.dropped.length], [20, 50]);
  assert.deepEqual(ports(sender.next(3 * MINUTE, peers(61, 121), RECEIVER)?.dropped), ports(peers(51, 61)));
});

test('lets the receiver work out who is connected, whatever sequence of changes came before', async () => {
  const connections = fc.array(fc.uniqueArray(fc.integer({ min: 1, max: 150 }), { maxLength: 120 }), { maxLength: 12 });
  await fc.assert(
    fc.property(connections, (history) => {
      const sender = new PexSender();
      const known = new Set<number>();
      let nowMs = 0;
      const say = (connected: number[]): PeerExchange | undefined => {
        nowMs += MINUTE;
        const message = sender.next(
          nowMs,
          connected.map((port) => peer(port)),
          RECEIVER,
        );
        if (!message) return undefined;
        assert.ok(message.added.length <= MAX_EXCHANGED_PEERS && message.dropped.length <= MAX_EXCHANGED_PEERS);
        const read = parsePeerExchange(encodePeerExchange(message));
        for (const { port } of read.dropped) assert.ok(known.delete(port), 'only announced peers are dropped');
        for (const { port } of read.added) {
          assert.ok(!known.has(port), 'no peer is added twice');
          known.add(port);
        }
        return message;
      };
      for (const connected of history) say(connected);
      const last = history.at(-1) ?? [];
      while (say(last));
      assert.deepEqual(known, new Set(last));
    }),
  );
});

test('announces no further peers at the limit until some of them have left', () => {
  const sender = new PexSender();
  let minute = 0;
  const all = peers(1, MAX_TOLD_PEERS + 200);
  let told = 0;
  for (let i = 0; i < 40; i++) told += sender.next(minute++ * MINUTE, all, RECEIVER)?.added.length ?? 0;
  assert.equal(told, MAX_TOLD_PEERS);
  sender.next(minute++ * MINUTE, all.slice(10), RECEIVER);
  assert.equal(sender.next(minute++ * MINUTE, all.slice(10), RECEIVER)?.added.length, 10);
});

test('returns an address only once, unless the peer withdrew it in between', () => {
  const listener = new PexReceiver();
  assert.deepEqual(ports(listener.receive(0, { added: peers(1, 4), dropped: [] }, SENDER)), [1, 2, 3]);
  assert.deepEqual(ports(listener.receive(1, { added: peers(2, 6), dropped: [peer(1)] }, SENDER)), [4, 5]);
  assert.deepEqual(ports(listener.receive(MINUTE, { added: peers(1, 4), dropped: [] }, SENDER)), [1]);
});

test('ignores messages in quick succession but accepts one a minute', () => {
  const listener = new PexReceiver();
  const heard: number[] = [];
  for (let i = 0; i < 100; i++)
    heard.push(...(ports(listener.receive(i, { added: [peer(i + 1)], dropped: [] }, SENDER)) ?? []));
  assert.deepEqual(heard, [1, 2]);
  for (let i = 1; i < 20; i++) {
    // Each message is a few seconds early or late.
    const atMs = i * MINUTE + (i % 2 === 0 ? 4_000 : -4_000);
    assert.equal(listener.receive(atMs, { added: [peer(200 + i)], dropped: [] }, SENDER).length, 1, `message ${i}`);
  }
});

test('accepts a bounded number of addresses from one peer', () => {
  const listener = new PexReceiver();
  let heard = 0;
  for (let i = 0; i < 50; i++) {
    heard += listener.receive(i * MINUTE, { added: peers(1 + 50 * i, 51 + 50 * i), dropped: [] }, SENDER).length;
  }
  assert.equal(heard, MAX_RECEIVED_PEERS);
});

test('ignores addresses of this machine and private networks from a peer on the internet', () => {
  const added = ['127.0.0.1', '::1', '10.0.0.1', 'fd00::1', '0.0.0.0', '224.0.0.1', '203.0.113.9'].map((host) =>
    peer(1, host),
  );
  const hosts = (sender: string) =>
    new PexReceiver().receive(0, { added, dropped: [] }, { host: sender, port: 9 }).map(({ host }) => host);
  assert.deepEqual(hosts('198.51.100.2'), ['203.0.113.9']);
  assert.deepEqual(hosts('192.168.1.7'), ['10.0.0.1', 'fd00::1', '203.0.113.9']);
  assert.deepEqual(hosts('127.0.0.1'), ['127.0.0.1', '::1', '10.0.0.1', 'fd00::1', '203.0.113.9']);
});
