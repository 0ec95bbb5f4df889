import assert from 'node:assert/strict';
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { missingPrograms } from '../harness/programs.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { homeOnShare } from '../peer/home-on-share.ts';
import { programOf, releaseOf } from './releases.ts';

describe('A peer that is stored in /var/tmp', { skip: missingPrograms('cc') }, () => {
  for (const [version, machine] of [
    ['0.7.0', 'first'],
    ['0.7.0', 'second'],
    ['0.8.0', 'first'],
  ]) {
    test(`keeps its list of ${version} on the ${machine} machine, and has its options in the home folder`, async (t) => {
      const program = await programOf(releaseOf(version));
      const { stage, data, local, env, succeed, ask } = await homeOnShare(t);
      if (machine === 'second') mkdirSync(join(data, 'by-machine', hostname()), { recursive: true });
      const start = ['peer', '--background', '--api-port', '0', ...stage.args];
      const old = async (...args) => {
        const { code, stdout, stderr } = await runSwarmkeeper(args, { env, program });
        assert.equal(code, 0, stderr);
        return stdout;
      };
      const assertNamed = async () =>
        assert.partialDeepStrictEqual((await ask('GET', '/peer')).machine, { name: 'anna', labels: ['room'] });
      const seedsBoth = async (run) => (await run('list', '--json')).match(/"state":"seeding"/g)?.length === 2;
      await old(...start, '--label', 'room');
      await old('share', stage.path('home/notes'), '--background');
      await ask('POST', '/uploads?name=dropped', new Uint8Array(100));
      await waitFor('both items', () => seedsBoth(old));
      await ask('PATCH', '/peer/machine', { name: 'anna' });
      await succeed('stop');

      await succeed(...start);
      await assertNamed();
      await waitFor('both items after the upgrade', () => seedsBoth(succeed));
      await succeed('stop');

      rmSync(local.path, { recursive: true });
      await succeed(...start);
      await assertNamed();
    });
  }
});

test('A start of 0.6.0 that got no locks does not prevent a new list', { skip: missingPrograms('cc') }, async (t) => {
  const program = await programOf(releaseOf('0.6.0'));
  const { stage, data, env, succeed } = await homeOnShare(t);
  const start = ['peer', '--api-port', '0', ...stage.args];
  assert.equal((await runSwarmkeeper([...start, '--data', data], { env, program })).code, 1);
  assert.ok(existsSync(join(data, 'peer/peer.db')));
  await succeed(...start, '--background');
});
