import assert from 'node:assert/strict';
import { rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { testManifest } from '../../../peer/base/manifest/testing/test-manifest.ts';
import { FOLDER, readEntries } from './testing/random-trees.ts';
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

    it('goes if it is the log of a database that has arrived', async () => {
      const place = new TestPlace(() => ({}));
      place.style = { onEdit };
      await place.update(lesson({ 'shop.db': 'pages', 'shop.db-wal': 'rows', trip: '1', 'trip-journal': 'day' }));
      await place.update(lesson({ 'shop.db': 'new pages', trip: '2' }, ['shop.db-wal', 'trip-journal']));
      assert.deepEqual(filesOf(place), { 'shop.db': 'new pages', trip: '2', 'trip-journal': 'day' });
    });

    it("keeps the user's files in it when a file takes the place of a folder", async () => {
      const place = new TestPlace(() => ({}));
      place.style = { onEdit };
      await place.update(lesson({ 'closed/plan': 'plan', task: '1' }));
      await place.update(lesson({ task: '2' }, ['closed']));
      writeFileSync(join(place.top, 'closed/mine'), 'notes');
      await place.update(lesson({ closed: 'a file', task: '2' }));
      const files = { closed: 'a file', 'closed (yours)': FOLDER, 'closed (yours)/mine': 'notes', task: '2' };
      assert.deepEqual(filesOf(place), files);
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

for (const style of [{}, { onEdit: 'keep' }, { onReplaced: 'keep' }, { isAtomic: true }] as const) {
  describe(`With the style ${JSON.stringify(style)}, the copy of a folder or link that a version lacks`, () => {
    const closed = {
      closed: { isFolder: true, mode: 0o700 },
      'closed/deep/plan': 'plan',
      'closed/empty': { isFolder: true },
      'closed/link': { target: 'deep/plan' },
      current: { target: 'task' },
    };
    const copies = {
      closed: FOLDER,
      'closed/deep': FOLDER,
      'closed/deep/plan': 'plan',
      'closed/empty': FOLDER,
      'closed/link': '-> deep/plan',
      current: '-> task',
    };

    async function begin() {
      const place = new TestPlace(() => ({}));
      place.style = style;
      await place.update(lesson({ ...closed, 'closed too': 'x', task: '1' }));
      await place.update(lesson({ task: '2' }, ['closed', 'current']));
      return place;
    }

    it('stays whole through several versions, and as closed as it was', async () => {
      const place = await begin();
      await place.update(lesson({ task: '3' }, ['closed', 'current']));
      await place.update(lesson({ task: '4' }, ['closed', 'current']));
      assert.deepEqual([filesOf(place), place.kept], [{ ...copies, task: '4' }, []]);
      assert.equal(statSync(join(place.top, 'closed')).mode & 0o077, 0);
    });

    it('stays when the user goes back to the previous version', async () => {
      const place = await begin();
      const { lacking } = await place.revert();
      assert.deepEqual([filesOf(place), lacking], [{ ...copies, 'closed too': 'x', task: '1' }, []]);
    });

    it('is updated when it returns', async () => {
      const place = await begin();
      await place.update(lesson({ ...closed, 'closed/deep/plan': 'new', current: { target: 'closed' }, task: '3' }));
      const updated = { ...copies, 'closed/deep/plan': 'new', current: '-> closed', task: '3' };
      assert.deepEqual([filesOf(place), place.kept], [updated, []]);
    });

    it('goes once the publisher has deleted it', async () => {
      const place = await begin();
      await place.update(lesson({ task: '3' }));
      assert.deepEqual([filesOf(place), place.kept], [{ task: '3' }, []]);
    });
  });
}
