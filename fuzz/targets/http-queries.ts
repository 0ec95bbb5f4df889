import assert from 'node:assert/strict';
import { targetParser } from '../../src/bittorrent/announce-shapes.ts';
import { parseAnnounceQuery, parseScrapeQuery, TrackerRequestError } from '../../src/bittorrent/http-query.ts';
import { parseRequestHead } from '../../src/tracker/front-ends/http/http-request-head.ts';
import { announceQuery, httpGet, scrapeQuery } from '../../test/harness/http-tracker.ts';
import { anyList, anyNumber, anyText, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

const SHAPES = ['/sq/KEY/announce', '/bt/announce.php?uk=KEY', '?key=KEY'];
const parseTarget = targetParser(SHAPES);
const STARTS = ['/announce?', ...SHAPES.map((shape) => `${shape.replace('KEY', 'k'.repeat(32))}?`)];

/** HTTP announces and scrapes, from the raw request to the parsed fields. */
export const httpQueries: Target = {
  name: 'http-queries',
  covers: [
    'bittorrent/announce-shapes.ts',
    'bittorrent/http-query.ts',
    'bittorrent/tracker-target.ts',
    'tracker/front-ends/http/http-request-head.ts',
  ],
  refusals: [TrackerRequestError],
  known: ['GET /scrape?\n HTTP/1.1\r\n\r\n', 'GET /scrape?a ?b HTTP/1.1\r\n\r\n'],
  tokens: [
    '&info_hash=',
    '.php',
    '&left=',
    '&event=stopped',
    '&ip=',
    '&compact=0',
    '&port=',
    '\r\nContent-Length: 5',
    ' HTTP/1.1',
  ],
  sample(random) {
    const infoHash = exactBytes(random, 20);
    if (random.chance(0.3)) {
      const hashes = anyList(random, 5, () => exactBytes(random, 20));
      return Buffer.from(httpGet(`/scrape?${scrapeQuery([infoHash, ...hashes])}`));
    }
    const fields = {
      left: random.chance(0.5) ? random.integer(0, 9) : anyNumber(random),
      event: random.pick([undefined, 'started', 'stopped', 'completed', 'paused', '']),
      name: encodeURIComponent(anyText(random).toWellFormed()),
      numwant: anyNumber(random),
      key: random.pick([undefined, 'abc']),
    };
    return Buffer.from(httpGet(`${random.pick(STARTS)}${announceQuery(infoHash, random.integer(0, 65_535), fields)}`));
  },
  check(input) {
    const head = parseRequestHead(input, parseTarget);
    if (head !== undefined) assert.doesNotMatch(head.query, /[ \r\n]/);
    const query = head?.query ?? Buffer.from(input).toString('latin1');
    if (head?.path === '/scrape') {
      for (const infoHash of parseScrapeQuery(query)) assert.equal(infoHash.length, 20);
      return;
    }
    const { infoHash, peerId, port, left, numWant = 0 } = parseAnnounceQuery(query);
    assert.deepEqual([infoHash.length, peerId.length], [20, 20]);
    for (const number of [port, left, numWant]) assert.ok(Number.isSafeInteger(number) && number >= 0, `${number}`);
  },
};
