import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './root.ts';

interface LockedPackage {
  readonly version: string;
  readonly integrity: string;
  readonly dev?: true;
}

interface Packed {
  readonly filename: string;
  readonly files: readonly { readonly path: string }[];
}

const CACHE = join(ROOT, 'node_modules/.cache/packages');
const LOCKED: Readonly<Record<string, LockedPackage>> = JSON.parse(
  readFileSync(join(ROOT, 'package-lock.json'), 'utf8'),
).packages;

/** Returns the folders of the installed packages that the program needs at run time, such as `node_modules/zod`. */
export function installedForRunning(): string[] {
  return Object.entries(LOCKED)
    .filter(([path, { dev }]) => path !== '' && !dev && existsSync(join(ROOT, path)))
    .map(([path]) => path);
}

/**
 * Returns a folder with the files of an npm package. npm installs packages with native code only for its own platform; others are
 * downloaded.
 * @param version by default the one in package-lock.json
 */
export function packageFolder(name: string, version = LOCKED[`node_modules/${name}`].version): string {
  const installed = join(ROOT, 'node_modules', name);
  if (existsSync(installed)) return installed;
  const folder = join(CACHE, `${name.replace('/', '+')}-${version}`);
  if (existsSync(folder)) return folder;
  mkdirSync(CACHE, { recursive: true });
  const { filename } = packedOf(
    execFileSync('npm', ['pack', `${name}@${version}`, '--json', '--pack-destination', CACHE], { encoding: 'utf8' }),
  );
  const archive = join(CACHE, filename);
  const locked = LOCKED[`node_modules/${name}`];
  if (locked !== undefined && locked.integrity !== integrityOf(archive)) {
    throw new Error(`${archive} differs from the package in package-lock.json`);
  }
  const unpacking = `${folder}.part`;
  rmSync(unpacking, { recursive: true, force: true });
  mkdirSync(unpacking);
  execFileSync('tar', ['-xzf', archive, '-C', unpacking, '--strip-components=1']);
  rmSync(archive);
  renameSync(unpacking, folder);
  return folder;
}

/** Returns the newest version of a package within a range. @throws if the registry has none */
export function newestVersion(name: string, range: string): string {
  const args = ['view', `${name}@${range}`, 'version', '--json'];
  const versions: string[] = [JSON.parse(execFileSync('npm', args, { encoding: 'utf8' }))].flat();
  return versions.sort((a, b) => a.localeCompare(b, 'en', { numeric: true })).at(-1)!;
}

/** Reads the output of `npm pack --json` for one package. npm 12 prints an object, and its earlier versions print an array. */
export function packedOf(output: string): Packed {
  return Object.values<Packed>(JSON.parse(output))[0];
}

function integrityOf(file: string): string {
  return `sha512-${createHash('sha512').update(readFileSync(file)).digest('base64')}`;
}
