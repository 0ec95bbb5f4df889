import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { preloadedLibrary } from '../harness/preloaded-library.ts';

/** The wall clock of a single process. A test can change it at any time. */
export interface SteppedClock {
  /** Environment variables for that process. */
  readonly env: NodeJS.ProcessEnv;
  /** Sets the difference to the real time. */
  step(seconds: number): void;
}

/** For a test's `skip`: the reason why this machine cannot change the clock of a single process, or false if it can. */
export function noSteppedClock(): string | false {
  if (process.platform === 'linux' && spawnSync('cc', ['--version']).status === 0) return false;
  const reason = 'needs Linux and a C compiler; apt-get install gcc libc6-dev';
  if (process.env.CI === 'true') throw new Error(reason);
  return reason;
}

export async function steppedClock(t: TestContext): Promise<SteppedClock> {
  const folder = await mkdtemp(join(tmpdir(), 'swarmkeeper-clock-'));
  t.after(() => rm(folder, { recursive: true, force: true }));
  const library = preloadedLibrary(join(import.meta.dirname, 'stepped-clock.c'), folder);
  const file = join(folder, 'seconds');
  const step = (seconds: number) => {
    // Overwrite the file in place, because the process has mapped it.
    writeFileSync(file, new BigInt64Array([BigInt(seconds)]), { flag: 'r+' });
  };
  writeFileSync(file, new Uint8Array(8));
  return { env: { LD_PRELOAD: library, STEPPED_CLOCK: file }, step };
}
