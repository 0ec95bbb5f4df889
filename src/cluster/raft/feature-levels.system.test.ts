import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { bytes } from '../replicated-log.conformance.ts';
import { LOG_FILE } from '../storage/log-store.ts';
import { TestCluster, until } from './testing/test-cluster.ts';

/** Waits until all living members report this feature level of the cluster. */
async function reaches(cluster: TestCluster, level: number): Promise<void> {
  const levels = () => cluster.alive.map(({ client }) => client.status.featureLevel);
  await until(
    () => levels().every((seen) => seen === level),
    () => `level ${level} everywhere: ${levels()}`,
  );
}

describe('the feature level of a cluster', () => {
  it('rises when the last member is upgraded, and never before', async (t) => {
    const cluster = new TestCluster(t, { expect: 3, featureLevel: 2 });
    await cluster.form();
    await reaches(cluster, 2);
    for (const name of ['a', 'b', 'c']) {
      const old = cluster.alive.find((member) => member.name === name)!;
      await (name === 'b' ? old.crash() : old.close());
      await (await cluster.master()).client.propose(bytes(`without ${name}`));
      await reaches(cluster, 2);
      await cluster.start(name, { featureLevel: 4 });
    }
    await reaches(cluster, 4);
    const { client } = cluster.alive[0];
    await until(
      () => client.status.members.filter(({ supportedLevel }) => supportedLevel === 4).length === 3,
      'each member knows the levels of all',
    );
  });

  it('is still known after all members were killed', async (t) => {
    const cluster = new TestCluster(t, { expect: 3, featureLevel: 3 });
    await cluster.form();
    await reaches(cluster, 3);
    await Promise.all(cluster.alive.map((member) => member.crash()));
    await cluster.form();
    await reaches(cluster, 3);
  });

  it('keeps an older program from joining, which says why and joins another cluster when there is one', async (t) => {
    const cluster = new TestCluster(t, { expect: 1, featureLevel: 3 });
    const other = await cluster.start('other', { featureLevel: 2 });
    await reaches(cluster, 2);
    await other.close();
    const newer = await cluster.form();
    await reaches(cluster, 3);
    // On its own it cannot found another cluster.
    const old = await cluster.start('old', { expect: 3, featureLevel: 2 });
    const problems = () => old.client.status.members[0].problems;
    await until(() => problems()?.join() === 'old-program', 'it notices that its program is too old');
    assert.match(old.warnings, /old cannot join the cluster, because its program is too old: upgrade the program/);
    assert.equal(newer.client.status.members.length, 1);
    await newer.close();
    await until(() => problems()?.length === 0, 'the cluster is gone');
    // A restarted instance must name its cluster's level from its first word on.
    const restarted = await cluster.form();
    await until(() => problems()?.join() === 'old-program', 'it notices that again');
    assert.equal(old.client.status.clusterId, undefined);
    await restarted.close();
    await until(() => problems()?.length === 0, 'the cluster is gone again');
    await cluster.start('other', { featureLevel: 2 });
    await until(() => old.client.status.members.length === 2, 'it joins a cluster that it supports');
  });

  it('keeps an older program from opening the data folder, and changes nothing in it', async (t) => {
    const cluster = new TestCluster(t, { expect: 1, featureLevel: 3 });
    const member = await cluster.form();
    await reaches(cluster, 3);
    await member.close();
    const file = join(cluster.folderOf('a'), LOG_FILE);
    const before = readFileSync(file);
    await assert.rejects(cluster.start('a', { featureLevel: 2 }), {
      code: 'NEWER_VERSION',
      message: /belongs to a cluster with feature level 3, .* supports level 2; upgrade the program/,
    });
    assert.deepEqual(readFileSync(file), before);
    await cluster.start('a');
    await reaches(cluster, 3);
  });
});
