// The user shares a path whose bytes the peer has at another path already.

import assert from 'node:assert/strict';
import type { Program } from '../scenario/program.ts';
import type { Lab } from './lab.ts';
import { simulate } from './simulate.ts';

const foldersOf = ({ contents }: Program) => contents.map(({ folder }) => folder);

async function twins(lab: Lab): Promise<Program> {
  const anna = await lab.add('anna');
  for (const folder of ['/a', '/b']) lab.write(anna, `${folder}/app/main`, 'same');
  return anna;
}

for (const verb of ['share', 'send']) {
  for (const change of ['edited before', 'deleted before a restart', 'deleted afterwards']) {
    simulate(`${verb} serves the second path if the first is ${change}`, async (lab) => {
      const anna = await twins(lab);
      const deliver = (path: string) =>
        anna.call(async (peer) =>
          verb === 'send' ? peer.send(path, ['ben']) : peer.offer((await peer.share(path)).sha1, ['ben']),
        );
      await deliver('/a/app');
      if (change === 'edited before') lab.write(anna, '/a/app/main', 'edit');
      if (change === 'deleted before a restart') {
        await anna.stop();
        anna.machine.disk.remove('/a');
        await anna.start();
      }
      await deliver('/b/app');
      if (change === 'deleted afterwards') anna.machine.disk.remove('/a');
      assert.deepEqual(foldersOf(anna), verb === 'send' ? ['/a', '/b'] : ['/b']);
      await lab.add('ben');
      await lab.until('the delivery', () => anna.contents.at(-1).delivery?.done === 1);
    });
  }
}

simulate('an open update of the first path continues beside the second', async (lab) => {
  const anna = await twins(lab);
  await lab.sleep(5_000);
  lab.write(anna, '/b/app/main', 'same');
  await anna.call(async (peer) => peer.offer((await peer.share('/a/app')).sha1, ['ben'], { update: true }));
  await anna.call((peer) => peer.share('/b/app'));
  await lab.add('ben');
  await lab.until('the delivery', () => anna.contents[0].delivery?.done === 1);
});

simulate('both paths can be shared at the same time', async (lab) => {
  const anna = await twins(lab);
  await anna.call((peer) =>
    Promise.all(['/a/app', '/b/app'].map(async (path) => peer.torrent((await peer.share(path)).sha1))),
  );
});

const share = (user: Program, path: string) => user.call((peer) => peer.share(path));

async function requireServed(lab: Lab, sha1: string): Promise<void> {
  const visitor = await lab.add('visitor');
  await visitor.call((peer) => peer.get(sha1));
  await lab.until('the download', () => visitor.contents[0].state === 'seeding');
  assert.equal(String(lab.read(visitor, '/downloads/app/main')), 'same');
}

const ENDS = {
  'gets its next version': (lab, user, path) => {
    lab.write(user, `${path}/main`, 'next');
    return share(user, path);
  },
  'is edited': (lab, user, path) => lab.write(user, `${path}/main`, 'edit'),
  'is deleted': (_, user, path) => user.machine.disk.remove(path),
  'is removed': (_, user, __, id) => user.call((peer) => peer.remove(id)),
};

for (const [end, act] of Object.entries(ENDS)) {
  for (const [ended, staying] of ['ab', 'ba']) {
    for (const restart of ['before', 'after']) {
      simulate(`path ${staying} stays shared if ${ended} ${end} ${restart} a restart`, async (lab) => {
        const anna = await twins(lab);
        const shares = { a: await share(anna, '/a/app'), b: await share(anna, '/b/app') };
        assert.equal(shares.a.sha1, shares.b.sha1);
        lab.write(anna, `/${staying}/app/later`, 'was never shared');
        if (restart === 'after') await anna.stop().then(() => anna.start());
        await act(lab, anna, `/${ended}/app`, shares[ended].id);
        if (restart === 'before') await anna.stop().then(() => anna.start());
        await requireServed(lab, shares.a.sha1);
        assert.equal(anna.contents.find(({ sha1 }) => sha1 === shares.a.sha1).id, shares[staying].id);
      });
    }
  }
}

simulate('no twin returns after its info hash was removed, or after its own next version', async (lab) => {
  const anna = await twins(lab);
  await share(anna, '/a/app');
  const { sha1 } = await share(anna, '/b/app');
  await anna.call((peer) => peer.remove(sha1));
  await lab.sleep(1_000);
  assert.deepEqual(anna.contents, []);
  await share(anna, '/a/app');
  const { id } = await share(anna, '/b/app');
  lab.write(anna, '/a/app/more', 'more');
  const next = await share(anna, '/a/app');
  await anna.call((peer) => peer.remove(id));
  await anna.stop();
  await anna.start();
  assert.deepEqual(
    anna.contents.map((each) => each.sha1),
    [next.sha1],
  );
});

simulate('a twin that takes over inherits no recipients', async (lab) => {
  const anna = await twins(lab);
  await share(anna, '/a/app');
  const { id, sha1 } = await share(anna, '/b/app');
  await anna.call((peer) => peer.offer(sha1, ['ben']));
  await anna.call((peer) => peer.remove(id));
  assert.deepEqual([anna.contents[0].state, anna.contents[0].delivery], ['seeding', undefined]);
  await anna.stop();
  await anna.start();
  assert.deepEqual([foldersOf(anna), anna.contents[0].delivery], [['/a'], undefined]);
});

