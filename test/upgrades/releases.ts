import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { chmod, cp, mkdir, mkdtempDisposable, readFile, rename, rm, symlink } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { promisify } from 'node:util';
import { inSoak } from '../../src/runtime/testing/variants.ts';

const run = promisify(execFile);
const ROOT = join(import.meta.dirname, '../..');

export interface Release {
  readonly version: string;
  readonly commit: string;
  /** The highest feature level that it supports. */
  readonly level: number;
}

/** All releases, oldest first. After a release, add it here. */
export const RELEASES: readonly Release[] = [
  { version: '0.1.0', commit: '58084bb', level: 1 },
  { version: '0.2.0', commit: '1971003', level: 2 },
  { version: '0.3.0', commit: 'bcc293bf', level: 3 },
  { version: '0.4.0', commit: '7e812829', level: 4 },
  { version: '0.5.0', commit: '348eabf0', level: 4 },
  { version: '0.6.0', commit: 'e08745cc', level: 4 },
  { version: '0.7.0', commit: '08551a80', level: 4 },
];

export const LAST_RELEASE: Release = RELEASES.at(-1)!;

/** @throws Error if there is no such release */
export function releaseOf(version: string): Release {
  const release = RELEASES.find((each) => each.version === version);
  if (!release) throw new Error(`there is no release ${version}`);
  return release;
}

/** Returns the releases that a test loops over: this one and the newest, and in the soak also those in between. */
export function releasesFrom(version: string): readonly Release[] {
  const [oldest, ...later] = RELEASES.slice(RELEASES.indexOf(releaseOf(version)));
  return [oldest, ...inSoak(...later.slice(0, -1)), ...later.slice(-1)];
}

/**
 * Returns a folder with all files of a release, from the git history. Its libraries are those of this checkout.
 * @throws Error if the history is missing (a shallow clone), or if this checkout lacks a dependency of that release
 */
export function sourceOf(release: Release): Promise<string> {
  return folderFor(`${release.commit}-source`, async (folder) => {
    await requireLibraries(release);
    const archive = join(folder, 'release.tar');
    await run('git', ['archive', '--output', archive, release.commit], { cwd: ROOT });
    await run('tar', ['-xf', archive, '-C', folder]);
    await rm(archive);
  });
}

/** Returns the path of `bin/swarmkeeper` in a release that is built as its package was. @throws as `sourceOf` */
export async function programOf(release: Release): Promise<string> {
  const installed = await folderFor(`${release.commit}-package`, async (folder) => {
    await using building = await mkdtempDisposable(`${folder}-build-`);
    await cp(await sourceOf(release), building.path, { recursive: true, verbatimSymlinks: true });
    const script = existsSync(join(building.path, 'build.ts')) ? 'build.ts' : 'packaging/build.ts';
    await run(process.execPath, [script], { cwd: building.path });
    for (const part of ['bin', 'dist', 'package.json']) await rename(join(building.path, part), join(folder, part));
  });
  return join(installed, 'bin/swarmkeeper');
}

/** @throws Error unless this checkout has the dependencies of the release, in the same versions */
async function requireLibraries({ version: release, commit }: Release): Promise<void> {
  const { stdout } = await run('git', ['show', `${commit}:package.json`], { cwd: ROOT });
  const { dependencies } = JSON.parse(stdout) as { dependencies: Record<string, string> };
  for (const [name, version] of Object.entries(dependencies)) {
    const installed = JSON.parse(await readFile(join(ROOT, 'node_modules', name, 'package.json'), 'utf8'));
    if (installed.version !== version) {
      throw new Error(`${release} needs ${name} ${version}, not ${installed.version}: install its own here`);
    }
  }
}

/**
 * Returns a folder in `releases/`, and fills it the first time. It stays, because Node's cache of compiled code works
 * only for a path that it has seen before. Several processes may call this at the same time.
 */
async function folderFor(name: string, fill: (folder: string) => Promise<void>): Promise<string> {
  const folder = join(import.meta.dirname, 'releases', name);
  if (existsSync(folder)) return folder;
  await mkdir(dirname(folder), { recursive: true });
  await using part = await mkdtempDisposable(`${folder}-`);
  try {
    await fill(part.path);
    await symlink(relative(folder, join(ROOT, 'node_modules')), join(part.path, 'node_modules'));
    await chmod(part.path, 0o755);
    await rename(part.path, folder);
  } catch (error) {
    if (!existsSync(folder)) throw error;
  }
  return folder;
}
