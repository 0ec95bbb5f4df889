// Edits that keep the length and the time of a file. ../../items/removal.unit.system.test.ts has those in whole peers.

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { testManifest } from '../../../peer/base/manifest/testing/test-manifest.ts';
import { filesBelow } from '../../../peer/disk/files-below.ts';
import { workFoldersOf } from '../../../peer/disk/place.ts';
import { phaseOf } from '../switch/work-folder.ts';
import { deleteTree } from '../work-folders/hidden-tree.ts';
import { openForDisguisedEdit } from './testing/disguised-edit.ts';
import { DiskSteps } from './testing/disk-steps.ts';
import { TestPlace } from './testing/test-place.ts';

const lesson = (files: Record<string, string>, withheld?: string[]) =>
  testManifest(files, { name: 'lesson', withheld });
const version = (number: number) => lesson({ task: `task ${number}`, hint: `hint ${number}`, same: 'same' });

async function downloaded(isAtomic: boolean, disk?: DiskSteps): Promise<TestPlace> {
  const place = new TestPlace(() => disk?.calls ?? {});
  place.style = { isAtomic };
  await place.update(version(1));
  return place;
}

/** Pushes out all old versions, and returns the texts of the files that were kept as the user's. */
async function keptInTheEnd(place: TestPlace): Promise<string[]> {
  for (const number of [7, 8]) await place.update(version(number));
  const { folder } = place.place;
  const visible = readdirSync(folder).filter((name) => !name.startsWith('.'));
  const files = visible.flatMap((name) => [...filesBelow(join(folder, name))]);
  return files.filter(({ path }) => path.includes('(edited')).map(({ path }) => readFileSync(path, 'utf8'));
}

function isInterrupted({ place }: TestPlace): boolean {
  return phaseOf(workFoldersOf(place).beside) !== undefined;
}

/** 0.8.0 wrote no stamps. */
function removeStamps({ place }: TestPlace): void {
  const records = [...filesBelow(place.folder)].filter(({ path }) => path.endsWith('.json'));
  for (const { path } of records) writeFileSync(path, readFileSync(path, 'utf8').replace(/ @\d+/g, ''));
}

for (const isAtomic of [false, true]) {
  const style = isAtomic ? 'with --atomic' : 'without --atomic';

  test(`${style}, a revert does not take an edit for the previous version, and keeps it`, async () => {
    const place = await downloaded(isAtomic);
    const edit = openForDisguisedEdit(join(place.top, 'task'));
    await place.update(version(2));
    edit('mine');
    if (isAtomic) await assert.rejects(place.revert(), { code: 'NO_PREVIOUS' });
    else assert.deepEqual((await place.revert()).lacking, ['lesson/task']);
    assert.deepEqual(await keptInTheEnd(place), ['mine 1']);
  });

  test(`${style}, an edit is kept if the next version has left out its file`, async () => {
    const place = await downloaded(isAtomic);
    openForDisguisedEdit(join(place.top, 'task'))('mine');
    await place.update(lesson({ same: 'same' }, ['task']));
    assert.deepEqual(await keptInTheEnd(place), ['mine 1']);
  });

  for (const times of [1, 2]) {
    test(`${style}, an edit is kept if its file was left out ${times === 1 ? 'once' : 'twice'} before`, async () => {
      const place = await downloaded(isAtomic);
      for (let time = 0; time < times; time++) await place.update(lesson({ same: `same ${time}` }, ['task']));
      openForDisguisedEdit(join(place.top, 'task'))('mine');
      if (times > 1) await place.update(lesson({ same: 'same' }, ['task']));
      assert.deepEqual(await keptInTheEnd(place), ['mine 1']);
    });
  }

  test(`${style}, only the edited one of the files that 0.8.0 has hidden is kept`, async () => {
    const place = await downloaded(isAtomic);
    const edit = openForDisguisedEdit(join(place.top, 'task'));
    await place.update(version(2));
    removeStamps(place);
    edit('mine');
    assert.deepEqual(await keptInTheEnd(place), ['mine 1']);
  });

  for (const action of ['update', 'revert']) {
    test(`${style}, an edit of an old file is kept after the ${action} was killed at any step`, async (t) => {
      const disk = new DiskSteps(t);
      for (let [step, isHit] = [0, true]; isHit; step++) {
        const place = await downloaded(isAtomic, disk);
        const edit = openForDisguisedEdit(join(place.top, 'task'));
        if (action === 'revert') await place.update(version(2));
        const act = () => (action === 'revert' ? place.revert() : place.update(version(2)));
        isHit = await disk.withMishap(step, 'kill', act);
        edit('mine');
        assert.deepEqual([...new Set(await keptInTheEnd(place))], ['mine 1'], `at step ${step}`);
        deleteTree(place.place.folder);
      }
    });
  }

  test(`${style}, an edit between a kill in the switch and the next start is kept`, async (t) => {
    const disk = new DiskSteps(t);
    const edited = new Set();
    for (let [step, isHit] = [0, true]; isHit; step++) {
      const place = await downloaded(isAtomic, disk);
      const task = join(place.top, 'task');
      isHit = await disk.withMishap(step, 'kill', () => place.update(version(2)));
      if (isInterrupted(place) && existsSync(task)) {
        const text = readFileSync(task, 'utf8');
        edited.add(text);
        openForDisguisedEdit(task)('mine');
        assert.deepEqual(await keptInTheEnd(place), [text.replace('task', 'mine')], `at step ${step}`);
      }
      deleteTree(place.place.folder);
    }
    assert.deepEqual([...edited], ['task 1', 'task 2']);
  });

  test(`${style}, the links of a revert that is killed at any step pass for no edits`, async (t) => {
    const disk = new DiskSteps(t);
    for (let [step, isHit] = [0, true]; isHit; step++) {
      const place = await downloaded(isAtomic, disk);
      await place.update(version(2));
      isHit = await disk.withMishap(step, 'kill', () => place.revert());
      assert.deepEqual(await keptInTheEnd(place), [], `at step ${step}`);
      deleteTree(place.place.folder);
    }
  });
}

test('an edit of the previous version is kept after a revert was refused', async () => {
  const place = await downloaded(true);
  const edit = openForDisguisedEdit(join(place.top, 'task'));
  await place.update(version(2));
  const hint = join(place.place.folder, '.swarmkeeper-versions-lesson/1/lesson/hint');
  openForDisguisedEdit(hint)('also');
  await assert.rejects(place.revert(), { code: 'NO_PREVIOUS' });
  edit('mine');
  assert.deepEqual(await keptInTheEnd(place), ['also 1', 'mine 1']);
});
