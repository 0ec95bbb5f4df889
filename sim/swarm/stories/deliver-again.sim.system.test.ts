// `update` and `keepEdits` mean the same for `send` and for `share --to`.

import assert from 'node:assert/strict';
import { inSoak } from '../../../src/runtime/testing/variants.ts';
import { NOTICED_MS, offersOf } from './exam.ts';
import { simulate } from './simulate.ts';

const UPDATE = { update: true };
const KEEP = { keepEdits: true };
const KEPT = { kept: 1, setAside: 0 };
const RENAMED = { kept: 0, setAside: 1 };
const SHEETS = ['exam', 'exam/sheet'];
const KEYS = { 'with a key': {}, 'without a key': { key: null } };

/** A teacher who delivers `/home/exam` to the label `room`, and the first pupil. */
async function room(lab, verb, settings = {}) {
  const teacher = await lab.add('teacher', settings);
  const join = (name) => lab.add(name, { ...settings, labels: ['room'] });
  const pupil = await join('pupil');
  const folder = verb === 'send' ? '/downloads/from-teacher' : '/downloads';
  const publish = (path, data) => lab.write(teacher, `/home/${path}`, data);
  const edit = (path, data, who = pupil) => lab.write(who, `${folder}/${path}`, data);
  const read = (path, who = pupil) => lab.read(who, `${folder}/${path}`)?.toString();
  const begin = (options, path = '/home/exam') =>
    teacher.call(async (peer) => {
      const likeCommand = { ...options, keepOthers: true };
      if (verb === 'send') return (await peer.send(path, ['room'], likeCommand)).sha1;
      const { sha1 } = await peer.share(path);
      await peer.offer(sha1, ['room'], likeCommand);
      return sha1;
    });
  /** Returns the first report that ends a wait. The pupil accepts, if asked. */
  const outcome = async (sha1, who = pupil, inBulk = false) => {
    const rows = () => teacher.peek((peer) => peer.deliveries.status(sha1).machines);
    const row = () => rows().find(({ name, state }) => name === who.machine.name && /done|paused/.test(state));
    const offer = () => offersOf(who).findLast((each) => each.sha1 === sha1);
    await lab.until('an answer', () => row() ?? offer());
    const id = offer()?.id;
    if (!row()) await who.call((_, service) => service.acceptOffer(sha1, undefined, id, inBulk));
    return await lab.until('an outcome', row);
  };
  const deliver = async (options, inBulk = false) => {
    const row = await outcome(await begin(options), pupil, inBulk);
    assert.deepEqual([row.state, row.savedAs, pupil.contents.length], ['done', 'exam', 1], String(row.reason));
    return row;
  };
  return { teacher, pupil, join, publish, edit, read, begin, outcome, deliver };
}

