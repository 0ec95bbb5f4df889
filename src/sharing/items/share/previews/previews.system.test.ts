import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { mkdir, rename, rm, symlink, utimes } from 'node:fs/promises';
import { describe, type TestContext, test } from 'node:test';
import { KEY_VARIABLE } from '../../../../cluster/transport/member-key.ts';
import { readMemberKey } from '../../../../cluster/transport/read-member-key.ts';
import { waitFor } from '../../../../runtime/testing/wait-for.ts';
import { pathOf } from '../../../base/listed-entries.ts';
import { Room, type RoomMachine } from '../../testing/room.ts';
import type { SendRequest } from './previews.ts';

const newKey = () => readMemberKey(undefined, { [KEY_VARIABLE]: randomBytes(32).toString('hex') })!;
const KEY = newKey();
const exclude = ['solution*'];

async function openRoom(t: TestContext) {
  const room = new Room(t);
  const [teacher, pupil] = await Promise.all([room.machine('teacher', KEY), room.machine('pupil', KEY)]);
  for (const name of ['questions', 'sheet', 'solutions']) await room.write(`exam/${name}`, name);
  const restart = async (key = KEY) => {
    await teacher.control.close();
    Object.assign(teacher, await room.machine('teacher', key));
  };
  return { room, teacher, pupil, restart, path: room.path('exam') };
}

async function preview({ service }: RoomMachine, request: SendRequest) {
  return await (await service.previews()).preview(request, new AbortController().signal);
}

/** Returns the code with which the share fails, if it does. */
async function send(sender: RoomMachine, request: SendRequest, token?: string): Promise<string | undefined> {
  const previews = await sender.service.previews();
  const share = await previews.send(request, token ?? (await preview(sender, request)).token);
  await waitFor('the share', () => share.state === 'done' || share.state === 'failed');
  return share.error?.code;
}

async function arrived({ control }: RoomMachine): Promise<void> {
  await waitFor('the deliveries', () => {
    const missing = control.contents.flatMap(({ delivery }) => delivery?.missing ?? []);
    if (missing.length > 0) throw new Error(JSON.stringify(missing));
    return true;
  });
}

