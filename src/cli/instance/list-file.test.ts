import assert from 'node:assert/strict';
import { appendFileSync, renameSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { MemoryTracker } from '../../../test/harness/memory-tracker.ts';
import { temporaryFolder } from '../../../test/harness/start-swarmkeeper.ts';
import { NotMasterError } from '../../cluster/replicated-log.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import type { AdmissionList } from '../../tracker/base/admission.ts';
import { ListFollower, QUIET_WAIT_MS, readFollowedList } from './list-file.ts';
import { LOOK_MS, SETTLE_MS } from './list-file-watch.ts';

const [A, B, C] = ['a', 'b', 'c'].map((digit) => digit.repeat(40));

interface Setting {
  readonly tracker?: MemoryTracker;
  readonly list?: AdmissionList;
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
  const { tracker = new MemoryTracker(), list = 'allow' } = setting;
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
  const file = await readFollowedList({ path, list });
  setting.afterRead?.(path);
  const follower = new ListFollower(file, tracker, logger, stop.signal);
  await follower.begun;
  const listed = async () => {
    const { mode, sha1s } = await tracker.admission({ list, limit: 10 });
    return [mode, ...sha1s];
  };
  const listedAfter = async (ms: number) => {
    await follower.idle;
    for (let passedMs = 0; passedMs < ms; passedMs += LOOK_MS) {
      t.mock.timers.tick(LOOK_MS);
      await follower.idle;
    }
    return await listed();
  };
  return { path, follower, said, listed, listedAfter, look: () => t.mock.timers.tick(LOOK_MS) };
}

for (const list of ['allow', 'deny'] as const) {
  test(`a file that is written in place adds to the ${list}-list immediately, and removes on SIGHUP`, async (t) => {
    const { path, follower, listedAfter } = await follow(t, `${A}\n${B}\n`, { list });
    writeFileSync(path, `${C}\n${A.slice(0, 9)}`);
    assert.deepEqual(await listedAfter(2 * LOOK_MS), [list, A, B, C]);
    appendFileSync(path, `${A.slice(9)}\n`);
    assert.deepEqual(await listedAfter(SETTLE_MS), [list, A, B, C]);
    follower.refresh();
    assert.deepEqual(await listedAfter(0), [list, A, C]);
  });
}

for (const isNew of [true, false]) {
  test(`a ${isNew ? 'first start admits' : 'restart removes'} nothing while a program exports`, async (t) => {
    const tracker = isNew ? new MemoryTracker() : await trackerWith('allow', [A, B]);
    const beforeRead = (path: string) => writeFileSync(path, '');
    const { path, follower, listedAfter } = await follow(t, '', { tracker, beforeRead });
    assert.deepEqual(await listedAfter(4 * LOOK_MS), isNew ? ['allow'] : ['allow', A, B]);
    writeFileSync(path, A);
    follower.refresh();
    assert.deepEqual(await listedAfter(0), ['allow', A]);
  });
}

test('half a list is not used if its writer finishes while the instance starts', async (t) => {
  const tracker = await trackerWith('allow', [A, B]);
  const afterRead = (path: string) => appendFileSync(path, B);
  const { listed } = await follow(t, `${A}\n`, { tracker, afterRead });
  assert.deepEqual(await listed(), ['allow', A, B]);
});

test('removals wait for a long silence or a replaced file', async (t) => {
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
  await follower.idle;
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
  const { path, said } = await follow(t, A, { tracker });
  t.mock.timers.tick(QUIET_WAIT_MS - LOOK_MS);
  assert.equal(said.length, 0);
  t.mock.timers.tick(3 * QUIET_WAIT_MS);
  assert.deepEqual(said, [`${path} is not in force yet: ${tracker.failChangesWith.message}`]);
  tracker.failChangesWith = undefined;
  await waitFor('the list', () => said.length === 2);
  t.mock.timers.tick(3 * QUIET_WAIT_MS);
  assert.equal(said.length, 2);
});

test('a list that waits for a master is stored, although its file has become unusable', async (t) => {
  const tracker = new MemoryTracker();
  tracker.failChangesWith = new NotMasterError(undefined);
  const { path, follower, said, listed } = await follow(t, A, { tracker });
  writeFileSync(path, 'ERROR: no connection');
  follower.refresh();
  await waitFor('the warning', () => said.length === 1);
  tracker.failChangesWith = undefined;
  await waitFor('the list', () => said.length === 2);
  assert.deepEqual(await listed(), ['allow', A]);
});
