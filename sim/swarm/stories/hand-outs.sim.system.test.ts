// Hand-outs and their answers, through corrections, restarts and new classes.

import assert from 'node:assert/strict';
import { scaled } from '../../../src/runtime/testing/variants.ts';
import { DAY_MS, EXAM, Exam, NOTICED_MS, offersOf } from './exam.ts';
import { simulate } from './simulate.ts';

const { collectionsOf } = await import('../../../src/sharing/classroom/hand-ins.ts');
const { countOf } = await import('../../../src/sharing/classroom/hand-in-counts.ts');

const SOURCE = '/home/test';
const COPY = '/downloads/from-teacher/test';
const ANSWER = '/downloads/from-anna/test';

async function lesson(lab, options?) {
  const exam = await Exam.open(lab, options);
  const { teacher } = exam;
  const anna = await exam.pupil('anna');
  lab.write(teacher, `${SOURCE}/questions`, '6 x 7?');
  lab.write(teacher, `${SOURCE}/sheet`, 'Answer:');
  const settle = async (share, receiver) => {
    await lab.until('the hashing', () => share.state === 'done' || assert.equal(share.error, null));
    await lab.sleep(NOTICED_MS / 3);
    if (offersOf(receiver).length > 0) await exam.accept(receiver);
    await lab.sleep(NOTICED_MS / 3);
  };
  const send = async (from, path, to, choices = {}) => {
    const begin = async (_, { shares }) =>
      shares.begin(path, { to: [to], keepEdits: true, keepOthers: true, ...choices });
    await settle(await from.call(begin), from === teacher ? anna : teacher);
  };
  const collections = () =>
    teacher.peek(({ classroom, contents }, { offers }) =>
      collectionsOf(classroom.facts({ contents, offers })).ofHandOuts.map(countOf),
    );
  return {
    exam,
    teacher,
    anna,
    collections,
    handOut: (again?) => send(teacher, SOURCE, 'room', { again }),
    sendBack: (path, choices?) => send(anna, path, 'teacher', choices),
    async handIn(savedAs = 'test') {
      const { id } = anna.contents.find((each) => each.savedAs === savedAs);
      await settle(await anna.call(async (_, service) => (await service.previews()).handIn(id)), teacher);
    },
    /** The latest first. */
    counts: () => collections().map(({ done, unchanged }) => (unchanged ? 'unchanged' : done)),
    text: (program, path) => lab.read(program, path)?.toString(),
  };
}

simulate('a hand-out outlasts a restart, a correction and a night, but not its end or its removal', async (lab) => {
  const { exam, teacher, anna, handOut, collections } = await lesson(lab);
  const idAfter = async (again?) => {
    await handOut(again);
    assert.equal(anna.contents[0].handOut, collections()[0].handOut.id);
    return anna.contents[0].handOut;
  };
  const first = await idAfter();
  await exam.restart(NOTICED_MS);
  // A day of an idle peer costs more than all other stories here.
  const isPupilOff = scaled({ usual: true, soak: false });
  if (isPupilOff) await anna.stop();
  await exam.restart(DAY_MS);
  if (isPupilOff) await anna.start();
  lab.write(teacher, `${SOURCE}/questions`, 'Corrected questions');
  assert.equal(await idAfter(), first);
  for (const end of [(peer, { sha1 }) => peer.deliveries.withdraw(sha1), (peer, { id }) => peer.remove(id)]) {
    const before = await idAfter();
    await teacher.call((peer) => end(peer, peer.contents[0]));
    assert.equal(await idAfter('correction'), before);
    await teacher.call((peer) => end(peer, peer.contents[0]));
    await exam.restart();
    assert.notEqual(await idAfter(), before);
  }
  assert.equal(anna.contents.length, 1);
});

