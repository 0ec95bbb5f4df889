import type { TestContext } from 'node:test';
import { Community } from './community.ts';
import { check, finish, STEPS } from './steps.ts';

/**
 * A step, and how many pieces the clients transfer in it. Choose these so that a run never reports what the run before had at its end,
 * or up to a sixteenth more in a late `started`. For a seeder that has two meanings: see src/tracker/state/users/README.md.
 */
export type Scene = readonly [step: keyof typeof STEPS, pieces: number];

const FIRST_PIECES = 3;

/** Runs each scene as a subtest. A scene builds on those before it, so the first failure ends the play. */
export async function play(t: TestContext, scenes: readonly Scene[]): Promise<void> {
  await using community = new Community();
  await community.open(scenes.reduce((sum, [, pieces]) => sum + 2 * pieces, 2 * FIRST_PIECES));
  for (const [title, pieces] of [['start', FIRST_PIECES] as const, ...scenes]) {
    let hasPassed = false;
    await t.test(title, async () => {
      await STEPS[title](community, pieces);
      await check(community);
      hasPassed = true;
    });
    if (!hasPassed) return;
  }
  await t.test('transfer the rest and quit', () => finish(community));
}
