import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { partName } from '../base/part-names.ts';

/** Returns where a file is while it is unfinished. @param index its index in the torrent, which matters only for long names */
export function partPath(path: string, sha1: string, index = 0): string {
  return join(dirname(path), partName(basename(path), sha1.slice(0, 8), index));
}

/** Returns where a file is now, whether it is finished or not. */
export function currentPath(path: string, sha1: string): string {
  return existsSync(partPath(path, sha1)) ? partPath(path, sha1) : path;
}
