import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { BUGS, REAL_PARTS } from './bugs.ts';
import { simulate } from './simulation.ts';

const SEEDS = 40;
const SOUND_SEEDS = scaled({ usual: 15, soak: SEEDS });

test('no living peer expires and every silent one does, through elections, kills, snapshots and restarts', async () => {
  for (let seed = 1; seed <= SOUND_SEEDS; seed++) assert.equal(await simulate(seed), undefined);
});

for (const [name, { foundAs, ...parts }] of Object.entries(BUGS)) {
  test(`finds the planted bug: ${name}`, async () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const failure = await simulate(seed, { ...REAL_PARTS, ...parts });
      if (failure?.check === foundAs) return;
    }
    assert.fail(`not in ${SEEDS} seeds`);
  });
}