describe('a preview', { concurrency: true }, () => {
  for (const isPublic of [false, true]) {
    for (const option of ['keepEdits', 'update']) {
      test(`corrects a ${isPublic ? 'public' : 'private'} delivery with ${option} after a restart`, async (t) => {
        const { room, teacher, pupil, restart, path } = await openRoom(t);
        const how = { [option]: true };
        const { control } = teacher;
        await room.write('exam/old', 'old');
        const first = isPublic ? control.share(path, { exclude }) : control.send(path, ['pupil'], { exclude, ...how });
        const { id } = await first;
        if (isPublic) await control.offer(id, ['pupil'], how);
        await arrived(teacher);
        const copy = pathOf(pupil.control.contents[0]);
        await room.write(`${copy}/sheet`, 'answers');
        for (const name of ['questions', 'hint', 'solution-2']) await room.write(`exam/${name}`, 'corrected');
        await rm(room.path('exam/old'));
        await restart();
        await waitFor('the peer to notice', () => /paused|downloading/.test(teacher.control.contents[0].state));
        assert.ok(teacher.control.contents[0].isShared);

        teacher.peer.discovery.network.chosenName = 'renamed';
        const { changes, machines, token } = await preview(teacher, { correct: id });
        assert.deepEqual(
          Object.values(changes!).map(({ paths }) => paths),
          [['hint'], ['questions'], ['old']],
        );
        assert.deepEqual(machines, [{ name: 'pupil', state: 'present' }]);
        assert.equal(await send(teacher, { correct: id }, token), undefined);
        await arrived(teacher);
        assert.equal(await room.read(`${copy}/questions`), 'corrected');
        assert.equal(await room.read(`${copy}/sheet`), option === 'keepEdits' ? 'answers' : 'sheet');
        assert.doesNotMatch(readdirSync(copy).join(), /solution/);
        assert.equal((await teacher.control.status(id)).isPrivate, !isPublic);
        assert.equal((await preview(teacher, { correct: id })).changes!.added.count, 0);
      });
    }
  }

  test('compares bytes, is bounded, and is void after any change that would be sent', async (t) => {
    const { room, teacher, restart, path } = await openRoom(t);
    const { id, sha1 } = await teacher.control.send(path, ['pupil'], { exclude });
    const request = { correct: id };
    await utimes(room.path('exam/sheet'), 5, 5);
    assert.equal((await preview(teacher, request)).changes!.changed.count, 0);
    for (const change of [
      () => room.write('exam/sheet', 'SHEET'),
      () => room.write('exam/marks', 'private'),
      () => rm(room.path('exam/marks')),
      () => mkdir(room.path('exam/empty')),
      () => symlink('sheet', room.path('exam/link')),
    ]) {
      const { token } = await preview(teacher, request);
      await change();
      assert.equal(await send(teacher, request, token), 'CHANGED', String(change));
      assert.equal((await teacher.control.status(id)).sha1, sha1);
    }
    for (let index = 0; index < 200; index++) await mkdir(room.path(`exam/more-${index}`));
    const { added } = (await preview(teacher, request)).changes!;
    assert.deepEqual([added.count, added.paths.length, ...added.paths.slice(0, 2)], [202, 200, 'empty/', 'link']);

    await rename(path, room.path('moved'));
    await restart();
    await assert.rejects(preview(teacher, request), /exam is no longer there/);
    assert.ok(teacher.control.contents[0].isShared);
    await rename(room.path('moved'), path);
    assert.equal(await send(teacher, request), undefined);
    await arrived(teacher);
  });

  test('keeps the patterns and the mode of each command, also if the path is chosen again', async (t) => {
    const { room, teacher, path } = await openRoom(t);
    const { id } = await teacher.control.send(path, ['pupil'], { exclude: [...exclude, 'marks'], keepEdits: true });
    await teacher.control.send(path, ['board'], { exclude, update: true, keepOthers: true });
    for (const name of ['marks', 'questions']) await room.write(`exam/${name}`, 'new');
    const { files, dropped } = await preview(teacher, { path, to: ['pupil'] });
    assert.deepEqual([files.paths, dropped], [['questions', 'sheet'], ['board']]);
    assert.equal(await send(teacher, { correct: id }), undefined);
    assert.deepEqual((await preview(teacher, { correct: id })).targets, [
      { to: ['board'], mode: 'mirror' },
      { to: ['pupil'], mode: 'keep-edits' },
    ]);
    await waitFor('the pupil', () => teacher.control.contents[0].delivery?.done === 1);
    await teacher.control.remove(id);
    assert.ok((await preview(teacher, { path, to: ['pupil'] })).wasSentUnlisted);
  });

  test('adds no file to a delivery whose options are unknown, even after a correction', async (t) => {
    const { room, teacher, restart, path } = await openRoom(t);
    await rm(room.path('exam/solutions'));
    const { id, sha1 } = await teacher.control.send(path, ['pupil'], { exclude });
    // Keep only what release 0.5.0 stored.
    const record = { ...teacher.control.deliveries.recordOf(sha1), signed: undefined, latecomers: undefined };
    await teacher.control.deliveries.close();
    await teacher.peer.paths.entries.get(id)!.save({ deliveries: { [sha1]: record } });
    await rm(room.path('teacher-data/versions/choices'), { recursive: true });
    await restart();
    await room.write('exam/questions', 'corrected');
    assert.equal(await send(teacher, { correct: id }), undefined);
    await room.write('exam/solutions', '42');
    for (const request of [{ correct: id }, { path, to: ['pupil'] }]) {
      await assert.rejects(preview(teacher, request), { code: 'UNKNOWN_OPTIONS', message: /solutions/ });
    }
  });

  test('refuses a correction under another key', async (t) => {
    const { teacher, restart, path } = await openRoom(t);
    const { id } = await teacher.control.send(path, ['pupil']);
    await restart(newKey());
    await assert.rejects(preview(teacher, { correct: id }), /another key/);
    assert.deepEqual((await preview(teacher, { path, to: ['pupil', 'typo'] })).machines, [
      { name: 'pupil', state: 'other-key' },
      { name: 'typo', state: 'unknown' },
    ]);
  });

  for (const [what, name, isEdited] of [
    ['an edited file', '/sheet', true],
    ['the edited folder', '', true],
    ['the untouched folder', '', false],
  ] as const) {
    test(`lets a pupil send back ${what}`, async (t) => {
      const { room, teacher, pupil, path } = await openRoom(t);
      await teacher.control.send(path, ['pupil'], { keepEdits: true });
      await arrived(teacher);
      const copy = pathOf(pupil.control.contents[0]);
      const sheet = isEdited ? 'answers' : 'sheet';
      if (isEdited) await room.write(`${copy}/sheet`, sheet);
      assert.equal(await send(pupil, { path: copy + name, to: ['teacher'] }), undefined);
      await arrived(pupil);
      const handedIn = pathOf(teacher.control.contents.find(({ isShared }) => !isShared)!);
      assert.equal(await room.read(name ? handedIn : `${handedIn}/sheet`), sheet);
    });
  }
});
