// Previews with tick boxes, and what a folder remembers of them.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { rename, rm, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { KEY_VARIABLE } from '../../../../cluster/transport/member-key.ts';
import { readMemberKey } from '../../../../cluster/transport/read-member-key.ts';
import type { Tick } from '../../../../peer/disk/tree/source.ts';
import { waitFor } from '../../../../runtime/testing/wait-for.ts';
import { MARK } from '../../../base/limits.ts';
import { pathOf } from '../../../base/listed-entries.ts';
import { Paths } from '../../../paths/paths.ts';
import { Room, type RoomMachine } from '../../testing/room.ts';
import type { SendPreview, SendRequest } from './previews.ts';

const KEY = readMemberKey(undefined, { [KEY_VARIABLE]: randomBytes(32).toString('hex') })!;
const on = (path: string) => ({ path, isTicked: true });
const off = (path: string) => ({ path, isTicked: false });

async function openRoom(t: TestContext) {
  const room = new Room(t);
  const teacher = await room.machine('teacher', KEY);
  for (const name of ['questions', 'log', 'private/hint', 'private/solutions']) await room.write(`exam/${name}`, name);
  const restart = async () => {
    await teacher.control.close();
    Object.assign(teacher, await room.machine('teacher', KEY));
    await teacher.control.restore();
  };
  return { room, teacher, restart, path: room.path('exam') };
}

async function preview({ service }: RoomMachine, request: SendRequest): Promise<SendPreview> {
  return await (await service.previews()).preview({ ...request, withTree: true }, new AbortController().signal);
}

function marked({ tree }: SendPreview, mark: number): string[] {
  const paths = tree!.folders.flatMap(({ path, names, marks }) =>
    names.filter((_, at) => marks[at] & mark).map((name) => (path ? `${path}/${name}` : name)),
  );
  return paths.sort();
}

/** Returns the paths of the shared files, or the code with which the share fails. */
async function confirm(sender: RoomMachine, request: SendRequest, ticks: Tick[], shown?: SendPreview) {
  const { token, tree } = shown ?? (await preview(sender, request));
  const share = await (await sender.service.previews()).send({ ...request, ticks }, token, tree!.id);
  await waitFor('the share', () => share.state === 'done' || share.state === 'failed');
  return share.error?.code ?? (await filesOf(sender, share.sha1!));
}

