import assert from 'node:assert/strict';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { MemoryTracker } from '../../../test/harness/memory-tracker.ts';
import { temporaryFolder } from '../../../test/harness/start-swarmkeeper.ts';
import { NotMasterError } from '../../cluster/replicated-log.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { ListFollower, LOOK_MS, QUIET_WAIT_MS, readFollowedList } from './list-file.ts';

const [A, B, C] = ['a', 'b', 'c'].map((digit) => digit.repeat(40));

async function follow(t: TestContext, text: string, tracker = new MemoryTracker()) {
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
  const follower = new ListFollower(readFollowedList(path, 'allow'), tracker, logger, stop.signal);
  await follower.begun;
  const listed = async () => {
    const { mode, sha1s } = await tracker.admission({ list: 'allow', limit: 10 });
    return [mode, ...sha1s];
  };
  return { path, follower, said, listed, look: () => t.mock.timers.tick(LOOK_MS) };
}

test('a file that is still being written is not read', async (t) => {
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
  const { path, follower, said, listed } = await follow(t, A, tracker);
  writeFileSync(path, B);
  follower.refresh();
  tracker.failChangesWith = undefined;
  await waitFor('the list', () => said.length > 0);
  assert.deepEqual(await listed(), ['allow', B]);
});

test('a list that waits for long says once what it waits for', async (t) => {
  const tracker = new MemoryTracker();
  tracker.failChangesWith = new NotMasterError(undefined);
  const { path, follower, said } = await follow(t, A, tracker);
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
