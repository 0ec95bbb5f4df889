// What happens when users change the name, the labels or the key of a running peer, and what a waiting offer says.

import assert from 'node:assert/strict';
import { createSecretKey, hash } from 'node:crypto';
import { EXAM, Exam, NOTICED_MS, offersOf } from './exam.ts';
import { simulate } from './simulate.ts';

const [KEY, OTHER_KEY] = ['one', 'two'].map((text) => createSecretKey(hash('sha256', text, 'buffer')));

const setNames = (program, names) => program.call((_, { settings }) => settings.change(names));
async function setKey(key, ...programs) {
  for (const each of programs) await each.call((_, { settings }) => settings.setKey(key, settings.status.fingerprint));
}

simulate('a renamed machine stays one machine, gets what its new label is owed, and keeps both', async (lab) => {
  const exam = await Exam.open(lab);
  const pupil = await exam.pupil('pc-01', []);
  const machines = () => exam.teacher.call((peer) => peer.machines());
  const [{ id }] = await machines();
  await exam.send('room');
  await setNames(pupil, { name: 'anna', labels: ['room'] });
  await exam.reaches('complete', 1);
  await pupil.stop();
  await pupil.start();
  await lab.sleep(NOTICED_MS);
  assert.deepEqual(
    (await machines()).map(({ id, name, labels }) => [id, name, labels]),
    [[id, 'anna', ['room']]],
  );
  assert.deepEqual(
    exam.teacher.peek((peer) => peer.deliveries.remembered().map(({ name }) => name)),
    ['anna'],
  );
});

simulate('a waiting offer outlasts a rename, and the sender shows the new name', async (lab) => {
  const exam = await Exam.open(lab, { key: null });
  const pupil = await exam.pupil('pc-01');
  await exam.send('room');
  const offer = await lab.until('an offer', () => offersOf(pupil)[0]);
  await setNames(pupil, { name: 'anna' });
  await lab.sleep(NOTICED_MS);
  assert.deepEqual(offersOf(pupil), [offer]);
  assert.deepEqual(
    exam.summary.missing.map(({ name }) => name),
    ['anna'],
  );
});

simulate('a renamed sender corrects its delivery in place, and new files go to a new folder', async (lab) => {
  const exam = await Exam.open(lab);
  const pupil = await exam.pupil('anna');
  const delivers = async (name, text, folder) => {
    lab.write(exam.teacher, `/home/${name}`, text);
    await exam.teacher.call((peer) => peer.send(`/home/${name}`, ['room'], { keepEdits: true }));
    await lab.until(text, () => String(lab.read(pupil, `/downloads/${folder}/${name}`)) === text);
  };
  await delivers('exam', 'first', 'from-teacher');
  await setNames(exam.teacher, { name: 'ms-lee' });
  await delivers('exam', 'corrected', 'from-teacher');
  await delivers('notes', 'other', 'from-ms-lee');
  assert.equal(pupil.contents.length, 2);
});

for (const verb of ['send', 'share']) {
  simulate(
    `${verb}: a delivery waits while the peer has another key or none, and resumes with its own`,
    async (lab) => {
      const exam = await Exam.open(lab, { key: null });
      await setKey(KEY, exam.teacher);
      await exam[verb]('room');
      await setKey(null, exam.teacher);
      const pupils = [await exam.pupil('anna'), await exam.pupil('ben'), await exam.pupil('carl')];
      await setKey(KEY, pupils[0]);
      await setKey(OTHER_KEY, pupils[1]);
      for (const key of [null, OTHER_KEY]) {
        await setKey(key, exam.teacher);
        for (const pupil of pupils) assert.ok(await exam.leavesOut(pupil));
        assert.equal(exam.summary.state, 'held');
      }
      await setKey(KEY, exam.teacher);
      await exam.reaches('complete', 1);
      for (const pupil of pupils.slice(1)) assert.ok(await exam.leavesOut(pupil));
    },
  );

  simulate(`${verb}: a new key accepts no waiting offer, and a replaced key is no longer trusted`, async (lab) => {
    const exam = await Exam.open(lab, { key: null });
    const pupil = await exam.pupil('anna');
    await exam[verb]('room');
    await lab.until('an offer', () => offersOf(pupil)[0]);
    await setKey(KEY, pupil);
    assert.ok(await exam.leavesOut(pupil));
    await setKey(KEY, exam.teacher);
    await setKey(OTHER_KEY, pupil);
    await exam[verb]('room');
    assert.ok(await exam.leavesOut(pupil));
  });
}

simulate('a send that has begun under a key reaches nobody without it, whenever the key is removed', async (lab) => {
  const exam = await Exam.open(lab, { key: null });
  const { teacher } = exam;
  const stranger = await exam.pupil('stranger');
  for (const events of [0, 3, 10, 30, 100]) {
    await setKey(KEY, teacher);
    lab.write(teacher, `/home/${events}`, 1_000);
    const listing = teacher.call((peer) => peer.machines());
    const sending = exam.send('room', `/home/${events}`);
    await teacher.afterEvents(events);
    await Promise.all([setKey(null, teacher), sending, listing]);
    assert.ok(await exam.leavesOut(stranger));
  }
});

for (const side of ['sender', 'recipient']) {
  simulate(`a private transfer stops when its ${side} changes the key, and resumes with the old one`, async (lab) => {
    const exam = await Exam.open(lab, { key: null, bytesPerSecond: 100_000 });
    const pupil = await exam.pupil('anna');
    const changer = side === 'sender' ? exam.teacher : pupil;
    await setKey(KEY, exam.teacher, pupil);
    lab.write(exam.teacher, EXAM, 2_000_000);
    await exam.send('room');
    await lab.until('the first bytes', () => pupil.contents[0]?.bytesDone);
    await setKey(OTHER_KEY, changer);
    await lab.sleep(2 * NOTICED_MS);
    assert.equal(pupil.contents[0].state, 'downloading');
    await setKey(KEY, changer);
    await exam.reaches('complete', 1);
  });
}

for (const verb of ['send', 'share']) {
  for (const options of [{}, { keepEdits: true }, { update: true }]) {
    simulate(`${verb} ${JSON.stringify(options)}: an offer is a correction just if it replaces files`, async (lab) => {
      const exam = await Exam.open(lab, { key: null });
      const pupil = await exam.pupil('anna');
      const folder = verb === 'send' ? '/downloads/from-teacher' : '/downloads';
      for (const [name, file, files] of [
        ['sheet', 'sheet', undefined],
        ['tasks', 'tasks/one', 1],
      ]) {
        for (const text of ['first', 'corrected']) {
          const before = lab.read(pupil, `${folder}/${file}`)?.toString();
          lab.write(exam.teacher, `/home/${file}`, text);
          await exam.teacher.call(async (peer) => {
            if (verb === 'send') await peer.send(`/home/${name}`, ['room'], options);
            else await peer.offer((await peer.share(`/home/${name}`)).sha1, ['room'], options);
          });
          const offer = await lab.until('an offer', () => offersOf(pupil)[0]);
          await exam.accept(pupil);
          await lab.sleep(NOTICED_MS);
          const hasReplaced = before !== undefined && String(lab.read(pupil, `${folder}/${file}`)) !== before;
          assert.deepEqual([offer.isCorrection, offer.files], [hasReplaced, files], `${text} ${name}`);
        }
      }
    });
  }
}