for (const options of [{}, { key: null }]) {
  const how = 'key' in options ? 'without a key' : 'with a key';

  simulate(`${how}, a new class gets clean copies, a new count, and its own corrections`, async (lab) => {
    const { exam, teacher, anna, handOut, handIn, counts, text } = await lesson(lab, options);
    await handOut();
    lab.write(anna, `${COPY}/sheet`, 'first pupil');
    lab.write(anna, `${COPY}/notes`, 'her notes');
    await handIn();
    await handOut('new-class');
    assert.deepEqual(counts(), [0, 1]);
    assert.deepEqual([text(anna, `${COPY} (2)/sheet`), text(anna, `${COPY} (2)/notes`)], ['Answer:', undefined]);
    const sent = teacher.contents.filter(({ isShared }) => isShared);
    assert.deepEqual(
      sent.map(({ delivery }) => [delivery.copyNames, delivery.remarks]),
      [[['test (2)'], []]],
    );

    await Promise.all([exam.restart(), lab.stop(anna).then(() => anna.start())]);
    lab.write(anna, `${COPY} (2)/sheet`, 'second pupil');
    lab.write(teacher, `${SOURCE}/questions`, '6 x 8?');
    await handOut();
    assert.deepEqual([text(anna, `${COPY}/questions`), text(anna, `${COPY} (2)/questions`)], ['6 x 7?', '6 x 8?']);
    await handIn('test (2)');
    assert.deepEqual(counts(), [1, 1]);
    assert.deepEqual(
      [text(teacher, `${ANSWER}/sheet`), text(teacher, `${ANSWER} (2)/sheet`)],
      ['first pupil', 'second pupil'],
    );
    assert.deepEqual([text(anna, `${COPY}/sheet`), text(anna, `${COPY}/notes`)], ['first pupil', 'her notes']);
  });

  simulate(`${how}, a correction that meets a hand-in arrives after it`, async (lab) => {
    const { exam, teacher, anna, handOut, text } = await lesson(lab, options);
    await handOut();
    lab.write(anna, `${COPY}/sheet`, 200_000);
    await anna.call(async (peer, service) => {
      await service.setRates({ upload: 1_000 });
      await peer.send(COPY, ['teacher'], { keepEdits: true });
    });
    if ('key' in options) await exam.accept(teacher);
    lab.write(teacher, `${SOURCE}/questions`, '6 x 8?');
    // A pupil who accepts it hears that it must wait.
    await ('key' in options ? assert.rejects(handOut(), { code: 'SHARED' }) : handOut());
    await lab.sleep(NOTICED_MS);
    assert.match(teacher.contents.find(({ delivery }) => delivery).delivery.missing[0].reason, /until it is handed in/);
    await anna.call(async (_, service) => service.setRates({ upload: null }));
    await lab.until('the correction', () => text(anna, `${COPY}/questions`) === '6 x 8?');
    assert.deepEqual(lab.read(teacher, `${ANSWER}/sheet`), lab.read(anna, `${COPY}/sheet`));
  });

  simulate(`${how}, the same bytes can answer two hand-outs, and then no draft replaces them`, async (lab) => {
    const { teacher, anna, handOut, handIn, counts, text } = await lesson(lab, options);
    await handOut();
    lab.write(anna, `${COPY}/sheet`, '42');
    await handIn();
    await teacher.call((peer) => peer.deliveries.withdraw(peer.contents.find(({ isShared }) => isShared).sha1));
    await handOut();
    assert.deepEqual(counts(), [0, 1]);
    await handIn();
    assert.deepEqual(counts(), [1, 1]);
    lab.write(anna, `${COPY}/sheet`, '43');
    await handIn();
    assert.deepEqual([text(teacher, `${ANSWER}/sheet`), text(teacher, `${ANSWER} (2)/sheet`)], ['42', '43']);
  });
}

simulate('a latecomer gets the copy of the new class from a restarted sender, and can answer it', async (lab) => {
  const { exam, anna, handOut, handIn, counts } = await lesson(lab);
  await handOut();
  await anna.stop();
  await handOut('new-class');
  await exam.restart();
  await anna.start();
  await lab.sleep(NOTICED_MS);
  await handIn('test (2)');
  assert.deepEqual(counts(), ['unchanged', 0]);
});

simulate('a new class that cannot be sent leaves the present one as it is', async (lab) => {
  const { teacher, anna, handOut, text } = await lesson(lab);
  await handOut();
  const checkSource = () => assert.fail('the files have changed');
  const begin = async (_, { shares }) => shares.begin(SOURCE, { to: ['room'], again: 'new-class', checkSource });
  const share = await teacher.call(begin);
  await lab.until('the failure', () => share.error);
  lab.write(teacher, `${SOURCE}/questions`, '6 x 8?');
  await handOut();
  assert.deepEqual([text(anna, `${COPY}/questions`), anna.contents.length], ['6 x 8?', 1]);
});

