import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Bitfield } from '../../../peer/base/bitfield.ts';
import { encodeManifest } from '../../../peer/base/manifest/encode-manifest.ts';
import { TEST_MTIME_US, testManifest } from '../../../peer/base/manifest/testing/test-manifest.ts';
import { workFoldersOf } from '../../../peer/disk/place.ts';
import { attributesOf } from '../../../peer/disk/tree/testing/disk-tree.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { LockedPlace } from './locked-place.ts';
import { DiskSteps } from './testing/disk-steps.ts';
import { entriesOf, readEntries } from './testing/random-trees.ts';
import { PIECE_LENGTH, TestPlace, versionOf } from './testing/test-place.ts';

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

test('a link is judged with the other links of its version, also if it was there before', async (t) => {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls);
  await place.update(version({ file: 'a', old: '-> here/out/secret' }));
  fs.symlinkSync(temporaryFolder(), join(place.top, 'out'));
  const links = { old: '-> here/out/secret', fresh: '-> here/out', here: '-> .' };
  const { notCopied } = await place.update(version({ file: 'a', ...links }));
  assert.deepEqual(Object.keys(entries(place)).sort(), ['file', 'here', 'out']);
  assert.deepEqual(notCopied.map(({ path }) => path).sort(), ['fresh', 'old']);
});

test('an update names a new link whose target is not among the chosen files', async (t) => {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls);
  await place.update(version({ 'model/config': 'a' }));
  const next = version({ 'model/config': 'a', 'model/weights': '-> ../store/11', 'store/11': 'b' });
  const unwanted = new Bitfield(next.info.files.length);
  unwanted.add([...next.info.files].findIndex(({ path }) => path.includes('store')));
  place.unwanted = unwanted.bytes;
  const { notCopied } = await place.update(next);
  assert.equal(entries(place)['model/weights'], '-> ../store/11');
  assert.equal(entries(place)['store/11'], undefined);
  assert.partialDeepStrictEqual(notCopied, [{ path: 'model/weights', what: 'link', targets: ['store/11'] }]);
});

test('a file that the user has added is fetched although it is equal, and stays theirs', async (t) => {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls);
  const [first, guess] = ['a', 'b'].map((letter) => letter.repeat(2 * PIECE_LENGTH));
  await place.update(version({ first }));
  fs.writeFileSync(join(place.top, 'mine'), guess);
  await place.update(version({ first, mine: guess }));
  assert.deepEqual([place.work, place.kept], [{ hashed: 0, fetched: 2 }, []]);
  await place.update(version({ first }));
  assert.equal(entries(place).mine, guess);
});

test('with --atomic, versions are read-only and share their files, and work in them moves beside the link', async (t) => {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls);
  place.style = { isAtomic: true };
  const at = (path: string) => fs.statSync(join(place.top, path));
  await place.update(lesson({ same: 'x', run: { bytes: 'x', mode: 0o600 }, 'sub/task': 'one' }));
  const [first, before] = [fs.realpathSync(place.top), at('same').ino];
  assert.deepEqual(
    ['', 'sub', 'same'].map((path) => at(path).mode & 0o222),
    [0, 0, 0],
  );
  for (const path of ['', 'sub/task']) fs.chmodSync(join(place.top, path), 0o700);
  fs.writeFileSync(join(place.top, 'sub/task'), 'my answer');
  fs.mkdirSync(join(place.top, 'notes/empty'), { recursive: true });
  place.style = {};
  await place.update(lesson({ same: 'x', run: { bytes: 'x', mode: 0o700 }, 'sub/task': 'one' }));
  assert.deepEqual([at('same').ino, at('run').mode & 0o777, attributesOf(first, 'run').mode], [before, 0o500, 0o400]);
  await place.update(lesson({ same: 'x' }));
  assert.deepEqual([entries(place), fs.existsSync(first)], [{ same: 'x' }, false]);
  const mine = { 'notes (yours)': '/', 'notes (yours)/empty': '/', sub: '/', 'sub/task (edited)': 'my answer' };
  assert.deepEqual(Object.fromEntries(readEntries(`${place.top} (yours)`)), mine);
  assert.deepEqual(place.kept.map(({ path }) => path).sort(), ['lesson/notes', 'lesson/sub/task']);
  await new LockedPlace(place.place, {}).unlock('all');
  assert.deepEqual(fs.readdirSync(place.place.folder), ['lesson (yours)']);
});

test('work that returns from a private folder stays private', async (t) => {
  const disk = new DiskSteps(t);
  for (const [style, folder] of [
    [{}, 'lesson/closed'],
    [{ isAtomic: true }, 'lesson (yours)'],
  ] as const) {
    const place = new TestPlace(() => disk.calls);
    place.style = style;
    await place.update(lesson({ closed: { isFolder: true, mode: 0o700 }, 'closed/log': 'one', other: '1' }));
    fs.chmodSync(join(place.top, 'closed/log'), 0o644);
    const fd = fs.openSync(join(place.top, 'closed/log'), 'a');
    await place.update(lesson({ other: '2' }));
    fs.writeSync(fd, ' and mine');
    fs.closeSync(fd);
    await place.update(lesson({ other: '3' }));
    assert.ok(place.kept[0].keptAs.startsWith(folder));
    assert.equal(fs.statSync(join(place.place.folder, folder)).mode & 0o077, 0);
    await new LockedPlace(place.place, {}).unlock('all');
  }
});

test('with --atomic, a name of 255 bytes keeps work too, and a file that was only touched stays in its version', async (t) => {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls, 'é'.repeat(127).concat('x'));
  place.style = { isAtomic: true };
  await place.update(lesson({ touched: 'x', task: 'one' }));
  const first = fs.realpathSync(place.top);
  fs.utimesSync(join(first, 'touched'), 1, 1);
  fs.chmodSync(join(first, 'task'), 0o600);
  fs.writeFileSync(join(first, 'task'), 'my answer');
  await place.update(lesson({ touched: 'x', task: 'two' }));
  assert.deepEqual(entries(place), { touched: 'x', task: 'two' });
  assert.equal(fs.readFileSync(join(place.place.folder, place.kept[0].keptAs), 'utf8'), 'my answer');
  assert.deepEqual(fs.readdirSync(first), ['touched']);
  await new LockedPlace(place.place, {}).unlock('all');
});

test('an update can be given up after its work folder has gone with its disk', async () => {
  const { place } = new TestPlace(() => ({}));
  const locked = new LockedPlace(place, {});
  fs.renameSync(workFoldersOf(place).beside, join(place.folder, 'away'));
  assert.equal(await locked.unlock('staged'), false);
});

test('a second process, a damaged journal and one of a later release are refused', async (t) => {
  const disk = new DiskSteps(t);
  const { place } = new TestPlace(() => disk.calls);
  const locked = new LockedPlace(place, {});
  assert.throws(() => new LockedPlace(place, {}), { code: 'IN_USE' });
  for (const [text, message] of [
    ['{"format":1', /is damaged/],
    ['{"format":4}', /later release/],
  ] as const) {
    fs.writeFileSync(join(workFoldersOf(place).beside, 'journal-begun.json'), text);
    await assert.rejects(locked.recover(), { code: 'BAD_WORK_FOLDER', message });
  }
  assert.equal(await locked.unlock('all'), true);
});
