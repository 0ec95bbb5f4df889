import assert from 'node:assert/strict';
import { it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { Random } from '../../../runtime/testing/random.ts';
import { sampleText } from '../../../runtime/testing/sample-text.ts';
import { looksCompressible, SAMPLE_BYTES } from './compressible.ts';

const random = new Random(1);

it('takes text, Base64, zeros and half-empty data for compressible', () => {
  const base64 = Buffer.from(Buffer.from(random.bytes(30_000)).toString('base64'));
  const halfEmpty = Buffer.concat([random.bytes(30_000), Buffer.alloc(30_000)]);
  for (const bytes of [sampleText(random, 30_000), base64, Buffer.alloc(30_000), halfEmpty]) {
    assert.ok(looksCompressible(bytes));
  }
});

it('never takes random or compressed bytes for compressible', () => {
  for (let i = 0; i < 2_000; i++) assert.ok(!looksCompressible(random.bytes(SAMPLE_BYTES)));
  assert.ok(!looksCompressible(gzipSync(sampleText(random, 200_000))));
});

it('leaves a tiny block alone', () => {
  assert.ok(!looksCompressible(Buffer.alloc(SAMPLE_BYTES - 1)));
});
