import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { MemoryTracker } from '../../../../test/harness/memory-tracker.ts';
import { appOf } from '../../testing/test-app.ts';
import { MAX_DOWNLOADS } from './send-dump.ts';

const VIEWER = '192.0.2.1';
const STRANGER = '198.51.100.1';
const NEIGHBOUR = '10.231.7.7';
const SCRAPE = `d5:filesd20:${'a'.repeat(20)}d8:completei1e10:downloadedi3e10:incompletei0eeee`;

async function start(options: Parameters<typeof appOf>[1] = {}) {
  const tracker = new MemoryTracker();
  tracker.add('61'.repeat(20), { completed: 3, peers: [{ host: '192.0.2.7', port: 1, left: 0, lastSeen: 0 }] });
  const app = await appOf(tracker, options);
  const ask = (url: string, remoteAddress = STRANGER, headers: Record<string, string> = {}) =>
    app.inject({ url, remoteAddress, headers: { host: '127.0.0.1', ...headers } });
  const statuses = (from: string, ...urls: string[]) =>
    Promise.all(urls.map(async (url) => (await ask(url, from)).statusCode));
  return { tracker, ask, statuses, [Symbol.asyncDispose]: () => app.close() };
}

const ALL = ['/stats', '/stats?mode=top10', '/stats?mode=tpbs&format=txt', '/stats?mode=statedump'];

test('by default, viewers get the statistics and the lists, and strangers neither', async () => {
  await using app = await start();
  assert.deepEqual(await app.statuses(STRANGER, ...ALL), [401, 401, 401, 401]);
  assert.deepEqual(await app.statuses(NEIGHBOUR, ...ALL), [200, 200, 200, 200]);
  assert.deepEqual(await app.statuses(NEIGHBOUR, '/stats?mode=constructor', '/stats?mode=tpbs&format=x'), [400, 400]);
  await app.ask('/scrape');
  assert.equal(app.tracker.asked.length, 1, 'it is an ordinary scrape');

  const host = 'tracker.example.org';
  assert.equal((await app.ask('/stats', NEIGHBOUR, { host })).statusCode, 200);
  assert.equal((await app.ask('/stats', NEIGHBOUR, { host, 'sec-fetch-site': 'same-origin' })).statusCode, 403);
  assert.equal((await app.ask('/stats?mode=statedump', NEIGHBOUR, { host })).statusCode, 200);
  assert.equal((await app.ask('/stats?mode=statedump', NEIGHBOUR, { host, 'accept-language': '*' })).statusCode, 403);
});

test('lists of all contents are compressed always, or only on request', async () => {
  const lists = new Map([
    ['tpbs', new RegExp(`^${SCRAPE}$`)],
    ['tpbs&format=txt', /^(?:61){20}:1:0\n$/],
    ['tpbs&format=txtp', /^(?:61){20}:1:0:3\n$/],
    ['statedump', /^(?:61){20}:\d+:3\n$/],
  ]);
  for (const statsGzip of [undefined, 'always', 'on-request'] as const) {
    await using app = await start(statsGzip ? { statsGzip } : {});
    for (const [mode, expected] of lists) {
      for (const asked of [undefined, 'identity', 'deflate, gzip']) {
        const reply = await app.ask(`/stats?mode=${mode}`, '127.0.0.1', asked ? { 'accept-encoding': asked } : {});
        const isGzipped = statsGzip !== 'on-request' || asked === 'deflate, gzip';
        assert.equal(reply.headers['content-encoding'], isGzipped ? 'gzip' : undefined);
        assert.match((isGzipped ? gunzipSync(reply.rawPayload) : reply.rawPayload).toString(), expected);
      }
    }
  }
});

test('the statistics follow the viewers, but the full scrape and the redirect are for everybody', async () => {
  await using app = await start({ viewers: [VIEWER], hasFullScrape: true, redirectUrl: 'https://example.org/' });
  assert.deepEqual(await app.statuses(STRANGER, ...ALL, '/', '/?pages'), [401, 401, 401, 401, 302, 200]);
  assert.deepEqual(await app.statuses(VIEWER, ...ALL), [200, 200, 200, 200]);
  for (const encoding of ['', 'gzip;q=0, br']) {
    const { payload, headers } = await app.ask('/scrape', STRANGER, { 'accept-encoding': encoding });
    assert.deepEqual([payload, headers['content-length']], [SCRAPE, `${SCRAPE.length}`]);
  }
  const { rawPayload } = await app.ask('/scrape.php', STRANGER, { 'accept-encoding': 'br, gzip;q=0.5' });
  assert.equal(gunzipSync(rawPayload).toString(), SCRAPE);

  app.tracker.isPrivate = true;
  assert.doesNotMatch((await app.ask('/scrape')).payload, /files/);
  app.tracker.isPrivate = false;

  const made = Promise.withResolvers<void>();
  const dump = app.tracker.dump.bind(app.tracker);
  app.tracker.dump = (format) => made.promise.then(() => dump(format));
  const replies = Array.from({ length: MAX_DOWNLOADS.perSource + 1 }, () => app.ask('/scrape', '198.51.100.2'));
  assert.equal((await Promise.race(replies)).statusCode, 429);
  made.resolve();
  await Promise.all(replies);
  assert.equal((await app.ask('/scrape', '198.51.100.2')).statusCode, 200);
});
