import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scaled } from '../src/runtime/testing/variants.ts';
import { simulate } from './simulation.ts';

/** sim.test.ts runs the seeds before these. */
const FIRST = 81;
const LAST = scaled({ usual: 100, soak: 200 });

test(`the simulation finds no violation in the seeds ${FIRST} to ${LAST}`, () => {
  for (let seed = FIRST; seed <= LAST; seed++) {
    const { failure } = simulate({ seed });
    assert.equal(failure, null, `npm run sim -- --seed ${seed} --trace: ${failure?.message}`);
  }
});
