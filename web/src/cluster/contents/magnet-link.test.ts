import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parseMagnet } from '../../../../src/bittorrent/magnet.ts';
import { magnetLink } from './magnet-link.ts';

const SHA1 = 'ab'.repeat(20);

test("a magnet link contains the sha1, any name, and the cluster's announce URLs", async () => {
  const announceUrls = ['udp://203.0.113.9:6969/announce', 'https://[2001:db8::1]:6969/announce'];
  await fc.assert(
    fc.property(fc.string({ unit: 'grapheme', minLength: 1, maxLength: 60 }), (name) => {
      const parsed = parseMagnet(magnetLink({ sha1: SHA1, name }, { announceUrls }));
      assert.equal(parsed.infoHash.toHex(), SHA1);
      assert.equal(parsed.name, name);
      assert.deepEqual(parsed.trackers, announceUrls);
    }),
  );
});

test('a private tracker gets no link that lacks a passkey', () => {
  const announceUrls = ['https://tracker.example.org/PASSKEY/announce'];
  assert.equal(magnetLink({ sha1: SHA1, name: 'film' }, { announceUrls }), undefined);
});
