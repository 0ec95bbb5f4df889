import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { formatContentQuery, MAX_CONTENT_NAME_BYTES } from './content-query.ts';
import {
  type AnnounceQuery,
  MAX_HTTP_SCRAPE_HASHES,
  parseAnnounceQuery,
  parseScrapeQuery,
  TrackerRequestError,
  UNKNOWN_LEFT,
} from './http-query.ts';
import { percentEncode } from './percent-encoding.ts';

const HASH = Uint8Array.from({ length: 20 }, (_, i) => i * 13);
const PEER_ID = Uint8Array.from({ length: 20 }, (_, i) => 255 - i);
const REQUIRED = `info_hash=${percentEncode(HASH)}&peer_id=${percentEncode(PEER_ID)}&port=6881`;

const DEFAULTS: AnnounceQuery = {
  infoHash: HASH,
  peerId: PEER_ID,
  port: 6881,
  uploaded: 0,
  downloaded: 0,
  left: UNKNOWN_LEFT,
  event: 'none',
  compact: true,
  noPeerId: false,
  numWant: undefined,
  key: undefined,
  trackerId: undefined,
  ip: undefined,
  ipv6: undefined,
  name: undefined,
  size: undefined,
};

function parse(more: string): AnnounceQuery {
  return parseAnnounceQuery(`${REQUIRED}&${more}`);
}

function failure(query: string): string {
  try {
    parseAnnounceQuery(query);
  } catch (error) {
    assert.ok(error instanceof TrackerRequestError, String(error));
    return error.message;
  }
  return assert.fail(`no failure: ${query}`);
}

test('an announce needs only an info-hash', () => {
  assert.deepEqual(parseAnnounceQuery(REQUIRED), DEFAULTS);
  assert.deepEqual(parseAnnounceQuery(`/announce?${REQUIRED}`, 10), DEFAULTS);
  const [infoHash, ...rest] = REQUIRED.split('&');
  assert.deepEqual(parseAnnounceQuery(infoHash), { ...DEFAULTS, peerId: new Uint8Array(20), port: 0 });
  assert.equal(failure(rest.join('&')), 'info_hash is missing');
  assert.match(failure(''), /missing/);
});

test('understands the announces of known clients', () => {
  const infoHash = Uint8Array.from('\x12\x34\x56x\x9a\xbc\xde\xf1\x23Eg\x89\xab\xcd\xef\x124Vx\x9a', (c) =>
    c.charCodeAt(0),
  );
  const escaped = '%12%34Vx%9a%bc%de%f1%23Eg%89%ab%cd%ef%124Vx%9a';
  const peerId = new TextEncoder().encode('-qB4500-abcdefghijkl');
  assert.deepEqual(
    parseAnnounceQuery(
      `info_hash=${escaped}&peer_id=-qB4500-abcdefghijkl&port=6881&uploaded=0&downloaded=1234567&left=9876543210` +
        '&corrupt=0&key=D662A77D&event=started&numwant=200&compact=1&no_peer_id=1&supportcrypto=1&redundant=0',
    ),
    {
      ...DEFAULTS,
      infoHash,
      peerId,
      downloaded: 1234567,
      left: 9876543210,
      key: 'D662A77D',
      event: 'started',
      numWant: 200,
      noPeerId: true,
    },
  );
});

