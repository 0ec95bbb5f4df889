// Once a disk works again, one `resume` is enough, whenever its error happened.

import assert from 'node:assert/strict';
import type { Program } from './scenario/program.ts';
import type { Lab } from './stories/lab.ts';
import { simulate } from './stories/simulate.ts';

const SOURCE = '/home/lesson';
/** An open group of chunks ends within this time. */
const GROUP_ENDED_MS = 3_000;

async function publish(lab: Lab, ann: Program): Promise<string> {
  for (const name of ['a', 'b']) lab.write(ann, `${SOURCE}/${name}`, 70_000);
  return (await ann.call((peer) => peer.share(SOURCE))).sha1;
}

function rowOf({ contents }: Program, sha1: string) {
  return contents.find((row) => row.sha1 === sha1);
}

async function requireComplete(lab: Lab, ann: Program, bob: Program, sha1: string): Promise<void> {
  await lab.until('the whole download', () => rowOf(bob, sha1)?.state === 'seeding');
  for (const name of ['a', 'b']) {
    assert.ok(
      lab.read(bob, `/downloads/lesson/${name}`)?.equals(lab.read(ann, `${SOURCE}/${name}`)!),
      `${name} differs`,
    );
  }
}

/** Pauses a download halfway. The disk then fails, while the last pieces are not durable yet. */
async function failDuringPause(lab: Lab, failing: string, update = false) {
  const ann = await lab.add('ann', { bytesPerSecond: 100e3 });
  const bob = await lab.add('bob');
  let sha1 = await publish(lab, ann);
  await bob.call((peer) => peer.get(sha1));
  if (update) {
    await requireComplete(lab, ann, bob, sha1);
    sha1 = await publish(lab, ann);
    await bob.call((peer) => peer.get(sha1, { update }));
  }
  await lab.until('a piece', () => rowOf(bob, sha1)?.bytesDone);
  await bob.call((peer) => peer.pause(sha1));
  bob.diskFault = (access) => (access === failing ? 'EIO' : undefined);
  await lab.sleep(GROUP_ENDED_MS);
  return { ann, bob, sha1 };
}

for (const failing of ['sync', 'commit']) {
  for (const update of [false, true]) {
    simulate(
      `one resume finishes ${update ? 'an update' : 'a download'} after a ${failing} error during its pause`,
      async (lab) => {
        const { ann, bob, sha1 } = await failDuringPause(lab, failing, update);
        bob.diskFault = undefined;
        await bob.call((peer) => peer.resume(sha1));
        await requireComplete(lab, ann, bob, sha1);
      },
    );
  }
}

simulate(
  'a choice of files neither fails with an earlier error, nor hides the pieces that it has lost',
  async (lab) => {
    const { ann, bob, sha1 } = await failDuringPause(lab, 'sync');
    bob.diskFault = undefined;
    for (const isWanted of [false, true]) await bob.call((peer) => peer.choose(sha1, ['lesson/b'], isWanted));
    await bob.call((peer) => peer.resume(sha1));
    await requireComplete(lab, ann, bob, sha1);
  },
);

simulate('a resume shows the error if the disk still fails', async (lab) => {
  const { ann, bob, sha1 } = await failDuringPause(lab, 'sync');
  await bob.call((peer) => peer.resume(sha1));
  assert.match(await lab.until('a reason', () => rowOf(bob, sha1)?.reason), /i\/o error/);
  bob.diskFault = undefined;
  await bob.call((peer) => peer.resume(sha1));
  await requireComplete(lab, ann, bob, sha1);
});

for (const update of [false, true]) {
  simulate(
    `one resume finishes ${update ? 'an update' : 'a download'}, at whichever access the disk became full`,
    async (lab) => {
      const ann = await lab.add('ann', { transport: 'tcp' });
      const bob = await lab.add('bob', { transport: 'tcp' });
      // A removal deletes the files before their rows.
      if (!update) bob.chunks.unfinishedRemovals++;
      for (let sound = 0, hasFailed = true; hasFailed; sound++) {
        const sha1 = await publish(lab, ann);
        await bob.call((peer) => peer.get(sha1, { update }));
        let left = sound;
        bob.diskFault = (access) => (access !== 'read' && left-- <= 0 ? 'ENOSPC' : undefined);
        await lab.until('a stop', () => ['paused', 'seeding'].includes(rowOf(bob, sha1)?.state ?? ''));
        await lab.sleep(GROUP_ENDED_MS);
        hasFailed = left < 0;
        bob.diskFault = undefined;
        await bob.call((peer) => peer.resume(sha1));
        await requireComplete(lab, ann, bob, sha1);
        if (!update) await bob.call((peer) => peer.remove(sha1, { deleteFiles: true }));
      }
    },
  );
}
