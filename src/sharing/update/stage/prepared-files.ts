// The first version of a path may find files there, for example from a disk image. It completes them only if none
// differs, because nothing shows that the sender has any right to them. The sender reads these errors, so they name only
// paths inside the content.

import { FileError } from '../../../peer/disk/file-layer.ts';
import type { Change } from '../switch/change.ts';
import type { LiveFiles } from './live-files.ts';
import type { LiveVersion } from './live-version.ts';
import type { LocalVersion } from './local-version.ts';
import { spansOf } from './piece-check.ts';
import type { StagedFiles } from './staged-files.ts';

/**
 * Finds the differences that show before anything is fetched. Call it after the hashing.
 * @throws {FileError} FILE_EXISTS, FOLDER_EXISTS
 */
export function requireCopies(old: LiveVersion, next: LocalVersion, live: LiveFiles, staged: StagedFiles): void {
  const { files, pieceCount } = next.info;
  const allowsHidden = old.folderOwner !== 'user';
  for (const index of next.indexes) {
    const path = next.pathOf(index);
    const seen = live.seen(path);
    if (seen && (seen.kind !== 'file' || seen.bytes !== files.lengthOf(index))) throw differs(path);
    if (!seen && !allowsHidden && path.includes('/.')) throw hidden(path);
  }
  for (let piece = 0; piece < pieceCount; piece++) {
    if (staged.have.has(piece)) continue;
    const spans = spansOf(next.info, piece).filter(({ file }) => files.isStored(file));
    // In a piece of several files, only the fetched bytes show which one differs.
    if (spans.length !== 1) continue;
    const [{ file }] = spans;
    const path = next.pathOf(file);
    if (staged.borrowed(file) && staged.originOf(file) === path && !staged.check(piece)) throw differs(path);
  }
}

/** Refuses a switch that would rename anything of the user. @throws {FileError} FILE_EXISTS */
export function requireOnlyAdditions({ arriving, leaving, newFolders }: Change, live: LiveFiles): void {
  const unverified = [...arriving, ...leaving].filter(({ mark }) => mark === undefined).map(({ path }) => path);
  const taken = [...newFolders, ...unverified].find((path) => live.seen(path));
  if (taken !== undefined) throw differs(taken);
}

function differs(path: string): FileError {
  return new FileError('FILE_EXISTS', path, `${path} differs`);
}

/** Hidden files can change what programs do in a folder. */
function hidden(path: string): FileError {
  return new FileError('FOLDER_EXISTS', path, `the hidden file ${path} is not added to those`);
}
