import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { missingPrograms } from '../../../../test/harness/programs.ts';
import { temporaryFolder } from '../../../../test/harness/start-swarmkeeper.ts';
import { filesOf } from './testing/made-up-files.ts';
import { zipStream } from './zip-stream.ts';

const ZEROS = Buffer.alloc(4096);

for (const [what, sizes] of [
  ['a file of more than 4 GiB, and one behind it', [2 ** 32 + 5, 7]],
  ['a file whose blocks take 4 GiB less one byte', [4_294_639_630, 7]],
  ['more than 65,535 files', Array<number>(66_000).fill(1)],
] as const) {
  test(`unzip accepts ${what}, and Java does from a stream`, { skip: missingPrograms('unzip', 'java') }, async () => {
    await using folder = await temporaryFolder();
    const path = join(folder.path, 'all.zip');
    await using file = await open(path, 'w+');
    const { size, bytes } = await zipStream({ name: 'folder', files: filesOf(sizes) }, new AbortController().signal);
    let at = 0;
    for await (const part of bytes) {
      // Zeros become holes, so the archive takes little room.
      for (let start = 0; start < part.length; start += ZEROS.length) {
        const page = part.subarray(start, start + ZEROS.length);
        if (!page.equals(ZEROS)) writeSync(file.fd, page, 0, page.length, at + start);
      }
      at += part.length;
    }
    assert.equal(at, size);
    await file.truncate(size);
    assert.match(execFileSync('unzip', ['-tq', path], { encoding: 'utf8' }), /^No errors/);
    const listed = execFileSync('java', ['-m', 'jdk.jartool/sun.tools.jar.Main', 't'], {
      stdio: [file.fd],
      encoding: 'utf8',
      maxBuffer: Infinity,
    });
    assert.equal(listed.trim().split('\n').length, sizes.length);
    const total = sizes.reduce((sum, each) => sum + each, 0);
    assert.match(
      execFileSync('unzip', ['-Zt', path], { encoding: 'utf8' }),
      new RegExp(`^${sizes.length} files, ${total} bytes`),
    );
  });
}
