// Ends a group of pieces: syncs its files, writes its rows, and renames the files that are complete. `index` is a file's
// index in the torrent.
//
// A file is finished in this order: set attributes, sync, write rows, rename, record the new state. After a crash before
// the last step, it looks edited and is hashed again. The next group fills while one is synced in the background, and a
// failed sync loses both, because the system reports an error only once.

import { piecesOf } from '../../../bittorrent/content-layout.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { atOnce, inSlices, type Steps } from '../../../runtime/steps.ts';
import type { FilePath } from '../../disk/file-layer.ts';
import { LostPiecesError } from '../database/piece-rows.ts';
import type { PieceWriter, StoreParts } from './piece-writer.ts';

/** About two milliseconds. */
const FILES_PER_STEP = 64;

/** A group that takes no more pieces, and waits for its sync. */
interface ClosedGroup {
  readonly pieces: readonly number[];
  /** To sync. */
  readonly paths: readonly FilePath[];
  /** In the order of the torrent, in which neighbours share their folder and their page of the database. */
  readonly written: readonly number[];
  /** Those of `written` that need no later piece. */
  readonly complete: ReadonlySet<number>;
}

/**
 * @param adopted the files to sync, if the group has only pieces that were in their files when the states of those were
 *   recorded
 * @throws {LostPiecesError} if it fails; the store then no longer counts the pieces of the group
 */
export function endGroup(store: StoreParts, writer: PieceWriter, adopted?: readonly number[]): void {
  const group = closeGroup(store, writer, adopted);
  if (group) endNow(store, writer, group);
}

/**
 * Like `endGroup`, but lets the next group fill meanwhile, if the disk allows that. Until the promise settles, the store
 * may only be given pieces.
 * @param scope closing it abandons the group, as a crash would
 * @returns undefined if the group has ended already
 */
export function endGroupInBackground(store: StoreParts, writer: PieceWriter, scope: Scope): Promise<void> | undefined {
  const group = closeGroup(store, writer);
  if (!group) return undefined;
  const synced = orLost(store, group.pieces, () => store.files.syncInBackground?.(group.paths));
  if (!synced) {
    endNow(store, writer, group);
    return undefined;
  }
  const steps = afterSync(store, writer, group);
  function* whileOpen(): Steps {
    while (!scope.isClosed && !steps.next().done) yield;
  }
  return synced.then(
    () => inSlices(whileOpen(), scope.clock),
    // The system reports a failed write only once, and it may have been one of the open group.
    (error) => Promise.reject(lose(store, [...group.pieces, ...store.rows.takeGroup()], error)),
  );
}

function endNow(store: StoreParts, writer: PieceWriter, group: ClosedGroup): void {
  orLost(store, group.pieces, () => store.files.sync(group.paths));
  atOnce(afterSync(store, writer, group));
}

/** Returns undefined if the open group is empty. */
function closeGroup(store: StoreParts, writer: PieceWriter, adopted?: readonly number[]): ClosedGroup | undefined {
  const { info, names, rows, own, attributes } = store;
  const pieces = rows.takeGroup();
  if (pieces.length === 0) return undefined;
  const written = adopted ? [] : filesOf(writer, pieces);
  const isSound = (piece: number) => rows.have.has(piece) && !rows.isSuspect(piece) && !writer.isEarly(piece);
  const complete = new Set(written.filter((index) => piecesOf(info, index).every(isSound)));
  orLost(store, pieces, () => {
    for (const index of complete) attributes.complete(index);
    own.save();
  });
  return { pieces, written, complete, paths: (adopted ?? written).map((index) => names.path(index)) };
}

function* afterSync(store: StoreParts, writer: PieceWriter, { pieces, written, complete }: ClosedGroup): Steps {
  const { info, files, names, rows, verified, edits } = store;
  const finished: number[] = [];
  const check = (index: number) => {
    const isDue = complete.has(index) && names.isPart(index) && writer.isWhole(index) && !edits.isFromThisRun(index);
    if (isDue && !verified.wasChanged(index)) finished.push(index);
    // Writing to a deleted file and syncing it still succeeds while it is open.
    else writer.requireLength(index);
  };
  for (const some of inSteps(written)) yield orLost(store, pieces, () => some.forEach(check));
  // Renaming changes the state again. After a crash in between, a small file without a state is only hashed once more.
  const isSmallPart = (index: number) => names.isPart(index) && info.files.lengthOf(index) <= info.pieceLength;
  const arriving = () => filesOf(writer, rows.group).filter(isSmallPart);
  const unnamed = [...finished.filter(isSmallPart), ...arriving()];
  orLost(store, pieces, () => verified.withoutSaving(unnamed, () => rows.commit(pieces)));
  if (finished.length === 0) return;
  // The rows come first: after a crash, only they show that a change of a file under its final name is an edit.
  files.close();
  for (const some of inSteps(finished)) {
    for (const index of some) rename(store, index);
    yield;
  }
  verified.withoutSaving(arriving(), () => rows.saveStamps());
}

/** Other calls may have run since the file was checked. If it was edited meanwhile, its former state must show that. */
function rename({ verified, finalNames }: StoreParts, index: number): void {
  const before = verified.stateOf(index);
  finalNames.tryToTake(index);
  const after = verified.stateOf(index);
  if (before && (before.mtimeNs !== after?.mtimeNs || before.bytes !== after.bytes)) verified.note(index, before);
}

function orLost<Result>(store: StoreParts, pieces: readonly number[], act: () => Result): Result {
  try {
    return act();
  } catch (error) {
    throw lose(store, pieces, error);
  }
}

/** After a failed sync, the disk may hold anything. Reading the data back from the page cache would prove nothing. */
function lose({ rows }: StoreParts, pieces: readonly number[], cause: unknown): LostPiecesError {
  for (const piece of pieces) rows.have.remove(piece);
  return new LostPiecesError(pieces, cause);
}

function* inSteps(indexes: readonly number[]): Generator<readonly number[]> {
  for (let first = 0; first < indexes.length; first += FILES_PER_STEP)
    yield indexes.slice(first, first + FILES_PER_STEP);
}

/** Returns the files that hold these pieces, in the order of the torrent. */
function filesOf(writer: PieceWriter, pieces: readonly number[]): number[] {
  const indexes: number[] = [];
  for (const piece of pieces.toSorted((a, b) => a - b)) {
    for (const { file } of writer.spansOf(piece)) if (file !== indexes.at(-1)) indexes.push(file);
  }
  return indexes;
}
