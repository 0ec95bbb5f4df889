import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { temporaryFolder } from '../../../../test/harness/start-swarmkeeper.ts';
import { formatInfoHash, parseInfoHash } from '../../../bittorrent/info-hash.ts';
import { Queue } from '../../../runtime/queue.ts';
import { Random } from '../../../runtime/testing/random.ts';
import { scaled } from '../../../runtime/testing/variants.ts';
import type { AdmissionChange, ImportPlan } from '../../base/admission.ts';
import { parseInfoHashList } from '../../base/info-hash-list.ts';
import { ADMISSION_OPERATION_BYTES, BATCH_HEADER_BYTES, MAX_OPERATION_BYTES } from '../../base/log/operations.ts';
import { sortedSet } from '../../base/packed-hashes.ts';
import { loadState } from '../../db-manager/loading/load-state.ts';
import { TrackerDatabase } from '../../db-manager/tables/database.ts';
import type { IndexedBatch } from '../../db-manager/tables/visit-operations.ts';
import type { TrackerState } from '../../state/tracker-state.ts';
import { TestCluster, type TestInstance } from '../../testing/test-cluster.ts';
import { NO_SHORTAGES } from '../table-room.ts';
import { AdmissionChanges } from './admission-changes.ts';

const SHA1S = Array.from({ length: 16 }, (_, number) => number.toString(16).repeat(40));
const NETWORKS = ['192.0.2.0/24', '2001:db8::/32'];
/** Three operations fill a part. */
const PART_BYTES = BATCH_HEADER_BYTES + MAX_OPERATION_BYTES + 2 * ADMISSION_OPERATION_BYTES;

type Model = { mode: string; allow: string[]; deny: string[]; networks: string[] };
type Wish = AdmissionChange | (ImportPlan & { sha1s: string[] });

function modelOf({ admission, blockedNetworks }: TrackerState): Model {
  const [allow, deny] = [admission.allow, admission.deny].map((list) =>
    SHA1S.filter((sha1) => list.find(new Int32Array(parseInfoHash(sha1).buffer), 0) >= 0),
  );
  return { mode: admission.modeName, allow, deny, networks: [...blockedNetworks.all].sort() };
}

function modelAfter(model: Model, wish: Wish): Model {
  if ('mode' in wish) return { ...model, mode: wish.mode };
  if ('blockNetworks' in wish)
    return { ...model, networks: [...new Set([...model.networks, ...wish.blockNetworks])].sort() };
  if ('unblockNetworks' in wish)
    return { ...model, networks: model.networks.filter((each) => !wish.unblockNetworks.includes(each)) };
  const { list } = wish;
  const { add = [], remove = [] } =
    'action' in wish ? { [wish.action === 'remove' ? 'remove' : 'add']: wish.sha1s } : wish;
  const kept = 'action' in wish && wish.action === 'replace' ? [] : model[list];
  const listed = SHA1S.filter((sha1) => (kept.includes(sha1) || add.includes(sha1)) && !remove.includes(sha1));
  const setsMode =
    ('setsMode' in wish && wish.setsMode) || (list === 'deny' && model.mode === 'open' && add.length > 0);
  return { ...model, [list]: listed, mode: setsMode ? list : model.mode };
}

function anyWish(random: Random): Wish {
  const list = random.pick(['allow', 'deny'] as const);
  const some = (share: number) => SHA1S.filter(() => random.next() < share);
  const action = random.pick(['add', 'remove', 'replace', 'replace'] as const);
  const imported = { list, action, setsMode: random.next() < 0.2, sha1s: some(0.5) };
  return random.pick<Wish>([
    imported,
    imported,
    imported,
    { list, add: some(0.1), remove: some(0.1) },
    { mode: random.pick(['open', 'allow', 'deny'] as const) },
    random.pick([{ blockNetworks: [random.pick(NETWORKS)] }, { unblockNetworks: [random.pick(NETWORKS)] }]),
  ]);
}

function changesOf({ log, state, service }: TestInstance, shortages = NO_SHORTAGES): AdmissionChanges {
  const parts = { log, state, groups: service.groups, queue: new Queue() };
  return new AdmissionChanges({ ...parts, shortages, partBytes: PART_BYTES });
}

