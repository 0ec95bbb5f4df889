import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EVENT_COMPLETED, EVENT_NONE, EVENT_STARTED, EVENT_STOPPED } from '../../src/bittorrent/bep15.ts';
import type { PeerAddress } from '../../src/bittorrent/compact-peers.ts';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { SwarmkeeperInstance } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, newTransactionId, UdpClient } from '../harness/udp-client.ts';

export const INTERVAL_SECONDS = 600;
/** BEP 15 sets no limit, but datagrams of this size are not fragmented on common paths. */
const MAX_REPLY_BYTES = 1_200;
const MANY_PEERS = 300;

/** The instance must have the interval `INTERVAL_SECONDS`. */
export function udpAnnounceTests(tracker: () => SwarmkeeperInstance): void {
  const open = (host = '127.0.0.1', localAddress?: string) =>
    UdpClient.open(host, tracker().clientPort, localAddress === undefined ? {} : { localAddress });

  test('an announce adds the sender as a peer, with its own address and the announced port', async () => {
    await using client = await open('127.0.0.1', '127.0.0.7');
    const infoHash = newInfoHash();
    const reply = await client.announce({ infoHash, port: 51_413, left: 2n ** 40n, event: EVENT_STARTED });
    assert.deepEqual([reply.leechers, reply.seeders, reply.peers], [1, 0, []]);
    assert.ok(Math.abs(reply.intervalSeconds - INTERVAL_SECONDS) <= INTERVAL_SECONDS / 10);
    const content = await new TrackerApi(tracker()).content(infoHash);
    assert.deepEqual(
      content?.peers.map(({ host, port, left }) => ({ host, port, left })),
      [{ host: '127.0.0.7', port: 51_413, left: 2 ** 40 }],
    );
  });

  test('the IP address in an announce is ignored', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    await client.announce({ infoHash, ip: 0x0808_0808 });
    const content = await new TrackerApi(tracker()).content(infoHash);
    assert.deepEqual(
      content?.peers.map(({ host }) => host),
      ['127.0.0.1'],
    );
  });

  test('a peer whose `left` exceeds the exact range of a double is a leecher', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    const { leechers, seeders } = await client.announce({ infoHash, left: 2n ** 64n - 1n });
    assert.deepEqual({ leechers, seeders }, { leechers: 1, seeders: 0 });
    assert.equal((await new TrackerApi(tracker()).content(infoHash))?.leechers, 1);
  });

  test('an event that BEP 15 does not define counts as none', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    for (const event of [4, 0x7fff_ffff, 0xffff_ffff]) {
      assert.equal((await client.announce({ infoHash, event })).leechers, 1);
    }
  });

  test('a client with port 0 gets peers, but is not listed', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    await client.announce({ infoHash, port: 1, left: 5n });
    for (const event of [EVENT_NONE, EVENT_STARTED, EVENT_COMPLETED]) {
      const { peers } = await client.announce({ infoHash, port: 0, event });
      assert.deepEqual(peers, [{ host: '127.0.0.1', port: 1 }]);
    }
    assert.deepEqual((await client.scrape([infoHash])).entries, [{ seeders: 0, completed: 0, leechers: 1 }]);
    assert.deepEqual((await client.announce({ infoHash, port: 0, event: EVENT_STOPPED })).peers, []);
  });

  test('a peer never gets itself, but gets all others if there are few', async () => {
    const infoHash = newInfoHash();
    const peers = Array.from({ length: 5 }, (_, i) => ({ host: `127.0.0.${20 + i}`, port: 1_000 + i }));
    for (const { host, port } of peers) {
      await using client = await open('127.0.0.1', host);
      await client.announce({ infoHash, port });
    }
    for (const [i, { host, port }] of peers.entries()) {
      await using client = await open('127.0.0.1', host);
      for (let attempt = 0; attempt < scaled({ usual: 5, soak: 20 }); attempt++) {
        const reply = await client.announce({ infoHash, port });
        assert.deepEqual(sorted(reply.peers), peers.toSpliced(i, 1));
      }
      // If it requests fewer peers, it may get any of the others.
      for (let attempt = 0; attempt < scaled({ usual: 15, soak: 50 }); attempt++) {
        const reply = await client.announce({ infoHash, port, numWant: 2 });
        assert.equal(new Set(sorted(reply.peers).map(text)).size, 2);
        assert.ok(!reply.peers.some((peer) => text(peer) === text({ host, port })));
      }
    }
  });

  test('two peers at the same address get each other', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    await client.announce({ infoHash, port: 1_001 });
    const { peers } = await client.announce({ infoHash, port: 1_002 });
    assert.deepEqual(peers, [{ host: '127.0.0.1', port: 1_001 }]);
  });

  test('a seeder gets only leechers, and a leecher gets both', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    const at = (port: number) => ({ host: '127.0.0.1', port });
    const [leechers, seeders] = [
      [1, 2, 3],
      [11, 12],
    ];
    for (const port of leechers) await client.announce({ infoHash, port, left: 5n });
    for (const port of seeders) await client.announce({ infoHash, port, left: 0n });
    const asLeecher = await client.announce({ infoHash, port: 1, left: 5n });
    assert.deepEqual(sorted(asLeecher.peers), [2, 3, 11, 12].map(at));
    const asSeeder = await client.announce({ infoHash, port: 11, left: 0n });
    assert.deepEqual(sorted(asSeeder.peers), [1, 2, 3].map(at));
    assert.deepEqual([asSeeder.leechers, asSeeder.seeders], [3, 2]);
  });

  test('a seeder gets other seeders only if it has just started', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    const given = async (port: number, event: number) =>
      sorted((await client.announce({ infoHash, port, left: 0n, event })).peers).map((peer) => peer.port);
    assert.deepEqual(await given(1, EVENT_STARTED), []);
    assert.deepEqual(await given(2, EVENT_STARTED), [1]);
    assert.deepEqual(await given(3, EVENT_STARTED), [1, 2]);
    assert.deepEqual(await given(3, EVENT_NONE), []);
    assert.deepEqual(await given(3, EVENT_COMPLETED), []);
    await client.announce({ infoHash, port: 11, left: 5n });
    assert.deepEqual(await given(3, EVENT_STARTED), [1, 2, 11]);
  });

  test('a leecher that requests few peers gets both seeders and leechers', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    for (let port = 1; port <= 40; port++) await client.announce({ infoHash, port, left: port <= 20 ? 0n : 5n });
    const { peers } = await client.announce({ infoHash, port: 21, left: 5n, numWant: 10 });
    const seeders = peers.filter(({ port }) => port <= 20).length;
    assert.equal(peers.length, 10);
    assert.ok(seeders >= 1 && seeders <= 9, `${seeders} seeders of 10`);
  });

  test('a peer that stops disappears immediately and gets no peers', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    await client.announce({ infoHash, port: 1 });
    await client.announce({ infoHash, port: 2 });
    for (let repeat = 0; repeat < 3; repeat++) {
      const bye = await client.announce({ infoHash, port: 2, event: EVENT_STOPPED });
      assert.deepEqual([bye.peers, bye.leechers, bye.seeders], [[], 1, 0]);
    }
    assert.deepEqual((await client.announce({ infoHash, port: 1 })).peers, []);
    assert.equal((await new TrackerApi(tracker()).content(infoHash))?.peers.length, 1);
    const back = await client.announce({ infoHash, port: 2 });
    assert.deepEqual(back.peers, [{ host: '127.0.0.1', port: 1 }]);
  });

  test('a peer that stops without having started leaves no trace', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    const { peers, leechers, seeders } = await client.announce({ infoHash, event: EVENT_STOPPED });
    assert.deepEqual([peers, leechers, seeders], [[], 0, 0]);
    assert.equal(await new TrackerApi(tracker()).content(infoHash), undefined);
  });

  test('a completed download counts once, however often it is repeated', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    await client.announce({ infoHash, left: 5n, event: EVENT_STARTED });
    const completed = { infoHash, left: 0n, event: EVENT_COMPLETED };
    const connectionId = await client.connect();
    // Send several together, as a client does that retries before the reply arrives, and then more one by one.
    const transactionIds = Array.from({ length: 10 }, newTransactionId);
    for (const id of transactionIds) await client.send(client.encodeAnnounce({ ...completed, connectionId }, id));
    await waitFor('all replies', () => transactionIds.every((id) => client.replyTo(id)?.action === 'announce'));
    for (let repeat = 0; repeat < 3; repeat++) await client.announce(completed);
    assert.deepEqual((await client.scrape([infoHash])).entries, [{ seeders: 1, completed: 1, leechers: 0 }]);
    assert.equal((await new TrackerApi(tracker()).content(infoHash))?.completed, 1);
    // A download by another peer counts separately.
    await client.announce({ ...completed, port: 1 });
    assert.deepEqual((await client.scrape([infoHash])).entries, [{ seeders: 2, completed: 2, leechers: 0 }]);
  });

  test('a download counts once if the peer reports it over IPv4 and IPv6', async () => {
    await using client4 = await open('127.0.0.1');
    await using client6 = await open('::1');
    const peer = { infoHash: newInfoHash(), port: 44, peerId: client4.peerId };
    for (const client of [client4, client6]) await client.announce({ ...peer, left: 5n, event: EVENT_STARTED });
    for (const client of [client4, client6]) await client.announce({ ...peer, left: 0n, event: EVENT_COMPLETED });
    const { entries } = await client4.scrape([peer.infoHash]);
    assert.deepEqual(entries, [{ seeders: 2, completed: 1, leechers: 0 }]);
  });

  test('a peer that announces "completed" with data left does not count as completed', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    await client.announce({ infoHash, left: 5n, event: EVENT_COMPLETED });
    assert.deepEqual((await client.scrape([infoHash])).entries, [{ seeders: 0, completed: 0, leechers: 1 }]);
  });

  test('a repeated announce changes nothing, not even the log', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    const announce = { infoHash, left: 5n, event: EVENT_STARTED };
    const first = await client.announce(announce);
    const api = new TrackerApi(tracker());
    const before = await api.settled();
    for (let repeat = 0; repeat < 20; repeat++) {
      assert.deepEqual({ ...(await client.announce(announce)), transactionId: 0 }, { ...first, transactionId: 0 });
    }
    const after = await api.settled();
    assert.equal(after.commitIndex, before.commitIndex);
    assert.equal(after.members[0].stateHash, before.members[0].stateHash);
  });

  test('a peer can change from leecher to seeder and back', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    for (const left of [5n, 0n, 5n, 0n]) {
      const { leechers, seeders } = await client.announce({ infoHash, left });
      assert.deepEqual([leechers, seeders], left === 0n ? [0, 1] : [1, 0]);
    }
  });

  test("a reply lists only peers of the client's address family, but counts those of both", async () => {
    await using client4 = await open('127.0.0.1');
    await using client6 = await open('::1');
    const infoHash = newInfoHash();
    for (const port of [41, 42]) await client4.announce({ infoHash, port, left: 5n });
    for (const port of [61, 62]) await client6.announce({ infoHash, port, left: 0n });
    const reply4 = await client4.announce({ infoHash, port: 41, left: 5n });
    assert.deepEqual(reply4.peers, [{ host: '127.0.0.1', port: 42 }]);
    const reply6 = await client6.announce({ infoHash, port: 63, left: 5n });
    assert.deepEqual(
      sorted(reply6.peers),
      [61, 62].map((port) => ({ host: '::1', port })),
    );
    assert.deepEqual([reply6.leechers, reply6.seeders], [3, 2]);
    assert.deepEqual((await client4.scrape([infoHash])).entries, [{ seeders: 2, completed: 0, leechers: 3 }]);
    const content = await new TrackerApi(tracker()).content(infoHash);
    assert.deepEqual(sorted(content!.peers.map(({ host, port }) => ({ host, port }))), [
      ...[41, 42].map((port) => ({ host: '127.0.0.1', port })),
      ...[61, 62, 63].map((port) => ({ host: '::1', port })),
    ]);
  });

  for (const host of ['127.0.0.1', '::1']) {
    test(`a reply from a large swarm at ${host} has only as many peers as requested and as fit`, async () => {
      await using client = await open(host);
      const infoHash = newInfoHash();
      await announceMany(client, infoHash);
      const peerBytes = host === '::1' ? 18 : 6;
      const most = Math.floor((MAX_REPLY_BYTES - 20) / peerBytes);
      const cases: [numWant: number, expected: number][] = [
        [0, 0],
        [1, 1],
        [7, 7],
        [-1, 50],
        [-(2 ** 31), 50],
        [2 ** 31 - 1, most],
        [200, Math.min(most, 200)],
      ];
      for (const [numWant, expected] of cases) {
        const { peers, leechers } = await client.announce({ infoHash, port: 1, numWant });
        assert.equal(peers.length, expected, `numwant ${numWant}`);
        assert.equal(new Set(peers.map(text)).size, expected, 'no peer twice');
        assert.equal(leechers, MANY_PEERS);
      }
      assert.ok(client.received.every(({ length }) => length <= MAX_REPLY_BYTES));
    });
  }

  test('repeated announces eventually return every peer of a large swarm', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    await announceMany(client, infoHash);
    const told = new Set<number>();
    for (let i = 0; i < 200 && told.size < MANY_PEERS - 1; i++) {
      const { peers } = await client.announce({ infoHash, port: 1, numWant: 50 });
      for (const { port } of peers) told.add(port);
    }
    assert.equal(told.size, MANY_PEERS - 1);
    assert.ok(!told.has(1));
  });
}

/** Announces peers at ports 1 to MANY_PEERS. */
export async function announceMany(client: UdpClient, infoHash: Uint8Array): Promise<void> {
  const connectionId = await client.connect();
  for (let first = 1; first <= MANY_PEERS; first += AT_A_TIME) {
    const ports = Array.from({ length: Math.min(AT_A_TIME, MANY_PEERS + 1 - first) }, (_, at) => first + at);
    await Promise.all(ports.map((port) => client.announce({ infoHash, port, connectionId, numWant: 0 })));
  }
}

/** The replies to this many announces fit into the client's socket. */
const AT_A_TIME = 100;

/** Sorts by port, which is unique for each peer in these tests. */
function sorted(peers: readonly PeerAddress[]): PeerAddress[] {
  return peers.toSorted((a, b) => a.port - b.port);
}

function text({ host, port }: PeerAddress): string {
  return `${host} ${port}`;
}
