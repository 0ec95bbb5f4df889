import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { testManifest } from '../../../peer/base/manifest/testing/test-manifest.ts';
import { attributesOf } from '../../../peer/disk/tree/testing/disk-tree.ts';
import { readJournal } from '../switch/journal.ts';
import { DiskSteps } from './testing/disk-steps.ts';
import { readEntries } from './testing/random-trees.ts';
import { TestPlace } from './testing/test-place.ts';

// Folders that are read-only or private.

const READ_ONLY = { isFolder: true, mode: 0o500 } as const;
const NOBODY = 65_534;
const lesson = (tree: Parameters<typeof testManifest>[0]) => testManifest(tree, { name: 'lesson' });

/** Runs a test without the rights of root, who may write to any folder. */
async function withPlace(t: TestContext, act: (place: TestPlace, disk: DiskSteps) => Promise<void>): Promise<void> {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls);
  const isRoot = process.geteuid?.() === 0;
  if (isRoot) {
    // This loads the journal's schemas, which an ordinary user may not be able to reach.
    await assert.rejects(readJournal('/dev/null'), { code: 'BAD_WORK_FOLDER' });
    fs.chownSync(place.place.folder, NOBODY, 0);
    process.seteuid!(NOBODY);
  }
  try {
    await act(place, disk);
  } finally {
    if (isRoot) process.seteuid!(0);
    const below = fs.readdirSync(place.top, { recursive: true, encoding: 'utf8' });
    for (const path of below) fs.chmodSync(join(place.top, path), 0o700);
  }
}

test('several files change in a folder below a read-only one', (t) =>
  withPlace(t, async (place) => {
    for (const text of ['old', 'new']) {
      await place.update(lesson({ outer: READ_ONLY, 'outer/in': READ_ONLY, 'outer/in/a': text, 'outer/in/b': text }));
    }
    const entries = readEntries(place.top);
    assert.deepEqual([entries.get('outer/in/a'), entries.get('outer/in/b')], ['new', 'new']);
    for (const path of ['outer', 'outer/in']) assert.equal(attributesOf(place.top, path).mode, 0o500);
  }));

test('what a program writes to a replaced file returns to a read-only folder too', (t) =>
  withPlace(t, async (place) => {
    await place.update(lesson({ logs: READ_ONLY, 'logs/log': 'one', task: 'one' }));
    const fd = fs.openSync(join(place.top, 'logs/log'), 'a');
    await place.update(lesson({ logs: READ_ONLY, 'logs/log': 'two', task: 'one' }));
    fs.writeSync(fd, ' and mine');
    fs.closeSync(fd);
    await place.update(lesson({ logs: READ_ONLY, 'logs/log': 'two', task: 'three' }));
    assert.equal(readEntries(place.top).get('logs/log (edited)'), 'one and mine');
    assert.equal(attributesOf(place.top, 'logs').mode, 0o500);
  }));

test('a kill at any step leaves a read-only folder as it was, or as it will be', (t) =>
  withPlace(t, async (place, disk) => {
    await place.update(lesson({ outer: READ_ONLY, 'outer/a': 'first' }));
    for (let [step, isHit] = [0, true]; isHit; step++) {
      const next = lesson({ outer: READ_ONLY, 'outer/a': `step ${step}` });
      isHit = await disk.withMishap(step, 'kill', () => place.update(next));
      await place.recover();
      const state = [fs.readdirSync(join(place.top, 'outer')), attributesOf(place.top, 'outer').mode];
      assert.deepEqual(state, [['a'], 0o500], `step ${step}`);
      await place.update(next);
    }
  }));
