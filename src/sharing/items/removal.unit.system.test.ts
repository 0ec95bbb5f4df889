// Each test compares the plan of a removal with what then leaves the disk.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { lstatSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { KEY_VARIABLE } from '../../cluster/transport/member-key.ts';
import { readMemberKey } from '../../cluster/transport/read-member-key.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { pathOf } from '../base/listed-entries.ts';
import { openForDisguisedEdit } from '../update/stage/testing/disguised-edit.ts';
import { lessonUsers } from '../update/testing/lesson-users.ts';
import { TestSite } from '../urls/testing/test-site.ts';
import { UrlUser } from '../urls/testing/url-user.ts';
import type { LocalPeer } from './local-peer.ts';
import { HOST, Room } from './testing/room.ts';

const KEY = readMemberKey(undefined, { [KEY_VARIABLE]: randomBytes(32).toString('hex') })!;

function filesIn(folder: string): string[] {
  const below = (name: string) =>
    lstatSync(join(folder, name)).isDirectory() ? filesIn(join(folder, name)).map((each) => `${name}/${each}`) : name;
  return readdirSync(folder).flatMap(below).sort();
}

/** Removes an item with its files. Returns the kinds of the deleted ones, and the paths of those that are left. */
async function removeAsPlanned(peer: LocalPeer, id: string): Promise<{ kinds: string[]; left: string[] }> {
  const plan = await peer.planRemoval(id);
  const before = filesIn(plan.folder!);
  await peer.remove(id, { deleteFiles: true, planId: plan.id });
  const left = filesIn(plan.folder!);
  const gone = before.filter((path) => !left.includes(path));
  assert.deepEqual(plan.deleted.map(({ path }) => path).sort(), gone);
  if (gone.length > 0) assert.deepEqual(plan.kept.toSorted(), left);
  return { kinds: [...new Set(plan.deleted.map(({ kind }) => kind))].sort(), left };
}

async function teacherAndPupil(t: TestContext) {
  const machine = lessonUsers(t);
  const [teacher, pupil] = await Promise.all([machine(), machine()]);
  return { teacher, pupil };
}

for (const atomic of [false, true]) {
  test(`the plan has the links and the hidden versions${atomic ? ' of --atomic' : ''}`, async (t) => {
    const { teacher, pupil } = await teacherAndPupil(t);
    for (const task of ['one', 'two', 'three']) {
      const sha1 = await teacher.publish({ task, 'more/same': 'same', link: '-> task' });
      await pupil.get(sha1, teacher, { update: true, atomic });
    }
    const kinds = atomic ? ['version', 'work'] : ['file', 'version', 'work'];
    assert.deepEqual(await removeAsPlanned(pupil.peer, pupil.peer.contents[0].id), { kinds, left: [] });
    assert.deepEqual(readdirSync(pupil.downloads), []);
  });
}

test('an edit of --atomic that keeps the length and the time survives a restart and the removal', async (t) => {
  const { teacher, pupil } = await teacherAndPupil(t);
  const sha1 = await teacher.publish({ task: 'task', same: 'same' });
  const { id } = await pupil.get(sha1, teacher, { update: true, atomic: true });
  await pupil.peer.close();
  openForDisguisedEdit(join(pupil.lesson, 'task'))('mine');
  await pupil.restart();
  await pupil.peer.remove(id, { deleteFiles: true });
  assert.deepEqual(filesIn(pupil.downloads), ['lesson (yours)/task (edited)']);
});

for (const atomic of [false, true]) {
  for (const version of ['present', 'previous']) {
    for (const updates of [0, 2]) {
      const where = `the ${version} version${atomic ? ' of --atomic' : ''}`;
      test(`an edit of ${where} that keeps the length and the time survives ${updates} updates and the removal`, async (t) => {
        const { teacher, pupil } = await teacherAndPupil(t);
        let number = 0;
        const getNext = async () => {
          const sha1 = await teacher.publish({ task: `task ${++number}`, same: 'same' });
          await pupil.get(sha1, teacher, { update: true, atomic });
        };
        await getNext();
        await getNext();
        const edit = openForDisguisedEdit(join(pupil.lesson, 'task'));
        if (version === 'previous') await getNext();
        edit('mine');
        for (let count = 0; count < updates; count++) await getNext();

        const { id } = pupil.peer.contents[0];
        const { id: planId, deleted } = await pupil.peer.planRemoval(id);
        const textOf = (path: string) => readFileSync(join(pupil.downloads, path), 'utf8');
        assert.ok(deleted.every(({ path, kind }) => kind === 'work' || textOf(path) !== 'mine 2'));
        await pupil.peer.remove(id, { deleteFiles: true, planId });
        assert.deepEqual(filesIn(pupil.downloads).map(textOf), ['mine 2']);
      });
    }
  }
}

