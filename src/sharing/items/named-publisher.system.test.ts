import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { cp, mkdir, symlink } from 'node:fs/promises';
import { describe, it, type TestContext } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import type { LocalPeer } from './local-peer.ts';
import { Room } from './testing/room.ts';

const WRONG = 'a'.repeat(64);
const REFUSAL = { code: 'OTHER_PUBLISHER', message: /no peer shows that \w+ is from the publisher a{64}, so/ };

const at = (peer: LocalPeer) => [{ host: '127.0.0.1', port: peer.port }];
const entries = (path: string) => (existsSync(path) ? readdirSync(path, { recursive: true }) : []);

async function publish(room: Room, name: string) {
  const peer = await room.open(name);
  const { sha1 } = await peer.share(room.path(`${name}/lesson`), { watch: true });
  return { peer, sha1, key: (await room.has(peer, 1)).following!.key! };
}

/** A lesson with entries that need no data from a peer, and its publisher. */
async function classroom(t: TestContext) {
  const room = new Room(t);
  await room.write('teacher/lesson/task', 'one');
  await room.write('teacher/lesson/empty', new Uint8Array());
  await mkdir(room.path('teacher/lesson/folder'));
  await symlink('task', room.path('teacher/lesson/link'));
  return { room, teacher: await publish(room, 'teacher'), pupil: await room.open('pupil') };
}

// Each refusal takes `PUBLISHER_WAIT_MS`.
describe('A download from a named publisher', { concurrency: true }, () => {
  it('writes and replaces nothing for a wrong key, says why, and resumes with the right one', async (t) => {
    const { room, teacher, pupil } = await classroom(t);
    await room.write('pupil/lesson/task', 'mine');
    const options = { overwrite: true, sequential: true };
    await assert.rejects((await pupil.get('lesson', { ...options, publisher: WRONG })).completed(), REFUSAL);
    const { state, reason, reasonCode, downloaded } = await pupil.status(teacher.sha1);
    assert.deepEqual([state, reasonCode, downloaded], ['paused', REFUSAL.code, 0]);
    assert.match(reason!, REFUSAL.message);
    assert.deepEqual([entries(room.path('pupil/lesson')), await room.read('pupil/lesson/task')], [['task'], 'mine']);

    const { version } = await (await pupil.get(teacher.sha1, { publisher: teacher.key })).completed();
    assert.deepEqual([version?.key, await room.read('pupil/lesson/link')], [teacher.key, 'one']);
  });

  it('keeps the key across a restart, and a follower names the problem', async (t) => {
    const { room, teacher, pupil } = await classroom(t);
    await pupil.get('lesson', { publisher: WRONG, follow: true });
    await waitFor('the metadata', async () => (await pupil.status(teacher.sha1)).savedAs !== null);
    await pupil.close();
    const again = await room.open('pupil');
    await assert.rejects((await again.get(teacher.sha1, { follow: true })).completed(), REFUSAL);
    assert.deepEqual(entries(room.path('pupil')), []);

    await (await again.get('lesson', { publisher: teacher.key, follow: true })).completed();
    await room.write('teacher/lesson/task', 'two');
    await room.has(again, 2);
  });

  it('keeps the key of an update across a restart', async (t) => {
    const { room, pupil } = await classroom(t);
    await (await pupil.get('lesson')).completed();
    await room.write('stranger/lesson/task', 'other');
    const { sha1 } = await publish(room, 'stranger');
    await pupil.get(sha1, { update: true, saveAs: 'lesson', publisher: WRONG, paused: true });
    await pupil.close();
    const again = await room.open('pupil');
    await again.resume(sha1);
    await assert.rejects((await again.get(sha1)).completed(), REFUSAL);
    assert.equal(await room.read('pupil/lesson/task'), 'one');
  });

  for (const isSame of [true, false]) {
    const files = isSame ? 'the same files' : 'other files';
    const twoPublishers = async (t: TestContext) => {
      const { room, teacher, pupil } = await classroom(t);
      await (await pupil.get('lesson', { follow: true })).completed();
      await cp(room.path('teacher/lesson'), room.path('deputy/lesson'), { recursive: true, verbatimSymlinks: true });
      if (!isSame) await room.write('deputy/lesson/task', 'other');
      const deputy = await publish(room, 'deputy');
      assert.equal(deputy.sha1 === teacher.sha1, isSame);
      return { room, teacher, pupil, deputy, options: { follow: true, peers: at(deputy.peer) } };
    };

    it(`changes the publisher of a follower in place, with ${files}`, async (t) => {
      const { room, teacher, pupil, deputy, options } = await twoPublishers(t);
      await room.write('pupil/lesson/notes', 'mine');
      const done = await (await pupil.get(deputy.sha1, { ...options, publisher: deputy.key })).completed();
      assert.deepEqual([done.following?.key, done.isManifestMissing], [deputy.key, undefined]);
      await room.write('teacher/lesson/task', 'old publisher');
      await room.has(teacher.peer, 2);
      await pupil.close();
      const again = await room.open('pupil');
      await room.write('deputy/lesson/task', 'new publisher');
      assert.equal((await room.has(again, 2)).following?.key, deputy.key);
      assert.equal(await room.read('pupil/lesson/task'), 'new publisher');
      assert.equal(await room.read('pupil/lesson/notes'), 'mine');
    });

    it(`keeps the publisher of a follower if the new key is wrong, with ${files}`, async (t) => {
      const { room, teacher, pupil, deputy, options } = await twoPublishers(t);
      await assert.rejects(pupil.get(deputy.sha1, { ...options, publisher: WRONG }), REFUSAL);
      assert.equal((await room.has(pupil, 1)).following?.key, teacher.key);
      await room.write('teacher/lesson/task', 'two');
      await room.has(pupil, 2);
      assert.equal(await room.read('pupil/lesson/task'), 'two');
    });
  }

  it('changes the publisher by name after the shared folder has moved', async (t) => {
    const { room, teacher, pupil } = await classroom(t);
    await (await pupil.get('lesson', { follow: true })).completed();
    await teacher.peer.close();
    await cp(room.path('teacher/lesson'), room.path('moved/lesson'), { recursive: true, verbatimSymlinks: true });
    const { key } = await publish(room, 'moved');
    await (await pupil.get('lesson', { follow: true, publisher: key })).completed();
    await room.write('moved/lesson/task', 'two');
    assert.equal((await room.has(pupil, 2)).following?.key, key);
  });
});
