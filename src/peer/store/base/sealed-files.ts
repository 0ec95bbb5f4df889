import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import { LazyMap } from '../../../runtime/lazy-collections.ts';
import { FileError, type FileLayer, type FilePath, type FileState, isSameState } from '../../disk/file-layer.ts';
import type { PartNames } from './part-names.ts';

/** A file is checked for changes at most this often while it is read, so wrong data is sent for no longer than this. */
export const RECHECK_MS = 100;

/** States of some files of a content, by index; undefined if a file is missing. */
export type FileStates = ReadonlyMap<number, FileState | undefined>;

/**
 * The state in which a file may be read, or `writing` while this peer writes to it. The writer then looks for changes
 * itself.
 */
export type Seal = FileState | undefined | 'writing';

type Layer = Pick<FileLayer, 'stat' | 'open' | 'read' | 'readOnce' | 'close'>;

/** With more files than this, a small one would be closed before it is needed again. */
const FEW_FILES = 128;
/** Returns null for a file that may be read in any state. */
export type SealOf = (index: number) => Seal | null;

const NEVER = Number.NEGATIVE_INFINITY;

/** The last check of a file that may still be open. */
interface LastStat {
  /** Undefined if it was opened without a stat. */
  readonly inode: bigint | undefined;
  readonly atMs: number;
}

/**
 * The files of a content, read for uploads. Each is sealed in the state in which this peer last verified or wrote it. A
 * file that changes or disappears after that is no longer sent: it may contain the user's private data, and other peers
 * would ban us.
 */
export class SealedFiles {
  readonly all: FileTable;
  readonly #layer: Layer;
  readonly #names: PartNames;
  readonly #sealOf: SealOf;
  readonly #now: () => number;
  /** By file index. */
  readonly #lastStats = new LazyMap<number, LastStat>();

  constructor(all: FileTable, layer: Layer, names: PartNames, sealOf: SealOf, now: () => number) {
    this.all = all;
    this.#layer = layer;
    this.#names = names;
    this.#sealOf = sealOf;
    this.#now = now;
  }

  /** Returns the files at `indexes` whose state has changed, with the new state. @throws {FileError} */
  changed(indexes: readonly number[]): FileStates {
    const changed = new Map<number, FileState | undefined>();
    for (const index of indexes) {
      const seal = this.#sealOf(index);
      if (seal === null || seal === 'writing') continue;
      const state = this.#layer.stat(this.#names.path(index));
      if (!isSameState(state, seal)) changed.set(index, state);
    }
    return changed;
  }

  /** @throws {FileError} as `FileLayer.read`; CHANGED */
  read(index: number, offset: number, into: Uint8Array): void {
    if (this.all.length > FEW_FILES && this.#readWhole(index, into)) return;
    this.use(index, (path) => this.#layer.read(path, offset, into));
  }

  /**
   * Checks a file, and calls `act` with the path that it has now.
   * @throws {FileError} as `FileLayer.stat`; MISSING, CHANGED
   */
  use<Result>(index: number, act: (path: FilePath) => Result): Result {
    const seal = this.#sealOf(index);
    if (!this.#lastStats.has(index) && this.#lastStats.size >= FEW_FILES) this.close();
    return this.#names.use(index, (path) => {
      if (seal !== null && seal !== 'writing') this.#inspect(index, path, seal);
      else if (!this.#lastStats.has(index)) this.#lastStats.set(index, { inode: undefined, atMs: NEVER });
      return act(path);
    });
  }

  close(): void {
    this.#layer.close();
    this.#lastStats.clear();
  }

  /** Reads a finished, unchanged file if all of it is wanted. @returns false if it is any other case */
  #readWhole(index: number, into: Uint8Array): boolean {
    const seal = this.#sealOf(index);
    if (seal === 'writing' || seal?.bytes !== into.length || this.#names.isPart(index)) return false;
    return this.#layer.readOnce?.(this.all.pathOf(index), into, (state) => isSameState(state, seal)) ?? false;
  }

  #inspect(index: number, path: FilePath, seal: FileState | undefined): void {
    const now = this.#now();
    const last = this.#lastStats.get(index);
    // The path may lead to another file than the open one.
    if (last && last.inode !== seal?.inode) this.close();
    else if (last && now - last.atMs < RECHECK_MS) return;
    const state = this.#layer.open(path) ?? this.#layer.stat(path);
    if (state === undefined || !isSameState(state, seal)) {
      // Close the wrong file, so that it is not read after the user restores the right one.
      this.close();
      throw changeError(path, state);
    }
    this.#lastStats.set(index, { inode: state.inode, atMs: now });
  }
}

/** Returns the error for a file that changed since it was verified. @param state undefined if the file is missing */
export function changeError(path: FilePath, state: FileState | undefined): FileError {
  const name = path.join('/');
  if (!state) return new FileError('MISSING', name, `${name} no longer exists; put it back`);
  return new FileError('CHANGED', name, `${name} was changed by another program; put it back as it was`);
}
