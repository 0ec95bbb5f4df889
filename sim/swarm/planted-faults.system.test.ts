import assert from 'node:assert/strict';
import { it } from 'node:test';
import { FAULTS } from './planted-faults.ts';
import { storyOf } from './scenario/story-names.ts';
import { Simulator } from './simulator.ts';

/** Each change of the peer changes which seeds find a fault, so this is many times what a search usually needs. */
const LAST_SEED = 3_000;
const TIMEOUT_MS = 600_000;

for (const [fault, { story }] of Object.entries(FAULTS)) {
  it(`finds the planted fault ${fault}`, { timeout: TIMEOUT_MS }, async (t) => {
    await using faulty = new Simulator({ fault });
    for (let seed = 1; seed <= LAST_SEED; seed++) {
      if (storyOf(seed) !== story) continue;
      const { violation } = await faulty.runSeed(seed);
      if (!violation) continue;
      t.diagnostic(`seed ${seed}: ${violation.check}: ${violation.message.split('\n')[0]}`);
      await using sound = new Simulator();
      assert.equal((await sound.runSeed(seed)).violation, undefined, `seed ${seed} fails without the fault too`);
      return;
    }
    assert.fail(`no seed up to ${LAST_SEED} finds it`);
  });
}
