import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { encodeManifest } from '../manifest/encode-manifest.ts';
import { TEST_MTIME_US, testManifest } from '../manifest/testing/test-manifest.ts';
import { attributesOf } from '../tree/testing/disk-tree.ts';
import { LockedPlace } from './locked-place.ts';
import { workFolderOf } from './place.ts';
import { hasReader } from './switch/readers.ts';
import { DISK_KINDS, DiskSteps } from './testing/disk-steps.ts';
import { entriesOf, readEntries } from './testing/random-trees.ts';
import { PIECE_LENGTH, TestPlace, versionOf } from './testing/test-place.ts';

const onlyLinux = { skip: DISK_KINDS[0] !== 'exchange' && 'needs a system that exchanges folders' };
const version = (entries: Record<string, string>) => versionOf(entriesOf(entries));
const entries = ({ top }: TestPlace) => Object.fromEntries(readEntries(top));
const lesson = (tree: Parameters<typeof testManifest>[0]) => testManifest(tree, { name: 'lesson' });

test('the work is in proportion to the change: one piece, and no second name for any other file', async (t) => {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls);
  const files = Object.fromEntries(Array.from({ length: 40 }, (_, at) => [`d${at % 2}/${at}`, `${at}`.padEnd(4_096)]));
  await place.update(version(files));
  const changedAt = (path: string) => fs.statSync(join(place.top, path), { bigint: true }).ctimeNs;
  const before = [changedAt('d0/0'), changedAt('d1/1')];
  await place.update(version({ ...files, 'd0/20': 'x'.repeat(4_096) }));
  assert.deepEqual([place.work, changedAt('d0/0')], [{ hashed: 1, fetched: 1 }, before[0]]);
  await place.update(version({ ...files, 'd0/30': 'x'.repeat(4_096) }));
  assert.equal(changedAt('d1/1'), before[1]);
});

test('a manifest that calls a changed file unchanged changes nothing about its bytes', async (t) => {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls);
  const [old, next] = ['a', 'b'].map((last) => version({ file: 'a'.repeat(3 * PIECE_LENGTH) + last }));
  await place.update(old);
  await place.update(next, encodeManifest(next.info, old.parts));
  assert.deepEqual(fs.readFileSync(join(place.top, 'file')), next.data);
});

test('modes, times and holes follow the publisher, and a mode that the user has chosen stays', async (t) => {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls);
  const image = (last: string) => Buffer.concat([Buffer.alloc(4 << 20), Buffer.from(last)]);
  const locked = { isFolder: true, mode: 0o500 } as const;
  await place.update(lesson({ locked, 'locked/a': 'a', mine: 'x', run: 'x', image: image('a') }));
  fs.chmodSync(join(place.top, 'mine'), 0o600);
  const run = { bytes: 'x', mode: 0o700, mtimeUs: TEST_MTIME_US + 5 };
  await place.update(lesson({ locked, 'locked/b': 'b', mine: 'x', run, image: image('b') }));
  const mtimeUs = TEST_MTIME_US;
  assert.deepEqual(
    ['locked', 'mine', 'run'].map((path) => attributesOf(place.top, path)),
    [
      { mode: 0o500, mtimeUs },
      { mode: 0o600, mtimeUs },
      { mode: 0o700, mtimeUs: mtimeUs + 5 },
    ],
  );
  assert.ok(fs.statSync(join(place.top, 'image')).blocks * 512 < 1 << 20);
  fs.chmodSync(join(place.top, 'locked'), 0o700);
});

test('without a manifest, links and empty folders stay, and a replaced file keeps its mode', async (t) => {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls);
  const secret = { bytes: 'old', mode: 0o600 };
  await place.update(lesson({ secret, 'gone/a': 'a', empty: { isFolder: true }, link: { target: 'secret' } }));
  await place.update(lesson({ secret: 'new' }), null);
  assert.deepEqual(entries(place), { secret: 'new', empty: '/', link: '-> secret' });
  assert.equal(attributesOf(place.top, 'secret').mode, 0o600);
});

