import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { preloadedLibrary } from '../harness/preloaded-library.ts';
import { missingPrograms } from '../harness/programs.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { asking } from '../harness/test-network.ts';
import { type StageMember, underLoad } from './stage.ts';

const STALL = pathToFileURL(join(import.meta.dirname, 'stall-main.ts')).href;

async function memberAt(asked: StageMember, { name }: StageMember) {
  const { members } = await asked.api.cluster();
  return members.find((member) => member.name === name)!;
}

async function announceAt({ instance }: StageMember, port: number): Promise<number> {
  const reply = await fetch(`${instance.url}/announce?info_hash=${'a'.repeat(20)}&port=${port}&left=0&event=started`);
  await reply.arrayBuffer();
  return reply.status;
}

// The faults come together, because each takes seconds to be noticed.
test('with --commit all, a slow disk and a hanging main thread are named, and announces are answered', {
  skip: missingPrograms('cc'),
}, async (t) => {
  const folder = temporaryFolder();
  const library = preloadedLibrary(join(import.meta.dirname, 'slow-sync.c'), folder);
  const slowFile = (name: string) => join(folder, `${name}.slow`);
  const stallFile = (name: string) => join(folder, `${name}.stall`);
  const envOf = (name: string) => ({
    LD_PRELOAD: library,
    SLOW_SYNC: slowFile(name),
    NODE_OPTIONS: `--import=${STALL}`,
    SWARMKEEPER_TEST_STALL: stallFile(name),
  });
  const members = Object.fromEntries(['a', 'b', 'c'].map((name) => [name, { env: envOf(name) }]));
  await underLoad(t, { args: ['--commit', 'all'], members, warnings: /is left out|has caught up/ }, async (stage) => {
    const master = await stage.master();
    const [slow, other] = stage.alive.filter((each) => each !== master);
    writeFileSync(slowFile(slow.name), '');
    writeFileSync(stallFile(master.name), '');
    try {
      await waitFor('the slow voter to be left out', async () => (await memberAt(other, slow)).isLeftOut);
      const announces = [master, slow, other].flatMap((asked, i) => [0, 3, 6].map((n) => announceAt(asked, 1 + i + n)));
      assert.deepEqual(new Set(await Promise.all(announces)), new Set([200]));
      await waitFor('the slow disk', async () => (await memberAt(other, slow)).problems.includes('disk-slow'));
      await waitFor('the hang', async () => (await memberAt(other, master)).problems.includes('main-thread-hangs'));
      // The search finds the master, so `status` must turn to another instance.
      const { stdout } = await runSwarmkeeper(['status', ...asking(master.instance.network)]);
      assert.match(stdout, new RegExp(`warning: ${slow.name} is left out because it keeps storing changes too late`));
      assert.match(stdout, new RegExp(`warning: ${slow.name} has a slow disk`));
      assert.match(stdout, new RegExp(`warning: ${master.name} does not serve its API and pages`));
      const metrics = await (await fetch(`${other.instance.url}/metrics`)).text();
      assert.match(metrics, new RegExp(`member_unsteady{.*name="${slow.name}"} 1`));
      assert.match(metrics, new RegExp(`member_left_out{.*name="${slow.name}"} 1`));
      assert.equal(await other.api.metric('voter_exclusions_total'), 1);
    } finally {
      rmSync(slowFile(slow.name));
      rmSync(stallFile(master.name));
    }
    await stage.assertNoElection();
  });
});
