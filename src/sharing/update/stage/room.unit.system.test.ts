import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Bitfield } from '../../../peer/base/bitfield.ts';
import { testManifest } from '../../../peer/base/manifest/testing/test-manifest.ts';
import { workFoldersOf } from '../../../peer/disk/place.ts';
import { attributesOf } from '../../../peer/disk/tree/testing/disk-tree.ts';
import { EDITED } from '../../../peer/store/base/file-stamp.ts';
import { PartNames } from '../../../peer/store/base/part-names.ts';
import { type EarlierPart, Recipes } from '../../../peer/store/reuse/recipes.ts';
import { atOnce } from '../../../runtime/steps.ts';
import { DISK_KINDS, DiskSteps } from './testing/disk-steps.ts';
import { entriesOf, readEntries } from './testing/random-trees.ts';
import { PIECE_LENGTH, TestPlace, versionOf } from './testing/test-place.ts';

// What an update saves: room for renamed files, the room of the previous version, and bytes that have arrived before.

const version = (entries: Record<string, string>) => versionOf(entriesOf(entries));
const entries = ({ top }: TestPlace) => Object.fromEntries(readEntries(top));
const text = (pieces: number) => randomBytes((pieces * PIECE_LENGTH) / 2).toString('hex');
const [A, B, C] = [text(2), text(2), text(2)];

const RENAMES: Record<string, Record<string, string>> = {
  'a folder': { 'new/a': A, 'new/b': B, z: C },
  'files of one length, into another order': { 'old/x': B, y: C, z2: A },
  'two files, each to the name of the other': { 'old/a': B, 'old/b': A, z: C },
  'a file, with shifted pieces and a new one in its place': { '0': 'x', 'old/a': text(2), 'old/b': B, y: A, z: C },
};

for (const [name, renamed] of Object.entries(RENAMES)) {
  test(`renaming ${name} copies nothing, and can be undone`, async (t) => {
    const disk = new DiskSteps(t);
    for (const [kind, isAtomic] of [
      ...DISK_KINDS.map((each) => [each, false] as const),
      [DISK_KINDS[0], true] as const,
    ]) {
      disk.kind = kind;
      const place = new TestPlace(() => disk.calls);
      place.style = { isAtomic };
      const first = { 'old/a': A, 'old/b': B, z: C };
      const filesOf = (tree: Record<string, string>) =>
        [A, B, C].map((bytes) => {
          const path = Object.keys(tree).find((each) => tree[each] === bytes)!;
          const { ino, nlink } = fs.statSync(join(place.top, path));
          return [ino, isAtomic || nlink];
        });
      await place.update(version(first));
      const before = filesOf(first);
      await place.update(version(renamed));
      assert.deepEqual([readEntries(place.top), filesOf(renamed)], [entriesOf(renamed), before]);
      for (const tree of [first, renamed]) {
        assert.deepEqual((await place.revert()).lacking, []);
        assert.deepEqual([readEntries(place.top), filesOf(tree), place.kept], [entriesOf(tree), before, []]);
      }
    }
  });
}

test('a renamed file gets its new mode, and an edited one is not renamed in either direction', async (t) => {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls);
  await place.update(testManifest({ a: { bytes: A, mode: 0o600 }, b: B }, { name: 'lesson' }));
  fs.writeFileSync(join(place.top, 'b'), C);
  await place.update(testManifest({ x: { bytes: A, mode: 0o700 }, y: B }, { name: 'lesson' }));
  assert.deepEqual([entries(place), attributesOf(place.top, 'x').mode], [{ 'b (edited)': C, x: A, y: B }, 0o700]);
  fs.appendFileSync(join(place.top, 'x'), 'mine');
  assert.deepEqual((await place.revert()).lacking, ['lesson/a', 'lesson/b']);
  assert.deepEqual(entries(place), { 'b (edited)': C, 'x (edited)': `${A}mine` });
});

test('a file that only looks renamed gets the published bytes', async (t) => {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls);
  await place.update(version({ a: A + B }));
  await place.update(version({ b: A + C }));
  assert.deepEqual([entries(place), place.work.fetched], [{ b: A + C }, 2]);
  await place.revert();
  assert.deepEqual(entries(place), { a: A + B });
});

test('an edit at any step of a renaming stays in sight, under one name', async (t) => {
  const disk = new DiskSteps(t);
  for (let [step, isHit] = [0, true]; isHit; step++) {
    const place = new TestPlace(() => disk.calls);
    await place.update(version({ 'old/a': A }));
    const fd = fs.openSync(join(place.top, 'old/a'), 'a');
    const edit = () => void fs.writeSync(fd, 'mine');
    isHit = await disk.withMishap(step, edit, () => place.update(version({ 'new/a': A })));
    fs.closeSync(fd);
    const edited = Object.values(entries(place)).filter((each) => each === `${A}mine`);
    assert.equal(edited.length, isHit ? 1 : 0, `step ${step}`);
  }
});

