// Lays out the next version of a folder so that most of its pieces stay the same. Files that keep their length keep their position within
// the pieces. Any other file leaves a gap, which a pad file fills (BEP 47), and goes to the end of the list. So a file that is saved again
// and again soon lies at the end, where its length matters to no other file.

import { choosePieceLength, type SourceFile } from './metainfo-create.ts';
import { isAmongPads, padFile, withNamedPads } from './pad-files.ts';
import { joinLists } from './stretches.ts';

/**
 * A gap is filled only before files that together are this many times as long, and at least as long as a piece. Shorter ones move up, and
 * are hashed again. So pad files never add more than an eighth to the size, nor outnumber the pieces.
 */
export const BYTES_PER_PAD_BYTE = 8;
/** Another piece length changes all pieces, so the present one stays until the best one is more than this many times as long or short. */
const PIECE_LENGTH_TOLERANCE = 4;
/** Searching a list this often costs about as much as building a map of it. */
const MAX_SEARCHES = 200;

/** Returns whether the next version, which has this many bytes, should keep a piece length. */
export function isPieceLengthFit(pieceLength: number, size: number): boolean {
  const ratio = choosePieceLength(size) / pieceLength;
  return Math.max(ratio, 1 / ratio) <= PIECE_LENGTH_TOLERANCE;
}

/**
 * Returns the entries of the next version: `files`, and pad files. If the paths and lengths are those of `earlier`, so is their order.
 * A pad file that stays keeps its name.
 * @param earlier the entries of the present version, in the order of its torrent
 * @param files it saves time if those that have not changed are the same objects as in `earlier`
 */
export function nextEntries(
  earlier: readonly SourceFile[],
  files: readonly SourceFile[],
  pieceLength: number,
): SourceFile[] {
  const { kept, added, changed } = succeed(earlier, files);
  const parts: SourceFile[][] = [];
  let needsNames = changed.some(isAmongPads);
  /** How far the next entry would lie before its earlier position. */
  let shift = 0;
  for (let index = 0; index < earlier.length; ) {
    while (index < earlier.length && !kept[index]) shift += earlier[index++].length;
    const nextGap = kept.indexOf(undefined, index);
    const stretch = kept.slice(index, nextGap < 0 ? undefined : nextGap) as SourceFile[];
    const gap = shift % pieceLength;
    if (gap > 0 && hasBytes(stretch, Math.max(pieceLength, BYTES_PER_PAD_BYTE * gap))) {
      const before = earlier[index - 1];
      const isSamePad = before.isPad && before.length === gap;
      parts.push([isSamePad ? before : padFile(gap)]);
      needsNames ||= !isSamePad;
      shift = 0;
    }
    parts.push(stretch);
    index += stretch.length;
  }
  const entries = joinLists([...parts, added]);
  return needsNames ? withNamedPads(entries) : entries;
}

/** Returns whether the files together are at least this long. */
function hasBytes(files: readonly SourceFile[], bytes: number): boolean {
  let missing = bytes;
  for (let index = 0; index < files.length && missing > 0; index++) missing -= files[index].length;
  return missing <= 0;
}

/** Returns for each of `files` the index of the same object in `list`, or -1. It is fast if they have almost the same order. */
export function indexesIn(list: readonly SourceFile[], files: readonly SourceFile[]): Int32Array {
  const indexes = new Int32Array(files.length);
  let searches = 0;
  let byFile: Map<SourceFile, number> | undefined;
  const search = (file: SourceFile) => {
    if (++searches <= MAX_SEARCHES) return list.indexOf(file);
    byFile ??= new Map(list.map((each, index) => [each, index]));
    return byFile.get(file) ?? -1;
  };
  for (let at = 0, next = 0; at < files.length; at++) {
    indexes[at] = list[next] === files[at] ? next : search(files[at]);
    if (indexes[at] >= 0) next = indexes[at] + 1;
  }
  return indexes;
}

/** Gives each file the entry that had its path and length. Failing that, any free one of its length will do: it may have been renamed. */
function succeed(earlier: readonly SourceFile[], files: readonly SourceFile[]) {
  const indexes = indexesIn(earlier, files);
  const kept = new Array<SourceFile | undefined>(earlier.length).fill(undefined);
  const changed: SourceFile[] = [];
  for (let at = 0; at < files.length; at++) {
    if (indexes[at] < 0) changed.push(files[at]);
    else kept[indexes[at]] = files[at];
  }
  const keys = [({ length, path }: SourceFile) => `${length} ${path.join('/')}`, ({ length }: SourceFile) => length];
  let added = changed;
  for (const keyOf of keys) {
    const free: number[] = [];
    for (let index = kept.indexOf(undefined); index >= 0; index = kept.indexOf(undefined, index + 1)) {
      if (!earlier[index].isPad) free.push(index);
    }
    const freeByKey = Map.groupBy(free.reverse(), (index) => keyOf(earlier[index]));
    added = added.filter((file) => {
      const index = freeByKey.get(keyOf(file))?.pop();
      if (index !== undefined) kept[index] = file;
      return index === undefined;
    });
  }
  return { kept, added, changed };
}
