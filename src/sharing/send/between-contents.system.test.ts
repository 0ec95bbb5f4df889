// A machine that has declined gets no further offer, so it must not say so while it only replaces a content.

import { test } from 'node:test';
import { generateMemberKey } from '../../cluster/transport/member-key.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { Room } from '../items/testing/room.ts';
import { OfferChannel } from './channel/offer-channel.ts';
import { rowOf } from './testing/offer-steps.ts';

/** Lets a test stop a machine at the moment when a content has left its list, and the next one has not entered. */
async function openPair(t, name: string) {
  const room = new Room(t);
  const key = generateMemberKey();
  const [teacher, anna] = await Promise.all(['teacher', 'anna'].map((each) => room.machine(each, key)));
  await room.write(name, 'one');
  const { contents } = anna.peer;
  const add = contents.add.bind(contents);
  const holdNextAdd = () => {
    const reached = Promise.withResolvers<void>();
    const released = Promise.withResolvers<void>();
    contents.add = async (...args) => {
      contents.add = add;
      reached.resolve();
      await released.promise;
      return await add(...args);
    };
    const releaseAfterReport = async () => {
      await reached.promise;
      const { mock: reports } = t.mock.method(OfferChannel.prototype, 'report');
      await waitFor('a report', () => reports.callCount() > 0);
      released.resolve();
    };
    return { reached: reached.promise, release: released.resolve, releaseAfterReport };
  };
  return { room, teacher, anna, holdNextAdd };
}

test('a machine does not decline while its follower drops an overtaken first version', async (t) => {
  const { room, teacher, anna, holdNextAdd } = await openPair(t, 'overtaken');
  const { sha1 } = await teacher.control.share(room.path('overtaken'), { watch: true });
  const first = holdNextAdd();
  const offer = await teacher.control.offer(sha1, ['anna'], { follow: true });
  await first.reached;
  await room.write('overtaken', 'two');
  await waitFor('the second version', async () => (await teacher.control.status(sha1)).following?.version === 2);
  const second = holdNextAdd();
  first.release();
  await second.releaseAfterReport();
  await rowOf(offer, 'anna', 'done');
  await room.has(anna.control, 2);
});

test('a machine does not decline while its user moves the download', async (t) => {
  const { room, teacher, anna, holdNextAdd } = await openPair(t, 'moved');
  await room.write('anna/moved', 'in the way');
  const { sha1 } = await teacher.control.share(room.path('moved'));
  const offer = await teacher.control.offer(sha1, ['anna']);
  await rowOf(offer, 'anna', 'paused');
  const again = holdNextAdd();
  await Promise.all([anna.control.resume(sha1, { folder: room.path('other') }), again.releaseAfterReport()]);
  await rowOf(offer, 'anna', 'done');
});
