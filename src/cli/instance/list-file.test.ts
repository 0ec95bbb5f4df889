import assert from 'node:assert/strict';
import fs, { appendFileSync, closeSync, linkSync, openSync, renameSync, utimesSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MemoryTracker } from '../../../test/harness/memory-tracker.ts';
import { temporaryFolder } from '../../../test/harness/start-swarmkeeper.ts';
import { NotMasterError } from '../../cluster/replicated-log.ts';
import { loadNative } from '../../net/platform.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import type { AdmissionList } from '../../tracker/base/admission.ts';
import { ListFollower, QUIET_WAIT_MS, readFollowedList } from './list-file.ts';
import { ListFileWatch, LOOK_MS, SETTLE_MS } from './list-file-watch.ts';

const [A, B, C] = ['a', 'b', 'c'].map((digit) => digit.repeat(40));

const native = await loadNative(() => import('./list-file-writers.ts'));
const skip = native === undefined && 'needs the system calls of Linux';

interface Setting {
  readonly tracker?: MemoryTracker;
  readonly list?: AdmissionList;
  readonly seesWriters?: boolean;
  /** Runs before the file is first read, and between that and the follower's start. */
  beforeRead?(path: string): void;
  afterRead?(path: string): void;
}

async function trackerWith(list: AdmissionList, add: string[]): Promise<MemoryTracker> {
  const tracker = new MemoryTracker();
  await tracker.changeAdmission({ list, add });
  await tracker.changeAdmission({ mode: list });
  return tracker;
}

async function follow(t: TestContext, text: string, setting: Setting = {}) {
  const { tracker = new MemoryTracker(), list = 'allow', seesWriters = false } = setting;
  t.mock.timers.enable({ apis: ['setInterval'] });
  const folder = await temporaryFolder();
  const stop = new AbortController();
  t.after(async () => {
    stop.abort();
    await folder[Symbol.asyncDispose]();
  });
  const path = join(folder.path, 'list');
  writeFileSync(path, text);
  const said: string[] = [];
  const say = (message: unknown) => void said.push(String(message));
  const logger = { answer: say, warn: say, error: say };
  utimesSync(path, 1, 1);
  setting.beforeRead?.(path);
  const file = readFollowedList(path, list);
  setting.afterRead?.(path);
  const watch = new ListFileWatch(path, seesWriters ? new native!.FileWriters(path) : undefined);
  const follower = new ListFollower(file, watch, tracker, logger, stop.signal);
  await follower.begun;
  const listed = async () => {
    const { mode, sha1s } = await tracker.admission({ list, limit: 10 });
    return [mode, ...sha1s];
  };
  const listedAfter = async (ms: number) => {
    await nextTurn();
    for (let passedMs = 0; passedMs < ms; passedMs += LOOK_MS) {
      t.mock.timers.tick(LOOK_MS);
      await nextTurn();
    }
    return await listed();
  };
  return { path, follower, said, listed, listedAfter, look: () => t.mock.timers.tick(LOOK_MS) };
}

for (const list of ['allow', 'deny'] as const) {
  test(`an open file only adds to the ${list}-list, however long it takes, and despite SIGHUP`, { skip }, async (t) => {
    const { path, follower, said, listedAfter } = await follow(t, `${A}\n${B}\n`, { list, seesWriters: true });
    const fd = openSync(path, 'w');
    assert.deepEqual(await listedAfter(2 * SETTLE_MS), [list, A, B]);
    writeFileSync(fd, `${C}\n${A.slice(0, 9)}`);
    follower.refresh();
    assert.deepEqual(await listedAfter(2 * SETTLE_MS), [list, A, B, C]);
    writeFileSync(fd, `${A.slice(9)}\n`);
    assert.deepEqual(await listedAfter(2 * LOOK_MS), [list, A, B, C]);
    for (const line of said.slice(1)) assert.match(line, /is still being written/);
    closeSync(fd);
    assert.deepEqual(await listedAfter(LOOK_MS), [list, A, C]);
    writeFileSync(path, '');
    assert.deepEqual(await listedAfter(2 * LOOK_MS), [list]);
  });
}

for (const seesWriters of native ? [true, false] : [false]) {
  const writer = seesWriters ? 'a visible writer' : 'an invisible writer';

  for (const isNew of [true, false]) {
    test(`a ${isNew ? 'first start admits' : 'restart removes'} nothing while ${writer} exports`, async (t) => {
      const tracker = isNew ? new MemoryTracker() : await trackerWith('allow', [A, B]);
      let fd = -1;
      const beforeRead = (path: string) => {
        fd = openSync(path, 'w');
      };
      const { follower, listedAfter } = await follow(t, '', { tracker, seesWriters, beforeRead });
      assert.deepEqual(await listedAfter(4 * LOOK_MS), isNew ? ['allow'] : ['allow', A, B]);
      writeFileSync(fd, A);
      closeSync(fd);
      follower.refresh();
      assert.deepEqual(await listedAfter(0), ['allow', A]);
    });
  }

  test(`half a list is not used if ${writer} finishes while the instance starts`, async (t) => {
    const tracker = await trackerWith('allow', [A, B]);
    const afterRead = (path: string) => appendFileSync(path, B);
    const { listed } = await follow(t, `${A}\n`, { tracker, seesWriters, afterRead });
    assert.deepEqual(await listed(), ['allow', A, B]);
  });
}

