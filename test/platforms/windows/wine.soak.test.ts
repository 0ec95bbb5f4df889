import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { buildExecutable } from '../../../packaging/executable/build-executable.ts';
import { nodeOf } from '../../../packaging/node-of.ts';
import { PLATFORMS } from '../../../packaging/platforms.ts';
import { DEADLINE_MS } from '../../../src/runtime/testing/wait-for.ts';
import { enterPrivateNetwork } from '../../clients/private-network.ts';
import { RunningProcess } from '../../harness/running-process.ts';
import { temporaryFolder } from '../../harness/start-swarmkeeper.ts';
import { ROOT } from '../../tiers.ts';
import { copyPortableTest } from '../copy-portable-test.ts';
import { testWholeUse } from './whole-use.ts';
import { missingWine, startWine } from './wine.ts';

const WINDOWS = PLATFORMS.find(({ name }) => name === 'win-x64')!;

test('Windows under Wine', { skip: missingWine() }, async (t) => {
  await using folder = await temporaryFolder();
  const executable = await build(folder.path);
  const node = join(folder.path, 'node.exe');
  cpSync(nodeOf(WINDOWS), node);
  // Wine sees only this folder.
  const portableTest = copyPortableTest(folder.path);
  // Only now, because the build downloads Node for Windows.
  const missing = enterPrivateNetwork();
  if (missing) return t.skip(missing);
  using wine = startWine(folder.path, executable);
  await t.test('the executable', (t) => testWholeUse(t, wine));
  await t.test('the portable test, run by Node for Windows', async () => {
    const args = ['--test-reporter=tap', portableTest];
    await using running = new RunningProcess(wine.launcherOf(node), args);
    const { code, stdout, stderr } = await running.ended(4 * DEADLINE_MS);
    assert.equal(code, 0, stdout + stderr);
    assert.match(stdout, /^ok 1 - .* on win32 x64$/m);
  });
});

async function build(folder: string): Promise<string> {
  const [executable, scratch] = [join(folder, 'swarmkeeper.exe'), join(folder, 'build')];
  mkdirSync(scratch);
  execFileSync(process.execPath, [join(ROOT, 'packaging/build.ts')]);
  await buildExecutable(WINDOWS, executable, scratch);
  return executable;
}
