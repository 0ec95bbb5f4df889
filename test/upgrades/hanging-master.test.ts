import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Stage, underLoad } from '../faults/stage.ts';
import { EtcdNodes } from '../harness/etcd-nodes.ts';
import { missingPrograms } from '../harness/programs.ts';
import { DEFAULT_ELECTION_TIMEOUT_MS, SWARMKEEPER } from '../harness/start-swarmkeeper.ts';
import { programOf, releaseOf } from './releases.ts';

/** A challenge would be decided within twice this time. */
const ELECTION_TIMEOUT_MS = 3_000;

async function upgradeSlaves(stage: Stage): Promise<void> {
  const master = await stage.master();
  for (const slave of stage.alive.filter((member) => member !== master)) {
    await slave.instance.stop();
    slave.program = SWARMKEEPER;
    await slave.start();
    await stage.voters(3);
  }
}

test('a master of 0.8.0 that hangs is replaced by slaves with a shorter timeout, and then answers nothing', async (t) => {
  const program = await programOf(releaseOf('0.8.0'));
  await underLoad(t, { program, electionTimeoutMs: DEFAULT_ELECTION_TIMEOUT_MS }, async (stage) => {
    await upgradeSlaves(stage);
    const master = await stage.master();
    master.pause();
    await stage.serves();
    master.resume();
    await stage.voters(3);
    await stage.serves();
    assert.ok(stage.watch.sources.length > 1, 'another instance must have answered');
  });
});

test('a master of 0.8.0 on etcd, which would ignore a challenge, gets none', {
  skip: missingPrograms('etcd'),
}, async (t) => {
  const etcd = await EtcdNodes.start();
  t.after(() => etcd.close());
  const [node] = etcd.nodes;
  const program = await programOf(releaseOf('0.8.0'));
  const args = ['--engine', 'etcd', '--etcd', node.url];
  await underLoad(t, { program, args, electionTimeoutMs: ELECTION_TIMEOUT_MS }, async (stage) => {
    await upgradeSlaves(stage);
    const [master, slave] = [await stage.master(), await stage.slave()];
    const { term } = await master.api.cluster();
    const { leases } = await node.ask<{ leases: { ID: string }[] }>('lease/leases', {});
    const renewals = setInterval(() => leases.map((lease) => node.call('lease/keepalive', lease)), 500);
    master.pause();
    await sleep(2 * ELECTION_TIMEOUT_MS);
    clearInterval(renewals);
    assert.equal((await slave.api.cluster()).term, term);

    await stage.serves();
    master.resume();
    await stage.voters(3);
  });
});
