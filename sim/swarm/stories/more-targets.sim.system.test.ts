// What happens to an open delivery when the same files are sent to one more machine.

import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { DAY_MS, EXAM, Exam, NOTICED_MS, offersOf } from './exam.ts';
import { simulate } from './simulate.ts';

const send = ({ teacher }, to, options = {}) =>
  teacher.call((peer) => peer.send(EXAM, [to], { keepOthers: true, ...options }));
const share = ({ teacher }, to, options = {}) =>
  teacher.call(async (peer) => peer.offer((await peer.share(EXAM)).sha1, [to], { keepOthers: true, ...options }));
const deleteIt = (pupil) => pupil.call((peer) => peer.remove(peer.contents[0].sha1, { deleteFiles: true }));

for (const [deliver, exact, flag] of [
  [send, { update: true }, 'isMirror'],
  [share, { update: true }, 'isUpdate'],
]) {
  simulate(
    `${deliver.name}: a machine that was off still gets it, and a served one only if it is named`,
    async (lab) => {
      const exam = await Exam.open(lab);
      const [anna, ben] = await exam.known('anna', 'ben');
      await anna.start();
      await deliver(exam, 'room');
      await exam.reaches('open', 1);
      await deleteIt(anna);
      await exam.pupil('carl', []);
      await deliver(exam, 'carl');
      await exam.reaches('open', 2);
      assert.ok(await exam.leavesOut(anna));
      await deliver(exam, 'anna');
      await lab.until('the file again', () => anna.contents[0]?.state === 'seeding');
      await exam.restart();
      await ben.start();
      await exam.reaches('complete', 3);
    },
  );

  simulate(`${deliver.name}: each machine gets the mode of the last command that named it`, async (lab) => {
    const exam = await Exam.open(lab, { key: null });
    await deliver(exam, 'room', exact);
    await deliver(exam, 'ben');
    await deliver(exam, 'carl', exact);
    // Without a key, `send` does not outlast its peer.
    if (deliver === share) await exam.restart();
    const pupils = [await exam.pupil('anna'), await exam.pupil('ben'), await exam.pupil('carl', [])];
    await lab.sleep(NOTICED_MS);
    const modes = pupils.map((pupil) => offersOf(pupil).map((offer) => offer[flag] === true));
    assert.deepEqual(modes, [[true], [false], [true]]);
  });

  simulate(`${deliver.name}: a download that is under way finishes`, async (lab) => {
    const exam = await Exam.open(lab, { bytesPerSecond: 100_000 });
    lab.write(exam.teacher, EXAM, 1_000_000);
    const anna = await exam.pupil('anna');
    await exam.pupil('ben');
    await deliver(exam, 'anna');
    await lab.until('some bytes', () => anna.contents[0]?.bytesDone > 0);
    await deliver(exam, 'ben');
    await exam.reaches('complete', 2);
  });
}

simulate('one more machine does not open a private delivery to strangers again', async (lab) => {
  const exam = await Exam.open(lab);
  const [anna] = await exam.known('anna');
  await exam.teacher.call((peer) => peer.send(EXAM, ['room'], { keepEdits: true }));
  await anna.start();
  await exam.reaches('complete', 1);
  const stranger = await exam.pupil('stranger');
  await send(exam, 'carl');
  assert.ok(await exam.leavesOut(stranger));
  await exam.pupil('carl', []);
  await exam.reaches('complete', 2);
  assert.ok(await exam.leavesOut(stranger));
});

const ENDS = {
  'a call without keepOthers': (exam) => exam.send('ben'),
  'a withdrawal': ({ teacher }) => teacher.call((peer) => peer.deliveries.withdraw(peer.contents[0].sha1)),
  'a removal': ({ teacher }) => teacher.call((peer) => peer.remove(peer.contents[0].sha1)),
  'an edit of the file': ({ teacher }, lab) => lab.write(teacher, EXAM, 'The answer is 42'),
  'its term': (exam) => exam.restart(8 * DAY_MS),
};

for (const [what, end] of Object.entries(ENDS)) {
  simulate(`the earlier machine gets nothing after ${what}`, async (lab) => {
    const exam = await Exam.open(lab);
    await send(exam, 'anna');
    await end(exam, lab);
    await send(exam, 'ben');
    assert.ok(await exam.leavesOut(await exam.pupil('anna')));
    assert.deepEqual(exam.summary.to, ['ben']);
  });
}

simulate('correcting a mistyped name leaves nothing to wait for', async (lab) => {
  const exam = await Exam.open(lab);
  await exam.pupil('annabel');
  await send(exam, 'anabel');
  await lab.sleep(NOTICED_MS);
  await send(exam, 'annabel');
  await exam.reaches('complete', 1);
});

simulate(
  'a delivery that is refused, or cannot be saved, leaves the open one and its code as they were',
  async (lab) => {
    const { EntryRecords } = await import('../../../src/sharing/entries/entry-record.ts');
    const exam = await Exam.open(lab, { key: null });
    const anna = await exam.pupil('anna');
    const sha1 = await exam.send('anna');
    await lab.sleep(NOTICED_MS);
    const before = structuredClone([exam.summary, offersOf(anna)]);
    const offer = (options) =>
      exam.teacher.call((peer) => peer.offer(sha1, ['ben'], options).catch(({ code }) => code));
    assert.equal(await offer({ follow: true }), 'BAD_REQUEST');
    const save = mock.method(EntryRecords.prototype, 'write', () => Promise.reject({ code: 'DISK_FULL' }));
    assert.equal(await offer({}).finally(() => save.mock.restore()), 'DISK_FULL');
    await lab.sleep(NOTICED_MS);
    assert.deepEqual([exam.summary, offersOf(anna)], before);
  },
);
