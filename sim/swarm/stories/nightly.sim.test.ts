// A sender updates one name on its machines from a new folder each night.

import assert from 'node:assert/strict';
import type { Program } from '../scenario/program.ts';
import { NOTICED_MS } from './exam.ts';
import type { Lab } from './lab.ts';
import { simulate } from './simulate.ts';

async function farm(lab: Lab, mode: 'update' | 'mirror') {
  const sender = await lab.add('sender');
  const [anna, ben] = await Promise.all(['anna', 'ben'].map((name) => lab.add(name, { labels: ['room'] })));
  await sender.call((peer) => peer.machines());
  const deliver = async (folder: string, text: string, to: string, isExact = true) => {
    const path = `/${folder}/app`;
    lab.write(sender, `${path}/main`, text);
    await sender.call(async (peer) => {
      if (mode === 'mirror') await peer.send(path, [to], { mirror: isExact });
      else await peer.offer((await peer.share(path)).sha1, [to], { update: isExact });
    });
    await lab.sleep(NOTICED_MS);
  };
  /** Returns the text of each copy on a machine. */
  const copies = (machine: Program) =>
    machine.contents.map(({ folder, savedAs }) => String(lab.read(machine, `${folder}/${savedAs}/main`)));
  return { sender, anna, ben, deliver, copies };
}

for (const mode of ['update', 'mirror'] as const) {
  simulate(
    `${mode} works from any folder: after a plain delivery, a deletion, a restart, and backwards`,
    async (lab) => {
      const { sender, anna, deliver, copies } = await farm(lab, mode);
      await deliver('1', 'one', 'room', false);
      await deliver('2', 'two', 'anna');
      assert.deepEqual(copies(anna), ['two']);
      await sender.stop();
      sender.machine.disk.remove('/2/app');
      await sender.start();
      for (const [folder, text] of [
        ['3', 'three'],
        ['1', 'one'],
        ['4', 'four'],
        ['1', 'five'],
      ]) {
        await deliver(folder, text, 'room');
        assert.deepEqual(copies(anna), [text]);
      }
    },
  );

  simulate(`${mode} gives a machine that was off only the last build`, async (lab) => {
    const { sender, anna, deliver, copies } = await farm(lab, mode);
    await anna.stop();
    await deliver('1', 'one', 'room');
    await deliver('2', 'two', 'room');
    assert.equal(sender.contents[0].delivery?.state, 'withdrawn');
    await deliver('3', 'three', 'anna');
    await sender.stop();
    await lab.start(sender, anna);
    await lab.sleep(NOTICED_MS);
    assert.deepEqual(copies(anna), ['three']);
  });

  simulate(`${mode} keeps two folders of one name apart, and a plain delivery replaces neither`, async (lab) => {
    const { anna, ben, deliver, copies } = await farm(lab, mode);
    await deliver('stable', 'stable', 'anna');
    await deliver('test', 'test', 'ben');
    assert.notEqual(anna.contents[0].version?.key, ben.contents[0].version?.key);
    await deliver('next', 'next', 'ben');
    await deliver('other', 'other', 'anna', false);
    assert.deepEqual([copies(anna), copies(ben)], [['stable', 'other'], ['next']]);
  });
}

for (const how of ['follow', 'update'] as const) {
  simulate(`get --${how} stays with its path when machines are updated from another one`, async (lab) => {
    const { sender, anna, ben, deliver, copies } = await farm(lab, 'update');
    const get = () => ben.call(async (peer) => (await peer.get('app', { [how]: true })).completed());
    const later = async () => {
      await lab.sleep(NOTICED_MS);
      if (how === 'update') await get();
      return [...copies(anna), ...copies(ben)];
    };
    await deliver('stable', 'one', 'anna');
    await get();
    await deliver('test', 'trial', 'anna');
    await sender.stop();
    await sender.start();
    assert.deepEqual(await later(), ['trial', 'one']);
    await deliver('stable', 'two', 'anna');
    assert.deepEqual(await later(), ['two', 'two']);
  });
}

simulate('the key of a watched path signs no other folder', async (lab) => {
  const { sender, anna, deliver, copies } = await farm(lab, 'update');
  await deliver('stable', 'one', 'anna');
  await sender.call((peer) => peer.share('/stable/app', { watch: true }));
  await assert.rejects(deliver('test', 'trial', 'anna'), { code: 'FOLLOWED', message: /\/stable\/app/ });
  assert.deepEqual(copies(anna), ['one']);
});
