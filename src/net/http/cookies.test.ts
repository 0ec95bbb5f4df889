import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COOKIE_LIMITS, Cookies } from './cookies.ts';

async function jarWith(url, lines, onRefused = () => {}) {
  const cookies = new Cookies(onRefused);
  await cookies.store(new URL(url), lines);
  return (to, typed) => cookies.headerFor(new URL(to), typed);
}

test('a cookie returns only to its own site and path, and never from HTTPS to HTTP', async () => {
  const headerFor = await jarWith('https://www.example.co.uk/a/b', [
    'host=1',
    'site=1; Domain=example.co.uk; Path=/',
    'suffix=1; Domain=co.uk; Path=/',
    'foreign=1; Domain=example.org; Path=/',
    'old=1; Max-Age=0',
  ]);
  assert.equal(await headerFor('https://www.example.co.uk/a/c'), 'host=1; site=1');
  assert.equal(await headerFor('https://www.example.co.uk/', 'site=0; own=1'), 'own=1; site=1');
  assert.equal(await headerFor('https://cdn.example.co.uk/a/c'), 'site=1');
  for (const url of ['https://other.co.uk/', 'https://example.org/', 'http://www.example.co.uk/a/c']) {
    assert.equal(await headerFor(url), undefined, url);
  }
});

test('a host needs no domain', async () => {
  for (const url of [
    'http://localhost:81/',
    'http://[::1]/',
    'http://nas/',
    'http://nas.local/',
    'http://192.0.2.1/',
  ]) {
    assert.equal(await (await jarWith(url, ['a=1']))(url), 'a=1', url);
  }
});

test('cookies beyond the limits are refused, and reported', async () => {
  const url = new URL('http://example.org/');
  let refusals = 0;
  const cookies = new Cookies(() => refusals++);
  await cookies.store(url, [`large=${'x'.repeat(COOKIE_LIMITS.bytes)}`]);
  assert.deepEqual([await cookies.headerFor(url, undefined), refusals], [undefined, 1]);
  for (let at = 0; at <= COOKIE_LIMITS.count; at++) await cookies.store(url, [`c${at}=1`]);
  assert.deepEqual([(await cookies.headerFor(url, undefined)).split('; ').length, refusals], [COOKIE_LIMITS.count, 2]);
});
