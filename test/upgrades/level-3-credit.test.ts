import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Random } from '../../src/runtime/testing/random.ts';
import { creditAtLevel3 } from '../../src/tracker/db-manager/users/level-3/credit.ts';
import { packBaselines, unpackBaselines } from '../../src/tracker/state/users/baseline.ts';
import { reportOf } from '../../src/tracker/testing/memory-users.ts';
import { releaseOf, sourceOf } from './releases.ts';

test('reports of level 3 earn the same and leave the same bytes as in release 0.3.0', async () => {
  const old = await import(join(await sourceOf(releaseOf('0.3.0')), 'src/tracker/users/baselines.ts'));
  const random = new Random(1);
  for (let round = 0; round < 300; round++) {
    let stored = Buffer.alloc(0);
    const clients = random.pick([0, 2, 60]);
    for (let step = 0, time = 0; step < 100; step++) {
      time += random.pick([0, 1, 100, 400, 4_000, 1e6]);
      const [uploaded, downloaded] = [0, 1].map(() => random.pick([0, 0, 5, 10, step]));
      const [isIpv6, isSeeder] = [random.chance(0.3), random.chance(0.5)];
      const client = { peerId: '', client: random.integer(0, clients), tag: random.integer(-9, 9) };
      const report = reportOf({ ...client, event: random.integer(0, 3), uploaded, downloaded, isIpv6, isSeeder, time });
      const [theirs, ours] = [old.unpackBaselines(stored), unpackBaselines(stored)];
      const expected = old.credit(theirs, { ...report, address: report.tag >>> 0 });
      assert.partialDeepStrictEqual({ ...creditAtLevel3(ours, report) }, expected);
      stored = Buffer.from(old.packBaselines(theirs));
      assert.deepEqual(Buffer.from(packBaselines(ours)), stored);
    }
  }
});
