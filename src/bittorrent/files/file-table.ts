// The files of a torrent, as columns in one block of memory. A table never changes, so all threads use the same one.
// A path becomes text only when somebody asks for it.

import { type FileColumns, FLAGS, KIND_FLAGS, NO_FOLDER, type Nodes, positionsOf, TOP } from './file-columns.ts';
import { PathIndex } from './path-index.ts';

/**
 * - `file`: bytes on disk.
 * - `pad`: zeros that are not stored on disk (BEP 47).
 * - `link`: a symbolic link (BEP 47), which has no bytes. `ContentInfo.linkTargets` has its target.
 */
export type FileKind = 'file' | 'pad' | 'link';

/** One row of a table, for code that deals with a few files. */
export interface ContentFile {
  /**
   * Names relative to the download folder. In a folder torrent the first is the torrent's name. Meaningless for pad
   * files.
   */
  readonly path: readonly string[];
  /** The path in the torrent, if `path` had to be changed because the system or the disk cannot store it. */
  readonly torrentPath?: readonly string[];
  /** In bytes. */
  readonly length: number;
  /** Position of the file's first byte in the torrent. */
  readonly offset: number;
  readonly kind: FileKind;
  readonly executable: boolean;
}

/** `index` is a file's position in the torrent. */
export class FileTable implements Nodes {
  readonly columns: FileColumns;
  /** The number of files, with pad files and links. */
  readonly length: number;
  readonly #view: DataView;
  readonly #parentsAt: number;
  readonly #nameStartsAt: number;
  readonly #flagsAt: number;
  /**
   * The garbage collector does not count shared memory, and would let the tables of many versions pile up. It counts
   * this buffer of the same size, which is never touched and so takes no pages.
   */
  // biome-ignore lint/correctness/noUnusedPrivateClassMembers: it only has to exist
  readonly #weight: Uint8Array | undefined;
  #names: Buffer | undefined;
  #index: PathIndex | undefined;
  #original: FileTable | undefined;
  /** Neighbours share their folder. */
  #lastFolder: { readonly folder: number; readonly path: readonly string[]; text?: string } | undefined;
  /** Several calls in a row usually ask for the same file. */
  #lastFile: { readonly index: number; readonly path: readonly string[] } | undefined;

  constructor(columns: FileColumns) {
    const { memory, fileCount, folderCount } = columns;
    const { parents, nameStarts, flags } = positionsOf(fileCount, folderCount);
    this.columns = columns;
    this.length = fileCount;
    this.#view = new DataView(memory);
    this.#parentsAt = parents;
    this.#nameStartsAt = nameStarts;
    this.#flagsAt = flags;
    this.#weight = memory instanceof SharedArrayBuffer ? Buffer.allocUnsafeSlow(memory.byteLength) : undefined;
  }

  get top(): string {
    return this.columns.top;
  }

  /** Of all files together, in bytes. */
  get size(): number {
    return this.offsetOf(this.length);
  }

  /** Returns the same files under another first name. */
  withTop(top: string): FileTable {
    return top === this.top ? this : new FileTable({ ...this.columns, top });
  }

  /** The table with the paths that the torrent gives below `top`. */
  get original(): FileTable {
    const { original } = this.columns;
    if (!original) return this;
    this.#original ??= new FileTable(original);
    return this.#original;
  }

  get hasRenamedFiles(): boolean {
    return this.columns.original !== undefined;
  }

  // ---- Files ----

  /** Returns the position of a file's first byte in the torrent; for `length`, the total size. */
  offsetOf(index: number): number {
    return this.#view.getFloat64(8 * index, true);
  }

  lengthOf(index: number): number {
    return this.offsetOf(index + 1) - this.offsetOf(index);
  }

  flagsOf(index: number): number {
    return this.#view.getUint8(this.#flagsAt + index);
  }

  kindOf(index: number): FileKind {
    const flags = this.flagsOf(index);
    return flags & FLAGS.pad ? 'pad' : flags & FLAGS.link ? 'link' : 'file';
  }

  /** Returns false for pad files and links. */
  isStored(index: number): boolean {
    return (this.flagsOf(index) & KIND_FLAGS) === 0;
  }

  /** Returns whether a file is stored, and is not empty. */
  hasBytes(index: number): boolean {
    return this.isStored(index) && this.lengthOf(index) > 0;
  }

  isExecutable(index: number): boolean {
    return (this.flagsOf(index) & FLAGS.executable) !== 0;
  }

  /** Returns the last name in the path of a file. */
  nameOf(index: number): string {
    return this.folderOf(index) === NO_FOLDER ? this.top : this.#nodeName(index);
  }

  /** See `ContentFile.path`. */
  pathOf(index: number): readonly string[] {
    if (this.#lastFile?.index !== index) {
      this.#lastFile = { index, path: [...this.folderPath(this.folderOf(index)), this.nameOf(index)] };
    }
    return this.#lastFile.path;
  }

