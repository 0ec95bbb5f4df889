import assert from 'node:assert/strict';
import type { FastifyInstance } from 'fastify';
import { parseRssFeed } from 'feedsmith';
import { AS_OPERATOR, appOf } from '../../src/api/testing/test-app.ts';
import type { Random } from '../../src/runtime/testing/random.ts';
import { MemoryTracker } from '../../test/harness/memory-tracker.ts';
import { anyList, anyNumber, anyText, spoil } from '../odd-values.ts';
import type { Target } from '../target.ts';
import { anyTorrentFile } from './published-torrents.ts';

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'DELETE'] as const;
/** Stands for the torrent that was published last. */
const LAST = 'LAST';
const REQUESTS = [
  'GET /torrents',
  'GET /torrents/',
  'GET /torrents/feed.xml',
  'GET /torrents/changes.json',
  `GET /torrents/${LAST}.torrent`,
  `HEAD /torrents/${LAST}.torrent`,
  'GET /api/v1/torrents',
  `GET /api/v1/torrents/${LAST}`,
  `DELETE /api/v1/torrents/${LAST}`,
  'POST /api/v1/torrents/wait',
  'GET /api/v1/downloads',
  'GET /api/v1/downloads.csv',
  'GET /api/v1/announce-urls',
  'PUT /api/v1/announce-urls',
];
/** The page and the feed grow with the catalogue, and the cost of one input is limited. */
const MOST_PUBLISHED = 5;
/** Names and searches may contain this, and it must stay text. */
const MARKUP = '<script';

let starting: Promise<FastifyInstance> | undefined;
const published: string[] = [];

/** Requests of visitors and of the operator. An input is a line `METHOD ADDRESS HOST` followed by the body. */
export const catalogueRequests: Target = {
  name: 'catalogue-requests',
  covers: ['catalogue-routes', 'downloads-routes', 'public-catalogue', 'public-page', 'public-routes', 'rss-feed'].map(
    (name) => `api/tracker/catalogue/${name}.ts`,
  ),
  refusals: [],
  keepsState: true,
  quickInputs: 150,
  tokens: ['&page=', '&search=', '&after=', '&from=', '&offset=', '%', '%00', '../', '.torrent', LAST, MARKUP],
  sample(random) {
    const host = random.pick(['127.0.0.1:6969', 'tracker.example', '[::1]', anyText(random)]);
    if (random.chance(0.3))
      return Buffer.concat([Buffer.from(`POST /api/v1/torrents ${host}\n`), anyTorrentFile(random)]);
    const urls = anyList(random, 3, () => random.pick(['https://proxy.example/a/announce', anyText(random)]));
    const line = `${random.pick(REQUESTS)}?${anyQuery(random)} ${host}`;
    return Buffer.from(`${line}\n${line.startsWith('PUT') ? JSON.stringify(spoil({ urls }, random)) : ''}`);
  },
  async check(input) {
    starting ??= appOf(new MemoryTracker());
    const app = await starting;
    const [line] = Buffer.from(input).toString('latin1').split('\n', 1);
    const [asked, address = '', host = ''] = line.split(' ');
    const method = METHODS.find((each) => each === asked);
    const path = address.replace(/^\/+/, '').replaceAll(LAST, published.at(-1) ?? '0'.repeat(40));
    const url = encodeURI(`/${path}`).replaceAll('%25', '%');
    if (method === undefined || url.includes('/events')) return;
    const payload = Buffer.from(input.subarray(line.length + 1));
    const type = method === 'PUT' ? 'application/json' : 'application/x-bittorrent';
    const headers = {
      // Node refuses a request with any other character in a header.
      host: host.replaceAll(/[^\x20-\x7e\x80-\xff]/g, ''),
      ...(url.startsWith('/api/') && AS_OPERATOR),
      ...(payload.length > 0 && { 'content-type': type }),
    };
    const reply = await app.inject({ method, url, headers, payload, remoteAddress: '203.0.113.7' });
    assert.ok(reply.statusCode < 500, `${reply.statusCode} ${reply.body}`);
    if (url.startsWith('/torrents/') && method === 'GET') assertWellFormed(reply.headers['content-type'], reply.body);
    const { outcome, torrent } = method === 'POST' && reply.statusCode === 200 ? reply.json() : ({} as never);
    if (outcome === 'added') await showAndKeep(app, torrent.sha1);
  },
};

function anyQuery(random: Random): URLSearchParams {
  const text = () => random.pick([anyText(random).toWellFormed(), MARKUP]);
  const day = () => random.pick(['2027-01-31', '0000-01-01', '9999-12-31', '2027-02-30']);
  const fields: [string, string][] = [
    ['search', text()],
    ['name', text()],
    ['passkey', text()],
    ['after', random.pick([`${LAST}-${anyNumber(random)}`, text()])],
    ['sha1', LAST],
    ['state', random.pick(['all', 'retired'])],
    ['sort', random.pick(['name', 'recentDownloads'])],
    ['wait', 'false'],
    ['from', day()],
    ['to', day()],
    ['page', String(anyNumber(random))],
    ['offset', String(anyNumber(random))],
    ['limit', String(anyNumber(random))],
  ];
  return new URLSearchParams(fields.filter(() => random.chance(0.2)));
}

/** Whatever was accepted must not break what visitors get. */
async function showAndKeep(app: FastifyInstance, sha1: string): Promise<void> {
  for (const path of ['', 'feed.xml', `${sha1}.torrent`]) {
    const { statusCode, headers, body } = await app.inject(`/torrents/${path}`);
    assert.equal(statusCode, 200, body);
    assertWellFormed(headers['content-type'], body);
  }
  if (published.push(sha1) <= MOST_PUBLISHED) return;
  await app.inject({ method: 'DELETE', url: `/api/v1/torrents/${published.shift()}`, headers: AS_OPERATOR });
}

function assertWellFormed(type: unknown, body: string): void {
  if (String(type).startsWith('text/html')) assert.ok(!body.includes(MARKUP), 'the page has markup from its input');
  if (!String(type).startsWith('application/rss+xml')) return;
  assert.doesNotMatch(body, /[^\t\n\r\x20-\ufffd\u{10000}-\u{10ffff}]/u, 'XML cannot contain this character');
  parseRssFeed(body);
}
