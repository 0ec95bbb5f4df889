import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { hashChunk } from './chunker.ts';
import { chunkScaleFor, chunkSizes, MAX_CHUNK_SCALE, ZEROS } from './manifest.ts';
import { chunksOf, noise, prose } from './testing/test-data.ts';

const KIB = 1024;
const SIZE = 8 * 1024 * KIB;
const { min, max } = chunkSizes();
const KINDS = {
  'random data': noise(SIZE),
  text: prose(SIZE),
  'Chinese text': Buffer.from(
    Array.from(new Uint16Array(new Uint8Array(noise((SIZE >> 2) * 2)).buffer), (n) =>
      String.fromCharCode(0x4e00 + (n % 20_000)),
    ).join(''),
  ),
};

describe('Chunks', () => {
  for (const [kind, bytes] of Object.entries(KINDS)) {
    it(`of ${kind} keep their limits, and an insertion changes only those near it`, () => {
      const chunks = chunksOf(bytes);
      assert.ok(chunks.slice(0, -1).every(({ length }) => length >= 32 * KIB && length <= max));
      const mean = bytes.length / chunks.length;
      assert.ok(mean > 32 * KIB && mean < 80 * KIB, `${mean}`);
      const known = new Set(chunks.map(({ hash }) => hash));
      for (const [at, count] of [
        [0, 1],
        [1_000_000, 1],
        [3_000_000, 50_000],
      ]) {
        const edited = Buffer.concat([bytes.subarray(0, at), prose(count, 1), bytes.subarray(at)]);
        const fresh = chunksOf(edited).filter(({ hash }) => !known.has(hash));
        assert.ok(fresh.length <= (count === 1 ? 1 : 8), `${fresh.length} new chunks after ${count} bytes at ${at}`);
      }
    });
  }

  it('are the same in every release', () => {
    assert.equal(hashChunk(Buffer.from('a')), 0xd24ec4f1a98c6e5bn);
    const lengths = (bytes: Buffer) => chunksOf(bytes.subarray(0, 400 * KIB)).map(({ length }) => length);
    assert.deepEqual(
      [lengths(KINDS['random data']), lengths(KINDS.text)],
      [
        [41077, 42480, 83390, 76606, 41001, 90520, 34526],
        [49751, 36569, 38531, 68038, 39209, 34869, 55167, 75176, 12290],
      ],
    );
  });

  it('keep their limits in data that repeats one byte', () => {
    for (const byte of [0x01, 0xa7, 0xff]) {
      const chunks = chunksOf(Buffer.alloc(8 * max, byte));
      assert.ok(chunks.every(({ length, hash }) => length >= min && length <= max && hash !== ZEROS));
    }
  });

  it('mark every long run of zeros exactly, and no short one', async () => {
    const data = Buffer.from(noise(300 * KIB).map((byte) => byte || 1));
    const zeros = fc.oneof(fc.integer({ min: min - 2, max: min + 1 }), fc.nat(300 * KIB));
    const parts = fc.array(fc.tuple(zeros, fc.integer({ min: 1, max: data.length })), { maxLength: 5 });
    const check = fc.property(parts, zeros, (parts, last) => {
      const bytes = Buffer.concat([
        ...parts.flatMap(([zeros, length]) => [Buffer.alloc(zeros), data.subarray(0, length)]),
        Buffer.alloc(last),
      ]);
      const marked = chunksOf(bytes)
        .filter(({ hash }) => hash === ZEROS)
        .map(({ length }) => length);
      assert.deepEqual(
        marked,
        [...parts.map(([zeros]) => zeros), last].filter((length) => length >= min),
      );
    });
    await fc.assert(check);
  });

  it('grow with contents above 32 GiB', () => {
    assert.deepEqual([0, 2 ** 35, 2 ** 35 + 1, 2 ** 40, 2 ** 50].map(chunkScaleFor), [0, 0, 1, 5, MAX_CHUNK_SCALE]);
  });
});
