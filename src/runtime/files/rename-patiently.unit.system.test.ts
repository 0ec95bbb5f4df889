import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import timers from 'node:timers/promises';
import { temporaryFolder } from '../testing/storage-faults.ts';
import { renamePatiently, renamePatientlySync } from './rename-patiently.ts';
import { replaceFile, replaceFileSync } from './replace-file.ts';

/** Makes renaming fail as it does on Windows while another program has the file open. @returns the path of an existing file */
function openElsewhere(t: TestContext, platform: NodeJS.Platform, refusals: number, code = 'EPERM'): string {
  const path = join(temporaryFolder(), 'state');
  fs.writeFileSync(path, 'old');
  const { renameSync } = fs;
  let left = refusals;
  const rename = (from: string, to: string) => {
    if (left-- > 0) throw Object.assign(new Error('in use'), { code });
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

/** Makes pauses end immediately. Call it before `openElsewhere`. */
function onPause(t: TestContext, listener: (ms: number) => unknown): void {
  t.mock.method(timers, 'setTimeout', listener);
  t.mock.method(Atomics, 'wait', (_array: unknown, _index: number, _value: number, ms: number) => listener(ms));
}

for (const rename of [renamePatiently, renamePatientlySync]) {
  for (const code of ['EACCES', 'EPERM', 'EBUSY']) {
    test(`${rename.name} waits a minute for a virus scanner that causes ${code}`, async (t) => {
      let waitedMs = 0;
      onPause(t, (ms) => (waitedMs += ms));
      const path = openElsewhere(t, 'win32', Number.POSITIVE_INFINITY, code);
      await assert.rejects(async () => await rename(path, `${path}.new`), { code });
      assert.equal(Math.round(waitedMs / 1_000), 60);
    });
  }

  test(`${rename.name} does not replace a file that appears while it waits`, async (t) => {
    onPause(t, () => fs.writeFileSync(`${path}.new`, 'mine'));
    const path = openElsewhere(t, 'win32', 1);
    await assert.rejects(async () => await rename(path, `${path}.new`), { code: 'EPERM' });
    assert.equal(fs.readFileSync(`${path}.new`, 'utf8'), 'mine');
  });
}
