// The teacher's ignore file does not filter an answer. Whatever the pupil has excluded stays with her.

import assert from 'node:assert/strict';
import { Exam, NOTICED_MS } from './exam.ts';
import { simulate } from './simulate.ts';

const SOURCE = '/home/test';
const COPY = '/downloads/from-teacher/test';
const ANSWER = '/downloads/from-anna/test';
const IGNORE = '.swarmkeeperignore';
const PATTERNS = '# Not for the class\nsolution*\n';
const WRITTEN = ['solution.py', 'diary'];

async function lesson(lab, prepare?, options: object = { keepEdits: true }) {
  const exam = await Exam.open(lab, { labels: ['staff'] });
  const { teacher } = exam;
  const anna = await exam.pupil('anna');
  const send = (from, path, to, choices?) =>
    from.call(async (peer) => (await peer.send(path, to, choices)).completed());
  lab.write(teacher, `${SOURCE}/sheet`, 'Answer:');
  if (prepare) prepare(teacher, anna);
  else lab.write(teacher, `${SOURCE}/${IGNORE}`, PATTERNS);
  await send(teacher, SOURCE, ['room'], options);
  for (const name of WRITTEN) lab.write(anna, `${COPY}/${name}`, name);
  const arrived = (program = teacher, folder = ANSWER) => {
    assert.ok(lab.read(program, `${folder}/sheet`));
    return WRITTEN.filter((name) => lab.read(program, `${folder}/${name}`));
  };
  return { exam, teacher, anna, send, arrived };
}

const WAYS = {
  'a name': (peer) => peer.send(COPY, ['teacher']),
  'a label': (peer) => peer.send(COPY, ['staff']),
  'an address': async (peer) => peer.send(COPY, [(await peer.machines())[0].host]),
  'the button': async (peer, service) => (await service.previews()).handIn(peer.contents[0].id),
  async 'a preview'(_, service) {
    const previews = await service.previews();
    const request = { path: COPY, to: ['teacher'] };
    await previews.send(request, (await previews.preview(request, new AbortController().signal)).token);
  },
};

for (const [way, handIn] of Object.entries(WAYS)) {
  simulate(`an answer by ${way} has the files that the teacher's patterns match`, async (lab) => {
    const { anna, arrived } = await lesson(lab);
    await anna.call(handIn);
    await lab.sleep(NOTICED_MS);
    assert.deepEqual(arrived(), WRITTEN);
  });
}

for (const options of [{}, { keepEdits: true }, { update: true }]) {
  simulate(`so has one after a correction with ${JSON.stringify(options)} and a restart`, async (lab) => {
    const { teacher, anna, send, arrived } = await lesson(lab, undefined, options);
    lab.write(teacher, `${SOURCE}/${IGNORE}`, `*.py\n${PATTERNS}`);
    await send(teacher, SOURCE, ['room'], options);
    await anna.stop();
    await anna.start();
    await send(anna, COPY, ['teacher'], { keepEdits: true });
    assert.deepEqual(arrived(), WRITTEN);
  });
}

simulate('so has one that waits for a teacher whom the pupil has never seen', async (lab) => {
  const { teacher, anna, arrived } = await lesson(lab);
  await teacher.stop();
  await anna.call(WAYS['the button']);
  await lab.sleep(NOTICED_MS);
  await teacher.start();
  await lab.sleep(NOTICED_MS);
  assert.deepEqual(arrived(), WRITTEN);
});

for (const options of [{}, { update: true }]) {
  simulate(`the patterns of a job hold if it comes and returns with ${JSON.stringify(options)}`, async (lab) => {
    const { anna, send, arrived } = await lesson(lab, undefined, options);
    await send(anna, COPY, ['teacher'], options);
    assert.deepEqual(arrived(), ['diary']);
  });
}

const EDITS = [
  ['appends a line', `${PATTERNS}diary\n`, ['solution.py']],
  ['repeats a line', `${PATTERNS}solution*\n`, ['diary']],
  ['puts a line first', `diary\n${PATTERNS}`, []],
  ['writes a file of the same length', 'diary'.padEnd(PATTERNS.length, '\n'), ['solution.py']],
] as const;

for (const [edit, text, expected] of EDITS) {
  simulate(`a pupil who ${edit} keeps her exclusion`, async (lab) => {
    const { anna, send, arrived } = await lesson(lab);
    lab.write(anna, `${COPY}/${IGNORE}`, text);
    await send(anna, COPY, ['teacher']);
    assert.deepEqual(arrived(), expected);
  });
}

simulate(
  'a received link to .gitignore has no effect in a subfolder either, but her own ignore file has',
  async (lab) => {
    const { teacher, anna, send, arrived } = await lesson(lab, (teacher) => {
      lab.write(teacher, `${SOURCE}/part/.gitignore`, PATTERNS);
      teacher.machine.disk.create(`${SOURCE}/part/${IGNORE}`, 'symlink', 'link', 0o777).bytes =
        Buffer.from('.gitignore');
    });
    for (const name of ['sheet', ...WRITTEN]) {
      lab.write(anna, `${COPY}/part/${name}`, name);
      lab.write(anna, `${COPY}/part/own/${name}`, name);
    }
    lab.write(anna, `${COPY}/part/own/${IGNORE}`, PATTERNS);
    await send(anna, `${COPY}/part`, ['teacher']);
    assert.deepEqual(arrived(teacher, '/downloads/from-anna/part'), WRITTEN);
    assert.deepEqual(arrived(teacher, '/downloads/from-anna/part/own'), ['diary']);
  },
);

simulate('the patterns hold for any other machine, and for a public share', async (lab) => {
  const { exam, anna, send, arrived } = await lesson(lab);
  const ben = await exam.pupil('ben', ['staff']);
  for (const to of [['ben'], ['teacher', 'ben'], ['staff'], ['all']]) {
    await send(anna, COPY, to);
    assert.deepEqual(arrived(ben), ['diary']);
  }
  const { leftOut } = await anna.call((peer) => peer.share(COPY));
  assert.deepEqual(leftOut, [{ path: 'solution.py', reason: 'ignored' }]);
});

simulate("the teacher's own patterns hold when she returns an answer", async (lab) => {
  const { teacher, anna, send } = await lesson(lab);
  await send(anna, COPY, ['teacher']);
  lab.write(teacher, `${ANSWER}/solutions.pdf`, 'model');
  const { leftOut } = await teacher.call((peer) => peer.send(ANSWER, ['anna'], { keepEdits: true }));
  assert.ok(leftOut.some(({ path }) => path === 'solutions.pdf'));
});

simulate("an equal ignore file that was there before the delivery stays the user's", async (lab) => {
  const prepare = (teacher, anna) => {
    lab.write(teacher, `${SOURCE}/${IGNORE}`, PATTERNS);
    lab.write(anna, `${COPY}/${IGNORE}`, PATTERNS);
    lab.write(anna, `${COPY}/solution.py`, 'hers');
  };
  const { anna, send, arrived } = await lesson(lab, prepare, { update: true });
  await send(anna, COPY, ['teacher'], { keepEdits: true });
  assert.deepEqual(arrived(), ['diary']);
});
