// The files of a scan as JSON. They take a third of the memory of objects, and pass to another thread in one step. Most scans of a
// watched folder are only compared, and never unpacked.

import type { FoundFile, PackedFiles } from './source.ts';

/** Few enough that their objects are gone before the collector moves them to the old generation. */
const BATCH_FILES = 250;

/** A `FoundFile` without the names of its fields, which would double the size of a batch. */
type FileRow = ReturnType<typeof rowOf>;

export class FilePacker {
  readonly #batches: string[] = [];
  readonly #rows: FileRow[] = [];
  readonly #empty: string[] = [];
  #count = 0;
  #areSettled = true;

  add(file: FoundFile): this {
    this.#count++;
    if (file.length === 0) this.#empty.push(file.path.join('/'));
    this.#areSettled &&= file.isSettled;
    if (this.#rows.push(rowOf(file)) === BATCH_FILES) this.#endBatch();
    return this;
  }

  finish(): PackedFiles {
    this.#endBatch();
    return { batches: this.#batches, count: this.#count, empty: this.#empty, areSettled: this.#areSettled };
  }

  #endBatch(): void {
    this.#batches.push(JSON.stringify(this.#rows.splice(0)));
  }
}

/** Returns the files in their order. Each call parses them again. */
export function* filesIn({ batches }: Pick<PackedFiles, 'batches'>): Generator<FoundFile, undefined> {
  for (const batch of batches) {
    for (const [path, length, executable, mode, mtimeUs, changed, inode, isSettled] of JSON.parse(batch) as FileRow[]) {
      yield { path, length, executable, mode, mtimeUs, state: { bytes: length, changed, inode }, isSettled };
    }
  }
}

function rowOf({ path, length, executable = false, mode, mtimeUs, state, isSettled }: FoundFile) {
  return [path, length, executable, mode, mtimeUs, state.changed, state.inode, isSettled] as const;
}
