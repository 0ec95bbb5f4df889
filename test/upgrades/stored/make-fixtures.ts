// Makes the fixtures with the old releases from the git history: node test/upgrades/stored/make-fixtures.ts [TEXT...]
// With TEXT, it makes only those whose names contain it.

import assert from 'node:assert/strict';
import { cpSync, globSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as pause } from 'node:timers/promises';
import { waitFor } from '../../../src/runtime/testing/wait-for.ts';
import { type EtcdNode, EtcdNodes } from '../../harness/etcd-nodes.ts';
import {
  runSwarmkeeper,
  type SwarmkeeperInstance,
  startSwarmkeeper,
  temporaryFolder,
} from '../../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../../harness/tracker-api.ts';
import { ROOT } from '../../tiers.ts';
import { programOf, releaseOf } from '../releases.ts';
import { type Expected, FIXTURES, type Fixture, hasBackup, nameOf, networkOf, pack } from './fixture.ts';
import { privateStory } from './private-story.ts';
import { DOWNLOAD_COUNTS, publicStory } from './public-story.ts';
import type { Story } from './story.ts';
import { readView, textOf } from './view.ts';

/**
 * Silent peers expire after two intervals. The last steps, which renew no peer, must take less. A private tracker stores when each
 * client expires, so the test that opens the fixture must take less too.
 */
const INTERVAL_SECONDS = { public: 4, private: 22 };
/** The folders may remember these ports. No test listens on them. */
const FIRST_MEMBER_PORT = 6_941;
const MIB = 2 ** 20;

const texts = process.argv.slice(2);
for (const fixture of FIXTURES) {
  if (texts.length > 0 && !texts.some((text) => nameOf(fixture).includes(text))) continue;
  await make(fixture);
  console.log(`made ${nameOf(fixture)}`);
}

async function make(fixture: Fixture): Promise<void> {
  const { level, kind, engine } = fixture;
  const program = await programOf(releaseOf(fixture.release));
  await using stack = new AsyncDisposableStack();
  const work = stack.use(await temporaryFolder()).path;
  const out = join(work, 'out');
  const etcd = engine === 'etcd' ? stack.adopt(await EtcdNodes.start(), (nodes) => nodes.close()) : undefined;
  const count = etcd ? 2 : 3;
  const network = networkOf(fixture);
  writeFileSync(join(work, 'counts'), DOWNLOAD_COUNTS);
  const start = async (at: number) => {
    const args = ['--name', `instance-${at}`, '--member-port', String(FIRST_MEMBER_PORT + at)];
    args.push('--interval', String(INTERVAL_SECONDS[kind]));
    args.push(...(etcd ? ['--engine', 'etcd', '--etcd', etcd.urls[0]] : ['--expect', String(count)]));
    if (etcd || at > 0) args.push('--keep-log', '1');
    if (level >= 3) args.push('--election-timeout', '2000');
    if (level >= 3 && kind === 'public' && at === 1) args.push('--opentracker-state', join(work, 'counts'));
    return stack.use(await startSwarmkeeper({ program, network, args, dataDir: join(out, String(at)) }));
  };
  // A power cut takes the tables back to an earlier entry. So they are copied early, and put back after the kill.
  const earlyTables = (at: number) => join(work, `tables-${at}`);
  const keepTables = (at: number) => copyDatabase(instances[at], 'tracker.db', earlyTables(at));

  const instances = [await start(0)];
  if (!etcd) await keepTables(0);
  while (instances.length < count) instances.push(await start(instances.length));
  await waitFor('all members, at their feature level', async () => {
    const { master, members, featureLevel = 1 } = await clusterOf(instances[0]);
    return master !== null && members.length === count && featureLevel === level;
  });
  const story = (kind === 'public' ? publicStory : privateStory)(instances[0], level);

  await story.begin();
  if (etcd) await whileRenewing(story, storeSnapshots(instances[0], etcd.nodes[0]));
  // Below level 5, trimmed logs add 100 KB to a fixture. Only level 1 has another format: its membership has no level.
  else if (kind === 'public' && (level === 1 || level >= 5)) {
    await whileRenewing(story, trimLogs(instances, level, join(work, 'log')));
  }
  await whileRenewing(story, tablesWritten(instances));
  await keepTables(count - 2);
  await story.middle();
  await whileRenewing(story, tablesWritten(instances));
  await keepTables(count - 1);
  await story.end();
  await story.renew();

  const expected = await expectedOf(instances[0], fixture);
  story.check(expected.view);
  if (hasBackup(fixture)) {
    const args = ['backup', join(out, 'backup'), '--tracker', `127.0.0.1:${instances[0].clientPort}`];
    const { code, stderr } = await runSwarmkeeper(args, { program });
    assert.equal(code, 0, stderr);
  }
  for (const instance of instances) assert.deepEqual(await expectedOf(instance, fixture), expected);
  const { commitIndex } = await clusterOf(instances[0]);
  await Promise.all(instances.map((instance) => instance.stop('SIGKILL')));

  const applied = instances.map(({ dataDir }, at) => {
    for (const name of filesOf(dataDir, 'tracker.db')) rmSync(join(dataDir, name));
    cpSync(earlyTables(at), dataDir, { recursive: true });
    return appliedIndexIn(earlyTables(at));
  });
  assert.equal(new Set([...applied, commitIndex]).size, count + 1, 'each instance lacks another part of the log');
  if (etcd) await saveKeys(etcd.nodes[0], join(out, 'etcd'));
  // From 0.8.0 on, an instance remembers the commands that started the members.
  for (const path of globSync(`${out}/*/member-profiles.json`)) {
    const text = readFileSync(path, 'utf8');
    writeFileSync(path, text.replaceAll(program, '/usr/bin/swarmkeeper').replaceAll(work, '/srv/tracker'));
  }
  writeFileSync(join(out, 'expected.json'), JSON.stringify(expected, undefined, 2));
  pack(fixture, out, [work, ROOT, `${homedir()}/`, JSON.stringify(hostname())]);
}

