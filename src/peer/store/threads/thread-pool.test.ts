import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { afterEach, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { PieceHashing } from './piece-hashing.ts';
import type { WorkKind } from './pool-thread.ts';
import { endIdleThreads, IDLE_AFTER_TORRENT_MS, IDLE_MS, keepTorrentThread, lease, withLease } from './thread-pool.ts';

const threadFor = (kind: WorkKind) => withLease(kind, async ({ thread }) => thread);

afterEach(() => endIdleThreads());

test('work spreads over as many threads as it may, and other work never shares them', () => {
  const leases = Array.from({ length: 7 }, () => lease('pieces', { leases: 2, threads: 2 }));
  leases.push(lease('torrents'));
  const threads = [...new Set(leases.map(({ thread }) => thread))];
  const numbers = leases.map(({ thread }) => threads.indexOf(thread));
  assert.deepEqual(numbers, [0, 0, 1, 1, 0, 1, 0, 2]);
  for (const { release } of leases) release();
});

test('an idle thread takes other work', async () => {
  const first = await withLease('torrents', async ({ thread, call }) => {
    await assert.rejects(call('hash', undefined as never, undefined as never));
    return thread;
  });
  await withLease('pieces', async ({ thread, call }) => {
    assert.equal(thread, first);
    assert.deepEqual(await call('verify', [{ bytes: new Uint8Array(1), hash: new Uint8Array(20) }]), [false]);
  });
});

test('idle threads end, soon after a torrent unless more are expected, and leased ones stay', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const outlasts = async (kind: WorkKind, ms: number) => {
    const thread = await threadFor(kind);
    t.mock.timers.tick(ms);
    return thread === (await threadFor(kind));
  };
  assert.equal(await outlasts('torrents', IDLE_AFTER_TORRENT_MS), false);
  const [letGo, held] = [keepTorrentThread(), lease('stage')];
  assert.deepEqual([await outlasts('torrents', IDLE_MS - 1), await outlasts('torrents', IDLE_MS)], [true, false]);
  assert.equal(await outlasts('stage', IDLE_MS), true);
  letGo();
  held.release();
  assert.equal(await outlasts('stage', IDLE_MS), false);
});

test('only a thread with work keeps the process alive', () => {
  const pool = JSON.stringify(new URL('./thread-pool.ts', import.meta.url));
  const program = `const { withLease } = await import(${pool});
    for (const _ of [1, 2]) console.log(await withLease('pieces', ({ call }) => call('verify', [{ bytes: 1, hash: Buffer.of() }])).then(String));`;
  const options = { encoding: 'utf8', timeout: IDLE_MS / 2 } as const;
  assert.match(execFileSync(process.execPath, ['--input-type=module', '-e', program], options), /false.*\n.*false/);
});

test('threads can end at any moment while they start', async () => {
  for (let ms = 0; ms < 150; ms += 5) {
    await threadFor('pieces');
    await sleep(ms);
    await endIdleThreads();
  }
});

test('a store that has ended rejects pieces', async () => {
  const hashing = new PieceHashing();
  await hashing.end();
  const calls = [hashing.verify(new Uint8Array(1), new Uint8Array(20)), hashing.check('0'.repeat(40), 0)];
  await Promise.all(calls.map((each) => assert.rejects(each, { code: 'STORE_CLOSED' })));
});
