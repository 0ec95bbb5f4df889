import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { RunningProcess } from '../../harness/running-process.ts';
import { PLACES } from './random-versions.ts';
import { checkout, run, type UserStage } from './user-stage.ts';

const PROGRAMS = ['sqlite', 'git', 'editor', 'shell', 'reader'];
/** After a long run, the same steps take minutes even without pauses. */
const REPEAT_DEADLINE_MS = 900_000;

export const isUsers = (name: string): boolean => name.startsWith('mine');

interface Working {
  readonly program: string;
  readonly place: string;
  readonly process: RunningProcess;
}

/** Each program of programs.sh, at work in each place of the followed folder. */
export class UserPrograms {
  readonly #stage: UserStage;
  readonly #working: Working[] = [];

  /** Resolves when all programs have taken a step. */
  static async start(stage: UserStage): Promise<UserPrograms> {
    const programs = new UserPrograms(stage);
    for (const { process } of programs.#working) await process.until('it works', () => process.stdout !== '');
    return programs;
  }

  private constructor(stage: UserStage) {
    this.#stage = stage;
    run('cp', '-a', stage.copy, stage.mountDisk('untouched'));
    for (const [index, place] of PLACES.entries()) {
      const [folder, view] = [join(stage.copy, place), stage.ownFolder(`view-${index}`)];
      run('mount', '--bind', folder, view);
      for (const program of PROGRAMS) {
        this.#working.push({ program, place, process: this.#start(program, program === 'reader' ? view : folder) });
      }
    }
  }

  assertNoErrors(): void {
    const errors = this.#working
      .filter(({ process }) => process.stderr !== '' || !process.running)
      .map(({ program, place, process }) => `${program} in ./${place}: ${process.stderr || 'it has ended'}`);
    assert.deepEqual(errors, []);
  }

  /** Stops the programs, and compares their results with those of the same steps in an untouched folder. Returns the sum of the steps. */
  async assertResults(): Promise<number> {
    this.assertNoErrors();
    for (const { process } of this.#working) process.tell('stop');
    const untouched = this.#stage.path('untouched/site');
    // The repeats take all processors, so none begins while git still checks its thousands of commits.
    const results = await Promise.all(this.#working.map(({ process }) => process.ended()));
    const counts = this.#working.map(async ({ program, place }, index) => {
      const result = results[index];
      const what = `${program} in ./${place}`;
      assert.ok(result.code === 0 && result.stderr === '', `${what} ended with ${JSON.stringify(result)}`);
      const steps = result.stdout.split('\n')[1];
      const expected = await this.#start(program, join(untouched, place), steps).ended(REPEAT_DEADLINE_MS);
      assert.deepEqual({ what, ...result }, { what, ...expected });
      return Number(steps);
    });
    const steps = await Promise.all(counts);
    const namesIn = (top: string) => PLACES.map((place) => readdirSync(join(top, place)).filter(isUsers).sort());
    assert.deepEqual(namesIn(this.#stage.copy), namesIn(untouched));
    return steps.reduce((sum, each) => sum + each);
  }

  #start(...args: string[]): RunningProcess {
    return this.#stage.start([join(checkout(), 'test/peer/own-work/programs.sh'), ...args]);
  }
}
