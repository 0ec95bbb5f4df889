import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  EVENT_COMPLETED,
  EVENT_STOPPED,
  encodeScrapeRequest,
  MAX_SCRAPE_HASHES,
  SCRAPE_REQUEST_HEADER_BYTES,
} from '../../src/bittorrent/bep15.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { SwarmkeeperInstance } from '../harness/start-swarmkeeper.ts';
import { newInfoHash, newTransactionId, UdpClient } from '../harness/udp-client.ts';
import { staysUnanswered } from './unanswered.ts';

const NOTHING = { seeders: 0, completed: 0, leechers: 0 };
/** Further info-hashes are beyond the part of a datagram that the tracker reads. */
const MOST_ANSWERED = 104;

export function udpScrapeTests(tracker: () => SwarmkeeperInstance): void {
  const open = () => UdpClient.open('127.0.0.1', tracker().clientPort);

  test('a scrape of one content returns its seeders, downloads and leechers', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    for (const port of [1, 2, 3]) await client.announce({ infoHash, port });
    await client.announce({ infoHash, port: 4, left: 0n, event: EVENT_COMPLETED });
    assert.deepEqual((await client.scrape([infoHash])).entries, [{ seeders: 1, completed: 1, leechers: 3 }]);
    for (const port of [1, 2, 3, 4]) await client.announce({ infoHash, port, event: EVENT_STOPPED });
    assert.deepEqual((await client.scrape([infoHash])).entries, [{ seeders: 0, completed: 1, leechers: 0 }]);
  });

  test('a scrape of 74 contents is answered in order, with zeros for unknown ones', async () => {
    await using client = await open();
    const infoHashes = Array.from({ length: MAX_SCRAPE_HASHES }, newInfoHash);
    const expected = [];
    for (const [i, infoHash] of infoHashes.entries()) {
      if (i % 3 === 0) await client.announce({ infoHash, left: i % 2 === 0 ? 0n : 1n });
      const known = { seeders: i % 2 === 0 ? 1 : 0, completed: 0, leechers: i % 2 === 0 ? 0 : 1 };
      expected.push(i % 3 === 0 ? known : NOTHING);
    }
    assert.deepEqual((await client.scrape(infoHashes)).entries, expected);
    assert.equal(client.received.at(-1)?.length, 8 + 74 * 12);
  });

  test('a content that is listed twice in a scrape is returned twice', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    await client.announce({ infoHash });
    const one = { seeders: 0, completed: 0, leechers: 1 };
    assert.deepEqual((await client.scrape([infoHash, newInfoHash(), infoHash])).entries, [one, NOTHING, one]);
  });

  test('a scrape stores nothing', async () => {
    await using client = await open();
    const infoHash = newInfoHash();
    for (let repeat = 0; repeat < 3; repeat++) assert.deepEqual((await client.scrape([infoHash])).entries, [NOTHING]);
  });

  test('a scrape is answered for each whole info-hash, whatever follows, and not at all without one', async () => {
    await using client = await open();
    const connectionId = await client.connect();
    const ofHashes = (hashes: number, transactionId = newTransactionId()) => {
      const request = Buffer.alloc(SCRAPE_REQUEST_HEADER_BYTES + Math.round(hashes * 20));
      const one = encodeScrapeRequest({ connectionId, transactionId, infoHashes: [newInfoHash()] });
      request.set(one.subarray(0, request.length));
      return request;
    };
    for (const hashes of [1.05, 1.95, 73.95, 74.05, 75, 104.75, 105, 150]) {
      const transactionId = newTransactionId();
      await client.send(ofHashes(hashes, transactionId));
      const reply = await waitFor('the reply to the scrape', () => client.replyTo(transactionId));
      assert.deepEqual(
        reply.action === 'scrape' && reply.entries,
        Array(Math.min(Math.floor(hashes), MOST_ANSWERED)).fill(NOTHING),
      );
    }
    await staysUnanswered(
      tracker(),
      {},
      [0, 0.05, 0.95].map((hashes) => ofHashes(hashes)),
    );
  });
}
