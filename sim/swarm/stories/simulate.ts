// Runs a test among whole peers in the simulation. Its file must be named `*.sim.test.ts` or `*.sim.system.test.ts`,
// and may import only types from `src/` before this module has loaded.

import { type TestContext, test } from 'node:test';
import { simulateSystem } from '../simulated-system.ts';
import type { Lab } from './lab.ts';

await simulateSystem();
const lab = await import('./lab.ts');

/** `SEED` chooses another order of events, and `TRACE=1` prints them. */
export function simulate(name: string, story: (lab: Lab, t: TestContext) => Promise<void>): void {
  const { SEED = '1', TRACE } = process.env;
  test(name, (t) => new lab.Lab(Number(SEED), TRACE ? console.log : undefined).run((opened) => story(opened, t)));
}
