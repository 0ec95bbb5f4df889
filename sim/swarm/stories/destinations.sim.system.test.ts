// Which entry an offer reaches on the machine: after an undone version, with equal bytes, and with equal names.

import assert from 'node:assert/strict';
import { offersOf } from './exam.ts';
import { simulate } from './simulate.ts';

const MODES = {
  send: {},
  'send --keep-edits': { keepEdits: true },
  'send --update': { update: true },
  share: {},
  'share --keep-edits': { keepEdits: true },
  'share --update': { update: true },
};
const EXACT = ['send --update', 'share --update'];
const PUBLIC = ['share --update', 'share --keep-edits'];
const UPDATING = ['send', 'send --keep-edits', 'share --keep-edits', ...EXACT];
const SOURCE = '/home/exam';

/** A sender with a folder, and a machine that gets it with this command. */
async function pair(lab, command, settings = {}) {
  const boss = await lab.add('boss', { ...settings, bytesPerSecond: 1e6 });
  const node = await lab.add('node', settings);
  const write = (text, program = boss, folder = SOURCE) => lab.write(program, `${folder}/task`, text);
  const begin = () =>
    boss.call(async (peer) => {
      if (command.startsWith('send')) return await peer.send(SOURCE, ['node'], MODES[command]);
      const shared = await peer.share(SOURCE);
      await peer.offer(shared.sha1, ['node'], MODES[command]);
      return shared;
    });
  /** Returns the first report that ends a wait. The machine's user accepts into `folder`, if asked. */
  const deliver = async (expected = 'done', folder = undefined) => {
    const { sha1 } = await begin();
    const rows = () => boss.peek((peer) => peer.deliveries.status(sha1).machines);
    const outcome = () => rows().find(({ state }) => ['done', 'paused', 'declined'].includes(state));
    const offer = () => offersOf(node).findLast((each) => each.sha1 === sha1);
    await lab.until('an answer', () => outcome() ?? offer());
    if (!outcome()) {
      const { id } = offer();
      const accepted = node.call((_, service) => service.acceptOffer(sha1, folder, id));
      await (expected === 'done' ? accepted : assert.rejects(accepted));
    }
    const row = await lab.until('an outcome', outcome);
    assert.equal(row.state, expected, String(row.reason));
    return row;
  };
  write('first');
  await deliver();
  const [{ folder }] = node.contents;
  const copy = `${folder}/exam`;
  const read = (name = 'task') => String(lab.read(node, `${copy}/${name}`));
  const list = () => node.contents.map(({ id, folder, savedAs }) => `${id} ${folder}/${savedAs}`).sort();
  /** A refusal leaves the list and the files as they were. */
  const refuses = async (cause) => {
    const look = () => [list(), read(), [...node.machine.disk.find(folder).entries.keys()]];
    const before = look();
    assert.match((await deliver('paused')).reason, cause);
    assert.deepEqual(look(), before);
  };
  const forget = () => node.call((peer) => peer.remove(peer.contents[0].sha1));
  return { boss, node, copy, write, begin, deliver, read, list, refuses, forget };
}

for (const command of UPDATING) {
  simulate(`${command}: an interrupted version that is undone keeps the folder and its entry`, async (lab) => {
    const { boss, node, copy, write, begin, deliver, read, list } = await pair(lab, command);
    lab.write(node, `${copy}/mine`, '42');
    const before = list();
    for (const bytes of [0, 100_000]) {
      for (const killed of [[], [boss], [node], [boss, node]]) {
        lab.write(boss, `${SOURCE}/video`, 1_000_000);
        const { sha1 } = await begin();
        await lab.until('the update', () =>
          node.contents.some((each) => each.sha1 === sha1 && each.bytesDone >= bytes),
        );
        for (const program of killed) program.kill('is killed');
        boss.machine.disk.remove(`${SOURCE}/video`);
        await lab.start(...killed);
        await deliver();
        assert.deepEqual([list(), lab.read(node, `${copy}/video`)], [before, undefined]);
      }
    }
    write('corrected');
    await deliver();
    assert.deepEqual([list(), read(), read('mine')], [before, 'corrected', '42']);
  });

  simulate(`${command}: the same version in a folder for trials does not count, and stays`, async (lab) => {
    const { write, deliver, refuses } = await pair(lab, command, { key: null });
    write('second');
    await deliver('done', '/trials');
    await refuses(/same files in another download/);
  });
}

for (const command of ['share', ...PUBLIC]) {
  simulate(`${command}: a copy that the user shares or has downloaded elsewhere does not count`, async (lab) => {
    const { boss, node, write, refuses } = await pair(lab, command);
    write('second');
    write('second', node, '/own/exam');
    await node.call((peer) => peer.share('/own/exam'));
    await refuses(/its user shares the same files/);
    write('third');
    const { sha1 } = await boss.call((peer) => peer.share(SOURCE));
    await node.call((peer) => peer.get(sha1, { folder: '/elsewhere' }));
    await lab.until('the download', () => lab.read(node, '/elsewhere/exam/task'));
    await refuses(/same files in another download/);
  });
}

for (const command of EXACT) {
  simulate(`${command}: the user's files keep their name, however often it is tried`, async (lab) => {
    const { node, copy, write, refuses, forget } = await pair(lab, command);
    await forget();
    write('my own work', node, copy);
    for (const text of ['second', 'second', 'third']) {
      write(text);
      await refuses(/taken there by its user's own files/);
    }
    await node.call((peer) => peer.share(copy));
    await refuses(/taken there by something that its user shares/);
  });
}

for (const command of PUBLIC) {
  simulate(`${command} takes over equal files that are not in the list, but no paused download`, async (lab) => {
    const { node, write, deliver, refuses, forget } = await pair(lab, command);
    await forget();
    await deliver();
    await node.call((peer) => peer.pause(peer.contents[0].sha1));
    write('second');
    await refuses(/has paused the earlier version/);
  });

  for (const earlier of ['get', 'offer']) {
    simulate(`${command} leaves the user's files that have stopped an earlier ${earlier}`, async (lab) => {
      const { boss, node, copy, write, deliver, refuses, forget } = await pair(lab, command);
      await forget();
      write('my own work', node, copy);
      if (earlier === 'get') await node.call((peer) => peer.get('exam'));
      else await boss.call((peer) => peer.offer(peer.contents[0].sha1, ['node']));
      await lab.until('the stop', () => node.contents[0]?.state === 'paused');
      write('second');
      await refuses(/taken there by its user's own files/);
      node.machine.disk.rename(copy, '/downloads/mine');
      await forget();
      await deliver();
    });
  }
}

simulate(
  'share without a key counts a copy in the folder that its user chose, but only while it is intact',
  async (lab) => {
    const { node, write, deliver } = await pair(lab, 'share', { key: null });
    write('second');
    await deliver('done', '/trials');
    await node.stop();
    await node.start();
    await deliver();
    write('edited', node, '/trials/exam');
    assert.match((await deliver('paused')).reason, /has edited/);
  },
);
