import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { testManifest } from '../manifest/testing/test-manifest.ts';
import { attributesOf } from '../tree/testing/disk-tree.ts';
import './switch/journal-schemas.ts';
import { DISK_KINDS, DiskSteps } from './testing/disk-steps.ts';
import { readEntries } from './testing/random-trees.ts';
import { TestPlace } from './testing/test-place.ts';

// Folders that are read-only or private. The schemas are loaded above, because an ordinary user may not be able to read them.

const READ_ONLY = { isFolder: true, mode: 0o500 } as const;
const NOBODY = 65_534;
const lesson = (tree: Parameters<typeof testManifest>[0]) => testManifest(tree, { name: 'lesson' });

/** Runs a test without the rights of root, who may write to any folder. */
async function withPlace(t: TestContext, act: (place: TestPlace) => Promise<void>): Promise<void> {
  const disk = new DiskSteps(t);
  const place = new TestPlace(() => disk.calls);
  const isRoot = process.geteuid?.() === 0;
  if (isRoot) {
    fs.chownSync(place.place.folder, NOBODY, 0);
    process.seteuid!(NOBODY);
  }
  try {
    await act(place);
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

test('a private folder that the user creates during a switch stays private', {
  skip: DISK_KINDS[0] !== 'exchange' && 'needs a system that exchanges folders',
}, async (t) => {
  const disk = new DiskSteps(t);
  let onHidden = () => {};
  const place = new TestPlace(() => ({ ...disk.calls, waitForReaders: async () => onHidden() }));
  await place.update(lesson({ a: 'old', b: 'old' }));
  onHidden = () => {
    onHidden = () => {};
    fs.mkdirSync(join(place.top, 'diary'), { mode: 0o700 });
    fs.writeFileSync(join(place.top, 'diary/today'), 'mine');
  };
  await place.update(lesson({ a: 'new', b: 'new' }));
  assert.equal(readEntries(place.top).get('diary/today'), 'mine');
  assert.equal(attributesOf(place.top, 'diary').mode, 0o700);
});
