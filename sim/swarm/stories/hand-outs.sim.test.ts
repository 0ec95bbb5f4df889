// What the sender stores about an exam, so that the room can count its answers.

import assert from 'node:assert/strict';
import { DAY_MS, EXAM, Exam } from './exam.ts';
import { simulate } from './simulate.ts';

const send = ({ teacher }, to) => teacher.call((peer) => peer.send(EXAM, [to], { keepOthers: true, keepEdits: true }));

simulate(
  'the start of an exam outlasts a restart and a correction, but not a night, its end or its removal',
  async (lab) => {
    const exam = await Exam.open(lab);
    const handOut = async () => {
      const { sha1 } = await send(exam, 'room');
      return await exam.teacher.call(async (peer) => peer.deliveries.inRoom(sha1, []).handOuts[0].first);
    };
    const start = await handOut();
    await exam.restart(DAY_MS / 24);
    lab.write(exam.teacher, EXAM, 'Corrected questions');
    assert.equal(await handOut(), start);
    await exam.restart(DAY_MS);
    assert.ok((await handOut()) > start + DAY_MS);
    for (const end of [(peer, { sha1 }) => peer.deliveries.withdraw(sha1), (peer, { id }) => peer.remove(id)]) {
      const before = await handOut();
      await exam.teacher.call((peer) => end(peer, peer.contents[0]));
      await exam.restart(DAY_MS / 24);
      assert.ok((await handOut()) > before);
    }
  },
);

simulate(
  'only the other handed-out folders are other tasks, because many tasks have the same file names',
  async (lab) => {
    const { teacher } = await Exam.open(lab);
    for (const path of ['/tasks/essay/topic', '/tasks/quiz/questions', '/tasks/answers'])
      lab.write(teacher, path, path);
    const { otherFolders } = await teacher.call(async (peer) => {
      await peer.send('/tasks/essay', ['room']);
      await peer.send('/tasks/answers', ['room']);
      const { sha1 } = await peer.send('/tasks/quiz', ['room']);
      return peer.deliveries.inRoom(sha1, []);
    });
    assert.deepEqual([...otherFolders], ['essay']);
  },
);

simulate('a guest joins a finished exam, which stays closed to strangers', async (lab) => {
  const exam = await Exam.open(lab);
  const [anna] = await exam.known('anna');
  await anna.start();
  await send(exam, 'room');
  await exam.reaches('complete', 1);
  const stranger = await exam.pupil('stranger');
  await exam.pupil('guest', []);
  await send(exam, 'guest');
  await exam.reaches('complete', 2);
  assert.ok(await exam.leavesOut(stranger));
});
