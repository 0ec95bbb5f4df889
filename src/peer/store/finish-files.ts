import { piecesOf } from '../../bittorrent/content-layout.ts';
import type { NotCopied } from '../disk/tree/tree.ts';
import { LostChunksError } from './chunk-rows.ts';
import type { ChunkWriter, StoreParts } from './chunk-writer.ts';
import type { SourceAttributes } from './source-attributes.ts';
import { unlessFileError } from './unless-file-error.ts';

// Makes chunks durable, and gives complete files their attributes and their final names. `index` is a file's index in the torrent.

export function isComplete({ info, rows }: StoreParts, index: number): boolean {
  return piecesOf(info, index).every((piece) => rows.have.has(piece));
}

/**
 * Ends the open group: syncs its files, writes its rows, and renames the files that are complete.
 * @param adopted the files to sync, if the group has only chunks that were in their files when the states of those were recorded
 * @throws {LostChunksError} if that fails; the store then no longer counts the chunks of the group
 */
export function endGroup(store: StoreParts, writer: ChunkWriter, adopted?: readonly number[]): void {
  const { info, files, names, rows, own, verified, edits, attributes } = store;
  const group = rows.takeGroup();
  if (group.length === 0) return;
  // In the order of the torrent, neighbours share their folder and their page of the database.
  const dirty = adopted ?? filesOf(writer, group);
  const written = adopted ? [] : dirty;
  const isSound = (piece: number) => rows.have.has(piece) && !rows.isSuspect(piece) && !writer.isEarly(piece);
  const finished: number[] = [];
  try {
    const complete = new Set(written.filter((index) => piecesOf(info, index).every(isSound)));
    for (const index of complete) attributes.complete(index);
    own.save();
    files.sync(dirty.map((index) => names.path(index)));
    for (const index of written) {
      const isDue = complete.has(index) && names.isPart(index) && writer.isWhole(index) && !edits.isFromThisRun(index);
      if (isDue && !verified.wasChanged(index)) finished.push(index);
      // Writing to a deleted file and syncing it still succeeds while it is open.
      else writer.requireLength(index);
    }
    // Renaming changes the state again. After a crash in between, a small file without a state is only hashed once more.
    const small = finished.filter((index) => info.files[index].length <= info.pieceLength);
    verified.withoutSaving(small, () => rows.commit(group));
  } catch (error) {
    // After a failed sync, the disk may hold anything. Reading the data back from the page cache would prove nothing.
    for (const piece of group) rows.have.remove(piece);
    throw new LostChunksError(group, error);
  }
  if (finished.length === 0) return;
  // The rows come first: after a crash, only they show that a change of a file under its final name is an edit.
  files.close();
  for (const index of finished) tryRename(store, index);
  rows.saveStamps();
}

/** How much of a manifest the files have got: nothing, the attributes of those that are complete, or everything. */
export type AppliedSoFar = 'nothing' | 'some' | 'all';

/** See `ChunkStore.useAttributes`. */
export function beginAttributes(store: StoreParts, source: () => SourceAttributes, applied: AppliedSoFar): void {
  const { info, names, rows, verified, edits, attributes, isWanted } = store;
  // A file with all its rows was finished before, even if its chunks are doubtful now.
  const isNewChunk = (piece: number) => !rows.have.has(piece) && !rows.saved.has(piece);
  const isDue = (index: number) => {
    const { kind, length } = info.files[index];
    if (kind !== 'file' || (length > 0 && !verified.stateOf(index))) return false;
    if (applied === 'nothing' && source().isNew(index)) return true;
    if (!isWanted(index)) return false;
    // The user may have changed the mode of a finished file that only shares a chunk with a lost one.
    return names.isPart(index) || (applied !== 'all' && !edits.has(index) && piecesOf(info, index).some(isNewChunk));
  };
  attributes.begin(source, [...info.files.keys()].filter(isDue));
}

/** Gives the existing files their attributes now, durably. No chunk may be doubtful. @throws {FileError} */
export function applyAttributes(store: StoreParts): void {
  const { files, names, rows, attributes } = store;
  const changed = attributes.due.filter((index) =>
    isComplete(store, index) ? attributes.complete(index) : attributes.unfinished(index),
  );
  if (changed.length === 0) return;
  files.sync(changed.map((index) => names.path(index)));
  rows.saveStamps();
}

/** See `ChunkStore.finish`. */
export function finishFiles(store: StoreParts): NotCopied[] {
  const { files, names, rows, edits, finalNames, attributes, isWanted } = store;
  applyAttributes(store);
  try {
    for (const index of names.parts) {
      if (!isComplete(store, index)) continue;
      edits.lookAt(index);
      if (isWanted(index)) finalNames.take(index);
      else tryRename(store, index);
    }
  } finally {
    files.sync([]);
    rows.saveStamps();
  }
  return attributes.end();
}

/** The other files can still arrive if this one stays a part. `finishFiles` tries again, and reports the reason. */
function tryRename({ finalNames }: StoreParts, index: number): void {
  unlessFileError(() => finalNames.take(index));
}

/** Returns the files that hold these chunks, in the order of the torrent. */
function filesOf(writer: ChunkWriter, pieces: readonly number[]): number[] {
  const indexes: number[] = [];
  for (const piece of pieces.toSorted((a, b) => a - b)) {
    for (const { file } of writer.spansOf(piece)) if (file !== indexes.at(-1)) indexes.push(file);
  }
  return indexes;
}
