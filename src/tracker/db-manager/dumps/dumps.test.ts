import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import { type BencodeDictionary, decodeDictionary } from '../../../bittorrent/bencode.ts';
import { type DumpFormat, formatDump } from './dump-formats.ts';
import { DumpCache, LEAST_KEPT_MS } from './dumps.ts';
import { type Gzipped, gzipParts } from './gzip-parts.ts';
import { holdDump, piecesOf } from './held-dump.ts';

const rows = Array.from({ length: 250 }, (_, i) => ({
  sha1: i.toString(16).padStart(2, '0').repeat(20),
  seeders: i % 50,
  leechers: i,
  completed: 7,
}));

function dumped(format: DumpFormat, pages = [rows.slice(0, 100), rows.slice(100)]): Buffer {
  const { chunks, plainBytes } = gzipParts(formatDump(format, pages));
  const plain = gunzipSync(Buffer.concat(chunks));
  assert.equal(plain.length, plainBytes);
  return plain;
}

test('a full scrape of several pages is one dictionary, also without contents', () => {
  const files = decodeDictionary(dumped('scrape')).get('files') as BencodeDictionary;
  assert.equal(files.size, rows.length);
  const last = Object.fromEntries(files.get('\xf9'.repeat(20)) as BencodeDictionary);
  assert.deepEqual(last, { complete: 49, downloaded: 7, incomplete: 249 });
  assert.equal(dumped('scrape', []).toString(), 'd5:filesdee');
  assert.equal(dumped('state', []).length, 0);
});

test('the top lists consider all pages', () => {
  const counts = dumped('top10')
    .toString()
    .split('\n')
    .map((line) => line.split('\t')[1] ?? line);
  assert.deepEqual(counts.slice(0, 3), ['Top 10 torrents by peers:', '298', '296']);
  assert.deepEqual(counts.slice(11), ['Top 10 torrents by seeds:', ...Array(5).fill('49'), ...Array(5).fill('48'), '']);
});

test('clients share a dump until it expires, and only one is made at a time', async (t) => {
  t.mock.method(performance, 'now', () => 0);
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const begun: PromiseWithResolvers<Gzipped>[] = [];
  const cache = new DumpCache(() => {
    begun.push(Promise.withResolvers());
    return begun[begun.length - 1].promise;
  });
  const finish = async (number: number) => {
    await turn();
    assert.equal(begun.length, number + 1);
    begun[number].resolve({ chunks: [], plainBytes: number });
    await turn();
  };
  const first = cache.get('scrape', false);
  await turn();
  assert.equal(cache.get('scrape', false), first);
  const fresh = cache.get('scrape', true);
  assert.notEqual(fresh, first, 'the first one has been begun');
  assert.equal(cache.get('scrape', true), fresh);
  await finish(0);
  await finish(1);
  t.mock.timers.tick(LEAST_KEPT_MS - 1);
  assert.equal((await cache.get('scrape', false)).plainBytes, 1);
  t.mock.timers.tick(1);
  assert.notEqual(cache.get('scrape', false), fresh);
});

test('a dump is freed once it is replaced or has expired, but not during a download', async (t) => {
  t.mock.method(performance, 'now', () => 0);
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const text = randomBytes(600_000).toString('latin1');
  const cache = new DumpCache(async () => gzipParts([text]));
  const isFreed = ({ chunks }: Gzipped) => chunks.every(({ length }) => length === 0);
  const first = await cache.get('text', true);
  const endDownload = holdDump(first);
  const second = await cache.get('text', true);
  const third = await cache.get('text', true);
  assert.equal(gunzipSync(Buffer.concat([...piecesOf(first)])).toString('latin1'), text);
  assert.deepEqual([first, second, third].map(isFreed), [false, true, false]);
  endDownload();
  t.mock.timers.tick(LEAST_KEPT_MS);
  assert.deepEqual([first, third].map(isFreed), [true, true]);
});
