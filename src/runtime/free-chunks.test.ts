import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Readable, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { test } from 'node:test';
import { createGunzip, gzipSync } from 'node:zlib';
import { freeingChunks } from './free-chunks.ts';

/** Reads each chunk only when its write ends, as a slow socket does. */
function slowDestination(highWaterMark: number) {
  const given: Uint8Array[] = [];
  const copies: Buffer[] = [];
  const write = (chunk: Uint8Array, _: unknown, done: () => void) => {
    given.push(chunk);
    setImmediate(() => {
      copies.push(Buffer.from(chunk));
      done();
    });
  };
  return { given, copies, stream: freeingChunks(new Writable({ highWaterMark, write })) };
}

test('the chunks of zlib are freed after they were written, and never before', async () => {
  const data = randomBytes(1 << 20);
  const packed = gzipSync(data);
  // With small inputs, several chunks share a buffer.
  const inputs = Array.from({ length: Math.ceil(packed.length / 5_000) }, (_, i) =>
    packed.subarray(i * 5_000, (i + 1) * 5_000),
  );
  for (const highWaterMark of [1, 50_000]) {
    const { given, copies, stream } = slowDestination(highWaterMark);
    await pipeline(Readable.from(inputs), createGunzip({ chunkSize: Buffer.poolSize }), stream);
    assert.ok(Buffer.concat(copies).equals(data));
    const keptBytes = given.reduce((sum, { length }) => sum + length, 0);
    assert.ok(keptBytes < data.length / 4, `${keptBytes} bytes are left`);
  }
});

test("Node's pool of small buffers is left alone", async () => {
  const chunks = Array.from({ length: Buffer.poolSize / 4 }, () => Buffer.from('12345678'));
  await pipeline(Readable.from(chunks), slowDestination(1).stream);
  assert.ok(chunks.every((chunk) => chunk.toString() === '12345678'));
});
