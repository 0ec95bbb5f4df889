import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { TestSite } from '../testing/test-site.ts';
import { CLOCK, UrlUser } from '../testing/url-user.ts';
import { workFolderOf } from '../work-folder.ts';

const LONG_AGO = 'Mon, 01 Jan 2024 00:00:00 GMT';
const LATER = 'Tue, 02 Jan 2024 00:00:00 GMT';

describe('a whole download', () => {
  test('takes one plain GET, because servers refuse HEAD and punish small ranges', async (t) => {
    const site = await TestSite.start(t, { bytes: randomBytes(3 << 20) });
    const user = await UrlUser.open(t);
    const { web } = await user.get(site.url(), { sha256: site.sha256 });
    user.assertHas(site);
    assert.deepEqual([site.requests[0].method, site.askedRanges], ['GET', [undefined]]);
    assert.deepEqual([web?.digestFrom, web?.fromServer, web?.isShared], ['user', site.bytes.length, false]);
  });

  test('needs no length', async (t) => {
    for (const hasDigest of [false, true]) {
      const site = await TestSite.start(t, { hasLength: false });
      const user = await UrlUser.open(t);
      const { web, size } = await user.get(site.url(), { sha256: hasDigest ? site.sha256 : undefined, share: true });
      user.assertHas(site);
      assert.deepEqual([size, web?.sha256, web?.isShared], [site.bytes.length, site.sha256, true]);
    }
  });

  test('warns if only the end of the connection marks the end of the file', async (t) => {
    const site = await TestSite.start(t);
    site.answer = ({ socket }) => socket.end(Buffer.concat([Buffer.from('HTTP/1.0 200 OK\r\n\r\n'), site.bytes]));
    const user = await UrlUser.open(t);
    assert.match(`${(await user.get(site.url())).web?.notes}`, /a cut would go unnoticed/);
    user.assertHas(site);
  });

  test('may be empty', async (t) => {
    const site = await TestSite.start(t, { bytes: Buffer.alloc(0) });
    const user = await UrlUser.open(t);
    for (const sha256 of [undefined, site.sha256]) assert.equal((await user.get(site.url(), { sha256 })).size, 0);
    user.assertHas(site);
  });

  test('fails if the server always breaks off, with or without a length', async (t) => {
    for (const hasLength of [true, false]) {
      const site = await TestSite.start(t, { hasLength, ranges: 'none', stops: Array(99).fill('cut') });
      const user = await UrlUser.open(t);
      assert.match((await user.failure(site.url())).reason!, /broke off/);
      assert.ok(!user.has());
    }
  });

  test('leaves nothing if the digest is wrong', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t);
    const { reason, reasonCode } = await user.failure(site.url(), { sha256: '0'.repeat(64) });
    assert.deepEqual([reasonCode, user.names, site.requests.length], ['WRONG_DIGEST', [], 1]);
    assert.ok(reason?.includes(site.sha256));
  });

  test('keeps to the rate limit', async (t) => {
    const site = await TestSite.start(t, { bytes: randomBytes(1_000_000) });
    const user = await UrlUser.open(t, 'downloads', { downloadRate: 100_000 });
    const startMs = CLOCK.now();
    await user.get(site.url());
    const ms = CLOCK.now() - startMs;
    assert.ok(ms >= 8_000, `${ms} ms`);
  });
});

