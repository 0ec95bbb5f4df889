import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { useBuiltProgram } from './harness/build-program.ts';
import { fillCompileCache } from './run-files.ts';
import { ROOT } from './tiers.ts';
import { programOf, RELEASES } from './upgrades/releases.ts';

/** Builds this checkout and the releases that these test files need, so that no test does it beside others. */
export async function preparePrograms(files: readonly string[]): Promise<void> {
  await useBuiltProgram();
  if (!files.some((file) => readFileSync(join(ROOT, file), 'utf8').includes("/releases.ts';"))) return;
  for (const program of await Promise.all(RELEASES.map(programOf))) {
    const dist = join(program, '../../dist');
    // Those without bundles have many modules, and a killed process saves none of their compiled code.
    if (globSync('program.js', { cwd: dist }).length === 0) fillCompileCache(globSync(join(dist, '**/*.js')));
  }
}
