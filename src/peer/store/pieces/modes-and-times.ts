import { LazySet } from '../../../runtime/lazy-collections.ts';
import type { AttributeName, FileAttributes } from '../../disk/file-layer.ts';
import type { NotCopied } from '../../disk/tree/tree.ts';
import type { FileEdits, StoreFiles } from '../ownership/file-edits.ts';
import type { SourceAttributes } from './source-attributes.ts';

const NOT_KEPT = 'this disk does not keep it';
const LINKED = 'the file has a second name (a hard link), which would change too';

export interface ModesAndTimesOptions extends StoreFiles {
  readonly edits: FileEdits;
}

/**
 * Gives the files that this peer created the modes and times of their sources. Each file gets them once, so that they do not undo
 * what the user does later. Methods take a file's index in the torrent, and throw `FileError`.
 */
export class ModesAndTimes {
  readonly #store: ModesAndTimesOptions;
  /** Undefined without a manifest, and while there is nothing to do. */
  #source: (() => SourceAttributes) | undefined;
  /** Files that do not have their final attributes yet. Empty without `#source`. */
  readonly #due = new LazySet<number>();
  /** What the disk did not keep. */
  #failures: NotCopied[] = [];

  constructor(options: ModesAndTimesOptions) {
    this.#store = options;
  }

  get source(): SourceAttributes | undefined {
    return this.#source?.();
  }

  /** Files that `complete` has not seen since they were written. */
  get due(): number[] {
    return [...this.#due];
  }

  /** @param due existing files that may not have these attributes */
  begin(source: () => SourceAttributes, due: readonly number[]): void {
    this.#source = source;
    for (const index of due) this.#due.add(index);
  }

  /** Takes note that a file was created or written to, so that its time is the current one. */
  written(index: number): void {
    if (this.#source) this.#due.add(index);
  }

  /** Gives an unfinished file its mode, if that is known. @returns whether it tried */
  unfinished(index: number): boolean {
    return this.#source !== undefined && this.#apply(index, this.#source().unfinished(index)) !== undefined;
  }

  /** Allows writing again to a file that got the mode of a read-only source. Call it within `FileEdits.change`. */
  unlock(index: number): void {
    const { files, names, own } = this.#store;
    const { source } = this;
    if (source?.isReadOnly(index) && !own.isFound(index))
      files.setAttributes(names.path(index), source.unfinished(index));
  }

  /** Gives a complete file its mode and time, if it is due. @returns whether it tried */
  complete(index: number): boolean {
    if (!this.#source || !this.#due.has(index)) return false;
    const missing = this.#apply(index, this.#source().complete(index));
    for (const what of missing ?? []) {
      const path = this.#store.info.files.pathOf(index);
      const isLinked = (this.#store.files.identify(this.#store.names.path(index))?.links ?? 1) > 1;
      const reason = isLinked ? LINKED : NOT_KEPT;
      this.#failures.push({ path: path.slice(path.length > 1 ? 1 : 0).join('/'), what, reason });
    }
    // A file that is hashed again may turn out to be unchanged.
    if (missing) this.#due.delete(index);
    return missing !== undefined;
  }

  /** Forgets the manifest. @returns what the disk did not keep */
  end(): NotCopied[] {
    const failures = this.#failures;
    this.#source = undefined;
    this.#due.clear();
    this.#failures = [];
    return failures;
  }

  /** @returns what the disk did not keep; undefined for a file of the user */
  #apply(index: number, attributes: FileAttributes): AttributeName[] | undefined {
    const { info, files, names, own, edits } = this.#store;
    edits.inspectNumbered(index);
    if (!own.isCreated(index)) return undefined;
    const apply = () => files.setAttributes(names.path(index), attributes);
    if (info.files.lengthOf(index) === 0) return apply();
    // An edit keeps its time.
    if (edits.hasOtherBytes(index)) return undefined;
    return edits.change(index, (wasChanged) => (wasChanged ? undefined : apply()));
  }
}
