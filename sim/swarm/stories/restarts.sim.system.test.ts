// What a stored delivery gives to whom after a restart of the sender. `../week/` has the kills and the expiry.

import assert from 'node:assert/strict';
import { Exam, offersOf } from './exam.ts';
import { simulate } from './simulate.ts';

const namesOf = (machines) => machines.map(({ name }) => name);

simulate('a latecomer is asked, but neither a machine that declined nor one that removed it', async (lab) => {
  const exam = await Exam.open(lab, { key: null });
  const [anna, ben, carl] = await Promise.all(['anna', 'ben', 'carl'].map((name) => exam.pupil(name)));
  await exam.share('room');
  const [{ sha1 }] = exam.teacher.contents;
  for (const pupil of [anna, ben, carl]) await exam.shows(pupil, 'asked');
  await exam.accept(anna);
  await ben.call(async (_, service) => service.declineOffer(sha1));
  await exam.shows(anna, 'done');
  await exam.shows(ben, 'declined');
  await anna.call((peer) => peer.remove(sha1, { deleteFiles: true }));
  await carl.stop();
  await exam.restart();
  assert.deepEqual([exam.summary.done, namesOf(exam.summary.missing)], [1, ['ben', 'carl']]);
  await carl.start();
  await lab.until('the offer', () => offersOf(carl)[0]);
  assert.deepEqual([offersOf(anna), offersOf(ben)], [[], []]);
  await exam.accept(carl);
  await exam.reaches('declined', 2);
});

simulate('nothing is offered without the key of the delivery, and it continues with that key', async (lab) => {
  const { generateMemberKey } = await import('../../../src/cluster/transport/member-key.ts');
  const exam = await Exam.open(lab);
  const { settings } = exam.teacher;
  await exam.send('anna');
  for (const key of [null, generateMemberKey()]) {
    exam.teacher.settings = { ...settings, key };
    await exam.restart();
    assert.equal(exam.summary.state, 'held');
    assert.match(exam.summary.missing[0].reason, /another key/);
  }
  await exam.pupil('anna');
  exam.teacher.settings = settings;
  await exam.restart();
  await exam.reaches('complete');
});

simulate('without a key, a restart holds a private delivery, and sending again completes it', async (lab) => {
  const exam = await Exam.open(lab, { key: null });
  const anna = await exam.pupil('anna');
  await exam.send('all');
  await exam.shows(anna, 'asked');
  await exam.restart();
  assert.ok(await exam.leavesOut(anna));
  assert.equal(exam.summary.state, 'held');
  assert.match(exam.summary.missing[0].reason, /without a key.*swarmkeeper send.*swarmkeeper keygen/);
  await exam.send('all');
  await exam.accept(anna);
  await exam.reaches('complete', 1);
  await exam.restart();
  assert.deepEqual([exam.summary.state, exam.summary.awaited], ['complete', undefined]);
});

simulate('without a key, a private delivery waits for no machine that is off', async (lab) => {
  const exam = await Exam.open(lab, { key: null });
  const [ben] = await exam.known('ben');
  const anna = await exam.pupil('anna');
  await exam.send('room');
  await exam.accept(anna);
  await exam.reaches('expired', 1);
  assert.match(exam.summary.missing[0].reason, /without a key.*send it again/);
  await ben.start();
  assert.ok(await exam.leavesOut(ben));
  assert.ok(await exam.leavesOut(await exam.pupil('stranger')));
});

simulate('only the last targets count, and a withdrawn delivery names them', async (lab) => {
  const exam = await Exam.open(lab, { key: null });
  const sha1 = await exam.send('room');
  await exam.teacher.call((peer) =>
    Promise.all([peer.offer(sha1, ['ben']), peer.offer(sha1, ['anna']), peer.deliveries.withdraw(sha1)]),
  );
  await exam.restart();
  assert.deepEqual([exam.summary.state, namesOf(exam.summary.missing)], ['withdrawn', ['anna']]);
});

simulate('an edited source is named as the reason, and restoring it never makes its files deletable', async (lab) => {
  const boss = await lab.add('boss');
  await lab.add('node');
  for (const name of ['a', 'b']) lab.write(boss, `/home/assets/${name}`, 'first');
  const { sha1 } = await boss.call((peer) => peer.share('/home/assets'));
  await boss.call((peer) => peer.offer(sha1, ['node', 'late']));
  await lab.until('one machine', () => boss.contents[0].delivery.done === 1);
  await boss.stop();
  lab.write(boss, '/home/assets/b', 'FIRST');
  await boss.start();
  assert.match(await lab.until('the pause', () => boss.contents[0].reason), /share or send it again$/);
  await lab.until('the reason', () => /have changed/.test(boss.contents[0].delivery.missing[0].reason));
  await boss.call((peer) => peer.resume(sha1, { overwrite: true }));
  await lab.until('the old bytes', () => boss.contents[0].state === 'seeding');
  await boss.call((peer) => peer.remove(sha1, { deleteFiles: true }));
  assert.deepEqual([...boss.machine.disk.find('/home/assets').entries.keys()], ['a', 'b']);
});
