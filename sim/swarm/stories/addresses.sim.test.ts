// A tile or a typed address means one machine, although addresses change hands.

import assert from 'node:assert/strict';
import { NOTICED_MS } from './exam.ts';
import { simulate } from './simulate.ts';

const { pinnedTarget } = await import('../../../src/peer/sending/targets.ts');
const COPY = '/downloads/from-teacher/marks';

async function room(lab, isClone) {
  const teacher = await lab.add('teacher');
  const anna = await lab.add('anna');
  const other = lab.install('other');
  if (isClone) other.machine.hostName = 'anna';
  const [known] = await teacher.call((peer) => peer.deliveries.knownMachines());
  lab.write(teacher, '/marks', 'confidential');
  const send = (to) => teacher.call((peer) => peer.send('/marks', [to]));
  return { teacher, anna, other, send, address: anna.machine.host, tile: pinnedTarget(known) };
}

for (const stranger of ['another machine', 'a clone']) {
  for (const target of ['address', 'tile']) {
    for (const restarts of [false, true]) {
      simulate(
        `${stranger} gets nothing of what waits for the ${target}${restarts ? ' after a restart' : ''}`,
        async (lab) => {
          const { teacher, anna, other, send, ...targets } = await room(lab, stranger === 'a clone');
          await anna.stop();
          await send(targets[target]);
          if (restarts) await teacher.stop().then(() => teacher.start());
          other.machine.moveTo(targets.address);
          await other.start();
          await lab.sleep(NOTICED_MS);
          await anna.start();
          await lab.until('the delivery', () => teacher.contents[0].delivery.state === 'complete');
          assert.deepEqual([String(lab.read(anna, COPY)), other.contents], ['confidential', []]);
          assert.partialDeepStrictEqual(teacher.contents[0].delivery, {
            to: [targets.address],
            toNames: ['anna'],
            total: 1,
          });
        },
      );
    }
  }

  simulate(`a typed address means ${stranger} that has had it for only a second`, async (lab) => {
    const { anna, other, send, address } = await room(lab, stranger === 'a clone');
    other.machine.moveTo(address);
    await other.start();
    await lab.sleep(1_000);
    await send(address);
    await lab.sleep(2 * NOTICED_MS);
    assert.deepEqual([String(lab.read(other, COPY)), anna.contents], ['confidential', []]);
  });
}

for (const when of ['has', 'gets']) {
  simulate(`the last option counts for a machine that ${when} the address of a second command`, async (lab) => {
    const { teacher, anna, address } = await room(lab, false);
    const send = (to, options) => teacher.call((peer) => peer.send('/marks', [to], { ...options, keepOthers: true }));
    await send(address, { keepEdits: true });
    await lab.sleep(2_000);
    lab.write(anna, COPY, 'edited');
    const next = when === 'has' ? address : lab.network.unusedHost();
    await send(next, { update: true });
    anna.machine.moveTo(next);
    await lab.until('the delivery', () => teacher.contents[0].delivery.state === 'complete');
    assert.equal(String(lab.read(anna, COPY)), 'confidential');
  });
}
