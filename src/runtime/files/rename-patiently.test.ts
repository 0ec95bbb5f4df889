import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { temporaryFolder } from '../testing/storage-faults.ts';
import { replaceFile, replaceFileSync } from './replace-file.ts';

/** Makes renaming fail as it does on Windows while another program has the file open. @returns the path of an existing file */
function openElsewhere(t: TestContext, platform: NodeJS.Platform, refusals: number): string {
  const path = join(temporaryFolder(), 'state');
  fs.writeFileSync(path, 'old');
  const { renameSync } = fs;
  let left = refusals;
  const rename = (from: string, to: string) => {
    if (left-- > 0) throw Object.assign(new Error('in use'), { code: 'EPERM' });
    renameSync(from, to);
  };
  t.mock.property(process, 'platform', platform);
  t.mock.method(fs, 'renameSync', rename);
  t.mock.method(fs.promises, 'rename', rename);
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  return path;
}

for (const replace of [replaceFile, replaceFileSync]) {
  test(`on Windows, ${replace.name} waits until another program has closed the file`, async (t) => {
    const path = openElsewhere(t, 'win32', 3);
    await replace(path, 'new');
    assert.equal(fs.readFileSync(path, 'utf8'), 'new');
  });

  for (const [platform, refusals] of [
    ['win32', Number.POSITIVE_INFINITY],
    ['linux', 1],
  ] as const) {
    test(`on ${platform}, ${replace.name} reports a refusal that lasts`, async (t) => {
      const path = openElsewhere(t, platform, refusals);
      await assert.rejects(async () => await replace(path, 'new'), { code: 'EPERM' });
      assert.equal(fs.readFileSync(path, 'utf8'), 'old');
    });
  }
}
