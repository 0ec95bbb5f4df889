import assert from 'node:assert/strict';
import { it } from 'node:test';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { FAULTS, faultyModules } from './planted-faults.ts';
import { STORIES } from './scenario/story-names.ts';
import { Simulator } from './simulator.ts';

/** One for each story. */
const SEEDS = STORIES.map((_, at) => at);
/** CI repeats a transfer and a story about entries. */
const REPEATED = scaled({ usual: [STORIES.indexOf('nightly'), STORIES.indexOf('follow')], soak: SEEDS.toReversed() });

it('finds no fault in whole peers, and gives each seed the same trace whatever has run before', async () => {
  await using simulator = new Simulator();
  const outcomes = new Map();
  for (const seed of SEEDS) {
    const outcome = await simulator.runSeed(seed);
    assert.ok(!outcome.violation, `${outcome.violation?.message}; see npm run sim:peers -- --seed ${seed} --trace`);
    outcomes.set(seed, outcome);
  }
  for (const seed of REPEATED) assert.deepEqual(await simulator.runSeed(seed), outcomes.get(seed));
});

it('has planted faults that still fit the code', () => {
  for (const name of Object.keys(FAULTS)) faultyModules(name);
});
