import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { constants, zstdCompressSync } from 'node:zlib';
import { Random } from '../../../runtime/testing/random.ts';
import { sampleText } from '../../../runtime/testing/sample-text.ts';
import { compressBlock, decompressBlock } from './zstd.ts';

const text = sampleText(new Random(1), 50_000);
const FAULT = { code: 'BAD_COMPRESSED_BLOCK' };

describe('A compressed block', () => {
  it('unpacks to its bytes, and holds no more memory than its length', async () => {
    const frame = await compressBlock(text, 1);
    assert.ok(frame.length < text.length / 2);
    assert.equal(frame.buffer.byteLength, frame.length);
    assert.deepEqual(Buffer.from(decompressBlock(frame, text.length)), text);
  });

  it('is refused if it has one byte too many or too few', async () => {
    const frame = await compressBlock(text, 1);
    assert.throws(() => decompressBlock(frame, text.length - 1), FAULT);
    assert.throws(() => decompressBlock(frame, text.length + 1), FAULT);
  });

  it('is refused if it is cut off, or no frame at all', async () => {
    const frame = await compressBlock(text, 1);
    assert.throws(() => decompressBlock(frame.subarray(0, -1), text.length), FAULT);
    assert.throws(() => decompressBlock(text.subarray(0, 100), text.length), FAULT);
  });

  it('is refused if it would unpack to a gigabyte', () => {
    const header = Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, 0x38]);
    // Each of these blocks repeats one byte 128 Ki times (RFC 8878 §3.1.1.2).
    const repeats = Buffer.alloc(4 * 8192, Buffer.from([0x02, 0, 0x10, 7]));
    assert.throws(() => decompressBlock(Buffer.concat([header, repeats]), text.length), /larger than 50000 bytes/);
  });

  it('is refused if it asks for a large window', () => {
    const frame = zstdCompressSync(text, { params: { [constants.ZSTD_c_contentSizeFlag]: 0 } });
    assert.equal(decompressBlock(frame, text.length).length, text.length);
    // The sixth byte has the size of the window: now 64 MiB.
    frame[5] = 0x80;
    assert.throws(() => decompressBlock(frame, text.length), /memory/);
  });
});
