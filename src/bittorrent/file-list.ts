// Reads the `files` of a torrent. Two versions of a large folder have almost the same list, so entries whose bytes have not changed are
// taken from a list that was read before. That never changes the result.

import type { BencodeValue, ListItems } from './bencode.ts';
import { commonBytes } from './common-bytes.ts';
import { type ContentFile, type ContentLayout, MAX_FILES, PlacedFiles } from './content-layout.ts';
import { type FolderFile, PlainFileEntries } from './plain-file-entries.ts';
import { copyShifted } from './stretches.ts';
import type { PathRules } from './torrent-paths.ts';

/** Shorter lists are read in a millisecond. */
export const LEAST_KNOWN_FILES = 1_000;
const MAX_KNOWN_LISTS = 4;
/** A list counts as a version of another if they have a file in common among this many at their beginnings. */
const FIRST_FILES = 16;
/** The search for changed entries in the earlier list may pass over all of it this many times. After that, it looks only a little ahead. */
const SEARCHES = 8;
const LITTLE_AHEAD = 4;
const COMPARED_TOGETHER = 1_024;

/** A list whose paths are valid without repairs. */
interface KnownList {
  readonly bytes: Uint8Array;
  readonly rules: PathRules;
  readonly files: readonly ContentFile[];
  /** By file index: where its entry begins in `bytes`, and its length; 0 unless `PlainFileEntries` can read it. */
  readonly starts: Uint32Array;
  readonly lengths: Uint32Array;
}

/** The long lists that were read last. It keeps none of them alive: a list goes with the files of its torrent. */
export class KnownLists {
  readonly #byFiles = new WeakMap<readonly ContentFile[], KnownList>();
  /** Newest first. */
  #lists: WeakRef<KnownList>[] = [];

  add(list: KnownList): void {
    this.#byFiles.set(list.files, list);
    this.#lists = [new WeakRef(list), ...this.#lists].slice(0, MAX_KNOWN_LISTS);
  }

  /** Adds the files of `planContent`, so that reading their torrent creates no second list. */
  addPlanned(files: readonly ContentFile[], rules: PathRules): void {
    if (files.length < LEAST_KNOWN_FILES) return;
    const none = new Uint32Array(files.length);
    this.add({ bytes: new Uint8Array(0), rules, files, starts: none, lengths: none });
  }

  /** Returns the newest list that has this file near its beginning. */
  find(file: FolderFile, rules: PathRules): KnownList | undefined {
    return this.#lists
      .map((list) => list.deref())
      .find(
        (list) => list?.rules === rules && list.files.slice(0, FIRST_FILES).some((each) => isSameEntry(file, each)),
      );
  }
}

export interface FileListOptions {
  /** See `ListItems`. */
  readonly path: readonly string[];
  /** Reads an entry that `PlainFileEntries` cannot. */
  readonly fileOf: (entry: BencodeValue) => FolderFile;
  readonly tooMany: () => Error;
  readonly rules: PathRules;
  /** Gets this list, if it is long. */
  readonly known: KnownLists | undefined;
  readonly mayReuse: boolean;
}

/** The list can be most of a torrent, so each entry is turned into a file immediately and not kept. */
export class FileList implements ListItems {
  readonly path: readonly string[];
  readonly #bytes: Uint8Array;
  readonly #options: FileListOptions;
  readonly #plain: PlainFileEntries;
  readonly #files = new PlacedFiles();
  /** The paths that still have a gap for the torrent's name. */
  readonly #nameless: string[][] = [];
  readonly #newPaths = new Set<readonly string[]>();
  /** By file index, with room to spare. */
  #starts = new Uint32Array(FIRST_FILES);
  #lengths = new Uint32Array(FIRST_FILES);
  #earlier: KnownList | undefined;
  /** The index in `#earlier` of the entry that is expected next. It only grows, so no entry is taken twice. */
  #next = 0;
  /** How many entries of `#earlier` the searches have looked at. */
  #searched = 0;

  constructor(bytes: Uint8Array, options: FileListOptions) {
    this.path = options.path;
    this.#bytes = bytes;
    this.#options = options;
    this.#plain = new PlainFileEntries(bytes);
  }

  /** True if it has used an earlier list. The decoder has then counted up to MAX_FILES values too few. */
  get isReused(): boolean {
    return this.#earlier !== undefined;
  }

  /** After `layOut`: the paths that the earlier list lacks; undefined without such a list. The others are valid among themselves. */
  get newPaths(): Set<readonly string[]> | undefined {
    return this.#earlier && this.#newPaths;
  }

