import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chownSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createZipArchiveSync, ZipEntry } from 'node:zlib';
import { NOBODY, otherUserMissing } from '../harness/other-user.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';

const LOADER = join(import.meta.dirname, '../../packaging/executable/loader.cjs');
const PROBE = join(import.meta.dirname, 'use-real-files.mjs');

/** Returns the arguments with which Node runs `main` as the executable would. */
function asExecutable(folder: string, main: Buffer): string[] {
  const archive = join(folder, 'program.zip');
  const entries = [
    ZipEntry.createSync('package.json', Buffer.from('{"type":"module"}')),
    ZipEntry.createSync('dist/cli/main.js', main),
  ];
  writeFileSync(archive, Buffer.concat([...createZipArchiveSync(entries)]));
  // Only an executable has assets.
  const load = `require('node:sea').getRawAsset = () => fs.readFileSync(process.argv[1]); require(process.argv[2])`;
  return ['--experimental-vfs', '--eval', load, archive, LOADER];
}

test('real files behave as usual while the archive of the executable is mounted', async () => {
  await using folder = await temporaryFolder();
  const run = (name: string, ...args: string[]) => {
    const cwd = join(folder.path, name);
    mkdirSync(cwd);
    return JSON.parse(execFileSync(process.execPath, ['--no-warnings', ...args], { cwd, encoding: 'utf8' }));
  };
  assert.deepEqual(run('mounted', ...asExecutable(folder.path, readFileSync(PROBE))), run('plain', PROBE));
});

test('the executable uses no cache of compiled code that another user owns', { skip: otherUserMissing }, async () => {
  await using home = await temporaryFolder();
  const cache = join(home.path, '.cache/swarmkeeper/node');
  mkdirSync(cache, { recursive: true });
  const main = "console.log(process.getBuiltinModule('node:module').getCompileCacheDir() !== undefined)";
  const args = ['--no-warnings', ...asExecutable(home.path, Buffer.from(main))];
  const isUsedIfOwnedBy = (user: number) => {
    chownSync(cache, user, user);
    return JSON.parse(execFileSync(process.execPath, args, { env: { HOME: home.path }, encoding: 'utf8' }));
  };
  assert.deepEqual([isUsedIfOwnedBy(NOBODY), isUsedIfOwnedBy(0)], [false, true]);
});
