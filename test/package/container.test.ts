import assert from 'node:assert/strict';
import { copyFileSync, existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { cleanDebian } from '../harness/clean-debian.ts';
import { buildImage } from '../harness/containerfile.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { buildPackage, cannotMakeSystems, LIBRARIES } from './build-package.ts';
import { runMainOrEveryCommand } from './every-command.ts';

/** One test builds a system and a package and runs its commands, which can take most of the usual time limit. */
const options = { skip: cannotMakeSystems, timeout: 420_000 };

test('an image built from the Containerfile runs its commands', options, async () => {
  // Like the image node:slim: Debian with Node and a user for it.
  await using base = await cleanDebian(['passwd', ...LIBRARIES]);
  mkdirSync(join(base.path, 'usr/local/bin'), { recursive: true });
  copyFileSync(process.execPath, join(base.path, 'usr/local/bin/node'));
  base.run('useradd', '--uid', '1000', 'node');
  const { user, env, entryPoint } = buildImage(await buildPackage('container', join(base.path, 'built')), base);
  const program = base.launcher(entryPoint.join(' '), { user, env });
  await runMainOrEveryCommand({ program, folder: base.path });

  await using instance = await startSwarmkeeper({ program, dataDir: '/data' });
  assert.equal((await instance.stop()).code, 0);
  assert.ok(existsSync(join(base.path, 'data/log.db')), 'the user of the image can write to its volume');
});
