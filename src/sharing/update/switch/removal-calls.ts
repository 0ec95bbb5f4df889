// What a thread of the pool does when a download is removed with its files. Each part of the plan comes from the code
// that deletes it.

import type { FileOnDisk } from '../../../peer/disk/files-below.ts';
import type { Place } from '../../../peer/disk/place.ts';
import type { FurtherFiles, RemovalEffects } from '../../../peer/store/messages/storage-messages.ts';
import { ReplacedFolders } from '../work-folders/replaced-folders.ts';
import { VersionFolders } from '../work-folders/version-folders.ts';
import { mainWorkFolder } from '../work-folders/work-disks.ts';
import { hiddenFilesOf } from './hidden-files.ts';

/**
 * - `replaced`: in a folder `NAME (replaced DATE)`.
 * - `version`: in the hidden previous version, or one of `--atomic`.
 * - `work`: a record or an unfinished file of an update.
 */
export type UpdateFileKind = 'replaced' | 'version' | 'work';

interface UpdateRemoval extends RemovalEffects {
  /** True if the update under way ends too. */
  readonly endsUpdate: boolean;
  /** Those of `replacedPaths` that have shared files. They stay whole. */
  readonly shared: readonly string[];
}

export const REMOVAL_CALLS = { replacedPaths, furtherFiles, deleteReplaced, disown };
export type RemovalCalls = typeof REMOVAL_CALLS;

function replacedPaths(place: Place): string[] {
  return replacedAt(place).paths;
}

/** Returns what updates have left for a place, and a removal deletes. */
function furtherFiles(place: Place, removal: UpdateRemoval): FurtherFiles<UpdateFileKind> {
  const { vacatesPlace, editsBehindLink, endsUpdate, shared } = removal;
  const hidden = hiddenFilesOf(place, editsBehindLink);
  const replaced = replacedAt(place);
  const groups = [];
  if (vacatesPlace) {
    const unchanged = replaced.unchanged((path) => shared.includes(path));
    groups.push(group('replaced', unchanged), group('version', hidden.versions), group('work', hidden.records));
  }
  if (vacatesPlace || endsUpdate) groups.push(group('work', hidden.staged));
  return { groups, folders: [...replaced.paths, ...hidden.folders] };
}

/** Deletes the files of the kind `replaced`. @throws the system's error */
function deleteReplaced(place: Place, shared: readonly string[]): void {
  const replaced = replacedAt(place);
  replaced.delete(replaced.unchanged((path) => shared.includes(path)));
}

/** See `VersionFolders.disown`. */
function disown(place: Place, edited: readonly string[]): void {
  new VersionFolders(place).disown(edited);
}

function replacedAt(place: Place): ReplacedFolders {
  return new ReplacedFolders(place, mainWorkFolder(place));
}

function group(kind: UpdateFileKind, files: readonly FileOnDisk[]) {
  return { kind, paths: files.map(({ path }) => path), areUnfinished: kind === 'work' };
}
