import { piecesOf } from '../../../bittorrent/content-layout.ts';
import type { Bitfield } from '../../base/bitfield.ts';
import { knownZeros } from '../../base/zeros.ts';
import { FileError, isSameState } from '../../disk/file-layer.ts';
import { isZeroPiece } from '../base/piece-hash.ts';
import { LostPiecesError } from '../database/piece-rows.ts';
import { InTheWayError } from '../ownership/in-the-way.ts';
import { endGroup } from './end-group.ts';
import type { PieceWriter, StoreParts } from './piece-writer.ts';

// What must happen to the existing files of a content before its missing pieces can be written.

/** Bytes that are copied at a time. */
const COPY_BYTES = 4 * 1024 * 1024;

/** Indexes of files in the torrent. */
export interface Survey {
  /** Unfinished files that may be written to. */
  readonly ours: number[];
  /** Files that stay under their names until a part replaces them. */
  readonly replaced: number[];
  /** Files of the user under a temporary name, which are deleted when their first piece arrives. */
  readonly dropped: number[];
}

/** What `surveyFile` has found at the path of one file. */
type Finding = ReturnType<StoreParts['own']['survey']> | 'complete';

/**
 * Finds out what to do with each file. Changes no file.
 * @param wanted pieces that will be downloaded if they are missing
 * @param overwrite see `ClaimChoices`
 * @throws {InTheWayError} for the user's files that are in the way; {@link FileError} FOLDER_EXISTS
 */
export function surveyFiles(store: StoreParts, wanted: Bitfield, overwrite: boolean): Survey {
  const { info, names, own, edits, finalNames, possibleCopies } = store;
  const survey: Survey = { ours: [], replaced: [], dropped: [] };
  possibleCopies.clear();
  if (own.isAbsent()) return survey;
  const missing: number[] = [];
  const obstacles: FileError[] = [];
  let unverified: number | undefined;
  for (const index of info.files.stored()) {
    const isWanted = store.isWanted(index);
    // Opening the store finds only the parts that have bytes.
    if (info.files.lengthOf(index) === 0 && isWanted && !names.isPart(index)) finalNames.locate(index);
    if (!isWanted && !piecesOf(info, index).some((piece) => wanted.has(piece))) continue;
    try {
      const found = surveyFile(store, index, overwrite);
      if (found === 'free') missing.push(index);
      else if (found === 'possible copy') unverified ??= index;
      else if (found === 'given up') (names.isPart(index) ? survey.dropped : survey.replaced).push(index);
      else if (found === 'ours') survey.ours.push(index);
    } catch (error) {
      if (!(error instanceof FileError) || error.code !== 'FILE_EXISTS') throw error;
      obstacles.push(error);
    }
  }
  if (obstacles.length > 0) {
    // `--overwrite` would replace these too, before anything has shown whether they are edited.
    const undecided = info.files.where((index) => possibleCopies.has(index) && edits.isProtected(index));
    throw new InTheWayError([
      ...obstacles,
      ...undecided.filter(store.isWanted).map((index) => own.editError(index, true)),
    ]);
  }
  own.requireOwnFolder(missing, (index) => info.files.isStored(index) && store.isWanted(index), unverified);
  return survey;
}

