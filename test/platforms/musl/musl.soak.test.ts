import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { startSwarmkeeper } from '../../harness/start-swarmkeeper.ts';
import { listed, Stage } from '../../peer/stage.ts';
import { ROOT } from '../../tiers.ts';
import { getPart, getRest, runWith, seedingOf, writeFolder } from '../share-get-resume.ts';

const HOME = process.env.MUSL_NODE_HOME ?? '/opt/swarmkeeper-musl';
const program = join(HOME, 'swarmkeeper');
const skip = !existsSync(program) && 'missing: a Node for musl; run test/platforms/musl/install-node.sh';
const musl = { program, env: { ...process.env, SWARMKEEPER_TEST_MAIN: join(ROOT, 'src/cli/main.ts') } };

/** Checks that a process has loaded musl, the native calls for it, and no glibc. */
function assertOnMusl(pid: number): void {
  const maps = readFileSync(`/proc/${pid}/maps`, 'utf8');
  assert.match(maps, /ld-musl-/);
  assert.match(maps, /musl_\w+\/koffi\.node/);
  assert.doesNotMatch(maps, /libc\.so\.6/);
}

describe('With musl', { skip }, () => {
  test('a tracker, share, get and a resume work, over TCP and uTP', async (t) => {
    await using tracker = await startSwarmkeeper(musl);
    assertOnMusl(tracker.pid);
    const stage = await Stage.open(t, tracker);
    await writeFolder(stage, 'folder');
    await using share = runWith(stage, musl, 'share', stage.path('folder'));
    const shared = await seedingOf(share);
    await listed(tracker, [shared]);
    for (const transport of ['tcp', 'utp']) {
      const args = ['folder', '-o', stage.path(transport), '--no-seed', '--transport', transport];
      await getPart(stage, musl, 'SIGKILL', args);
      await getRest(stage, musl, args);
      await stage.assertSame('folder', `${transport}/folder`);
    }
    assertOnMusl(share.pid);
    assert.equal((await tracker.stop()).code, 0);
  });

  test('the native calls pass their own tests', () => {
    const files = [
      'src/net/udp/udp-socket.test.ts',
      'src/peer/disk/disk-files.test.ts',
      'src/peer/store/reading/cached-files.test.ts',
      'src/peer/store/pieces/native-fallbacks.system.test.ts',
    ];
    const { NODE_TEST_CONTEXT: _, ...env } = process.env;
    for (const file of files) execFileSync(join(HOME, 'node'), [join(ROOT, file)], { env, encoding: 'utf8' });
  });
});
