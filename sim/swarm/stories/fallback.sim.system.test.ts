// The publisher leaves before anybody has its newest version. `src/sharing/follow/fallback.system.test.ts` adds
// a tracker.

import assert from 'node:assert/strict';
import type { Program } from '../scenario/program.ts';
import type { Lab } from './lab.ts';
import { simulate } from './simulate.ts';

// These must load after the simulated system.
const { VersionedPath } = await import('../../../src/sharing/entries/versioned-path.ts');
const { DownloadFiles } = await import('../../../src/peer/swarm/download-files.ts');
const { currentProcess } = await import('../world/process.ts');

const SOURCE = '/home/lesson';
const COPY = '/downloads/lesson';
/** At this rate, the film takes more than a minute. */
const UPLOAD_RATE = 10_000;
const FILM_BYTES = 1_000_000;

/** A teacher, and an early follower that has version 1. */
async function lesson(lab: Lab) {
  const open = (name: string, keeps: 'everything' | 'downloads' = 'everything') => lab.add(name, { key: null, keeps });
  const teacher = await lab.add('teacher', { key: null, uploadRate: UPLOAD_RATE });
  const write = (text: string) => lab.write(teacher, `${SOURCE}/task`, text);
  const has = (program: Program, version: number) =>
    lab.until(`version ${version}`, () => {
      const [content, other] = program.contents;
      const { state, following } = content ?? {};
      const isCurrent = following?.version === version && following.state === 'current';
      return !other && state === 'seeding' && isCurrent ? content : undefined;
    });
  const fetches = (program: Program, newest: number) =>
    lab.until(`a download of version ${newest}`, () =>
      program.contents.some(
        ({ state, size, following }) => following?.newest === newest && state === 'downloading' && size! > FILM_BYTES,
      ),
    );
  write('one');
  await teacher.call((peer) => peer.share(SOURCE, { watch: true }));
  const early = await open('early');
  await follow(early);
  await has(early, 1);
  return {
    teacher,
    early,
    open,
    write,
    has,
    fetches,
    taskOf: (program: Program) => lab.read(program, `${COPY}/task`)?.toString(),
    waitsWith: (program: Program, version: number | null) =>
      lab.until(`the wait with version ${version}`, () => {
        const { following } = program.contents[0] ?? {};
        const waits = following?.version === version && following.problem?.code === 'INCOMPLETE';
        return waits ? following.problem : undefined;
      }),
    async addFilm(version: number) {
      lab.write(teacher, `${SOURCE}/film`, FILM_BYTES);
      await has(teacher, version);
      await fetches(early, version);
    },
    /** The teacher returns without a limit, and the newest version must arrive. */
    async completes(program: Program, version: number) {
      teacher.settings = { ...teacher.settings, uploadRate: undefined };
      await teacher.start();
      const { following } = await has(program, version);
      assert.deepEqual([following?.problem, following?.kept], [null, []]);
      assert.ok(lab.read(program, `${COPY}/film`)?.equals(lab.read(teacher, `${SOURCE}/film`)!));
    },
  };
}

function follow(program: Program, atomic = false) {
  return program.call((peer) => peer.get('lesson', { follow: true, atomic }));
}

function download(program: Program, what: string) {
  return program.call(async (peer) => (await peer.get(what)).completed());
}

for (const atomic of [false, true]) {
  const variant = atomic ? ', atomic' : '';

  simulate(`a follower that starts later takes the whole version${variant}`, async (lab) => {
    const { teacher, open, addFilm, waitsWith, taskOf, completes } = await lesson(lab);
    await addFilm(2);
    await teacher.stop();
    const late = await open('late');
    await follow(late, atomic);
    assert.match((await waitsWith(late, 1)).message, /lesson has version 1, and waits for version 2/);
    assert.equal(taskOf(late), 'one');
    await completes(late, 2);
  });

  simulate(`the wait of a follower outlasts a first version whose torrent never arrives${variant}`, async (lab) => {
    const { teacher, early, open, write, has, taskOf } = await lesson(lab);
    const late = await open('late');
    const first = await late.call((peer) => peer.get('lesson', { follow: true, atomic, paused: true }));
    write('two');
    await has(teacher, 2);
    await has(early, 2);
    const [complete] = await late.call((peer) => Promise.all([first.completed(), peer.resume(first.id)]));
    assert.deepEqual([complete.id, taskOf(late)], [first.id, 'two']);
  });

  simulate(`a follower that has begun with the newest version takes the whole one${variant}`, async (lab) => {
    const { teacher, open, addFilm, fetches, waitsWith, taskOf, completes } = await lesson(lab);
    await addFilm(2);
    const late = await open('late');
    await follow(late, atomic);
    await fetches(late, 2);
    await teacher.stop();
    await waitsWith(late, 1);
    assert.equal(taskOf(late), 'one');
    assert.equal(lab.read(late, `${COPY}/film`), undefined);
    await completes(late, 2);
  });
}

