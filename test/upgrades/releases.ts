import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rename, rm, symlink } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);
const ROOT = join(import.meta.dirname, '../..');

export interface Release {
  readonly version: string;
  readonly commit: string;
  /** The highest feature level that it supports. */
  readonly level: number;
}

/** All releases, oldest first. After a release, add it here: the upgrade tests run against each one. */
export const RELEASES: readonly Release[] = [
  { version: '0.1.0', commit: '58084bb', level: 1 },
  { version: '0.2.0', commit: '1971003', level: 2 },
  { version: '0.3.0', commit: 'bcc293bf', level: 3 },
  { version: '0.4.0', commit: '7e812829', level: 4 },
  { version: '0.5.0', commit: '348eabf0', level: 4 },
];

export const LAST_RELEASE: Release = RELEASES.at(-1)!;

/** Returns the releases from `version` on. */
export function releasesFrom(version: string): readonly Release[] {
  return RELEASES.slice(RELEASES.findIndex((release) => release.version === version));
}

/**
 * Returns the path of a release's `bin/swarmkeeper`. Its files come from the git history and stay in `releases/`, because Node's
 * cache of compiled code works only for a path that it has seen before.
 * @throws Error if the history is missing (a shallow clone), or if this checkout lacks a dependency of that release
 */
export async function programOf(release: Release): Promise<string> {
  await requireLibraries(release);
  const folder = join(import.meta.dirname, 'releases', release.commit);
  if (!existsSync(folder)) await unpack(release.commit, folder);
  return join(folder, 'bin/swarmkeeper');
}

/** @throws Error unless this checkout has the dependencies of the release, in the same versions */
export async function requireLibraries({ version: release, commit }: Release): Promise<void> {
  const { stdout } = await run('git', ['show', `${commit}:package.json`], { cwd: ROOT });
  const { dependencies } = JSON.parse(stdout) as { dependencies: Record<string, string> };
  for (const [name, version] of Object.entries(dependencies)) {
    const installed = JSON.parse(await readFile(join(ROOT, 'node_modules', name, 'package.json'), 'utf8'));
    if (installed.version !== version) {
      throw new Error(`${release} needs ${name} ${version}, not ${installed.version}: install its own here`);
    }
  }
}

/** Several test files may do this at the same time. The folder appears whole or not at all. */
async function unpack(commit: string, folder: string): Promise<void> {
  await mkdir(dirname(folder), { recursive: true });
  const part = await mkdtemp(`${folder}-`);
  try {
    const archive = join(part, 'release.tar');
    const paths = ['bin', 'src', 'package.json', ':!*.test.ts'];
    await run('git', ['archive', '--output', archive, commit, ...paths], { cwd: ROOT });
    await run('tar', ['-xf', archive, '-C', part]);
    await rm(archive);
    await symlink(relative(folder, join(ROOT, 'node_modules')), join(part, 'node_modules'));
    await rename(part, folder);
  } catch (error) {
    await rm(part, { recursive: true, force: true });
    if (!existsSync(folder)) throw error;
  }
}
