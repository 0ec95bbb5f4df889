// A sender updates one name on its machines from a new folder each night, and workers return their results.

import assert from 'node:assert/strict';
import type { Program } from '../scenario/program.ts';
import { type Day, nightly } from './circumstances.ts';
import { NOTICED_MS } from './exam.ts';
import type { Lab } from './lab.ts';
import { simulate } from './simulate.ts';

const isApp = ({ name }) => name === 'app';
const appsOf = ({ contents }: Program) => contents.filter(isApp);

async function farm(lab: Lab, day: Day, mode: 'update' | 'mirror') {
  const sender = await lab.add('sender');
  const [anna, ben] = await Promise.all(['anna', 'ben'].map((name) => lab.add(name, { labels: ['room'] })));
  await sender.call((peer) => peer.machines());
  const deliver = async (folder: string, text: string, to: string, isExact = true) => {
    const path = `/${folder}/app`;
    lab.write(sender, `${path}/main`, text);
    await sender.call(async (peer) => {
      if (mode === 'mirror') await peer.send(path, [to], { update: isExact });
      else await peer.offer((await peer.share(path)).sha1, [to], { update: isExact });
    });
    await lab.sleep(NOTICED_MS);
    await day(sender, anna, ben);
  };
  /** Returns the text of each copy on a machine. */
  const copies = (machine: Program) =>
    appsOf(machine).map(({ folder, savedAs }) => String(lab.read(machine, `${folder}/${savedAs}/main`)));
  return { sender, anna, ben, deliver, copies };
}

