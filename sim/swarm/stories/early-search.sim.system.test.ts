// The search for machines runs while a path is hashed. It changes nothing about who gets the delivery.

import assert from 'node:assert/strict';
import { simulate } from './simulate.ts';

const path = '/home/exam';

/** Begins a hashing that lasts until the returned function is called. */
async function hashing(teacher) {
  const hashed = Promise.withResolvers<void>();
  const over = teacher.call(({ deliveries }) => deliveries.searchWhile(deliveries.knownBefore(), () => hashed.promise));
  return async () => {
    await teacher.call(async () => hashed.resolve());
    await over;
  };
}

simulate('a machine that comes during the hashing is served, and one that also leaves is not missed', async (lab) => {
  const teacher = await lab.add('teacher');
  lab.write(teacher, path, 'questions');
  const finish = await hashing(teacher);
  await lab.sleep(10_000);
  await lab.add('anna');
  const visitor = await lab.add('visitor');
  await lab.sleep(20_000);
  await lab.stop(visitor);
  await lab.sleep(20_000);
  await finish();
  const sent = await teacher.call((peer) => peer.send(path, ['all']));
  const machines = await teacher.call(() => sent.completed());
  assert.deepEqual(
    machines.map(({ name }) => name),
    ['anna'],
  );
});

simulate('targets count as mistyped only if waiting can help none of them', async (lab) => {
  const teacher = await lab.add('teacher');
  await lab.add('pc-1', { labels: ['library'] });
  const off = await lab.add('librarian');
  await teacher.call((peer) => peer.machines());
  await lab.stop(off);
  await lab.sleep(20_000);
  const mistyped = async (...to) => {
    const { Scope } = await import('../../../src/runtime/scope.ts');
    const rows = await teacher.call(async ({ deliveries }) => {
      await using scope = Scope.root();
      return await deliveries.mistyped(to, scope);
    });
    return rows.map(({ name }) => name);
  };
  assert.deepEqual(await mistyped('libary'), ['libary']);
  for (const other of ['pc-1', 'pc-2', 'librarian', 'printer', 'all'])
    assert.deepEqual(await mistyped('libary', other), []);
});
