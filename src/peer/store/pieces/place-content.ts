import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { RenamedPaths } from '../../disk/disk-names.ts';
import { outsideWorkFolders, storableName, storablePaths } from '../../disk/disk-names.ts';
import { unlikeWorkFolder } from '../../disk/tree/own-names.ts';
import { notLikePart } from '../base/part-names.ts';
import type { PeerDatabase } from '../database/database.ts';
import { formerPaths } from '../database/migrations/former-paths.ts';
import { chooseName, type NameOptions, visibleName } from '../database/saved-name.ts';

/** Where the files of a download are, within its download folder. */
export interface Placed {
  /** The name of its file or folder. */
  readonly name: string;
  /** That name without the number that tells it from other contents. */
  readonly firstChoice: string;
  readonly renamed: RenamedPaths;
}

export function placedAs(name: string, renamed: RenamedPaths): Placed {
  return { name, firstChoice: name, renamed };
}

/** Returns the names that a content had in the last run; undefined if they are not recorded. */
export function placedAsBefore(database: PeerDatabase, sha1: string): Placed | undefined {
  const [saved, renamed] = [database.saved(sha1), database.renamed(sha1)?.paths];
  return saved && renamed && placedAs(saved.name, renamed);
}

/** Chooses the names of a download, which no other content has and its disk can store. @throws {FileError} as `chooseName` */
export function placeDownload(options: NameOptions): Placed {
  const { info, sha1, folder, database } = options;
  const usable = (name: string) => notLikePart(storableName(folder, name));
  const former = options.former && usable(options.former);
  const wanted = options.wanted && unlikeWorkFolder(usable(options.wanted));
  const firstChoice = wanted ?? unlikeWorkFolder(usable(visibleName(info.name)));
  const name = chooseName({
    ...options,
    info: { ...info, name: firstChoice },
    // Under a name that the disk cannot store, nothing was ever written.
    former: former === options.former ? former : undefined,
    wanted,
  });
  const before = database.renamed(sha1);
  const [isThere, hasMoved] = [existsSync(join(folder, name)), before?.folder !== folder];
  const place = { info, folder, savedAs: name, isResumed: name === options.former && before !== undefined };
  if (
    before?.paths &&
    isThere &&
    !hasMoved &&
    outsideWorkFolders({ ...place, former: before.paths }) === before.paths
  ) {
    return { name, firstChoice, renamed: before.paths };
  }
  // A drive that is not mounted has no files either, so only another folder begins anew.
  const isNew = before === undefined || (hasMoved && !isThere);
  const known: RenamedPaths = isNew ? new Map() : (before.paths ?? formerPaths(info));
  return { name, firstChoice, renamed: storablePaths({ ...place, former: known }) };
}
