// Reads the `files` of a torrent. Two versions of a large folder have almost the same list, so entries whose bytes have not changed are
// taken from a list that was read before. That never changes the result.

import type { BencodeValue, ListItems } from './bencode.ts';
import { type ContentFile, MAX_FILES } from './content-layout.ts';
import { type FolderFile, PlainFileEntries } from './plain-file-entries.ts';
import type { PathRules } from './torrent-paths.ts';

/** Shorter lists are read in a millisecond. */
export const LEAST_KNOWN_FILES = 1_000;
const MAX_KNOWN_LISTS = 4;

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

  /** Returns the newest list that begins with this file. */
  find(first: FolderFile, rules: PathRules): KnownList | undefined {
    return this.#lists
      .map((list) => list.deref())
      .find((list) => list?.rules === rules && isSameEntry(first, list.files[0]));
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
  readonly #files: Omit<ContentFile, 'offset'>[] = [];
  /** Those of `#files` whose paths still lack the torrent's name. */
  readonly #nameless: FolderFile[] = [];
  readonly #starts: number[] = [];
  readonly #lengths: number[] = [];
  #earlier: KnownList | undefined;
  /** True while each file so far has the path and the kind of the one with its index in `#earlier`. */
  #isAlike = false;
  /** Up to this offset, the bytes equal those of `#earlier`, counted from the entry that is read next. */
  #sameUntil = 0;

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

  /** True if it has exactly the paths of an earlier list, so that they need no check. */
  get hasKnownPaths(): boolean {
    return this.#isAlike && this.#files.length === this.#earlier?.files.length;
  }

  read(at: number): number | undefined {
    const end = this.#isAlike ? this.#reuse(at, this.#earlier!) : at;
    if (end > at) return end;
    const file = this.#plain.read(at);
    this.#starts.push(at);
    this.#lengths.push(file ? this.#plain.end - at : 0);
    if (file) this.#add(file);
    return file && this.#plain.end;
  }

  take(entry: BencodeValue): void {
    this.#add(this.#options.fileOf(entry));
  }

  /** Returns the files, with paths that begin with the torrent's name. Call it once. @throws if the earlier list has another name */
  named(name: string): readonly Omit<ContentFile, 'offset'>[] {
    if (this.#earlier && this.#earlier.files[0].path[0] !== name) throw new Error('the earlier list has another name');
    for (const file of this.#nameless) file.path = file.path.toSpliced(0, 0, name);
    return this.#files;
  }

  /** Lets later lists use this one. @param files as `named` returned them, with their offsets; their paths must be valid */
  keep(files: readonly ContentFile[]): void {
    if (this.#files.length < LEAST_KNOWN_FILES) return;
    const { known, rules } = this.#options;
    const [starts, lengths] = [new Uint32Array(this.#starts), new Uint32Array(this.#lengths)];
    known?.add({ bytes: this.#bytes, rules, files, starts, lengths });
  }

  #add(file: FolderFile): void {
    const { known, rules, mayReuse, tooMany } = this.#options;
    const place = this.#files.length;
    if (place >= MAX_FILES) throw tooMany();
    if (place === 0 && mayReuse) {
      this.#earlier = known?.find(file, rules);
      this.#isAlike = this.#earlier !== undefined;
    }
    const earlier = this.#earlier?.files[place];
    this.#isAlike &&= earlier !== undefined && isSameEntry(file, earlier);
    if (this.#isAlike) this.#files.push({ ...file, path: earlier!.path });
    else {
      this.#files.push(file);
      this.#nameless.push(file);
    }
  }

  /** Takes the entries from `at` on that have the same bytes as in the earlier list. @returns the offset after them */
  #reuse(at: number, { bytes, files, starts, lengths }: KnownList): number {
    let place = this.#files.length;
    if (place === files.length) return at;
    if (at >= this.#sameUntil) this.#sameUntil = at + commonBytes(this.#bytes, at, bytes, starts[place]);
    let end = at;
    for (; place < files.length && lengths[place] > 0 && end + lengths[place] <= this.#sameUntil; place++) {
      this.#files.push(files[place]);
      this.#starts.push(end);
      this.#lengths.push(lengths[place]);
      end += lengths[place];
    }
    return end;
  }
}

function isSameEntry({ path, kind }: FolderFile, named: ContentFile): boolean {
  return (
    kind === named.kind &&
    path.length + 1 === named.path.length &&
    path.every((name, depth) => name === named.path[depth + 1])
  );
}

/** Returns how many bytes are equal from these offsets on. */
function commonBytes(one: Uint8Array, at: number, other: Uint8Array, otherAt: number): number {
  const most = Math.min(one.length - at, other.length - otherAt);
  let count = 0;
  while (count < most && one[at + count] === other[otherAt + count]) count++;
  return count;
}
