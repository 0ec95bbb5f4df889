import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { missingPrograms } from '../../../../test/harness/programs.ts';
import { temporaryFolder } from '../../../../test/harness/start-swarmkeeper.ts';
import { filesOf } from './testing/made-up-files.ts';
import { zipStream } from './zip-stream.ts';

const ZEROS = Buffer.alloc(1024 * 1024);

for (const [what, sizes] of [
  ['a file of more than 4 GiB, and one behind it', [2 ** 32 + 5, 7]],
  ['more than 65,535 files', Array<number>(66_000).fill(1)],
] as const) {
  test(`unzip accepts ${what}`, { skip: missingPrograms('unzip') }, async () => {
    await using folder = await temporaryFolder();
    const path = join(folder.path, 'all.zip');
    await using file = await open(path, 'w');
    const { size, bytes } = await zipStream({ name: 'folder', files: filesOf(sizes) }, new AbortController().signal);
    let at = 0;
    for await (const part of bytes) {
      // Zeros become holes, so the archive takes no room.
      if (!ZEROS.subarray(0, part.length).equals(part)) await file.write(part, 0, part.length, at);
      at += part.length;
    }
    assert.equal(at, size);
    await file.truncate(size);
    assert.match(execFileSync('unzip', ['-tq', path], { encoding: 'utf8' }), /^No errors/);
    const total = sizes.reduce((sum, each) => sum + each, 0);
    assert.match(
      execFileSync('unzip', ['-Zt', path], { encoding: 'utf8' }),
      new RegExp(`^${sizes.length} files, ${total} bytes`),
    );
  });
}
