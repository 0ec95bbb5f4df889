import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isWebUrl, NOTHING_TYPED, urlOptions } from './url-request.ts';

test('only HTTP and HTTPS count as URLs', () => {
  const texts = [' HTTPS://example.org/a', 'http://a', 'magnet:?ws=http://a', 'httpd.conf'];
  assert.deepEqual(texts.map(isWebUrl), [true, true, false, false]);
});

test('empty fields are left out, and a header is split at its first colon', () => {
  assert.deepEqual(urlOptions(NOTHING_TYPED), {});
  assert.deepEqual(urlOptions({ sha256: ' 9f ', headers: '\nReferer: http://a:1/ \n', share: true }), {
    sha256: '9f',
    headers: { Referer: 'http://a:1/' },
    share: true,
  });
});

test('a header without a name is refused, and not repeated', () => {
  assert.throws(
    () => urlOptions({ ...NOTHING_TYPED, headers: 'Bearer secret' }),
    ({ message }: Error) => message.includes('Name: value') && !message.includes('secret'),
  );
});