/** @throws {FileError} FILE_EXISTS or FOLDER_EXISTS if the file is in the way */
function surveyFile(store: StoreParts, index: number, overwrite: boolean): Finding {
  const { info, names, rows, own, edits, finalNames, possibleCopies } = store;
  const isWanted = store.isWanted(index);
  const isPart = names.isPart(index);
  if (isPart && isWanted) finalNames.requireFree(index, overwrite);
  const hasAllPieces = info.files.lengthOf(index) > 0 && piecesOf(info, index).every((piece) => rows.have.has(piece));
  if (hasAllPieces && !own.isGivenUp(index)) {
    edits.judged(index);
    return 'complete';
  }
  edits.inspectNumbered(index);
  const isProtected = edits.isProtected(index);
  // Unverified bytes in a part are usually from a write that was cut off. The arriving piece will tell.
  const isLeftToGuard = isPart && !overwrite && edits.isGuarded(index);
  if (isProtected || (!isLeftToGuard && edits.hasOtherBytes(index))) own.giveBack(index);
  const mayReplace = isWanted && (overwrite || (!isPart && finalNames.isGivenUp(index)));
  if (isProtected && !mayReplace && !own.isGivenUp(index)) {
    if (possibleCopies.admit(index)) return 'possible copy';
    throw own.editError(index, isWanted);
  }
  return own.survey(index, mayReplace, isWanted, () => possibleCopies.admit(index));
}

/**
 * Prepares for the files that take the place of others (`Survey`).
 * @returns the pieces that are lost with those
 * @throws {LostPiecesError}
 */
export function replaceFiles(
  store: StoreParts,
  writer: PieceWriter,
  replaced: readonly number[],
  dropped: readonly number[],
): number[] {
  const { info, rows } = store;
  const correct = (index: number) => piecesOf(info, index).filter((piece) => rows.have.has(piece));
  const lost = new Set(dropped.flatMap(correct));
  const copies = replaced.map((index) => [index, correct(index)] as const);
  const all = [...new Set([...lost, ...copies.flatMap(([, copied]) => copied)])];
  // Otherwise the end of the group would write rows for these pieces.
  if (all.length > 0) endGroup(store, writer);
  rows.drop(all);
  // After a kill, the store looks for no part of a file that has its saved state.
  rows.dropStamps(replaced);
  for (const piece of all) {
    if (rows.isSuspect(piece)) lost.add(piece);
    rows.have.remove(piece);
    writer.forgetPiece(piece);
  }
  for (const index of dropped) writer.forgetFile(index);
  try {
    for (const [index, copied] of copies) {
      if (!beginReplacement(store, writer, index, copied)) for (const piece of copied) lost.add(piece);
    }
  } catch (error) {
    throw new LostPiecesError(all, error);
  }
  return all.filter((piece) => lost.has(piece) || !writer.count(piece));
}

/**
 * Begins a part that will replace the user's file, and copies the correct pieces into it. The user's file is only read.
 * @param pieces those of the file that are correct. They must have no rows
 * @returns false if the file has changed since they were hashed, so that they are lost
 * @throws {FileError}
 */
function beginReplacement(
  { info, files, names, own, verified, edits, finalNames }: StoreParts,
  writer: PieceWriter,
  index: number,
  copied: readonly number[],
): boolean {
  const path = info.files.pathOf(index);
  const offset = info.files.offsetOf(index);
  const length = info.files.lengthOf(index);
  const hashed = verified.stateOf(index);
  finalNames.giveUp(index);
  own.giveBack(index);
  // `FinalNames.locate` has ignored such a part.
  if (own.isShared && files.stat(names.partPath(index))) files.remove(names.partPath(index));
  names.setPart(index, true);
  if (length > 0) verified.note(index);
  edits.forget(index);
  writer.forgetFile(index);
  if (copied.length === 0) return true;
  if (!isSameState(hashed, files.stat(path))) return false;
  writer.create([index]);
  const buffer = new Uint8Array(Math.min(COPY_BYTES, info.pieceLength, length));
  for (const piece of copied) {
    const end = Math.min(length, (piece + 1) * info.pieceLength - offset);
    const isZeros = isZeroPiece(info, piece);
    for (let at = Math.max(0, piece * info.pieceLength - offset); at < end; at += buffer.length) {
      const bytes = buffer.subarray(0, end - at);
      if (!isZeros) files.read(path, at, bytes);
      writer.writeSpan(index, at, isZeros ? knownZeros(bytes.length) : bytes);
    }
  }
  return isSameState(hashed, files.stat(path));
}
