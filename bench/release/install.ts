/** Lays out a version as npm installs it. Node and the libraries come from this checkout, so that only our code differs. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { buildProgram } from '../../test/harness/build-program.ts';
import { ROOT } from '../../test/tiers.ts';
import { type Release, requireLibraries } from '../../test/upgrades/releases.ts';

/** Returns the path of the launcher. */
export async function installCheckout(folder: string): Promise<string> {
  await buildProgram();
  for (const part of ['bin', 'dist', 'package.json']) cpSync(join(ROOT, part), join(folder, part), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  return join(folder, 'bin/swarmkeeper');
}

/** Builds a release from the git history, and returns the path of its launcher. */
export async function installRelease(release: Release, folder: string): Promise<string> {
  await requireLibraries(release);
  mkdirSync(folder);
  const archive = join(folder, 'release.tar');
  execFileSync('git', ['archive', '--output', archive, release.commit], { cwd: ROOT });
  execFileSync('tar', ['-xf', archive, '-C', folder]);
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  execFileSync(process.execPath, ['--run', 'build:program'], { cwd: folder });
  // The launcher would prefer the source.
  rmSync(join(folder, 'src'), { recursive: true });
  return join(folder, 'bin/swarmkeeper');
}