async function race(t: TestContext, seed: number): Promise<void> {
  await using folder = await temporaryFolder();
  const random = new Random(seed);
  const cluster = new TestCluster(t);
  const { instances } = cluster;
  const changes = new Map(instances.map((instance) => [instance, changesOf(instance)]));
  const [tables, copy] = ['tables', 'copy'].map((name) => TrackerDatabase.open(join(folder.path, name)));
  t.after(() => [tables, copy].map((db) => db.close()));
  const log: IndexedBatch[] = [];
  /** With each wish, whether the lists have fulfilled it at some moment since it was made. */
  const pending = new Map<Wish, boolean>();
  const outcomes: Promise<void>[] = [];
  let model = modelOf(instances[0].state);
  let imports = 0;

  const look = () => {
    const seen = modelOf(instances[0].state);
    const isExplained = [model, ...pending.keys().map((wish) => modelAfter(model, wish))];
    assert.ok(
      isExplained.some((each) => isDeepStrictEqual(each, seen)),
      `a part of a change: ${JSON.stringify(seen)}`,
    );
    model = seen;
    for (const wish of pending.keys()) if (isDeepStrictEqual(modelAfter(model, wish), model)) pending.set(wish, true);
    for (const { state } of instances) assert.equal(state.stateHash, instances[0].state.stateHash);
  };
  cluster.onCommit = (batch) => {
    look();
    log.push({ index: BigInt(log.length + 1), batch });
  };
  const wish = () => {
    const wanted = anyWish(random);
    const master = changes.get(cluster.master ?? instances[0])!;
    pending.set(wanted, false);
    look();
    const made =
      'action' in wanted
        ? master.import(wanted, parseInfoHashList(wanted.sha1s.join('\n')).infoHashes)
        : master.make(wanted);
    const acknowledged = () => {
      look();
      assert.ok(pending.get(wanted), `acknowledged without effect: ${JSON.stringify(wanted)}`);
      if ('action' in wanted) imports++;
    };
    const refused = (error: { code: string }) => assert.match(error.code, /NOT_MASTER|UNCERTAIN/);
    const outcome = made.then(acknowledged, refused).finally(() => {
      look();
      pending.delete(wanted);
    });
    outcomes.push(outcome);
  };
  /** Loads a slave from the tables, or from tables that a snapshot has replaced. Both lag behind the log. */
  const restart = () => {
    const { state } = random.pick(instances.filter((instance) => instance !== cluster.master));
    tables.applyBatches(log.slice(0, random.integer(Number(tables.appliedIndex), log.length)));
    const source = random.pick([tables, copy]);
    if (source === copy) copy.restore(tables.snapshot(join(folder.path, 'snapshot')), join(folder.path, 'snapshot'));
    state.reset();
    const loaded = loadState(source.path, state);
    for (const { index, batch } of log.slice(Number(loaded))) state.apply(index, batch);
  };

  for (let step = 0; step < 300; step++) {
    const lot = random.next();
    if (lot < 0.2) wish();
    else if (lot < 0.27) cluster.elect(random.pick([...instances, undefined]), random.integer(0, 1));
    else if (lot < 0.32) restart();
    else if (lot < 0.4) for (const each of changes.values()) each.turn();
    else cluster.commit();
    look();
    await cluster.pass();
  }
  cluster.elect(undefined);
  cluster.elect(instances[0]);
  await cluster.settle();
  changes.get(instances[0])!.turn();
  await cluster.settle();
  await Promise.all(outcomes);
  assert.ok(imports > 0, 'no import succeeded');
  tables.applyBatches(log);
  const { state } = instances[1];
  state.reset();
  loadState(tables.path, state);
  assert.deepEqual(modelOf(state), model);
  assert.equal(state.draft.open, undefined, 'a new master drops an unfinished import');
}

for (let seed = 1; seed <= scaled({ usual: 8, soak: 300 }); seed++) {
  test(`racing changes take effect whole or not at all, through failovers and restarts (seed ${seed})`, (t) =>
    race(t, seed));
}

test('the last part of an import is ignored if another master has written in between', async (t) => {
  const cluster = new TestCluster(t);
  const [one, two] = cluster.instances;
  const [first, second] = [SHA1S.slice(0, 4), SHA1S.slice(4, 8)].map((sha1s) => parseInfoHashList(sha1s.join('\n')));
  const importing = changesOf(one).import({ list: 'allow', action: 'add' }, first.infoHashes);
  await cluster.pass();
  cluster.commit();
  await cluster.pass();
  // The log thread of the first master has not told it yet that it lost its term and won another.
  two.log.setMaster('two');
  two.log.decide = () => new Promise(() => {});
  void changesOf(two).import({ list: 'allow', action: 'add' }, second.infoHashes);
  await cluster.pass();
  one.state.apply(2n, two.log.proposed[0]);
  cluster.commit();
  await assert.rejects(importing, { code: 'UNCERTAIN' });
  assert.deepEqual(modelOf(one.state).allow, []);
});

test('blocking a network removes its peers, also one whose announce is in flight, and refuses it from then on', async (t) => {
  const cluster = new TestCluster(t);
  const [master] = cluster.instances;
  const infoHash = parseInfoHash(SHA1S[1]);
  master.socket.arrive(cluster.announce(1));
  await cluster.settle();
  const blocking = changesOf(master).make({ blockNetworks: ['127.0.0.0/29'] });
  await cluster.pass();
  // Two batches are in flight at most, so the third announce waits until the block is applied.
  for (const port of [2, 3, 4]) {
    master.socket.arrive(cluster.announce(port, { infoHash, port }));
    await cluster.pass(30);
  }
  await cluster.settle();
  await blocking;
  for (const { state } of cluster.instances) assert.equal(state.table.peers, 0);
  for (const port of [0, 1]) {
    master.socket.arrive(cluster.announce(9, { port }));
    assert.deepEqual(master.replies.at(-1), {
      action: 'error',
      transactionId: 9,
      message: 'this tracker blocks your network',
    });
  }
  assert.equal(formatInfoHash(master.state.table.swarms.bytes, 64), SHA1S[1], 'the late announces were listed first');
});

test('the next master removes the blocked peers that the last one has left', async (t) => {
  const cluster = new TestCluster(t);
  const [one, two] = cluster.instances;
  one.socket.arrive(cluster.announce(1));
  await cluster.settle();
  const blocking = assert.rejects(changesOf(one).make({ blockNetworks: ['127.0.0.7/32'] }), { code: 'UNCERTAIN' });
  await cluster.pass();
  cluster.elect(two, 1);
  await blocking;
  assert.equal(two.state.table.peers, 1);
  two.service.turn();
  await cluster.settle();
  assert.equal(two.state.table.peers, 0);
});

test('an import that would exceed the memory limit changes nothing', async (t) => {
  const [master] = new TestCluster(t).instances;
  const hashes = sortedSet(new Uint8Array(new Random(1).bytes(20 * 50_000)));
  const changes = changesOf(master, { ...NO_SHORTAGES, spareBytes: () => 1 << 20 });
  await assert.rejects(changes.import({ list: 'allow', action: 'add' }, hashes), /needs .* of memory/);
  assert.deepEqual(master.log.proposed, []);
});
