import type { ContentFile } from '../../../bittorrent/content-layout.ts';
import { FileError, type FileLayer, type FilePath, type FileState, isSameState } from '../../disk/file-layer.ts';
import type { PartNames } from '../part-names.ts';

/** A file is checked for changes at most this often while it is read, so wrong data is sent for no longer than this. */
export const LOOK_MS = 100;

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
const NEVER = Number.NEGATIVE_INFINITY;

interface Sealed {
  /** The file's index. */
  readonly index: number;
  state: FileState | undefined;
  isWritten: boolean;
  lookedAtMs: number;
}

/**
 * The files of a content, read for uploads. Each is sealed in the state in which this peer last verified or wrote it. A
 * file that changes or disappears after that is no longer sent: it may contain the user's private data, and other peers
 * would ban us.
 */
export class SealedFiles {
  /** All files, in the torrent's order. */
  readonly all: readonly ContentFile[];
  readonly #layer: Layer;
  readonly #names: PartNames;
  readonly #now: () => number;
  /** By final path. */
  readonly #sealed = new Map<FilePath, Sealed>();

  constructor(all: readonly ContentFile[], layer: Layer, names: PartNames, now: () => number) {
    this.all = all;
    this.#layer = layer;
    this.#names = names;
    this.#now = now;
  }

  /** From now on, reads these files only in these states. @param seals by file index */
  seal(seals: Iterable<readonly [number, Seal]>): void {
    for (const [index, seal] of seals) {
      const sealed = this.#sealed.get(this.all[index].path) ?? this.#add(index);
      sealed.isWritten = seal === 'writing';
      if (seal === 'writing') continue;
      if (sealed.state && sealed.state.inode !== seal?.inode) {
        // The path leads to another file than the open one.
        this.#layer.close();
        sealed.lookedAtMs = NEVER;
      }
      sealed.state = seal;
    }
  }

  /** Returns the files at `indexes` whose state has changed, with the new state. @throws {FileError} */
  changed(indexes: readonly number[]): FileStates {
    const changed = new Map<number, FileState | undefined>();
    for (const index of indexes) {
      const { path } = this.all[index];
      const sealed = this.#sealed.get(path);
      if (!sealed || sealed.isWritten) continue;
      const state = this.#layer.stat(this.#names.path(index));
      if (!isSameState(state, sealed.state)) changed.set(index, state);
    }
    return changed;
  }

  /** @param path the final one @throws {FileError} as `FileLayer.read`; CHANGED */
  read(path: FilePath, offset: number, into: Uint8Array): void {
    if (this.all.length > FEW_FILES && this.#readWhole(path, into)) return;
    this.use(path, (now) => this.#layer.read(now, offset, into));
  }

  /**
   * Checks a file, and calls `act` with the path that it has now.
   * @throws {FileError} as `FileLayer.stat`; MISSING, CHANGED
   */
  use<Result>(path: FilePath, act: (now: FilePath) => Result): Result {
    const sealed = this.#sealed.get(path);
    if (!sealed) return act(path);
    return this.#names.use(sealed.index, (now) => {
      if (!sealed.isWritten) this.#look(now, sealed);
      return act(now);
    });
  }

  close(): void {
    this.#layer.close();
  }

  /** Reads a finished, unchanged file if all of it is wanted. @returns false if it is any other case */
  #readWhole(path: FilePath, into: Uint8Array): boolean {
    const sealed = this.#sealed.get(path);
    if (sealed?.state?.bytes !== into.length || sealed.isWritten || this.#names.isPart(sealed.index)) return false;
    return this.#layer.readOnce?.(path, into, (state) => isSameState(state, sealed.state)) ?? false;
  }

  #add(index: number): Sealed {
    const sealed: Sealed = { index, state: undefined, isWritten: false, lookedAtMs: NEVER };
    this.#sealed.set(this.all[index].path, sealed);
    return sealed;
  }

  #look(path: FilePath, sealed: Sealed): void {
    const now = this.#now();
    if (now - sealed.lookedAtMs < LOOK_MS) return;
    const state = this.#layer.open(path) ?? this.#layer.stat(path);
    if (state === undefined || !isSameState(state, sealed.state)) {
      // Close the wrong file, so that it is not read after the user restores the right one.
      this.#layer.close();
      throw changeError(path, state);
    }
    sealed.lookedAtMs = now;
  }
}

/** Returns the error for a file that changed since it was verified. @param state undefined if the file is missing */
export function changeError(path: FilePath, state: FileState | undefined): FileError {
  const name = path.join('/');
  if (!state) return new FileError('MISSING', name, `${name} no longer exists; put it back`);
  return new FileError('CHANGED', name, `${name} was changed by another program; put it back as it was`);
}
