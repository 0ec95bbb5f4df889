import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { generateMemberKey } from '../../cluster/transport/member-key.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { acceptNext, rowOf } from '../send/testing/offer-steps.ts';
import { Room } from './testing/room.ts';

describe('The order of starting', { concurrency: 4 }, () => {
  it('does not matter to a name that is awaited, even across a restart', async (t) => {
    const room = new Room(t);
    const first = await room.open('pupil');
    await first.awaited.add({ name: 'lesson', folder: room.path('pupil') });
    await first.awaited.remove((await first.awaited.add({ name: 'other', folder: room.path('pupil') })).id);
    await first.close();
    const pupil = await room.open('pupil');
    assert.partialDeepStrictEqual(pupil.awaited.all, [{ name: 'lesson', problem: null }]);
    await room.write('lesson/task', 'one');
    await (await room.open('teacher')).share(room.path('lesson'), { watch: true });
    await room.has(pupil, 1);
    await waitFor('the end of the wait', () => pupil.awaited.all.length === 0);
  });

  it('leaves a name that is added while the peer stops to the next run', async (t) => {
    const room = new Room(t);
    const first = await room.open('pupil');
    const { mock: gets } = t.mock.method(first, 'get');
    await Promise.all([first.awaited.add({ name: 'lesson', folder: room.path('pupil') }), first.close()]);
    assert.equal(gets.callCount(), 0);
    assert.partialDeepStrictEqual((await room.open('pupil')).awaited.all, [{ name: 'lesson' }]);
  });

  it('does not leave an unattended download waiting for a version that is gone', async (t) => {
    const room = new Room(t);
    const [teacher, pupil] = await Promise.all([room.open('teacher'), room.open('pupil')]);
    await room.write('lesson/task', 'one');
    await teacher.share(room.path('lesson'));
    const download = await pupil.get('lesson', { isUnattended: true, paused: true });
    await room.write('lesson/task', 'two');
    await teacher.share(room.path('lesson'));
    await pupil.resume(download.sha1);
    await assert.rejects(download.completed(), { message: /shares a new version now/ });
  });

  for (const key of [generateMemberKey(), null]) {
    it(`does not matter to a machine that is asked to follow, ${key ? 'with' : 'without'} a key`, async (t) => {
      const room = new Room(t);
      const name = key ? 'keyed' : 'open';
      const save = (text: string) => writeFileSync(room.path(name), `${room.path()} ${text}`);
      const arrived = (text: string) =>
        waitFor(text, () => readFileSync(room.path('anna', name), 'utf8').endsWith(text));
      const teacher = await room.machine('teacher', key);
      save('one');
      const { sha1 } = await teacher.control.share(room.path(name), { watch: true });
      const offer = await teacher.control.offer(sha1, ['anna'], { follow: true });
      const anna = await room.machine('anna', key);
      if (!key) assert.equal((await waitFor('an offer', () => anna.service.offers[0])).isFollowed, true);
      save('second');
      await waitFor('the second version', async () => (await teacher.control.status(sha1)).following?.version === 2);
      if (!key) await acceptNext(anna);
      await arrived('second');
      await rowOf(offer, 'anna', 'done');
      save('the third');
      await arrived('the third');
      await anna.control.stopFollowing((await anna.control.list())[0].sha1);
      await rowOf(offer, 'anna', 'declined');
      await teacher.control.stopFollowing(sha1);
      assert.deepEqual(teacher.control.deliveries.status(sha1).to, []);
    });
  }

  it('does not matter between a follower and an ordinary offer of its next version', async (t) => {
    const room = new Room(t);
    const key = generateMemberKey();
    const [teacher] = await Promise.all(['teacher', 'anna'].map((name) => room.machine(name, key)));
    const source = room.path('notes');
    writeFileSync(source, `${source} one`);
    const first = await teacher.control.share(source, { watch: true });
    await rowOf(await teacher.control.offer(first.sha1, ['anna'], { follow: true }), 'anna', 'done');
    await teacher.control.stopFollowing(first.sha1);
    // A messenger offers the same bytes before the publisher has signed them.
    const messenger = await room.machine('messenger', key);
    mkdirSync(room.path('copy'));
    for (const path of [source, room.path('copy', 'notes')]) writeFileSync(path, `${source} two`);
    const { sha1 } = await messenger.control.share(room.path('copy', 'notes'));
    const offer = await messenger.control.offer(sha1, ['anna']);
    await rowOf(offer, 'anna', 'downloading');
    assert.equal((await teacher.control.share(source)).sha1, sha1);
    await rowOf(offer, 'anna', 'done');
    assert.equal(readFileSync(room.path('anna', 'notes'), 'utf8'), `${source} two`);
    assert.equal(existsSync(room.path('anna', 'notes (2)')), false);
  });

  it('never lets an offer to follow take over files that came from elsewhere', async (t) => {
    const room = new Room(t);
    const key = generateMemberKey();
    const [teacher, anna] = await Promise.all(['teacher', 'anna'].map((name) => room.machine(name, key)));
    writeFileSync(room.path('sheet'), room.path());
    const { sha1 } = await teacher.control.share(room.path('sheet'), { watch: true });
    await (await anna.control.get(sha1, { folder: room.path('mine') })).completed();
    const { reason } = await rowOf(await teacher.control.offer(sha1, ['anna'], { follow: true }), 'anna', 'paused');
    assert.match(reason!, /same files/);
    assert.equal((await anna.control.status(sha1)).following, undefined);
  });
});
