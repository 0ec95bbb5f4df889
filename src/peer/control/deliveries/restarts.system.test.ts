// What a stored delivery gives to whom after a restart. `sim/swarm/week/` has the kills and the expiry.

import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { waitFor } from '../../../../test/harness/wait-for.ts';
import { generateMemberKey } from '../../../cluster/transport/member-key.ts';
import { acceptNext, HOST, Machines, rowOf } from '../../sending/testing/machines.ts';

async function exam(t, key) {
  const machines = new Machines(t);
  const path = machines.path('exam');
  writeFileSync(path, path);
  let teacher = await machines.open('teacher', key);
  const summary = () => teacher.control.contents[0].delivery;
  return {
    path,
    summary,
    control: teacher.control,
    pupil: (name) => machines.open(name, key, ['room']),
    reaches: (state) => waitFor(state, () => summary().state === state),
    async restart(nextKey = key, meanwhile = async () => {}) {
      await teacher.control.close();
      await meanwhile();
      teacher = await machines.open('teacher', nextKey);
    },
  };
}

describe('After a restart of the sender', { concurrency: true }, () => {
  test('a latecomer is asked, but neither a machine that declined nor one that removed it', async (t) => {
    const { control, path, pupil, summary, restart, reaches } = await exam(t, null);
    const [anna, ben, carl] = await Promise.all(['anna', 'ben', 'carl'].map(pupil));
    const sent = await control.send(path, ['room']);
    for (const name of ['anna', 'ben', 'carl']) await rowOf(sent, name, 'asked');
    await acceptNext(anna);
    ben.service.declineOffer(sent.sha1);
    await rowOf(sent, 'anna', 'done');
    await rowOf(sent, 'ben', 'declined');
    await anna.control.remove(sent.sha1, { deleteFiles: true });
    await carl.control.close();
    await restart();
    assert.deepEqual([summary().done, summary().missing.map(({ name }) => name)], [1, ['ben', 'carl']]);
    const late = await pupil('carl');
    await waitFor('the offer', () => late.service.offers[0]);
    assert.deepEqual([anna.service.offers, ben.service.offers], [[], []]);
    await acceptNext(late);
    await reaches('declined');
    assert.equal(summary().done, 2);
  });

  test('nothing is offered without the key of the delivery, and it continues with that key', async (t) => {
    const { control, path, pupil, summary, restart, reaches } = await exam(t, generateMemberKey());
    await control.send(path, ['anna']);
    for (const other of [null, generateMemberKey()]) {
      await restart(other);
      assert.equal(summary().state, 'held');
      assert.match(summary().missing[0].reason, /another key/);
    }
    await restart(undefined, () => pupil('anna'));
    await reaches('complete');
  });

  test('nothing is offered that needed a confirmation', async (t) => {
    const { control, path, summary, restart } = await exam(t, null);
    await control.send(path, ['anna'], { confirm: async () => true });
    await restart();
    assert.equal(summary().state, 'held');
  });

  test('`all` without a key means only the machines from before', async (t) => {
    const { control, path, pupil, summary, restart, reaches } = await exam(t, null);
    const anna = await pupil('anna');
    await rowOf(await control.send(path, ['all']), 'anna', 'asked');
    await restart(null, () => pupil('stranger'));
    await acceptNext(anna);
    await reaches('complete');
    assert.equal(summary().total, 1);
  });

  test('only the last targets count, and a withdrawn delivery names them', async (t) => {
    const { control, path, summary, restart } = await exam(t, null);
    const { sha1 } = await control.send(path, ['room']);
    await Promise.all([control.offer(sha1, ['ben']), control.offer(sha1, ['anna']), control.deliveries.withdraw(sha1)]);
    await restart();
    assert.deepEqual([summary().state, summary().missing.map(({ name }) => name)], ['withdrawn', ['anna']]);
  });
});

test('a source that was edited is named as the reason, and restoring it never makes its files deletable', async (t) => {
  const machines = new Machines(t);
  const key = generateMemberKey();
  const [first, node] = await Promise.all(['boss', 'node'].map((name) => machines.open(name, key)));
  const path = machines.path('assets');
  mkdirSync(path);
  for (const name of ['a', 'b']) writeFileSync(`${path}/${name}`, path);
  const { sha1 } = await first.control.share(path);
  await rowOf(await first.control.offer(sha1, ['node', 'late']), 'node', 'done');
  await first.control.close();
  writeFileSync(`${path}/b`, path.toUpperCase());
  const { control, peer } = await machines.open('boss', key);
  assert.match(await waitFor('the pause', () => control.contents[0].reason), /share or send it again$/);
  await waitFor('the reason', () => /have changed/.test(control.contents[0].delivery.missing[0].reason));
  await control.resume(sha1, { overwrite: true });
  peer.contents.get(sha1).addPeers([{ host: HOST, port: node.peer.port }]);
  await waitFor('the old bytes', () => control.contents[0].state === 'seeding');
  await control.remove(sha1, { deleteFiles: true });
  assert.deepEqual(readdirSync(path), ['a', 'b']);
});
