import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { buildExecutable } from '../../../packaging/executable/build-executable.ts';
import { PLATFORMS } from '../../../packaging/platforms.ts';
import { enterPrivateNetwork } from '../../clients/private-network.ts';
import { temporaryFolder } from '../../harness/start-swarmkeeper.ts';
import { ROOT } from '../../tiers.ts';
import { testWholeUse } from './whole-use.ts';
import { missingWine, startWine } from './wine.ts';

test('the executable for Windows, under Wine', { skip: missingWine() }, async (t) => {
  await using folder = await temporaryFolder();
  const executable = await build(folder.path);
  // Only now, because the build downloads Node for Windows.
  const missing = enterPrivateNetwork();
  if (missing) return t.skip(missing);
  using wine = startWine(folder.path, executable);
  await testWholeUse(t, wine);
});

async function build(folder: string): Promise<string> {
  const [executable, scratch] = [join(folder, 'swarmkeeper.exe'), join(folder, 'build')];
  mkdirSync(scratch);
  execFileSync(process.execPath, [join(ROOT, 'packaging/build.ts')]);
  await buildExecutable(PLATFORMS.find(({ name }) => name === 'win-x64')!, executable, scratch);
  return executable;
}
