// What the pages send reaches no machine and carries no file that the user has ruled out.

import assert from 'node:assert/strict';
import { NOTICED_MS } from './exam.ts';
import { simulate } from './simulate.ts';

const path = '/home/exam';

async function room(lab) {
  const teacher = await lab.add('teacher');
  const anna = await lab.add('anna');
  for (const name of ['questions', 'solutions']) lab.write(teacher, `${path}/${name}`, name);
  const send = async (to) => {
    const sent = await teacher.call((peer) => peer.send(path, [to], { keepEdits: true }));
    await lab.sleep(NOTICED_MS);
    return sent;
  };
  const preview = (request) =>
    teacher.call(async (_, service) => {
      const previews = await service.previews();
      return await previews.preview(request, new AbortController().signal);
    });
  return { teacher, anna, send, preview };
}

simulate('a correction does not reopen a delivery that the user has ended', async (lab) => {
  const { teacher, send, preview } = await room(lab);
  const { id, sha1 } = await send('wrong-room');
  await teacher.call((peer) => peer.deliveries.withdraw(sha1));
  await assert.rejects(preview({ correct: id }), /was ended/);
});

simulate('a correction does not go to the next machine that has an address', async (lab) => {
  const { anna, send, preview } = await room(lab);
  const { host } = anna.machine;
  const { id } = await send(host);
  await anna.call((_, service) => service.settings.change({ name: 'annie' }));
  assert.equal((await preview({ correct: id })).machines[0].state, 'present');
  await anna.stop();
  const ben = lab.install('ben');
  ben.machine.moveTo(host);
  await ben.start();
  await lab.sleep(NOTICED_MS);
  assert.deepEqual((await preview({ path, to: [host] })).machines, [{ name: 'ben', state: 'present' }]);
  assert.deepEqual((await preview({ correct: id })).machines, [{ name: 'annie', state: 'absent' }]);
});

for (const watch of [false, true]) {
  simulate(`a ${watch ? 'watched' : 'shared'} folder is sent without what it excludes`, async (lab) => {
    const { teacher, preview } = await room(lab);
    await teacher.call((peer) => peer.share(path, { watch, exclude: ['solutions'] }));
    await lab.stop(teacher);
    await lab.start(teacher);
    assert.deepEqual((await preview({ path, to: ['anna'] })).files.paths, ['questions']);
  });
}

simulate('a sender with a new name adds a machine to its earlier delivery', async (lab) => {
  const { teacher, anna, send, preview } = await room(lab);
  await anna.stop();
  await send('anna');
  await teacher.call((_, service) => service.settings.change({ name: 'desk' }));
  assert.deepEqual((await preview({ path, to: ['guest'] })).dropped, []);
  await teacher.call((peer) => peer.send(path, ['guest'], { keepEdits: true, keepOthers: true }));
  await anna.start();
  await lab.until('the delivery', () => lab.read(anna, '/downloads/from-desk/exam/questions'));
});
