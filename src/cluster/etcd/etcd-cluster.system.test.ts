import assert from 'node:assert/strict';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { type EtcdNode, EtcdNodes } from '../../../test/harness/etcd-nodes.ts';
import { missingPrograms } from '../../../test/harness/programs.ts';
import { StallingProxy } from '../../../test/harness/stalling-proxy.ts';
import { DEADLINE_MS, waitFor } from '../../runtime/testing/wait-for.ts';
import type { ClusterEvent } from '../cluster-event.ts';
import { LogClient } from '../engine/log-client.ts';
import { startRaftLog } from '../raft/raft.ts';
import { loopbackNetwork, TestCluster, type TestMember, until } from '../raft/testing/test-cluster.ts';
import { bytes, record } from '../replicated-log.conformance.ts';
import { LogStore } from '../storage/log-store.ts';
import { startEtcdLog } from './etcd.ts';

/** No machine is so busy that a master loses its lease, so there is no election without a fault. */
const ELECTION_TIMEOUT_MS = 30_000;

describe('instances that keep their log in etcd', { skip: missingPrograms('etcd') }, () => {
  let etcd: EtcdNodes;
  let count = 0;
  before(async () => {
    etcd = await EtcdNodes.start();
  });
  after(() => etcd.close());

  /** @param urlsOf returns where the member of this name finds etcd */
  const clusterOf = (
    t: TestContext,
    options: Partial<TestCluster['options']> = {},
    urlsOf = (_name: string) => etcd.urls,
  ) =>
    new TestCluster(
      t,
      { expect: 3, cluster: `cluster-${count++}`, electionTimeoutMs: ELECTION_TIMEOUT_MS, ...options },
      (each) => startEtcdLog({ ...each, etcd: { urls: urlsOf(each.name) } }),
    );

  it('in one cluster', async (t) => {
    const cluster = clusterOf(t);
    const master = await cluster.form();

    await t.test('have one master, which all know and which alone may answer', async () => {
      const { self } = master.client.status;
      await until(() => cluster.alive.every(({ client }) => client.status.master === self), 'all know the master');
      await connected(cluster);
      assert.deepEqual(cluster.answering, [master]);
      const [slave] = cluster.alive.filter((member) => member !== master);
      assert.equal(slave.client.mayAnswer(), false);
      assert.equal(slave.client.status.role, 'slave');
      await assert.rejects(slave.client.propose(bytes('x')), { code: 'NOT_MASTER', master: self });
      await until(() => slave.client.status.members.every(({ name }) => name !== ''), 'all have names');
    });

    await t.test('deliver messages to each other', async () => {
      const [slave] = cluster.alive.filter((member) => member !== master);
      const heard: string[] = [];
      master.client.onMessage((from, message) => heard.push(`${from} ${Buffer.from(message)}`));
      const { self } = slave.client.status;
      await connected(cluster);
      slave.client.send(master.log.identity.member, bytes('a request'));
      await until(() => heard.length > 0, 'the message arrives');
      assert.deepEqual(heard, [`${self} a request`]);
    });

    await t.test('remove a dead member on request, and no other', async () => {
      const [slave, other] = cluster.alive.filter((member) => member !== master);
      const dead = slave.log.identity.member;
      await connected(cluster);
      await assert.rejects(master.client.removeMember(dead), { code: 'MEMBER_ALIVE' });
      await assert.rejects(master.client.removeMember('nobody'), { code: 'NO_MEMBER' });
      await assert.rejects(other.client.removeMember(dead), { code: 'NOT_MASTER' });
      await slave.close();
      await until(() => master.client.status.members.some(({ id, alive }) => id === dead && !alive), 'it is dead');
      await master.client.removeMember(dead);
      await until(
        () => [master, other].every(({ client }) => client.status.members.every(({ id }) => id !== dead)),
        'all know that it was removed',
      );
    });
  });

  it('replace a dead master immediately and lose no acknowledged entry', async (t) => {
    const cluster = clusterOf(t);
    const first = await cluster.form();
    await connected(cluster);
    const events: ClusterEvent[] = [];
    for (const { client } of cluster.alive) if (client !== first.client) client.onEvent((event) => events.push(event));
    const acknowledged: string[] = [];
    const { term } = first.client.status;
    // Its lease stays alive, so that only the proof of its death can make room for another master, and only its lock lets it start again.
    const [node] = etcd.nodes;
    const lease = await leaseOf(node, first);
    const renewals = setInterval(() => void node.call('lease/keepalive', { ID: lease }), 200);
    t.after(() => clearInterval(renewals));
    await Promise.all(
      Array.from({ length: 600 }, async (_, i) => {
        await pause(i % 100);
        const index = await first.client.propose(bytes(`batch ${i}`)).catch((error: Error) => {
          if (first.alive) throw error;
        });
        if (index === undefined) return;
        acknowledged.push(`${index} batch ${i}`);
        if (acknowledged.length === 100) await first.crash();
      }),
    );
    const second = await cluster.master();
    assert.notEqual(second, first);
    await cluster.start(first.name);
    const index = await second.client.propose(bytes('after'));
    await cluster.applied(index);
    assert.equal(second.client.status.term, term + 1n);
    for (const { entries } of cluster.alive) {
      assert.deepEqual(
        acknowledged.filter((entry) => !entries.includes(entry)),
        [],
      );
      assert.equal(entries.at(-1), `${index} after`);
    }
    assert.ok(events.some(({ kind }) => kind === 'died'));
    assert.ok(events.some(({ kind, member }) => kind === 'master' && member?.name === second.name));
  });

  it('never have two instances that answer at the same time, however the master ends', async (t) => {
    const cluster = clusterOf(t);
    await cluster.form();
    let most = 0;
    const watch = setInterval(() => {
      most = Math.max(most, cluster.answering.length);
    }, 1);
    t.after(() => clearInterval(watch));
    for (const end of ['crash', 'close', 'step down'] as const) {
      await connected(cluster);
      const master = await cluster.master();
      await master.client.propose(bytes(end));
      const { term } = master.client.status;
      if (end === 'crash') await master.crash();
      else if (end === 'close') await master.close();
      else await master.client.transferMastership();
      const next = await cluster.master();
      assert.notEqual(next, master);
      if (end !== 'step down') await cluster.start(master.name);
      await cluster.applied(await next.client.propose(bytes(`after ${end}`)));
      assert.equal(next.client.status.term, term + 1n, `one election after ${end}`);
    }
    assert.equal(most, 1);
  });

  // `deposed-master.system.test.ts` checks the times, on a controlled clock.
  it('replace a master that is cut off from etcd when its lease ends, and can hand over before it returns', async (t) => {
    const [node] = etcd.nodes;
    await using proxy = await StallingProxy.start(Number(new URL(node.url).port));
    const cluster = clusterOf(t, {}, (name) => (name === 'a' ? [`http://127.0.0.1:${proxy.port}`] : etcd.urls));
    const a = await cluster.start('a');
    await cluster.master();
    const others = [await cluster.start('b'), await cluster.start('c')];
    await connected(cluster);
    const lease = await leaseOf(node, a);
    const { grantedTTL } = await node.ask<{ grantedTTL: string }>('lease/timetolive', { ID: lease });
    assert.equal(Number(grantedTTL), ELECTION_TIMEOUT_MS / 1_000 + 1);
    let most = 0;
    const watch = setInterval(() => {
      most = Math.max(most, cluster.answering.length);
    }, 1);
    t.after(() => clearInterval(watch));
    proxy.stall();
    await node.ask('lease/revoke', { ID: lease });
    const second = await waitFor('another master', () => others.find(({ client }) => client.status.role === 'master'));
    const third = others.find((member) => member !== second)!;
    await second.client.transferMastership();
    await until(() => third.client.mayAnswer(), 'the third one answers');
    proxy.resume();
    await cluster.applied(await third.client.propose(bytes('after')));
    assert.equal(most, 1);
    await cluster.close();
  });

  it('wait for a successor if the only one that etcd lists has lost its lease', async (t) => {
    const [node] = etcd.nodes;
    await using proxy = await StallingProxy.start(Number(new URL(node.url).port));
    const cluster = clusterOf(t, {}, (name) => (name === 'a' ? [`http://127.0.0.1:${proxy.port}`] : etcd.urls));
    const a = await cluster.start('a');
    await cluster.master();
    const b = await cluster.start('b');
    await connected(cluster);
    const lease = await leaseOf(node, a);
    proxy.stall();
    await node.ask('lease/revoke', { ID: lease });
    await until(() => b.client.status.role === 'master', 'the other one is the master');
    const handover = b.client.transferMastership();
    proxy.resume();
    await handover;
    await until(() => a.client.mayAnswer(), 'the first one answers with a new lease');
    await cluster.close();
  });

  it('bring new and late members up to date with a snapshot, and keep etcd small', async (t) => {
    const cluster = clusterOf(t, { keepLogBytes: 200_000 });
    const master = await cluster.form();
    const propose = (size: number) =>
      Promise.all(Array.from({ length: 100 }, (_, i) => master.client.propose(bytes(`${i} ${'x'.repeat(size)}`))));
    const late = cluster.alive.find((member) => member !== master)!;
    await late.close();
    const name = `/swarmkeeper/1/${master.client.status.cluster}/watched/log/`;
    const range = { key: Buffer.from(name).toString('base64'), range_end: Buffer.from(`${name}~`).toString('base64') };
    const logBytes = async () => {
      const reply = await etcd.nodes[0].call<{ kvs: { value: string }[] }>('kv/range', range);
      // Etcd refuses to return more than 4 MiB.
      return reply?.kvs.reduce((sum, { value }) => sum + value.length, 0) ?? Number.POSITIVE_INFINITY;
    };
    for (let written = 0; written < 3_000_000; written += 300_000) await propose(3_000);
    // Twice the size that is kept fits in. What arrives while a snapshot is made comes on top, so write more slowly now.
    const deadline = performance.now() + DEADLINE_MS;
    while ((await logBytes()) > 1_500_000) {
      assert.ok(performance.now() < deadline, 'the log in etcd does not shrink');
      await propose(300);
      await pause(100);
    }
    const newcomer = await cluster.start('d');
    const again = await cluster.start(late.name);
    for (const index of await propose(1)) await cluster.applied(index);
    assert.ok(newcomer.restored > 0, 'the new member was restored');
    assert.ok(again.restored > 0, 'the late member was restored');
    assert.deepEqual(newcomer.entries, master.entries);
    assert.deepEqual(again.entries, master.entries);
  });

  it('catch up if etcd has compacted the changes that they still had to receive', async (t) => {
    const [node] = etcd.nodes;
    await using proxy = await StallingProxy.start(Number(new URL(node.url).port));
    const cluster = new TestCluster(
      t,
      { expect: 2, cluster: `cluster-${count++}`, electionTimeoutMs: ELECTION_TIMEOUT_MS },
      (each) => {
        const urls = each.name === 'b' ? [`http://127.0.0.1:${proxy.port}`] : etcd.urls;
        return startEtcdLog({ ...each, etcd: { urls }, logging: { ...each.logging!, level: 'debug' } });
      },
    );
    const a = await cluster.start('a');
    await until(() => a.client.mayAnswer(), 'the first one is the master');
    const b = await cluster.start('b');
    proxy.stall();
    // Instances ignore keys that they do not know.
    const unknown = Buffer.from(`/swarmkeeper/1/${a.client.status.cluster}/watched/unknown`).toString('base64');
    // The buffers on the way must be full, so that etcd itself has to keep the changes for this watch.
    for (let lagging = 0; lagging === 0; lagging = await laggingWatches(node.url)) {
      await Promise.all(Array.from({ length: 50 }, () => node.ask('kv/put', { key: unknown, value: 'YQ==' })));
      const index = await a.client.propose(new Uint8Array(500_000).fill(65));
      await until(() => a.position >= index, 'the master itself has received everything');
    }
    const last = await a.client.propose(bytes('last'));
    const { header } = await node.ask<{ header: { revision: string } }>('kv/range', { key: 'YQ==' });
    await node.ask('kv/compaction', { revision: header.revision });
    proxy.resume();
    await until(
      () => b.position >= last,
      () => `the other has all entries: ${b.warnings}`,
    );
    assert.equal(b.entries.length, a.entries.length);
    assert.match(b.warnings, /the watch of etcd has/, 'it had to read the log again');
  });

  it('find each other through etcd where multicast does not reach', async (t) => {
    const cluster = clusterOf(t);
    for (const name of ['a', 'b', 'c']) await cluster.start(name, { network: loopbackNetwork() });
    await connected(cluster);
  });

  it('raise the feature level once all members support it, and refuse older programs from then on', async (t) => {
    const cluster = clusterOf(t);
    const level = (member: TestMember) => member.client.status.featureLevel;
    const b = await cluster.start('b', { featureLevel: 2 });
    const a = await cluster.start('a', { featureLevel: 3 });
    await until(() => level(a) === 2 && level(b) === 2, 'the cluster has the highest level that both support');
    await assert.rejects(cluster.start('c', { featureLevel: 1 }), { code: 'NEWER_VERSION', message: /upgrade/ });
    await b.close();
    await cluster.start('b', { featureLevel: 3 });
    await until(() => level(a) === 3, 'the level rises after the upgrade');
  });

  it('leave a cluster of another name in the same etcd alone', async (t) => {
    const [one, two] = [clusterOf(t, { expect: 1 }), clusterOf(t, { expect: 1 })];
    const [a, b] = [await one.form(), await two.form()];
    const index = await a.client.propose(bytes('only here'));
    await b.client.propose(bytes('only there'));
    await one.applied(index);
    assert.deepEqual(a.entries, [`${index} only here`]);
    assert.equal(b.entries.length, 1);
    assert.equal(a.client.status.members.length, 1);
  });

  it('refuse a data folder of another engine, of another etcd, and one that is in use', async (t) => {
    const cluster = clusterOf(t, { expect: 1 });
    const { options } = cluster;
    const common = { cluster: options.cluster!, name: 'x', clientPort: 0, expect: 1 };
    const member = await cluster.start('a');
    await assert.rejects(cluster.start('b', { folder: cluster.folderOf('a') }), { code: 'IN_USE' });
    await (await cluster.master()).client.propose(bytes('x'));
    await member.close();
    await assert.rejects(startRaftLog({ ...common, folder: cluster.folderOf('a'), network: loopbackNetwork() }), {
      code: 'FOREIGN_FILE',
      message: /keeps its log in etcd; start it with --engine etcd/,
    });
    LogStore.open(cluster.folderOf('raft'), options.cluster!).close();
    await assert.rejects(cluster.start('raft'), { code: 'FOREIGN_FILE', message: /start it with --engine raft/ });

    const other = await EtcdNodes.start();
    t.after(() => other.close());
    const elsewhere = { ...common, folder: cluster.folderOf('a'), etcd: { urls: other.urls } };
    await assert.rejects(startEtcdLog({ ...elsewhere, network: loopbackNetwork() }), {
      code: 'FOREIGN_FILE',
      message: /etcd has no data of the cluster/,
    });
  });

  it('refuse any copy of a data folder that is in use, and accept an older one afterwards', async (t) => {
    const cluster = clusterOf(t, { expect: 1 });
    const master = await cluster.form();
    await (await cluster.start('b')).close();
    cpSync(cluster.folderOf('b'), cluster.folderOf('older'), { recursive: true });
    const b = await cluster.start('b');
    await Promise.all([master, b].map((member) => leaseOf(etcd.nodes[0], member)));
    for (const name of ['a', 'b']) copyInUse(cluster.folderOf(name), cluster.folderOf(`like ${name}`));
    const { term } = master.client.status;
    const refusal = { code: 'IN_USE', message: /with a copy of this data folder/ };
    await Promise.all(['older', 'like a', 'like b'].map((name) => assert.rejects(cluster.start(name), refusal, name)));
    await cluster.applied(await master.client.propose(bytes('undisturbed')));
    assert.deepEqual([master.failure, b.failure, master.client.status.term], [undefined, undefined, term]);

    await b.close();
    const again = await cluster.start('older');
    await connected(cluster);
    // Nobody hands over to it if the others take it for the run that has ended.
    await master.client.transferMastership();
    assert.equal(await cluster.master(), again);
  });

  it('start with a copy of the data folder of an instance that crashed, when its lease has ended', async (t) => {
    const cluster = clusterOf(t, { expect: 1 });
    const first = await cluster.start('a', { electionTimeoutMs: 2_000 });
    await cluster.master();
    await leaseOf(etcd.nodes[0], first);
    await first.crash();
    cpSync(cluster.folderOf('a'), cluster.folderOf('copy'), { recursive: true });
    const copy = await cluster.start('copy');
    assert.equal(await cluster.master(), copy);
    assert.equal(copy.log.identity.member, first.log.identity.member);
  });

  it('stop with a reason if etcd returns to an earlier state', async (t) => {
    const nodes = await EtcdNodes.start();
    t.after(() => nodes.close());
    const [node] = nodes.nodes;
    const cluster = clusterOf(t, { expect: 2 }, () => nodes.urls);
    const master = await cluster.form();
    await cluster.applied(await master.client.propose(bytes('before')));
    const backup = `${node.folder}-backup`;
    await node.kill();
    cpSync(node.folder, backup, { recursive: true });
    node.start();
    await node.ready();
    await cluster.applied(await master.client.propose(bytes('after')));
    await node.kill();
    rmSync(node.folder, { recursive: true });
    cpSync(backup, node.folder, { recursive: true });
    node.start();
    await until(
      () => cluster.alive.every(({ failure }) => failure !== undefined),
      () => `all have stopped: ${cluster.describe()}`,
    );
    for (const { failure } of cluster.alive) assert.match(failure!.message, /etcd has returned to an earlier state/);
  });

  it('report damaged data when they start', async (t) => {
    const cluster = clusterOf(t, { expect: 1 });
    const { client } = await cluster.form();
    const key = Buffer.from(`/swarmkeeper/1/${client.status.cluster}/head`).toString('base64');
    await etcd.nodes[0].ask('kv/put', { key, value: 'YQ==' });
    await assert.rejects(cluster.start('b'), { code: 'LOG_FAILED', message: /in etcd is damaged/ });
  });

  it('resume after a crash where the tables are, and get everything again after the loss of the folder', async (t) => {
    const cluster = clusterOf(t, { expect: 1 });
    const first = await cluster.form();
    const indexes: bigint[] = [];
    for (let i = 0; i < 20; i++) indexes.push(await first.client.propose(bytes(`batch ${i}`)));
    await first.crash();
    const again = await cluster.start('a');
    const tables = record(await LogClient.connect(again.log.connect()), indexes[14]);
    await tables.until(indexes[19]);
    assert.equal(tables.entries.length, 5);
    await again.close();
    writeFileSync(join(cluster.folderOf('a'), 'unrelated'), '');
    const fresh = await cluster.start('b');
    await cluster.applied(indexes[19]);
    assert.equal(fresh.entries.length, 20);
  });
});

