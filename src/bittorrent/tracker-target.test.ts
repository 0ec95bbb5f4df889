import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseTrackerTarget } from './tracker-target.ts';

const query = 'port=1&info_hash=x';

test('recognises the paths of other trackers', () => {
  for (const path of ['/announce', '/announce/', '/announce.php', '//announce', '/announce%20', '/a', '/ann']) {
    assert.deepEqual(parseTrackerTarget(`${path}?${query}`), { path: '/announce', query }, path);
  }
  for (const path of ['/scrape', '/scrape/', '/scrape.php', '//scrape', '/sc']) {
    assert.deepEqual(parseTrackerTarget(`${path}?${query}`), { path: '/scrape', query }, path);
  }
  assert.deepEqual(parseTrackerTarget('/scrape.php'), { path: '/scrape', query: '' });
});

test('moves a passkey from the path into the query, whichever letter it starts with', () => {
  for (const key of ['a'.repeat(32), 'scrape-0123456789']) {
    for (const path of ['/announce', '/scrape']) {
      for (const keyed of [`/${key}${path}`, `/${key}${path}.php`, `${path}/${key}`]) {
        assert.deepEqual(parseTrackerTarget(`${keyed}?${query}`), { path, query: `passkey=${key}&${query}` }, keyed);
      }
    }
  }
});

test('accepts a second question mark before the fields of the client, but keeps one among them', () => {
  for (const path of ['/announce', '/announce.php']) {
    assert.equal(parseTrackerTarget(`${path}?passkey=k?${query}`)?.query, `passkey=k&${query}`);
    for (const kept of ['info_hash=a?b=', 'passkey=k&info_hash=a?b=', 'peer_id=a?&info_hash=x']) {
      assert.equal(parseTrackerTarget(`${path}?${kept}`)?.query, kept);
    }
  }
});

test('leaves the API and the pages alone', () => {
  const targets = [
    '/',
    '/assets/index.js',
    '/apple-touch-icon.png?v=2',
    `/api/v1/contents?${query}`,
    `/stats?${query}`,
  ];
  for (const target of targets) assert.equal(parseTrackerTarget(target), undefined, target);
});