for (const [mode, choices] of Object.entries({ 'keep-edits': {}, plain: { keepEdits: false } })) {
  simulate(`${mode}: an answer replaces its own draft, but no answer of an earlier class`, async (lab) => {
    const { teacher, anna, handOut, sendBack, text } = await lesson(lab);
    const answer = async (words) => {
      lab.write(anna, `${COPY}/sheet`, words);
      await sendBack(COPY, choices);
    };
    await handOut();
    await answer('draft');
    await answer('first pupil');
    await handOut('new-class');
    await answer('second pupil');
    assert.deepEqual(
      [text(teacher, `${ANSWER}/sheet`), text(teacher, `${ANSWER} (2)/sheet`)],
      ['first pupil', 'second pupil'],
    );
  });

  simulate(`${mode}: a folder elsewhere is replaced after a new class too, and its old files stay`, async (lab) => {
    const { teacher, anna, handOut, sendBack, text } = await lesson(lab);
    for (const words of ['first', 'second']) {
      await handOut('new-class');
      lab.write(anna, '/home/own/test/sheet', words);
      await sendBack('/home/own/test', choices);
    }
    assert.equal(text(teacher, `${ANSWER}/sheet`), 'second');
    assert.equal(text(teacher, `${replacedAnswer(teacher)}/sheet`), 'first');
  });
}

function replacedAnswer({ machine }) {
  const names = machine.disk.find('/downloads/from-anna').entries.keys();
  return `/downloads/from-anna/${names.find((name) => name.startsWith('test (replaced'))}`;
}

simulate('--update replaces the answer of an earlier class, which stays whole in a visible folder', async (lab) => {
  const { teacher, anna, handOut, sendBack, text } = await lesson(lab);
  for (const words of ['first pupil', 'second pupil']) {
    await handOut('new-class');
    lab.write(anna, `${COPY}/sheet`, words);
    await sendBack(COPY, { keepEdits: false, update: true });
  }
  assert.equal(text(teacher, `${ANSWER}/sheet`), 'second pupil');
  assert.equal(text(teacher, `${replacedAnswer(teacher)}/sheet`), 'first pupil');
  assert.equal(text(teacher, `${replacedAnswer(teacher)}/questions`), '6 x 7?');
});

simulate(
  'what a colleague sends to the whole group is corrected in place, whatever this user hands out',
  async (lab) => {
    const { teacher, anna, handOut, text } = await lesson(lab);
    await teacher.call((_, { settings }) => settings.change({ labels: ['room'] }));
    for (const words of ['first', 'second']) {
      lab.write(anna, '/home/plan', words);
      await anna.call((peer) => peer.send('/home/plan', ['room'], { keepEdits: true }));
      await handOut('new-class');
      assert.equal(text(teacher, '/downloads/from-anna/plan'), words);
    }
  },
);

for (const [what, path, written, expected] of [
  ['the untouched folder', '', {}, 'unchanged'],
  ['an untouched file of it', '/sheet', { questions: 'edited' }, 'unchanged'],
  ['a file that was saved with the same bytes', '', { sheet: 'Answer:' }, 'unchanged'],
  ['a folder that is still open in an editor', '', { '.~lock.sheet#': 'anna' }, 'unchanged'],
  ['an edit of the same length', '', { sheet: 'Answer?' }, 1],
  ['a folder with one more file', '', { 'own/answer': '42' }, 1],
  ['an added file', '/answer', { answer: '42' }, 1],
] as const) {
  simulate(`${what} counts as ${expected === 1 ? 'an answer' : expected}`, async (lab) => {
    const { anna, handOut, sendBack, counts } = await lesson(lab);
    await handOut();
    for (const [name, words] of Object.entries(written)) lab.write(anna, `${COPY}/${name}`, words);
    await sendBack(COPY + path);
    assert.deepEqual(counts(), [expected]);
  });
}

