import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import type { ServedDetails, ServedFile } from '../../../peer/control/served-content.ts';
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

test('an archive fails if a file does', async () => {
  const [whole, short] = filesOf([10, 10]);
  await assert.rejects(buffer((await zip([whole, { ...short, size: 11 }])).bytes), /number of bytes/);
  const read = async function* () {
    yield Buffer.alloc(1);
    throw new Error('unreadable');
  };
  await assert.rejects(buffer((await zip([whole, { ...short, read }])).bytes), /unreadable/);
});
