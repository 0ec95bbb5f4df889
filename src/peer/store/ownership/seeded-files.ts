// Several torrents may seed one file: two of the same name, or a season and one of its episodes. Removal leaves such a
// file to those that stay.

import { realpathSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import type { FilePath } from '../../disk/file-layer.ts';
import { orNothing } from '../../disk/system-errors.ts';
import { storedInfo } from '../base/content-info.ts';
import type { PeerDatabase } from '../database/database.ts';
import { storedVersion } from '../database/earlier-version.ts';

/**
 * Returns the test of whether another download has a file of a content, with the same length. Returns undefined if no
 * other download is near.
 * @param leaving the sha1s that are removed with it
 */
export function seededByOthers(
  database: PeerDatabase,
  sha1: string,
  leaving: readonly string[],
): ((path: FilePath, length: number) => boolean) | undefined {
  const own = database.renamed(sha1)?.folder;
  const name = database.saved(sha1)?.name;
  if (own === undefined || name === undefined) return undefined;
  const folder = realFolder(own);
  const others = database
    .downloadsNear(own, name)
    .filter((other) => other.sha1 !== sha1 && !leaving.includes(other.sha1))
    .map((other) => ({ ...other, folder: realFolder(other.folder) }))
    .filter((other) => overlap(join(folder, name), join(other.folder, other.name)))
    .map((other) => ({ ...other, files: storedInfo(storedVersion(database, other.sha1)!).files }));
  if (others.length === 0) return undefined;
  return (path, length) =>
    others.some(({ folder: theirs, files }) => {
      const index = files.indexOf(relative(theirs, join(folder, ...path)).replaceAll(sep, '/'));
      return index !== undefined && files.lengthOf(index) === length;
    });
}

function realFolder(folder: string): string {
  return orNothing(() => realpathSync(folder)) ?? folder;
}

function overlap(one: string, other: string): boolean {
  return (one + sep).startsWith(other + sep) || (other + sep).startsWith(one + sep);
}
