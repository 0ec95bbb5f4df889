// Lays out the next version of a folder so that most of its pieces stay the same. Files that keep their length keep their position within
// the pieces. Any other file leaves a gap, which a pad file fills (BEP 47), and goes to the end of the list. So a file that is saved again
// and again soon lies at the end, where its length matters to no other file.

import { compareTables } from './files/compare-tables.ts';
import { filterRuns, outsideRuns } from './files/file-runs.ts';
import type { FileTable } from './files/file-table.ts';
import { choosePieceLength } from './metainfo-create.ts';
import { type Arrangement, isAddedPad } from './pad-files.ts';

/**
 * A gap is filled only before files that together are this many times as long, and at least as long as a piece. Shorter ones move up, and
 * are hashed again. So pad files never add more than an eighth to the size, nor outnumber the pieces.
 */
export const BYTES_PER_PAD_BYTE = 8;
/** Another piece length changes all pieces, so the present one stays until the best one is more than this many times as long or short. */
const PIECE_LENGTH_TOLERANCE = 4;
const GAP = -1;

/** Returns whether the next version, which has this many bytes, should keep a piece length. */
export function isPieceLengthFit(pieceLength: number, size: number): boolean {
  const ratio = choosePieceLength(size) / pieceLength;
  return Math.max(ratio, 1 / ratio) <= PIECE_LENGTH_TOLERANCE;
}

/**
 * Returns the order of the next version's files, and its pad files. If the paths and lengths are those of `earlier`, so
 * is their order. A pad file that stays keeps its name.
 * @param earlier the table of the present version's torrent
 */
export function nextArrangement(earlier: FileTable, files: FileTable, pieceLength: number): Arrangement {
  const { successors, added } = succeed(earlier, files);
  // Each pad file takes the place of at least one earlier entry.
  const order = new Int32Array(earlier.length + added.length);
  const padNames: (string | undefined)[] = [];
  let count = 0;
  /** How far the next entry would lie before its earlier position. */
  let shift = 0;
  for (let index = 0; index < earlier.length;) {
    while (index < earlier.length && successors[index] === GAP) shift += earlier.lengthOf(index++);
    const nextGap = successors.indexOf(GAP, index);
    const end = nextGap < 0 ? earlier.length : nextGap;
    const bytes = earlier.offsetOf(end) - earlier.offsetOf(index);
    const gap = shift % pieceLength;
    if (gap > 0 && bytes >= Math.max(pieceLength, BYTES_PER_PAD_BYTE * gap)) {
      const isSamePad = isAddedPad(earlier, index - 1) && earlier.lengthOf(index - 1) === gap;
      padNames.push(isSamePad ? earlier.nameOf(index - 1) : undefined);
      order[count++] = -gap;
      shift = 0;
    }
    order.set(successors.subarray(index, end), count);
    count += end - index;
    index = end;
  }
  order.set(added, count);
  return { order: order.slice(0, count + added.length), padNames };
}

/**
 * Gives each file the entry that had its path and length. Failing that, any free one of its length will do: it may have
 * been renamed.
 * @returns for each earlier entry the index of its file, or GAP; and the indexes of the files that have got no entry
 */
function succeed(earlier: FileTable, files: FileTable): { successors: Int32Array; added: number[] } {
  const successors = new Int32Array(earlier.length).fill(GAP);
  const hasSameLength = (from: number, to: number) => earlier.lengthOf(from) === files.lengthOf(to);
  const staying = filterRuns(compareTables(earlier, files), hasSameLength);
  for (const { from, to, count } of staying) for (let at = 0; at < count; at++) successors[from + at] = to + at;
  const free = earlier.where((index) => successors[index] === GAP && !isAddedPad(earlier, index));
  const freeByLength = Map.groupBy(free.reverse(), (index) => earlier.lengthOf(index));
  const added = outsideRuns(staying, files.length).filter((index) => {
    const entry = freeByLength.get(files.lengthOf(index))?.pop();
    if (entry !== undefined) successors[entry] = index;
    return entry === undefined;
  });
  return { successors, added };
}
