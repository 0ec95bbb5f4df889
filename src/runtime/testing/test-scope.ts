import type { TestContext } from 'node:test';
import { Scope } from '../scope.ts';
import { Random } from './random.ts';
import { TestClock } from './test-clock.ts';

/** Returns a scope with seeded random numbers and a clock that the test moves. It closes after the test. */
export function testScope(t: TestContext, seed = 1): { scope: Scope; clock: TestClock } {
  const clock = new TestClock();
  const scope = Scope.root({ clock, random: new Random(seed) });
  t.after(() => scope.close());
  return { scope, clock };
}