for (const verb of ['send', 'share']) {
  for (const [keyText, settings] of Object.entries(KEYS)) {
    // In CI, each verb and each kind of key meets both a file and a folder.
    const [usual, other] = (verb === 'send') === (settings.key === null) ? SHEETS : SHEETS.toReversed();
    for (const sheet of [usual, ...inSoak(other)]) {
      simulate(`${verb} ${keyText}: the option of each day decides about an edit of ${sheet}`, async (lab) => {
        const { teacher, pupil, publish, edit, read, deliver } = await room(lab, verb, settings);
        const days = [
          { options: KEEP, form: 'Answer:', task: 'one', edits: KEPT },
          { options: KEEP, form: 'Answer:', task: 'two', edits: KEPT },
          { options: UPDATE, form: 'Answer:', task: 'two', edits: RENAMED },
          { options: KEEP, form: 'Answer:', task: 'three', edits: KEPT },
          { options: KEEP, form: 'Result:', task: 'three', edits: RENAMED },
          { options: UPDATE, form: 'Result:', task: 'four', edits: RENAMED },
          { options: KEEP, form: 'Result:', task: 'four', edits: KEPT },
        ];
        const isFolder = sheet !== 'exam';
        publish(sheet, 'Answer:');
        if (isFolder) publish('exam/task', 'one');
        await deliver({});
        const [{ id, folder }] = pupil.contents;
        for (const [day, { options, form, task, edits }] of days.entries()) {
          const answer = `my answer of day ${day}`;
          edit(sheet, answer);
          if (day % 2 === 1) {
            await lab.sleep(NOTICED_MS);
            await lab.stop(teacher, pupil);
            await lab.start(teacher, pupil);
          }
          publish(sheet, form);
          if (isFolder) publish('exam/task', task);
          assert.deepEqual((await deliver(options)).edits, edits, answer);
          const renamed = `${sheet} (edited)`;
          assert.deepEqual([read(sheet), read(renamed)], edits === KEPT ? [answer, undefined] : [form, answer]);
          if (isFolder) assert.equal(read('exam/task'), task);
          if (edits === RENAMED) pupil.machine.disk.remove(`${folder}/${renamed}`);
        }
        assert.equal(pupil.contents[0].id, id);
      });
    }

    // Without a key, `send` waits for no latecomer.
    if (verb === 'send' && settings.key === null) continue;
    simulate(`${verb} ${keyText}: a correction keeps a latecomer's edit, after the sender was killed`, async (lab) => {
      const { teacher, pupil, join, publish, edit, read, begin, outcome, deliver } = await room(lab, verb, settings);
      publish('exam/sheet', 'Answer:');
      publish('exam/task', 'one');
      await deliver(KEEP);
      edit('exam/sheet', 'mine');
      await pupil.stop();
      publish('exam/task', 'two');
      await begin(UPDATE);
      const sha1 = await begin(KEEP);
      teacher.kill('is killed');
      await teacher.start();
      const newcomer = await join('newcomer');
      assert.equal((await outcome(sha1, newcomer)).state, 'done');
      await pupil.start();
      assert.partialDeepStrictEqual(await outcome(sha1), { state: 'done', edits: KEPT });
      assert.deepEqual(
        [read('exam/task'), read('exam/sheet'), read('exam/sheet', newcomer)],
        ['two', 'mine', 'Answer:'],
      );
    });
  }

  for (const inBulk of [
    [false, true],
    [true, false],
  ]) {
    simulate(
      `${verb}: a correction finds the copy if only the ${inBulk[0] ? 'first' : 'second'} is accepted in bulk`,
      async (lab) => {
        const { publish, deliver } = await room(lab, verb, { key: null });
        for (const each of inBulk) {
          publish('exam/task', String(each));
          await deliver(KEEP, each);
        }
      },
    );
  }

  simulate(`${verb}: a correction leaves the edits in a copy that has left the list`, async (lab) => {
    const { pupil, publish, edit, read, begin, outcome, deliver } = await room(lab, verb);
    publish('exam/sheet', 'Answer:');
    publish('exam/task', 'one');
    await deliver(KEEP);
    edit('exam/sheet', 'mine');
    await pupil.call((peer) => peer.remove(peer.contents[0].id));
    for (const task of ['one', 'two']) {
      publish('exam/task', task);
      const { state, reason } = await outcome(await begin(KEEP));
      if (verb === 'send') assert.deepEqual([state, read('exam (2)/task')], ['done', task]);
      else assert.match(`${state}: ${reason}`, /^paused: .*its user's own files/);
      assert.deepEqual([read('exam/sheet'), read('exam/task')], ['mine', 'one']);
    }
  });

  simulate(`${verb}: a namesake from another folder arrives beside the first, and is corrected there`, async (lab) => {
    const { publish, read, begin, outcome, deliver } = await room(lab, verb);
    publish('exam/task', 'algebra');
    await deliver(KEEP);
    for (const task of ['one', 'two']) {
      publish('physics/exam/task', task);
      const row = await outcome(await begin(KEEP, '/home/physics/exam'));
      assert.partialDeepStrictEqual(row, { state: 'done', savedAs: 'exam (2)', isBeside: true });
      assert.deepEqual([read('exam/task'), read('exam (2)/task')], ['algebra', task]);
    }
  });
}

for (const edited of ['before', 'after']) {
  simulate(`share: nobody gets a sheet that was edited ${edited} the correction`, async (lab) => {
    const SHEET_BYTES = 200_000;
    const { teacher, pupil, publish, edit, read, deliver } = await room(lab, 'share');
    publish('exam/sheet', SHEET_BYTES);
    publish('exam/task', 'one');
    await deliver(KEEP);
    if (edited === 'before') edit('exam/sheet', SHEET_BYTES);
    publish('exam/task', 'two');
    await deliver(KEEP);
    if (edited === 'after') edit('exam/sheet', SHEET_BYTES);
    await teacher.stop();
    const [{ sha1 }] = pupil.contents;
    const neighbour = await lab.add('neighbour');
    await neighbour.call((peer) => peer.get(sha1));
    await lab.until('the torrent', () => neighbour.contents[0].size);
    await lab.sleep(NOTICED_MS);
    assert.ok(pupil.contents[0].uploaded <= 'two'.length, `${pupil.contents[0].uploaded} bytes have left`);
    await teacher.start();
    await lab.until('the original', () => read('exam/sheet', neighbour));
    assert.deepEqual(lab.read(neighbour, '/downloads/exam/sheet'), lab.read(teacher, '/home/exam/sheet'));
  });
}

for (const verb of ['send', 'share']) {
  simulate(`${verb}: a folder that was handed in whole takes corrections once it has arrived`, async (lab) => {
    const { teacher, pupil, publish, edit, read, begin, outcome, deliver } = await room(lab, verb);
    publish('exam/sheet', 'Answer:');
    await deliver(KEEP);
    const [{ id, folder }] = pupil.contents;
    const handIn = async (to) => {
      await pupil.call((peer) => peer.send(`${folder}/exam`, [to], KEEP));
      await lab.sleep(NOTICED_MS);
    };
    for (const [day, answer] of ['Answer:', 'first', 'second'].entries()) {
      if (day > 0) edit('exam/sheet', answer);
      await handIn('teacher');
      assert.equal(lab.read(teacher, '/downloads/from-pupil/exam/sheet').toString(), answer);
      if (day === 2) {
        await lab.stop(pupil);
        await lab.start(pupil);
      }
      publish('exam/task', `day ${day}`);
      await deliver(KEEP);
      assert.deepEqual([read('exam/task'), read('exam/sheet'), pupil.contents[0].id], [`day ${day}`, answer, id]);
    }
    await handIn('teacher');
    await deliver(UPDATE);
    assert.deepEqual([read('exam/sheet'), read('exam/sheet (edited)')], ['Answer:', 'second']);
    publish('exam/task', 'refused');
    await handIn('nobody');
    assert.match((await outcome(await begin(KEEP))).reason, /shares the earlier version/);
  });
}

for (const verb of ['send', 'share']) {
  for (const path of ['exam', 'exam/sheet']) {
    simulate(`${verb}: after ${path} was handed in, a new sheet costs none of the pupil's files`, async (lab) => {
      const { pupil, publish, edit, read, begin, outcome, deliver } = await room(lab, verb);
      const written = ['exam/sheet', 'exam/draft', 'exam/notes'];
      publish('exam/sheet', 'Answer:');
      publish('exam/draft', 'Draft:');
      await deliver(KEEP);
      for (const name of written) edit(name, `my ${name}`);
      await pupil.call((peer) => peer.send(`${peer.contents[0].folder}/${path}`, ['teacher'], KEEP));
      await lab.sleep(NOTICED_MS);
      publish('exam/sheet', 'Result:');
      assert.equal((await outcome(await begin(KEEP))).state, 'done');
      await lab.sleep(NOTICED_MS);
      assert.equal(read('exam/sheet'), 'Result:');
      for (const name of written) assert.equal(read(`${name} (edited)`) ?? read(name), `my ${name}`);
    });
  }
}
