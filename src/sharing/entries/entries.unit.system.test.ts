import assert from 'node:assert/strict';
import { cpSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { EntryTable } from '../../peer/store/database/entry-table.ts';
import { PlacedContent } from '../../peer/store/placed-content.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { lessonUsers } from '../update/testing/lesson-users.ts';

const idsOf = ({ peer }) => [...new Set(peer.contents.map(({ id }) => id))];

async function lesson(t, localDiscovery = false) {
  const machine = lessonUsers(t, localDiscovery);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  return { teacher, student };
}

test('a shared path has one ID for all versions and audiences, until it is removed', async (t) => {
  const teacher = await lessonUsers(t)();
  await teacher.publish({ task: 'one' });
  const [id] = idsOf(teacher);
  assert.match(id, /^[0-9a-f]{40}$/);
  const sha1 = await teacher.publish({ task: 'a longer one' });
  await teacher.peer.share(teacher.lesson, { isPrivate: true });
  await teacher.peer.pause(id);
  await teacher.restart();
  const rows = teacher.peer.contents.map((each) => `${each.id} ${each.state}`);
  assert.deepEqual(rows, [`${id} paused`, `${id} paused`]);
  assert.equal((await teacher.peer.status(id)).sha1, sha1);

  await teacher.peer.remove(id);
  assert.deepEqual(teacher.listed(), []);
  await teacher.publish({ task: 'one' });
  await assert.rejects(teacher.peer.status(id), { code: 'NOT_FOUND' });
});

for (const options of [{}, { update: true }, { atomic: true }, { follow: true }]) {
  test(`a download with ${JSON.stringify(options)} keeps the ID that it had before its torrent`, async (t) => {
    const { teacher, student } = await lesson(t);
    const sha1 = await teacher.publish({ task: 'one' });
    await student.start(sha1, undefined, options);
    const [id] = idsOf(student);
    await student.restart();
    assert.deepEqual(idsOf(student), [id]);
    assert.equal((await student.get(sha1, teacher)).id, id);
    await student.peer.stopFollowing(id);
    await student.get(await teacher.publish({ task: 'two' }), teacher, { ...options, update: true });
    await student.restart();
    assert.deepEqual([idsOf(student), student.entries()], [[id], { task: 'two' }]);
  });
}

test('the ID of an update by its sha1 leads to the path that it turns out to be for', async (t) => {
  const { teacher, student } = await lesson(t);
  const { id } = await student.get(await teacher.publish({ task: 'one' }), teacher);
  const { sha1 } = await student.start(await teacher.publish({ task: 'two' }), undefined, { update: true });
  const early = await student.peer.status(sha1);
  await student.get(sha1, teacher);
  assert.partialDeepStrictEqual(await student.peer.status(early.id), { id, sha1 });
});

test('a numbered copy does not count as the update of the earlier version beside it', async (t) => {
  const { teacher, student } = await lesson(t);
  await student.get(await teacher.publish({ task: 'one' }), teacher);
  const { sha1, savedAs } = await student.get(await teacher.publish({ task: 'two' }), teacher);
  assert.equal(savedAs, 'lesson (2)');
  await assert.rejects(student.get(sha1, teacher, { update: true }), { code: 'ELSEWHERE' });
});

test('a repair that is cancelled leaves the ID as it was', async (t) => {
  const { teacher, student } = await lesson(t);
  const { id, sha1 } = await student.get(await teacher.publish({ task: 'one' }), teacher, { follow: true });
  await teacher.peer.close();
  writeFileSync(join(student.lesson, 'task'), 'mine');
  await student.start(sha1, undefined, { update: true });
  await student.peer.stopFollowing(id);
  assert.deepEqual(idsOf(student), [id]);
});

test('an ID stands for the update under way, even if the follower has not asked for it', async (t) => {
  const { teacher, student } = await lesson(t);
  const { id } = await student.get(await teacher.publish({ task: 'one' }), teacher, { follow: true });
  const { sha1 } = await student.start('7'.repeat(40), undefined, { update: true, saveAs: 'lesson' });
  assert.equal((await student.peer.status(id)).sha1, sha1);
});

test('a share stays as it was if its bytes cannot be shared from another path', async (t) => {
  const teacher = await lessonUsers(t)();
  const { id, folder } = await teacher.peer.status(await teacher.publish({ task: 'one' }));
  const copy = join(teacher.downloads, 'copy/lesson');
  cpSync(teacher.lesson, copy, { recursive: true });
  t.mock
    .method(PlacedContent.prototype, 'open')
    .mock.mockImplementationOnce(() => Promise.reject(new Error('disk full')));
  await assert.rejects(teacher.peer.share(copy), /disk full/);
  assert.partialDeepStrictEqual(teacher.peer.contents, [{ id, folder }]);
});

test('a download that moves takes its ID along, and its former path gets another', async (t) => {
  const { teacher, student } = await lesson(t);
  const { id } = await student.get(await teacher.publish({ task: 'one' }), teacher);
  await student.peer.resume(id, { saveAs: 'moved' });
  await student.publish({ task: 'mine' });
  await student.restart();
  assert.equal((await student.peer.status(id)).savedAs, 'moved');
  assert.equal(idsOf(student).length, 2);
});

test('removing an entry during its update removes both versions', async (t) => {
  const { teacher, student } = await lesson(t);
  const { id } = await student.get(await teacher.publish({ task: 'one' }), teacher);
  await student.start(await teacher.publish({ task: 'two' }), undefined, { update: true, saveAs: 'lesson' });
  assert.deepEqual([student.listed().length, idsOf(student)], [2, [id]]);
  await student.peer.remove(id, { deleteFiles: true });
  await student.restart();
  assert.deepEqual([student.listed(), existsSync(student.lesson)], [[], false]);
});

test('an awaited name keeps its ID when it arrives', async (t) => {
  const { teacher, student } = await lesson(t, true);
  const { id } = await student.peer.awaited.add({ name: 'lesson', folder: student.downloads });
  const seen = new Set();
  student.peer.on(({ content }) => content && seen.add(content.id));
  await teacher.publish({ task: student.downloads });
  await waitFor('the lesson', () => existsSync(join(student.lesson, 'task')));
  assert.deepEqual([...seen], [id]);
});

test('a row that could not be written goes along with the next one', async (t) => {
  const teacher = await lessonUsers(t)();
  t.mock.method(EntryTable.prototype, 'write').mock.mockImplementationOnce(() => {
    throw Object.assign(new Error('disk full'), { code: 'DISK_FULL' });
  });
  const { id, sha1 } = await teacher.peer.status(await teacher.publish({ task: 'one' }));
  await teacher.start('7'.repeat(40));
  await teacher.restart();
  assert.equal((await teacher.peer.status(sha1)).id, id);
});
