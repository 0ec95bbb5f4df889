// Writes the entries of `files` in an info dictionary. It copies bytes from the table, and creates no value for a file.

import { BEFORE_PATH, BEHIND_PATH, COLON, EXECUTABLE, PAD, PLAIN, ZERO } from './entry-bytes.ts';
import { FLAGS, NO_FOLDER, TOP } from './file-columns.ts';
import type { FileTable } from './file-table.ts';

/** Returns the length of what `writeEntries` returns. */
export function entriesBytes(files: FileTable): number {
  const folderBytes = new Float64Array(files.folderCount);
  const pathBytes = (node: number) => {
    const folder = files.folderOf(node);
    const length = files.nameStart(node + 1) - files.nameStart(node);
    return folder === NO_FOLDER ? 0 : folderBytes[folder] + digitsOf(length) + 1 + length;
  };
  for (let folder = TOP + 1; folder < files.folderCount; folder++)
    folderBytes[folder] = pathBytes(files.length + folder);
  let bytes = files.length * (BEFORE_PATH.length + BEHIND_PATH.length);
  for (let index = 0; index < files.length; index++) {
    bytes += headOf(files.flagsOf(index)).length + digitsOf(files.lengthOf(index)) + pathBytes(index);
  }
  return bytes;
}

export function writeEntries(files: FileTable): Uint8Array {
  const out = new EntryWriter(files);
  for (let index = 0; index < files.length; index++) out.write(index);
  return out.bytes;
}

class EntryWriter {
  readonly bytes: Uint8Array;
  readonly #files: FileTable;
  #at = 0;
  /** The folder of the last entry, and where its names are in `bytes`. */
  #last = { folder: NO_FOLDER, start: 0, end: 0 };

  constructor(files: FileTable) {
    this.#files = files;
    this.bytes = new Uint8Array(entriesBytes(files));
  }

  write(index: number): void {
    const files = this.#files;
    const folder = files.folderOf(index);
    const head = headOf(files.flagsOf(index));
    this.#copy(head, 0, head.length);
    this.#number(files.lengthOf(index));
    this.#copy(BEFORE_PATH, 0, BEFORE_PATH.length);
    if (folder === this.#last.folder) this.#copy(this.bytes, this.#last.start, this.#last.end);
    else {
      const start = this.#at;
      this.#folders(folder);
      this.#last = { folder, start, end: this.#at };
    }
    if (folder !== NO_FOLDER) this.#name(index);
    this.#copy(BEHIND_PATH, 0, BEHIND_PATH.length);
  }

  #folders(folder: number): void {
    if (folder <= TOP) return;
    this.#folders(this.#files.folderAbove(folder));
    this.#name(this.#files.length + folder);
  }

  #name(node: number): void {
    const start = this.#files.nameStart(node);
    const end = this.#files.nameStart(node + 1);
    this.#number(end - start);
    this.bytes[this.#at++] = COLON;
    this.#copy(this.#files.names, start, end);
  }

  #number(value: number): void {
    const start = this.#at;
    this.#at += digitsOf(value);
    for (let at = this.#at - 1, rest = value; at >= start; at--) {
      const digit = rest % 10;
      this.bytes[at] = ZERO + digit;
      rest = (rest - digit) / 10;
    }
  }

  /** A loop is faster than a call for these few bytes. */
  #copy(from: Uint8Array, start: number, end: number): void {
    const { bytes } = this;
    let to = this.#at;
    for (let at = start; at < end; at++) bytes[to++] = from[at];
    this.#at = to;
  }
}

function headOf(flags: number): Uint8Array {
  if (flags & FLAGS.pad && !(flags & FLAGS.unmarked)) return PAD;
  return flags & FLAGS.executable ? EXECUTABLE : PLAIN;
}

function digitsOf(value: number): number {
  let digits = 1;
  for (let limit = 10; limit <= value; limit *= 10) digits++;
  return digits;
}
