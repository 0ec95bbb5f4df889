// A stamp shows an edit that keeps the length and the time of a hidden file (../work-folders/stamps.ts). Some files
// have none, for example after an interrupted switch or revert. These are hashed before anything deletes them.

import { join } from 'node:path';
import type { Place } from '../../../peer/disk/place.ts';
import type { PreviousVersion } from '../switch/journal.ts';
import type { UnstampedFile, WorkFolder } from '../switch/work-folder.ts';
import { EDITED_MARK, type HiddenFile } from '../work-folders/stamps.ts';
import { recordOf } from './hand-over.ts';
import { LiveFiles } from './live-files.ts';
import { LocalVersion } from './local-version.ts';
import { hasPublishedBytes, type ReadFile } from './piece-check.ts';
import { isCachePath } from './program-caches.ts';

/** Marks the hidden files without a stamp as the user's, unless they have the published bytes. */
export async function verifyUnstampedFiles(place: Place, work: WorkFolder): Promise<void> {
  const files = work.unstampedFiles();
  if (files.length === 0) return;
  const previous = await work.previous();
  const isPublished = previous ? checkOf(place, work, previous) : () => false;
  const isInPrevious = ({ version }: HiddenFile) =>
    version === undefined || work.versions.targetOf(version) === previous?.at;
  // No record describes any other version. That of a switch under way takes effect only at its end.
  const isOnlyCopy = ({ links }: UnstampedFile) => links === 1 && !work.hasJournal;
  const isEdited = (file: UnstampedFile) => (isInPrevious(file) ? !isPublished(file.path) : isOnlyCopy(file));
  const keyOf = ({ version, path }: HiddenFile) => `${version}/${path}`;
  const edited = new Set(files.filter(isEdited).map(keyOf));
  if (edited.size > 0) work.changeHiddenMarks((mark, _, file) => (edited.has(keyOf(file)) ? EDITED_MARK : mark));
}

function checkOf(place: Place, work: WorkFolder, previous: PreviousVersion): (path: string) => boolean {
  const version = new LocalVersion(place, recordOf(previous, work.bases));
  const read = readerOf(place, work, previous, version);
  const parts = version.indexes.map((index) => version.partPath(index));
  // Nobody works in parts and caches. `lacking` has the caches that a program had rewritten.
  const disposable = new Set([...parts, ...previous.lacking]);
  return (path) => {
    if (disposable.has(path)) return true;
    const index = version.indexOf(path);
    return index === undefined ? isCachePath(path) : hasPublishedBytes(version, index, read, () => false);
  };
}

/** A piece may reach into files that the next version has kept, and that a switch after it may have retired. */
function readerOf(place: Place, work: WorkFolder, previous: PreviousVersion, version: LocalVersion): ReadFile {
  const hidden = work.versions.numbers().find((number) => work.versions.targetOf(number) === previous.at);
  const retired = ['previous', 'retired'].flatMap((name) => work.disks.all.map((each) => join(each, name, 'files')));
  const folders = hidden === undefined ? [...retired, place.folder] : [work.versions.folderOf(hidden)];
  const trees = folders.map((folder) => new LiveFiles(folder));
  const moved = new Map(previous.moved);
  return (index, offset, into) => {
    const own = version.pathOf(index);
    for (const path of [moved.get(own) ?? own, version.partPath(index)]) {
      const tree = trees.find((each) => each.seen(path)?.kind === 'file');
      if (tree) return tree.read(path, undefined, offset, into);
    }
    return false;
  };
}
