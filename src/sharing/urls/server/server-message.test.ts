import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { TestSite } from '../testing/test-site.ts';
import { UrlUser } from '../testing/url-user.ts';

const STORED = { etag: '"1"' };
const TAGGED_JSON = { 'content-type': 'application/json; charset=utf-8', etag: '"1"' };
const LONG_JSON = JSON.stringify({ error: 'Invalid passkey', trace: 'x'.repeat(900) });
const PAGE = { 'content-type': 'text/html' };

test('a message in place of a file is shown, and nothing is saved', async (t) => {
  const site = await TestSite.start(t);
  const user = await UrlUser.open(t);
  for (const [path, body, shown, headers = {}] of [
    ['download.php?id=1', 'Ungültig\r\n', 'says "Ungültig"', PAGE],
    ['get?passkey=0123abcd', 'Unknown key 0123abcd', 'says "Unknown key ..."', PAGE],
    ['download?id=1', '', 'sends an empty reply', PAGE],
    ['film.torrent', 'Invalid passkey', 'says "Invalid passkey"', STORED],
    ['model.bin', '{\n  "code": 401\n}', 'says "{ "code": 401 }"', { etag: 'W/"1"' }],
    ['model.bin', gzipSync('Try again later'), 'says "Try again later"', { 'content-encoding': 'gzip' }],
    ['model.bin', '', 'sends an empty reply'],
    ['model.bin', '{}', 'says "{}"', TAGGED_JSON],
    ['model.bin', LONG_JSON, 'sends a text in place of the file', TAGGED_JSON],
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

test('a short text of another type is saved, with a warning unless something shows that it is a file', async (t) => {
  const site = await TestSite.start(t);
  const user = await UrlUser.open(t);
  for (const [path, body, isSuspect, headers = {}, options = {}] of [
    ['ip', '203.0.113.7\n', true],
    ['download?passkey=0123', 'Invalid passkey', true],
    ['download.php', LONG_JSON, true, TAGGED_JSON],
    ['list.json', LONG_JSON, false, TAGGED_JSON],
    ['stored.map', LONG_JSON, false, { ...TAGGED_JSON, 'last-modified': new Date(0).toUTCString() }],
    ['VERSION', '1.2.3', false, STORED],
    ['empty.bin', '', false, STORED],
    ['export?id=1', 'a,b', false, { ...PAGE, 'content-disposition': 'attachment' }],
    ['key', '\0\x01\x02', false, PAGE],
    ['long', 'word '.repeat(200), false],
    ['refusal.bin', 'No entry', false, PAGE, { sha256: hash('sha256', 'No entry') }],
  ]) {
    Object.assign(site, { bytes: Buffer.from(body), headers });
    const download = await user.get(site.url(path), options);
    assert.equal(readFileSync(download.path, 'utf8'), body);
    assert.equal(/check that it is no error message/.test(`${download.web.notes}`), isSuspect, path);
  }
});

test('a message is never saved under the name of a torrent', async (t) => {
  const site = await TestSite.start(t, { headers: {} });
  const user = await UrlUser.open(t);
  site.bytes = Buffer.from('Invalid passkey');
  await assert.rejects(user.get(site.url('download.php'), { saveAs: 'film.torrent' }), { code: 'NOT_A_TORRENT' });
  assert.deepEqual(user.names, []);
});

test('a short text that may be a message does not replace a file of any size', async (t) => {
  const site = await TestSite.start(t);
  const user = await UrlUser.open(t);
  const path = user.path('table.csv');
  const replaceBy = (body: string, headers: object) => {
    Object.assign(site, { bytes: Buffer.from(body), headers });
    return user.get(site.url('table.csv'), { overwrite: true });
  };
  for (const rows of ['a', 'a,b\n'.repeat(200)]) {
    writeFileSync(path, rows);
    for (const headers of [
      {},
      { 'content-type': 'text/plain' },
      { 'content-type': 'application/octet-stream' },
      TAGGED_JSON,
    ]) {
      await assert.rejects(replaceBy('Invalid passkey', headers), { message: /"Invalid passkey"; your file is kept/ });
      assert.equal(readFileSync(path, 'utf8'), rows);
    }
  }
  await replaceBy('a,b', { 'content-type': 'text/csv' });
  await replaceBy('c,d', { 'content-type': 'text/plain', etag: '"2"' });
  assert.equal(readFileSync(path, 'utf8'), 'c,d');
});

test('an empty reply of any type does not replace a file of any size', async (t) => {
  const site = await TestSite.start(t);
  const user = await UrlUser.open(t);
  for (const rows of ['a,b', 'a,b\n'.repeat(200)]) {
    writeFileSync(user.path('table.csv'), rows);
    for (const headers of [{}, { 'content-type': 'text/csv' }, TAGGED_JSON]) {
      Object.assign(site, { bytes: Buffer.alloc(0), headers });
      await assert.rejects(user.get(site.url('table.csv'), { overwrite: true }), /empty reply; your file is kept/);
      assert.equal(readFileSync(user.path('table.csv'), 'utf8'), rows);
    }
  }
});

test('text with the type of a page is refused, unless it gets the name of one', async (t) => {
  const site = await TestSite.start(t, { headers: PAGE });
  const user = await UrlUser.open(t);
  site.bytes = Buffer.from('words\n'.repeat(200));
  await assert.rejects(user.get(site.url('data.csv')), { code: 'NOT_A_TORRENT', message: /--name NAME\.html/ });
  assert.deepEqual(readFileSync((await user.get(site.url('data.csv'), { saveAs: 'data.html' })).path), site.bytes);
});
