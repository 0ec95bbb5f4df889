// Equal public files are offered from several paths, under one info hash.

import assert from 'node:assert/strict';
import { NOTICED_MS } from './exam.ts';
import { simulate } from './simulate.ts';

const textsOn = (lab, user) => user.contents.map(({ savedAs }) => String(lab.read(user, `/downloads/${savedAs}/main`)));

async function offer(lab, sender, folder, to, options = {}, text = 'same') {
  await lab.sleep(5_000);
  lab.write(sender, `/${folder}/app/main`, text);
  return await sender.call(async (peer) => {
    const shared = await peer.share(`/${folder}/app`, { willOffer: true });
    await peer.offer(shared.sha1, [to], options);
    return shared;
  });
}

for (const mode of ['plain', 'update', 'keepEdits']) {
  for (const where of ['foreground', 'background']) {
    simulate(`${mode} in the ${where}: an unchanged build keeps its info hash, and travels once`, async (lab) => {
      const sender = await lab.add('sender');
      const anna = await lab.add('anna', { labels: ['room'] });
      const ben = await lab.add('ben', { labels: ['room'] });
      await sender.call((peer) => peer.machines());
      await ben.stop();
      const sha1s = new Set();
      for (const night of [1, 2, 3]) {
        const { id, sha1 } = await offer(lab, sender, night, 'room', { [mode]: true, keepOthers: true });
        sha1s.add(sha1);
        await lab.until('the delivery', () => sender.contents.at(-1).delivery.done === 1);
        assert.equal(sender.contents.at(-1).uploaded > 0, night === 1);
        if (where === 'foreground' && night < 3) await sender.call((peer) => peer.remove(id));
      }
      await ben.start();
      await lab.until('the latecomer', () => sender.contents.at(-1).delivery.done === 2);
      assert.deepEqual([sha1s.size, textsOn(lab, anna), textsOn(lab, ben)], [1, ['same'], ['same']]);
      await offer(lab, sender, 4, 'room', { update: true }, 'next');
      await lab.until('the update', () => sender.contents.at(-1).delivery.done === 2);
      assert.deepEqual([textsOn(lab, anna), textsOn(lab, ben)], [['next'], ['next']]);
    });
  }
}

for (const [changed, other] of [
  ['anna', 'ben'],
  ['ben', 'anna'],
]) {
  for (const change of ['removal', 'correction']) {
    for (const isOn of [false, true]) {
      const when = isOn ? 'after' : 'before';
      simulate(`the ${change} of ${changed}'s path ${when} the arrival leaves ${other} alone`, async (lab) => {
        const sender = await lab.add('sender');
        const users = { anna: lab.install('anna'), ben: lab.install('ben') };
        if (isOn) await lab.start(users.anna, users.ben);
        const shares = {};
        for (const name in users) shares[name] = await offer(lab, sender, name, name, { keepEdits: true });
        assert.equal(shares.anna.sha1, shares.ben.sha1);
        await lab.sleep(NOTICED_MS / 3);
        await sender.stop();
        await sender.start();
        const { id } = shares[changed];
        if (change === 'removal') await sender.call((peer) => peer.remove(id));
        else {
          lab.write(sender, `/${changed}/app/main`, 'next');
          await sender.call(async (_, service) => {
            const previews = await service.previews();
            const { token } = await previews.preview({ correct: id }, new AbortController().signal);
            await previews.send({ correct: id }, token);
          });
        }
        await lab.sleep(1_000);
        await lab.start(users.anna, users.ben);
        await lab.sleep(NOTICED_MS);
        const received = isOn ? ['same'] : [];
        assert.deepEqual(textsOn(lab, users[changed]), change === 'removal' ? received : ['next']);
        assert.deepEqual(textsOn(lab, users[other]), ['same']);
      });
    }
  }
}

simulate('each machine takes the key of the path that was offered to it, whichever path serves', async (lab) => {
  const sender = await lab.add('sender');
  const keys = [];
  for (const name of ['anna', 'ben']) {
    await offer(lab, sender, name, name);
    keys.push(sender.contents[0].version.key);
  }
  const users = [await lab.add('anna'), await lab.add('ben')];
  await lab.until('the delivery', () => sender.contents[0].delivery.done === 2);
  assert.deepEqual(
    users.map(({ contents }) => contents[0].version.key),
    keys,
  );
});
