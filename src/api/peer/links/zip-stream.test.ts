import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { filesOf } from './testing/made-up-files.ts';
import { zipStream } from './zip-stream.ts';

const { signal } = new AbortController();

test('an archive has the size that was promised, also around a central directory of 64 KiB', async () => {
  for (const count of [1, 180, 200, 220, 260]) {
    const { size, bytes } = zipStream(filesOf(Array(count).fill(3), `c:${'n'.repeat(240)}`), signal);
    assert.equal((await buffer(bytes)).length, size, `${count} files`);
  }
});

test('an archive fails if a file does', async () => {
  const [whole, short] = filesOf([10, 10]);
  await assert.rejects(buffer(zipStream([whole, { ...short, size: 11 }], signal).bytes), /number of bytes/);
  const read = async function* () {
    yield Buffer.alloc(1);
    throw new Error('unreadable');
  };
  await assert.rejects(buffer(zipStream([whole, { ...short, read }], signal).bytes), /unreadable/);
});
