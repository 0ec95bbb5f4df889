// The user shares a path whose bytes the peer has at another path already.

import assert from 'node:assert/strict';
import type { Program } from '../scenario/program.ts';
import type { Lab } from './lab.ts';
import { simulate } from './simulate.ts';

const foldersOf = ({ contents }: Program) => contents.map(({ folder }) => folder);

async function twins(lab: Lab): Promise<Program> {
  const anna = await lab.add('anna');
  for (const folder of ['/a', '/b']) lab.write(anna, `${folder}/app/main`, 'same');
  return anna;
}

for (const verb of ['share', 'send']) {
  for (const change of ['edited before', 'deleted before a restart', 'deleted afterwards']) {
    simulate(`${verb} serves the second path if the first is ${change}`, async (lab) => {
      const anna = await twins(lab);
      const deliver = (path: string) =>
        anna.call(async (peer) =>
          verb === 'send' ? peer.send(path, ['ben']) : peer.offer((await peer.share(path)).sha1, ['ben']),
        );
      await deliver('/a/app');
      if (change === 'edited before') lab.write(anna, '/a/app/main', 'edit');
      if (change === 'deleted before a restart') {
        await anna.stop();
        anna.machine.disk.remove('/a');
        await anna.start();
      }
      await deliver('/b/app');
      if (change === 'deleted afterwards') anna.machine.disk.remove('/a');
      assert.deepEqual(foldersOf(anna), ['/b']);
      await lab.add('ben');
      await lab.until('the delivery', () => anna.contents[0].delivery?.done === 1);
    });
  }
}

simulate('an open update of the first path continues from the second', async (lab) => {
  const anna = await twins(lab);
  await lab.sleep(5_000);
  lab.write(anna, '/b/app/main', 'same');
  await anna.call(async (peer) => peer.offer((await peer.share('/a/app')).sha1, ['ben'], { update: true }));
  await anna.call((peer) => peer.share('/b/app'));
  await lab.add('ben');
  await lab.until('the delivery', () => anna.contents[0].delivery?.done === 1);
});

simulate('both paths can be shared at the same time', async (lab) => {
  const anna = await twins(lab);
  await anna.call((peer) =>
    Promise.all(['/a/app', '/b/app'].map(async (path) => peer.torrent((await peer.share(path)).sha1))),
  );
});

for (const first of ['a watched path', 'a download']) {
  simulate(`${first} does not give way, and the refusal changes nothing`, async (lab) => {
    const anna = await twins(lab);
    const { sha1 } = await anna.call((peer) => peer.share('/a/app', { watch: first === 'a watched path' }));
    const user = first === 'a download' ? await lab.add('ben') : anna;
    if (user !== anna) await user.call(async (peer) => (await peer.get(sha1, { folder: '/a' })).completed());
    lab.write(user, '/b/app/main', 'earlier');
    await user.call((peer) => peer.share('/b/app'));
    lab.write(user, '/b/app/main', 'same');
    const listed = () => user.contents.map(({ sha1, folder, version }) => ({ sha1, folder, version }));
    const before = listed();
    await assert.rejects(
      user.call((peer) => peer.share('/b/app')),
      { code: 'CANNOT_SHARE', message: /\/a\/app/ },
    );
    assert.deepEqual(listed(), before);
  });
}

simulate('sharing again succeeds once an edit is undone', async (lab) => {
  const anna = await twins(lab);
  const { sha1 } = await anna.call((peer) => peer.share('/a/app'));
  lab.write(anna, '/a/app/main', 'edit');
  const ben = await lab.add('ben');
  await ben.call((peer) => peer.get(sha1));
  await lab.until('the pause', () => anna.contents[0].state === 'paused');
  lab.write(anna, '/a/app/main', 'same');
  await anna.call((peer) => peer.share('/a/app'));
  await lab.until('the download', () => ben.contents[0].state === 'seeding');
});

simulate('a kill at any commit of the second share leaves one of the two listed', async (lab) => {
  for (let commit = 1, isKilled = true; isKilled; commit++) {
    const anna = await twins(lab);
    await anna.call((peer) => peer.share('/a/app'));
    let left = commit;
    const disarm = anna.activity.on((access) => access === 'commit' && --left === 0 && anna.kill('is killed'));
    await anna.call((peer) => peer.share('/b/app')).catch((error) => assert.equal(error.code, 'ESRCH'));
    disarm();
    isKilled = anna.state === 'down';
    await anna.start();
    await lab.until(`a share after commit ${commit}`, () => anna.contents[0]?.state === 'seeding');
    await anna.stop();
  }
});
