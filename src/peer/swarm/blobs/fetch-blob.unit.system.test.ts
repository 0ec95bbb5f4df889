import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import { deflateRawSync } from 'node:zlib';
import { type BlobAnswer, type BlobQuestion, PART_BYTES } from '../../../bittorrent/blob-messages.ts';
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { BlobError, buildTree, TOP_BYTES } from './block-tree.ts';
import { CLAIMED_BYTES, fetchBlob } from './fetch-blob.ts';
import { transfer } from './testing/test-transfer.ts';

const KIB = 1024;
const noise = (seed: string, outputLength: number) => createHash('shake128', { outputLength }).update(seed).digest();

/** The list of an info dictionary, whose entries are nearly alike. */
function fileList(lengthOf: (file: number) => number): Buffer {
  const entry = (_: unknown, i: number) =>
    `d6:lengthi${lengthOf(i)}e4:pathl4:d${100 + Math.floor(i / 1000)}7:f${100_000 + i}ee`;
  return Buffer.from(Array.from({ length: 100_000 }, entry).join(''));
}

describe('A blob', () => {
  it('arrives whole at every length around the limits, with and without a base', async () => {
    for (const length of [1, TOP_BYTES, TOP_BYTES + 1, PART_BYTES - 1, PART_BYTES, PART_BYTES + 1, 600 * KIB]) {
      const blob = noise('blob', length);
      for (const base of [undefined, new Uint8Array(0), noise('other', length), blob]) {
        assert.ok(blob.equals((await transfer(blob, base)).bytes), `${length} bytes`);
      }
    }
  });

  it('costs a few blocks if one of 100,000 files has another length', async () => {
    const older = fileList(() => 4096);
    const newer = fileList((file) => (file === 40_000 ? 10_000 : 4096));
    const { bytes, cost } = await transfer(newer, older);
    assert.ok(bytes.equals(newer));
    assert.ok(cost < 8 * KIB, `${cost} bytes`);
  });

  it('costs little more than its new bytes if parts were moved, removed and inserted', async () => {
    const older = noise('older', 1024 * KIB);
    const parts = [older.subarray(700 * KIB), noise('new', 10 * KIB), older.subarray(1, 600 * KIB)];
    const { bytes, cost } = await transfer(Buffer.concat(parts), older);
    assert.ok(bytes.equals(Buffer.concat(parts)));
    assert.ok(cost < 30 * KIB, `${cost} bytes`);
  });

  it('arrives if it is longer than a claim is believed, also beside a much shorter earlier version', async () => {
    const blob = Buffer.alloc(CLAIMED_BYTES + PART_BYTES + 1, noise('long', 1_001));
    for (const base of [undefined, blob.subarray(0, 100 * KIB)])
      assert.ok(blob.equals((await transfer(blob, base)).bytes));
  });

  it('gets little memory for a length that is only claimed', async () => {
    const claimed = 16 * CLAIMED_BYTES;
    const before = process.memoryUsage().arrayBuffers;
    let used = 0;
    const ask = async ({ type }: BlobQuestion): Promise<BlobAnswer> => {
      if (type === 'open') return data([claimed], new Uint8Array(PART_BYTES));
      used = process.memoryUsage().arrayBuffers - before;
      return { type: 'reject', peers: [] };
    };
    const wanted = { clock: SYSTEM_CLOCK, hash: '', maxBytes: claimed, known: undefined, port: undefined, ask };
    await assert.rejects(fetchBlob(wanted), /refused/);
    assert.ok(used < 2 * CLAIMED_BYTES, `${used} bytes`);
  });

  it('is cut while the thread does other work', async () => {
    let turns = 0;
    const count = () => {
      turns++;
      next = setImmediate(count);
    };
    let next = setImmediate(count);
    await buildTree(noise('long', 4096 * KIB), SYSTEM_CLOCK);
    clearImmediate(next);
    assert.ok(turns >= 8, `${turns} turns`);
  });

  it('is fetched whole if a known block has the entry of another one', async () => {
    const blob = noise('blob', 20 * KIB);
    const base = noise('base', 20 * KIB);
    const [, list] = await buildTree(base, SYSTEM_CLOCK);
    const { bytes } = await transfer(blob, base, (answer, question) =>
      question.type === 'open' && question.wantsTree
        ? { type: 'data', sizes: [blob.length, list.length], isDeflated: false, data: list }
        : answer,
    );
    assert.ok(bytes.equals(blob));
  });

  const blob = noise('blob', 100 * KIB);
  const data = (sizes: number[], bytes: Uint8Array, isDeflated = false): BlobAnswer => ({
    type: 'data',
    sizes,
    isDeflated,
    data: bytes,
  });
  const lies: [string, BlobAnswer, RegExp][] = [
    ['is longer than the limit', data([1 << 30], blob.subarray(0, PART_BYTES)), /too long/],
    ['has a level that is too long', data([1000, 1000], new Uint8Array(1000)), /impossible sizes/],
    ['has no size', data([], new Uint8Array(0)), /impossible sizes/],
    ['lists an empty block', data([1000, 10], new Uint8Array(10)), /empty or too long/],
    ['lists too few blocks', data([1000, 10], new Uint8Array(10).fill(1)), /too short/],
    ['unpacks to more than a part', data([blob.length], deflateRawSync(Buffer.alloc(1 << 20)), true), /decompressed/],
    ['has other bytes', data([10], new Uint8Array(10)), /other bytes/],
  ];
  for (const [what, lie, message] of lies) {
    it(`is refused if it ${what}`, async () => {
      await assert.rejects(
        transfer(blob, blob, () => lie),
        (error) => error instanceof BlobError && message.test(error.message),
      );
    });
  }
});
