// These download Node in several releases.

import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { PLATFORMS } from '../../../packaging/platforms.ts';
import { runSwarmkeeper, temporaryFolder } from '../../harness/start-swarmkeeper.ts';
import { ROOT } from '../../tiers.ts';
import { buildPackage, packTarball, THIS_PLATFORM } from '../build-package.ts';
import { runEveryCommand } from '../every-command.ts';
import { npmPrefix } from '../npm-prefix.ts';
import { userWith } from './user-with.ts';

/** The first bytes of a program, by its system. */
const MAGIC = { linux: '7f454c46', darwin: 'cffaedfe', win: '4d5a' };

test('if npm runs no scripts, the program says how to get a newer Node', async (t) => {
  await using prefix = await npmPrefix();
  if (!prefix.hasOldNode) return t.skip('the Node of this machine is new enough');
  await prefix.install('--ignore-scripts', (await packTarball(prefix.folder)).tarball);
  const { code, stderr } = await runSwarmkeeper(['--version'], prefix);
  assert.equal(code, 1);
  execSync(/ with: (.*)/.exec(stderr)?.[1] ?? assert.fail(stderr), { env: prefix.env });
  assert.equal((await runSwarmkeeper(['--version'], prefix)).code, 0);
});

test('the oldest Node that needs no other runs every command', async (t) => {
  const [major] = /\d+/.exec(JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')).engines.node)!;
  await using prefix = await userWith(t, { node: `${major}.0.0` });
  await prefix.install((await packTarball(prefix.folder)).tarball);
  assert.ok(!existsSync(join(prefix.root, 'runtime')));
  await runEveryCommand(prefix);
});

for (const { name } of PLATFORMS.filter(({ name }) => name !== THIS_PLATFORM)) {
  test(`the executable for ${name} can be built`, async () => {
    await using folder = await temporaryFolder();
    const executable = readFileSync(await buildPackage('executable', folder.path, name));
    assert.ok(executable.toString('hex', 0, 4).startsWith(MAGIC[name.split('-')[0]]));
    assert.ok(executable.includes('dist/cli/main.js'));
  });
}
