import { fileSpans, isEmptyFile, piecesOf } from '../../../bittorrent/content-layout.ts';
import type { Bitfield } from '../../base/bitfield.ts';
import { readContent, readerOf } from '../base/content-reader.ts';
import { unlessFileError } from '../base/unless-file-error.ts';
import type { FileConditions, UserModified, UserModifiedFile } from '../messages/storage-messages.ts';
import type { StoreParts } from './piece-writer.ts';

// A finished download belongs to the user. What the user moves, deletes or edits is neither offered nor wanted.

/**
 * Finds what the user has moved, deleted or edited, once no piece is unverified.
 * @returns undefined if the download is unfinished, or lacks pieces for another reason
 * @throws {FileError}
 */
export function findUserModified(store: StoreParts, wanted: Bitfield): UserModified | undefined {
  const { info, rows, verified, edits } = store;
  if (!verified.isFinished) return undefined;
  const isLost = (piece: number) => wanted.has(piece) && !rows.have.has(piece);
  const files: UserModifiedFile[] = [];
  for (const index of verified.edited) {
    const pieces = piecesOf(info, index);
    if (pieces.some(isLost))
      files.push({ index, isMissing: !verified.stateOf(index), isNew: !verified.wasTaken(index) });
    else if (pieces.every((piece) => rows.have.has(piece))) edits.judged(index);
  }
  const all = files.concat(userModifiedEmptyFiles(store, files.length > 0));
  const pieces = [...wanted].filter(isLost);
  return all.length > 0 || pieces.length === 0 ? { files: all, pieces } : undefined;
}

/**
 * Reads bytes of a finished download whose piece may be lost with a user-modified file. No hash can vouch for them, so
 * their files must be in the states in which they were verified, both before and after the read.
 * @returns false if one is not; `into` must not be sent then
 */
export function readUntouched(store: StoreParts, offset: number, into: Uint8Array): boolean {
  const { info, files, names, verified } = store;
  const spans = fileSpans(info.files, offset, offset + into.length);
  const areUntouched = () => spans.every(({ file }) => !info.files.isStored(file) || isUntouched(store, file));
  // A path may lead to another file than the open one.
  files.close();
  const isRead = unlessFileError(() => {
    if (!verified.isFinished || !areUntouched()) return false;
    readContent(info.files, readerOf(files, names), offset, into);
    return areUntouched();
  });
  files.close();
  return isRead ?? false;
}

/**
 * Compares files of a finished download or of a share with the states in which they were verified. It reads and changes
 * nothing, so a file with new times counts as edited until it is hashed. Unwanted and damaged files are left out.
 */
export function fileConditions(store: StoreParts, indexes: readonly number[], isShared: boolean): FileConditions {
  const { info, files, names, verified, isWanted } = store;
  const conditions: FileConditions = new Map();
  if (!verified.isFinished && !isShared) return conditions;
  const hasAllPieces = lossCheck(store);
  for (const index of indexes) {
    const isEmpty = info.files.lengthOf(index) === 0;
    const wasThere = isEmpty || verified.isEdited(index) || (verified.stateOf(index) && !names.isPart(index));
    if (!isWanted(index) || !wasThere) continue;
    const bytes = unlessFileError(() => files.stat(info.files.pathOf(index)))?.bytes;
    const isSame = isEmpty ? bytes === 0 : unlessFileError(() => isUntouched(store, index));
    if (bytes === undefined) conditions.set(index, { state: 'missing', bytes: 0 });
    else if (!isSame) conditions.set(index, { state: 'edited', bytes });
    else if (hasAllPieces(index)) conditions.set(index, { state: 'untouched', bytes });
  }
  return conditions;
}

/** Returns a test of whether a file has all its pieces, except for those that it shares with an edited file. */
function lossCheck({ info, rows, verified }: StoreParts): (index: number) => boolean {
  const ofEdits = new Set(verified.edited.flatMap((index) => piecesOf(info, index)));
  return (index) => piecesOf(info, index).every((piece) => rows.have.has(piece) || ofEdits.has(piece));
}

function isUntouched({ info, names, verified, isWanted }: StoreParts, index: number): boolean {
  const isFinished = isWanted(index) && !names.isPart(index);
  const isWhole = verified.stateOf(index)?.bytes === info.files.lengthOf(index);
  return isFinished && isWhole && !verified.isEdited(index) && !verified.wasChanged(index);
}

/**
 * They have neither pieces nor states. One without a record may not have been created yet, unless other files are
 * modified too.
 */
function userModifiedEmptyFiles(
  { info, files, own, isWanted }: StoreParts,
  areOthersTaken: boolean,
): UserModifiedFile[] {
  const indexes = info.files.where((index) => isEmptyFile(info, index) && isWanted(index));
  return indexes.flatMap((index) => {
    const bytes = files.length(info.files.pathOf(index));
    const isTaken = bytes === undefined ? areOthersTaken || own.identityOf(index) !== undefined : bytes > 0;
    return isTaken ? { index, isMissing: bytes === undefined, isNew: false } : [];
  });
}
