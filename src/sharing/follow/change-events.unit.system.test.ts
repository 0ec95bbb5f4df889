import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { type FSWatcher, realpathSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { TestClock } from '../../runtime/testing/test-clock.ts';
import { ChangeEvents, EVERYTHING, type WatchedTree, type WatchFolder } from './change-events.ts';

/** Gets only the events that the test sends, and at most `system.limit` watches. */
function listening(clock: TestClock) {
  const watches = new Map<string, Parameters<WatchFolder>[2]>();
  const system = { limit: Number.POSITIVE_INFINITY, calls: 0 };
  const reported: (string | undefined)[] = [];
  const watchFolder: WatchFolder = (folder, _, listener) => {
    system.calls++;
    if (watches.size >= system.limit) throw Object.assign(new Error('no watches left'), { code: 'ENOSPC' });
    watches.set(folder, listener);
    return Object.assign(new EventEmitter(), { close: () => watches.delete(folder) }) as unknown as FSWatcher;
  };
  return { events: new ChangeEvents((path) => reported.push(path), clock, watchFolder), watches, system, reported };
}

function treeOf(folders: number, top = temporaryFolder()): WatchedTree {
  return { top, folders: new Set([EVERYTHING, ...Array.from({ length: folders }, (_, index) => String(index))]) };
}

for (const renew of ['cover', 'refresh'] as const) {
  test(`${renew} gives all watches back if they do not suffice, says so, and tries again much later`, async () => {
    const clock = new TestClock();
    const { events, watches, system } = listening(clock);
    const tree = treeOf(300);
    system.limit = 200;
    await events[renew](tree);
    assert.equal(watches.size, 0);
    assert.match(events.problem!.message, /max_user_watches/);
    system.calls = 0;
    system.limit = 400;
    await clock.advance(60_000);
    await events[renew](tree);
    assert.deepEqual([system.calls, events.problem?.code], [0, 'NO_EVENTS']);
    await clock.advance(60_000);
    await events[renew](tree);
    assert.deepEqual([watches.size, events.problem], [302, undefined]);
  });
}

test('every open tree is notified of an overflow that several others cause together', async () => {
  const clock = new TestClock();
  const tree = treeOf(0);
  const all = Array.from({ length: 4 }, () => listening(clock));
  const [quiet, closed, ...busy] = all;
  for (const { events } of all) await events.cover(tree);
  closed.events.close();
  for (const { watches } of busy) for (let count = 0; count < 8_192; count++) watches.get(tree.top)!('change', 'a');
  assert.deepEqual([quiet.reported, closed.reported], [[undefined], []]);
});

test('ending very many watches counts as an overflow for the other trees', async () => {
  const clock = new TestClock();
  const quiet = listening(clock);
  const large = listening(clock);
  await quiet.events.cover(treeOf(0));
  await large.events.cover(treeOf(10_000));
  large.events.close();
  assert.deepEqual([quiet.reported, large.reported], [[undefined], []]);
});

test('on Windows, a folder is watched by its long path', async (t) => {
  const long = realpathSync(temporaryFolder());
  const short = join(temporaryFolder(), 'RUNNER~1');
  symlinkSync(long, short);
  t.mock.property(process, 'platform', 'win32');
  const { events, watches, reported } = listening(new TestClock());
  await events.cover(treeOf(0, short));
  watches.get(long)!('change', 'a');
  assert.deepEqual([watches.has(short), reported], [false, ['a']]);
});
