import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatAnnounceShape, parseAnnounceShape, targetParser } from './announce-shapes.ts';
import { parseTrackerTarget } from './tracker-target.ts';

const KEY = 'c0ffee'.repeat(5);
const FIELDS = 'info_hash=a?b&port=1&key=1A2B3C4D';
const query = `passkey=${KEY}&${FIELDS}`;

/** A shape, the URL in a torrent file, and the scrape URLs that clients derive from it. */
const SHAPES: readonly (readonly [shape: string, announce: string, ...scrapes: string[]])[] = [
  ['?torrent_pass=KEY', '/announce?torrent_pass=KEY', '/scrape?torrent_pass=KEY'],
  ['?pid=KEY', '/announce.php?pid=KEY', '/scrape.php?pid=KEY'],
  ['?key=KEY', '/announce?key=KEY', '/scrape?key=KEY'],
  ['/bt/announce.php?uk=KEY', '/bt/announce.php?uk=KEY', '/bt/scrape.php?uk=KEY'],
  ['/sq/KEY/announce', '/sq/KEY/announce', '/sq/KEY/scrape'],
  [' HTTPS://example.org:443//t/PASSKEY/announce/#top\n', '/t/KEY/announce', '//t/KEY/scrape/'],
  ['udp://[::1]:6969?auth=KEY', '?auth=KEY'],
  ['http://example.org/tracker.php/KEY', '/tracker.php/KEY'],
  ['/announce/KEY/announce', '/announce/KEY/announce', '/scrape/KEY/announce', '/announce/KEY/scrape'],
  ['/MONKEY/announce?pk=KEY', '/MONKEY/announce?pk=KEY'],
  // The usual shapes would take the folder for a passkey.
  ['/a-long-name-of-a-site/announce?pk=KEY', '/a-long-name-of-a-site/announce?pk=KEY'],
];
const ALL = SHAPES.map(([shape]) => shape);

test('each shape leads to the usual query, alone or among others, however the client appends its fields', () => {
  for (const [shape, ...urls] of SHAPES) {
    for (const parse of [targetParser([shape]), targetParser(ALL)]) {
      for (const [at, url] of urls.entries()) {
        const path = at === 0 ? '/announce' : '/scrape';
        const start = url.replace(/\bKEY/, KEY);
        for (const mark of '?&') assert.deepEqual(parse(start + mark + FIELDS), { path, query }, url + mark);
        assert.deepEqual(parse(start), { path, query: `passkey=${KEY}&` }, `${url} by UDP`);
      }
    }
  }
});

test('finds the field among others, and a scrape that only the query names', () => {
  const parse = targetParser(['/t.php?do=announce&uid=7&pk=KEY']);
  for (const action of ['announce', 'scrape']) {
    const expected = { path: `/${action}`, query: `passkey=${KEY}&do=${action}&uid=8&${FIELDS}` };
    assert.deepEqual(parse(`/t.php?do=${action}&uid=8&pk=${KEY}?${FIELDS}`), expected);
    assert.deepEqual(parse(`/t.php?do=${action}&uid=8&${FIELDS}&pk=${KEY}`), expected);
  }
});

test('the usual shapes keep their meaning, even if the key of the client looks like a passkey', () => {
  const parse = targetParser(ALL);
  for (const start of [`/${KEY}/announce?`, `/scrape/${KEY}?`, `/announce.php?passkey=${KEY}&`]) {
    const target = `${start}info_hash=x&key=${'f'.repeat(16)}`;
    assert.deepEqual(parse(target), parseTrackerTarget(target));
  }
});

test('a request without its passkey still reaches the tracker, which tells the client', () => {
  assert.deepEqual(targetParser(ALL)(`/bt/announce.php?uk=&${FIELDS}`), { path: '/announce', query: `uk=&${FIELDS}` });
});

test('leaves other targets alone', () => {
  const parse = targetParser([...ALL, '/KEY', '/KEY/v1/contents']);
  const paths = ['/api/v1/contents', '/metrics', '/users', '/bt/announceXphp', `/sq/${KEY}/announce/more`];
  for (const target of ['/', '/?pages', '/?pid=1', ...paths, ...paths.map((path) => `${path}?pid=${KEY}&${FIELDS}`)]) {
    assert.equal(parse(target), undefined, target);
  }
});

test('without shapes, requests take no further step', () => {
  assert.equal(targetParser([]), parseTrackerTarget);
});

test('the shortest text of a shape means the same', () => {
  for (const shape of [...ALL, '/t.php?do=announce&uid=7&pk=KEY'].map(parseAnnounceShape)) {
    assert.deepEqual(parseAnnounceShape(formatAnnounceShape(shape)), shape);
  }
});

test('says what is wrong with a shape', () => {
  const mistakes: readonly (readonly [RegExp, ...string[]])[] = [
    [/must start with/, 'sq/KEY/announce', 'example.org/KEY/announce', 'wss://example.org/KEY', 'pid=KEY'],
    [/write KEY once/, '', '/announce', '/KEY/KEY', '/KEY?pid=KEY', '?KEY', '?pid={KEY}', '/YOUR_KEY/announce', '/key'],
    [/write KEY once/, 'http://KEY.example.org/announce', '/announce#KEY', `/sq/${KEY}/announce`],
    [/cannot contain/, '/{KEY}/announce', '/*/KEY/announce', '/:KEY', '/a b/KEY', '/ä/KEY', '/KEY&a', '?a b=KEY'],
    [/needs a name/, '?=KEY'],
    [/clients send the field/, '?peer_id=KEY', '?info_hash=KEY', '?name=KEY'],
  ];
  for (const [message, ...shapes] of mistakes) {
    for (const shape of shapes) {
      assert.throws(() => parseAnnounceShape(shape), { code: 'INVALID_ANNOUNCE_SHAPE', message }, shape);
    }
  }
});
