import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { programVersion } from '../../src/runtime/program-version.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { packTarball } from './build-package.ts';
import { runMainOrEveryCommand } from './every-command.ts';
import { npmPrefix } from './npm-prefix.ts';

test("the tarball runs its commands after a global installation with this machine's Node", async () => {
  await using prefix = await npmPrefix();
  const { tarball, paths } = await packTarball();
  for (const wanted of [
    'bin/swarmkeeper',
    'dist/cli/main.js',
    'dist/program.js',
    'LICENSE',
    'dist/LICENSES.txt',
    'dist/swarmkeeper.cdx.json',
    'dist/web/index.html',
    'dist/web/peer.html',
  ]) {
    assert.ok(paths.includes(wanted), `${wanted} is missing`);
  }
  const sources = paths.filter((path) => /\.test\.|^src\/|^test\/|^bench\/|(?<!\.d)\.ts$/.test(path));
  const examples = readdirSync(new URL('../../docs/examples', import.meta.url))
    .filter((name) => name.endsWith('.ts'))
    .map((name) => `docs/examples/${name}`);
  assert.deepEqual(sources.toSorted(), examples.toSorted(), 'the examples are the only source files');

  await prefix.install(tarball);
  assert.equal(existsSync(join(prefix.root, 'runtime/node')), prefix.hasOldNode, 'it brings Node only if it must');
  await runMainOrEveryCommand(prefix);

  // Without native code, everything would still work, but slower.
  await using tracker = await startSwarmkeeper({ program: prefix.program, env: prefix.env });
  assert.match(readFileSync(`/proc/${tracker.pid}/maps`, 'utf8'), /swarmkeeper\/node_modules\/.*koffi\.node/);

  const forWindows = join(prefix.root, 'packaging/npm/launch.cjs');
  const told = execFileSync('node', [forWindows, '--version'], { env: prefix.env, encoding: 'utf8' });
  assert.equal(told, `${programVersion()}\n`);
});
