// All other tests run the project's own Node. This one downloads the oldest that `engines` accepts.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { runSwarmkeeper, SwarmkeeperProcess } from '../../harness/start-swarmkeeper.ts';
import { Stage } from '../../peer/stage.ts';
import { ROOT } from '../../tiers.ts';
import { packTarball } from '../build-package.ts';
import { type Installation, runEveryCommand } from '../every-command.ts';
import { userWith } from './user-with.ts';

const { engines } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
const [major, minor = 0, patch = 0] = engines.node.match(/\d+/g);
const OLDEST = `${major}.${minor}.${patch}`;

// It downloads a Node, builds the package and installs it before the commands begin.
test(`the package under Node ${OLDEST}`, { timeout: 450_000 }, async (t) => {
  await using prefix = await userWith(t, { node: OLDEST });
  await prefix.install((await packTarball()).tarball);
  assert.ok(!existsSync(join(prefix.root, 'runtime')), 'it has fetched another Node');
  assert.equal(execFileSync('node', ['--version'], { env: prefix.env, encoding: 'utf8' }), `v${OLDEST}\n`);

  await t.test('runs every command', () => runEveryCommand(prefix));
  await t.test('follows a folder with --atomic, and removes it', (t) => followAndRemove(t, prefix));
});

async function followAndRemove(t: TestContext, installation: Installation): Promise<void> {
  const stage = await Stage.open(t);
  const start = (...args: string[]) => new SwarmkeeperProcess([...args, ...stage.args], installation);
  const printed = (process: SwarmkeeperProcess, name: string) =>
    process.until(name, () => process.jsonLines.some(({ event }) => event === name));
  const data = ['--data', stage.path('follower')];
  const tell = async (...args: string[]) => {
    const { code, stderr } = await runSwarmkeeper([...args, ...data], installation);
    assert.equal(code, 0, stderr);
  };

  await stage.write('site/pages/first', 100_000);
  await using publisher = start('share', stage.path('site'), '--watch', '--data', stage.path('publisher'));
  await using follower = start('peer', '--api-port', '0', '--downloads', stage.path('copy'), ...data);
  await printed(publisher, 'published');
  await printed(follower, 'listening');

  await tell('get', 'site', '-o', stage.path('copy'), '--follow', '--atomic', '--background');
  await follower.until('the first version', () => existsSync(stage.path('copy/site/pages/first')));
  await stage.write('site/pages/second', 100_000);
  await follower.until('the second version', () => existsSync(stage.path('copy/site/pages/second')));
  await stage.assertSame('site', 'copy/site');

  await tell('remove', 'site', '--delete-files');
  assert.deepEqual(readdirSync(stage.path('copy')), []);
}
