import { globSync } from 'node:fs';
import { join } from 'node:path';

/**
 * - `quick` needs no root and no other program.
 * - `system` runs whole programs, other people's programs and network namespaces. It also has the costly unit tests.
 * - `timing` has real time as its subject, so its files must have the machine to themselves.
 * - `soak` needs programs or devices that are too expensive for every run, such as Wine.
 */
export type Tier = 'quick' | 'system' | 'timing' | 'soak';

export const ROOT = join(import.meta.dirname, '..');

/** The name and the place of a test file choose its tier, so no file can be in none. @param path relative to the root */
export function tierOf(path: string): Tier {
  if (path.endsWith('.soak.test.ts')) return 'soak';
  if (path.endsWith('.timing.test.ts')) return 'timing';
  if (path.endsWith('.system.test.ts')) return 'system';
  return /^test\/(?!smoke\/|harness\/)/.test(path) ? 'system' : 'quick';
}

/** Returns whether a file is written like a quick one, and is in the system tier only because of its cost. */
export function isCostlyUnitTest(path: string): boolean {
  return /\.(?:unit|sim)\.system\.test\.ts$/.test(path);
}

/** Returns the test files of a tier, relative to the root. */
export function testFiles(tier: Tier, root = ROOT): string[] {
  const all = globSync('**/*.test.ts', {
    cwd: root,
    exclude: ['**/node_modules', 'dist', 'packages', 'test/upgrades/releases'],
  });
  return all.filter((path) => tierOf(path) === tier).sort();
}
