import { CodedError } from '../../runtime/coded-error.ts';
import { LIST_LIMITS } from '../list-limits.ts';
import { type FileColumns, FLAGS, NO_FOLDER, newMemory, positionsOf, TOP } from './file-columns.ts';
import { type FileKind, FileTable } from './file-table.ts';
import { free, grown } from './growing-columns.ts';

/** Parsing a folder takes time and memory, and three bytes of a stranger's list can name one. */
export const MAX_FOLDERS = 1_000_000;

export interface NewEntry {
  /** Inside the torrent's folder. Empty if the torrent is a single file. */
  readonly path: readonly string[];
  /** In bytes. */
  readonly length: number;
  /** Default: `file`. */
  readonly kind?: FileKind;
  readonly executable?: boolean | undefined;
  /** See `FLAGS`. */
  readonly isUnmarked?: boolean;
}

export type ContentLayoutErrorCode = 'INVALID_PIECE_LENGTH' | 'TOO_MANY_PIECES' | 'TOO_MANY_FILES' | 'INVALID_LENGTH';

export class ContentLayoutError extends CodedError<ContentLayoutErrorCode> {
  override readonly name = 'ContentLayoutError';
}

/** @throws {ContentLayoutError} */
export function tableOf(top: string, entries: Iterable<NewEntry>): FileTable {
  const builder = new TableBuilder();
  for (const entry of entries) builder.add(entry);
  return builder.finish(top);
}

/**
 * Returns the files under other paths, and remembers those of the torrent.
 * @param paths inside the content's folder, by file index
 */
export function withPaths(files: FileTable, top: string, paths: ReadonlyMap<number, readonly string[]>): FileTable {
  if (paths.size === 0) return files.withTop(top);
  const builder = new TableBuilder();
  for (let index = 0; index < files.length; index++) {
    const path = paths.get(index);
    if (path) builder.addPath(path, files.lengthOf(index), files.flagsOf(index) | FLAGS.renamed);
    else builder.copy(files, index, index + 1);
  }
  return builder.finish(top, files.original.columns);
}

/** Fills a table, one file after the other. Methods throw `ContentLayoutError`. */
export class TableBuilder {
  readonly #files = new NodeList();
  readonly #folders = new NodeList();
  /** By the number of the folder above and the name. */
  readonly #folderNumbers = new Map<string, number>();
  #ends = new Float64Array(0);
  #flags = new Uint8Array(0);
  #size = 0;
  /** The folders of the last path, outermost first. */
  readonly #way: { readonly name: string; readonly folder: number }[] = [];
  /** The numbers that the folders of the last copied table have here; TOP if they have none yet. */
  #copied: { readonly files: FileTable; readonly folders: Int32Array } | undefined;

  constructor() {
    this.#folders.addText(NO_FOLDER, '');
  }

  get count(): number {
    return this.#files.count;
  }

  add({ path, length, kind = 'file', executable, isUnmarked }: NewEntry): void {
    const marks = (executable ? FLAGS.executable : 0) | (isUnmarked ? FLAGS.unmarked : 0);
    this.addPath(path, length, (kind === 'file' ? 0 : FLAGS[kind]) | marks);
  }

  /** @param flags a sum of `FLAGS` */
  addPath(path: readonly string[], length: number, flags: number): void {
    let folder = path.length === 0 ? NO_FOLDER : TOP;
    for (let depth = 0; depth < path.length - 1; depth++) {
      const name = path[depth];
      if (this.#way[depth]?.name !== name) {
        this.#way.length = depth;
        this.#way.push({ name, folder: this.folderIn(folder, name) });
      }
      folder = this.#way[depth].folder;
    }
    this.#setRow(this.count, length, flags);
    this.#files.addText(folder, path.at(-1) ?? '');
  }

  /** Adds a file whose name is a range of valid UTF-8. */
  addBytes(folder: number, bytes: Uint8Array, start: number, end: number, length: number, flags: number): void {
    this.#setRow(this.count, length, flags);
    this.#files.addBytes(folder, bytes, start, end);
  }