for (const keeps of ['everything', 'downloads'] as const) {
  simulate(
    `a follower takes the whole version after a restart, and keeps it across the next: ${keeps}`,
    async (lab) => {
      const { teacher, open, addFilm, fetches, waitsWith, taskOf, completes } = await lesson(lab);
      await addFilm(2);
      const late = await open('late', keeps);
      await follow(late);
      await fetches(late, 2);
      for (const _ of ['before the fallback', 'after it']) {
        await lab.stop(late, teacher);
        await late.start();
        if (keeps === 'downloads') await follow(late);
        await waitsWith(late, 1);
        assert.equal(taskOf(late), 'one');
      }
      await completes(late, 2);
    },
  );
}

simulate('a follower that was away takes the version that it has missed', async (lab) => {
  const { teacher, early, open, write, has, addFilm, waitsWith, taskOf } = await lesson(lab);
  const away = await open('away');
  await follow(away);
  await has(away, 1);
  await away.stop();
  write('two');
  await has(early, 2);
  await addFilm(3);
  await teacher.stop();
  await away.start();
  await waitsWith(away, 2);
  assert.equal(taskOf(away), 'two');
});

simulate('a folder does not go back behind a version that it had before it followed', async (lab) => {
  const { teacher, early, open, write, has, addFilm, fetches, waitsWith, taskOf } = await lesson(lab);
  const first = await download(await open('keeper'), 'lesson');
  write('two');
  const { sha1 } = await has(early, 2);
  const late = await open('late', 'downloads');
  await download(late, sha1);
  await late.stop();
  await addFilm(3);
  await late.start();
  await follow(late);
  await fetches(late, 3);
  const seen = new Set<string>();
  late.peek((peer) => peer.on((event) => 'content' in event && seen.add(event.content.sha1)));
  await lab.stop(teacher, early);
  // Meanwhile, a follower without any version does find the first one.
  const fresh = await open('fresh');
  await follow(fresh);
  await waitsWith(fresh, 1);
  await waitsWith(late, null);
  assert.ok(!seen.has(first.sha1));
  assert.equal(taskOf(late), 'two');
});

for (const finishes of [true, false]) {
  const how = finishes ? 'finishes meanwhile' : 'is stopped';
  simulate(
    `a follower has the first version if a starving one overtakes its last step, which ${how}`,
    async (lab, t) => {
      const { teacher, early, open, has, addFilm, fetches, waitsWith, taskOf, completes } = await lesson(lab);
      const { sha1 } = await has(early, 1);
      const late = await open('late');
      const first = () => late.contents.find((content) => content.sha1 === sha1);
      const mayFinish = Promise.withResolvers<void>();
      const { finish } = DownloadFiles.prototype;
      let isFinishing = false;
      t.mock.method(DownloadFiles.prototype, 'finish', async function (...what) {
        // The early follower may be checking its files at the same time.
        if (isFinishing || currentProcess().machine !== late.machine) return await finish.apply(this, what);
        isFinishing = true;
        if (finishes) return await mayFinish.promise.then(() => finish.call(this));
        await currentProcess().until(() => first()?.reasonCode === 'UPDATING');
        return [];
      });
      const { update } = VersionedPath.prototype;
      t.mock.method(VersionedPath.prototype, 'update', async function (...what) {
        if (finishes && currentProcess().machine === late.machine) {
          mayFinish.resolve();
          if (first()?.state !== 'seeding') await currentProcess().until(() => first()?.state === 'seeding');
        }
        return await update.apply(this, what);
      });
      await late.call((peer) => peer.get(sha1, { follow: true }));
      await lab.until('all pieces', () => isFinishing);
      await addFilm(2);
      await fetches(late, 2);
      await teacher.stop();
      await waitsWith(late, 1);
      assert.equal(taskOf(late), 'one');
      await completes(late, 2);
    },
  );
}
