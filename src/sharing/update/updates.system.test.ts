import assert from 'node:assert/strict';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { makeTorrent } from '../../peer/store/create-torrent/make-torrent.ts';
import { Scope } from '../../runtime/scope.ts';
import { smallDisk } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { entriesOf, readEntries, writeEntries } from './stage/testing/random-trees.ts';
import { brief, lessonUsers } from './testing/lesson-users.ts';

const UPDATE = { update: true };
const LARGE = Array.from({ length: 60_000 }, (_, line) => `line ${line}`).join('\n');
const ONE = { 'task.txt': 'one', 'data/large': LARGE, 'old/file': 'old', link: '-> task.txt' };
const TWO = { 'task.txt': 'two!', 'data/large': LARGE, 'new/file': 'new', link: '-> new' };

describe('updates of a peer', { concurrency: true }, () => {
  test('an update replaces the download, keeps the work of its user, is passed on, and can be undone', async (t) => {
    const machine = lessonUsers(t);
    const [teacher, student, other] = await Promise.all([machine(), machine(), machine()]);
    const one = await teacher.publish(ONE);
    assert.equal((await student.get(one, teacher, UPDATE)).update, undefined);
    const first = student.entries();
    const inodes = () => ['', 'data/large'].map((path) => statSync(join(student.lesson, path)).ino);
    const before = inodes();
    writeFileSync(join(student.lesson, 'old/mine'), 'mine');
    writeFileSync(join(student.lesson, 'new'), 'in the way');

    const two = await teacher.publish(TWO);
    const updated = await student.get(two, teacher, UPDATE);
    const kept = { path: join(student.lesson, 'new'), keptAs: join(student.lesson, 'new (yours)'), why: 'added' };
    assert.deepEqual([updated.path, updated.update], [student.lesson, { from: one, state: 'updated', kept: [kept] }]);
    const mine = { old: '/', 'old/mine': 'mine', 'new (yours)': 'in the way' };
    assert.deepEqual(student.entries(), { ...teacher.entries(), ...mine });
    assert.deepEqual([student.listed(), inodes()], [[two], before]);
    assert.equal(statSync(join(student.lesson, 'data/large')).nlink, 1);
    assert.ok(updated.downloaded < LARGE.length / 10, `${updated.downloaded} bytes`);

    await Promise.all([teacher.peer.close(), student.restart()]);
    await other.get(two, student);
    assert.deepEqual(other.entries(), teacher.entries());
    assert.equal((await student.get('lesson', undefined, { previous: true })).sha1, one);
    assert.deepEqual([student.entries(), student.listed()], [{ ...first, ...mine }, [one]]);
    assert.equal((await student.get('lesson', undefined, { previous: true })).sha1, two);

    await student.peer.remove(two, { deleteFiles: true });
    assert.deepEqual([readdirSync(student.downloads), student.entries()], [['lesson'], mine]);
  });

  test('a command finds the download of an earlier run, and keeps an edit even if there is no new version', async (t) => {
    const machine = lessonUsers(t);
    const [teacher, student] = await Promise.all([machine(), machine('downloads')]);
    const one = await teacher.publish(ONE);
    await student.get(one, teacher);
    await student.restart();
    await assert.rejects(student.start('lesson', undefined, { previous: true }), { code: 'NO_PREVIOUS' });
    assert.equal((await student.get(one, teacher, UPDATE)).update?.state, 'unchanged');
    await student.restart();
    writeFileSync(join(student.lesson, 'task.txt'), 'my answer');
    rmSync(join(student.lesson, 'old/file'));
    assert.equal((await student.get(one, teacher, UPDATE)).update?.kept[0].why, 'edited');
    assert.deepEqual(student.entries(), { ...teacher.entries(), 'task (edited).txt': 'my answer' });

    await student.restart();
    assert.deepEqual(readdirSync(student.downloads), ['lesson']);
    writeFileSync(join(student.lesson, 'task.txt'), 'my second answer');
    await student.get(await teacher.publish(TWO), teacher, UPDATE);
    assert.equal(student.entries()['task (edited 2).txt'], 'my second answer');
    await assert.rejects(student.start('lesson', undefined, { previous: true }), {
      code: 'PARTLY_RESTORED',
      message: /edited or deleted: lesson\/task\.txt/,
    });
    assert.equal(student.entries()['old/file'], 'old');
  });

  test('a name leads only to versions of the same publisher, also if only a mode has changed', async (t) => {
    const machine = lessonUsers(t, true);
    const [teacher, student] = await Promise.all([machine(), machine()]);
    await student.get(await teacher.publish(ONE), teacher);
    const two = await teacher.publish(TWO);
    assert.equal((await student.get('lesson', teacher, UPDATE)).sha1, two);
    chmodSync(join(teacher.lesson, 'task.txt'), 0o600);
    assert.equal(await teacher.publish(TWO), two);
    assert.equal((await student.get('lesson', teacher, UPDATE)).update?.state, 'updated');
    assert.equal(statSync(join(student.lesson, 'task.txt')).mode & 0o777, 0o600);

    const stranger = await machine();
    const forged = await stranger.publish({ 'task.txt': 'forged' });
    assert.equal((await student.get('lesson', teacher, UPDATE)).sha1, two);
    assert.deepEqual(student.entries(), teacher.entries());
    await assert.rejects(teacher.get(forged, stranger, UPDATE), /is shared from your own files/);
    const command = await teacher.open('downloads');
    await (await command.get(two, { peers: [{ host: '127.0.0.1', port: teacher.peer.port }] })).completed();
    await assert.rejects(command.get(forged, { ...UPDATE, saveAs: 'lesson' }), { code: 'SHARED' });
    assert.deepEqual(student.entries(), teacher.entries());
  });

  test('a name does not update a download that nobody has signed, but an info hash does', async (t) => {
    const machine = lessonUsers(t, true);
    const [stranger, student] = await Promise.all([machine(), machine()]);
    writeEntries(student.lesson, entriesOf({ 'task.txt': 'from another client' }));
    const { metainfo } = await makeTorrent(student.lesson, { scope: Scope.root() });
    await (await student.peer.get({ bytes: metainfo, called: 'lesson.torrent' })).completed();
    const before = student.entries();
    const other = await stranger.publish({ 'task.txt': 'something else' });
    await student.peer.pause(student.listed()[0]);
    await assert.rejects(student.get('lesson', stranger, UPDATE), { code: 'OTHER_PUBLISHER', message: RegExp(other) });
    assert.deepEqual(student.entries(), before);
    await student.get(other, stranger, { ...UPDATE, overwrite: true });
    assert.equal(student.entries()['task.txt'], 'something else');
  });

  test('an update survives a restart of its peer, and removing it leaves the old version', async (t) => {
    const machine = lessonUsers(t);
    const [teacher, student] = await Promise.all([machine(), machine()]);
    const one = await teacher.publish(ONE);
    await student.get(one, teacher);
    const first = student.entries();
    const two = await teacher.publish(TWO);
    const torrent = { bytes: await teacher.peer.torrent(two), called: 'two' };
    await student.peer.get(torrent, UPDATE);
    await student.peer.remove(two);
    assert.deepEqual([student.listed(), readdirSync(student.downloads)], [[one], ['lesson']]);

    await student.peer.get(torrent, UPDATE);
    await student.restart();
    assert.deepEqual((await student.peer.status(two)).update, { from: one, state: 'updating', kept: [] });
    assert.deepEqual(student.entries(), first);
    await student.get(two, teacher);
    assert.deepEqual([student.entries(), student.listed()], [teacher.entries(), [two]]);
  });

  test('a later update supersedes one under way, and takes a file that the user edits meanwhile for what it is', async (t) => {
    const machine = lessonUsers(t);
    const [teacher, student] = await Promise.all([machine(), machine()]);
    await student.get(await teacher.publish(ONE), teacher);
    const torrentOf = async (sha1: string) => ({ bytes: await teacher.peer.torrent(sha1), called: sha1 });
    const abandoned = await student.peer.get(await torrentOf(await teacher.publish(TWO)), UPDATE);
    const three = await teacher.publish({ ...TWO, 'task.txt': 'three' });
    await student.peer.get(await torrentOf(three), UPDATE);
    await assert.rejects(abandoned.completed(), { code: 'REMOVED' });
    await waitFor('the wait for peers', async () => (await student.peer.status(three)).state === 'downloading');
    const edit = `LINE${LARGE.slice(4)}`;
    writeFileSync(join(student.lesson, 'data/large'), edit);
    await student.get(three, teacher);
    assert.deepEqual(student.entries(), { ...teacher.entries(), 'data/large (edited)': brief(edit) });
  });

  test('a single file is updated too, and only the chosen files of a folder', async (t) => {
    const machine = lessonUsers(t);
    const [teacher, student] = await Promise.all([machine(), machine('downloads')]);
    const files = ['task.txt'];
    await student.get(await teacher.publish(ONE), teacher, { files });
    await student.get(await teacher.publish(TWO), teacher, { ...UPDATE, files });
    assert.equal(student.entries()['task.txt'], 'two!');
    assert.ok(!existsSync(join(student.lesson, 'data/large')) && !existsSync(join(student.lesson, 'old')));
    await student.restart();
    await student.get(teacher.listed()[0], teacher, UPDATE);
    assert.deepEqual(student.entries(), teacher.entries());

    const notes = join(teacher.downloads, 'notes.txt');
    for (const text of [LARGE, `more ${LARGE}`]) {
      writeFileSync(notes, text);
      const { path } = await student.get((await teacher.peer.share(notes)).sha1, teacher, UPDATE);
      assert.deepEqual([path, brief(readFileSync(path, 'utf8'))], [join(student.downloads, 'notes.txt'), brief(text)]);
    }
  });

  test('an atomic download is a link to whole versions, from its first one until it is removed', async (t) => {
    const machine = lessonUsers(t);
    const [teacher, student, other] = await Promise.all([machine(), machine(), machine()]);
    const one = await teacher.publish(ONE);
    const { path, update } = await student.get(one, teacher, { atomic: true, follow: true });
    assert.deepEqual([path, update, student.entries()], [student.lesson, undefined, teacher.entries()]);
    const [first, inFirst] = [realpathSync(path), readEntries(path)];
    await student.restart();
    const two = await teacher.publish(TWO);
    await waitFor('the second version', () => student.peer.contents.some((each) => each.following?.version === 2));
    assert.deepEqual([student.entries(), readEntries(first)], [teacher.entries(), inFirst]);
    assert.ok((await student.peer.status(two)).downloaded < LARGE.length / 10);

    await Promise.all([teacher.peer.close(), student.restart()]);
    await other.get(two, student);
    await assert.rejects(other.start(two, student, { atomic: true }), { code: 'FOLDER_EXISTS' });
    assert.deepEqual(other.entries(), teacher.entries());
    await student.get('lesson', undefined, { previous: true });
    assert.deepEqual(readEntries(path), inFirst);
    await student.peer.remove(one, { deleteFiles: true });
    assert.deepEqual(readdirSync(student.downloads), []);
  });

  test('a folder that was empty gets hidden entries in each version, and stays as the user made it', async (t) => {
    const machine = lessonUsers(t);
    const [teacher, student, other] = await Promise.all([machine(), machine(), machine()]);
    for (const { lesson } of [student, other]) mkdirSync(lesson, { recursive: true, mode: 0o700 });
    writeFileSync(join(other.lesson, 'mine'), 'mine');
    let sha1 = '';
    for (const number of [1, 2, 3]) {
      sha1 = await teacher.publish({ task: 'one', [`.file${number}`]: 'x', [`.link${number}`]: '-> task' });
      await student.get(sha1, teacher, UPDATE);
      assert.deepEqual(student.entries(), teacher.entries());
    }
    await assert.rejects(other.get(sha1, teacher), /hidden files such as/);
    await student.peer.remove(sha1, { deleteFiles: true });
    assert.deepEqual([statSync(student.lesson).mode & 0o777, student.entries()], [0o700, {}]);
  });

  test('a full disk pauses an update and leaves the old version, until there is room', async (t) => {
    const disk = smallDisk(t, '1m');
    if (!disk) return;
    const machine = lessonUsers(t);
    const [teacher, student] = await Promise.all([machine(), machine()]);
    const { path } = await student.get(await teacher.publish(ONE), teacher, { folder: disk.folder });
    const before = readEntries(path);
    const two = await teacher.publish({ ...TWO, more: LARGE.toUpperCase() });
    const update = await student.start(two, teacher, { ...UPDATE, folder: disk.folder });
    await assert.rejects(update.completed(), /free space on the disk/);
    assert.ok(isDeepStrictEqual(readEntries(path), before));
    disk.grow('4m');
    await student.peer.resume(two);
    await update.completed();
    assert.ok(isDeepStrictEqual(readEntries(path), readEntries(teacher.lesson)));
  });
});
