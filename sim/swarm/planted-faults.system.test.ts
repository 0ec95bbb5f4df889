import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { FAULTS, type FaultName } from './planted-faults.ts';
import { Simulator } from './simulator.ts';

/** A change of the peer may change which seeds find a fault. */
const SEARCHED_SEEDS = 500;
/** The search for these begins at the seed that found them last time. `LIST_TESTS=1` prints it. */
const FIRST_SEEDS: Partial<Record<FaultName, number>> = {
  'hashing-unguarded': 11,
  'claim-ends-hashing': 5,
  'wait-after-close': 4,
  'version-overtakes-switch': 2,
  'key-of-the-folder': 3,
  'copy-elsewhere-counts': 4,
  'undo-loses-folder': 5,
  'equal-folders-merge': 4,
  'update-deletes-other-folder': 2,
  'address-is-the-machine': 8,
  'rename-ends-delivery': 5,
  'first-delivery-stays-stopped': 2,
};

const sound = new Simulator();
after(() => sound[Symbol.asyncDispose]());

for (const [fault, { focus, check }] of Object.entries(FAULTS)) {
  it(`finds the planted fault ${fault}`, async (t) => {
    await using faulty = new Simulator({ fault });
    const first = FIRST_SEEDS[fault] ?? 1;
    for (let seed = first; seed < first + SEARCHED_SEEDS; seed++) {
      const { violation } = await faulty.runSeed(seed, focus);
      if (!violation || (check && violation.check !== check)) continue;
      t.diagnostic(`seed ${seed}: ${violation.check}: ${violation.message.split('\n')[0]}`);
      assert.equal((await sound.runSeed(seed, focus)).violation, undefined, `seed ${seed} fails without the fault too`);
      return;
    }
    assert.fail(`none of ${SEARCHED_SEEDS} seeds finds it`);
  });
}
