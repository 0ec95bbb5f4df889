import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const LIBRARY_FOLDER = /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/;

/** An npm package, as its package.json describes it. */
export interface Library {
  readonly folder: string;
  readonly name: string;
  readonly version: string;
  /** An SPDX expression. */
  readonly license: string;
  readonly author: string | undefined;
}

/** Returns the libraries to which these modules belong. */
export function librariesOf(modules: readonly string[]): Library[] {
  const folders = new Set(modules.flatMap((path) => folderOf(path) ?? []));
  return [...folders].map(libraryIn);
}

/** Code that a library has built into its own files has no package.json, and counts as a part of that library. */
function folderOf(path: string): string | undefined {
  const folder = LIBRARY_FOLDER.exec(path)?.[0];
  return folder === undefined || existsSync(join(folder, 'package.json')) ? folder : folderOf(dirname(folder));
}

/** @throws Error if the package names no licence */
export function libraryIn(folder: string): Library {
  const { name, version, license, author } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  if (typeof license !== 'string') throw new Error(`${name} names no licence; find out whether we may distribute it`);
  return { folder, name, version, license, author: author?.name ?? author };
}
