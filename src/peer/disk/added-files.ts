// Finds the files that the user has put into a downloaded folder. It follows no link.

import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf } from '../../runtime/coded-error.ts';
import { compareNames } from '../../runtime/text/name-order.ts';
import { isDeletedName } from './deleted-names.ts';
import type { Place } from './place.ts';
import { isOwnName } from './tree/own-names.ts';

/** A page repeats the search every few seconds. */
const MAX_FOLDERS = 200;
const MAX_FILES = 200;

export interface AddedFiles {
  /** The nearest to the top first. Paths begin with the name of the place, and have slashes. */
  readonly files: { readonly path: string; readonly size: number }[];
  /** False if a limit or an unreadable folder may hide some. */
  readonly isComplete: boolean;
}

/** @param known the paths of the files that belong there */
export async function findAddedFiles(
  { folder, savedAs }: Place,
  known: Pick<ReadonlySet<string>, 'has'>,
): Promise<AddedFiles> {
  const files: AddedFiles['files'] = [];
  let isComplete = true;
  // The user is at work in the folder, so anything may vanish.
  const failed = (error: unknown): undefined => {
    isComplete &&= codeOf(error) === 'ENOENT';
  };
  const top = await lstat(join(folder, savedAs)).catch(failed);
  const folders = top?.isDirectory() ? [savedAs] : [];
  for (const [index, inside] of folders.entries()) {
    if (index >= MAX_FOLDERS) return { files, isComplete: false };
    const children = (await readdir(join(folder, inside), { withFileTypes: true }).catch(failed)) ?? [];
    const visible = children.filter(({ name }) => !isOwnName(name) && !isDeletedName(name));
    const added = visible.filter(({ name }) => !known.has(`${inside}/${name}`));
    for (const child of added.sort((a, b) => compareNames(a.name, b.name))) {
      const path = `${inside}/${child.name}`;
      if (child.isDirectory()) folders.push(path);
      if (!child.isFile()) continue;
      if (files.length >= MAX_FILES) return { files, isComplete: false };
      const stats = await lstat(join(folder, path)).catch(failed);
      if (stats) files.push({ path, size: stats.size });
    }
  }
  return { files, isComplete };
}