  /** Returns the path of a file with slashes. */
  textOf(index: number): string {
    const folder = this.folderOf(index);
    if (folder === NO_FOLDER) return this.top;
    const last = this.#useFolder(folder);
    last.text ??= `${last.path.join('/')}/`;
    return last.text + this.#nodeName(index);
  }

  /** Returns the path of a file inside the content's folder, with slashes. It is empty for a single file. */
  insideOf(index: number): string {
    return this.textOf(index).slice(this.top.length + 1);
  }

  /** See `ContentFile.torrentPath`. */
  isRenamed(index: number): boolean {
    return (this.flagsOf(index) & FLAGS.renamed) !== 0;
  }

  at(index: number): ContentFile {
    const file = {
      path: this.pathOf(index),
      length: this.lengthOf(index),
      offset: this.offsetOf(index),
      kind: this.kindOf(index),
      executable: this.isExecutable(index),
    };
    return this.isRenamed(index) ? { ...file, torrentPath: this.original.pathOf(index) } : file;
  }

  /** Finds a stored file. The first call takes time in proportion to the table. @param text as from `textOf` */
  indexOf(text: string): number | undefined {
    const [top, ...inside] = text.split('/');
    return top === this.top ? this.pathIndex.find(inside) : undefined;
  }

  /** The same for a path as from `insideOf`. */
  indexInside(text: string): number | undefined {
    return this.pathIndex.find(text === '' ? [] : text.split('/'));
  }

  /** Returns the indexes of the stored files, in order. */
  *stored(): Generator<number, undefined> {
    for (let index = 0; index < this.length; index++) if (this.isStored(index)) yield index;
  }

  /** Returns whether a stored file or a folder has this path. @param text as from `textOf` */
  has(text: string): boolean {
    return this.indexOf(text) !== undefined || this.folderAt(text) !== undefined;
  }

  /** Returns the indexes of the files that pass a test, in order. */
  where(test: (index: number) => unknown): number[] {
    const indexes: number[] = [];
    for (let index = 0; index < this.length; index++) if (test(index)) indexes.push(index);
    return indexes;
  }

  count(test: (index: number) => unknown): number {
    let count = 0;
    for (let index = 0; index < this.length; index++) if (test(index)) count++;
    return count;
  }

  some(test: (index: number) => unknown): boolean {
    for (let index = 0; index < this.length; index++) if (test(index)) return true;
    return false;
  }

  *[Symbol.iterator](): Generator<ContentFile, undefined> {
    for (let index = 0; index < this.length; index++) yield this.at(index);
  }

  // ---- Folders ----

  /** Folders are numbered from TOP on, each after the one that contains it. Those of pad files count too. */
  get folderCount(): number {
    return this.columns.folderCount;
  }

  /** Returns the folder that contains a file, or any other node. */
  folderOf(node: number): number {
    return this.#view.getInt32(this.#parentsAt + 4 * node, true);
  }

  folderAbove(folder: number): number {
    return this.folderOf(this.length + folder);
  }

  folderName(folder: number): string {
    return folder === TOP ? this.top : this.#nodeName(this.length + folder);
  }

  /** Finds a folder. @param text its names from `top` on, with slashes */
  folderAt(text: string): number | undefined {
    const [top, ...inside] = text.split('/');
    return top === this.top && this.folderCount > 0 ? this.pathIndex.findFolder(inside) : undefined;
  }

  /** Returns its names from `top` on. */
  folderPath(folder: number): readonly string[] {
    return this.#useFolder(folder).path;
  }

  /** Returns the folders that directly contain a file that passes a test, in order. */
  foldersWith(test: (index: number) => unknown): number[] {
    const isFound = new Uint8Array(this.folderCount);
    for (let index = 0; index < this.length; index++) {
      const folder = this.folderOf(index);
      if (isFound[folder] === 0 && test(index)) isFound[folder] = 1;
    }
    return [...isFound.keys()].filter((folder) => isFound[folder] === 1);
  }

  // ---- For the modules that work on the bytes of its nodes ----

  get names(): Buffer {
    this.#names ??= Buffer.from(this.columns.memory, this.#flagsAt + this.length);
    return this.#names;
  }

  nameStart(node: number): number {
    return this.#view.getUint32(this.#nameStartsAt + 4 * node, true);
  }

  get pathIndex(): PathIndex {
    this.#index ??= new PathIndex(this);
    return this.#index;
  }

  #nodeName(node: number): string {
    return this.names.toString('utf8', this.nameStart(node), this.nameStart(node + 1));
  }

  #useFolder(folder: number): { readonly path: readonly string[]; text?: string } {
    if (this.#lastFolder?.folder !== folder) {
      const path: string[] = [];
      for (let at = folder; at !== NO_FOLDER; at = this.folderAbove(at)) path.push(this.folderName(at));
      this.#lastFolder = { folder, path: path.reverse() };
    }
    return this.#lastFolder;
  }
}
