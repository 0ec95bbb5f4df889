import assert from 'node:assert/strict';
import {
  closeSync,
  cpSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { PATH_KEY_BYTES } from '../../../src/bittorrent/publication.ts';
import { listEntries, makeEntries } from '../../../src/peer/disk/tree/testing/disk-tree.ts';
import { currentPath, partPath } from '../../../src/peer/store/testing/part-path.ts';
import { Scope } from '../../../src/runtime/scope.ts';
import { entriesOf, readEntries, writeEntries } from '../../../src/sharing/update/stage/testing/random-trees.ts';
import { PATH_KEYS_FILE, PathKeys } from '../../../src/sharing/versions/signing/path-keys.ts';
import { doneOf, incompleteOf, Stage } from '../../peer/stage.ts';
import { programOf, releasesFrom } from '../../upgrades/releases.ts';
import { BIG_BYTES, getPart, getRest, runWith, seedingOf, writeFolder } from '../share-get-resume.ts';
import { ExfatDrive } from './exfat-drive.ts';

// disks.soak.test.ts runs these tests in a mount namespace of their own.

/** Shares `folder`. @returns the arguments of a `get` to the drive */
async function share(stage: Stage, path = 'folder'): Promise<string[]> {
  const [{ sha1, port }] = (await stage.share(stage.path(path))).shared;
  return [sha1, '-o', stage.path('drive/out'), '--no-seed', '--peer', `127.0.0.1:${port}`];
}

/** Mounts the drive again, and uses up the numbers that its files had. */
function renumber(drive: ExfatDrive, [sha1]: readonly string[]): void {
  const big = currentPath(join(drive.folder, 'out/folder/big.iso'), sha1);
  const { ino } = statSync(big);
  drive.remount();
  for (let i = 0; i < ino; i++) writeFileSync(join(drive.folder, `other-${i}`), '');
  assert.notEqual(statSync(big).ino, ino);
}

async function stageOf(t: TestContext): Promise<Stage> {
  const stage = await Stage.open(t);
  await writeFolder(stage, 'folder');
  return stage;
}

test('a download resumes after a kill, a stop and remounts, with other names where needed, and can be shared', async (t) => {
  const stage = await stageOf(t);
  using drive = new ExfatDrive(stage.path('drive'));
  for (const name of ['.hidden', 'Part 1: intro.txt', 'README', 'readme']) await stage.write(`folder/${name}`, 100);
  const args = await share(stage);
  await getPart(stage, {}, 'SIGKILL', args);
  renumber(drive, args);
  await getPart(stage, {}, 'SIGINT', args);
  renumber(drive, args);
  const get = await getRest(stage, {}, args);
  const renamed = get.jsonLines.filter(({ event }) => event === 'renamed');
  assert.deepEqual(
    renamed.map(({ from }) => from),
    ['folder/Part 1: intro.txt', 'folder/readme'],
  );
  assert.match(get.stderr, /Part 1: intro\.txt -> .*folder\/Part 1_ intro\.txt/);
  cpSync(stage.path('drive/out'), stage.path('copy'), { recursive: true });
  for (const { from, path } of renamed) {
    renameSync(String(path).replace(stage.path('drive/out'), stage.path('copy')), stage.path('copy', String(from)));
  }
  await stage.assertSame('folder', 'copy/folder');
  assert.deepEqual(readdirSync(stage.path('drive/out')), ['folder']);

  await using fromDrive = runWith(stage, {}, 'share', stage.path('drive/out/folder'));
  const { sha1, port } = await seedingOf(fromDrive);
  await stage.get(sha1, 'back', '--peer', `127.0.0.1:${port}`);
  await stage.assertSame('drive/out/folder', 'back/folder');
});

test('a download names the links and modes that the disk cannot store, and has the empty folders', async (t) => {
  const stage = await Stage.open(t);
  using _ = new ExfatDrive(stage.path('drive'));
  makeEntries(stage.path('folder'), 'a: b/file', 'a: b/empty/', 'a: b/link -> file', 'why?/');
  const ended = await stage.run('get', ...(await share(stage))).ended();
  assert.match(ended.stderr, /not copied to .*: the link a_ b\/link; this disk cannot store links/);
  assert.match(ended.stderr, /not copied to .*: the mode of .*; this disk does not keep it/);
  assert.match(ended.stderr, /not copied to .*: the folder why\?; this disk does not allow its name/);
  assert.match(JSON.stringify(incompleteOf(ended)), /"notCopied":.*"what":"link"/);
  assert.deepEqual(listEntries(stage.path('drive/out/folder')), ['a_ b/', 'a_ b/empty/', 'a_ b/file']);
});

test("a user's file that has the path, the length and the number of a download's is left alone", async (t) => {
  const stage = await Stage.open(t);
  using drive = new ExfatDrive(stage.path('drive'));
  await stage.write('Why?.iso', BIG_BYTES);
  const args = await share(stage, 'Why?.iso');
  const path = partPath(stage.path('drive/out/Why_.iso'), args[0]);
  await getPart(stage, {}, 'SIGINT', args);
  // So that the next run records the number that the file gets as the first one of a mount.
  drive.remount();
  const { ino, mtimeMs } = statSync(path);
  await getPart(stage, {}, 'SIGINT', args);
  const mine = Buffer.alloc(BIG_BYTES, 'x');
  rmSync(path);
  writeFileSync(path, mine);
  // The times of this disk count in seconds.
  utimesSync(path, new Date(mtimeMs + 600_000), new Date(mtimeMs + 600_000));
  drive.remount();
  assert.equal(statSync(path).ino, ino);
  const { code, stderr } = await stage.run('get', ...args).ended();
  assert.equal(code, 1);
  assert.match(stderr, /Why_\.iso\.\w+\.swarmkeeper-part has changed since it was downloaded/);
  assert.ok(readFileSync(path).equals(mine));
  doneOf(await stage.run('get', ...args, '--overwrite').ended());
  await stage.assertSame('Why?.iso', 'drive/out/Why_.iso');
});

for (const release of releasesFrom('0.1.0')) {
  test(`a download that ${release.version} began resumes after a remount, under the names that it has`, async (t) => {
    const stage = await stageOf(t);
    using drive = new ExfatDrive(stage.path('drive'));
    // Windows reserves this name, but this disk can store it.
    await stage.write('folder/aux.c', 100);
    const args = [...(await share(stage)), '--sequential'];
    await getPart(stage, { program: await programOf(release) }, 'SIGINT', args);
    renumber(drive, args);
    await getRest(stage, {}, args);
    await stage.assertSame('folder', 'drive/out/folder');
  });
}

test('the key of a place is kept on a disk without hard links', async (t) => {
  using drive = new ExfatDrive((await Stage.open(t)).path('drive'));
  const key = () => new PathKeys(join(drive.folder, PATH_KEYS_FILE), Scope.root()).publish('/a', new Uint8Array(20), 1);
  assert.deepEqual(key().subarray(0, PATH_KEY_BYTES), key().subarray(0, PATH_KEY_BYTES));
  assert.deepEqual(readdirSync(drive.folder), [PATH_KEYS_FILE]);
});

test('an update after a remount keeps a file of the user, follows a name that only changes its case, and can be undone', async (t) => {
  const stage = await Stage.open(t);
  using drive = new ExfatDrive(stage.path('drive'));
  const deliver = async (entries: Record<string, string>) => {
    writeEntries(stage.path('folder'), entriesOf(entries));
    const outcomeOf = entries.link ? incompleteOf : doneOf;
    outcomeOf(await stage.run('get', ...(await share(stage)), '--update').ended());
    drive.remount();
  };
  const copy = stage.path('drive/out/folder');
  const one = { readme: 'one', 'what?': 'one', 'gone/file': 'gone', 'Docs/a': 'same', same: 'same' };
  await deliver(one);
  const first = readEntries(copy);
  writeFileSync(join(copy, 'mine'), 'mine');
  await deliver({ README: 'two', 'what?': 'two', mine: 'published', 'docs/a': 'same', same: 'same', link: '-> same' });
  const odd = [...first.keys()].find((name) => name.startsWith('what'))!;
  const kept = { 'mine (yours)': 'mine' };
  assert.deepEqual(
    readEntries(copy),
    entriesOf({ README: 'two', [odd]: 'two', 'docs/a': 'same', mine: 'published', same: 'same', ...kept }),
  );
  await stage.get('folder', 'drive/out', '--previous');
  assert.deepEqual(readEntries(copy), entriesOf({ ...Object.fromEntries(first), ...kept }));
});

test('the next update saves what a program has written to a replaced file that it keeps open', async (t) => {
  const stage = await Stage.open(t);
  using _ = new ExfatDrive(stage.path('drive'));
  const deliver = async (notes: string) => {
    writeEntries(stage.path('folder'), entriesOf({ notes, same: 'same' }));
    doneOf(await stage.run('get', ...(await share(stage)), '--update').ended());
  };
  await deliver('one');
  const fd = openSync(stage.path('drive/out/folder/notes'), 'a');
  try {
    await deliver('second');
    writeSync(fd, ' and mine');
  } finally {
    closeSync(fd);
  }
  await deliver('the third');
  assert.deepEqual(
    readEntries(stage.path('drive/out/folder')),
    entriesOf({ notes: 'the third', 'notes (edited)': 'one and mine', same: 'same' }),
  );
});
