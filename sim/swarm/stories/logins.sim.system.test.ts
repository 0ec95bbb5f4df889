// Several users have peers on one machine. Private files reach only the one that was meant.

import assert from 'node:assert/strict';
import { NOTICED_MS } from './exam.ts';
import { simulate } from './simulate.ts';

async function room(lab) {
  const teacher = await lab.add('teacher');
  const anna = await lab.add('pc', { labels: ['room'] });
  const ben = lab.addLogin(anna, 'ben');
  lab.write(teacher, '/marks', 'confidential');
  await lab.sleep(5_000);
  const send = async (...to) => {
    await teacher.call((peer) => peer.send('/marks', to, { keepOthers: true }));
    await lab.sleep(NOTICED_MS);
  };
  const delivery = () => teacher.contents[0].delivery;
  return { teacher, anna, ben, send, delivery, copies: () => [anna.contents.length, ben.contents.length] };
}

for (const kind of ['name', 'address']) {
  const targetOf = ({ machine }) => (kind === 'name' ? 'PC.local' : machine.host);

  for (const when of ['at the command', 'when the machine returns']) {
    simulate(`the ${kind} is refused permanently if it means two logins ${when}, and the advice works`, async (lab) => {
      const { teacher, anna, ben, send, delivery, copies } = await room(lab);
      await teacher.call((peer) => peer.machines());
      await ben.start();
      anna.machine.hasPower = when === 'at the command';
      await send(targetOf(anna));
      anna.machine.hasPower = true;
      await lab.sleep(NOTICED_MS);
      await lab.stop(ben, teacher);
      await teacher.start();
      await lab.sleep(NOTICED_MS);
      await ben.start();
      assert.deepEqual([copies(), delivery().total], [[0, 0], 1]);
      await send(/2 logins .*? --to (\S+)/.exec(delivery().missing[0].reason)[1]);
      assert.deepEqual([copies(), delivery().state], [[0, 1], 'complete']);
    });
  }

  simulate(`a later login gets nothing that was sent to the ${kind}`, async (lab) => {
    const { anna, ben, send, delivery, copies } = await room(lab);
    await send(targetOf(anna), 'absent');
    await ben.start();
    await lab.sleep(NOTICED_MS);
    assert.deepEqual([copies(), delivery().done, delivery().total], [[1, 0], 1, 2]);
  });

  simulate(`the ${kind} works as soon as the other login has stopped its peer`, async (lab) => {
    const { teacher, anna, ben, send, delivery } = await room(lab);
    await ben.start();
    await teacher.call((peer) => peer.machines());
    await anna.stop();
    await lab.sleep(1_000);
    await send(targetOf(anna));
    assert.deepEqual([ben.contents.length, delivery().state], [1, 'complete']);
  });
}

for (const target of ['room', 'all']) {
  simulate(`${target} reaches every login`, async (lab) => {
    const { ben, send, copies } = await room(lab);
    await ben.start();
    await send(target);
    assert.deepEqual(copies(), [1, 1]);
  });
}

simulate('a public offer to the name reaches every login', async (lab) => {
  const { teacher, ben, copies } = await room(lab);
  await ben.start();
  await teacher.call(async (peer) => peer.offer((await peer.share('/marks')).sha1, ['pc']));
  await lab.sleep(NOTICED_MS);
  assert.deepEqual(copies(), [1, 1]);
});

simulate("a hand-in waits while somebody else is logged in at the teacher's machine", async (lab) => {
  const { teacher, anna, send } = await room(lab);
  const colleague = lab.addLogin(teacher, 'colleague');
  await send('room');
  await teacher.stop();
  await colleague.start();
  lab.write(anna, '/downloads/from-teacher/marks', 'signed');
  await anna.call(async (peer, service) => (await service.previews()).handIn(peer.contents[0].id));
  await lab.sleep(NOTICED_MS);
  assert.match(anna.contents.find((each) => each.delivery).delivery.missing[0].reason, /somebody else is logged in/);
  await teacher.start();
  await lab.until('the answer', () => String(lab.read(teacher, '/downloads/from-pc/marks')) === 'signed');
  assert.deepEqual(colleague.contents, []);
});
