import assert from 'node:assert/strict';
import { zstdCompressSync } from 'node:zlib';
import {
  CompressionError,
  encodePartHeader,
  encodeSpeed,
  parseCompressionMessage,
} from '../../src/bittorrent/compression-messages.ts';
import { MAX_BLOCK_BYTES } from '../../src/bittorrent/peer-wire-parser.ts';
import { FrameAssembly } from '../../src/peer/swarm/compression/frame-assembly.ts';
import { decompressBlock } from '../../src/peer/swarm/compression/zstd.ts';
import type { Random } from '../../src/runtime/testing/random.ts';
import { sampleText } from '../../src/runtime/testing/sample-text.ts';
import type { Target } from '../target.ts';

/** The messages of `sk_zstd`, and the frames in them. */
export const compressedBlocks: Target = {
  name: 'compressed-blocks',
  covers: ['bittorrent/compression-messages.ts'],
  refusals: [CompressionError],
  // The beginnings of a frame and of a skippable one.
  tokens: ['\x28\xb5\x2f\xfd', '\x50\x2a\x4d\x18'],
  sample(random) {
    if (random.chance(0.1)) return encodeSpeed(random.integer(0, 2 ** 31));
    const bytes = blockBytes(random);
    const frame = zstdCompressSync(bytes);
    const length = random.chance(0.8) ? bytes.length : random.integer(1, MAX_BLOCK_BYTES);
    const block = { piece: random.integer(0, 2 ** 20), begin: random.integer(0, 2 ** 24), length };
    return Buffer.concat([encodePartHeader(block, frame.length), frame]);
  },
  check(input) {
    const message = parseCompressionMessage(input);
    if (message?.type === 'speed') {
      assert.ok(message.bytesPerSecond > 0);
      assert.deepEqual(parseCompressionMessage(encodeSpeed(message.bytesPerSecond)), message);
    }
    if (message?.type !== 'part') return;
    const { block, frameBytes, data } = message;
    assert.ok(Buffer.concat([encodePartHeader(block, frameBytes), data]).equals(input));
    const assembly = new FrameAssembly(message);
    assembly.add(message);
    assert.ok(assembly.blockBytes <= block.length);
    if (assembly.frame) assert.equal(decompressBlock(assembly.frame, block.length).length, block.length);
  },
};

/** Zeros give a short frame that unpacks to more than any block may have. */
function blockBytes(random: Random): Uint8Array {
  if (random.chance(0.2)) return new Uint8Array(random.integer(1, 4 * MAX_BLOCK_BYTES));
  return sampleText(random, random.integer(1, 8_000));
}
