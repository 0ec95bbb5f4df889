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

describe('a download resumes, whichever request is the first to work after an outage', { concurrency: 4 }, () => {
  const outages = [
    ['a login page', STAND_INS['a login page'], [false, true]],
    ['a static page that honours ranges', STAND_INS['a static page that honours ranges'], [false, true]],
    ['a few words', STAND_INS['a few words'], [true]],
    ['status 500', (_request, response) => response.writeHead(500).end(), [true]],
  ];
  for (const [what, answer, digests] of outages) {
    for (const hasDigest of digests) {
      for (const replies of [1, 2, 3]) {
        test(`${replies} times ${what}, ${hasDigest ? 'with' : 'without'} a digest`, async (t) => {
          const site = await TestSite.start(t);
          const user = await UrlUser.open(t, 'everything');
          const download = await user.getHalf(site, {
            sha256: hasDigest ? site.sha256 : undefined,
            isUnattended: true,
          });
          const usual = site.answer;
          const lastBad = site.requests.length + replies;
          site.answer = (...both) => (site.requests.length <= lastBad ? answer : usual)(...both);
          site.cutHeld();
          await download.completed();
          assert.equal(site.askedRanges.at(-1), `bytes=${site.half}-`);
          user.assertHas(site);
        });
      }
    }
  }
});

describe('beside a larger part of another file', () => {
  for (const hasSameDigest of [false, true]) {
    test(`that ${hasSameDigest ? 'came from a wrong URL' : 'had another digest'}, a part survives a page and resumes`, async (t) => {
      const [stale, site] = [await TestSite.start(t, { bytes: randomBytes(600_000) }), await TestSite.start(t)];
      const user = await UrlUser.open(t);
      const options = { sha256: site.sha256 };
      await user.getHalf(stale, hasSameDigest ? options : { sha256: stale.sha256 });
      await user.restart();
      // Its range is refused, so the held reply is the whole one.
      site.answer = (request, response) =>
        request.headers.range === `bytes=${stale.half}-`
          ? sendFile(request, response, site.bytes)
          : site.send(request, response);
      await user.getHalf(site, options);
      await user.restart();
      const usual = site.answer;
      site.answer = STAND_INS['a login page'];
      await assert.rejects(user.get(site.url(), options));
      site.answer = usual;
      assert.equal((await user.get(site.url(), options)).downloaded, site.half);
      user.assertHas(site);
    });
  }
});

test('a run with a wrong digest that brings nothing leaves a part to the next one', async (t) => {
  const site = await TestSite.start(t);
  const user = await UrlUser.open(t);
  await user.getHalf(site);
  await user.restart();
  const usual = site.answer;
  site.answer = STAND_INS['status 404'];
  await assert.rejects(user.get(site.url(), { sha256: '0'.repeat(64) }));
  site.answer = usual;
  assert.equal((await user.get(site.url(), { sha256: site.sha256 })).downloaded, site.half);
});

test('a digest resumes a part that another URL has begun without one', async (t) => {
  const site = await TestSite.start(t);
  const user = await UrlUser.open(t);
  await user.getHalf(site, {}, site.url('file.bin?signature=1'));
  await user.restart();
  assert.equal((await user.get(site.url('file.bin?signature=2'), { sha256: site.sha256 })).downloaded, site.half);
});

test('a short timeout leaves room to replace a silent connection', async (t) => {
  const site = await TestSite.start(t);
  const user = await UrlUser.open(t);
  await (await user.getHalf(site, { timeoutMs: 29_000 })).completed();
  assert.deepEqual(site.askedRanges.at(-1), `bytes=${site.half}-`);
});

test('a wrong digest for a text is reported as that, however long the timeout is', async (t) => {
  const site = await TestSite.start(t, { bytes: Buffer.from('1,a\n'.repeat(9_999)), stops: ['cut'] });
  const user = await UrlUser.open(t, 'everything');
  const { reasonCode } = await user.failure(site.url(), { sha256: '0'.repeat(64), isUnattended: true });
  assert.equal(reasonCode, 'WRONG_DIGEST');
});

test('resuming ends if the file changes again and again', async (t) => {
  const site = await TestSite.start(t);
  const user = await UrlUser.open(t);
  site.answer = (request, response) => {
    const etag = `"${(site.requests.length - 1) >> 1}"`;
    sendFile(request, response, site.bytes, { headers: { etag }, cut: 10_000 });
  };
  assert.equal((await user.failure(site.url())).reasonCode, 'CANNOT_FETCH');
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
