import {
  type AttributeName,
  FileError,
  type FileErrorCode,
  type FileIdentity,
  type FileLayer,
  type FilePath,
  type FileState,
  type WrittenFile,
} from '../../disk/file-layer.ts';

/** A power cut keeps or loses whole sectors. */
const SECTOR_BYTES = 512;

/** The power is cut, and nothing can be written any more. */
export class PowerCutError extends Error {
  override readonly name = 'PowerCutError';
}

type Change = 'write' | 'sync' | 'resize' | 'rename' | 'setAttributes';

interface MemoryFile {
  readonly identity: string;
  /** The contents that programs see. */
  bytes: Uint8Array;
  changed: number;
  /** When another program wrote to it. */
  placed?: number;
  /** The contents at the last sync; undefined if the file is not on the disk yet. */
  durable: Uint8Array | undefined;
}

/** A new name that is not on the disk yet. */
interface Renaming {
  readonly from: string;
  readonly to: string;
  readonly replaced: MemoryFile | undefined;
}

/**
 * Files in memory with a simulated power cut. It loses random sectors of all data that was not synced, and random new names. Synced data stays.
 */
export class PowerCutFiles implements FileLayer {
  readonly #files = new Map<string, MemoryFile>();
  #renamings: Renaming[] = [];
  #made = 0;
  #clock = 0;
  #stepsLeft = Number.POSITIVE_INFINITY;
  /** Makes the next call of this method fail with this code. */
  failNext: { readonly method: Change; readonly code: FileErrorCode } | undefined;
  syncs = 0;

  /** Cuts the power after this many further changes. */
  cutAfter(steps: number): void {
    this.#stepsLeft = steps;
  }

