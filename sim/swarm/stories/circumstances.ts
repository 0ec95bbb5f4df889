// A nightly job must have the same outcome whatever else happens during the day.

import { inSoak } from '../../../src/runtime/testing/variants.ts';
import type { Program } from '../scenario/program.ts';
import { simulatedRelease } from '../simulated-system.ts';
import type { Lab } from './lab.ts';
import { simulate } from './simulate.ts';

const { releaseOf, sourceOf } = await import('../../../test/upgrades/releases.ts');

const HANDED_OUT_MS = 5_000;

/** A story calls this between two nights. */
export type Day = (...programs: Program[]) => Promise<void>;

/** By version, for `Lab.release`. */
export const releases = new Map<string, Program['open']>();
for (const version of ['0.6.0', '0.7.0', '0.8.0'])
  releases.set(version, await simulatedRelease(await sourceOf(releaseOf(version))));

/** Tells a story among hand-outs, and with an upgrade of all machines after its first night. The soak also tells it alone. */
export function nightly(name: string, story: (lab: Lab, day: Day) => Promise<void>): void {
  for (const quietDay of inSoak(async () => {})) simulate(name, (lab) => story(lab, quietDay));
  simulate(`among hand-outs, ${name}`, (lab) => story(lab, (...programs) => handOut(lab, programs)));
  for (const version of ['0.6.0', ...inSoak('0.7.0'), '0.8.0']) {
    simulate(`after ${version}, ${name}`, (lab) => {
      lab.release = releases.get(version)!;
      return story(lab, () => lab.upgrade());
    });
  }
}

/** Each machine gives a worksheet to all others, as to a new class. */
async function handOut(lab: Lab, programs: readonly Program[]): Promise<void> {
  for (const program of programs.filter(({ state }) => state === 'running')) {
    lab.write(program, '/home/worksheet/task', '6 x 7?');
    const choices = { to: ['all'], keepEdits: true, again: 'new-class' } as const;
    const share = await program.call(async (_, { shares }) => shares.begin('/home/worksheet', choices));
    await lab.until('the hand-out', () => share.state === 'done');
  }
  await lab.sleep(HANDED_OUT_MS);
}
