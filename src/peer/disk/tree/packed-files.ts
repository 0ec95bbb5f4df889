// The files of a scan as JSON. They take a third of the memory of objects, and pass to another thread in one step. The paths alone decide
// where a batch ends, so a change leaves all other batches as they are, and those need not be unpacked.

import { hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import type { FoundFile, PackedFiles } from './source.ts';

/** On average. Few enough that their objects are gone before the collector moves them to the old generation. */
const BATCH_FILES = 127;

/** A `FoundFile` without the names of its fields, which would double the size of a batch. */
type FileRow = ReturnType<typeof rowOf>;

export class FilePacker {
  readonly #packed = { batches: [] as string[], ends: [] as string[], count: 0, empty: [] as string[], unsettled: 0 };
  readonly #rows: FileRow[] = [];
  readonly #known: ReadonlySet<string> | undefined;

  /** @param known the `digestOf` batches that the receiver has. The result has the digest in place of such a batch */
  constructor(known?: ReadonlySet<string>) {
    this.#known = known;
  }

  /** Takes the files in their order. */
  add(file: FoundFile): this {
    const path = file.path.join('/');
    this.#packed.count++;
    if (file.length === 0) this.#packed.empty.push(path);
    if (!file.isSettled) this.#packed.unsettled++;
    this.#rows.push(rowOf(file));
    if (crc32(path) % BATCH_FILES === 0) this.#endBatch();
    return this;
  }

  finish(): PackedFiles {
    if (this.#rows.length > 0) this.#endBatch();
    return this.#packed;
  }

  #endBatch(): void {
    this.#packed.ends.push(this.#rows.at(-1)![0].join('/'));
    const batch = JSON.stringify(this.#rows.splice(0));
    const digest = this.#known?.size && digestOf(batch);
    this.#packed.batches.push(digest && this.#known!.has(digest) ? digest : batch);
  }
}

export function digestOf(batch: string): string {
  return hash('sha256', batch, 'base64');
}

/** Returns the files in their order. Each call parses them again. */
export function* filesIn({ batches }: Pick<PackedFiles, 'batches'>): Generator<FoundFile, undefined> {
  for (const batch of batches) {
    for (const [path, length, executable, mode, mtimeUs, changed, inode, isSettled] of JSON.parse(batch) as FileRow[]) {
      yield { path, length, executable, mode, mtimeUs, state: { bytes: length, changed, inode }, isSettled };
    }
  }
}

/** @param path with slashes */
export function fileIn({ batches, ends }: PackedFiles, path: string): FoundFile | undefined {
  const index = ends.findIndex((end) => end >= path);
  return index < 0 ? undefined : byPath([batches[index]]).get(path);
}

/** Returns the paths of the files that only one scan has, or that have another state in it. */
export function differentFiles(one: PackedFiles, other: PackedFiles): string[] {
  const [ours, theirs] = [new Set(one.batches), new Set(other.batches)];
  const [before, after] = [byPath([...ours.difference(theirs)]), byPath([...theirs.difference(ours)])];
  const paths = new Set([...before.keys(), ...after.keys()]);
  return [...paths].filter((path) => !haveSameState(before.get(path), after.get(path)));
}

function haveSameState(one: FoundFile | undefined, other: FoundFile | undefined): boolean {
  if (!one || !other || one.mode !== other.mode || one.length !== other.length) return false;
  return one.state.changed === other.state.changed && one.state.inode === other.state.inode;
}

/** Returns what a scan would find after these changes. @param changes by path; undefined for a file that is gone */
export function withFiles(files: PackedFiles, changes: ReadonlyMap<string, FoundFile | undefined>): PackedFiles {
  const [batches, ends] = [[...files.batches], [...files.ends]];
  let { count, unsettled } = files;
  for (const [path, file] of changes) {
    const found = ends.findIndex((end) => end >= path);
    const first = found < 0 ? Math.max(0, ends.length - 1) : found;
    // Without its last file, a batch merges with the next one.
    const batchCount = !file && ends[first] === path ? 2 : 1;
    const some = byPath(batches.slice(first, first + batchCount));
    const former = some.get(path);
    count += Number(file !== undefined) - Number(former !== undefined);
    unsettled += Number(file?.isSettled === false) - Number(former?.isSettled === false);
    if (file) some.set(path, file);
    else some.delete(path);
    const packer = new FilePacker();
    for (const each of [...some.keys()].sort()) packer.add(some.get(each)!);
    const packed = packer.finish();
    batches.splice(first, batchCount, ...packed.batches);
    ends.splice(first, batchCount, ...packed.ends);
  }
  const emptied = changes.keys().filter((path) => changes.get(path)?.length === 0);
  return {
    batches,
    ends,
    count,
    unsettled,
    empty: [...files.empty.filter((path) => !changes.has(path)), ...emptied].sort(),
  };
}

function byPath(batches: readonly string[]): Map<string, FoundFile> {
  return new Map(filesIn({ batches }).map((file) => [file.path.join('/'), file]));
}

function rowOf({ path, length, executable = false, mode, mtimeUs, state, isSettled }: FoundFile) {
  return [path, length, executable, mode, mtimeUs, state.changed, state.inode, isSettled] as const;
}