  /** Restores the power. The files then have the contents that reached the disk. */
  restore(random: () => number): void {
    this.#stepsLeft = Number.POSITIVE_INFINITY;
    for (const { from, to, replaced } of this.#renamings.reverse()) {
      const file = this.#files.get(to);
      if (!file || this.#files.has(from) || random() < 0.5) continue;
      this.#files.set(from, file);
      if (replaced) this.#files.set(to, replaced);
      else this.#files.delete(to);
    }
    this.#renamings = [];
    for (const [name, file] of this.#files) {
      const survived = afterCut(file, random);
      const { identity } = file;
      if (survived)
        this.#files.set(name, { identity, bytes: survived, durable: survived.slice(), changed: ++this.#clock });
      else this.#files.delete(name);
    }
  }

  /** Creates or changes a file as another program would. */
  place(path: FilePath, bytes: Uint8Array): void {
    const name = path.join('/');
    const identity = this.#files.get(name)?.identity ?? String(++this.#made);
    const changed = ++this.#clock;
    this.#files.set(name, { identity, bytes: bytes.slice(), durable: bytes.slice(), changed, placed: changed });
  }

  identify(path: FilePath, kind: 'file' | 'folder' = 'file'): FileIdentity | undefined {
    const name = path.join('/');
    const file = this.#files.get(name);
    if (kind === 'file') return file && { identity: file.identity, bytes: file.bytes.length, links: 1 };
    // A folder exists as long as it contains a file.
    const isThere = [...this.#files.keys()].some((each) => each.startsWith(`${name}/`));
    return isThere ? { identity: 'folder', bytes: 0, links: 1 } : undefined;
  }

  remove(path: FilePath): void {
    this.#files.delete(path.join('/'));
  }

  /** Does nothing: a folder exists only as long as it contains a file. */
  removeFolder(): void {}

  hasOnly(): boolean {
    return false;
  }

  isUnused(): boolean {
    return this.#files.size === 0;
  }

  content(path: FilePath): Uint8Array | undefined {
    return this.#files.get(path.join('/'))?.bytes;
  }

  open(path: FilePath): FileState | undefined {
    return this.stat(path);
  }

  stat(path: FilePath): FileState | undefined {
    const file = this.#files.get(path.join('/'));
    return (
      file && { bytes: file.bytes.length, mtimeNs: BigInt(file.placed ?? 0), ctimeNs: BigInt(file.changed), inode: 1n }
    );
  }

  length(path: FilePath): number | undefined {
    return this.stat(path)?.bytes;
  }

  create(path: FilePath, bytes: number): boolean {
    if (this.#files.has(path.join('/'))) return false;
    this.resize(path, bytes);
    return true;
  }

  createWith(path: FilePath, bytes: Uint8Array): WrittenFile | undefined {
    if (!this.create(path, bytes.length)) return undefined;
    this.write(path, 0, [bytes]);
    return { state: this.stat(path)!, identity: this.#get(path).identity, hasAttributes: true };
  }

  setAttributes(path: FilePath): AttributeName[] {
    this.#step('setAttributes', path);
    this.#get(path).changed = ++this.#clock;
    return [];
  }

  rename(fromPath: FilePath, toPath: FilePath, replaces: boolean): boolean {
    const [file, from, to] = [this.#get(fromPath), fromPath.join('/'), toPath.join('/')];
    this.#step('rename', fromPath);
    if (this.#files.has(to) && !replaces) return false;
    this.#renamings.push({ from, to, replaced: this.#files.get(to) });
    this.#files.delete(from);
    this.#files.set(to, file);
    file.changed = ++this.#clock;
    return true;
  }

  resize(path: FilePath, bytes: number): void {
    this.#step('resize', path);
    const name = path.join('/');
    const file = this.#files.get(name) ?? {
      identity: String(++this.#made),
      bytes: new Uint8Array(0),
      durable: undefined,
      changed: 0,
    };
    const resized = new Uint8Array(bytes);
    resized.set(file.bytes.subarray(0, bytes));
    file.bytes = resized;
    file.changed = ++this.#clock;
    this.#files.set(name, file);
  }

  read(path: FilePath, offset: number, into: Uint8Array): void {
    const { bytes } = this.#get(path);
    if (offset + into.length > bytes.length) throw failure('TOO_SHORT', path);
    into.set(bytes.subarray(offset, offset + into.length));
  }

  write(path: FilePath, offset: number, parts: readonly Uint8Array[]): void {
    const bytes = Buffer.concat(parts);
    const file = this.#get(path);
    if (offset + bytes.length > file.bytes.length) throw new Error('written past the end');
    this.#step('write', path);
    file.bytes.set(bytes, offset);
    file.changed = ++this.#clock;
  }

  sync(paths: Iterable<FilePath>): void {
    for (const path of paths) {
      const file = this.#get(path);
      this.#step('sync', path);
      this.syncs++;
      file.durable = file.bytes.slice();
    }
    this.#renamings = [];
  }

  /** Returns a function that makes durable what these files and all names are now, and nothing that changes later. */
  protected beginSync(paths: readonly FilePath[]): () => void {
    const before = paths.map((path) => ({ path, file: this.#get(path), bytes: this.#get(path).bytes.slice() }));
    const renamings = new Set(this.#renamings);
    return () => {
      for (const { path, file, bytes } of before) {
        this.#step('sync', path);
        file.durable = bytes;
      }
      this.#renamings = this.#renamings.filter((each) => !renamings.has(each));
    };
  }

  close(): void {}

  #get(path: FilePath): MemoryFile {
    const file = this.#files.get(path.join('/'));
    if (!file) throw failure('MISSING', path);
    return file;
  }

  #step(method: Change, path: FilePath): void {
    if (this.#stepsLeft <= 0) throw new PowerCutError('the power is cut');
    this.#stepsLeft--;
    const fault = this.failNext;
    if (fault?.method !== method) return;
    this.failNext = undefined;
    throw failure(fault.code, path);
  }
}

/** A sync in the background lasts until `endSync`. */
export class BackgroundSyncFiles extends PowerCutFiles {
  #end: ((error?: Error) => void) | undefined;

  async syncInBackground(paths: readonly FilePath[]): Promise<void> {
    const makeDurable = this.beginSync(paths);
    await new Promise<void>((resolve, reject) => {
      this.#end = (error) => (error ? reject(error) : resolve());
    });
    makeDurable();
  }

  /** @param error makes the sync fail */
  endSync(error?: Error): void {
    this.#end!(error);
    this.#end = undefined;
  }
}

/** Returns the contents after a power cut; undefined if the file is lost. */
function afterCut({ bytes, durable }: MemoryFile, random: () => number): Uint8Array | undefined {
  if (!durable && random() < 0.5) return undefined;
  const before = durable ?? new Uint8Array(0);
  const length = random() < 0.5 ? bytes.length : before.length;
  const survived = new Uint8Array(length);
  for (let at = 0; at < length; at += SECTOR_BYTES) {
    const end = Math.min(at + SECTOR_BYTES, length);
    const changed = !equal(bytes.subarray(at, end), before.subarray(at, end));
    // A sector that did not change since the last sync cannot be lost.
    const source = !changed || random() < 0.5 ? before : bytes;
    survived.set(source.subarray(at, end), at);
  }
  return survived;
}

function equal(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

function failure(code: FileErrorCode, path: FilePath): FileError {
  return new FileError(code, path.join('/'), `${path.join('/')}: ${code}`);
}
