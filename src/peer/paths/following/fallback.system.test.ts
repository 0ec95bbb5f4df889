import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { describe, it, type TestContext } from 'node:test';
import { startCluster } from '../../../../test/harness/start-cluster.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import type { PeerControl } from '../../control/peer-control.ts';
import { Room, type RoomOptions } from '../../control/testing/room.ts';
import { HurriedClock } from '../../discovery/testing/hurried-clock.ts';
import { DownloadFiles } from '../../swarm/download-files.ts';
import { VersionedPath } from '../versioned-path.ts';

/** At this rate, the film takes minutes. */
const UPLOAD_RATE = 30_000;
const FILM_BYTES = 5_000_000;
/** A stall then takes two seconds. */
const SPEED = 5;

/** A teacher, and an early follower that has version 1. */
async function lesson(t: TestContext, { hasTracker = false } = {}) {
  const room = new Room(t);
  if (hasTracker) {
    const cluster = await startCluster({ instances: 1, network: room.network });
    t.after(() => cluster[Symbol.asyncDispose]());
  }
  const network: RoomOptions = { localDiscovery: !hasTracker };
  const open = (name: string, keeps: 'everything' | 'downloads' = 'everything') =>
    room.open(name, keeps, { ...network, clock: new HurriedClock(SPEED) });
  const film = randomBytes(FILM_BYTES);
  await room.write('lesson/task', 'one');
  const teacher = await room.open('teacher', 'everything', { ...network, uploadRate: UPLOAD_RATE });
  await teacher.share(room.path('lesson'), { watch: true });
  const follow = (peer: PeerControl, atomic = false) =>
    waitFor('the name', () => peer.get('lesson', { follow: true, atomic }));
  const early = await room.open('early', 'everything', network);
  await (await follow(early)).completed();
  return {
    room,
    teacher,
    early,
    open,
    follow,
    async addFilm(version: number) {
      await room.write('lesson/film', film);
      await room.has(teacher, version);
      await fetches(early, version);
    },
    /** The teacher returns, and the newest version must arrive. */
    async completes(peer: PeerControl, name: string, version: number) {
      await room.open('teacher', 'everything', network);
      const { following } = await room.has(peer, version);
      assert.deepEqual([following?.problem, following?.kept], [null, []]);
      assert.ok(film.equals(await readFile(room.path(`${name}/lesson/film`))));
    },
  };
}

function fetches(peer: PeerControl, newest: number) {
  return waitFor(`a download of version ${newest}`, async () =>
    (await peer.list()).find(
      ({ state, size, following }) => following?.newest === newest && state === 'downloading' && size! > FILM_BYTES,
    ),
  );
}

function waitsWith(peer: PeerControl, version: number | null) {
  return waitFor(`the wait with version ${version}`, async () => {
    const all = await peer.list();
    const { following } = all[0] ?? {};
    if (following?.version === version && following.problem?.code === 'INCOMPLETE') return following.problem;
    throw new Error(JSON.stringify(all));
  });
}

