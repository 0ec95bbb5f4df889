import assert from 'node:assert/strict';
import { existsSync, linkSync, lstatSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { TEST_MTIME_US, testManifest } from '../../../peer/base/manifest/testing/test-manifest.ts';
import { workFoldersOf } from '../../../peer/disk/place.ts';
import { Random } from '../../../runtime/testing/random.ts';
import { deleteTree } from '../work-folders/hidden-tree.ts';
import { DISK_KINDS, DiskSteps } from './testing/disk-steps.ts';
import { assertReported, NEW, OLD, userWithConflicts, VERSIONS } from './testing/interrupted-update.ts';
import { changedEntries, EditingUser, FOLDER, readEntries } from './testing/random-trees.ts';
import { TestPlace, versionOf } from './testing/test-place.ts';

// Thousands of folders come and go here, which takes a disk three times as long as memory.
if (existsSync('/dev/shm')) process.env.TMPDIR = '/dev/shm';

/** Returns what a move, a second name or a copy would change about the folder and the user's files that are in no conflict. */
function untouched({ top }: TestPlace) {
  const files = ['gone/mine', 'sub/mine'].map((path) => lstatSync(join(top, path), { bigint: true }));
  return [lstatSync(top).ino, lstatSync(join(top, 'sub')).ino, ...files.flatMap(({ ino, ctimeNs }) => [ino, ctimeNs])];
}

/** Without an exchange, an old file moves here before the new one takes its place. */
function retiredEntries({ place }: TestPlace) {
  const retired = join(workFoldersOf(place).beside, 'retired/files', place.savedAs);
  return existsSync(retired) ? readEntries(retired) : [];
}

for (const kind of DISK_KINDS) {
  for (const mishap of kind === DISK_KINDS[0] ? (['kill', 'full', 'user'] as const) : (['kill', 'user'] as const)) {
    test(`disk with ${kind}, ${mishap} at each step: each file stays whole, and the user's work stays in sight`, async (t) => {
      const disk = new DiskSteps(t);
      disk.kind = kind;
      let step = 0;
      for (let isHit = true; isHit; step++) {
        const place = new TestPlace(() => disk.calls);
        await place.update(VERSIONS[0]);
        const user = userWithConflicts(place, step);
        const [before, states] = [readEntries(place.top), untouched(place)];
        const work = () => {
          if (existsSync(join(place.top, 'sub/changed'))) user.edit('sub/changed', step % 2 === 0 ? 'save' : 'append');
          else user.add('sub/changed');
          user.add('sub/late');
        };
        isHit = await disk.withMishap(step, mishap === 'user' ? work : mishap, () => place.update(VERSIONS[1]));
        const interrupted = new Map([...(kind === 'exchange' ? [] : retiredEntries(place)), ...readEntries(place.top)]);
        for (const path of ['same', 'sub/changed', 'link'].filter((each) => !user.touched.has(each)))
          assert.ok([OLD.get(path), NEW.get(path)].includes(interrupted.get(path)), `${path} at step ${step}`);
        user.check(new Map());
        await place.recover();
        const recovered = readEntries(place.top);
        assert.ok(isDeepStrictEqual(recovered, before) || user.sees(recovered, NEW), `a mixture at step ${step}`);
        await place.update(VERSIONS[1]);
        user.check(NEW);
        assert.deepEqual(user.strays(NEW), []);
        assertReported(place);
        assert.deepEqual(untouched(place), states);
        assert.deepEqual(readdirSync(workFoldersOf(place.place).beside).sort(), ['lock.db', 'previous']);
        rmSync(place.place.folder, { recursive: true });
      }
      assert.ok(step > 20, `only ${step} steps`);
    });
  }
}

for (const kind of DISK_KINDS) {
  test(`disk with ${kind}: an update finishes if the user deletes their files at any step`, async (t) => {
    const disk = new DiskSteps(t);
    disk.kind = kind;
    for (let [step, isHit] = [0, true]; isHit; step++) {
      const place = new TestPlace(() => disk.calls);
      await place.update(VERSIONS[0]);
      userWithConflicts(place, step);
      const deleteWork = () => {
        for (const [path, text] of readEntries(place.top)) {
          const isPublished = [...OLD.values(), ...NEW.values()].includes(text);
          if (!isPublished && !path.includes('.swarmkeeper-')) rmSync(join(place.top, path));
        }
      };
      isHit = await disk.withMishap(step, deleteWork, () => place.update(VERSIONS[1]));
      const entries = readEntries(place.top);
      for (const [path, text] of NEW) assert.equal(entries.get(path), text, `${path} at step ${step}`);
      rmSync(place.place.folder, { recursive: true });
    }
  });
}

test('if the user deletes a file that a revert must copy, the revert finishes, or names it and changes nothing', async (t) => {
  const disk = new DiskSteps(t);
  const lesson = (changed: string, mtimeUs: number) =>
    testManifest({ changed, linked: { bytes: 'same', mtimeUs } }, { name: 'lesson' });
  const first = lesson('old', TEST_MTIME_US);
  const second = lesson('new', TEST_MTIME_US + 1e6);
  let refusals = 0;
  for (let [step, isHit] = [0, true]; isHit; step++) {
    const place = new TestPlace(() => disk.calls);
    await place.update(first);
    await place.update(second);
    const linked = join(place.top, 'linked');
    // The old time must not reach this other name, so the revert copies the file.
    linkSync(linked, join(place.place.folder, 'backup'));
    const revertOrRefuse = () =>
      place.revert().catch((error) => {
        assert.deepEqual([error.code, error.path], ['ENOENT', linked], `${error.stack} at step ${step}`);
        assert.equal(readEntries(place.top).get('changed'), 'new');
        refusals++;
        return place.revert();
      });
    isHit = await disk.withMishap(step, () => rmSync(linked, { force: true }), revertOrRefuse);
    assert.equal(readEntries(place.top).get('changed'), 'old', `at step ${step}`);
    rmSync(place.place.folder, { recursive: true });
  }
  assert.ok(refusals > 0);
});

for (const style of [{ isAtomic: true }, { onReplaced: 'keep' }]) {
  test(`${Object.keys(style)}, kill at each step: the old version stays whole, and can come back`, async (t) => {
    const disk = new DiskSteps(t);
    for (let [step, isHit] = [0, true]; isHit; step++) {
      const place = new TestPlace(() => disk.calls);
      place.style = style;
      await place.update(VERSIONS[0]);
      isHit = await disk.withMishap(step, 'kill', () => place.update(VERSIONS[1]));
      const isWhole = [OLD, NEW].some((version) => isDeepStrictEqual(readEntries(place.top), version));
      assert.ok(isWhole || !style.isAtomic, `a mixture at step ${step}`);
      await place.update(VERSIONS[1]);
      assert.deepEqual(readEntries(place.top), NEW);
      const visible = readdirSync(place.place.folder).filter((name) => name !== 'lesson' && !name.startsWith('.'));
      const filesIn = (name: string) => [...readEntries(join(place.place.folder, name))];
      const published = new Set(NEW.values());
      const replaced = [...OLD].filter(([, text]) => text !== FOLDER && !published.has(text));
      const kept = new Map(visible.flatMap(filesIn).filter(([, text]) => text !== FOLDER));
      assert.deepEqual(kept, new Map(style.onReplaced === 'keep' ? replaced : []));
      await place.revert();
      assert.deepEqual([readEntries(place.top), place.kept], [OLD, []]);
      deleteTree(place.place.folder);
    }
  });
}

test('after random changes of publisher and user, with kills in between, the folder is as published and has all work of the user', async (t) => {
  const disk = new DiskSteps(t);
  const history = async (seed: number) => {
    const random = new Random(seed);
    disk.kind = random.pick([DISK_KINDS[0], ...DISK_KINDS]);
    const place = new TestPlace(() => disk.calls);
    const user = new EditingUser(place.top, random);
    let published = changedEntries(changedEntries(new Map(), random, 0), random, 1);
    await place.update(versionOf(published));
    for (let number = 2; number < 8; number++) {
      published = changedEntries(published, random, number);
      const version = versionOf(published);
      for (let attempts = random.integer(0, 3); attempts > 0; attempts--) {
        for (let count = random.integer(0, 2); count > 0; count--) user.work();
        const mishap = random.pick(['kill', 'kill', 'full', () => user.work()] as const);
        await disk.withMishap(random.integer(0, 90), mishap, () => place.update(version));
      }
      // A machine that is off misses a version.
      if (number < 7 && random.chance(0.3)) continue;
      await place.update(version);
      user.check(published);
      assertReported(place);
    }
    rmSync(place.place.folder, { recursive: true });
  };
  await fc.assert(fc.asyncProperty(fc.noShrink(fc.noBias(fc.nat())), history), {
    examples: [[352353400], [968947236], [1608593329], [128240638]],
    numRuns: Number(process.env.RUNS ?? 40),
  });
});
