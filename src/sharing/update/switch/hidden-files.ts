// Inspects what updates keep for a place besides its live folder. It changes nothing and takes no lock.

import { join, relative, sep } from 'node:path';
import { type FileOnDisk, filesBelow } from '../../../peer/disk/files-below.ts';
import { hiddenName, type Place, pathOfPlace, workFoldersOf } from '../../../peer/disk/place.ts';
import { lstat } from '../../../peer/disk/real-tree.ts';
import { isPeersEntry, knownEntries, type Marks } from '../work-folders/hidden-tree.ts';
import { asBytes } from '../work-folders/raw-names.ts';
import { EDITED_MARK } from '../work-folders/stamps.ts';
import { VersionFolders } from '../work-folders/version-folders.ts';
import { WorkDisks } from '../work-folders/work-disks.ts';
import { phaseOf, previousMarks } from './work-folder.ts';

export interface HiddenFiles {
  /** Of an unfinished update. `WorkFolder.dropStaged` deletes them. */
  readonly staged: FileOnDisk[];
  /** `WorkFolder.dropVersions` deletes these two. The first has the previous version, and all those of `--atomic`. */
  readonly versions: FileOnDisk[];
  readonly records: FileOnDisk[];
  /** All folders that have any of these, or files of the user. */
  readonly folders: string[];
}

/** @param edited see `VersionFolders.disown` */
export function hiddenFilesOf(place: Place, edited: readonly string[]): HiddenFiles {
  const { beside, inside } = workFoldersOf(place);
  const disks = lstat(beside) || lstat(inside) ? new WorkDisks(place) : undefined;
  const main = disks?.main ?? beside;
  const atomic = join(place.folder, hiddenName(place, 'versions'));
  const found: HiddenFiles = {
    staged: [],
    versions: [],
    records: [],
    folders: [atomic],
  };
  // Nothing is deleted before an interrupted switch is finished.
  if (phaseOf(main)) return found;
  const marks = previousMarks(main);
  for (const work of disks?.all ?? []) {
    const previous = join(work, 'previous', 'files');
    found.folders.push(previous);
    for (const file of peersFiles(previous, marks)) found.versions.push(file);
    for (const file of filesBelow(work)) {
      if (file.path.startsWith(join(work, 'staged', sep))) found.staged.push(file);
      else if (!file.path.startsWith(previous + sep)) found.records.push(file);
    }
  }
  const versions = new VersionFolders(place);
  if (versions.shown !== undefined) found.records.push(...filesBelow(pathOfPlace(place)));
  for (const number of versions.numbers()) {
    const disowned = number === versions.shown ? edited.map((path) => [path, EDITED_MARK] as const) : [];
    const known = [...(versions.marksOf(number) ?? []), ...disowned];
    for (const file of peersFiles(versions.folderOf(number), known)) found.versions.push(file);
    found.records.push(...filesBelow(versions.marksFile(number)));
  }
  return found;
}

/** Yields the files that `dissolveTree` deletes. */
function peersFiles(top: string, marks: Marks): IteratorObject<FileOnDisk> {
  const known = knownEntries(marks);
  return filesBelow(top).filter(({ path, stats }) => {
    const inside = asBytes(`/${relative(top, path).replaceAll(sep, '/')}`);
    return isPeersEntry(known, inside, path, stats);
  });
}
