import { piecesOf } from '../../../bittorrent/content-layout.ts';
import type { NotCopied } from '../../disk/tree/tree.ts';

import type { StoreParts } from './piece-writer.ts';
import type { SourceAttributes } from './source-attributes.ts';

// Gives complete files their attributes and their final names. `index` is a file's index in the torrent.

export function isComplete({ info, rows }: StoreParts, index: number): boolean {
  return piecesOf(info, index).every((piece) => rows.have.has(piece));
}

/** How much of a manifest the files have got: nothing, the attributes of those that are complete, or everything. */
export type AppliedSoFar = 'nothing' | 'some' | 'all';

/** See `PieceStore.useAttributes`. */
export function beginAttributes(store: StoreParts, source: () => SourceAttributes, applied: AppliedSoFar): void {
  const { info, names, rows, verified, edits, attributes, isWanted } = store;
  // A file with all its rows was finished before, even if its pieces are unverified now.
  const isNewPiece = (piece: number) => !rows.have.has(piece) && !rows.saved.has(piece);
  const isDue = (index: number) => {
    if (!info.files.isStored(index) || (info.files.lengthOf(index) > 0 && verified.lengthOf(index) === undefined))
      return false;
    if (applied === 'nothing' && source().isNew(index)) return true;
    if (!isWanted(index)) return false;
    // The user may have changed the mode of a finished file that only shares a piece with a lost one.
    return names.isPart(index) || (applied !== 'all' && !edits.has(index) && piecesOf(info, index).some(isNewPiece));
  };
  attributes.begin(source, info.files.where(isDue));
}

/** Gives the existing files their attributes now, durably. No piece may be unverified. @throws {FileError} */
export function applyAttributes(store: StoreParts): void {
  const { files, names, rows, attributes } = store;
  const changed = attributes.due.filter((index) =>
    isComplete(store, index) ? attributes.complete(index) : attributes.unfinished(index),
  );
  if (changed.length === 0) return;
  files.sync(changed.map((index) => names.path(index)));
  rows.saveStamps();
}

/** See `PieceStore.finish`. */
export function finishFiles(store: StoreParts): NotCopied[] {
  const { files, names, rows, edits, finalNames, attributes, isWanted } = store;
  const isDue = (index: number) => names.isPart(index) && isComplete(store, index);
  applyAttributes(store);
  try {
    for (const index of names.parts) {
      if (!isDue(index)) continue;
      const database = finalNames.databaseWith(index).filter((each) => isDue(each) && isWanted(each));
      for (const each of new Set([index, ...database])) edits.inspect(each);
      if (database.length > 0) finalNames.takeDatabase(database);
      else if (isWanted(index)) finalNames.take(index);
      else finalNames.tryToTake(index);
    }
  } finally {
    files.sync([]);
    rows.saveStamps();
  }
  return attributes.end();
}
