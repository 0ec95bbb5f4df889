import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { seeder } from '../../peer/content/testing/test-managers.ts';
import { testContent } from '../../peer/store/testing/test-content.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { Room } from './testing/room.ts';

describe('Following', { concurrency: 4 }, () => {
  it('survives restarts: a change made meanwhile is published, and a follower catches up in one step', async (t) => {
    const room = new Room(t);
    await room.write('lesson/task', 'one');
    await room.write('lesson/answers', 'secret');
    let [teacher, pupil] = await Promise.all([room.open('teacher'), room.open('pupil')]);
    await teacher.share(room.path('lesson'), { watch: true, exclude: ['answers'] });
    await (await pupil.get('lesson', { follow: true })).completed();
    const { id } = (await room.has(pupil, 1)).following!;
    await Promise.all([teacher.close(), pupil.close()]);

    await room.write('lesson/task', 'two');
    teacher = await room.open('teacher');
    await room.has(teacher, 2);
    await room.write('lesson/task', 'three');
    await room.has(teacher, 3);
    pupil = await room.open('pupil');
    const seen: unknown[] = [];
    pupil.on((event) => event.type === 'version' && seen.push(event.content.following?.version));
    const { sha1, following } = await room.has(pupil, 3);
    assert.equal(following?.id, id);
    assert.ok(!seen.includes(2));
    assert.equal(await room.read('pupil/lesson/task'), 'three');
    assert.deepEqual(
      (await pupil.files(sha1)).map(({ path }) => path),
      ['lesson/task'],
    );
  });

  it('never takes a longer name for the typed one', async (t) => {
    const room = new Room(t);
    await room.write('lesson/task', 'one');
    await room.write('lesson-old/task', 'other');
    const [teacher, stranger, pupil] = await Promise.all(
      ['teacher', 'stranger', 'pupil'].map((name) => room.open(name)),
    );
    await teacher.share(room.path('lesson'));
    await (await pupil.get('lesson')).completed();
    await teacher.close();
    const other = await stranger.share(room.path('lesson-old'));
    const ask = (name: string) => [{ update: true }, { follow: true }].map((options) => pupil.get(name, options));
    const outcomes = await Promise.allSettled([...ask('lesson'), ...ask('lesson-o')]);
    assert.deepEqual(
      outcomes.slice(2).map(({ status }) => status),
      ['rejected', 'rejected'],
    );
    assert.equal(pupil.has(other.sha1), false);
    await assert.rejects(pupil.get('lesson-o'), { meant: 'lesson-old' });
  });

  it('takes over an earlier download, keeps edits, and continues without the publisher', async (t) => {
    const room = new Room(t);
    await room.write('lesson/task', 'one');
    const teacher = await room.open('teacher');
    await teacher.share(room.path('lesson'), { watch: true });
    let pupil = await room.open('pupil', 'downloads');
    await (await pupil.get('lesson')).completed();
    await pupil.close();
    await room.write('pupil/lesson/task', 'my answer');
    await room.write('pupil/lesson/notes', 'mine');
    await room.write('lesson/task', 'two');
    const { sha1 } = await room.has(teacher, 2);

    pupil = await room.open('pupil', 'downloads');
    const { path, following } = await (await pupil.get(sha1, { follow: true })).completed();
    assert.deepEqual([path, following?.version], [room.path('pupil/lesson'), 2]);
    assert.deepEqual(
      following!.kept.map((each) => each.path),
      [room.path('pupil/lesson/task')],
    );
    assert.equal(await room.read(following!.kept[0].keptAs), 'my answer');
    assert.deepEqual([await room.read('pupil/lesson/task'), await room.read('pupil/lesson/notes')], ['two', 'mine']);
    await room.write('lesson/task', 'three');
    await room.has(pupil, 3);
    await Promise.all([teacher.close(), pupil.close()]);

    // Nobody has this sha1 any more.
    pupil = await room.open('pupil', 'downloads');
    const again = await (await pupil.get(sha1, { follow: true })).completed();
    assert.deepEqual([again.following?.version, again.state], [3, 'seeding']);
  });

  it('leaves an edit alone if a plain download follows', async (t) => {
    const room = new Room(t);
    await room.write('lesson/task', 'one');
    const teacher = await room.open('teacher');
    await teacher.share(room.path('lesson'), { watch: true });
    const follower = await room.open('pupil', 'downloads');
    await (await follower.get('lesson', { follow: true })).completed();
    await follower.close();
    await room.write('pupil/lesson/task', 'my answer');
    const plain = await (await room.open('pupil', 'downloads')).get('lesson');
    await assert.rejects(plain.completed(), /task has changed since.*`overwrite`/);
    assert.equal(await room.read('pupil/lesson/task'), 'my answer');
  });

  it('passes versions on, and rolls back under a higher number', async (t) => {
    const room = new Room(t);
    await room.write('notes.txt', 'good');
    let [teacher, early, late] = await Promise.all(['teacher', 'early', 'late'].map((name) => room.open(name)));
    await teacher.share(room.path('notes.txt'), { watch: true });
    for (const each of [early, late]) await (await each.get('notes.txt', { follow: true })).completed();
    await room.write('notes.txt', 'wrong');
    await Promise.all([room.has(early, 2), room.has(late, 2)]);
    await late.close();
    await room.write('notes.txt', 'good');
    await room.has(early, 3);
    await teacher.close();
    late = await room.open('late');
    await room.has(late, 3);
    assert.equal(await room.read('late/notes.txt'), 'good');
  });

  for (const keeps of ['downloads', 'everything'] as const) {
    it(`leaves an edit in its file across versions and restarts, until resume restores the folder: ${keeps}`, async (t) => {
      const room = new Room(t);
      for (const name of ['task', 'notes']) await room.write(`lesson/${name}`, 'one');
      const teacher = await room.open('teacher');
      await teacher.share(room.path('lesson'), { watch: true });
      const follow = async () => {
        const peer = await room.open('pupil', keeps);
        if (!peer.contents[0]?.following) await (await peer.get('lesson', { follow: true })).completed();
        return peer;
      };
      let pupil = await follow();
      await room.write('pupil/lesson/task', 'own');
      const hasEdit = async (version: number) => {
        const { taken, following, sha1 } = await room.has(pupil, version);
        assert.deepEqual(taken?.files, [{ path: room.path('pupil/lesson/task'), why: 'edited' }]);
        assert.deepEqual([following?.problem?.code, await room.read('pupil/lesson/task')], ['EDITED', 'own']);
        return sha1;
      };
      const isTold = async () => (await teacher.followers(teacher.contents[0].sha1))[0]?.problem === 'EDITED';
      if (keeps === 'downloads') await waitFor('the publisher to learn of the edit', isTold);
      await room.write('lesson/notes', 'second');
      await hasEdit(2);
      for (const version of [2, 3]) {
        await pupil.close();
        if (version === 3) await room.write('lesson/notes', 'the third');
        pupil = await follow();
        await hasEdit(version);
      }
      await pupil.close();
      await rm(room.path('pupil/lesson/notes'));
      pupil = await follow();
      await waitFor('the deleted file', () => existsSync(room.path('pupil/lesson/notes')));
      await pupil.resume(await hasEdit(3));
      const { following } = await room.has(pupil, 3);
      assert.deepEqual([following?.problem, await room.read('pupil/lesson/task')], [null, 'one']);
      assert.equal(await room.read(following!.kept[0].keptAs), 'own');
    });
  }

  it('follows into a copy that was there first, also with new hidden files, and never deletes its files on removal', async (t) => {
    const room = new Room(t);
    for (const top of ['lesson', 'pupil/lesson'])
      for (const name of ['same', 'old']) await room.write(`${top}/${name}`, name);
    const [teacher, pupil] = await Promise.all([room.open('teacher'), room.open('pupil')]);
    await teacher.share(room.path('lesson'), { watch: true });
    await (await pupil.get('lesson', { follow: true })).completed();
    await room.write('pupil/lesson/mine', 'mine');
    await rm(room.path('lesson/old'));
    await room.has(pupil, 2);
    await room.write('lesson/.hidden', 'new');
    const { sha1 } = await room.has(pupil, 3);
    assert.deepEqual((await readdir(room.path('pupil/lesson'))).sort(), ['.hidden', 'mine', 'same']);
    await pupil.remove(sha1, { deleteFiles: true });
    assert.deepEqual((await readdir(room.path('pupil/lesson'))).sort(), ['mine', 'same']);
  });

  it('leaves a restored previous version alone until resume', async (t) => {
    const room = new Room(t);
    await room.write('lesson/task', 'one');
    const [teacher, pupil] = await Promise.all([room.open('teacher'), room.open('pupil')]);
    await teacher.share(room.path('lesson'), { watch: true });
    const { sha1 } = await (await pupil.get('lesson', { follow: true })).completed();
    // The first change keeps the sha1.
    const changes = [() => mkdir(room.path('lesson/new')), () => room.write('lesson/new/file', 'two')];
    for (const [index, added] of ['new', 'new/file'].entries()) {
      await changes[index]();
      await room.has(pupil, index + 2);
      await (await pupil.get('lesson', { previous: true })).completed();
      assert.equal((await pupil.status(sha1)).following?.problem?.code, 'REPLACED');
      assert.ok(!existsSync(room.path(`pupil/lesson/${added}`)));
      await pupil.resume(sha1);
      await room.has(pupil, index + 2);
      assert.ok(existsSync(room.path(`pupil/lesson/${added}`)));
    }
  });

  it('never updates the folder that another process of the user publishes', async (t) => {
    const room = new Room(t);
    await room.write('teacher/lesson/task', 'one');
    const teacher = await room.open('teacher');
    const { sha1 } = await teacher.share(room.path('teacher/lesson'), { watch: true });
    const command = await room.open('teacher', 'downloads');
    await (await command.get('lesson', { follow: true })).completed();
    await room.write('teacher/lesson/new', 'two');
    await waitFor('the refusal', async () => (await command.status(sha1)).following?.problem?.code === 'SHARED');
    assert.ok(!existsSync(room.path('teacher/.swarmkeeper-update-lesson')));
  });

  it('says that a content without versions cannot be followed', async (t) => {
    const room = new Room(t);
    const content = testContent([{ path: [], length: 1_000 }], { pieceLength: 16_384 });
    const { manager } = await seeder(t, content);
    const pupil = await room.open('pupil');
    const torrent = { bytes: content.metainfo, called: 'the torrent' };
    const download = await pupil.get(torrent, { follow: true, peers: [manager.address!] });
    await assert.rejects(download.completed(), { code: 'NO_VERSIONS', message: /cannot be followed/ });
  });
});
