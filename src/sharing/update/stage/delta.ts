// Only a follower knows of all edits (`trustsRecords`). Any other update compares each file's state with its record, at
// its start and again before the switch. Without padding, a file that changes its length shifts all later pieces. Their
// files are then in the delta, and are hashed where they are.

import { commonFiles } from '../../../bittorrent/files/compare-tables.ts';
import {
  earlierIndex,
  type FileRun,
  filterRuns,
  outsideRuns,
  reversedRuns,
  withoutFiles,
} from '../../../bittorrent/files/file-runs.ts';
import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import { type ContentInfo, PIECE_HASH_BYTES } from '../../../bittorrent/metainfo.ts';
import { Bitfield } from '../../../peer/base/bitfield.ts';
import { databaseOf, mayBeCompanion } from '../../../peer/disk/databases/database-files.ts';
import { withParents } from '../../../peer/disk/slashed-paths.ts';
import type { LiveVersion } from './live-version.ts';
import type { LocalVersion } from './local-version.ts';

/**
 * The files that an update deals with: those that the next version adds, changes or removes, and those that the user
 * may have changed. It reads no other file, and the others keep their rows. These are the *kept* files: they have
 * the same verified pieces in both versions. A kept file joins the delta once the update needs anything of it.
 */
export class Delta {
  /** The files that both versions have under the same path. */
  readonly runs: readonly FileRun[];
  /** The files that the next version lacks, by their indexes in the old one. */
  readonly removed: readonly number[];
  /** The paths of the published companions of databases, in either version. */
  readonly companions: readonly string[];
  readonly #old: LiveVersion;
  readonly #next: LocalVersion;
  /** By index in the next version. */
  readonly #members: Bitfield;

  /** @param suspects indexes of the old files that may not be as recorded; undefined if that is true of all */
  constructor(old: LiveVersion, next: LocalVersion, suspects: readonly number[] | undefined) {
    const { files } = next.info;
    this.#old = old;
    this.#next = next;
    this.runs = commonFiles(old.info.files, files);
    this.removed = stored(old, outsideRuns(reversedRuns(this.runs), old.info.files.length));
    this.companions = [
      ...files.where((index) => isCompanion(files, index)).map((index) => next.pathOf(index)),
      ...this.removed.filter((index) => isCompanion(old.info.files, index)).map((index) => old.pathOf(index)),
    ];
    this.#members = new Bitfield(files.length);
    const kept = suspects ? keptRuns(old, next, withoutEarlier(this.runs, suspects)) : [];
    for (const index of stored(next, outsideRuns(kept, files.length))) this.#members.add(index);
    for (const path of this.companions.flatMap((each) => [each, databaseOf(each)!])) {
      const index = next.indexOf(path);
      if (index !== undefined) this.#members.add(index);
    }
  }

