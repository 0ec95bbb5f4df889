import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { scaled } from '../../../src/runtime/testing/variants.ts';
import { Simulator } from '../simulator.ts';
import { WEEK_MODES } from './week-options.ts';

const simulator = new Simulator();
after(() => simulator[Symbol.asyncDispose]());

for (const mode of WEEK_MODES) {
  const machines = scaled(mode === 'update' ? { usual: 8, soak: 30 } : { usual: 3, soak: 8 });
  test(`in a week of --${mode} to ${machines} machines, the sender tells the truth, and all get the last version`, async () => {
    const { violation, claims } = await simulator.runWeek({ seed: 1, mode, machines, dayMs: 30_000 });
    assert.equal(violation, undefined);
    assert.ok(claims > 3 * machines);
  });
}
