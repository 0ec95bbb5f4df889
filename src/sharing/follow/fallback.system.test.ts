// What a follower finds through a tracker. `sim/swarm/stories/fallback.sim.system.test.ts` has all cases without one.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { describe, it, type TestContext } from 'node:test';
import { startCluster } from '../../../test/harness/start-cluster.ts';
import { HurriedClock } from '../../peer/discovery/testing/hurried-clock.ts';
import { inSoak } from '../../runtime/testing/variants.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import type { PeerControl } from '../base/peer-control.ts';
import { Room, type RoomOptions } from '../items/testing/room.ts';

/** At this rate, the film takes minutes. */
const UPLOAD_RATE = 30_000;
const FILM_BYTES = 5_000_000;
/** A stall then takes two seconds. */
const SPEED = 5;

/** A teacher, and an early follower that has version 1. */
async function lesson(t: TestContext) {
  const room = new Room(t);
  const cluster = await startCluster({ instances: 1, network: room.network });
  t.after(() => cluster[Symbol.asyncDispose]());
  const network: RoomOptions = { localDiscovery: false };
  const open = (name: string) => room.open(name, 'everything', { ...network, clock: new HurriedClock(SPEED) });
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
  for (const atomic of [false, ...inSoak(true)]) {
    it(`a follower that starts later takes the whole version${atomic ? ', atomic' : ''}`, async (t) => {
      const { room, teacher, open, follow, addFilm, completes } = await lesson(t);
      await addFilm(2);
      await teacher.close();
      const late = await open('late');
      await follow(late, atomic);
      assert.match((await waitsWith(late, 1)).message, /lesson has version 1, and waits for version 2/);
      assert.equal(await room.read('late/lesson/task'), 'one');
      await completes(late, 'late', 2);
    });
  }

  for (const atomic of [true, ...inSoak(false)]) {
    it(`a follower that has begun with the newest version takes the whole one${atomic ? ', atomic' : ''}`, async (t) => {
      const { room, teacher, open, follow, addFilm, completes } = await lesson(t);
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
});
