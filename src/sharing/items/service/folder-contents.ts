// What the pages are told about a folder.

import type { Dirent } from 'node:fs';
import { opendir, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { MAX_ENTRIES } from '../../base/limits.ts';

/** Returns the first MAX_ENTRIES names that are wanted and not hidden. @throws the system's error */
export async function visibleEntries(folder: string, isWanted: (entry: Dirent) => boolean) {
  const found: string[] = [];
  for await (const each of await opendir(folder)) {
    if (each.name.startsWith('.') || !isWanted(each)) continue;
    if (found.length === MAX_ENTRIES) return { found, isComplete: false };
    found.push(each.name);
  }
  return { found, isComplete: true };
}

/** Returns the bytes that this user can still write to the disk of a folder, which need not exist yet; null if not known. */
export async function freeBytes(folder: string): Promise<number | null> {
  try {
    const { bavail, bsize } = await statfs(folder);
    return bavail * bsize;
  } catch (error) {
    const parent = dirname(folder);
    return (error as NodeJS.ErrnoException).code === 'ENOENT' && parent !== folder ? await freeBytes(parent) : null;
  }
}
