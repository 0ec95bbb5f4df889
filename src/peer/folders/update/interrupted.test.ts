import assert from 'node:assert/strict';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { Random } from '../../../../sim/random.ts';
import { workFolderOf } from './place.ts';
import { DISK_KINDS, DiskSteps } from './testing/disk-steps.ts';
import { changedEntries, type Entries, entriesOf, FOLDER, readEntries, TestUser } from './testing/random-trees.ts';
import { TestPlace, versionOf } from './testing/test-place.ts';

// Thousands of folders come and go here, which takes a disk three times as long as memory.
if (existsSync('/dev/shm')) process.env.TMPDIR = '/dev/shm';

const OLD = entriesOf({
  same: 'same',
  'sub/changed': 'old',
  'edited.txt': 'old text',
  'gone/file': 'gone',
  'to-folder': 'file',
  'to-file/inner': 'inner',
  link: '-> same',
});
const NEW = entriesOf({
  same: 'same',
  'sub/changed': 'new',
  'edited.txt': 'new text',
  'to-folder/inner': 'inner',
  'to-file': 'file',
  taken: 'published',
  link: '-> sub',
  empty: FOLDER,
});
const VERSIONS = [versionOf(OLD), versionOf(NEW)];

function assertWhole(place: TestPlace, user: TestUser, [old, next]: readonly Entries[], isExchanged: boolean): void {
  const entries = readEntries(place.top);
  if (isExchanged) assert.ok(user.sees(entries, old) || user.sees(entries, next), 'it is a mixture');
  for (const [path, text] of old) {
    const isFileInBoth = next.has(path) && text !== FOLDER && next.get(path) !== FOLDER;
    if (isFileInBoth && !user.touched.has(path)) assert.ok([text, next.get(path)].includes(entries.get(path)), path);
  }
}

function assertReported({ top, kept }: TestPlace): void {
  for (const path of readEntries(top).keys()) {
    const isReported = kept.some(({ keptAs }) => keptAs === `lesson/${path}`);
    // The folder around it may have been renamed since.
    if (/^[^(]*\((edited|yours)[^/]*$/.test(path)) assert.ok(isReported, `${path} was not reported`);
  }
}

for (const kind of DISK_KINDS) {
  for (const mishap of kind === DISK_KINDS[0] ? (['kill', 'full', 'user'] as const) : (['kill'] as const)) {
    test(`disk with ${kind}, ${mishap} at each step: one version stays whole, and nothing of the user is lost`, async (t) => {
      const disk = new DiskSteps(t);
      disk.kind = kind;
      let step = 0;
      for (let isHit = true; isHit; step++) {
        const place = new TestPlace(() => disk.calls);
        await place.update(VERSIONS[0]);
        const user = new TestUser(place.top, new Random(step));
        user.edit('edited.txt', 'overwrite');
        for (const path of ['gone/mine', 'to-file/mine', 'taken']) user.add(path);
        const before = readEntries(place.top);
        const work = () => {
          user.edit('sub/changed', step % 2 === 0 ? 'save' : 'append');
          user.add('sub/late');
        };
        isHit = await disk.withMishap(step, mishap === 'user' ? work : mishap, () => place.update(VERSIONS[1]));
        assertWhole(place, user, [OLD, NEW], kind === 'exchange');
        const interrupted = readEntries(place.top);
        await place.recover();
        const recovered = readEntries(place.top);
        assert.ok(isDeepStrictEqual(recovered, before) || user.sees(recovered, NEW), `a mixture at step ${step}`);
        if (kind === 'exchange') assert.deepEqual(recovered, interrupted);
        await place.update(VERSIONS[1]);
        user.check(NEW);
        assert.deepEqual(user.strays(NEW), []);
        assertReported(place);
        assert.deepEqual(readdirSync(workFolderOf(place.place)).sort(), ['lock.db', 'previous']);
        rmSync(place.place.folder, { recursive: true });
      }
      assert.ok(step > 20, `only ${step} steps`);
    });
  }
}

test('after random changes of publisher and user, with kills in between, the folder is as published and has all work of the user', async (t) => {
  const disk = new DiskSteps(t);
  const history = async (seed: number) => {
    const random = new Random(seed);
    disk.kind = random.pick([DISK_KINDS[0], ...DISK_KINDS]);
    const place = new TestPlace(() => disk.calls);
    const user = new TestUser(place.top, random);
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
    examples: [[352353400], [968947236]],
    numRuns: Number(process.env.RUNS ?? 40),
  });
});
