import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { EtcdNodes } from '../harness/etcd-nodes.ts';
import { missingPrograms } from '../harness/programs.ts';
import { type Scene, type Stage, type StageOptions, scenesUnderLoad } from './stage.ts';

/** Longer than the default lease in etcd. */
const STALL_MS = 3_500;
/** Neither that stall nor an election among the nodes of etcd ends a lease. */
const electionTimeoutMs = 15_000;

const STALL_SERVING = pathToFileURL(join(import.meta.dirname, 'stall-serving.ts')).href;

const ETCD_LOST = /This instance keeps trying|etcd works again/;

/** Plays scenes on three instances that keep their log in an etcd of this many nodes. */
async function withEtcd(
  t: TestContext,
  { nodes, ...options }: StageOptions & { readonly nodes: number },
  scenes: (etcd: EtcdNodes) => Record<string, Scene>,
): Promise<void> {
  const etcd = await EtcdNodes.start({ count: nodes });
  try {
    const args = ['--engine', 'etcd', '--etcd', etcd.urls.join(',')];
    await scenesUnderLoad(t, { ...options, args }, scenes(etcd));
  } finally {
    await etcd.close();
  }
}

async function termOf(stage: Stage): Promise<number> {
  return (await (await stage.master()).api.cluster()).term;
}

describe('a cluster with its log in etcd', { skip: missingPrograms('etcd') }, () => {
  test('and a long election timeout', (t) =>
    withEtcd(t, { nodes: 3, electionTimeoutMs }, (etcd) => ({
      'elects a master when the master dies, but not for a stall or a copy of its data folder': async (stage) => {
        const first = await stage.master();
        const term = await termOf(stage);
        first.pause();
        await Promise.all([sleep(STALL_MS), cp(first.dataDir, stage.folderOf('copy'), { recursive: true })]);
        first.resume();
        await stage.serves();
        assert.equal(await termOf(stage), term, 'after a stall');

        const copy = await stage.runRefused('copy');
        assert.equal(copy.code, 1, copy.stderr);
        assert.match(copy.stderr, /another instance is running with a copy of this data folder/);
        assert.ok(first.alive, first.stderr);
        assert.equal(await termOf(stage), term, 'after the start of a copy');

        await first.kill();
        await stage.serves();
        await first.start();
        await stage.voters(3);
        assert.notEqual(await stage.master(), first);
        assert.equal(await termOf(stage), term + 1, 'after one death of a master');
        t.diagnostic(`no answers for ${stage.watch.longestSilenceMs} ms`);
      },

      "keeps its master when etcd's leader dies or hangs, and says why it stops answering while etcd is gone": async (
        stage,
      ) => {
        stage.allowWarnings(ETCD_LOST);
        const term = await termOf(stage);
        const first = await etcd.leader();
        await first.kill();
        await stage.serves();
        first.start();
        await first.ready();
        const second = await etcd.leader();
        second.signal('SIGSTOP');
        await stage.serves();
        second.signal('SIGCONT');
        await stage.serves();
        assert.equal(await termOf(stage), term);

        await Promise.all(etcd.nodes.map((node) => node.kill()));
        await stage.watch.silent();
        const logged = (line: RegExp) => stage.alive.every(({ stderr }) => line.test(stderr));
        await waitFor('all to report the reason', () =>
          logged(/etcd at http:\S+ does not respond: connection refused/),
        );
        await etcd.startAll();
        await stage.serves();
        await waitFor('all to report the end of the problem', () => logged(/etcd works again after \d+ s/));
      },

      'keeps its master when the slaves die': async (stage) => {
        stage.allowWarnings(undefined);
        const master = await stage.master();
        const slaves = stage.alive.filter((member) => member !== master);
        await Promise.all(slaves.map((slave) => slave.kill()));
        // The nodes of etcd store the changes, so a single instance is enough.
        await stage.serves();
        await stage.assertNoElection();
      },
    })));

  test('and an election timeout of 5 s', (t) => {
    const folder = temporaryFolder();
    const env = (name: string) => ({
      env: { NODE_OPTIONS: `--import=${STALL_SERVING}`, SWARMKEEPER_TEST_STALL: join(folder, name) },
    });
    const members = { a: env('a'), b: env('b'), c: env('c') };
    return withEtcd(t, { nodes: 1, electionTimeoutMs: 5_000, members }, (etcd) => ({
      'replaces a suspended master before its lease ends, and it answers nothing when it wakes': async (stage) => {
        const first = await stage.master();
        const term = await termOf(stage);
        const [node] = etcd.nodes;
        const { leases } = await node.ask<{ leases: { ID: string }[] }>('lease/leases', {});
        const renewals = setInterval(() => leases.map((lease) => node.call('lease/keepalive', lease)), 500);
        first.pause();
        const second = await stage.master().finally(() => clearInterval(renewals));
        await stage.serves();
        first.resume();
        await stage.voters(3);
        assert.equal(await stage.master(), second);
        assert.equal(await termOf(stage), term + 1);
        assert.ok(stage.watch.sources.length > 1, 'another instance must have answered');
      },

      'replaces a master whose serving thread stalls, but only after the election timeout': async (stage) => {
        const [first, other] = [await stage.master(), await stage.slave()];
        const term = await termOf(stage);
        writeFileSync(join(folder, first.name), '');
        const stalledAtMs = performance.now();
        try {
          await waitFor('another term', async () => (await other.api.cluster()).term > term);
          assert.ok(performance.now() - stalledAtMs >= 5_000, 'it handed over too early');
          await stage.serves();
        } finally {
          rmSync(join(folder, first.name));
        }
        await stage.voters(3);
      },
    }));
  });
});
