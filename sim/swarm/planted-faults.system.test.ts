import assert from 'node:assert/strict';
import { it } from 'node:test';
import { FAULTS } from './planted-faults.ts';
import { storyOf } from './scenario/story-names.ts';
import { Simulator } from './simulator.ts';

/** A change of the peer may change which seeds find a fault. */
const SEARCHED_SEEDS = 3_000;

for (const [fault, { story, firstSeed }] of Object.entries(FAULTS)) {
  it(`finds the planted fault ${fault}`, async (t) => {
    await using faulty = new Simulator({ fault });
    for (let seed = firstSeed; seed < firstSeed + SEARCHED_SEEDS; seed++) {
      if (storyOf(seed) !== story) continue;
      const { violation } = await faulty.runSeed(seed);
      if (!violation) continue;
      t.diagnostic(`seed ${seed}: ${violation.check}: ${violation.message.split('\n')[0]}`);
      await using sound = new Simulator();
      assert.equal((await sound.runSeed(seed)).violation, undefined, `seed ${seed} fails without the fault too`);
      return;
    }
    assert.fail(`none of ${SEARCHED_SEEDS} seeds finds it`);
  });
}
