// An unfinished file, a *part*, lies beside its final place under a temporary name: `big.iso.1a2b3c4d.swarmkeeper-part`. The digits
// are from the sha1, so that two contents never use the same name, and no file of the user has it by chance.
//
// The disk alone says which name a file has. If the part exists, it is the download's file, and a file under the final
// name is the user's. A part counts as this peer's even without a row in MADE, so creating one needs no transaction.

import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import { tableOf } from '../../../bittorrent/files/table-builder.ts';
import { hasName } from '../../../bittorrent/files/table-paths.ts';
import { shortened } from '../../../bittorrent/repaired-paths.ts';
import { foldCase } from '../../../bittorrent/torrent-paths.ts';
import { FileError, type FilePath } from '../../disk/file-layer.ts';

const PART_ENDING = '.swarmkeeper-part';
const TAG_DIGITS = 8;
/** Longer names are shortened. The result then fits even the 143 bytes that eCryptfs allows. */
const KEPT_NAME_BYTES = 100;

const [FINAL, PART, RENAMING] = [0, 1, 2];

/** Returns the temporary name of a file. @param tag the first digits of the content's sha1 @param index the file's index */
export function partName(name: string, tag: string, index: number): string {
  const short = name.length * 3 <= KEPT_NAME_BYTES ? name : shortened(name, KEPT_NAME_BYTES);
  // Long names may begin alike.
  return `${short}.${tag}${short === name ? '' : `-${index}`}${PART_ENDING}`;
}

/** Returns the temporary name of a content that is a single file. */
export function singlePartName(name: string, sha1: string): string {
  return partName(name, partTag(tableOf(name, []), sha1), 0);
}

/** Returns a name for a download that the part of another one cannot have. */
export function notLikePart(name: string): string {
  return foldCase(name).endsWith(PART_ENDING) ? `${name.slice(0, -PART_ENDING.length)}.swarmkeeper_part` : name;
}

/** Returns the digits for the temporary names of a content. */
export function partTag(files: FileTable, sha1: string): string {
  const tag = sha1.slice(0, TAG_DIGITS);
  // With some effort, the author of a torrent can put the first digits of its sha1 into its names, but never all of them.
  const hasTag = (name: string) => name.length > PART_ENDING.length && foldCase(name).includes(tag);
  const isLong = (_: Uint8Array, start: number, end: number) => end - start > PART_ENDING.length;
  return hasName(files, hasTag, isLong) ? sha1 : tag;
}

/**
 * Says which name each file of a content has now. The writing thread changes the names, and the threads that read see that immediately,
 * because they all use the same memory.
 */
export class PartNames {
  /** One byte for each file, for the constructor on another thread. */
  readonly shared: Uint8Array;
  readonly #files: FileTable;
  readonly #sha1: string;
  #tag: string | undefined;
  /** Several calls in a row usually ask for the same file, and `DiskFiles` is faster if it gets the same array. */
  #last: { readonly index: number; readonly path: FilePath } | undefined;

  /** @param shared by default, all files have their final names */
  constructor(files: FileTable, sha1: string, shared?: Uint8Array) {
    this.#files = files;
    this.#sha1 = sha1;
    this.shared = shared ?? new Uint8Array(new SharedArrayBuffer(files.length));
  }

  /** Indexes of the files that have their temporary names. */
  get parts(): number[] {
    const indexes: number[] = [];
    for (let at = this.shared.indexOf(PART); at >= 0; at = this.shared.indexOf(PART, at + 1)) indexes.push(at);
    return indexes;
  }

  isPart(index: number): boolean {
    return Atomics.load(this.shared, index) !== FINAL;
  }

  /** Returns where a file is now. Threads that do not rename files need `use` instead. */
  path(index: number): FilePath {
    return this.isPart(index) ? this.partPath(index) : this.#files.pathOf(index);
  }

  partPath(index: number): FilePath {
    if (this.#last?.index === index) return this.#last.path;
    this.#tag ??= partTag(this.#files, this.#sha1);
    const path = this.#files.pathOf(index).slice();
    path[path.length - 1] = partName(path[path.length - 1], this.#tag, index);
    this.#last = { index, path };
    return path;
  }

  setPart(index: number, isPart: boolean): void {
    Atomics.store(this.shared, index, isPart ? PART : FINAL);
  }

  /** Gives a part its final name. @param move renames the file, or returns false @returns the result of `move` */
  rename(index: number, move: (from: FilePath, to: FilePath) => boolean): boolean {
    let isMoved = false;
    Atomics.store(this.shared, index, RENAMING);
    try {
      isMoved = move(this.partPath(index), this.#files.pathOf(index));
      return isMoved;
    } finally {
      this.setPart(index, !isMoved);
    }
  }

  /** Calls `act` with the path of a file, and again with its final path if the file has just been renamed. */
  use<Result>(index: number, act: (path: FilePath) => Result): Result {
    if (this.isPart(index)) {
      try {
        return act(this.partPath(index));
      } catch (error) {
        const isMissing = error instanceof FileError && error.code === 'MISSING';
        // Unless it was renamed, the file with its final name is the user's.
        if (!isMissing || Atomics.load(this.shared, index) === PART) throw error;
      }
    }
    return act(this.#files.pathOf(index));
  }
}
