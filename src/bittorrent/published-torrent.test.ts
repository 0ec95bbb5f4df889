import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { madeUpTorrent } from '../../test/harness/made-up-torrent.ts';
import { CodedError } from '../runtime/coded-error.ts';
import { decodeDictionary, encode } from './bencode.ts';
import { encodeTrackers, splitTorrent } from './published-torrent.ts';

const split = (bytes) => splitTorrent(bytes, (algorithm, all) => hash(algorithm, all, 'buffer'));
const ROOT = new Uint8Array(32).fill(7);
const version2 = (file = { length: 40_000, 'pieces root': ROOT }, layer = new Uint8Array(96)) => ({
  info: {
    name: 'v2',
    'meta version': 2,
    'piece length': 16_384,
    'file tree': { a: { '': file }, b: { '': { length: 0 } } },
  },
  'piece layers': new Map([[String.fromCharCode(...ROOT), layer]]),
});

test('new trackers give a canonical file in which all other fields keep their bytes', async () => {
  const fields = fc.dictionary(fc.stringMatching(/^[A-Za-z -]{1,9}$/), fc.string(), { noNullPrototype: true });
  await fc.assert(
    fc.property(fields, (others) => {
      const { file, sha1 } = madeUpTorrent('film', 20, { ...others, announce: 'wss://old.example' });
      const { bare, trackersAt, trackers, infoHash } = split(file);
      assert.deepEqual([trackers, infoHash.toHex()], [[['wss://old.example']], sha1]);
      const tiers = [['udp://a:1/announce'], ['http://b/announce']];
      const served = Buffer.concat([bare.subarray(0, trackersAt), encodeTrackers(tiers), bare.subarray(trackersAt)]);
      const expected = { ...Object.fromEntries(decodeDictionary(file)), announce: tiers[0][0], 'announce-list': tiers };
      assert.deepEqual(served, Buffer.from(encode(expected)));
    }),
  );
});

test('an info dictionary with its keys out of order keeps its bytes and its hash', () => {
  const info = `d4:name1:a6:lengthi1e12:piece lengthi16384e6:pieces20:${'p'.repeat(20)}e`;
  const { bare, infoHash } = split(Buffer.from(`d4:info${info}8:announce8:http://ae\r\n`));
  assert.equal(Buffer.from(bare).toString(), `d4:info${info}e`);
  assert.equal(infoHash.toHex(), hash('sha1', info));
});

test('a torrent of version 2 is announced under the beginning of its SHA-256', () => {
  const { infoHash, sha256, size } = split(encode(version2()));
  const expected = hash('sha256', encode(version2().info));
  assert.deepEqual([infoHash.toHex(), sha256?.toHex(), size], [expected.slice(0, 40), expected, 40_000]);
});

for (const [what, torrent, message] of [
  ['a short piece layer', version2(undefined, new Uint8Array(64)), /piece layers/],
  ['a file without a root', version2({ length: 5 }), /pieces root/],
  ['a private delivery', { info: { ...version2().info, 'swarmkeeper sent': {} } }, /private delivery/],
  ['no info', { announce: 'http://a' }, /'info' is missing/],
]) {
  test(`a torrent with ${what} is refused`, () => assert.throws(() => split(encode(torrent)), message));
}

test('a damaged file gives a torrent or an error with a code', async () => {
  const files = fc.constantFrom(madeUpTorrent('film', 40).file, encode(version2()));
  await fc.assert(
    fc.property(files, fc.nat(), fc.nat(255), fc.boolean(), (file, at, byte, isCut) => {
      const damaged = isCut ? file.subarray(0, at % file.length) : file.with(at % file.length, byte);
      try {
        assert.equal(split(damaged).infoHash.length, 20);
      } catch (error) {
        assert.ok(error instanceof CodedError, error);
      }
    }),
    { numRuns: 1_000 },
  );
});

test('the size leaves out pad files and links, as a download does', () => {
  const files = [
    { path: ['a'], length: 1 },
    { path: ['.pad', '2'], length: 2, attr: 'p' },
    { path: ['_____padding_file_0'], length: 4 },
    { path: ['link'], attr: 'l', 'attr.utf-8': '' },
  ];
  assert.equal(split(encode({ info: { name: 'a', 'piece length': 16_384, pieces: 'x'.repeat(20), files } })).size, 1);
});