for (const mode of ['update', 'mirror'] as const) {
  nightly(
    `${mode} works from any folder: after a plain delivery, a deletion, a restart, and backwards`,
    async (lab, day) => {
      const { sender, anna, deliver, copies } = await farm(lab, day, mode);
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

  nightly(`${mode} gives a machine that was off only the last build`, async (lab, day) => {
    const { sender, anna, deliver, copies } = await farm(lab, day, mode);
    await anna.stop();
    await deliver('1', 'one', 'room');
    await deliver('2', 'two', 'room');
    assert.equal(appsOf(sender)[0].delivery?.state, 'withdrawn');
    await deliver('3', 'three', 'anna');
    await sender.stop();
    await lab.start(sender, anna);
    await lab.sleep(NOTICED_MS);
    assert.deepEqual(copies(anna), ['three']);
  });

  nightly(`${mode} keeps two folders of one name apart, and a plain delivery replaces neither`, async (lab, day) => {
    const { anna, ben, deliver, copies } = await farm(lab, day, mode);
    await deliver('stable', 'stable', 'anna');
    await deliver('test', 'test', 'ben');
    assert.notEqual(appsOf(anna)[0].version?.key, appsOf(ben)[0].version?.key);
    await deliver('next', 'next', 'ben');
    await deliver('other', 'other', 'anna', false);
    assert.deepEqual([copies(anna), copies(ben)], [['stable', 'other'], ['next']]);
  });
}

for (const how of ['follow', 'update'] as const) {
  nightly(`get --${how} stays with its path when machines are updated from another one`, async (lab, day) => {
    const { sender, anna, ben, deliver, copies } = await farm(lab, day, 'update');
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

nightly('an updated machine passes nothing on to the followers of the first folder', async (lab, day) => {
  const { sender, anna, ben, deliver, copies } = await farm(lab, day, 'update');
  await deliver('stable', 'one', 'anna');
  await sender.call((peer) => peer.share('/stable/app', { watch: true }));
  await ben.call(async (peer) => (await peer.get('app', { follow: true })).completed());
  await deliver('test', 'trial', 'anna');
  await anna.call((peer) => peer.get(peer.contents.find(isApp).sha1, { follow: true }));
  await lab.sleep(NOTICED_MS);
  assert.deepEqual([copies(anna), copies(ben)], [['trial'], ['one']]);
});

/** Returns the files of each visible folder that has replaced ones. */
function replacedOn(lab: Lab, machine: Program) {
  const [{ folder }] = appsOf(machine);
  const namesIn = (path: string) => [...machine.machine.disk.find(path).entries.keys()].sort();
  const kept = namesIn(folder).filter((name) => name.startsWith('app (replaced'));
  return kept.map((top) =>
    namesIn(`${folder}/${top}`).map((name) => `${name}: ${lab.read(machine, `${folder}/${top}/${name}`)}`),
  );
}

for (const mode of ['update', 'mirror'] as const) {
  nightly(
    `${mode} updates machines that have different folders, and keeps the one that was no update`,
    async (lab, day) => {
      const { sender, anna, ben, deliver, copies } = await farm(lab, day, mode);
      for (const year of ['2025', '2026']) lab.write(sender, `/${year}/app/both`, 'equal');
      await deliver('2025', 'wedding', 'anna', false);
      await deliver('trial', 'trial', 'ben');
      await deliver('2026', 'beach', 'room');
      assert.deepEqual(
        appsOf(sender)
          .at(-1)
          .delivery.remarks.map(({ name, text }) => `${name} ${text}`),
        ['anna replaced your delivery of /2025/app', 'ben replaced your delivery of /trial/app'],
      );
      sender.machine.disk.remove('/2026/app/both');
      await deliver('2026', 'hills', 'room');
      assert.deepEqual([copies(anna), copies(ben)], [['hills'], ['hills']]);
      assert.deepEqual([replacedOn(lab, anna), replacedOn(lab, ben)], [[['both: equal', 'main: wedding']], []]);
    },
  );

  nightly(`${mode} keeps the other folder even if both had the same info hash`, async (lab, day) => {
    const { sender, anna, deliver, copies } = await farm(lab, day, mode);
    await deliver('2025', 'wedding', 'anna', false);
    const [{ sha1 }] = appsOf(sender);
    await sender.call((peer) => peer.remove(sha1));
    sender.machine.disk.remove('/2025');
    await deliver('2026', 'wedding', 'anna');
    assert.equal(appsOf(sender)[0].sha1, sha1);
    await deliver('2026', 'beach', 'anna');
    assert.deepEqual([copies(anna), replacedOn(lab, anna)], [['beach'], [['main: wedding']]]);
  });

  nightly(`${mode} and a plain delivery of another folder both reach a machine that was off`, async (lab, day) => {
    const { sender, anna, deliver } = await farm(lab, day, mode);
    await anna.stop();
    await deliver('2025', 'wedding', 'anna', false);
    await deliver('2026', 'beach', 'anna');
    await anna.start();
    await lab.until('both deliveries', () => appsOf(sender).every(({ delivery }) => delivery.done === 1));
    assert.equal(String(lab.read(anna, `${appsOf(anna)[0].folder}/app/main`)), 'beach');
  });
}

nightly(
  'a stored update does not undo a later one, even after that was sent again without the option',
  async (lab, day) => {
    const { sender, deliver, copies } = await farm(lab, day, 'mirror');
    const cleo = await lab.add('cleo');
    await deliver('16', 'old', 'late');
    await deliver('17', 'new', 'cleo');
    await deliver('17', 'corrected', 'cleo', false);
    await cleo.call((_, service) => service.settings.change({ labels: ['late'] }));
    await lab.until('the refusal', () => /later update/.test(appsOf(sender)[0].delivery.missing[0]?.reason));
    assert.deepEqual(copies(cleo), ['corrected']);
  },
);

// Not across an upgrade, because release 0.6.0 loses its secret on a full disk.
simulate('a sender whose first command met a full disk can update after a restart', async (lab) => {
  const { sender, anna, deliver, copies } = await farm(lab, async () => {}, 'mirror');
  sender.diskFault = (access) => (access === 'write' || access === 'commit' ? 'ENOSPC' : undefined);
  await assert.rejects(deliver('1', 'one', 'anna'));
  sender.diskFault = undefined;
  await deliver('1', 'one', 'anna');
  await sender.stop();
  await sender.start();
  await deliver('1', 'two', 'anna');
  assert.deepEqual(copies(anna), ['two']);
});

for (const [mode, options] of Object.entries({ plain: {}, update: { update: true } })) {
  const send = async (from: Program, path: string, to: string, how = options) =>
    await from.call(async (peer) => {
      const sent = await peer.send(path, [to], how);
      await sent.completed();
      // A command in the foreground lists nothing afterwards.
      await peer.remove(sent.id);
    });

  for (const source of ['one folder', 'a new folder']) {
    nightly(`${mode}: the results of each job from ${source} replace the last ones`, async (lab, day) => {
      const server = await lab.add('server');
      const worker = await lab.add('worker');
      for (const night of [1, 2, 3]) {
        const job = source === 'one folder' ? '/job' : `/${night}/job`;
        lab.write(server, `${job}/scene`, `scene ${night}`);
        await send(server, job, 'worker', { update: true });
        lab.write(worker, '/downloads/from-server/job/out/frame', `frame ${night}`);
        await send(worker, '/downloads/from-server/job/out', 'server');
        assert.equal(String(lab.read(server, '/downloads/from-worker/out/frame')), `frame ${night}`);
        await day(server, worker);
      }
    });
  }

  nightly(`${mode}: the logs of each night replace the last ones`, async (lab, day) => {
    const server = await lab.add('server');
    const worker = await lab.add('worker');
    for (const night of ['Monday', 'Tuesday', 'Wednesday']) {
      lab.write(worker, '/logs/today', night);
      await send(worker, '/logs', 'server');
      assert.equal(String(lab.read(server, '/downloads/from-worker/logs/today')), night);
      await day(server, worker);
    }
  });
}