describe('an interrupted download', () => {
  for (const [by, headers, hasDigest] of [
    ['its digest', {}, true],
    ['its ETag', { etag: '"1"' }, false],
    ['its time', { 'last-modified': LONG_AGO }, false],
  ] as const) {
    test(`fetches only the rest, and knows the file by ${by}`, async (t) => {
      const site = await TestSite.start(t, { headers });
      const user = await UrlUser.open(t);
      const options = { sha256: hasDigest ? site.sha256 : undefined };
      await user.getHalf(site, options);
      assert.ok(!user.has());
      await user.restart();
      assert.equal((await user.get(site.url(), options)).downloaded, site.half);
      user.assertHas(site);
      assert.equal(site.requests.at(-1)?.headers['if-range'], Object.values(headers)[0]);
    });
  }

  for (const [why, fields] of [
    ['ignores the range', { ranges: 'none' }],
    ['has no validator', { headers: {} }],
    ['has only a weak ETag', { headers: { etag: 'W/"1"' } }],
  ] as const) {
    test(`begins again if the server ${why}`, async (t) => {
      const site = await TestSite.start(t, fields);
      const user = await UrlUser.open(t);
      await user.getHalf(site);
      await user.restart();
      assert.equal((await user.get(site.url())).downloaded, site.bytes.length);
      user.assertHas(site);
    });
  }

  test('begins again if the file has changed since the last run', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t);
    await user.getHalf(site);
    await user.restart();
    site.change();
    await user.get(site.url());
    user.assertHas(site);
  });

  for (const [how, before, after] of [
    ['another ETag', { etag: '"1"' }, { etag: '"2"' }],
    ['a weak ETag', { etag: '"1"' }, { etag: 'W/"2"' }],
    ['no ETag', { etag: '"1"' }, {}],
    ['another time', { 'last-modified': LONG_AGO }, { 'last-modified': LATER }],
    ['the time of this second', { 'last-modified': LONG_AGO }, { 'last-modified': LATER, date: LATER }],
  ] as const) {
    test(`never joins two versions, even if the server ignores If-Range: the new one has ${how}`, async (t) => {
      for (const ranges of ['right', 'careless'] as const) {
        const site = await TestSite.start(t, { headers: before, ranges });
        const user = await UrlUser.open(t);
        const download = await user.getHalf(site);
        site.change(after);
        site.cutHeld();
        await download.completed();
        user.assertHas(site);
      }
    });
  }

  test('refuses a range that is another part of the file', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t);
    const download = await user.getHalf(site);
    const wrong = { ...site.headers, 'content-range': `bytes 0-${site.half - 1}/${site.bytes.length}` };
    site.answer = (request, response) =>
      request.headers.range
        ? response.writeHead(206, wrong).end(site.bytes.subarray(0, site.half))
        : site.send(request, response);
    site.cutHeld();
    await download.completed();
    user.assertHas(site);
  });

  test('continues with a digest, although each reply has another ETag', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t);
    const download = await user.getHalf(site, { sha256: site.sha256 });
    site.headers = { etag: '"of another mirror"' };
    site.cutHeld();
    assert.equal((await download.completed()).downloaded, site.bytes.length);
    user.assertHas(site);
  });

  test('asks the typed URL again, because a signed redirect expires', async (t) => {
    const site = await TestSite.start(t);
    let signature = 1;
    site.answer = (request, response) => {
      if (request.url === '/file.bin') response.writeHead(302, { location: `/cdn?s=${signature}` }).end();
      else if (request.url === `/cdn?s=${signature}`) site.send(request, response);
      else response.writeHead(403).end();
    };
    const user = await UrlUser.open(t);
    const download = await user.getHalf(site, { share: true });
    signature++;
    site.cutHeld();
    const { downloaded, web } = await download.completed();
    assert.deepEqual([downloaded, web?.isShared], [site.bytes.length, true]);
    user.assertHas(site);
  });

  test('fetches all again if its part was damaged', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t);
    await user.getHalf(site, { sha256: site.sha256 });
    await user.restart();
    writeFileSync(`${workFolderOf(user.path('file.bin'))}/data`, 'damage', { flag: 'r+' });
    assert.match(`${(await user.get(site.url(), { sha256: site.sha256 })).web?.notes}`, /fetching all of it again/);
    user.assertHas(site);
  });

  test('takes no login page for the file', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t);
    const download = await user.getHalf(site);
    site.answer = (_request, response) => response.end('<!DOCTYPE html>');
    site.cutHeld();
    await assert.rejects(download.completed(), { code: 'PAUSED', message: /perhaps to log in/ });
    assert.ok(!user.has());
  });
});

describe('the digest', () => {
  test('may come from a list, on the disk or on the server', async (t) => {
    const site = await TestSite.start(t);
    const list = `${'1'.repeat(64)}  other.bin\n${site.sha256} *file.bin\n`;
    site.answer = (request, response) => (request.url === '/SUMS' ? response.end(list) : site.send(request, response));
    const user = await UrlUser.open(t);
    writeFileSync(user.room.path('SUMS'), list);
    for (const sha256 of [user.room.path('SUMS'), site.url('SUMS')]) {
      assert.equal((await user.get(site.url(), { sha256 })).web?.digestFrom, 'user');
      assert.equal((await user.failure(site.url('other.bin'), { sha256 })).reasonCode, 'WRONG_DIGEST');
      await assert.rejects(user.get(site.url('third.bin'), { sha256 }), { code: 'BAD_DIGEST' });
    }
    await assert.rejects(user.get(site.url(), { sha256: site.sha256.slice(1) }), { message: /this has 63/ });
    user.assertHas(site);
  });

  test('may come from Repr-Digest, which is checked', async (t) => {
    const site = await TestSite.start(t);
    site.headers = { 'repr-digest': `sha-512=:AA==:, sha-256=:${hash('sha256', site.bytes, 'base64')}:` };
    const user = await UrlUser.open(t);
    assert.equal((await user.get(site.url())).web?.digestFrom, 'server');
    site.change(site.headers);
    assert.match((await user.failure(site.url('other.bin'))).reason!, /but the server has stated/);
  });

  test('may be on the redirect, and the ETag of the CDN does not count', async (t) => {
    const cdn = await TestSite.start(t, { headers: { etag: `"${'e'.repeat(64)}"` } });
    const hub = await TestSite.start(t);
    hub.answer = (_request, response) =>
      response.writeHead(302, { location: cdn.url('blob'), 'x-linked-etag': `"${cdn.sha256}"` }).end();
    const user = await UrlUser.open(t);
    const { web } = await user.get(hub.url());
    assert.deepEqual([web?.digestFrom, web?.sha256], ['server', cdn.sha256]);
    assert.equal((await user.get(cdn.url('blob'))).web?.digestFrom, 'download');
  });
});
