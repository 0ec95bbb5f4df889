import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { type FSWatcher, mkdirSync, renameSync, symlinkSync, unlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { tableOf } from '../../bittorrent/files/table-builder.ts';
import { Bitfield } from '../../peer/base/bitfield.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { TestClock } from '../../runtime/testing/test-clock.ts';
import type { WatchFolder } from './change-events.ts';
import { FollowedFiles, MAX_NAMED, POLL_MS, SCAN_MS_PER_FILE, SETTLE_MS } from './followed-files.ts';

const MANY = Array.from({ length: 4_000 }, (_, index) => `top/many/${index}`);
const PATHS = ['top/a', 'top/sub/b', 'top/sub/deep/c', 'top/z', ...MANY];
const SCAN_MS = PATHS.length * SCAN_MS_PER_FILE;

/** Real folders after their first scan. They get only the events that the test sends. */
async function followed(t: TestContext, paths = PATHS, prepare = (_at: (path: string) => string) => {}) {
  const folder = temporaryFolder();
  const at = (path: string) => join(folder, path);
  const clock = new TestClock();
  const watches = new Set<{ folder: string; listener: Parameters<WatchFolder>[2] }>();
  const system = { watched: [] as string[], failure: undefined as string | undefined };
  const watchFolder: WatchFolder = (folder, _, listener) => {
    if (system.failure) throw Object.assign(new Error(system.failure), { code: system.failure });
    const watch = { folder, listener };
    watches.add(watch);
    system.watched.push(folder);
    return Object.assign(new EventEmitter(), { close: () => watches.delete(watch) }) as unknown as FSWatcher;
  };
  /** What the content was asked to verify. `edits` become known at the next full scan. */
  const verified: (string[] | 'all')[] = [];
  const edits: number[] = [];
  const versionWith = (list: string[]) => {
    for (const parent of new Set(list.map(dirname))) mkdirSync(at(parent), { recursive: true });
    const files = tableOf(
      list[0].split('/')[0],
      list.map((path) => ({ path: path.split('/').slice(1), length: 1 })),
    );
    const userModified: { index: number; isMissing: boolean; isNew: boolean }[] = [];
    const download = { info: { files }, unwanted: new Bitfield(files.length), userModified };
    const verify = async (indexes?: readonly number[]) => {
      verified.push(indexes?.map((index) => list[index]).sort() ?? 'all');
      if (!indexes) download.userModified = edits.map((index) => ({ index, isMissing: false, isNew: true }));
    };
    return { folder, download, verify };
  };
  prepare(at);
  const present = { content: versionWith(paths) };
  const files = new FollowedFiles(clock, () => {}, watchFolder);
  /** Lets the time pass, and returns what was verified meanwhile. */
  const pass = async (ms: number) => {
    const endMs = clock.now() + ms;
    while (files.dueAtMs <= endMs) {
      await clock.advance(Math.max(0, files.dueAtMs - clock.now()));
      await files.check(present.content, t.signal);
    }
    await clock.advance(endMs - clock.now());
    return verified.splice(0);
  };
  const sendEvent = (path: string) => {
    for (const each of [...watches]) if (each.folder === dirname(at(path))) each.listener('rename', basename(path));
  };
  assert.deepEqual(await pass(0), ['all']);
  system.watched.length = 0;
  return { at, files, present, versionWith, pass, sendEvent, watches, system, edits };
}

test('checks no file while nothing happens, except in a rare full scan', async (t) => {
  const { pass } = await followed(t);
  assert.deepEqual(await pass(SCAN_MS - 1), []);
  assert.deepEqual(await pass(1), ['all']);
});

test('soon checks the published files that events name, and no others', async (t) => {
  const { pass, sendEvent, files, present } = await followed(t);
  for (const path of ['top/z', 'top/sub/deep/c', 'top/z', 'top/sub/own', 'neighbour']) sendEvent(path);
  assert.equal(files.covers(present.content), false);
  assert.deepEqual(await pass(SETTLE_MS), [['top/sub/deep/c', 'top/z']]);
  assert.equal(files.covers(present.content), true);
});

test('a new version needs checks only of named files and new folders, whenever their events came', async (t) => {
  const { at, pass, sendEvent, files, present, versionWith, system, watches } = await followed(t);
  // The switch also sets the times of folders.
  for (const path of ['top/a', 'top/new', 'top/sub', 'top']) sendEvent(path);
  present.content = versionWith(['top/new/d', ...PATHS.filter((path) => !path.includes('deep'))]);
  assert.equal(files.covers(present.content), false);
  assert.deepEqual(await pass(SETTLE_MS), [['top/a', 'top/new/d']]);
  assert.deepEqual(system.watched.sort(), ['top', 'top/new', 'top/sub'].map(at));
  const all = ['', 'top', 'top/many', 'top/new', 'top/sub'].map(at);
  assert.deepEqual(Array.from(watches, ({ folder }) => folder).sort(), all);
});

test('checks all files below a folder that was replaced, and watches the new ones', async (t) => {
  const { at, pass, sendEvent, system } = await followed(t);
  renameSync(at('top/sub'), at('away'));
  mkdirSync(at('top/sub/deep'), { recursive: true });
  sendEvent('top/sub');
  assert.deepEqual(await pass(SETTLE_MS), [['top/sub/b', 'top/sub/deep/c']]);
  assert.deepEqual(system.watched, ['top/sub', 'top/sub/deep'].map(at));
});

test('notices without an event that the top is another folder', async (t) => {
  const { at, pass } = await followed(t, PATHS, (at) => {
    mkdirSync(at('first'));
    symlinkSync('first', at('top'));
  });
  mkdirSync(at('second'));
  unlinkSync(at('top'));
  symlinkSync('second', at('top'));
  assert.deepEqual(await pass(POLL_MS), [PATHS.toSorted()]);
});

test('watches a single file through the folder around it', async (t) => {
  const { pass, sendEvent } = await followed(t, ['notes']);
  sendEvent('neighbour');
  assert.deepEqual(await pass(SETTLE_MS), []);
  sendEvent('notes');
  assert.deepEqual(await pass(SETTLE_MS), [['notes']]);
});

test('neither watches nor checks unwanted files', async (t) => {
  const { at, pass, sendEvent, present, watches } = await followed(t);
  const unwanted = new Bitfield(PATHS.length);
  for (const path of ['top/a', 'top/sub/deep/c']) unwanted.add(PATHS.indexOf(path));
  present.content.download.unwanted = unwanted;
  sendEvent('top/a');
  assert.deepEqual(await pass(POLL_MS), []);
  assert.ok(!watches.values().some(({ folder }) => folder === at('top/sub/deep')));
});

for (const [name, count, pathOf] of [
  ['a flood of events, even for other files', 16_384, () => 'neighbour'],
  ['too many names', MAX_NAMED + 1, (index: number) => `top/own ${index}`],
] as const) {
  test(`scans everything after ${name}`, async (t) => {
    const { pass, sendEvent, files } = await followed(t);
    for (let index = 0; index < count; index++) sendEvent(pathOf(index));
    assert.equal(files.areEventsReliable, false);
    assert.deepEqual([await pass(SETTLE_MS), files.areEventsReliable], [['all'], true]);
  });
}

test('polls while the system has no watches left', async (t) => {
  const { pass, files, present, versionWith, system } = await followed(t);
  system.failure = 'ENOSPC';
  present.content = versionWith([...PATHS, 'top/new/d']);
  assert.deepEqual(await pass(3 * POLL_MS), [['top/new/d'], 'all', 'all']);
  assert.equal(files.covers(present.content), false);
  system.failure = undefined;
  assert.deepEqual([await pass(3 * POLL_MS), files.covers(present.content)], [['all'], true]);
});

test('polls from a change without an event until the next event', async (t) => {
  const { pass, sendEvent, files, edits } = await followed(t);
  edits.push(0);
  assert.deepEqual([await pass(SCAN_MS + 2 * POLL_MS), files.areEventsReliable], [['all', 'all', 'all'], false]);
  sendEvent('top/a');
  assert.deepEqual([await pass(3 * POLL_MS), files.areEventsReliable], [['all'], true]);
});

test('does not hash an edited file again at each of its events', async (t) => {
  const { pass, sendEvent, present } = await followed(t);
  present.content.download.userModified = [{ index: 0, isMissing: false, isNew: true }];
  let checks = 0;
  for (let ms = 0; ms < 2 * POLL_MS; ms += SETTLE_MS) {
    sendEvent('top/a');
    checks += (await pass(SETTLE_MS)).length;
  }
  assert.equal(checks, 2);
});

test('ends its watches when it is closed, and scans everything when it continues', async (t) => {
  const { pass, files, watches } = await followed(t);
  files.close();
  assert.equal(watches.size, 0);
  assert.deepEqual(await pass(POLL_MS), ['all']);
});
