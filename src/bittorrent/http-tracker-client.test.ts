import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { type BencodeInput, encode } from './bencode.ts';
import { parseAnnounceQuery } from './http-query.ts';
import { announceReplyRoom, encodeAnnounceReply } from './http-reply.ts';
import {
  announceUrl,
  DEFAULT_INTERVAL_SECONDS,
  type HttpAnnounce,
  HttpTrackerError,
  MAX_INTERVAL_SECONDS,
  MAX_REPLY_PEERS,
  parseAnnounceReply,
} from './http-tracker-client.ts';

const announce: HttpAnnounce = {
  infoHash: Uint8Array.from({ length: 20 }, (_, i) => i * 13),
  peerId: new TextEncoder().encode('-SK0001-abcdefghijkl'),
  port: 6881,
  uploaded: 1,
  downloaded: 2,
  left: 3,
};
const reply = (fields: { [key: string]: BencodeInput }) => parseAnnounceReply(encode(fields));

function refusal(act: () => unknown): { code: string; retry: number | string | undefined; message: string } {
  try {
    act();
  } catch (error) {
    assert.ok(error instanceof HttpTrackerError, String(error));
    return { code: error.code, retry: error.retryAfterSeconds, message: error.message };
  }
  return { code: 'read', retry: undefined, message: '' };
}

describe('The URL of an announce', () => {
  it('has the fields that the tracker expects', () => {
    const url = announceUrl('http://tracker:6969/announce', {
      ...announce,
      event: 'started',
      numWant: 50,
      key: 0xfeedbeef,
      content: { name: 'a & b', size: 5 },
    });
    assert.ok(url.startsWith('http://tracker:6969/announce?'));
    const query = parseAnnounceQuery(url.slice(url.indexOf('?') + 1));
    assert.deepEqual(query.infoHash, announce.infoHash);
    assert.deepEqual(query.peerId, announce.peerId);
    assert.equal(query.port, 6881);
    assert.equal(Number(query.left), 3);
  });

  it("keeps the query of the tracker's address, and requires HTTP", () => {
    assert.ok(announceUrl('https://t/a?passkey=x', announce).startsWith('https://t/a?passkey=x&info_hash=%00%0D'));
    const own = announceUrl('http://t/a?key=passkey&compact=1', { ...announce, key: 7 });
    assert.deepEqual(new URL(own).searchParams.getAll('key'), ['passkey']);
    assert.deepEqual(new URL(own).searchParams.getAll('compact'), ['1']);
    assert.ok(announceUrl('http://t/a?', announce).startsWith('http://t/a?info_hash='));
    assert.ok(announceUrl('http://t/a#part', announce).startsWith('http://t/a?info_hash='));
    for (const url of ['udp://t:1', 'file:///x', '', 'http://']) {
      assert.equal(refusal(() => announceUrl(url, announce)).code, 'INVALID_URL', url);
    }
  });
});

describe("A tracker's reply", () => {
  it('from Swarmkeeper is parsed in both forms, compact or not', () => {
    const sent = {
      intervalSeconds: 120,
      minIntervalSeconds: 60,
      complete: 5,
      incomplete: 6,
      downloaded: 7,
      peers: Uint8Array.of(127, 0, 0, 1, 0x1a, 0xe1),
      peers6: Uint8Array.of(0x20, 1, 0xd, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0x1a, 0xe2),
      externalIp: Uint8Array.of(192, 0, 2, 1),
    };
    for (const compact of [true, false]) {
      const body = new Uint8Array(announceReplyRoom(sent, compact));
      const end = encodeAnnounceReply(body, 0, sent, compact);
      assert.deepEqual(parseAnnounceReply(body.subarray(0, end)), {
        intervalSeconds: 120,
        minIntervalSeconds: 60,
        peers: [
          { host: '127.0.0.1', port: 6881 },
          { host: '2001:db8::1', port: 6882 },
        ],
        seeders: 5,
        leechers: 6,
        trackerId: undefined,
        warning: undefined,
        externalHost: '192.0.2.1',
      });
    }
  });

  it('may have its keys in any order, as chihaya sends them', () => {
    const body = new TextEncoder().encode('d8:intervali60e5:peers0:8:completei1e10:incompletei2ee');
    const { intervalSeconds, seeders, leechers } = parseAnnounceReply(body);
    assert.deepEqual([intervalSeconds, seeders, leechers], [60, 1, 2]);
  });

  it('may be followed by a line break', () => {
    assert.equal(parseAnnounceReply(new TextEncoder().encode('d8:intervali60e5:peers0:e\r\n')).intervalSeconds, 60);
  });

  it('may omit any field', () => {
    const { intervalSeconds, peers, warning } = reply({});
    assert.deepEqual([intervalSeconds, peers, warning], [DEFAULT_INTERVAL_SECONDS, [], undefined]);
    assert.equal(reply({ interval: -5 }).intervalSeconds, DEFAULT_INTERVAL_SECONDS);
    assert.equal(reply({ interval: 2 ** 50 }).intervalSeconds, MAX_INTERVAL_SECONDS);
    assert.equal(reply({ 'warning message': 'a b' }).warning, 'a b');
    assert.deepEqual(reply({ 'tracker id': 'x' }).trackerId, Uint8Array.of(0x78));
  });

  it('is parsed without peers that lack an address or port, or exceed the limit', () => {
    const peers = [
      { ip: '127.0.0.1', port: 1 },
      { ip: 'tracker.example', port: 1 },
      { ip: '::1', port: 0 },
      { port: 1 },
      5,
    ];
    assert.deepEqual(reply({ peers }).peers, [{ host: '127.0.0.1', port: 1 }]);
    assert.deepEqual(reply({ peers: new Uint8Array(6) }).peers, []);
    assert.equal(reply({ peers: new Uint8Array(60_000).fill(1) }).peers.length, MAX_REPLY_PEERS);
  });

  it('to a refused announce gives the reason and when to retry', () => {
    const refused = (fields: { [key: string]: BencodeInput }) =>
      refusal(() => reply({ 'failure reason': 'no', ...fields }));
    assert.deepEqual(refused({}), { code: 'REFUSED', retry: undefined, message: 'the tracker refused: no' });
    assert.equal(refused({ 'retry in': 2 }).retry, 120);
    assert.equal(refused({ 'retry in': '2' }).retry, 120);
    assert.equal(refused({ 'retry in': 'never' }).retry, 'never');
    assert.equal(refused({ 'retry in': 'soon' }).retry, undefined);
    assert.equal(refused({ 'retry in': [] }).retry, undefined);
  });

  it('is parsed or gives an error, whatever the bytes', async () => {
    assert.equal(refusal(() => parseAnnounceReply(new TextEncoder().encode('<html>'))).code, 'MALFORMED_REPLY');
    assert.equal(refusal(() => reply({ peers: new Uint8Array(7) })).code, 'MALFORMED_REPLY');
    assert.equal(refusal(() => reply({ peers: 7 })).code, 'MALFORMED_REPLY');
    const good = encode({
      interval: 5,
      peers: [{ ip: '127.0.0.1', port: 1 }],
      peers6: new Uint8Array(18),
      'tracker id': 'x',
    });
    await fc.assert(
      fc.property(fc.nat(good.length - 1), fc.nat(255), (at, byte) => {
        const bytes = good.slice();
        bytes[at] = byte;
        refusal(() => parseAnnounceReply(bytes));
      }),
    );
  });
});
