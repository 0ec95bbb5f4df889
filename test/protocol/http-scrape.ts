import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BencodeDictionary } from '../../src/bittorrent/bencode.ts';
import {
  announceQuery,
  bencodedBody,
  failureReason,
  httpAnnounce,
  httpGet,
  scrapeQuery,
} from '../harness/http-tracker.ts';
import { exchange } from '../harness/raw-connection.ts';
import type { SwarmkeeperInstance } from '../harness/start-swarmkeeper.ts';
import { newInfoHash } from '../harness/udp-client.ts';

export function httpScrapeTests(tracker: () => SwarmkeeperInstance): void {
  const ask = (query: string) => exchange(tracker().clientPort, httpGet(`/scrape${query}`));

  async function scrape(infoHashes: readonly Uint8Array[]): Promise<Map<string, number[]>> {
    const files = bencodedBody(await ask(`?${scrapeQuery(infoHashes)}`)).get('files') as BencodeDictionary;
    return new Map(
      Array.from(files, ([infoHash, entry]) => {
        const counts = entry as BencodeDictionary;
        return [infoHash, ['complete', 'downloaded', 'incomplete'].map((key) => counts.get(key) as number)];
      }),
    );
  }

  test('a scrape returns seeders, downloads and leechers of each content, and zeros for unknown ones', async () => {
    const [known, unknown] = [newInfoHash(), newInfoHash()];
    const { clientPort } = tracker();
    await httpAnnounce(clientPort, announceQuery(known, 1));
    await httpAnnounce(clientPort, announceQuery(known, 2, { left: 0, event: 'completed' }));
    const entries = await scrape([known, unknown, known]);
    assert.deepEqual(
      entries,
      new Map([
        [Buffer.from(known).toString('latin1'), [1, 1, 1]],
        [Buffer.from(unknown).toString('latin1'), [0, 0, 0]],
      ]),
    );
  });

  test('a long scrape is answered for its first 100 contents', async () => {
    const infoHashes = Array.from({ length: 150 }, () => newInfoHash().fill(0xee, 3));
    for (const [i, infoHash] of infoHashes.entries()) infoHash[2] = i;
    assert.deepEqual(await scrape(infoHashes), await scrape(infoHashes.slice(0, 100)));
    assert.equal((await scrape(infoHashes)).size, 100);
  });

  test('a scrape without a valid info-hash is refused with a failure reason', async () => {
    const cases: [query: string, reason: RegExp][] = [
      ['', /info_hash is missing/],
      ['?', /info_hash is missing/],
      ['?foo=bar', /info_hash is missing/],
      ['?info_hash=', /info_hash must be 20 bytes once unescaped, got 0/],
      ['?info_hash=%zz', /info_hash has a bad percent-escape/],
      [`?info_hash=${'x'.repeat(21)}`, /info_hash must be 20 bytes once unescaped, got more/],
    ];
    for (const [query, reason] of cases) assert.match(failureReason(await ask(query)) ?? 'none', reason, query);
  });
}
