// These download Node in several releases.

import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { PLATFORMS } from '../../../packaging/platforms.ts';
import { runSwarmkeeper, temporaryFolder } from '../../harness/start-swarmkeeper.ts';
import { buildPackage, packTarball, THIS_PLATFORM } from '../build-package.ts';
import { npmPrefix } from '../npm-prefix.ts';

/** The first bytes of a program, by its system. */
const MAGIC = { linux: '7f454c46', darwin: 'cffaedfe', win: '4d5a' };

test('if npm runs no scripts, the program says how to get a newer Node', async (t) => {
  await using prefix = await npmPrefix();
  if (!prefix.hasOldNode) return t.skip('the Node of this machine is new enough');
  await prefix.install('--ignore-scripts', (await packTarball()).tarball);
  const { code, stderr } = await runSwarmkeeper(['--version'], prefix);
  assert.equal(code, 1);
  execSync(/ with: (.*)/.exec(stderr)?.[1] ?? assert.fail(stderr), { env: prefix.env });
  assert.equal((await runSwarmkeeper(['--version'], prefix)).code, 0);
});

for (const { name } of PLATFORMS.filter(({ name }) => name !== THIS_PLATFORM)) {
  test(`the executable for ${name} can be built`, async () => {
    await using folder = await temporaryFolder();
    const executable = readFileSync(await buildPackage('executable', folder.path, name));
    assert.ok(executable.toString('hex', 0, 4).startsWith(MAGIC[name.split('-')[0]]));
    assert.ok(executable.includes('dist/cli/main.js'));
  });
}
