import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maskedUrl, withoutPasskeys } from './masked-url.ts';

const KEY = '0123abcd';

test('masks a passkey wherever a URL has it, also in the messages of its tracker', () => {
  const cases = [
    [`http://t.example/${KEY}/announce`, 'http://t.example/***/announce'],
    [`udp://t.example:1/announce/${KEY}`, 'udp://t.example:1/announce/***'],
    [`https://t.example/announce.php?passkey=${KEY}&uid=7`, 'https://t.example/announce.php?passkey=***&uid=***'],
    [`http://t.example/announce?${KEY}=`, 'http://t.example/announce?***'],
    [`http://t.example?pid=${KEY}#${KEY}`, 'http://t.example?pid=***'],
    [`http://ann:${KEY}@t.example/announce`, 'http://***:***@t.example/announce'],
  ];
  for (const [url, masked] of cases) {
    assert.equal(maskedUrl(url), masked);
    assert.equal(withoutPasskeys(`${KEY}= is unknown`, url).includes(KEY), false, url);
  }
});

test('leaves URLs and messages without a secret alone', () => {
  for (const url of ['udp://a-rather-long-name-of-a-tracker.example:1337', 'http://[::1]:6969/announce']) {
    assert.equal(maskedUrl(url), url);
  }
  assert.equal(withoutPasskeys('a tracker at 7', 'http://t.example/a/announce?uid=7'), 'a tracker at 7');
});
