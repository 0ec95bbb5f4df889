import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { crc32, inflateRawSync } from 'node:zlib';
import * as fc from 'fast-check';
import type { ServedDetails, ServedFile } from '../../../sharing/items/files/served-content.ts';
import { filesOf } from './testing/made-up-files.ts';
import { zipStream } from './zip-stream.ts';

const { signal } = new AbortController();
const zip = (files: ServedFile[], details?: ServedDetails) => zipStream({ name: 'folder', files, details }, signal);

test('an archive has the size that was promised, also around a central directory of 64 KiB', async () => {
  for (const count of [1, 180, 200, 220, 260]) {
    const { size, bytes } = await zip(filesOf(Array(count).fill(3), `c:${'n'.repeat(240)}`));
    assert.equal((await buffer(bytes)).length, size, `${count} files`);
  }
});

test('an archive has that size with any number of folders, and with any times', async () => {
  const mtimesUs = Float64Array.of(Number.MIN_SAFE_INTEGER, -1, 0, Number.MAX_SAFE_INTEGER);
  for (const count of [1, 900, 1_000, 8_000]) {
    const folders = Array.from({ length: count }, (_, at) => ({ path: [`${at}`], mode: 0, mtimeUs: mtimesUs[at % 4] }));
    const links = [{ path: ['link'], target: '0', mtimeUs: 0 }];
    const { size, bytes } = await zip(filesOf([1, 2, 3, 4]), { modes: new Uint16Array(4), mtimesUs, folders, links });
    const whole = await buffer(bytes);
    assert.equal(whole.length, size, `${count} folders`);
    assert.match(whole.toString('latin1', size - 100), /lacks the links of the folder \(1\)/);
  }
});

test('a reader finds the end of a file without the directory, however the file was read', async () => {
  const nearBlocks = fc
    .tuple(fc.nat(3), fc.integer({ min: -2, max: 2 }))
    .map(([blocks, more]) => Math.max(1, blocks * 0xffff + more));
  const property = fc.asyncProperty(nearBlocks, fc.array(nearBlocks), async (length, cuts) => {
    const data = randomBytes(length);
    const read = async function* () {
      const ends = [...cuts.sort((a, b) => a - b), length];
      for (const [index, end] of ends.entries()) yield data.subarray(ends[index - 1] ?? 0, end);
    };
    const { size, bytes } = await zip([{ ...filesOf([length])[0], read }]);
    const whole = await buffer(bytes);
    const rest = whole.subarray(30 + whole.readUInt16LE(26) + whole.readUInt16LE(28));
    const { buffer: unpacked, engine } = inflateRawSync(rest, { info: true });
    assert.ok(unpacked.equals(data));
    const descriptor = [0, 4, 8, 12].map((at) => rest.readUInt32LE(engine.bytesWritten + at));
    assert.deepEqual([whole.length, descriptor], [size, [0x08074b50, crc32(data), engine.bytesWritten, length]]);
  });
  await fc.assert(property);
});

test('an archive fails if a file does', async () => {
  const [whole, short] = filesOf([10, 10]);
  await assert.rejects(buffer((await zip([whole, { ...short, size: 11 }])).bytes), /number of bytes/);
  const read = async function* () {
    yield Buffer.alloc(1);
    throw new Error('unreadable');
  };
  await assert.rejects(buffer((await zip([whole, { ...short, read }])).bytes), /unreadable/);
});
