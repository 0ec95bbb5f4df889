import assert from 'node:assert/strict';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { STALLED_MS } from '../../src/cluster/engine/serving-watch.ts';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { type StageMember, underLoad } from './stage.ts';

const STALL = pathToFileURL(join(import.meta.dirname, 'stall-serving.ts')).href;

/** Starts an instance whose serving thread then fails with all its sockets open. */
async function withFailedServing(env: Record<string, string> = {}) {
  const end = join(temporaryFolder(), 'end');
  const tracker = await startSwarmkeeper({
    env: { NODE_OPTIONS: `--import=${STALL}`, SWARMKEEPER_TEST_END: end, ...env },
  });
  writeFileSync(end, '');
  await waitFor('the thread to fail', () => !existsSync(end));
  return tracker;
}

const THREADS = {
  'serving thread': {},
  ...(process.platform === 'linux' && {
    'second serve thread': { SWARMKEEPER_SERVE_THREADS: '2', SWARMKEEPER_TEST_READER: '1' },
  }),
};

for (const [thread, chosen] of Object.entries(THREADS)) {
  test(`a master whose ${thread} stalls hands over, and returns as a slave`, async (t) => {
    const folder = temporaryFolder();
    const fileOf = (name: string) => join(folder, name);
    const env = (name: string) => ({
      env: { NODE_OPTIONS: `--import=${STALL}`, SWARMKEEPER_TEST_STALL: fileOf(name), ...chosen },
    });
    const members = { a: env('a'), b: env('b'), c: env('c') };
    await underLoad(t, { members, electionTimeoutMs: 1_000 }, async (stage) => {
      const victim = await stage.master();
      const other = await stage.slave();
      const told = async (asked: StageMember) => {
        const cluster = await asked.api.cluster();
        const member = cluster.members.find(({ name }) => name === victim.name)!;
        return {
          isMaster: cluster.master === member.id,
          hasMaster: cluster.master !== null,
          problems: member.problems,
        };
      };
      writeFileSync(fileOf(victim.name), '');
      try {
        await waitFor('another master', async () => {
          const { isMaster, hasMaster } = await told(other);
          return hasMaster && !isMaster;
        });
        await stage.serves();
        await waitFor('the problem to be reported', async () => (await told(other)).problems.includes('not-serving'));
      } finally {
        rmSync(fileOf(victim.name));
      }
      await waitFor('the problem to disappear', async () => (await told(other)).problems.length === 0);
      await stage.voters(3);
    });
  });

  test(`an instance whose ${thread} throws an error ends with that error, and does not crash`, async () => {
    await using tracker = await withFailedServing(chosen);
    const { code, signal, stderr } = await tracker.process.ended();
    assert.deepEqual([code, signal], [1, null]);
    assert.match(stderr, /the instance stopped: a planted bug/);
  });

  test(`an instance whose ${thread} hangs stops on request, and does not crash`, async () => {
    await using tracker = await withFailedServing({ SWARMKEEPER_TEST_HANGS: '1', ...chosen });
    const { code, signal } = await tracker.stop();
    assert.deepEqual([code, signal], [0, null]);
  });
}

test('a slave that is busy catching up is not reported as hanging', async (t) => {
  const folder = temporaryFolder();
  const env = (name: string) => ({
    env: { NODE_OPTIONS: `--import=${STALL}`, SWARMKEEPER_TEST_SLOW: join(folder, name) },
  });
  await underLoad(t, { members: { a: env('a'), b: env('b'), c: env('c') } }, async (stage) => {
    const slave = await stage.slave();
    const before = slave.instance.process.stderr.length;
    writeFileSync(join(folder, slave.name), '');
    await waitFor('the slave to slow down', () => existsSync(join(folder, `${slave.name}.slowed`)));
    await sleep(3 * STALLED_MS);
    rmSync(join(folder, slave.name));
    assert.doesNotMatch(slave.instance.process.stderr.slice(before), /serving thread hangs/);
  });
});
