import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Random } from '../../../runtime/testing/random.ts';
import { sampleText } from '../../../runtime/testing/sample-text.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { Compressor } from './compressor.ts';
import { CACHE_BYTES, IDLE_MS } from './frame-cache.ts';
import { compressBlock, decompressBlock } from './zstd.ts';

const LENGTH = 32 * 1024;
const block = { piece: 3, begin: 0, length: LENGTH };
const text = sampleText(new Random(1), LENGTH);
const other = sampleText(new Random(2), LENGTH);

function setting(t) {
  const { scope, clock } = testScope(t);
  const compressor = new Compressor(scope);
  const frameOf = async (bytes, sha1 = 'a') => (await compressor.framesOf({ sha1, blocks: [block], bytes }, 1e6))[0];
  return { compressor, clock, frameOf };
}

const unpacked = (frame) => Buffer.from(decompressBlock(frame, LENGTH));

describe('Compressor', () => {
  it('compresses only those blocks of a run that shrink', async (t) => {
    const blocks = [0, 1, 2].map((piece) => ({ ...block, piece }));
    const bytes = Buffer.concat([text, new Random(3).bytes(LENGTH), other]);
    const frames = await setting(t).compressor.framesOf({ sha1: 'a', blocks, bytes }, 1e6);
    assert.deepEqual(
      frames.map((frame) => frame && unpacked(frame)),
      [text, undefined, other],
    );
  });

  it('compresses a block once, for simultaneous and for later receivers', async (t) => {
    const { frameOf } = setting(t);
    const [first, second] = await Promise.all([frameOf(text), frameOf(Buffer.from(text))]);
    assert.equal(second, first);
    assert.equal(await frameOf(text), first);
  });

  it('never sends a frame of bytes that the file no longer has', async (t) => {
    const { frameOf } = setting(t);
    await frameOf(text);
    assert.deepEqual(unpacked(await frameOf(other)), other);
    assert.deepEqual(unpacked(await frameOf(text)), text);
  });

  it('passes on a frame that it has received, but only if it matches the verified block', async (t) => {
    const { compressor, frameOf } = setting(t);
    const right = await compressBlock(text, 1);
    compressor.keep('a', block, right);
    assert.equal(await frameOf(text), right);
    compressor.keep('a', block, await compressBlock(other, 1));
    assert.deepEqual(unpacked(await frameOf(text)), text);
  });

  it('forgets the frames that were used longest ago when its memory is full', async (t) => {
    const { compressor, frameOf } = setting(t);
    const old = await frameOf(text, 'old');
    const used = await frameOf(text, 'used');
    const large = new Uint8Array(CACHE_BYTES / 32);
    for (let piece = 0; piece < 32; piece++) {
      compressor.keep('b', { ...block, piece }, large);
      assert.equal(await frameOf(text, 'used'), used);
    }
    assert.notEqual(await frameOf(text, 'old'), old);
  });

  it('frees its memory when it is idle', async (t) => {
    const { clock, frameOf } = setting(t);
    const first = await frameOf(text);
    await clock.advance(IDLE_MS);
    assert.equal(await frameOf(text), first);
    await clock.advance(2 * IDLE_MS);
    assert.notEqual(await frameOf(text), first);
  });
});
