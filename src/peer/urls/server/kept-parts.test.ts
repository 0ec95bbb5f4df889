import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { LOGIN_PAGE, sendFile, sendText } from '../testing/odd-replies.ts';
import { TestSite } from '../testing/test-site.ts';
import { UrlUser } from '../testing/url-user.ts';
import { DECODED_LIMITS } from './encodings.ts';

const other = (length) => (request, response) => sendFile(request, response, randomBytes(length));

const STAND_INS = {
  'a login page': (_request, response) => sendText(response, LOGIN_PAGE),
  'a page that is larger than the part': (_request, response) => sendText(response, LOGIN_PAGE.padEnd(150_000)),
  'a static page that honours ranges': (request, response) => sendFile(request, response, Buffer.from(LOGIN_PAGE)),
  'a long JSON text': (_request, response) => sendText(response, `[${'1,'.repeat(999)}1]`, 'application/json'),
  'a few words': (_request, response) => response.end('Back soon'),
  'an empty reply': (_request, response) => response.end(),
  'status 404': (_request, response) => response.writeHead(404).end(),
  'status 416': (_request, response) => response.writeHead(416).end(),
};

describe('the part survives', { concurrency: 4 }, () => {
  const cases = [
    ...Object.entries(STAND_INS).flatMap((entry) => [false, true].map((hasDigest) => [...entry, hasDigest])),
    ['another file', other(150_000), true],
    ['another file of the same length', other(200_000), true],
  ];
  for (const [what, answer, hasDigest] of cases) {
    test(`${what}, ${hasDigest ? 'with' : 'without'} a digest`, async (t) => {
      const site = await TestSite.start(t);
      const user = await UrlUser.open(t);
      const options = { sha256: hasDigest ? site.sha256 : undefined };
      const download = await user.getHalf(site, options);
      const usual = site.answer;
      site.answer = answer;
      site.cutHeld();
      await assert.rejects(download.completed());
      await user.restart();
      await assert.rejects(user.get(site.url(), options));
      site.answer = usual;
      await user.restart();
      assert.equal((await user.get(site.url(), options)).downloaded, site.half);
      user.assertHas(site);
    });
  }

  test('a whole reply that breaks off, so that a later range can continue it', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t);
    const download = await user.getHalf(site);
    site.answer = (request, response) =>
      site.requests.length > 2
        ? site.send(request, response)
        : sendFile(request, response, site.bytes, { headers: site.headers, ranges: 'none', cut: 1_000 });
    site.cutHeld();
    assert.equal((await download.completed()).downloaded, site.bytes.length + 1_000);
    user.assertHas(site);
  });

  for (const hasDigest of [false, true]) {
    test(`a login, for which the background peer waits ${hasDigest ? 'with' : 'without'} a digest`, async (t) => {
      const site = await TestSite.start(t);
      const user = await UrlUser.open(t, 'everything');
      const download = await user.getHalf(site, { sha256: hasDigest ? site.sha256 : undefined, isUnattended: true });
      const usual = site.answer;
      site.answer = STAND_INS['a login page'];
      site.cutHeld();
      const reason = async () => `${(await user.peer.stallAfter(download.sha1, 0))?.message}`;
      await waitFor('the reason', async () => (await reason()).includes('perhaps to log in'));
      site.answer = usual;
      await download.completed();
      assert.equal(site.askedRanges.at(-1), `bytes=${site.half}-`);
      user.assertHas(site);
    });
  }
});

test('a present file with the digest needs no server', async (t) => {
  const site = await TestSite.start(t);
  const user = await UrlUser.open(t);
  writeFileSync(user.path('file.bin'), site.bytes);
  for (const query of ['', '?private']) await user.get(site.url() + query, { sha256: site.sha256 });
  assert.equal(site.connections, 0);
});

describe('compressed bytes', () => {
  const text = Buffer.from('1,a\n'.repeat(1_000));

  test('never get a plain name in silence', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t);
    for (const [path, headers, bytes, note] of [
      ['a.csv', { 'content-encoding': 'X-GZIP' }, gzipSync(text), /compressed with gzip/],
      ['b.csv', { 'content-encoding': 'br' }, brotliCompressSync(text), /compressed with br/],
      ['c.csv', {}, gzipSync(text), /compressed with gzip/],
      ['d.csv.gz', { 'content-encoding': 'gzip' }, gzipSync('other'), /^$/],
    ]) {
      Object.assign(site, { bytes, headers });
      const { web, path: saved } = await user.get(site.url(path));
      assert.match(`${web.notes}`, note);
      assert.ok(readFileSync(saved).equals(bytes));
    }
  });

  test('are not decompressed beyond the limit', async (t) => {
    const zeros = Buffer.alloc(DECODED_LIMITS.bytes / 4);
    const bytes = Buffer.concat(Array(5).fill(gzipSync(zeros)));
    const site = await TestSite.start(t, { bytes, headers: { 'content-encoding': 'gzip' } });
    const user = await UrlUser.open(t);
    const { reasonCode, web } = await user.failure(site.url(), { sha256: hash('sha256', text) });
    assert.deepEqual([reasonCode, user.names], ['WRONG_DIGEST', []]);
    assert.match(`${web.notes}`, /not decompressed beyond 256/);
  });
});
