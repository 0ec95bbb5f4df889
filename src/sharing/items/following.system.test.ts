import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { smallDisk } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import type { PeerControl } from '../base/peer-control.ts';
import { Room } from './testing/room.ts';

const reports = (peer: PeerControl, sha1: string, code: string) =>
  waitFor(code, async () => (await peer.status(sha1)).following?.problem?.code === code);

test('a disk that is unmounted inside a watched folder is not published as deleted, even after a restart', async (t) => {
  const room = new Room(t);
  const disk = smallDisk(t, '1m');
  if (!disk) return;
  const inside = room.path('lesson/the disk');
  const mount = () => execFileSync('mount', ['--bind', disk.folder, inside]);
  t.after(() => spawnSync('umount', ['--lazy', inside]));
  await room.write('lesson/task', 'one');
  await mkdir(inside);
  await writeFile(join(disk.folder, 'film'), 'film');
  mount();
  let teacher = await room.open('teacher');
  const { sha1 } = await teacher.share(room.path('lesson'), { watch: true });
  execFileSync('umount', ['--lazy', inside]);
  await room.write('lesson/task', 'two');
  await reports(teacher, sha1, 'UNMOUNTED');
  await teacher.close();
  teacher = await room.open('teacher');
  await reports(teacher, sha1, 'UNMOUNTED');
  mount();
  const files = await teacher.files((await room.has(teacher, 2)).sha1);
  assert.deepEqual(
    files.map(({ path }) => path),
    ['lesson/task', 'lesson/the disk/film'],
  );
});

for (const watch of [false, true]) {
  for (const fate of ['returns', 'is replaced']) {
    test(`a ${watch ? 'watched' : 'shared'} folder has one version after its disk was away at the start, and ${fate}`, async (t) => {
      const room = new Room(t);
      const disk = smallDisk(t, '1m');
      if (!disk) return;
      const point = room.path('disk');
      const mount = () => execFileSync('mount', ['--bind', disk.folder, point]);
      t.after(() => spawnSync('umount', ['--lazy', point]));
      const write = (name: string) => writeFile(join(point, 'lesson', name), randomBytes(100));
      await mkdir(point);
      mount();
      await mkdir(join(point, 'lesson'));
      await write('one');
      let teacher = await room.open('teacher');
      await teacher.share(join(point, 'lesson'), { watch });
      await teacher.close();
      execFileSync('umount', [point]);
      teacher = await room.open('teacher');
      if (fate === 'returns') mount();
      await mkdir(join(point, 'lesson'), { recursive: true });
      await write('two');
      if (!watch || fate === 'is replaced') await teacher.share(join(point, 'lesson'), { watch });
      await waitFor('only the second version', async () => {
        const [first, ...others] = await teacher.list();
        return others.length === 0 && first.state === 'seeding' && first.version?.number === 2;
      });
    });
  }
}

test('a follower keeps its version on a full disk, and updates by itself when there is room', async (t) => {
  const room = new Room(t);
  const disk = smallDisk(t, '300k');
  if (!disk) return;
  await room.write('lesson/film', 'small');
  const [teacher, pupil] = await Promise.all([room.open('teacher'), room.open('pupil')]);
  await teacher.share(room.path('lesson'), { watch: true });
  const { sha1, path } = await (await pupil.get('lesson', { follow: true, folder: disk.folder })).completed();
  const large = randomBytes(1_000_000);
  await room.write('lesson/film', large);
  await reports(pupil, sha1, 'DISK_FULL');
  assert.equal(await room.read(join(path, 'film')), 'small');
  await waitFor('the report', async () => (await teacher.followers(sha1))[0]?.problem === 'DISK_FULL');
  disk.grow('4m');
  await room.has(pupil, 2);
  assert.deepEqual(await readFile(join(path, 'film')), large);
});