test('where writers are invisible, removals wait for a long silence or a replaced file', async (t) => {
  const { path, said, listedAfter } = await follow(t, A);
  writeFileSync(path, '');
  assert.deepEqual(await listedAfter(SETTLE_MS), ['allow', A]);
  appendFileSync(path, B);
  assert.deepEqual(await listedAfter(SETTLE_MS), ['allow', A, B]);
  assert.match(said.at(-1)!, /may be incomplete.*60 s, or until SIGHUP/);
  assert.deepEqual(await listedAfter(LOOK_MS), ['allow', B]);
  writeFileSync(`${path}.new`, C);
  renameSync(`${path}.new`, path);
  assert.deepEqual(await listedAfter(2 * LOOK_MS), ['allow', C]);
  renameSync(path, `${path}.old`);
  writeFileSync(path, '');
  assert.deepEqual(await listedAfter(SETTLE_MS), ['allow', C]);
  assert.deepEqual(await listedAfter(LOOK_MS), ['allow']);
});

for (const [name, type] of Object.entries({ FUSE: 0x65735546, NFS: 0x6969, 'an unknown file system': 0x1234 })) {
  test(`on ${name}, removals wait for a writer on another machine, but not after a local one`, { skip }, async (t) => {
    const statfs = t.mock.method(fs, 'statfsSync', () => ({ type }));
    syncBuiltinESMExports();
    t.after(() => {
      statfs.mock.restore();
      syncBuiltinESMExports();
    });
    const { path, listedAfter } = await follow(t, A, { seesWriters: true });
    // Like a write on another machine, this one causes no event for the file's name, and does not prevent a lease.
    linkSync(path, `${path}.elsewhere`);
    writeFileSync(`${path}.elsewhere`, B);
    assert.deepEqual(await listedAfter(SETTLE_MS), ['allow', A, B]);
    assert.deepEqual(await listedAfter(LOOK_MS), ['allow', B]);
    const fd = openSync(path, 'w');
    writeFileSync(fd, C);
    assert.deepEqual(await listedAfter(2 * SETTLE_MS), ['allow', B, C]);
    closeSync(fd);
    assert.deepEqual(await listedAfter(LOOK_MS), ['allow', C]);
  });
}

test('a file that keeps changing is not read', async (t) => {
  const { path, said, listed, look } = await follow(t, `${A}\n${B}\n`);
  assert.deepEqual(await listed(), ['allow', A, B]);
  writeFileSync(path, `${A}\n`);
  look();
  appendFileSync(path, `${B}\n${C}\n`);
  look();
  look();
  await waitFor('the change', () => said.length === 2);
  assert.match(said[1], /3 in all, 1 added, 0 removed/);
});

test('some other file does not empty the list, but an empty one does', async (t) => {
  const { path, follower, said, listed } = await follow(t, A);
  writeFileSync(path, '<html>502 Bad Gateway</html>');
  follower.refresh();
  assert.match(said[1], /stays as it was.*no info-hashes/);
  assert.deepEqual(await listed(), ['allow', A]);
  writeFileSync(path, '# nothing\n');
  follower.refresh();
  await waitFor('the change', async () => (await listed()).length === 1);
  assert.match(said[2], /no content is served/);
});

test('the newest list is stored once there is a master', async (t) => {
  const tracker = new MemoryTracker();
  tracker.failChangesWith = new NotMasterError(undefined);
  const { path, follower, said, listed } = await follow(t, A, { tracker });
  writeFileSync(path, B);
  follower.refresh();
  tracker.failChangesWith = undefined;
  await waitFor('the list', () => said.length > 0);
  assert.deepEqual(await listed(), ['allow', B]);
});

test('a list that waits for long says once what it waits for', async (t) => {
  const tracker = new MemoryTracker();
  tracker.failChangesWith = new NotMasterError(undefined);
  const { path, follower, said } = await follow(t, A, { tracker });
  t.mock.timers.tick(QUIET_WAIT_MS - LOOK_MS);
  assert.equal(said.length, 0);
  t.mock.timers.tick(3 * QUIET_WAIT_MS);
  assert.deepEqual(said, [`${path} is not in force yet; still waiting for the master`]);
  tracker.failChangesWith = undefined;
  await waitFor('the list', () => said.length === 2);
  t.mock.timers.tick(3 * QUIET_WAIT_MS);

  const admission = t.mock.method(tracker, 'admission', () => new Promise<never>(() => {}));
  follower.refresh();
  await waitFor('the question', () => admission.mock.callCount() === 1);
  t.mock.timers.tick(3 * QUIET_WAIT_MS);
  assert.deepEqual(said.slice(2), [`${path} is not in force yet; still waiting for the tables of this instance`]);
});
