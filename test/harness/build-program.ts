import { execFile } from 'node:child_process';
import { globSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ROOT } from '../tiers.ts';

const INPUTS = ['src/**/*.ts', 'packaging/build.ts', 'packaging/bundle/*.ts', 'package-lock.json'];
/** The build writes this file last. */
const LAST_OUTPUT = 'dist/LICENSES.txt';

/** Makes bin/swarmkeeper run the bundles, as the packages do, in all processes that this one starts. */
export async function useBuiltProgram(): Promise<void> {
  await buildProgram();
  process.env.SWARMKEEPER_BUILT_CHECKOUT = ROOT;
}

/** `npm run test:system` builds dist/ before its tests share it. A test that is run by hand may find an old one. */
export async function buildProgram(): Promise<void> {
  // Other tests are running the bundles.
  if (process.env.SWARMKEEPER_BUILT_CHECKOUT === ROOT) return;
  const changedMs = (path: string) => statSync(join(ROOT, path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const builtMs = changedMs(LAST_OUTPUT);
  if (globSync(INPUTS, { cwd: ROOT }).every((path) => changedMs(path) < builtMs)) return;
  await promisify(execFile)(process.execPath, ['packaging/build.ts'], { cwd: ROOT });
}