test('reads every field in any order, among unknown keys', async () => {
  const id = fc.uint8Array({ minLength: 20, maxLength: 20 });
  const text = fc.string({ unit: fc.nat(0xff).map((code) => String.fromCharCode(code)), maxLength: 60 });
  const latin1 = (value: string) => percentEncode(Uint8Array.from(value, (character) => character.charCodeAt(0)));
  const name = fc
    .string({ unit: 'binary', minLength: 1 })
    .filter((value) => !/\p{Cc}/u.test(value) && new TextEncoder().encode(value).length <= MAX_CONTENT_NAME_BYTES);
  const fields = fc.record({
    info_hash: id,
    peer_id: id,
    port: fc.nat(0xffff),
    uploaded: fc.maxSafeNat(),
    downloaded: fc.maxSafeNat(),
    left: fc.maxSafeNat(),
    event: fc.constantFrom('none' as const, 'started' as const, 'completed' as const, 'stopped' as const),
    compact: fc.boolean(),
    no_peer_id: fc.boolean(),
    numwant: fc.nat(),
    key: text,
    trackerid: text,
    ip: text,
    ipv6: text,
    name,
    size: fc.maxSafeNat(),
  });
  await fc.assert(
    fc.property(
      fields,
      fc.array(fc.nat(20), { maxLength: 6 }),
      fc.iterator(fc.nat(), { minLength: Infinity }),
      (f, junk, order) => {
        const query = [
          `info_hash=${percentEncode(f.info_hash)}`,
          `peer_id=${percentEncode(f.peer_id)}`,
          `port=${f.port}`,
          `uploaded=${f.uploaded}`,
          `downloaded=${f.downloaded}`,
          `left=${f.left}`,
          `event=${f.event === 'none' ? '' : f.event}`,
          `compact=${Number(f.compact)}`,
          `no_peer_id=${Number(f.no_peer_id)}`,
          `numwant=${f.numwant}`,
          `key=${latin1(f.key)}`,
          `trackerid=${latin1(f.trackerid)}`,
          `ip=${latin1(f.ip)}`,
          `ipv6=${latin1(f.ipv6)}`,
          ...formatContentQuery({ name: f.name, size: f.size }).slice(1).split('&'),
          ...junk.map((length) => `${'z'.repeat(length)}=%zz`),
        ];
        for (let i = query.length - 1; i > 0; i--) {
          const j = order.next().value % (i + 1);
          [query[i], query[j]] = [query[j], query[i]];
        }
        assert.deepEqual(parseAnnounceQuery(query.join('&')), {
          infoHash: Uint8Array.from(f.info_hash),
          peerId: Uint8Array.from(f.peer_id),
          port: f.port,
          uploaded: f.uploaded,
          downloaded: f.downloaded,
          left: f.left,
          event: f.event,
          compact: f.compact,
          noPeerId: f.no_peer_id,
          numWant: f.numwant,
          key: f.key,
          trackerId: f.trackerid,
          ip: f.ip,
          ipv6: f.ipv6,
          name: f.name,
          size: f.size,
        } satisfies AnnounceQuery);
      },
    ),
  );
});

test('requires info-hash and peer ID to decode to exactly 20 bytes', () => {
  const rest = REQUIRED.slice(REQUIRED.indexOf('&'));
  assert.match(failure(`info_hash=${'a'.repeat(19)}${rest}`), /info_hash must be 20 bytes.*got 19/);
  assert.match(failure(`info_hash=${'a'.repeat(21)}${rest}`), /info_hash must be 20 bytes.*got more/);
  assert.match(failure(`info_hash=${rest}`), /info_hash must be 20 bytes.*got 0/);
  assert.match(failure(`info_hash${rest}`), /info_hash must be 20 bytes.*got 0/);
  assert.match(failure(`info_hash=%4${'a'.repeat(19)}%${rest}`), /bad percent-escape/);
  assert.match(failure(`info_hash=\u0141${'a'.repeat(19)}${rest}`), /bad percent-escape/);
  const plus = parseAnnounceQuery(`info_hash=${'+'.repeat(20)}${rest}`);
  assert.deepEqual(plus.infoHash, new Uint8Array(20).fill(0x2b));
});

test('takes the last of repeated fields, but refuses two contents', () => {
  assert.deepEqual(parse(`left=1&${REQUIRED}&port=7&left=2`), { ...DEFAULTS, port: 7, left: 2 });
  assert.match(failure(`${REQUIRED}&info_hash=${'a'.repeat(20)}`), /^info_hash is given more than once/);
});

test("prefers the client's own optional fields, which follow those of the tracker's URL", () => {
  assert.deepEqual(
    parseAnnounceQuery(`compact=0&key=passkey&numwant=5&x=1&name=a&${REQUIRED}&compact=1&key=b&numwant=-1&x=2&name=c`),
    {
      ...DEFAULTS,
      key: 'b',
      name: 'c',
    },
  );
});

test('reads numbers in any clear form, ignores others, and limits them to the largest safe integer', () => {
  for (const key of ['uploaded', 'downloaded', 'left']) {
    for (const odd of ['', '-', '--1', '0x1', 'null', 'NaN', 'Infinity', '%', '1e-3']) {
      assert.deepEqual(parse(`${key}=${odd}`), DEFAULTS, odd);
    }
    for (const ten of ['010', '+10', '10.0', '9.5', '1e1', '1.0E%2B1', '%31%30']) {
      assert.equal(parse(`${key}=${ten}`)[key as 'left'], 10, ten);
    }
    assert.equal(parse(`${key}=${'9'.repeat(400)}`)[key as 'left'], Number.MAX_SAFE_INTEGER);
    assert.equal(parse(`${key}=18446744073709551615`)[key as 'left'], Number.MAX_SAFE_INTEGER);
  }
  assert.match(failure(`${REQUIRED.slice(0, -4)}65536`), /port must be a number from 0 to 65535/);
  assert.equal(parseAnnounceQuery(`${REQUIRED.slice(0, -4)}65535`).port, 65535);
  assert.equal(parseAnnounceQuery(`${REQUIRED.slice(0, -4)}0`).port, 0);
});

