// Each call to the reading thread brings the few files that it needs, so that thread never holds the whole list of a
// large folder.

import type { ContentFile } from '../../../bittorrent/content-layout.ts';
import type { FileLayer } from '../../disk/file-layer.ts';
import { type Seal, SealedFiles } from '../ownership/sealed-files.ts';
import { PartNames } from '../part-names.ts';
import type { ContentToRead } from './storage-messages.ts';

/** The thread forgets the files of a content when it knows more than this many. */
export const MAX_KNOWN_FILES = 128;

/** A file's index, the file, and its seal: false if it is sealed as missing, and null if it is not sealed. */
type Row = readonly [
  index: number,
  path: ContentFile['path'],
  offset: number,
  length: number,
  kind: ContentFile['kind'],
  seal: Exclude<Seal, undefined> | false | null,
];

/**
 * Returns some files of a content as JSON, which passes between threads faster than objects.
 * @param sealOf null if there is none
 */
export function packFiles(
  all: readonly ContentFile[],
  indexes: readonly number[],
  sealOf: (index: number) => Seal | null,
): string {
  return JSON.stringify(
    indexes.map((index): Row => {
      const { path, offset, length, kind } = all[index];
      const seal = sealOf(index);
      return [index, path, offset, length, kind, seal === undefined ? false : seal];
    }),
  );
}

/** The files of one content that recent calls have brought. */
export class FilesToRead {
  readonly #layer: FileLayer;
  readonly #now: () => number;
  readonly #names: PartNames;
  /** By file index, with gaps. */
  readonly #all: ContentFile[];
  #known: number[] = [];
  #sealed: SealedFiles;

  constructor({ sha1, fileCount, parts, partTag }: ContentToRead, layer: FileLayer, now: () => number) {
    this.#now = now;
    this.#layer = layer;
    this.#all = new Array(fileCount);
    this.#names = new PartNames(this.#all, sha1, parts, partTag);
    this.#sealed = new SealedFiles(this.#all, layer, this.#names, this.#now);
  }

  /** Returns the files of `packFiles`, and their reader, which is valid until the next call. */
  unpack(packed: string): { indexes: number[]; files: ContentFile[]; sealed: SealedFiles } {
    if (this.#known.length > MAX_KNOWN_FILES) this.#forget();
    const indexes: number[] = [];
    const seals: [number, Seal][] = [];
    for (const [index, path, offset, length, kind, seal] of JSON.parse(packed) as Row[]) {
      if (!this.#all[index]) this.#known.push(index);
      this.#all[index] ??= { path, offset, length, kind, executable: false };
      indexes.push(index);
      if (seal !== null) seals.push([index, seal || undefined]);
    }
    this.#sealed.seal(seals);
    return { indexes, files: indexes.map((index) => this.#all[index]), sealed: this.#sealed };
  }

  close(): void {
    this.#layer.close();
  }

  #forget(): void {
    // Without its seal, nothing would show that an open file has been replaced.
    this.close();
    for (const index of this.#known) delete this.#all[index];
    this.#known = [];
    this.#sealed = new SealedFiles(this.#all, this.#layer, this.#names, this.#now);
  }
}