for (const isAtomic of [false, true]) {
  test(`on a full disk, the previous version gives way, but no work in it (atomic: ${isAtomic})`, async (t) => {
    const disk = new DiskSteps(t);
    const place = new TestPlace(() => disk.calls);
    place.style = { isAtomic };
    await place.update(version({ image: A, log: 'one' }));
    fs.chmodSync(join(place.top, 'log'), 0o600);
    const [image, log] = [fs.openSync(join(place.top, 'image'), 'r'), fs.openSync(join(place.top, 'log'), 'a')];
    t.after(() => [image, log].map(fs.closeSync));
    await place.update(version({ image: B, log: 'two' }));
    fs.writeSync(log, ' and mine');
    disk.hasRoomForBytes = () => false;
    await assert.rejects(place.update(version({ image: C, log: 'two' })), { code: 'ENOSPC' });
    assert.equal(fs.fstatSync(image).nlink, 0);
    await assert.rejects(place.revert(), { code: 'NO_PREVIOUS', message: /deleted to make room/ });
    disk.hasRoomForBytes = () => true;
    await place.update(version({ image: C, log: 'two' }));
    assert.equal(fs.readFileSync(join(place.place.folder, place.kept[0].keptAs), 'utf8'), 'one and mine');
    // With room for two images, every later one arrives.
    await place.revert();
    const replaced = fs.openSync(join(place.top, 'image'), 'r');
    t.after(() => fs.closeSync(replaced));
    await place.update(version({ image: C, log: 'two' }));
    disk.hasRoomForBytes = () => fs.fstatSync(replaced).nlink === 0;
    await place.update(version({ image: A, log: 'two' }));
    await place.revert();
    assert.equal(entries(place).image, C);
  });
}

test('what was staged for an overtaken version counts, also if its file has grown or was renamed', async (t) => {
  const disk = new DiskSteps(t);
  for (const [next, fetched] of [
    [{ video: A + B + C }, 2],
    [{ film: A + B }, 0],
  ] as const) {
    const place = new TestPlace(() => disk.calls);
    await place.update(version({ first: 'x' }));
    await place.stage(version({ video: A + B }));
    await place.update(version(next));
    assert.deepEqual([entries(place), place.work.fetched], [next, fetched]);
    assert.deepEqual(fs.readdirSync(workFoldersOf(place.place).beside).sort(), ['lock.db', 'previous']);
  }
});

test('what an unfinished first download has fetched counts for the next version', async (t) => {
  const disk = new DiskSteps(t);
  for (const [arrived, fetched] of [
    [A.padEnd(2 * A.length, '\0'), 3],
    [A + B, 1],
  ] as const) {
    const place = new TestPlace(() => disk.calls);
    const first = version({ video: A + B, z: 'one' });
    const { record } = await place.update(first);
    place.record = { ...place.record, pieceOffsets: [] };
    const part = join(place.place.folder, ...new PartNames(first.info.files, record.sha1).partPath(0));
    fs.renameSync(join(place.top, 'video'), part);
    fs.writeFileSync(part, arrived);
    await place.update(version({ video: A + B, z: 'three' }));
    assert.deepEqual([entries(place), place.work.fetched], [{ video: A + B, z: 'three' }, fetched]);
  }
});

test('an update keeps a part that another program has written to', async () => {
  const place = new TestPlace(() => ({}));
  const first = version({ video: A });
  const { record } = await place.update(first);
  place.record = { ...place.record, pieceOffsets: [], stamps: place.record.stamps.map((stamp) => EDITED + stamp) };
  const part = join(place.place.folder, ...new PartNames(first.info.files, record.sha1).partPath(0));
  fs.renameSync(join(place.top, 'video'), part);
  fs.writeFileSync(part, B);
  await place.update(version({ video: C }));
  assert.deepEqual(Object.values(entries(place)).sort(), [B, C].sort());
  assert.equal(place.kept.length, 1);
});

test('an update clears away the parts that a kill has left without records', async () => {
  const place = new TestPlace(() => ({}));
  const first = version({ gone: A, video: B });
  const { record } = await place.update(first);
  place.record = { ...record, pieceOffsets: [], made: [], stamps: [] };
  const names = new PartNames(first.info.files, record.sha1);
  for (const [index, { kind, path }] of [...first.info.files].entries()) {
    if (kind === 'file')
      fs.renameSync(join(place.place.folder, ...path), join(place.place.folder, ...names.partPath(index)));
  }
  await place.update(version({ video: C }));
  assert.deepEqual(entries(place), { video: C });
});

test('after a shift of the pieces, only the bytes that have not arrived are needed', async () => {
  for (const shift of [1, 5, 5_000]) {
    const place = new TestPlace(() => ({}));
    await place.update(version({ first: 'x' }));
    await place.stage(version({ a: 'x', video: A + B + C }), [1, 4]);
    const next = version({ a: 'x'.repeat(1 + shift), video: A + B + C });
    const recipes = atOnce(Recipes.from(next.info, new Bitfield(next.info.pieceCount)));
    let local = 0;
    await place.stage(next, [], (locked) => {
      recipes.gaps = locked.gaps();
      for (const { offset, length } of [0, 1, 2, 3, 4, 5].flatMap(
        (piece) => recipes.of(piece).parts,
      ) as EarlierPart[]) {
        const bytes = Buffer.alloc(length);
        assert.ok(locked.readUnverified(offset, bytes) && bytes.equals(next.data.subarray(offset, offset + length)));
        local += length;
      }
    });
    // A gap at the end of a piece has at least four bytes.
    assert.equal(local, 2 * (PIECE_LENGTH - Math.max(0, 3 - shift)));
  }
});