async function filesOf({ control }: RoomMachine, sha1: string): Promise<string[]> {
  return (await control.files((await control.status(sha1)).sha1)).map(({ path }) => path.replace(/^.*?\//, '')).sort();
}

describe('a preview with ticks', { concurrency: true }, () => {
  test('shares exactly the ticked files that it has shown', async (t) => {
    const { room, teacher, path } = await openRoom(t);
    const request = { share: path };
    const ticks = [off('log'), off('private'), on('private/hint')];
    for (const name of ['marks', 'questions', 'private/hint']) {
      const shown = await preview(teacher, request);
      await room.write(`exam/${name}`, 'unseen');
      assert.equal(await confirm(teacher, request, ticks, shown), 'CHANGED', name);
    }
    await assert.rejects(confirm(teacher, request, [off('')]), { code: 'EMPTY' });
    const shown = await preview(teacher, request);
    await assert.rejects(confirm(teacher, { ...request, watch: true }, [], shown), { code: 'CHANGED' });
    assert.deepEqual(teacher.control.contents, []);
    for (const name of ['log', 'private/later']) await room.write(`exam/${name}`, 'of no concern');
    assert.deepEqual(await confirm(teacher, request, ticks, shown), ['marks', 'private/hint', 'questions']);
  });

  test('keeps unticked files out of every version of a watched folder', async (t) => {
    const { room, teacher, restart, path } = await openRoom(t);
    const request = { share: path, watch: true };
    const shown = await preview(teacher, request);
    await room.write('exam/marks', 'unseen');
    assert.equal(await confirm(teacher, request, [], shown), 'CHANGED');
    assert.deepEqual(teacher.control.contents, []);
    assert.deepEqual(await confirm(teacher, request, [off('private'), off('marks')]), ['log', 'questions']);
    await restart();
    for (const name of ['private/later', 'task']) await room.write(`exam/${name}`, name);
    const { id } = teacher.control.contents[0];
    await waitFor('the next version', async () => (await filesOf(teacher, id)).join() === 'log,questions,task');
    assert.ok((await preview(teacher, { share: path })).isWatched);
  });

  test('starts from the exclusions of any earlier share', async (t) => {
    const { room, teacher, restart, path } = await openRoom(t);
    const command = await room.open('teacher', 'nothing', { key: KEY });
    await command.send(path, ['pupil'], { exclude: ['private'] });
    await command.close();
    await symlink(path, room.path('latest'));
    const toPupil = { path, to: ['pupil'] };
    for (const request of [toPupil, { share: path }, { share: room.path('latest') }]) {
      assert.deepEqual(marked(await preview(teacher, request), MARK.unticked), ['private/hint', 'private/solutions']);
    }
    assert.deepEqual(await confirm(teacher, toPupil, [on('private/hint'), off('log')]), ['private/hint', 'questions']);
    await teacher.control.remove(teacher.control.contents[0].id);
    await restart();
    await room.write('exam/private/marks', 'new');
    assert.deepEqual(await confirm(teacher, { share: path }, []), ['private/hint', 'questions']);
  });

  test('keeps the exclusions of a delivery after another command has sent everything', async (t) => {
    const { room, teacher, path } = await openRoom(t);
    const { id } = await teacher.control.send(path, ['pupil'], { exclude: ['private'] });
    const command = await room.open('teacher', 'nothing', { key: KEY });
    await command.send(path, ['colleague']);
    await room.write('exam/marks', 'new');
    assert.deepEqual((await preview(teacher, { correct: id })).files.paths, ['log', 'marks', 'questions']);
    await command.send(path, ['colleague'], { exclude: ['marks'] });
    assert.deepEqual((await preview(teacher, { correct: id })).files.paths, ['log', 'questions']);
  });

  test('honours what release 0.6.0 has stored, also after `remove`', async (t) => {
    const { room, teacher, restart, path } = await openRoom(t);
    const exclude = ['private'];
    const { id, sha1 } = await teacher.control.send(path, ['pupil'], { exclude });
    await rm(room.path('teacher-data/versions/choices'), { recursive: true });
    await teacher.peer.paths.entries.get(id)!.save({ choices: { sent: { sha1, exclude } } });
    await restart();
    assert.equal(teacher.peer.paths.entries.get(id)!.saved.choices, undefined);
    assert.deepEqual((await preview(teacher, { correct: id })).files.paths, ['log', 'questions']);
    await teacher.control.remove(id);
    assert.deepEqual((await preview(teacher, { share: path })).files.paths, ['log', 'questions']);
  });

  test('unticks what was received privately, even if it was edited, renamed, replaced or removed', async (t) => {
    const { room, teacher } = await openRoom(t);
    const pupil = await room.machine('pupil', KEY);
    for (const text of ['first', 'second']) {
      await room.write('answers/sheet', text);
      await (await pupil.control.send(room.path('answers'), ['teacher'], { keepEdits: true })).completed();
    }
    const [item] = teacher.control.contents;
    await room.write(join(pathOf(item), 'sheet'), 'marked');
    await rename(pathOf(item), join(item.folder, 'anna'));
    await teacher.control.remove(item.id);
    await room.write('teacher/own', 'mine');
    const request = { share: room.path('teacher') };
    const shown = await preview(teacher, request);
    assert.match(marked(shown, MARK.received).join(), /^from-\S+\/anna\/sheet,from-\S+\/answers \(replaced .*\/sheet$/);
    assert.deepEqual(await confirm(teacher, request, []), ['own']);
    assert.deepEqual(await confirm(teacher, { path: request.share, to: ['pupil'] }, []), ['own']);
    assert.deepEqual(await confirm(teacher, { share: join(item.folder, 'anna/sheet') }, []), ['sheet']);
  });

  test('shares a secret only with a tick of its own, and starts without that tick the next time', async (t) => {
    const { room, teacher } = await openRoom(t);
    for (const name of ['main', 'deploy/id_rsa']) await room.write(`app/${name}`, name);
    const request = { share: room.path('app') };
    assert.deepEqual((await preview(teacher, request)).tree!.privatePaths, ['deploy/id_rsa']);
    assert.deepEqual(await confirm(teacher, request, [on('deploy')]), ['main']);
    assert.deepEqual(await confirm(teacher, request, [on('deploy/id_rsa')]), ['deploy/id_rsa', 'main']);
    assert.deepEqual(marked(await preview(teacher, request), MARK.unticked), ['deploy/id_rsa']);
    assert.deepEqual(marked(await preview(teacher, { path: request.share, to: ['pupil'] }), MARK.unticked), []);
  });

  test('a correction keeps its exclusions, even if a later command has lifted them for others', async (t) => {
    const { room, teacher, path } = await openRoom(t);
    const { id } = await teacher.control.send(path, ['pupil'], { exclude: ['private'], keepEdits: true });
    const command = await room.open('teacher', 'nothing');
    assert.deepEqual((await command.share(path, { include: ['private'] })).leftOut, []);
    assert.deepEqual((await preview(teacher, { correct: id })).files.paths, ['log', 'questions']);
  });

  for (const [option, place] of [
    ['keepEdits', /^exam \(replaced /],
    ['update', /^\.swarmkeeper-update-exam/],
  ] as const) {
    for (const isPublic of [false, true]) {
      test(`leaves an unticked file on the machines of a ${isPublic ? 'share' : 'send'} with ${option}`, async (t) => {
        const { room, teacher, path } = await openRoom(t);
        const pupil = await room.machine('pupil', KEY);
        const how = { [option]: true };
        const { control } = teacher;
        const { id } = await (isPublic ? control.share(path) : control.send(path, ['pupil'], how));
        if (isPublic) await control.offer(id, ['pupil'], how);
        const arrived = () => waitFor('the pupil', async () => (await control.status(id)).delivery?.done === 1);
        await arrived();
        const folder = dirname(pathOf(pupil.control.contents[0]));
        await confirm(teacher, { correct: id }, [off('private/solutions')]);
        await arrived();
        const copies = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((each) =>
          /solutions$/.test(each),
        );
        assert.equal(copies.length, 1);
        assert.match(copies[0], place);
      });
    }
  }

  for (const watch of [false, true]) {
    test(`tells the truth about a cancelled share${watch ? ' that is watched' : ''}, however late that is`, async (t) => {
      const { teacher, path } = await openRoom(t);
      const { shares } = teacher.service;
      const moments = [
        () => true,
        () => shares.all[0].state === 'hashing',
        () => shares.all[0].bytesHashed > 0,
        () => teacher.control.contents.length > 0,
        () => teacher.control.contents[0]?.state === 'seeding',
      ];
      for (const hasCome of moments) {
        const share = shares.begin(path, { watch });
        while (!hasCome() && share.state !== 'done') await setImmediate();
        const isDone = (await shares.cancel(share.id)).state === 'done';
        assert.deepEqual([teacher.control.contents.length, shares.all.length], [+isDone, +isDone], String(hasCome));
        if (isDone) await teacher.control.remove(share.sha1!);
        if (isDone) shares.remove(share.id);
      }
    });
  }
});

test("an editor's backup of a file may be as secret as the file", async (t) => {
  const { room, teacher, path } = await openRoom(t);
  const backups = ['#solutions#', '.solutions.swp', 'private/solutions~', 'solutions.BAK'];
  for (const name of [...backups, '~draft', 'feedback']) await room.write(`exam/${name}`, name);
  assert.deepEqual(marked(await preview(teacher, { path, to: ['lab'] }), MARK.secret), backups);
});

test("an editor's backup starts with the tick of its original, and then leaves as its own box shows", async (t) => {
  const { room, teacher, path } = await openRoom(t);
  const request = { share: path };
  await room.write('exam/questions~', 'seen');
  assert.deepEqual(await confirm(teacher, request, [off('private'), off('log'), off('questions')]), ['questions~']);
  await room.write('exam/log~', 'later');
  assert.ok(marked(await preview(teacher, request), MARK.unticked).includes('log~'));
  assert.deepEqual(await confirm(teacher, request, [on('log')]), ['log', 'questions~']);
  assert.deepEqual(await confirm(teacher, request, [on('log~'), off('log')]), ['log~', 'questions~']);
});

test('a preview tells how many files it has found, for as long as it is under way', async (t) => {
  const { teacher, path } = await openRoom(t);
  const previews = await teacher.service.previews();
  const { survey } = Paths.prototype;
  const seen: number[] = [];
  // A scan of four files ends before its first report.
  t.mock.method(Paths.prototype, 'survey', function (scanned, options) {
    options.onFound(3);
    seen.push(previews.filesFound('mine'), previews.filesFound('another'));
    return survey.call(this, scanned, options);
  });
  await previews.preview({ share: path, progressId: 'mine' }, new AbortController().signal);
  assert.deepEqual([...seen, previews.filesFound('mine')], [3, 0, 0]);
});
