import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missingForLan } from '../lan.ts';
import { Crowd, VERBS } from './crowd.ts';
import { Room, verifyCopies } from './room.ts';

const RECEIVERS = 8;
/** Twice what the job needs. If all receivers ask for peers or connect to each other, each gets far more. */
const PACKETS = 220;
/** Offers and reports repeat while the job lasts, so a busy machine adds packets: about half this many. */
const PACKETS_PER_SECOND = 10;

test('100 KiB cost each machine of a crowd few packets', { skip: missingForLan() }, async (t) => {
  await using room = new Room({ receivers: RECEIVERS, mbits: 1_000 });
  const crowd = new Crowd(room);
  await crowd.start();
  const meanReceived = () => {
    const received = room.lan.receivedPackets();
    return room.receivers.reduce((sum, machine) => sum + received.get(machine)!, 0) / RECEIVERS;
  };

  for (const verb of VERBS) {
    await t.test(`with ${verb}`, async () => {
      const file = room.newFile(100 * 1024);
      const beganMs = performance.now();
      const before = meanReceived();
      verifyCopies(file, await crowd.handOut(verb, file));
      const packets = meanReceived() - before;
      const seconds = (performance.now() - beganMs) / 1000;
      const allowed = PACKETS + PACKETS_PER_SECOND * seconds;
      assert.ok(packets > 0 && packets <= allowed, `each received ${packets} packets in ${seconds.toFixed(1)} s`);
    });
  }
});
