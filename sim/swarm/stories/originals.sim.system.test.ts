// Removal leaves the files that the user has shared, whoever has written them.

import assert from 'node:assert/strict';
import type { Program } from '../scenario/program.ts';
import type { Lab } from './lab.ts';
import { simulate } from './simulate.ts';

/** Anna shares /home/work, and Ben downloads it to the same path. */
async function copied(lab: Lab, ...files: string[]) {
  const [anna, ben] = await Promise.all(['anna', 'ben'].map((name) => lab.add(name)));
  for (const file of files) lab.write(anna, file, 'text');
  const { sha1 } = await anna.call((peer) => peer.share('/home/work'));
  await ben.call(async (peer) => (await peer.get(sha1, { folder: '/home' })).completed());
  const leftAfterRemoval = async (user: Program) => {
    await user.stop();
    await user.start();
    await user.call((peer) => peer.remove(sha1, { deleteFiles: true }));
    return files.filter((file) => lab.read(user, file));
  };
  return { anna, ben, sha1, leftAfterRemoval };
}

for (const [kind, file] of Object.entries({ file: '/home/work', folder: '/home/work/thesis' })) {
  for (const loss of ['deleted', 'overwritten']) {
    simulate(`a shared ${kind} stays after it was ${loss} and restored`, async (lab) => {
      const { anna, sha1, leftAfterRemoval } = await copied(lab, file);
      await anna.stop();
      if (loss === 'deleted') anna.machine.disk.remove('/home/work');
      else lab.write(anna, file, 'oops');
      await anna.start();
      await lab.until('the pause', () => anna.contents[0].state === 'paused');
      await anna.call((peer) => peer.resume(sha1, { overwrite: true }));
      await lab.until('the repair', () => anna.contents[0].state === 'seeding');
      assert.deepEqual(await leftAfterRemoval(anna), [file]);
    });
  }

  for (const verb of ['share', 'send']) {
    simulate(`a downloaded ${kind} stays after ${verb}`, async (lab) => {
      const { ben, leftAfterRemoval } = await copied(lab, file);
      await ben.call((peer) => (verb === 'share' ? peer.share('/home/work') : peer.send('/home/work', ['carl'])));
      assert.deepEqual(await leftAfterRemoval(ben), [file]);
    });
  }
}

simulate('only the shared part of a download stays', async (lab) => {
  const { ben, leftAfterRemoval } = await copied(lab, '/home/work/a/one', '/home/work/ab');
  await ben.call((peer) => peer.share('/home/work/a'));
  assert.deepEqual(await leftAfterRemoval(ben), ['/home/work/a/one']);
});

simulate('an atomic download stays after share', async (lab) => {
  const { sha1, leftAfterRemoval } = await copied(lab, '/home/work/thesis');
  const carl = await lab.add('carl');
  await carl.call(async (peer) => (await peer.get(sha1, { folder: '/home', update: true, atomic: true })).completed());
  await carl.call((peer) => peer.share('/home/work'));
  assert.deepEqual(await leftAfterRemoval(carl), ['/home/work/thesis']);
});
