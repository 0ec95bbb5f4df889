import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { NOBODY, otherUserMissing as skip } from '../../../test/harness/other-user.ts';
import { temporaryFolder } from '../../../test/harness/start-swarmkeeper.ts';
import { takeAway } from '../../net/linux/testing/without-calls.ts';
import { FileWriters } from './list-file-writers.ts';

function asNobody<T>(action: () => T): T {
  process.seteuid!(NOBODY);
  try {
    return action();
  } finally {
    process.seteuid!(0);
  }
}

/** Root owns and writes the file. Another user watches it through a link, and gets no lease. */
async function watch(t: TestContext) {
  const folder = await temporaryFolder();
  fs.chmodSync(folder.path, 0o755);
  const path = join(folder.path, 'list');
  const link = join(folder.path, 'link');
  fs.writeFileSync(path, 'old');
  fs.symlinkSync(path, link);
  const writers = asNobody(() => new FileWriters(link));
  t.after(async () => {
    writers.close();
    await folder[Symbol.asyncDispose]();
  });
  return { path, link, isWriting: () => asNobody(() => writers.isWriting()) };
}

const PREPARATIONS: Record<string, (path: string) => void> = {
  overwrites: () => {},
  deletes: (path) => fs.rmSync(path),
  renames: (path) => fs.renameSync(path, `${path}.old`),
};

for (const [verb, prepare] of Object.entries(PREPARATIONS)) {
  test(`another user's export that ${verb} the old list is seen until it ends`, { skip }, async (t) => {
    const { path, isWriting } = await watch(t);
    assert.equal(isWriting(), undefined);
    prepare(path);
    const fd = fs.openSync(path, 'w');
    assert.equal(isWriting(), true);
    fs.writeSync(fd, 'half');
    fs.readFileSync(path);
    fs.writeFileSync(`${path}.other`, '');
    assert.equal(isWriting(), true);
    fs.closeSync(fd);
    assert.equal(isWriting(), false);
    fs.chmodSync(path, 0o444);
    assert.equal(isWriting(), false);
  });
}

test('a file that is renamed into place is finished, even if the old one has a writer', { skip }, async (t) => {
  const { path, isWriting } = await watch(t);
  await using old = await fs.promises.open(path, 'w');
  fs.writeFileSync(`${path}.new`, '');
  fs.renameSync(`${path}.new`, path);
  await old.write('late');
  assert.equal(isWriting(), false);
});

test('a change without an event is not taken for finished', { skip }, async (t) => {
  const { path, isWriting } = await watch(t);
  fs.writeFileSync(path, 'new');
  assert.equal(isWriting(), false);
  fs.linkSync(path, `${path}.alias`);
  await using _writer = await fs.promises.open(`${path}.alias`, 'w');
  assert.equal(isWriting(), undefined);
});

test('a link is followed into another folder, where only the end of an earlier writer is seen', { skip }, async (t) => {
  const { path, link, isWriting } = await watch(t);
  fs.mkdirSync(`${path}.d`);
  const fd = fs.openSync(`${path}.d/list`, 'w');
  fs.rmSync(link);
  fs.symlinkSync(`${path}.d/list`, link);
  assert.equal(isWriting(), undefined);
  fs.closeSync(fd);
  assert.equal(isWriting(), false);
});

for (const call of ['inotify_init1', 'inotify_add_watch']) {
  test(`without ${call}, another user's file is never taken for finished`, { skip }, async (t) => {
    const { path } = await watch(t);
    takeAway(call, 'ENOSYS');
    const fresh: { FileWriters: typeof FileWriters } = await import(`./list-file-writers.ts?${call}`);
    const writers = new fresh.FileWriters(path);
    t.after(() => writers.close());
    fs.writeFileSync(path, 'new');
    assert.equal(
      asNobody(() => writers.isWriting()),
      undefined,
    );
    assert.equal(writers.isWriting(), false);
  });
}