describe('If the publisher leaves before anybody has its newest version', { concurrency: 2 }, () => {
  for (const hasTracker of [false, true]) {
    for (const atomic of [false, true]) {
      const variant = `${hasTracker ? 'with' : 'without'} a tracker${atomic ? ', atomic' : ''}`;

      it(`a follower that starts later takes the whole version: ${variant}`, async (t) => {
        const { room, teacher, open, follow, addFilm, completes } = await lesson(t, { hasTracker });
        await addFilm(2);
        await teacher.close();
        const late = await open('late');
        await follow(late, atomic);
        assert.match((await waitsWith(late, 1)).message, /lesson has version 1, and waits for version 2/);
        assert.equal(await room.read('late/lesson/task'), 'one');
        await completes(late, 'late', 2);
      });

      it(`a follower that has begun with the newest version takes the whole one: ${variant}`, async (t) => {
        const { room, teacher, open, follow, addFilm, completes } = await lesson(t, { hasTracker });
        await addFilm(2);
        const late = await open('late');
        await follow(late, atomic);
        await fetches(late, 2);
        await teacher.close();
        await waitsWith(late, 1);
        assert.equal(await room.read('late/lesson/task'), 'one');
        assert.ok(!existsSync(room.path('late/lesson/film')));
        await completes(late, 'late', 2);
      });
    }
  }

  for (const keeps of ['everything', 'downloads'] as const) {
    it(`a follower takes the whole version after a restart, and keeps it across the next: ${keeps}`, async (t) => {
      const { room, teacher, open, follow, addFilm, completes } = await lesson(t);
      await addFilm(2);
      let late = await open('late', keeps);
      await follow(late);
      await fetches(late, 2);
      for (const _ of ['before the fallback', 'after it']) {
        await late.close();
        await teacher.close();
        late = await open('late', keeps);
        if (keeps === 'downloads') await follow(late);
        await waitsWith(late, 1);
        assert.equal(await room.read('late/lesson/task'), 'one');
      }
      await completes(late, 'late', 2);
    });
  }

  it('a follower that was away takes the version that it has missed', async (t) => {
    const { room, teacher, early, open, follow, addFilm } = await lesson(t);
    const away = await open('away');
    await (await follow(away)).completed();
    await away.close();
    await room.write('lesson/task', 'two');
    await room.has(early, 2);
    await addFilm(3);
    await teacher.close();
    await waitsWith(await open('away'), 2);
    assert.equal(await room.read('away/lesson/task'), 'two');
  });

  it('a folder does not go back behind a version that it had before it followed', async (t) => {
    const { room, teacher, early, open, follow, addFilm } = await lesson(t);
    const keeper = await open('keeper');
    await (await keeper.get('lesson')).completed();
    await room.write('lesson/task', 'two');
    const { sha1 } = await room.has(early, 2);
    const plain = await open('late', 'downloads');
    await (await plain.get(sha1)).completed();
    await plain.close();
    await addFilm(3);
    const late = await open('late', 'downloads');
    await follow(late);
    await fetches(late, 3);
    const seen = new Set<string>();
    late.on((event) => 'content' in event && seen.add(event.content.sha1));
    await Promise.all([teacher.close(), early.close()]);
    // Meanwhile, a follower without any version does find the first one.
    const fresh = await open('fresh');
    await follow(fresh);
    await waitsWith(fresh, 1);
    await waitsWith(late, null);
    assert.ok(!seen.has(keeper.contents[0].sha1));
    assert.equal(await room.read('late/lesson/task'), 'two');
  });
});

describe('If the newest version overtakes a first download that has all its pieces, and then starves', () => {
  for (const finishes of [true, false]) {
    it(`the follower has the first version: ${finishes ? 'it finishes meanwhile' : 'the update stops it'}`, async (t) => {
      const { room, teacher, early, open, addFilm, completes } = await lesson(t);
      const { sha1 } = await room.has(early, 1);
      const late = await open('late');
      const first = () => late.contents.find((content) => content.sha1 === sha1);
      const mayFinish = Promise.withResolvers<void>();
      const { finish } = DownloadFiles.prototype;
      const finishing = t.mock.method(DownloadFiles.prototype, 'finish');
      finishing.mock.mockImplementationOnce(async function (this: DownloadFiles) {
        if (finishes) return await mayFinish.promise.then(() => finish.call(this));
        await waitFor('the stop', () => first()?.reasonCode === 'UPDATING');
        return [];
      });
      const { update } = VersionedPath.prototype;
      t.mock.method(
        VersionedPath.prototype,
        'update',
        async function (this: VersionedPath, ...what: Parameters<typeof update>) {
          if (finishes && this.path === room.path('late/lesson')) {
            mayFinish.resolve();
            await waitFor('the first version', () => first()?.state === 'seeding');
          }
          return await update.apply(this, what);
        },
      );
      await late.get(sha1, { follow: true });
      await waitFor('all pieces', () => finishing.mock.callCount() > 0);
      await addFilm(2);
      await fetches(late, 2);
      await teacher.close();
      await waitsWith(late, 1);
      assert.equal(await room.read('late/lesson/task'), 'one');
      await completes(late, 'late', 2);
    });
  }
});