for (const end of ['updated', 'removed with its files']) {
  simulate(`one's own copy of a download stays shared when that is ${end}`, async (lab) => {
    const anna = await twins(lab);
    const ben = await lab.add('ben');
    const { sha1 } = await share(anna, '/a/app');
    const { id } = await ben.call(async (peer) => (await peer.get(sha1)).completed());
    lab.write(ben, '/mine/app/main', 'same');
    assert.equal((await share(ben, '/mine/app')).sha1, sha1);
    lab.write(anna, '/a/app/main', 'next');
    const next = await share(anna, '/a/app');
    if (end === 'updated') await ben.call(async (peer) => (await peer.get(next.sha1, { update: true })).completed());
    else await ben.call((peer) => peer.remove(id, { deleteFiles: true }));
    await requireServed(lab, sha1);
    assert.equal(lab.read(ben, '/downloads/app/main')?.toString(), end === 'updated' ? 'next' : undefined);
  });
}

for (const watched of ['/a/app', '/b/app']) {
  simulate(`both paths are served if ${watched} is watched`, async (lab) => {
    const anna = await twins(lab);
    for (const path of ['/a/app', '/b/app']) await anna.call((peer) => peer.share(path, { watch: path === watched }));
    assert.deepEqual(foldersOf(anna), ['/a', '/b']);
    await requireServed(lab, anna.contents[1].sha1);
  });
}

simulate('thirty equal forms that are sent together are thirty deliveries, and keep their info hashes', async (lab) => {
  const teacher = await lab.add('teacher');
  const seats = Array.from({ length: 30 }, (_, index) => `pc-${index}`);
  for (const seat of seats) lab.write(teacher, `/${seat}/form`, 'blank');
  const send = (seat: string) => teacher.call((peer) => peer.send(`/${seat}/form`, [seat], { keepOthers: true }));
  await Promise.all(seats.map(send));
  const listed = () => teacher.contents.map(({ folder, delivery }) => `${folder} ${delivery.to}`).sort();
  assert.deepEqual(listed(), seats.map((seat) => `/${seat} ${seat}`).sort());
  const [first, second] = teacher.contents;
  await teacher.call((peer) => peer.remove(first.id));
  assert.equal((await send(second.delivery.to[0])).sha1, second.sha1);
});

simulate('sharing again succeeds once an edit is undone', async (lab) => {
  const anna = await twins(lab);
  const { sha1 } = await anna.call((peer) => peer.share('/a/app'));
  lab.write(anna, '/a/app/main', 'edit');
  const ben = await lab.add('ben');
  await ben.call((peer) => peer.get(sha1));
  await lab.until('the pause', () => anna.contents[0].state === 'paused');
  lab.write(anna, '/a/app/main', 'same');
  await anna.call((peer) => peer.share('/a/app'));
  await lab.until('the download', () => ben.contents[0].state === 'seeding');
});

simulate('a kill at any commit of the second share leaves one of the two listed', async (lab) => {
  for (let commit = 1, isKilled = true; isKilled; commit++) {
    const anna = await twins(lab);
    await anna.call((peer) => peer.share('/a/app'));
    let left = commit;
    const disarm = anna.activity.on((access) => access === 'commit' && --left === 0 && anna.kill('is killed'));
    await anna.call((peer) => peer.share('/b/app')).catch((error) => assert.equal(error.code, 'ESRCH'));
    disarm();
    isKilled = anna.state === 'down';
    await anna.start();
    await lab.until(`a share after commit ${commit}`, () => anna.contents[0]?.state === 'seeding');
    await anna.stop();
  }
});

simulate('equal paths stay two items if each has a command of its own, which lists nothing afterwards', async (lab) => {
  const anna = await twins(lab);
  const ben = await lab.add('ben');
  const send = (path: string) =>
    anna.call(async (peer) => {
      const sent = await peer.send(path, ['ben']);
      await sent.completed();
      await peer.remove(sent.id);
    });
  for (const path of ['/a/app', '/b/app', '/a/app']) await send(path);
  anna.machine.disk.remove('/a');
  await send('/b/app');
  assert.deepEqual(
    ben.contents.map(({ savedAs }) => savedAs),
    ['app', 'app (2)'],
  );
});

for (const offered of ['/a/app', '/b/app']) {
  simulate(`one info hash serves a plain share and the offered ${offered}, also after that is edited`, async (lab) => {
    const anna = await twins(lab);
    for (const path of ['/a/app', '/b/app']) {
      const { sha1 } = await anna.call((peer) => peer.share(path, { willOffer: path === offered }));
      if (path === offered) await anna.call((peer) => peer.offer(sha1, ['ben']));
    }
    assert.deepEqual(
      anna.contents.map(({ folder, delivery }) => `${folder}/app ${delivery.to}`),
      [`${offered} ben`],
    );
    lab.write(anna, `${offered}/main`, 'edit');
    await requireServed(lab, anna.contents[0].sha1);
    assert.partialDeepStrictEqual(anna.contents[0].copies, [{ path: offered, hasChanged: true }]);
  });
}

simulate('the files of the second path are not shown as changed', async (lab) => {
  const anna = await twins(lab);
  await share(anna, '/a/app');
  await lab.sleep(5_000);
  lab.write(anna, '/b/app/main', 'same');
  const { sha1 } = await share(anna, '/b/app');
  const listing = await anna.call(async (peer) => (await peer.content(sha1).itemFiles()).folder(undefined, 0, 10));
  assert.deepEqual(
    listing.entries.map(({ changes }) => changes),
    [undefined],
  );
});
