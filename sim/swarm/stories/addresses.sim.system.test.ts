// A tile or a typed address means one machine, although addresses change hands.

import assert from 'node:assert/strict';
import { NOTICED_MS } from './exam.ts';
import { simulate } from './simulate.ts';

const { pinnedTarget } = await import('../../../src/sharing/machines/targets.ts');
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
  for (const restarts of [false, true]) {
    const when = restarts ? ' after a restart' : '';
    const sendBeforeMove = async (lab, target) => {
      const { teacher, anna, other, send, ...targets } = await room(lab, stranger === 'a clone');
      await anna.stop();
      await lab.sleep(1_000);
      await send(targets[target]);
      if (restarts) await teacher.stop().then(() => teacher.start());
      other.machine.moveTo(targets.address);
      await other.start();
      await lab.sleep(NOTICED_MS);
      await anna.start();
      await lab.sleep(NOTICED_MS);
      const { delivery } = teacher.contents[0];
      assert.partialDeepStrictEqual(delivery, { state: 'complete', to: [targets.address], total: 1 });
      return { anna, other, delivery };
    };

    simulate(`${stranger} gets nothing of what waits for a tile${when}`, async (lab) => {
      const { anna, other, delivery } = await sendBeforeMove(lab, 'tile');
      assert.deepEqual(
        [String(lab.read(anna, COPY)), other.contents, delivery.toNames],
        ['confidential', [], ['anna']],
      );
    });

    simulate(`an address means ${stranger} that answers there${when}, and not its former holder`, async (lab) => {
      const { anna, other } = await sendBeforeMove(lab, 'address');
      assert.deepEqual([String(lab.read(other, COPY)), anna.contents], ['confidential', []]);
    });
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

for (const cable of ['is still installed', 'was used by the running peer', 'has gone without a trace']) {
  simulate(`a laptop moves to Wi-Fi, and the card of its cable ${cable}`, async (lab) => {
    const { teacher, anna, send, tile } = await room(lab, false);
    if (cable !== 'was used by the running peer') await anna.stop();
    if (cable === 'is still installed') lab.write(anna, '/sys/class/net/eth0/address', `${anna.machine.mac}\n`);
    anna.machine.mac = '02:ff:ff:ff:ff:01';
    anna.machine.moveTo();
    await anna.start();
    await send(tile);
    await lab.sleep(2 * NOTICED_MS);
    const { state, missing } = teacher.contents[0].delivery;
    if (cable === 'has gone without a trace') {
      assert.match(missing[0].reason, /cannot be told from a clone/);
      assert.deepEqual(anna.contents, []);
    } else assert.deepEqual([state, String(lab.read(anna, COPY))], ['complete', 'confidential']);
  });
}

simulate(
  'a renamed sender keeps the delivery to a tile when it sends to the next holder of that address',
  async (lab) => {
    const { teacher, anna, other, send, address, tile } = await room(lab, false);
    await anna.stop();
    await send(tile);
    other.machine.moveTo(address);
    await other.start();
    await teacher.call((_, { settings }) => settings.change({ name: 'desk' }));
    await teacher.call((peer) => peer.send('/marks', [address], { keepOthers: true }));
    await anna.start();
    await lab.until('both deliveries', () => teacher.contents[0].delivery.done === 2);
  },
);