test('a negative numwant lets the tracker decide, and other negative numbers mean unknown', () => {
  assert.equal(parse('numwant=-1').numWant, undefined);
  assert.equal(parse('numwant=0').numWant, 0);
  assert.equal(parse('numwant=-5').numWant, undefined);
  assert.equal(parse('left=-1').left, UNKNOWN_LEFT);
  assert.deepEqual(parse('uploaded=-5&downloaded=-1'), DEFAULTS);
  assert.match(failure(`${REQUIRED.replace('port=', 'port=-')}`), /port/);
});

test('accepts the events of BEP 3, and treats paused (BEP 21) and unknown ones as no event', () => {
  for (const event of ['started', 'stopped', 'completed'] as const) assert.equal(parse(`event=${event}`).event, event);
  for (const none of ['event=', 'event=paused', 'event=empty', 'event']) assert.equal(parse(none).event, 'none');
  for (const unknown of ['Started', 'start', 'startedx', 'xxxxxxx', 'xxxxxx', 'xxxxxxxxx']) {
    assert.equal(parse(`event=${unknown}`).event, 'none');
  }
});

test('flags are 0 or 1, and compact is the default', () => {
  assert.equal(parse('compact=0').compact, false);
  assert.equal(parse('compact=1').compact, true);
  for (const bad of ['compact=', 'compact=2', 'no_peer_id=true', 'compact=11']) {
    assert.deepEqual(parse(bad), DEFAULTS);
  }
});

test('ignores an invalid content name or size', () => {
  assert.deepEqual(parse('name=%ff&size=-1'), DEFAULTS);
});

test('ignores a text value that is malformed or too long', () => {
  assert.deepEqual(parse(`key=${'a'.repeat(256)}&ip=%f&x=${'a'.repeat(10_000)}`), DEFAULTS);
});

test('returns the info-hashes of a scrape in order', async () => {
  const hashes = fc.array(fc.uint8Array({ minLength: 20, maxLength: 20 }), {
    minLength: 1,
    maxLength: MAX_HTTP_SCRAPE_HASHES,
  });
  await fc.assert(
    fc.property(hashes, (infoHashes) => {
      const query = infoHashes.map((hash) => `info_hash=${percentEncode(hash)}`).join('&');
      assert.deepEqual(
        parseScrapeQuery(`/scrape?${query}&x=1`, 8),
        infoHashes.map((hash) => Uint8Array.from(hash)),
      );
    }),
  );
});

test('answers as much of a long scrape as fits', () => {
  const field = `info_hash=${'%ff'.repeat(20)}`;
  const most = Array(MAX_HTTP_SCRAPE_HASHES).fill(field);
  assert.equal(parseScrapeQuery(most.join('&')).length, MAX_HTTP_SCRAPE_HASHES);
  assert.equal(parseScrapeQuery([...most, field].join('&')).length, MAX_HTTP_SCRAPE_HASHES);
});

test('refuses a scrape without an info-hash or with a malformed one', () => {
  for (const query of ['', 'x=1', 'info_hash=', 'info_hash=abc', `${REQUIRED}&info_hash=%`]) {
    assert.throws(() => parseScrapeQuery(query), TrackerRequestError, query);
  }
});

test('any query is either parsed or a TrackerRequestError', async () => {
  const piece = fc.constantFrom(
    'info_hash=',
    'peer_id=',
    'port=',
    'numwant=',
    'event=',
    'name=',
    'size=',
    '&',
    '=',
    '%',
    '-1',
    '7',
  );
  const query = fc
    .tuple(fc.boolean(), fc.array(fc.oneof(piece, fc.string({ unit: 'binary', maxLength: 22 })), { maxLength: 30 }))
    .map(([valid, parts]) => (valid ? `${REQUIRED}&` : '') + parts.join(''));
  await fc.assert(
    fc.property(query, (text) => {
      for (const parser of [parseAnnounceQuery, parseScrapeQuery]) {
        try {
          parser(text);
        } catch (error) {
          assert.ok(error instanceof TrackerRequestError, String(error));
        }
      }
    }),
    { numRuns: 3000 },
  );
});
