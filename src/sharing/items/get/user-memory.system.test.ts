import assert from 'node:assert/strict';
import { cpSync, globSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { storedDownloads } from '../../../peer/store/database/stored-downloads.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { lastingFolder } from '../../base/data-folder/peer-folder.ts';
import { runningCommands } from '../../base/data-folder/running-commands.ts';
import type { GetOptions } from '../../base/peer-control.ts';
import { Room } from '../testing/room.ts';

const KINDS = ['downloads', 'everything'] as const;
type Kind = (typeof KINDS)[number];

/** A teacher who has shared the first version of a lesson, and a pupil whose peers each do one job. */
async function lesson(t: TestContext) {
  const room = new Room(t);
  const teacher = await room.open('teacher');
  const publish = async (text: string) => {
    await room.write('lesson/task', text);
    return await teacher.share(room.path('lesson'));
  };
  const get = async (kind: Kind, what: string, options: GetOptions = {}) => {
    await using peer = await room.open('pupil', kind);
    const download = await peer.get(what, options);
    return { ...(await download.completed()), warnings: download.warnings };
  };
  return { room, teacher, publish, get, first: await publish('one') };
}

describe('The peers of one user', { concurrency: 4 }, () => {
  for (const [one, other] of [KINDS, KINDS.toReversed()]) {
    it(`pass a download from ${one} to ${other} and back, by name, by sha1 and to undo`, async (t) => {
      const { room, publish, get } = await lesson(t);
      await get(one, 'lesson');
      await publish('two');
      assert.equal((await get(other, 'lesson', { update: true })).version?.number, 2);
      await get(one, (await publish('three')).sha1, { update: true });
      assert.equal(await room.read('pupil/lesson/task'), 'three');
      await get(other, 'lesson', { previous: true });
      assert.equal(await room.read('pupil/lesson/task'), 'two');
      assert.deepEqual(readdirSync(room.path('pupil/lesson')), ['task']);
    });

    it(`keep the publisher from ${one} to ${other}`, async (t) => {
      const { room, teacher, get } = await lesson(t);
      await get(one, 'lesson');
      await teacher.close();
      await room.write('false/lesson/task', 'forged');
      await (await room.open('stranger')).share(room.path('false/lesson'));
      await assert.rejects(get(other, 'lesson', { update: true }), { code: 'OTHER_PUBLISHER' });
    });
  }

  it('end the following of a stopped background peer when a command takes the path, and say so', async (t) => {
    const { room, get } = await lesson(t);
    await get('everything', 'lesson', { follow: true });
    assert.match((await get('downloads', 'lesson')).warnings.join(), /leaves your background peer/);
    assert.deepEqual(await (await room.open('pupil')).list(), []);
  });

  it('use the later record if both have one, as after a crash in a move', async (t) => {
    const { room, publish, get } = await lesson(t);
    await get('downloads', 'lesson');
    cpSync(room.path('pupil-data/get'), room.path('before'), { recursive: true });
    await publish('two');
    await get('everything', 'lesson', { update: true });
    cpSync(room.path('before'), room.path('pupil-data/get'), { recursive: true });
    await publish('three');
    await get('downloads', 'lesson', { update: true });
    assert.deepEqual(readdirSync(room.path('pupil/lesson')), ['task']);
  });

  it('leave a download where it is if the background peer has the same one in another folder', async (t) => {
    const { room, publish, get } = await lesson(t);
    await get('downloads', 'lesson');
    await get('everything', 'lesson', { folder: room.path('other') });
    await publish('two');
    await assert.rejects(get('everything', 'lesson', { update: true }), { code: 'ELSEWHERE' });
    await get('downloads', 'lesson', { update: true });
    assert.deepEqual([await room.read('pupil/lesson/task'), await room.read('other/lesson/task')], ['two', 'one']);
  });

  for (const folder of ['pupil', 'own']) {
    it(`never replace a share of the background peer by a download of the same files (in ${folder})`, async (t) => {
      const { room, get, first } = await lesson(t);
      await get('downloads', 'lesson');
      if (folder === 'own') await room.write('own/lesson/task', 'one');
      const background = await room.open('pupil');
      await background.share(room.path(`${folder}/lesson`));
      await background.get(first.sha1);
      await background.close();
      const stored = storedDownloads(lastingFolder(room.path('pupil-data')), 'lesson');
      assert.deepEqual(
        stored.map((each) => [each.folder, each.isShared]),
        [[room.path(folder), 1]],
      );
    });
  }

  it('take no download that the background peer has shared since', async (t) => {
    const { room, publish, get } = await lesson(t);
    await get('everything', 'lesson');
    await room.write('pupil/lesson/task', 'mine');
    const background = await room.open('pupil');
    const { sha1 } = await background.share(room.path('pupil/lesson'));
    await background.close();
    await assert.rejects(get('downloads', (await publish('two')).sha1, { update: true }));
    assert.equal(await room.read('pupil/lesson/task'), 'mine');
    assert.ok((await (await room.open('pupil')).list()).some((each) => each.sha1 === sha1));
  });

  it('replace no edit that was made while the background peer had the download', async (t) => {
    const { room, get } = await lesson(t);
    await get('everything', 'lesson');
    writeFileSync(room.path('pupil/lesson/task'), 'mine', { flag: 'r+' });
    for (let run = 0; run < 2; run++) await assert.rejects(get('downloads', 'lesson'), /task has changed since/);
    assert.match(await room.read('pupil/lesson/task'), /^mine/);
  });

  it('never write to one path at the same time, however its folder is spelled', async (t) => {
    const { room, first } = await lesson(t);
    const [follower, command, background] = await Promise.all(
      (['downloads', 'downloads', 'everything'] as const).map((kind) => room.open('pupil', kind)),
    );
    await (await follower.get('lesson', { follow: true })).completed();
    symlinkSync(room.path('pupil'), room.path('link'));
    const refusal = { code: 'IN_USE', message: new RegExp(`swarmkeeper get.*process ${process.pid}`) };
    for (const peer of [command, background]) {
      await assert.rejects(peer.get('lesson', { follow: true, folder: room.path('link') }), refusal);
      await assert.rejects(peer.get(first.sha1), refusal);
    }
    await follower.close();
    await (await background.get('lesson', { follow: true })).completed();
    await assert.rejects(command.get('lesson', { update: true }), { code: 'IN_BACKGROUND' });
  });

  it('accept no offer to follow a path that a command follows', async (t) => {
    const { room, teacher } = await lesson(t);
    const { sha1 } = await teacher.share(room.path('lesson'), { watch: true });
    await (await (await room.open('pupil', 'downloads')).get('lesson', { follow: true })).completed();
    const background = await room.open('pupil');
    const service = await background.serve({ uploadFolder: room.path('up'), machine: { name: 'anna', labels: [] } });
    await teacher.offer(sha1, ['anna'], { follow: true });
    const offer = await waitFor('the offer', () => service.offers[0]);
    await assert.rejects(service.acceptOffer(offer.sha1), { message: /keep changing/ });
    await assert.rejects(service.acceptOffer(offer.sha1, undefined, offer.id), { code: 'IN_USE' });
    assert.deepEqual(await background.list(), []);
  });

  it('let a command update what another one only shares', async (t) => {
    const { room, publish, get } = await lesson(t);
    await (await (await room.open('pupil', 'downloads')).get('lesson')).completed();
    await publish('two');
    await get('downloads', 'lesson', { update: true });
    assert.equal(await room.read('pupil/lesson/task'), 'two');
  });

  it('let the background peer take what a command only shares', async (t) => {
    const { room, publish, first } = await lesson(t);
    const [command, background] = await Promise.all(KINDS.map((kind) => room.open('pupil', kind)));
    await (await command.get('lesson')).completed();
    await (await background.get('lesson')).completed();
    assert.equal((await command.status(first.sha1)).state, 'seeding');
    await publish('two');
    await (await background.get('lesson', { update: true })).completed();
    assert.equal(await room.read('pupil/lesson/task'), 'two');
    assert.deepEqual(readdirSync(room.path('pupil/lesson')), ['task']);
  });

  it('forget a removed download that was also asked for as an update', async (t) => {
    const [room, sha1] = [new Room(t), 'ab'.repeat(20)];
    const peer = await room.open('pupil');
    for (const update of [false, true]) await peer.get(sha1, { update, paused: true });
    await peer.remove(sha1);
    await peer.close();
    assert.deepEqual(await (await room.open('pupil')).list(), []);
  });

  it('list their commands for this user only, even after the list was damaged', async (t) => {
    const { room } = await lesson(t);
    mkdirSync(room.path('pupil-data/running'), { recursive: true, mode: 0o700 });
    writeFileSync(room.path('pupil-data/running/commands.db'), 'what a power cut has left');
    const command = await room.open('pupil', 'downloads');
    await command.get('lesson');
    const listed = () => runningCommands(room.path('pupil-data'));
    await waitFor('the complete download', () => listed()[0].contents[0]?.state === 'seeding');
    const paths = process.platform === 'win32' ? [] : globSync(room.path('pupil-data/running/**'));
    for (const path of paths) assert.equal(statSync(path).mode & 0o077, 0, path);
    await command.close();
    assert.deepEqual(listed(), []);
  });
});