/** The replies of old releases do not fit today's schemas. */
async function clusterOf(instance: SwarmkeeperInstance) {
  return JSON.parse(await textOf(instance, 'cluster'));
}

async function expectedOf(instance: SwarmkeeperInstance, fixture: Fixture): Promise<Expected> {
  const stateHash = await waitFor('the state hash of the last entry', async () => {
    const { members, self, commitIndex } = await clusterOf(instance);
    const own = members.find(({ id }: { id: string }) => id === self);
    return own.appliedIndex === commitIndex && own.stateHash;
  });
  const view = await readView(instance, fixture);
  if (fixture.kind === 'public') return { view, stateHash };
  return { view, stateHash, cursor: JSON.parse(await textOf(instance, 'totals')).cursor };
}

async function whileRenewing(story: Story, work: Promise<unknown>): Promise<void> {
  const done = work.then(() => true);
  while (!(await Promise.race([done, pause(1_000, false)]))) await story.renew();
}

/** Makes the log longer without changing the state. */
async function fillLog(instance: SwarmkeeperInstance, entries: number, bytes: number): Promise<void> {
  const api = new TrackerApi(instance);
  const operationBytes = 22;
  const absent = Array.from({ length: Math.ceil(bytes / entries / operationBytes) }, (_, at) => {
    const infoHash = Buffer.alloc(20, 0xff);
    infoHash.writeUint16BE(at);
    return infoHash;
  });
  for (let entry = 0; entry < entries; entry += 2) {
    await api.addToList('deny', ...absent);
    await api.removeFromList('deny', ...absent);
  }
}

/** Makes all instances but the first drop the beginning of their logs, as in any cluster that has run for a while. */
async function trimLogs([first, ...others]: SwarmkeeperInstance[], level: number, scratch: string): Promise<void> {
  // Releases up to 0.7.0 keep 1,024 entries, and drop 256 at a time.
  await fillLog(first, level < 5 ? 1_400 : 200, 1.4 * MIB);
  for (const instance of others) {
    await waitFor('a trimmed log', async () => {
      await pause(1_000);
      await copyDatabase(instance, 'log.db', scratch);
      using db = new DatabaseSync(join(scratch, 'log.db'));
      return db.prepare('SELECT 1 FROM STATE WHERE base_index > 0').get();
    });
  }
}

/** After its second snapshot, the master deletes the beginning of the log. A new instance then needs a snapshot. */
async function storeSnapshots(instance: SwarmkeeperInstance, etcd: EtcdNode): Promise<void> {
  const firstRecord = async () => (await keysIn(etcd)).find(({ key }) => key.includes('/watched/log/'))!.key;
  const before = await firstRecord();
  await waitFor('the master to delete old records', async () => {
    await fillLog(instance, 16, MIB / 4);
    return (await firstRecord()) !== before;
  });
}

async function tablesWritten(instances: readonly SwarmkeeperInstance[]): Promise<void> {
  const { commitIndex } = await clusterOf(instances[0]);
  await waitFor('the tables', () => instances.every(({ dataDir }) => appliedIndexIn(dataDir) >= commitIndex));
}

function appliedIndexIn(folder: string): number {
  using db = new DatabaseSync(join(folder, 'tracker.db'), { readOnly: true });
  return Number(db.prepare('SELECT applied_index FROM META').get()!.applied_index);
}

/** Copies a database with its WAL, as a kill at this moment would leave them. */
async function copyDatabase({ process, pid, dataDir }: SwarmkeeperInstance, file: string, to: string): Promise<void> {
  rmSync(to, { recursive: true, force: true });
  process.kill('SIGSTOP');
  await waitFor('the instance to stop', () =>
    readdirSync(`/proc/${pid}/task`).every((id) => /\) T /.test(readFileSync(`/proc/${pid}/task/${id}/stat`, 'utf8'))),
  );
  for (const name of filesOf(dataDir, file)) cpSync(join(dataDir, name), join(to, name));
  process.kill('SIGCONT');
}

function filesOf(folder: string, database: string): string[] {
  return readdirSync(folder).filter((name) => name.startsWith(database));
}

async function keysIn(etcd: EtcdNode) {
  // From the key "\0" to the end "\0" means all keys.
  const all = { key: 'AA==', range_end: 'AA==' };
  const { kvs } = await etcd.ask<{ kvs: { key: string; value?: string; lease?: string }[] }>('kv/range', all);
  return kvs.map(({ key, value = '', lease }) => ({ key: atob(key), value: Buffer.from(value, 'base64'), lease }));
}

async function saveKeys(etcd: EtcdNode, folder: string): Promise<void> {
  const keys = await waitFor('the leases of the killed instances to end', async () => {
    const keys = await keysIn(etcd);
    return keys.every(({ lease }) => lease === undefined) ? keys : undefined;
  });
  for (const { key, value } of keys) {
    mkdirSync(dirname(join(folder, key)), { recursive: true });
    writeFileSync(join(folder, key), value);
  }
}
