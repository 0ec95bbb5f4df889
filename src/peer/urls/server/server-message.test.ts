import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { TestSite } from '../testing/test-site.ts';
import { UrlUser } from '../testing/url-user.ts';

const STORED = { etag: '"1"' };
const JSON_REFUSAL = '{\n  "status": "failure",\n  "error": "invalid token"\n}';

test('a message in place of a file is shown, and nothing is saved', async (t) => {
  const site = await TestSite.start(t);
  const user = await UrlUser.open(t);
  for (const [path, body, shown, headers = {}] of [
    ['torrent/download/4711?passkey=0123', 'Invalid passkey', 'says "Invalid passkey"'],
    ['api/4712/download?token=0123', JSON_REFUSAL, 'says "{ "status": "failure", "error": "invalid token" }"', STORED],
    ['download/4711/0123', 'Ungültig\r\n', 'says "Ungültig"', { etag: 'W/"1"' }],
    ['download.php?id=1', 'No such torrent', 'says "No such torrent"', { 'content-type': 'text/html' }],
    ['film.torrent', 'Invalid passkey', 'says "Invalid passkey"', STORED],
    ['files/v1.2', gzipSync('Try again later'), 'says "Try again later"', { 'content-encoding': 'gzip' }],
    ['files.d/', 'Forbidden', 'says "Forbidden"'],
    ['get?passkey=0123abcd', 'Unknown key 0123abcd', 'says "Unknown key ..."'],
    ['download.php?id=7', '{"code":401}', 'says "{"code":401}"'],
    ['model.bin', 'Token expired', 'says "Token expired"'],
    ['download?id=1', '', 'sends an empty reply'],
    ['model.bin', '', 'sends an empty reply'],
  ]) {
    Object.assign(site, { bytes: Buffer.from(body), headers });
    await assert.rejects(user.get(site.url(path)), ({ code, message }) => {
      assert.equal(code, 'NOT_A_TORRENT');
      assert.ok(message.includes(`the server ${shown};`), message);
      return true;
    });
  }
  assert.deepEqual(user.names, []);
});

test('a short file is saved if anything shows that it is one', async (t) => {
  const site = await TestSite.start(t);
  const user = await UrlUser.open(t);
  for (const [path, body, headers = {}, options = {}] of [
    ['stable.txt?signature=1', 'v1.2.3'],
    ['VERSION', '1.2.3', STORED],
    ['__init__.py', '', STORED],
    ['export?id=1', 'a,b', { 'content-disposition': 'attachment' }],
    ['install', '#!/bin/sh\necho hello'],
    ['ip', '203.0.113.7\n'],
    ['key', '\0\x01\x02'],
    ['long', 'word '.repeat(200)],
    ['refusal?passkey=1', 'Invalid passkey', {}, { sha256: hash('sha256', 'Invalid passkey') }],
  ]) {
    Object.assign(site, { bytes: Buffer.from(body), headers });
    assert.equal(readFileSync((await user.get(site.url(path), options)).path, 'utf8'), body);
  }
});

test('text with the type of a page is refused if it looks like one, and else saved with a warning', async (t) => {
  const site = await TestSite.start(t, { headers: { 'content-type': 'text/html' } });
  const user = await UrlUser.open(t);
  const more = '\nwords'.repeat(200);
  for (const [path, body] of [
    ['data.csv', `You must <a href="/login">log in</a> first${more}`],
    ['data.csv', `<!-- site -->\n<section class="login">${more}`],
    ['data.csv', 'Access denied'],
    ['export.php', `Fatal error: Uncaught PDOException${more}`],
    ['model.bin', more],
  ]) {
    site.bytes = Buffer.from(body);
    await assert.rejects(user.get(site.url(path)), { code: 'NOT_A_TORRENT' }, body);
  }
  site.bytes = Buffer.from(`error,text${more}`);
  assert.match(`${(await user.get(site.url('export.php'))).web.notes}`, /calls it a web page/);
});
