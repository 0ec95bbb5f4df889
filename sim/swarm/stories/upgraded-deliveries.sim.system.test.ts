// What release 0.7.0 has stored about deliveries.

import assert from 'node:assert/strict';
import { releases } from './circumstances.ts';
import { NOTICED_MS } from './exam.ts';
import { simulate } from './simulate.ts';

async function oldRoom(lab) {
  lab.release = releases.get('0.7.0');
  const teacher = await lab.add('teacher');
  const anna = await lab.add('anna', { labels: ['room'] });
  const send = async (from, folder, text, to, options?) => {
    lab.write(from, `${folder}/file`, text);
    await from.call(async (peer) => (await peer.send(folder, [to], options)).completed());
  };
  const received = (name) => String(lab.read(teacher, `/downloads/from-anna/${name}/file`));
  const handOut = () => send(teacher, '/exam', 'task', 'room', { keepEdits: true });
  return { teacher, anna, send, received, handOut };
}

simulate('logs that 0.7.0 has diverted arrive under their own name again', async (lab) => {
  const { anna, send, received, handOut } = await oldRoom(lab);
  await send(anna, '/logs', 'Monday', 'teacher');
  await handOut();
  await send(anna, '/logs', 'Tuesday', 'teacher');
  await lab.upgrade();
  await send(anna, '/logs', 'Wednesday', 'teacher');
  assert.deepEqual([received('logs'), received('logs (2)')], ['Wednesday', 'Tuesday']);
});

simulate('an answer that 0.7.0 has received stays, and its hand-out can still be handed in', async (lab) => {
  const { teacher, anna, send, received, handOut } = await oldRoom(lab);
  await handOut();
  await send(anna, '/downloads/from-teacher/exam', 'first', 'teacher', { keepEdits: true });
  await lab.upgrade();
  await teacher.call(async (_, { shares }) => shares.begin('/exam', { to: ['room'], again: 'new-class' }));
  await lab.sleep(NOTICED_MS);
  lab.write(anna, '/downloads/from-teacher/exam/file', 'second');
  const { id } = anna.contents.find(({ savedAs }) => savedAs === 'exam');
  await anna.call(async (_, service) => (await service.previews()).handIn(id));
  await lab.sleep(NOTICED_MS);
  assert.deepEqual([received('exam'), received('exam (2)')], ['first', 'second']);
});

simulate('an open offer of 0.7.0 continues from an equal path, also after a restart', async (lab) => {
  const { teacher } = await oldRoom(lab);
  const offer = async (name) => {
    lab.write(teacher, `/${name}/image`, 'same');
    await teacher.call(async (peer) => peer.offer((await peer.share(`/${name}/image`)).sha1, [name]));
  };
  await offer('ben');
  await lab.upgrade();
  await offer('cleo');
  assert.equal(teacher.contents.length, 1);
  await teacher.stop();
  await teacher.start();
  for (const name of ['ben', 'cleo']) {
    const late = await lab.add(name);
    await lab.until(`the copy of ${name}`, () => String(lab.read(late, '/downloads/image')) === 'same');
  }
});