  /** Its added and changed files, by their indexes in the next version, in order. */
  get indexes(): number[] {
    return [...this.#members];
  }

  /** Its changed and removed files, by their indexes in the old version, in order. */
  get oldIndexes(): number[] {
    const changed = this.indexes.flatMap((index) => earlierIndex(this.runs, index) ?? []);
    return [...changed, ...this.removed].sort((one, other) => one - other);
  }

  has(index: number): boolean {
    return this.#members.has(index);
  }

  /** Once there are `StagedFiles`, use their `include`, which inspects the file. */
  add(index: number): void {
    this.#members.add(index);
  }

  /** Returns the pieces that have bytes of anything but kept files. */
  pieces(): Bitfield {
    const { files, pieceCount, pieceLength } = this.#next.info;
    const pieces = new Bitfield(pieceCount);
    for (const index of outsideRuns(this.#kept(), files.length)) {
      const offset = files.offsetOf(index);
      const length = files.lengthOf(index);
      const end = length === 0 ? 0 : Math.ceil((offset + length) / pieceLength);
      for (let piece = Math.floor(offset / pieceLength); piece < end; piece++) pieces.add(piece);
    }
    return pieces;
  }

  /** Returns the kept files to which the next manifest gives another mode or time. */
  withOtherAttributes(): number[] {
    const kept = this.#kept();
    const after = this.#next.manifest;
    if (kept.length === 0 || !after) return [];
    const { modes, mtimesUs } = this.#old.manifest!;
    const other = filterRuns(
      kept,
      (from, to) => modes[from] !== after.modes[to] || mtimesUs[from] !== after.mtimesUs[to],
    );
    return indexesOf(other);
  }

  /** Inspects each kept file once, and returns those that the user has changed or removed. */
  findTouched(): number[] {
    return indexesOf(filterRuns(this.#kept(), (from) => !this.#old.isUntouched(from)));
  }

  /** Returns the folders that lead to kept files. */
  keptFolders(): Set<string> {
    const { files } = this.#next.info;
    const folders = new Set<number>();
    for (const { to, count } of this.#kept()) {
      for (let index = to; index < to + count; index++) folders.add(files.folderOf(index));
    }
    return withParents(folders.values().map((folder) => files.folderPath(folder).join('/')));
  }

  #kept(): FileRun[] {
    return withoutFiles(this.runs, this.indexes);
  }
}

function indexesOf(runs: readonly FileRun[]): number[] {
  return runs.flatMap(({ to, count }) => Array.from({ length: count }, (_, at) => to + at));
}

function withoutEarlier(runs: readonly FileRun[], indexes: readonly number[]): FileRun[] {
  return reversedRuns(withoutFiles(reversedRuns(runs), Uint32Array.from(indexes).sort()));
}

/** Only piece hashes decide. In a piece with the same hash, a file at the same position has the same bytes. */
function keptRuns(old: LiveVersion, next: LocalVersion, runs: readonly FileRun[]): FileRun[] {
  const { pieceLength } = next.info;
  if (old.info.pieceLength !== pieceLength) return [];
  const hasChoice = old.unwanted.count + next.unwanted.count > 0;
  // Neighbours share their pieces.
  let provenPiece = -1;
  let provenShift = 0;
  return filterRuns(runs, (from, to) => {
    const before = old.info.files;
    const offset = next.info.files.offsetOf(to);
    const length = next.info.files.lengthOf(to);
    const executable = next.info.files.isExecutable(to);
    if (before.lengthOf(from) !== length || before.isExecutable(from) !== executable) return false;
    if (hasChoice && (old.unwanted.has(from) || next.unwanted.has(to))) return false;
    if (length === 0) return true;
    const shift = (before.offsetOf(from) - offset) / pieceLength;
    if (!Number.isInteger(shift)) return false;
    for (let piece = Math.floor(offset / pieceLength); piece * pieceLength < offset + length; piece++) {
      if (piece === provenPiece && shift === provenShift) continue;
      if (!old.hasPiece(piece + shift) || !haveSameHash(old.info, piece + shift, next.info, piece)) return false;
      provenPiece = piece;
      provenShift = shift;
    }
    return true;
  });
}

function haveSameHash(one: ContentInfo, piece: number, other: ContentInfo, otherPiece: number): boolean {
  const start = piece * PIECE_HASH_BYTES;
  const otherStart = otherPiece * PIECE_HASH_BYTES;
  for (let at = 0; at < PIECE_HASH_BYTES; at++) {
    if (one.pieceHashes[start + at] !== other.pieceHashes[otherStart + at]) return false;
  }
  return true;
}

function stored({ info }: LocalVersion, indexes: readonly number[]): number[] {
  return indexes.filter((index) => info.files.isStored(index));
}

function isCompanion(files: FileTable, index: number): boolean {
  const mayBe = files.length === 1 || mayBeCompanion(files.names, files.nameStart(index + 1));
  return mayBe && files.isStored(index) && databaseOf(files.nameOf(index)) !== undefined;
}
