import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { testManifest } from '../../base/manifest/testing/test-manifest.ts';
import { readEntries } from './testing/random-trees.ts';
import { PIECE_LENGTH, TestPlace } from './testing/test-place.ts';

const lesson = (files, withheld?: string[]) =>
  testManifest(files, { name: 'lesson', pieceLength: PIECE_LENGTH, withheld });
const filesOf = ({ top }: TestPlace) => Object.fromEntries(readEntries(top));

for (const onEdit of ['rename', 'keep']) {
  describe(`With edits to ${onEdit}, the copy of a file that a version has left out`, () => {
    async function begin() {
      const place = new TestPlace(() => ({}));
      place.style = { onEdit };
      await place.update(lesson({ log: 'first', task: '1', gone: 'x' }));
      await place.update(lesson({ task: '2' }, ['log']));
      return place;
    }

    it('stays through several versions, while a deleted file goes', async () => {
      const place = await begin();
      assert.deepEqual(filesOf(place), { log: 'first', task: '2' });
      await place.update(lesson({ task: '3' }, ['log']));
      assert.deepEqual([filesOf(place), place.kept], [{ log: 'first', task: '3' }, []]);
    });

    it('goes once the publisher has deleted the file', async () => {
      const place = await begin();
      await place.update(lesson({ task: '3' }));
      assert.deepEqual([filesOf(place), place.kept], [{ task: '3' }, []]);
    });

    it("is still the publisher's when the file returns, even with the same bytes", async () => {
      const place = await begin();
      await place.update(lesson({ log: 'first', task: '3' }));
      await place.update(lesson({ log: 'second', task: '3' }));
      assert.deepEqual([filesOf(place), place.kept], [{ log: 'second', task: '3' }, []]);
    });

    it('is not taken for a new file with the same bytes', async () => {
      const place = new TestPlace(() => ({}));
      await place.update(lesson({ log: 'first', task: '1' }));
      await place.update(lesson({ twin: 'first', task: '1' }, ['log']));
      assert.deepEqual(filesOf(place), { log: 'first', twin: 'first', task: '1' });
    });

    it('keeps an edit', async () => {
      const place = await begin();
      writeFileSync(join(place.top, 'log'), 'my notes');
      await place.update(lesson({ log: 'second', task: '2' }));
      assert.deepEqual(filesOf(place), { log: 'second', 'log (edited)': 'my notes', task: '2' });
    });

    it("counts as the user's without the work folder", async () => {
      const place = await begin();
      rmSync(join(place.place.folder, '.swarmkeeper-update-lesson'), { recursive: true });
      await place.update(lesson({ log: 'second', task: '2' }));
      assert.deepEqual(filesOf(place), { log: 'second', 'log (yours)': 'first', task: '2' });
    });

    it('keeps its log if it is a database', async () => {
      const place = new TestPlace(() => ({}));
      place.style = { onEdit };
      await place.update(lesson({ 'shop.db': 'pages', 'shop.db-wal': 'rows', task: '1' }));
      await place.update(lesson({ task: '2' }, ['shop.db']));
      assert.deepEqual(filesOf(place), { 'shop.db': 'pages', 'shop.db-wal': 'rows', task: '2' });
      await place.update(lesson({ 'shop.db': 'all pages', task: '2' }));
      assert.deepEqual([filesOf(place), place.kept], [{ 'shop.db': 'all pages', task: '2' }, []]);
    });
  });
}
