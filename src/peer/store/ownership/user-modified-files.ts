import { piecesOf } from '../../../bittorrent/content-layout.ts';
import type { Bitfield } from '../../base/bitfield.ts';
import type { StoreParts } from '../chunk-writer.ts';
import type { UserModified, UserModifiedFile } from '../threads/storage-messages.ts';

// A finished download belongs to the user. What the user moves, deletes or edits is neither offered nor wanted.

/**
 * Finds what the user has moved, deleted or edited, once no chunk is doubtful.
 * @returns undefined if the download is unfinished, or lacks chunks for another reason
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
 * They have neither chunks nor states. One without a record may not have been created yet, unless other files are
 * modified too.
 */
function userModifiedEmptyFiles(
  { info, files, own, isWanted }: StoreParts,
  areOthersTaken: boolean,
): UserModifiedFile[] {
  return info.files.flatMap(({ kind, path, length }, index) => {
    const bytes = kind === 'file' && length === 0 && isWanted(index) ? files.length(path) : 0;
    const isTaken = bytes === undefined ? areOthersTaken || own.identityOf(index) !== undefined : bytes > 0;
    return isTaken ? { index, isMissing: bytes === undefined, isNew: false } : [];
  });
}
