// Which machines get a stored delivery after all machines so far have it.

import assert from 'node:assert/strict';
import { releases } from './circumstances.ts';
import { DAY_MS, Exam, NOTICED_MS } from './exam.ts';
import { simulate } from './simulate.ts';

const HOLIDAYS_MS = 40 * DAY_MS;

for (const target of ['room', 'all']) {
  simulate(`if the sender knows nobody, the first machine does not end a delivery to ${target}`, async (lab) => {
    const exam = await Exam.open(lab);
    await exam.send(target);
    const anna = await exam.pupil('anna');
    await exam.reaches('complete', 1);
    assert.deepEqual(exam.summary.awaited, { labels: [target] });
    const ben = await exam.pupil('ben');
    await exam.reaches('complete', 2);
    await lab.stop(anna, ben);
    await exam.restart(7 * DAY_MS);
    assert.equal(exam.summary.state, 'complete');
    await exam.pupil('carl');
    await exam.reaches('complete', 3);
  });
}

simulate('all paths of one command reach a room that was unknown before it', async (lab) => {
  const exam = await Exam.open(lab);
  await exam.pupil('anna');
  for (const path of ['/home/a', '/home/b', '/home/c']) {
    lab.write(exam.teacher, path, path);
    await exam.send('room', path);
    await lab.sleep(900);
  }
  await lab.sleep(NOTICED_MS);
  const ben = await exam.pupil('ben');
  await lab.until('all files', () => ben.contents.length === 3);
});

simulate('after the holidays, a private delivery waits for each known machine, and then ends', async (lab) => {
  const exam = await Exam.open(lab);
  const [anna, ben, carl] = await exam.known('anna', 'ben', 'carl');
  await exam.restart(HOLIDAYS_MS);
  await exam.send('room');
  await anna.start();
  await exam.reaches('open', 1);
  assert.deepEqual(
    exam.summary.missing.map(({ name }) => name),
    ['ben', 'carl'],
  );
  await ben.start();
  await exam.reaches('open', 2);
  await exam.restart();
  await carl.start();
  await exam.reaches('complete', 3);
  assert.ok(await exam.leavesOut(await exam.pupil('stranger')));
  assert.deepEqual([exam.summary.total, exam.summary.awaited], [3, undefined]);
});

simulate('a machine that 0.8.0 awaited without counting it is missed after the upgrade', async (lab) => {
  lab.release = releases.get('0.8.0');
  const exam = await Exam.open(lab);
  const [anna, ben] = await exam.known('anna', 'ben');
  await exam.restart(HOLIDAYS_MS);
  await exam.send('room');
  await anna.start();
  await exam.reaches('complete', 1);
  await lab.upgrade();
  await lab.until('the second machine to count', () => exam.summary.total === 2);
  await ben.start();
  await exam.reaches('complete', 2);
});

simulate('a public delivery reaches a new machine of a known room, but none with another label', async (lab) => {
  const exam = await Exam.open(lab);
  const [anna] = await exam.known('anna');
  await anna.start();
  await exam.share('room');
  await exam.reaches('complete', 1);
  const office = await exam.pupil('office', ['office']);
  await exam.pupil('new');
  await exam.reaches('complete', 2);
  assert.ok(await exam.leavesOut(office));
});

for (const when of ['keeps running', 'restarts']) {
  simulate(
    `a machine that is forgotten or returns without the label gets nothing, if the sender ${when}`,
    async (lab) => {
      const { forgetMachines } = await import('../../../src/sharing/send/deliveries/remembered-machines.ts');
      const exam = await Exam.open(lab);
      const [anna, ben, carl] = await exam.known('anna', 'ben', 'carl');
      await exam.restart(HOLIDAYS_MS);
      await exam.send('room');
      carl.labels = [];
      await lab.start(anna, carl);
      await exam.reaches('open', 1);
      assert.deepEqual(await exam.teacher.call(async () => forgetMachines('/data', 'ben')), ['ben']);
      if (when === 'restarts') await exam.restart();
      await exam.reaches('complete', 1);
      await ben.start();
      assert.deepEqual([await exam.leavesOut(ben), await exam.leavesOut(carl)], [true, true]);
    },
  );
}

simulate('a latecomer brings nothing back to a machine whose user has removed it', async (lab) => {
  const exam = await Exam.open(lab);
  const anna = await exam.pupil('anna');
  await exam.share('room');
  await exam.reaches('complete', 1);
  await anna.call((peer) => peer.remove(peer.contents[0].sha1, { deleteFiles: true }));
  await anna.stop();
  await anna.start();
  await exam.pupil('ben');
  await exam.reaches('complete', 2);
  assert.ok(await exam.leavesOut(anna));
});

simulate('a machine that declines does not end it for the others', async (lab) => {
  const exam = await Exam.open(lab, { key: null });
  await exam.share('room');
  const [{ sha1 }] = exam.teacher.contents;
  const anna = await exam.pupil('anna');
  await exam.shows(anna, 'asked');
  await anna.call(async (_, service) => service.declineOffer(sha1));
  await exam.reaches('declined');
  await exam.accept(await exam.pupil('ben'));
  await exam.reaches('declined', 1);
});

const ENDS = {
  'its term': (exam) => exam.restart(8 * DAY_MS),
  'a withdrawal': ({ teacher }) => teacher.call((peer) => peer.deliveries.withdraw(peer.contents[0].sha1)),
};

for (const [what, end] of Object.entries(ENDS)) {
  simulate(`nobody gets it after ${what}`, async (lab) => {
    const exam = await Exam.open(lab);
    const anna = await exam.pupil('anna');
    await exam.share('room');
    await exam.reaches('complete', 1);
    await anna.stop();
    await end(exam);
    assert.ok(await exam.leavesOut(await exam.pupil('ben')));
    assert.equal(exam.summary.awaited, undefined);
  });
}

simulate('a delivery to a name ends with that machine', async (lab) => {
  const exam = await Exam.open(lab);
  await exam.share('anna');
  await exam.pupil('anna');
  await exam.reaches('complete', 1);
  assert.equal(exam.summary.awaited, undefined);
});