  /** Adds the files of another table from index `first` up to, but not including, `end`. */
  copy(files: FileTable, first: number, end: number): void {
    if (this.#copied?.files !== files) this.#copied = { files, folders: new Int32Array(files.folderCount) };
    const shift = this.count - first;
    for (let index = first; index < end; index++)
      this.#setRow(index + shift, files.lengthOf(index), files.flagsOf(index));
    this.#files.copy(files, first, end, this.#copyFolder);
  }

  /** Returns the number of a folder, and adds it if it is new. */
  folderIn(above: number, name: string): number {
    const key = `${above}/${name}`;
    const known = this.#folderNumbers.get(key);
    if (known !== undefined) return known;
    if (this.#folders.count > MAX_FOLDERS) throw tooMany(MAX_FOLDERS, 'folders');
    this.#folderNumbers.set(key, this.#folders.count);
    this.#folders.addText(above, name);
    return this.#folders.count - 1;
  }

  /** Call it once. @param original see `FileColumns` */
  finish(top: string, original?: FileColumns): FileTable {
    const fileCount = this.#files.count;
    const folderCount = this.#folders.count;
    const at = positionsOf(fileCount, folderCount);
    const memory = newMemory(at.names + this.#files.nameBytes + this.#folders.nameBytes);
    const view = new DataView(memory);
    for (let index = 0; index < fileCount; index++) view.setFloat64(8 * (index + 1), this.#ends[index], true);
    new Uint8Array(memory).set(this.#flags.subarray(0, fileCount), at.flags);
    const fileNameBytes = this.#files.nameBytes;
    this.#files.moveTo(view, at, 0, 0);
    this.#folders.moveTo(view, at, fileCount, fileNameBytes);
    free(this.#ends);
    return new FileTable({ memory, fileCount, folderCount, top, ...(original && { original }) });
  }

  #setRow(index: number, length: number, flags: number): void {
    if (index >= LIST_LIMITS.files) throw tooMany(LIST_LIMITS.files, 'files');
    if (!Number.isSafeInteger(length) || length < 0 || !Number.isSafeInteger(this.#size + length)) {
      throw new ContentLayoutError('INVALID_LENGTH', `the file at byte ${this.#size} has an invalid length, ${length}`);
    }
    if (index === this.#ends.length) {
      this.#ends = grown(this.#ends, index + 1);
      this.#flags = grown(this.#flags, index + 1);
    }
    this.#size += length;
    this.#ends[index] = this.#size;
    this.#flags[index] = flags;
  }

  readonly #copyFolder = (folder: number): number => {
    if (folder <= TOP) return folder;
    const { files, folders } = this.#copied!;
    if (folders[folder] === TOP) {
      const names = files.folderPath(folder).slice(1);
      folders[folder] = names.reduce((above, name) => this.folderIn(above, name), TOP);
    }
    return folders[folder];
  };
}

class NodeList {
  count = 0;
  nameBytes = 0;
  #parents = new Int32Array(0);
  #nameEnds = new Uint32Array(0);
  #names = new Uint8Array(0);

  addText(parent: number, name: string): void {
    this.#reserve(3 * name.length);
    let at = 0;
    for (; at < name.length && name.charCodeAt(at) < 0x80; at++) this.#names[this.nameBytes++] = name.charCodeAt(at);
    if (at < name.length)
      this.nameBytes += utf8.encodeInto(name.slice(at), this.#names.subarray(this.nameBytes)).written;
    this.#end(parent);
  }

  addBytes(parent: number, bytes: Uint8Array, start: number, end: number): void {
    this.#reserve(end - start);
    const names = this.#names;
    let to = this.nameBytes;
    for (let at = start; at < end; at++) names[to++] = bytes[at];
    this.nameBytes = to;
    this.#end(parent);
  }

  /** @param folderOf gives the number that a folder of `files` has here */
  copy(files: FileTable, first: number, end: number, folderOf: (folder: number) => number): void {
    const names = files.names.subarray(files.nameStart(first), files.nameStart(end));
    const shift = this.nameBytes - files.nameStart(first);
    this.#reserve(names.length, end - first);
    this.#names.set(names, this.nameBytes);
    for (let index = first; index < end; index++) {
      this.nameBytes = files.nameStart(index + 1) + shift;
      this.#end(folderOf(files.folderOf(index)));
    }
  }

  /** Writes the nodes into the memory of a table, and frees its own. */
  moveTo(view: DataView, at: ReturnType<typeof positionsOf>, firstNode: number, firstByte: number): void {
    for (let node = 0; node < this.count; node++) {
      view.setInt32(at.parents + 4 * (firstNode + node), this.#parents[node], true);
      view.setUint32(at.nameStarts + 4 * (firstNode + node + 1), firstByte + this.#nameEnds[node], true);
    }
    new Uint8Array(view.buffer).set(this.#names.subarray(0, this.nameBytes), at.names + firstByte);
    for (const column of [this.#parents, this.#nameEnds, this.#names]) free(column);
  }

  #reserve(bytes: number, nodes = 1): void {
    if (this.nameBytes + bytes > this.#names.length) this.#names = grown(this.#names, this.nameBytes + bytes);
    if (this.count + nodes <= this.#parents.length) return;
    this.#parents = grown(this.#parents, this.count + nodes);
    this.#nameEnds = grown(this.#nameEnds, this.count + nodes);
  }

  #end(parent: number): void {
    this.#parents[this.count] = parent;
    this.#nameEnds[this.count++] = this.nameBytes;
  }
}

function tooMany(limit: number, what: string): ContentLayoutError {
  return new ContentLayoutError('TOO_MANY_FILES', `the torrent has more than ${limit} ${what}`);
}

const utf8 = new TextEncoder();
