import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BencodeDictionary } from '../../src/bittorrent/bencode.ts';
import {
  announceQuery,
  bencodedBody,
  httpAnnounce,
  httpGet,
  type QueryFields,
  readAnnounceReply,
} from '../harness/http-tracker.ts';
import { exchange } from '../harness/raw-connection.ts';
import type { SwarmkeeperInstance } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { announceMany } from './udp-announce.ts';

export const INTERVAL_SECONDS = 600;
const MOST_PEERS = 200;

/** The instance must have the interval `INTERVAL_SECONDS`. */
export function httpAnnounceTests(tracker: () => SwarmkeeperInstance): void {
  const announce = (infoHash: Uint8Array, port: number, more?: QueryFields, localAddress = '127.0.0.1') =>
    httpAnnounce(tracker().clientPort, announceQuery(infoHash, port, more), { localAddress });
  const rawAnnounce = async (infoHash: Uint8Array, port: number, more?: QueryFields, host = '127.0.0.1') =>
    bencodedBody(
      await exchange(tracker().clientPort, httpGet(`/announce?${announceQuery(infoHash, port, more)}`), { host }),
    );

  test('an announce adds the sender as a peer, with its own address and the announced port', async () => {
    const infoHash = newInfoHash();
    const reply = await announce(infoHash, 51_413, { left: 7, event: 'started' }, '127.0.0.8');
    const { intervalSeconds, ...rest } = reply;
    assert.ok(Math.abs(intervalSeconds - INTERVAL_SECONDS) <= INTERVAL_SECONDS / 10);
    assert.deepEqual(rest, { seeders: 0, leechers: 1, completed: 0, peers: [] });
    const content = await new TrackerApi(tracker()).content(infoHash);
    assert.deepEqual(
      content?.peers.map(({ host, port, left }) => ({ host, port, left })),
      [{ host: '127.0.0.8', port: 51_413, left: 7 }],
    );
  });

  test('the address that a client claims to have is ignored', async () => {
    const infoHash = newInfoHash();
    await announce(infoHash, 1, { ip: '8.8.8.8', ipv6: '2001:db8::1' });
    const content = await new TrackerApi(tracker()).content(infoHash);
    assert.deepEqual(
      content?.peers.map(({ host }) => host),
      ['127.0.0.1'],
    );
  });

  test('a reply has the fields of BEP 3, 7, 23 and 24, in canonical order', async () => {
    for (const [host, peersKey, ip] of [
      ['127.0.0.1', 'peers', '7f000001'],
      ['::1', 'peers6', `${'00'.repeat(15)}01`],
    ]) {
      const infoHash = newInfoHash();
      await rawAnnounce(infoHash, 1, { left: 0 }, host);
      const body = await rawAnnounce(infoHash, 2, {}, host);
      assert.deepEqual([body.get('complete'), body.get('incomplete'), body.get('downloaded')], [1, 1, 0]);
      const minimum = body.get('min interval') as number;
      assert.ok(minimum > 0 && minimum <= (body.get('interval') as number));
      assert.equal(hex(body, 'external ip'), ip);
      assert.equal(hex(body, peersKey), `${ip}0001`);
    }
  });

  test('a reply has peers of both IP versions, together as many as requested', async () => {
    const infoHash = newInfoHash();
    const counts = async (host: string, numwant: number) => {
      const body = await rawAnnounce(infoHash, 0, { numwant }, host);
      return [hex(body, 'peers').length / 12, body.has('peers6') ? hex(body, 'peers6').length / 36 : 0];
    };
    for (let port = 1; port <= 10; port++) await rawAnnounce(infoHash, port);
    assert.deepEqual(await counts('::1', 8), [8, 0]);
    assert.deepEqual(await counts('::1', 1), [1, 0]);
    for (let port = 1; port <= 10; port++) await rawAnnounce(infoHash, port, {}, '::1');
    assert.deepEqual(await counts('127.0.0.1', 8), [6, 2]);
    assert.deepEqual(await counts('::1', 8), [4, 4]);
    assert.deepEqual(await counts('127.0.0.1', 16), [10, 6]);
    assert.deepEqual(await counts('::1', 50), [10, 10]);
  });

  test('a reply to compact=0 lists peers as dictionaries, without peer IDs', async () => {
    for (const host of ['127.0.0.1', '::1']) {
      const infoHash = newInfoHash();
      await rawAnnounce(infoHash, 1, {}, host);
      for (const more of [{ compact: 0 }, { compact: 0, no_peer_id: 1 }]) {
        const [peer, ...others] = (await rawAnnounce(infoHash, 2, more, host)).get('peers') as BencodeDictionary[];
        assert.deepEqual(others, []);
        assert.deepEqual(
          Array.from(peer, ([key, value]) => `${key}: ${value}`),
          [`ip: ${host}`, 'port: 1'],
        );
      }
    }
  });

  test('a seeder gets only leechers, a leecher gets both, and no peer gets itself', async () => {
    const infoHash = newInfoHash();
    for (const port of [1, 2]) await announce(infoHash, port);
    for (const port of [11, 12]) await announce(infoHash, port, { left: 0 });
    const ports = async (port: number, left: number) =>
      (await announce(infoHash, port, { left })).peers.map((peer) => peer.port).sort((a, b) => a - b);
    assert.deepEqual(await ports(1, 5), [2, 11, 12]);
    assert.deepEqual(await ports(11, 0), [1, 2]);
  });

  test('a seeder gets other seeders only if it has just started', async () => {
    const infoHash = newInfoHash();
    const given = async (port: number, event?: string) =>
      (await announce(infoHash, port, { left: 0, event })).peers.map((peer) => peer.port).sort((a, b) => a - b);
    assert.deepEqual(await given(1, 'started'), []);
    assert.deepEqual(await given(2, 'started'), [1]);
    assert.deepEqual(await given(3, 'started'), [1, 2]);
    assert.deepEqual(await given(3), []);
    assert.deepEqual(await given(3, 'completed'), []);
    await announce(infoHash, 11);
    assert.deepEqual(await given(3, 'started'), [1, 2, 11]);
  });

  test('a peer that stops disappears, and one that completes is counted once', async () => {
    const infoHash = newInfoHash();
    await announce(infoHash, 1);
    await announce(infoHash, 2);
    for (let repeat = 0; repeat < 3; repeat++) {
      const { completed, seeders, leechers } = await announce(infoHash, 1, { left: 0, event: 'completed' });
      assert.deepEqual({ completed, seeders, leechers }, { completed: 1, seeders: 1, leechers: 1 });
    }
    for (let repeat = 0; repeat < 2; repeat++) {
      const bye = await announce(infoHash, 2, { event: 'stopped' });
      assert.deepEqual([bye.peers, bye.seeders, bye.leechers], [[], 1, 0]);
    }
  });

  test('a peer with unknown `left`, as with a magnet link, is a leecher', async () => {
    for (const left of [undefined, '', 'null', -1, '18446744073709551615']) {
      const { leechers, seeders } = await announce(newInfoHash(), 1, { left });
      assert.deepEqual({ leechers, seeders }, { leechers: 1, seeders: 0 });
    }
  });

  test('a client gets as many peers as it requests, up to a limit', async () => {
    const infoHash = newInfoHash();
    await using client = await UdpClient.open('127.0.0.1', tracker().clientPort);
    await announceMany(client, infoHash);
    const cases: [numwant: string | undefined, expected: number][] = [
      ['0', 0],
      ['1', 1],
      ['00007', 7],
      [undefined, 50],
      ['-1', 50],
      ['2147483648', MOST_PEERS],
      ['99999999999999999999', MOST_PEERS],
    ];
    for (const [numwant, expected] of cases) {
      const { peers } = await announce(infoHash, 1, { numwant });
      assert.equal(peers.length, expected, `numwant=${numwant}`);
      assert.equal(new Set(peers.map(({ port }) => port)).size, expected);
      assert.ok(!peers.some(({ port }) => port === 1));
      const dictionaries = (await rawAnnounce(infoHash, 1, { numwant, compact: 0 })).get('peers') as unknown[];
      assert.equal(dictionaries.length, expected, `numwant=${numwant}&compact=0`);
    }
  });

  test('peers that announce by UDP and by HTTP share one swarm', async () => {
    await using client = await UdpClient.open('127.0.0.1', tracker().clientPort);
    const infoHash = newInfoHash();
    await client.announce({ infoHash, port: 1, left: 0n });
    const { peers, seeders } = await announce(infoHash, 2);
    assert.deepEqual([peers, seeders], [[{ host: '127.0.0.1', port: 1 }], 1]);
    assert.deepEqual((await client.announce({ infoHash, port: 1, left: 0n })).peers, [{ host: '127.0.0.1', port: 2 }]);
    // A peer that announces by both protocols is still one peer.
    assert.equal((await announce(infoHash, 1, { left: 0 })).seeders, 1);
  });

  test('an info-hash may be escaped completely, only where necessary, or in lower case', async () => {
    const infoHash = Uint8Array.from(Buffer.from('00ff257f2b26263d20202041427a39307e2d5f2e', 'hex'));
    const escapeAll = (digits: (byte: number) => string) => Array.from(infoHash, (byte) => `%${digits(byte)}`).join('');
    const upper = escapeAll((byte) => byte.toString(16).padStart(2, '0').toUpperCase());
    const lower = upper.toLowerCase();
    const little = '%00%FF%25%7f%2B%26%26%3D%20%20%20ABz90~-_.';
    for (const [i, escaped] of [upper, lower, little].entries()) {
      const query = `info_hash=${escaped}&peer_id=${'x'.repeat(20)}&port=${i + 1}&left=1`;
      assert.equal((await httpAnnounce(tracker().clientPort, query)).leechers, i + 1, escaped);
    }
  });

  test('unknown keys and empty fields are ignored', async () => {
    const query = `&&=&foo&bar=%zz&=x&${announceQuery(newInfoHash(), 1)}&supportcrypto=1&redundant=0&&corrupt=`;
    const reply = await exchange(tracker().clientPort, httpGet(`/announce?${query}`));
    assert.equal(readAnnounceReply(reply, 4).leechers, 1);
    assert.deepEqual([reply.status, reply.headers.get('content-type')], [200, 'text/plain']);
  });
}

function hex(body: BencodeDictionary, key: string): string {
  return Buffer.from(body.get(key) as Uint8Array).toString('hex');
}
