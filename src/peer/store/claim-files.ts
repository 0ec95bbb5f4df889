import { piecesOf } from '../../bittorrent/content-layout.ts';
import type { Bitfield } from '../base/bitfield.ts';
import type { OnEdit } from '../base/file-policy.ts';
import { knownZeros } from '../base/zeros.ts';
import { isSameState } from '../disk/file-layer.ts';
import { LostChunksError } from './chunk-rows.ts';
import type { ChunkWriter, StoreParts } from './chunk-writer.ts';
import { endGroup } from './end-group.ts';
import { changeError } from './ownership/sealed-files.ts';
import { isZeroPiece } from './piece-hash.ts';

// What must happen to the existing files of a content before its missing chunks can be written.

/** Bytes that are copied at a time. */
const COPY_BYTES = 4 * 1024 * 1024;

/** Indexes of files in the torrent. */
export interface Survey {
  /** Unfinished files that may be written to. */
  readonly ours: number[];
  /** Those of `ours` whose edits will be replaced with the original bytes. */
  readonly restored: number[];
  /** Files that stay under their names until a part replaces them. */
  readonly replaced: number[];
  /** Files of the user under a temporary name, which are deleted when their first chunk arrives. */
  readonly dropped: number[];
}

/**
 * Finds out what to do with each file. Changes no file. `ClaimChoices` explains the last two parameters.
 * @param wanted chunks that will be downloaded if they are missing
 * @throws {FileError} FILE_EXISTS or FOLDER_EXISTS, for the first of the user's files that is in the way; CHANGED for a file
 * that was edited while the store was open, because nobody has asked to restore it
 */
export function surveyFiles(store: StoreParts, wanted: Bitfield, overwrite: boolean, onEdit: OnEdit): Survey {
  const { info, files, names, rows, own, edits, finalNames, possibleCopies } = store;
  const survey: Survey = { ours: [], restored: [], replaced: [], dropped: [] };
  possibleCopies.clear();
  if (own.isAbsent()) return survey;
  const missing: number[] = [];
  let unverified: number | undefined;
  for (const index of info.files.stored()) {
    const length = info.files.lengthOf(index);
    // Opening the store finds only the parts that have bytes.
    if (length === 0 && store.isWanted(index) && !names.isPart(index)) finalNames.locate(index);
    const pieces = piecesOf(info, index);
    const isWanted = store.isWanted(index);
    const isPart = names.isPart(index);
    if (!isWanted && !pieces.some((piece) => wanted.has(piece))) continue;
    if (isPart && isWanted) finalNames.requireFree(index, overwrite);
    if (length > 0 && pieces.every((piece) => rows.have.has(piece)) && !own.isGivenUp(index)) {
      edits.judged(index);
      continue;
    }
    edits.lookAtNumbered(index);
    // Unverified bytes in a part are usually from a write that was cut off. The arriving chunk will tell.
    const isLeftToGuard = isPart && onEdit !== 'restore' && !overwrite && edits.isGuarded(index);
    const hasEdit = isLeftToGuard ? edits.isSpoiled(index) : edits.hasOtherBytes(index);
    const mayReplace = isWanted && (overwrite || (!isPart && finalNames.isGivenUp(index)));
    if (hasEdit && (onEdit !== 'restore' || (mayReplace && !isPart))) own.giveBack(index);
    const found = own.survey(index, mayReplace, isWanted, () => possibleCopies.admit(index));
    if (found === 'free') missing.push(index);
    else if (found === 'possible copy') unverified ??= index;
    else if (found === 'given up') (isPart ? survey.dropped : survey.replaced).push(index);
    else {
      if (hasEdit && !overwrite && edits.isFromThisRun(index)) {
        throw changeError(names.path(index), files.stat(names.path(index)));
      }
      survey.ours.push(index);
      if (hasEdit) survey.restored.push(index);
    }
  }
  own.requireOwnFolder(missing, (index) => info.files.isStored(index) && store.isWanted(index), unverified);
  return survey;
}

/**
 * Prepares for the files that take the place of others (`Survey`).
 * @returns the chunks that are lost with those
 * @throws {LostChunksError}
 */
export function replaceFiles(
  store: StoreParts,
  writer: ChunkWriter,
  replaced: readonly number[],
  dropped: readonly number[],
): number[] {
  const { info, rows } = store;
  const correct = (index: number) => piecesOf(info, index).filter((piece) => rows.have.has(piece));
  const lost = new Set(dropped.flatMap(correct));
  const copies = replaced.map((index) => [index, correct(index)] as const);
  const all = [...new Set([...lost, ...copies.flatMap(([, chunks]) => chunks)])];
  // Otherwise the end of the group would write rows for these chunks.
  if (all.length > 0) endGroup(store, writer);
  rows.drop(all);
  // After a kill, the store looks for no part of a file that has its saved state.
  rows.dropStamps(replaced);
  for (const piece of all) {
    if (rows.isSuspect(piece)) lost.add(piece);
    rows.have.remove(piece);
    writer.forgetChunk(piece);
  }
  try {
    for (const [index, chunks] of copies) {
      if (!beginReplacement(store, writer, index, chunks)) for (const piece of chunks) lost.add(piece);
    }
  } catch (error) {
    throw new LostChunksError(all, error);
  }
  return all.filter((piece) => lost.has(piece) || !writer.count(piece));
}

/**
 * Begins a part that will replace the user's file, and copies the correct chunks into it. The user's file is only read.
 * @param chunks those of the file that are correct. They must have no rows
 * @returns false if the file has changed since they were hashed, so that they are lost
 * @throws {FileError}
 */
function beginReplacement(
  { info, files, names, own, verified, edits, finalNames }: StoreParts,
  writer: ChunkWriter,
  index: number,
  chunks: readonly number[],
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
  if (chunks.length === 0) return true;
  if (!isSameState(hashed, files.stat(path))) return false;
  writer.create([index]);
  const buffer = new Uint8Array(Math.min(COPY_BYTES, info.pieceLength, length));
  for (const piece of chunks) {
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