  read(at: number): number | undefined {
    const end = this.#earlier ? this.#reuse(at, this.#earlier) : at;
    if (end > at) return end;
    const file = this.#plain.read(at);
    this.#reserve(1);
    this.#starts[this.#files.count] = at;
    this.#lengths[this.#files.count] = file ? this.#plain.end - at : 0;
    if (file) this.#add(file);
    return file && this.#plain.end;
  }

  take(entry: BencodeValue): void {
    this.#add(this.#options.fileOf(entry));
  }

  /**
   * Returns the layout, with paths that begin with the torrent's name. Call it once.
   * @throws {ContentLayoutError}; also if the earlier list has another name
   */
  layOut(name: string, pieceLength: number): ContentLayout {
    if (this.#earlier && this.#earlier.files[0].path[0] !== name) throw new Error('the earlier list has another name');
    for (const path of this.#nameless) path[0] = name;
    return this.#files.layOut(name, true, pieceLength);
  }

  /** Lets later lists use this one. @param files from `layOut`; their paths must be valid */
  keep(files: readonly ContentFile[]): void {
    if (this.#files.count < LEAST_KNOWN_FILES) return;
    const { known, rules } = this.#options;
    known?.add({ bytes: this.#bytes, rules, files, starts: this.#starts, lengths: this.#lengths });
  }

  #add(file: FolderFile): void {
    const { known, rules, mayReuse, tooMany } = this.#options;
    const index = this.#files.count;
    if (index >= MAX_FILES) throw tooMany();
    if (index < FIRST_FILES && mayReuse && file.kind === 'file') this.#earlier ??= known?.find(file, rules);
    const earlier = this.#earlier && this.#seek(file, this.#earlier);
    // Each file gets its final form now. A form that lasted only until the end of the list would outlive the collector's quick rounds.
    if (!earlier) {
      const path = file.path.toSpliced(0, 0, '');
      this.#nameless.push(path);
      if (file.kind === 'file' && (this.#earlier || index < FIRST_FILES)) this.#newPaths.add(path);
      this.#files.add({ ...file, path });
    } else if (earlier.length === file.length && earlier.executable === file.executable) {
      this.#files.copy(this.#earlier!.files, this.#next - 1, this.#next);
    } else this.#files.add({ ...file, path: earlier.path });
  }

  /** Looks ahead for an entry with the same path and kind, and continues after it. */
  #seek(file: FolderFile, { files }: KnownList): ContentFile | undefined {
    // Pad files far apart may have the same name.
    const isNear = file.kind !== 'file' || this.#searched > SEARCHES * files.length;
    const end = isNear ? Math.min(files.length, this.#next + LITTLE_AHEAD) : files.length;
    let index = this.#next;
    while (index < end && !isSameEntry(file, files[index])) index++;
    this.#searched += index - this.#next;
    if (index === end) return undefined;
    this.#next = index + 1;
    return files[index];
  }

  /** Takes the entries from `at` on that have the same bytes as in the earlier list. @returns the offset after them */
  #reuse(at: number, { bytes, files, starts, lengths }: KnownList): number {
    const first = this.#next;
    if (first === files.length || lengths[first] === 0) return at;
    const most = lengths.subarray(first, Math.min(files.length, first + COMPARED_TOGETHER));
    const firstOdd = most.indexOf(0);
    let next = first + (firstOdd < 0 ? most.length : firstOdd);
    const bytesUpTo = (end: number) => starts[end - 1] + lengths[end - 1] - starts[first];
    const common = commonBytes(
      this.#bytes.subarray(at),
      bytes.subarray(starts[first], starts[first] + bytesUpTo(next)),
    );
    if (common < bytesUpTo(next)) for (next = first; bytesUpTo(next + 1) <= common; ) next++;
    if (next === first) return at;
    const index = this.#files.count;
    if (index + next - first > MAX_FILES) throw this.#options.tooMany();
    this.#reserve(next - first);
    copyShifted(starts.subarray(first, next), at - starts[first], this.#starts, index);
    this.#lengths.set(lengths.subarray(first, next), index);
    this.#files.copy(files, first, next);
    this.#next = next;
    return at + bytesUpTo(next);
  }

  #reserve(count: number): void {
    const needed = this.#files.count + count;
    if (needed <= this.#starts.length) return;
    const room = Math.max(2 * needed, (this.#earlier?.files.length ?? 0) + FIRST_FILES);
    [this.#starts, this.#lengths] = [this.#starts, this.#lengths].map((full) => {
      const larger = new Uint32Array(room);
      larger.set(full);
      return larger;
    });
  }
}

function isSameEntry({ path, kind }: FolderFile, named: ContentFile): boolean {
  if (kind !== named.kind || path.length + 1 !== named.path.length) return false;
  // Neighbours differ in their last names.
  for (let depth = path.length; depth > 0; depth--) if (path[depth - 1] !== named.path[depth]) return false;
  return true;
}
