import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Simulator } from '../simulator.ts';
import { WEEK_MODES } from './week-options.ts';

for (const mode of WEEK_MODES) {
  const machines = mode === 'update' ? 30 : 8;
  test(`in a week of --${mode} to ${machines} machines, the sender tells the truth, and all get the last version`, async () => {
    await using simulator = new Simulator();
    const { violation, claims } = await simulator.runWeek({ seed: 1, mode, machines, dayMs: 30_000 });
    assert.equal(violation, undefined);
    assert.ok(claims > 3 * machines);
  });
}