/** Copies the folder of a running instance, which may rename a temporary file between the listing and the copy. */
function copyInUse(folder: string, to: string): void {
  cpSync(folder, to, { recursive: true, filter: (path) => !path.endsWith('.part') });
}

/** Waits until this run of a member is registered in etcd. @returns the lease on which its mastership depends */
async function leaseOf(node: EtcdNode, { log }: TestMember): Promise<string> {
  const { cluster, member, bootCount } = log.identity;
  const key = Buffer.from(`/swarmkeeper/1/${cluster}/watched/state/members/${member}`).toString('base64');
  return await waitFor('the registration', async () => {
    const { kvs = [] } = await node.ask<{ kvs?: { value: string }[] }>('kv/range', { key });
    const { boot, lease } = kvs.length > 0 ? JSON.parse(Buffer.from(kvs[0].value, 'base64').toString()) : {};
    return boot === bootCount && lease;
  });
}

/** Waits until every living member knows that all others are alive. */
async function connected(cluster: TestCluster): Promise<void> {
  const seesAll = ({ client }: TestMember) =>
    client.status.members.filter(({ alive }) => alive).length === cluster.alive.length;
  await until(
    () => cluster.alive.every(seesAll),
    () => `all are connected: ${cluster.describe()}`,
  );
}

/** Returns how many watches lag behind because their clients do not read. */
async function laggingWatches(node: string): Promise<number> {
  const metrics = await (await fetch(new URL('/metrics', node))).text();
  return Number(/^etcd_debugging_mvcc_slow_watcher_total (\d+)$/m.exec(metrics)![1]);
}
