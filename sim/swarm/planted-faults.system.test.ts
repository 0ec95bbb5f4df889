import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { FAULTS } from './planted-faults.ts';
import { Simulator } from './simulator.ts';

/** A change of the peer may change which seeds find a fault. */
const SEARCHED_SEEDS = 500;

const sound = new Simulator();
after(() => sound[Symbol.asyncDispose]());

for (const [fault, { focus, check }] of Object.entries(FAULTS)) {
  it(`finds the planted fault ${fault}`, async (t) => {
    await using faulty = new Simulator({ fault });
    for (let seed = 1; seed <= SEARCHED_SEEDS; seed++) {
      const { violation } = await faulty.runSeed(seed, focus);
      if (!violation || (check && violation.check !== check)) continue;
      t.diagnostic(`seed ${seed}: ${violation.check}: ${violation.message.split('\n')[0]}`);
      assert.equal((await sound.runSeed(seed, focus)).violation, undefined, `seed ${seed} fails without the fault too`);
      return;
    }
    assert.fail(`none of ${SEARCHED_SEEDS} seeds finds it`);
  });
}
