// A list of files above SHORT_LIST_LIMITS travels like any other, but only to a machine that has agreed to it.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { inSoak } from '../../../src/runtime/testing/variants.ts';
import { simulate } from './simulate.ts';

const path = '/home/data';
const FILES = 8_500;
const DEEP = Array.from({ length: 7 }, () => 'd'.repeat(250)).join('/');
const nameOf = (index) => createHash('shake128', { outputLength: 120 }).update(`${index}`).digest('hex');

/** Adds a sender whose folder has a torrent of 17 MiB. */
async function sender(lab, options?) {
  const teacher = await lab.add('teacher', options);
  for (let index = 0; index < FILES; index++) lab.write(teacher, `${path}/${DEEP}/${nameOf(index)}`, 'x');
  return teacher;
}

for (const command of ['send', ...inSoak('share')]) {
  simulate(`${command}: a list that travels for a minute is no stall on either side`, async (lab) => {
    const teacher = await sender(lab);
    const anna = await lab.add('anna', { bytesPerSecond: 15_000 });
    const { sha1 } = await teacher.call((peer) => (command === 'send' ? peer.send(path, ['anna']) : peer.share(path)));
    if (command === 'share') await teacher.call((peer) => peer.offer(sha1, ['anna']));
    await lab.until('the download', () => anna.contents[0]);
    let seconds = 0;
    for (; anna.contents[0].state === 'metadata'; seconds++) {
      await lab.sleep(1_000);
      const [row] = teacher.peek((peer) => peer.deliveries.status(sha1).machines);
      assert.deepEqual([row.state, row.stall, anna.contents[0].stall], ['downloading', undefined, undefined]);
      assert.ok(seconds < 120);
    }
    assert.ok(seconds > 40, `${seconds} seconds`);
  });
}

simulate(
  "a stranger's long list is not fetched for the offer or a preview, and arrives once it is accepted",
  async (lab) => {
    const teacher = await sender(lab, { key: null });
    const anna = await lab.add('anna', { key: null });
    const { sha1 } = await teacher.call((peer) => peer.share(path));
    await teacher.call((peer) => peer.offer(sha1, ['anna']));
    const offer = await lab.until('the offer', () => anna.peek((_, service) => service.offers[0]));
    assert.equal(offer.files, FILES);
    assert.deepEqual(anna.contents, []);

    await anna.call((peer) => peer.get(sha1, { preview: true }));
    const stall = await lab.until('the reason', () => anna.contents[0].stall);
    assert.match(stall.message, /too long for a preview/);
    assert.equal(anna.contents[0].state, 'metadata');

    await anna.call((_, service) => service.acceptOffer(sha1));
    await lab.until('the files', () => anna.contents[0].state === 'seeding');
  },
);
