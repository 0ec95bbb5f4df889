import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { entriesOf, readEntries, writeEntries } from './testing/random-trees.ts';
import { PIECE_LENGTH, TestPlace, versionOf } from './testing/test-place.ts';

type Files = Record<string, string>;

async function following(first: Files) {
  const place = new TestPlace(() => ({}));
  place.style = { onEdit: 'keep' };
  const folder = {
    place,
    publish: (files: Files) => place.update(versionOf(entriesOf(files))),
    write: (path: string, text: string) => fs.writeFileSync(join(place.top, path), text),
    files: () => Object.fromEntries([...readEntries(place.top)].filter(([, text]) => text !== '/')),
  };
  await folder.publish(first);
  return folder;
}

describe('An update that leaves edits', () => {
  const edits = {
    longer: ['task', 'my answer'],
    'of the same length': ['task', 'TASK'],
    'of an empty file': ['', 'mine'],
  };
  for (const [kind, [task, mine]] of Object.entries(edits)) {
    it(`delivers the neighbours of an edit, and keeps one copy when the publisher changes the file: ${kind}`, async () => {
      const { place, publish, write, files } = await following({ a: '1', task, z: '1' });
      write('task', mine);
      for (const text of ['2', 'three', '4']) {
        await publish({ a: text, task, z: text });
        assert.deepEqual(files(), { a: text, task: mine, z: text });
      }
      for (const text of ['new', 'newer']) await publish({ a: '4', task: text });
      assert.deepEqual([files(), place.kept.length], [{ a: '4', task: 'newer', 'task (edited)': mine }, 1]);
    });
  }

  it('loses no edit that comes after its check of the folder, and takes none for published', async () => {
    const { place, publish, write, files } = await following({ changed: 'one', deleted: 'one', same: 'one' });
    place.beforeSwitch = () => {
      place.beforeSwitch = () => {};
      for (const path of ['changed', 'deleted', 'same']) write(path, 'my answer');
    };
    await publish({ changed: 'two', same: 'one' });
    const kept = { 'changed (edited)': 'my answer', 'deleted (edited)': 'my answer' };
    assert.deepEqual(files(), { changed: 'two', same: 'my answer', ...kept });
    await publish({ changed: 'two', same: 'two' });
    assert.deepEqual(files(), { changed: 'two', same: 'two', 'same (edited)': 'my answer', ...kept });
  });

  it('keeps a late edit that leaves the length and the time as they were, as tag editors do', async () => {
    const { place, publish, write, files } = await following({ song: 'one', z: '1' });
    const { atime, mtime } = fs.statSync(join(place.top, 'song'));
    place.beforeSwitch = () => {
      place.beforeSwitch = () => {};
      write('song', 'ONE');
      fs.utimesSync(join(place.top, 'song'), atime, mtime);
    };
    await publish({ song: 'two', z: '1' });
    assert.deepEqual(files(), { song: 'two', 'song (edited)': 'ONE', z: '1' });
  });

  it('fetches no piece for the sake of an edited file', async () => {
    const first = { a: 'a', large: 'x'.repeat(3 * PIECE_LENGTH), m: 'm'.repeat(2 * PIECE_LENGTH), z: '1' };
    const { place, publish, write, files } = await following(first);
    write('large', 'mine');
    await publish(first);
    assert.equal(place.work.fetched, 0);
    await publish({ ...first, z: '2' });
    assert.deepEqual([place.work.fetched, files()], [1, { ...first, large: 'mine', z: '2' }]);
  });

  it('notices an edit of a file whose only piece was lost with its neighbour', async () => {
    const { publish, write, files } = await following({ a: 'a', b: 'b' });
    write('a', 'mine');
    await publish({ a: 'a', b: 'b' });
    write('b', 'B');
    await publish({ a: 'a', b: 'c' });
    assert.deepEqual(files(), { a: 'mine', b: 'c', 'b (edited)': 'B' });
  });

  it('restores a deleted file, and replaces one whose edit was undone without a copy', async () => {
    const { place, publish, write, files } = await following({ a: 'a', b: 'b' });
    for (const path of ['a', 'b']) write(path, 'mine');
    await publish({ a: 'a', b: 'b' });
    fs.rmSync(join(place.top, 'a'));
    write('b', 'b');
    await publish({ a: 'a', b: 'new' });
    assert.deepEqual(files(), { a: 'a', b: 'new' });
  });

  it('is followed by one that restores the published bytes, and keeps the edit', async () => {
    const { place, publish, write, files } = await following({ task: 'one', z: '1' });
    write('task', 'mine');
    await publish({ task: 'one', z: '2' });
    place.style = {};
    await publish({ task: 'one', z: '2' });
    assert.deepEqual(files(), { task: 'one', 'task (edited)': 'mine', z: '2' });
  });

  it("keeps no copy of git's index, unless it has staged changes", async () => {
    const index = (entries: string, count: number) => `DIRC${entries}TREE\0\0\0\x06\0${count} 0\n`;
    const { publish, write, files } = await following({ '.git/index': index('0', 1) });
    for (const [round, count] of [1, 1, -1, 1].entries()) {
      write('.git/index', index(`refreshed ${round}`, count));
      await publish({ '.git/index': index(`${round + 1}`, 1) });
    }
    assert.deepEqual(files(), { '.git/index': index('4', 1), '.git/index (edited)': index('refreshed 2', -1) });
  });
});

it('files that were there before the download count as published if they are equal, and wait in the previous version', async () => {
  const first = { changed: 'one', deleted: 'old', differs: 'one', same: 'x' };
  const place = new TestPlace(() => ({}));
  writeEntries(place.top, entriesOf({ ...first, differs: 'own' }));
  place.found(versionOf(entriesOf(first)));
  await place.update(versionOf(entriesOf({ changed: 'two', differs: 'two', same: 'x' })));
  const mine = { 'differs (edited)': 'own' };
  assert.deepEqual(readEntries(place.top), entriesOf({ changed: 'two', differs: 'two', same: 'x', ...mine }));
  await place.revert();
  assert.equal(readEntries(place.top).get('deleted'), 'old');
});