async function handInOther(lab, pupil, path, answerTo) {
  const request = { path, to: ['teacher'], answerTo };
  await pupil.call(async (_, service) => {
    const previews = await service.previews();
    await previews.send(request, (await previews.preview(request, new AbortController().signal)).token);
  });
  await lab.sleep(NOTICED_MS);
}

simulate('a pupil who has worked in the copy of the earlier class can hand that in for her own', async (lab) => {
  const { anna, handOut, counts } = await lesson(lab);
  await handOut();
  await handOut('new-class');
  lab.write(anna, `${COPY}/sheet`, '42');
  await handInOther(lab, anna, COPY, anna.contents.find(({ savedAs }) => savedAs === 'test (2)').id);
  assert.deepEqual(counts(), [1, 0]);
});

simulate('a file from elsewhere can name a hand-out that is not the latest', async (lab) => {
  const { teacher, anna, handOut, collections } = await lesson(lab);
  await handOut();
  await teacher.call((peer) => peer.send(EXAM, ['room']));
  lab.write(anna, '/home/answers', '42');
  await handInOther(lab, anna, '/home/answers', anna.contents[0].id);
  assert.deepEqual(
    collections().map(({ handOut, done }) => `${handOut.name} ${done}`),
    ['exam 0', 'test 1'],
  );
});

simulate('a hand-in waits for a teacher who is off, and reaches no namesake', async (lab) => {
  const { teacher, anna, handOut, handIn, counts } = await lesson(lab);
  const impostor = await lab.add('impostor', { labels: ['teacher'] });
  await handOut();
  await anna.call((peer) => peer.machines());
  await teacher.stop();
  await lab.sleep(NOTICED_MS);
  lab.write(anna, `${COPY}/sheet`, '42');
  await handIn();
  await teacher.start();
  await lab.sleep(NOTICED_MS);
  assert.deepEqual([counts(), impostor.contents], [[1], []]);
});

simulate('the next login gets nothing from an open delivery, until the teacher names it', async (lab) => {
  const { exam, teacher, anna, handOut, text } = await lesson(lab);
  await exam.known('broken');
  await handOut();
  const logIn = async (home) => {
    await anna.stop();
    anna.settings = { ...anna.settings, data: `/${home}/data`, downloads: `/${home}/downloads` };
    await anna.start();
    await lab.sleep(NOTICED_MS);
  };
  await logIn('ben');
  await exam.restart();
  await lab.sleep(NOTICED_MS);
  const guest = await exam.pupil('guest', []);
  await teacher.call((peer) => peer.offer(peer.contents[0].sha1, ['guest'], { keepEdits: true, keepOthers: true }));
  await lab.sleep(NOTICED_MS);
  assert.deepEqual([exam.summary.state, anna.contents, guest.contents.length], ['open', [], 1]);
  await handOut('correction');
  assert.equal(text(anna, '/ben/downloads/from-teacher/test/sheet'), 'Answer:');
  await logIn('cleo');
  await handOut('new-class');
  assert.equal(text(anna, '/cleo/downloads/from-teacher/test/sheet'), 'Answer:');
  assert.deepEqual(
    exam.summary.missing.map(({ name }) => name),
    ['broken'],
  );
});

simulate('no datagram reveals a hand-out or its answer', async (lab) => {
  const { handOut, handIn, collections } = await lesson(lab, { key: null });
  const heard = [];
  lab.network.overhear = (bytes) => heard.push(Buffer.from(bytes));
  await handOut();
  await handIn();
  const [{ handOut: given, done }] = collections();
  assert.equal(done, 1);
  assert.ok(heard.length > 0 && !heard.some((bytes) => bytes.includes(given.id, 0, 'hex')));
});

simulate('a guest joins a finished exam, which stays closed to strangers', async (lab) => {
  const exam = await Exam.open(lab);
  const send = (to) => exam.teacher.call((peer) => peer.send(EXAM, [to], { keepOthers: true, keepEdits: true }));
  const [anna] = await exam.known('anna');
  await anna.start();
  await send('room');
  await exam.reaches('complete', 1);
  const stranger = await exam.pupil('stranger');
  await exam.pupil('guest', []);
  await send('guest');
  await exam.reaches('complete', 2);
  assert.ok(await exam.leavesOut(stranger));
});
