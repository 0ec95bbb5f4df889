import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Scope } from '../../../runtime/scope.ts';
import { atOnce } from '../../../runtime/steps.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { TestClock } from '../../../runtime/testing/test-clock.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { PieceHashing } from '../hashing/piece-hashing.ts';
import { EarlierVersions } from '../reuse/earlier-versions.ts';
import { Recipes } from '../reuse/recipes.ts';
import { inProcessScope } from '../testing/in-process-machine.ts';
import { testContent } from '../testing/test-content.ts';
import {
  IDLE_AFTER_TORRENT_MS,
  IDLE_IN_SERIES_MS,
  IDLE_MS,
  keepTorrentThread,
  lease,
  poolOf,
  withLease,
} from './thread-pool.ts';

const threadFor = (scope: Scope, kind: string) => withLease(scope, kind, async ({ thread }) => thread);

test('work spreads over as many threads as it may, and other work never shares them', () => {
  const scope = inProcessScope();
  const leases = Array.from({ length: 7 }, () => lease(scope, 'pieces', { leases: 2, threads: () => 2 }));
  leases.push(lease(scope, 'torrents'));
  const threads = [...new Set(leases.map(({ thread }) => thread))];
  const numbers = leases.map(({ thread }) => threads.indexOf(thread));
  assert.deepEqual(numbers, [0, 0, 1, 1, 0, 1, 0, 2]);
  for (const { release } of leases) release();
});

test('an idle thread takes other work', async () => {
  const scope = inProcessScope();
  const first = await withLease(scope, 'torrents', async ({ thread, call }) => {
    await assert.rejects(call('hash', undefined as never, undefined as never));
    return thread;
  });
  await withLease(scope, 'pieces', async ({ thread, call }) => {
    assert.equal(thread, first);
    assert.deepEqual(await call('verify', [{ bytes: new Uint8Array(1), hash: new Uint8Array(20) }]), [false]);
  });
});

test('idle threads end, soon after a torrent unless more are expected, and leased ones stay', async () => {
  const clock = new TestClock();
  const scope = inProcessScope({ clock });
  const outlasts = async (kind: string, ms: number) => {
    const thread = await threadFor(scope, kind);
    clock.tick(ms);
    return thread === (await threadFor(scope, kind));
  };
  assert.equal(await outlasts('torrents', IDLE_AFTER_TORRENT_MS), false);
  const letGo = keepTorrentThread(scope);
  const held = lease(scope, 'earlier');
  assert.deepEqual([await outlasts('torrents', IDLE_MS - 1), await outlasts('torrents', IDLE_MS)], [true, false]);
  assert.equal(await outlasts('earlier', IDLE_MS), true);
  letGo();
  held.release();
  assert.equal(await outlasts('earlier', IDLE_MS), false);
});

test('a series of torrents with pauses starts two threads, and keeps none after its end', async () => {
  const clock = new TestClock();
  const scope = inProcessScope({ clock });
  const threads = new Set<unknown>();
  for (let count = 0; count < 20; count++) {
    threads.add(await threadFor(scope, 'torrents'));
    clock.tick(2 * IDLE_AFTER_TORRENT_MS);
  }
  assert.equal(threads.size, 2);
  clock.tick(IDLE_IN_SERIES_MS);
  assert.equal(threads.has(await threadFor(scope, 'torrents')), false);
});

test('only a thread with work keeps the process alive', () => {
  const pool = JSON.stringify(new URL('./thread-pool.ts', import.meta.url));
  const scopes = JSON.stringify(new URL('../../../runtime/scope.ts', import.meta.url));
  const program = `const { withLease } = await import(${pool});
    const scope = (await import(${scopes})).Scope.root();
    for (const _ of [1, 2]) console.log(await withLease(scope, 'pieces', ({ call }) => call('verify', [{ bytes: 1, hash: Buffer.of() }])).then(String));`;
  const options = { encoding: 'utf8', timeout: IDLE_MS / 2 } as const;
  assert.match(execFileSync(process.execPath, ['--input-type=module', '-e', program], options), /false.*\n.*false/);
});

test('threads can end at any moment while they start', async () => {
  const scope = Scope.root();
  for (let ms = 0; ms < 150; ms += 5) {
    await threadFor(scope, 'pieces');
    await sleep(ms);
    await poolOf(scope).endIdleThreads();
  }
});

test('a store that has ended rejects pieces', async () => {
  const scope = inProcessScope();
  const hashing = new PieceHashing(scope);
  await scope.close();
  const { info, piece } = testContent([{ path: [], length: 1 }], { pieceLength: 16_384 });
  const calls = [hashing.verify(info, [{ piece: 0, bytes: piece(0) }], 1), hashing.check('0'.repeat(40), 0)];
  await Promise.all(calls.map((each) => assert.rejects(each, { code: 'STORE_CLOSED' })));
});

test('a lease ends with its scope, once its calls are answered, and a closed scope gets none', async () => {
  const scope = inProcessScope();
  const { thread, call, release } = lease(scope, 'pieces');
  keepTorrentThread(scope);
  const answer = call('verify', []);
  void scope.close();
  assert.equal(thread.leases, 1);
  assert.deepEqual(await answer, []);
  assert.equal(thread.leases, 0);
  release();
  await assert.rejects(call('verify', []), { code: 'STORE_CLOSED' });
  assert.throws(() => lease(scope, 'pieces'), { code: 'STORE_CLOSED' });
  assert.equal(thread.leases, 0);
  assert.equal(poolOf(scope).keepers, 0);
});

for (const moment of ['before', 'during', 'after']) {
  test(`a download that closes ${moment} its search for earlier versions keeps no thread`, async () => {
    const { sha1, metainfo, info } = testContent([{ path: [], length: 100 }], { pieceLength: 16_384 });
    const root = inProcessScope();
    const scope = root.child();
    const load = async () => {
      if (moment === 'during') void scope.close();
      return { sha1, metainfo, folder: temporaryFolder() };
    };
    const earlier = new EarlierVersions({ scope, sha1s: [sha1], isSuccessor: false, load });
    if (moment === 'before') await scope.close();
    await earlier.search(info, undefined, atOnce(Recipes.from(info, new Bitfield(info.pieceCount), undefined)));
    await scope.close();
    await withLease(root, 'earlier', async ({ thread, call }) => {
      await call('forget', 0);
      assert.equal(thread.leases, 1);
    });
  });
}