test('the plan has the files of an update under way', async (t) => {
  const room = new Room(t);
  const [teacher, pupil] = await Promise.all([
    room.open('teacher', 'everything', { uploadRate: 100_000 }),
    room.open('pupil'),
  ]);
  const options = { update: true, peers: [{ host: HOST, port: teacher.port }] };
  const getNext = async () => await pupil.get((await teacher.share(room.path('lesson'))).sha1, options);
  await room.write('lesson/task', 'one');
  await (await getNext()).completed();
  await room.write('lesson/film', randomBytes(3_000_000));
  const { id, sha1 } = await getNext();
  await waitFor('a piece', async () => (await pupil.status(sha1)).bytesDone > 50_000);
  await pupil.pause(id);
  assert.deepEqual(await removeAsPlanned(pupil, id), { kinds: ['file', 'work'], left: [] });
});

test('the plan has parts under their own names, and no file that has not begun', async (t) => {
  const room = new Room(t);
  const [teacher, pupil] = await Promise.all([
    room.open('teacher', 'everything', { uploadRate: 100_000 }),
    room.open('pupil'),
  ]);
  for (const name of ['a', 'b', 'c', 'd']) await room.write(`films/${name}`, randomBytes(2_000_000));
  const { sha1 } = await teacher.share(room.path('films'));
  const { id } = await pupil.get(sha1, { peers: [{ host: HOST, port: teacher.port }], files: ['a', 'b'] });
  await waitFor('a piece', async () => (await pupil.status(sha1)).bytesDone > 0);
  await pupil.pause(id);
  const { deleted } = await pupil.planRemoval(id);
  assert.ok(deleted.reduce((sum, { size }) => sum + size, 0) <= 4_000_000 + 2 ** 21);
  assert.deepEqual(await removeAsPlanned(pupil, id), { kinds: ['part'], left: [] });
});

test('edited, added and shared files stay, also in the folders of replaced files', async (t) => {
  const room = new Room(t);
  const [teacher, pupil] = await Promise.all([room.machine('teacher', KEY), room.machine('pupil', KEY)]);
  for (const text of ['one', 'two', 'three', 'four']) {
    for (const name of ['a', 'b', 'deep/c']) await room.write(`exam/${name}`, text);
    const { id } = await teacher.control.send(room.path('exam'), ['pupil'], { keepEdits: true });
    await waitFor('the pupil', async () => (await teacher.control.status(id)).delivery?.done === 1);
  }
  const [item] = pupil.control.contents;
  const folder = dirname(pathOf(item));
  const [shared, ...replaced] = readdirSync(folder).filter((name) => name.includes('(replaced'));
  assert.equal(replaced.length, 2);
  await pupil.control.share(join(folder, shared, 'deep/c'));
  const mine = ['exam', ...replaced].flatMap((top) => [`${top}/a`, `${top}/notes`]);
  for (const path of mine) writeFileSync(join(folder, path), 'mine');
  openForDisguisedEdit(join(folder, replaced[0], 'b'))('x');

  const { kinds, left } = await removeAsPlanned(pupil.control, item.id);
  assert.deepEqual(kinds, ['file', 'replaced', 'work']);
  assert.deepEqual(
    left,
    [...mine, `${replaced[0]}/b`, ...['a', 'b', 'deep/c'].map((name) => `${shared}/${name}`)].sort(),
  );
});

