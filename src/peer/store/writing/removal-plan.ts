// What removing an item with its files deletes, and what stays. Each part comes from the code that deletes it.

import { realpathSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { hiddenFilesOf } from '../../../sharing/update/switch/hidden-files.ts';
import { ReplacedFolders } from '../../../sharing/update/work-folders/replaced-folders.ts';
import { mainWorkFolder } from '../../../sharing/update/work-folders/work-disks.ts';
import { type FileOnDisk, filesBelow } from '../../disk/files-below.ts';
import { type Place, pathOfPlace } from '../../disk/place.ts';
import { orNothing } from '../../disk/system-errors.ts';
import { storedInfo } from '../content-info.ts';
import type { PeerDatabase } from '../database.ts';
import { storedVersion } from '../earlier-version.ts';
import { PlannedFiles } from '../planned-files.ts';
import type { PlannedRemoval, Removal } from '../storage-messages.ts';
import type { OpenContents } from './open-contents.ts';

/** @throws {FileError} */
export async function planRemoval(
  database: PeerDatabase,
  removal: Removal,
  contents: OpenContents,
): Promise<PlannedRemoval> {
  const { sha1 } = removal;
  const closed = sha1 === undefined || contents.find(sha1) ? undefined : storedVersion(database, sha1);
  if (!closed) return await planWithOpenContents(database, removal, contents);
  // The removal ends the repair, and then opens this content in the same way.
  const wanted = { sha1: closed.sha1, folder: closed.folder, metainfo: closed.metainfo };
  contents.open({ ...wanted, saveAs: removal.place.savedAs }, storedInfo(wanted));
  try {
    return await planWithOpenContents(database, removal, contents);
  } finally {
    contents.close(closed.sha1);
  }
}

async function planWithOpenContents(
  database: PeerDatabase,
  { place, sha1s, endsUpdate }: Removal,
  contents: OpenContents,
): Promise<PlannedRemoval> {
  const planned = new PlannedFiles();
  const real = orNothing(() => realpathSync(place.folder)) ?? place.folder;
  const there = database.savedAs(place.folder, place.savedAs);
  for (const sha1 of there.filter((each) => sha1s.includes(each))) {
    await contents.ending(sha1);
    const deletable = (await contents.find(sha1)?.deletable(sha1s)) ?? [];
    // The download folder may be a link.
    for (const [path, kind] of deletable) planned.addPath(kind, join(place.folder, relative(real, path)));
  }
  const edited = there.flatMap((sha1) => contents.find(sha1)?.editsInVersion() ?? []);
  const hidden = hiddenFilesOf(place, edited);
  const replaced = new ReplacedFolders(place, mainWorkFolder(place));
  // If the user has shared the last content of the place, its versions are the user's.
  const isOriginal = (sha1: string): boolean => database.sharedAs(sha1) === 'originals';
  const endsVersions = there.every((sha1) => sha1s.includes(sha1)) && !there.every(isOriginal);
  if (endsVersions) {
    planned.add('replaced', deletableIn(replaced, database));
    planned.add('version', hidden.versions);
    planned.add('work', hidden.records);
  }
  if (endsVersions || endsUpdate) planned.add('work', hidden.staged);
  const deleted = planned.all;
  // A shared folder may have millions of files, and all of them stay.
  const tops = deleted.length > 0 ? [pathOfPlace(place), ...replaced.paths, ...hidden.folders] : [];
  const present = new Set(tops.values().flatMap((top) => filesBelow(top).map(({ path }) => path)));
  return { deleted, kept: [...present].filter((path) => !planned.has(path)) };
}

/** Deletes the files of the kind `replaced`. @throws the system's error */
export function deleteReplaced(database: PeerDatabase, place: Place): void {
  const replaced = new ReplacedFolders(place, mainWorkFolder(place));
  replaced.delete(deletableIn(replaced, database));
}

function deletableIn(replaced: ReplacedFolders, database: PeerDatabase): FileOnDisk[] {
  return replaced.unchanged((path) => database.sharedBelow(dirname(path), basename(path)).length > 0);
}
