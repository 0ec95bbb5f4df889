import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { chmod, cp, mkdir, mkdtempDisposable, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { promisify } from 'node:util';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { forNpm } from '../package/build-package.ts';

const run = promisify(execFile);
const ROOT = join(import.meta.dirname, '../..');

export interface Release {
  readonly version: string;
  readonly commit: string;
  /** The highest feature level that it supports. */
  readonly level: number;
  /** The version of its `peer.db`. */
  readonly peerFormat: number;
  /** The commit whose lock file has its libraries: its own, or a later one with the same versions. */
  readonly libraries: string;
}

/** All releases, oldest first. After a release, add it here. */
export const RELEASES: readonly Release[] = [
  { version: '0.1.0', commit: '58084bb', level: 1, peerFormat: 1, libraries: '08551a80' },
  { version: '0.2.0', commit: '1971003', level: 2, peerFormat: 3, libraries: '08551a80' },
  { version: '0.3.0', commit: 'bcc293bf', level: 3, peerFormat: 8, libraries: '08551a80' },
  { version: '0.4.0', commit: '7e812829', level: 4, peerFormat: 11, libraries: '08551a80' },
  { version: '0.5.0', commit: '348eabf0', level: 4, peerFormat: 12, libraries: '08551a80' },
  { version: '0.6.0', commit: 'e08745cc', level: 4, peerFormat: 13, libraries: '08551a80' },
  { version: '0.7.0', commit: '08551a80', level: 4, peerFormat: 13, libraries: '08551a80' },
  { version: '0.8.0', commit: '357f459d', level: 5, peerFormat: 13, libraries: '357f459d' },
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

/** Like `releasesFrom`, with the first release of each later format of `peer.db` too. */
export function peerFormatsFrom(version: string): readonly Release[] {
  const usual = releasesFrom(version);
  const first = RELEASES.indexOf(usual[0]);
  return RELEASES.filter(
    (release, at) => usual.includes(release) || (at > first && release.peerFormat !== RELEASES[at - 1].peerFormat),
  );
}

/**
 * Returns a folder with all files of a release, from the git history, and with its own libraries.
 * @throws Error if the history is missing (a shallow clone)
 */
export function sourceOf(release: Release): Promise<string> {
  return releaseFolder(release, 'src', async (folder) => {
    const archive = join(folder, 'release.tar');
    await run('git', ['archive', '--output', archive, release.commit], { cwd: ROOT });
    await run('tar', ['-xf', archive, '-C', folder]);
    await rm(archive);
  });
}

/** Returns the path of `bin/swarmkeeper` in a release that is built as its package was. @throws as `sourceOf` */
export async function programOf(release: Release): Promise<string> {
  const built = await releaseFolder(release, 'built', async (folder) => {
    await using building = await mkdtempDisposable(`${folder}-build-`);
    await cp(await sourceOf(release), building.path, { recursive: true, verbatimSymlinks: true });
    const script = existsSync(join(building.path, 'build.ts')) ? 'build.ts' : 'packaging/build.ts';
    await run(process.execPath, [script], { cwd: building.path });
    for (const part of ['bin', 'dist', 'package.json']) await rename(join(building.path, part), join(folder, part));
  });
  return join(built, 'bin/swarmkeeper');
}

/** Returns a `node_modules` with the libraries and the Node of a release. The first call needs the package registry. */
function librariesOf({ libraries: commit }: Release): Promise<string> {
  if (!installed.has(commit)) installed.set(commit, installLibraries(commit));
  return installed.get(commit)!;
}

/** By commit. Several releases ask at the same time. */
const installed = new Map<string, Promise<string>>();

async function installLibraries(commit: string): Promise<string> {
  const fileOf = async (name: string) => (await run('git', ['show', `${commit}:${name}`], { cwd: ROOT })).stdout;
  const folder = await folderFor(`${commit}-libraries`, async (folder) => {
    // The release's own scripts would build it.
    const manifest = { ...JSON.parse(await fileOf('package.json')), scripts: {} };
    await writeFile(join(folder, 'package.json'), JSON.stringify(manifest));
    await writeFile(join(folder, 'package-lock.json'), await fileOf('package-lock.json'));
    const env = { ...forNpm(process.env), UV_THREADPOOL_SIZE: '1' };
    await run('npm', ['ci', '--include=dev', '--ignore-scripts=false', '--prefix', '.'], { cwd: folder, env });
  });
  return join(folder, 'node_modules');
}

/** Like `folderFor`, and links the release's libraries into the folder. */
async function releaseFolder(release: Release, kind: string, fill: (folder: string) => Promise<void>): Promise<string> {
  const libraries = await librariesOf(release);
  return await folderFor(`${release.commit}-${kind}`, async (folder) => {
    await fill(folder);
    await symlink(relative(folder, libraries), join(folder, 'node_modules'));
  });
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
    await chmod(part.path, 0o755);
    await rename(part.path, folder);
  } catch (error) {
    if (!existsSync(folder)) throw error;
  }
  return folder;
}