test('a file that changes after the plan stops the removal, and one that appears stays', async (t) => {
  const { teacher, pupil } = await teacherAndPupil(t);
  const { id } = await pupil.get(await teacher.publish({ a: 'one', b: 'two' }), teacher);
  const refuses = async (change: () => unknown) => {
    const { id: planId } = await pupil.peer.planRemoval(id);
    await change();
    const before = pupil.entries();
    await assert.rejects(pupil.peer.remove(id, { deleteFiles: true, planId }), { code: 'CHANGED' });
    assert.deepEqual([pupil.entries(), pupil.listed().length], [before, 1]);
  };
  await refuses(async () =>
    pupil.get(await teacher.publish({ a: 'one', b: 'new', c: 'new' }), teacher, { update: true }),
  );
  await refuses(() => writeFileSync(join(pupil.lesson, 'a'), 'ONE'));

  const { id: planId } = await pupil.peer.planRemoval(id);
  writeFileSync(join(pupil.lesson, 'late'), 'mine');
  await pupil.peer.remove(id, { deleteFiles: true, planId });
  assert.deepEqual(pupil.entries(), { a: 'ONE', late: 'mine' });
});

for (const atomic of [false, true]) {
  test(`the first plan during a repair${atomic ? ' of --atomic' : ''} is the one that is carried out`, async (t) => {
    const { teacher, pupil } = await teacherAndPupil(t);
    const sha1 = await teacher.publish({ a: 'task', b: 'two', link: '-> b' });
    const { id } = await pupil.get(sha1, teacher, { update: atomic, atomic });
    await teacher.peer.close();
    openForDisguisedEdit(join(pupil.lesson, 'a'))('mine');
    await pupil.start(sha1, undefined, { update: true });
    await pupil.peer.pause(id);
    const plan = await pupil.peer.planRemoval(id);
    assert.deepEqual(await pupil.peer.planRemoval(id), plan);
    const before = filesIn(pupil.downloads);
    await pupil.peer.remove(id, { deleteFiles: true, planId: plan.id });
    const textOf = (path: string) => readFileSync(join(pupil.downloads, path), 'utf8');
    assert.deepEqual(filesIn(pupil.downloads).map(textOf), ['mine']);
    assert.deepEqual(
      plan.deleted.map(({ path }) => path).sort(),
      before.filter((path) => !path.endsWith('lesson/a')),
    );
  });
}

test('a repair continues after the plan was requested', async (t) => {
  const { teacher, pupil } = await teacherAndPupil(t);
  const { id, sha1 } = await pupil.get(await teacher.publish({ a: 'one', b: 'two' }), teacher);
  await teacher.peer.pause(sha1);
  writeFileSync(join(pupil.lesson, 'a'), 'mine');
  await pupil.start(sha1, undefined, { update: true });
  await pupil.peer.planRemoval(id);
  await teacher.peer.resume(sha1);
  await pupil.get(sha1, teacher, { update: true });
  assert.deepEqual(pupil.entries(), { a: 'one', 'a (edited)': 'mine', b: 'two' });
});

for (const atomic of [false, true]) {
  test(`${atomic ? 'an atomic' : 'a'} download that was sent on is deleted with its delivery`, async (t) => {
    const { teacher, pupil } = await teacherAndPupil(t);
    const sha1 = await teacher.publish({ task: 'one', link: '-> task' });
    const { id } = await pupil.get(sha1, teacher, { update: atomic, atomic });
    await pupil.peer.send(pupil.lesson, ['friend']);
    // Without the delivery's own row, its files would be pulled from under it.
    assert.deepEqual((await pupil.peer.planRemoval(sha1)).deleted, []);
    assert.deepEqual((await removeAsPlanned(pupil.peer, id)).left, []);
  });
}

test('a download that was shared stays', async (t) => {
  const { teacher, pupil } = await teacherAndPupil(t);
  const { id } = await pupil.get(await teacher.publish({ task: 'one', link: '-> task' }), teacher);
  await pupil.peer.share(pupil.lesson);
  assert.deepEqual(await removeAsPlanned(pupil.peer, id), { kinds: [], left: ['lesson/link', 'lesson/task'] });
});

for (const share of [false, true]) {
  test(`the plan has the file from a URL that was sent on${share ? ' and shared' : ''}`, async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t, 'everything');
    const { id } = await user.get(site.url(), { share });
    await user.peer.send(user.path('file.bin'), ['friend']);
    assert.deepEqual(readFileSync(user.path('file.bin')), site.bytes);
    assert.deepEqual(await removeAsPlanned(user.peer, id), { kinds: ['file'], left: [] });
  });
}

test('the plan has the parts of a download from a URL', async (t) => {
  const user = await UrlUser.open(t, 'everything');
  const { id } = await user.getHalf(await TestSite.start(t));
  await user.peer.pause(id);
  assert.deepEqual(await removeAsPlanned(user.peer, id), { kinds: ['part'], left: [] });
});