test('nothing is written through a link that the user has put in place of a folder, and no link leads out through one', async (t) => {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls);
  await place.update(version({ 'data/a': 'a' }));
  const outside = temporaryFolder();
  fs.renameSync(join(place.top, 'data'), join(outside, 'data'));
  fs.symlinkSync(join(outside, 'data'), join(place.top, 'data'));
  fs.symlinkSync(outside, join(place.top, 'out'));
  const { notCopied } = await place.update(version({ 'data/b': 'b', link: '-> out/data' }));
  assert.deepEqual(Object.fromEntries(readEntries(outside)), { data: '/', 'data/a': 'a' });
  assert.deepEqual(Object.keys(entries(place)).sort(), ['data', 'data (yours)', 'data/b', 'out']);
  assert.deepEqual([notCopied.length, notCopied[0].path], [1, 'link']);
});

test('what a program writes to a replaced file that it still has open returns with the next update', async (t) => {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls);
  await place.update(version({ log: 'one' }));
  const fd = fs.openSync(join(place.top, 'log'), 'a');
  await place.update(version({ log: 'two' }));
  fs.writeSync(fd, ' and mine');
  fs.closeSync(fd);
  await place.update(version({ log: 'three' }));
  assert.deepEqual(entries(place), { log: 'three', 'log (edited)': 'one and mine' });
  assert.deepEqual(place.kept, [{ path: 'lesson/log', keptAs: 'lesson/log (edited)', why: 'edited' }]);
});

test(
  'a program in the folder reads the old version to its end, and is in the new one afterwards',
  onlyLinux,
  async (t) => {
    const disk = new DiskSteps(t);
    let onHidden = async (_: string) => {};
    const place = new TestPlace(() => ({ ...disk.calls, waitForReaders: (folder) => onHidden(folder) }));
    await place.update(version({ a: 'old', b: 'old' }));
    const odd = Buffer.concat([Buffer.from(`${place.top}/`), Buffer.of(0xff)]);
    fs.writeFileSync(odd, 'not UTF-8');
    const shell = spawn('sh', ['-c', 'while read command; do eval "$command"; done'], { cwd: place.top });
    t.after(() => shell.stdin.end());
    const run = async (command: string) => {
      shell.stdin.write(`echo "$(${command})."\n`);
      return String((await once(shell.stdout, 'data'))[0]).trim();
    };
    const seen: unknown[] = [];
    onHidden = async (folder) => {
      const read = (name: string) => fs.readFileSync(join(place.top, name), 'utf8');
      seen.push([hasReader(fs.realpathSync(folder)), await run('cat a b'), read('a') + read('b')]);
      await run(`echo > from-shell-${seen.length}`);
      fs.writeFileSync(join(place.top, `by-path-${seen.length}`), '');
    };
    await place.update(version({ a: 'new', b: 'new' }));
    assert.deepEqual(seen, [
      [true, 'oldold.', 'newnew'],
      [false, 'newnew.', 'newnew'],
    ]);
    assert.equal(await run('echo [a-z]*'), 'a b by-path-1 by-path-2 from-shell-1 from-shell-2.');
    assert.equal(fs.readFileSync(odd, 'utf8'), 'not UTF-8');
  },
);

test('a second process, a damaged journal and one of a later release are refused', async (t) => {
  const disk = new DiskSteps(t);
  const { place } = new TestPlace(() => disk.calls);
  const locked = new LockedPlace(place, {});
  assert.throws(() => new LockedPlace(place, {}), { code: 'IN_USE' });
  for (const [text, message] of [
    ['{"format":1', /is damaged/],
    ['{"format":2}', /later release/],
  ] as const) {
    fs.writeFileSync(join(workFolderOf(place), 'journal-begun.json'), text);
    await assert.rejects(locked.recover(), { code: 'BAD_WORK_FOLDER', message });
  }
  assert.equal(await locked.unlock('all'), true);
});
