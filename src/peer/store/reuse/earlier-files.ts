import type { ContentFile } from '../../../bittorrent/files/file-table.ts';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type * as Chunker from '../../base/manifest/chunker.ts';
import { type ChunkSizes, chunkSizes } from '../../base/manifest/manifest.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { readContent } from '../base/content-reader.ts';
import { unlessFileError } from '../base/unless-file-error.ts';
import type { StoredVersion } from '../database/earlier-version.ts';
import { ChunkTable, NO_CHUNK } from './chunk-table.ts';
import { audienceOf, type ChunkFindings, NOT_FOUND, type Sought } from './earlier-messages.ts';
import type { EarlierPart, Namesake } from './recipes.ts';
import type { ChunkIndex } from './stored-index.ts';

/** Bytes that are chunked in one step. Between steps, the thread serves other downloads. */
const STEP_BYTES = 4 * 1024 * 1024;

/** Takes a chunk of the earlier version, with its position in that torrent. */
type Visit = (hash: bigint, length: number, offset: number) => void;

/**
 * The files of an earlier version. Only those that its torrent lists are read, and none is written. They may have been
 * edited or deleted, so the caller must verify all bytes.
 */
export class EarlierFiles {
  readonly #info: ContentInfo;
  readonly #disk: DiskFiles;
  readonly #scope: Scope;

  /** Returns undefined if its download folder is gone. @param scope closing it stops a search */
  static open(
    info: ContentInfo,
    { folder, follows }: Pick<StoredVersion, 'folder' | 'follows'>,
    scope: Scope,
  ): EarlierFiles | undefined {
    const disk = unlessFileError(() => new DiskFiles({ folder, follows, readOnly: true, now: scope.clock.now }));
    return disk && new EarlierFiles(info, disk, scope);
  }

  private constructor(info: ContentInfo, disk: DiskFiles, scope: Scope) {
    this.#scope = scope;
    this.#info = info;
    this.#disk = disk;
  }

  /** @param index of this version. Without one that fits, the files are chunked now */
  async search(sought: Sought, index: ChunkIndex | undefined): Promise<ChunkFindings> {
    // The peers of the new content learn which of its bytes we have. Chunks would let them test a guess for each small
    // file.
    const own = audienceOf(this.#info);
    const givesChunks = own === 'public' || (own === sought.audience && sought.isSuccessor);
    const givesPieces = givesChunks || (own === 'private' && sought.audience === 'private');
    return {
      offsets: givesChunks ? await this.#findChunks(sought, index) : new Float64Array(),
      namesakes: this.#namesakes(givesPieces ? sought.paths : []),
    };
  }

  /** Reads parts of a piece, and closes the files. @returns the indexes of those that could not be read */
  readParts(parts: readonly EarlierPart[], into: Uint8Array): number[] {
    try {
      return parts.flatMap(({ offset, begin, length }, at) =>
        this.read(offset, into.subarray(begin, begin + length)) ? [] : at,
      );
    } finally {
      this.close();
    }
  }

  /** Fills `into` from a position in the torrent. Returns false if a file is gone, too short or unreadable. */
  read(offset: number, into: Uint8Array): boolean {
    const isRead = unlessFileError(() => {
      const { files } = this.#info;
      const read = (index: number, at: number, part: Uint8Array) => this.#disk.read(files.pathOf(index), at, part);
      readContent(files, { read }, offset, into);
      return true;
    });
    return isRead ?? false;
  }

  /** Closes the files until the next read. On some systems, an open file could be neither renamed nor deleted. */
  close(): void {
    this.#disk.close();
  }

  async #findChunks(sought: Sought, index: ChunkIndex | undefined): Promise<Float64Array> {
    const table = new ChunkTable(sought.chunks);
    const offsets = new Float64Array(sought.chunks.lengths.length).fill(NOT_FOUND);
    for (const chunk of offsets.keys()) table.add(chunk);
    let missing = offsets.length;
    const found = (chunk: number, offset: number) => {
      if (chunk === NO_CHUNK || offsets[chunk] !== NOT_FOUND) return;
      offsets[chunk] = offset;
      missing--;
    };
    const visit: Visit = (hash, length, offset) => found(table.find(hash, length), offset);
    if (index?.chunkScale === sought.chunkScale) {
      table.findAll(index.chunks, (own, chunk) => found(chunk, index.chunks.offsets[own]));
    } else await this.#chunkFiles(sought, visit, () => missing === 0 || this.#scope.isClosed);
    return offsets;
  }

  #namesakes(paths: readonly string[]): Map<number, Namesake> {
    const namesakes = new Map<number, Namesake>();
    const files = this.#info.files.original;
    for (const [at, path] of paths.entries()) {
      const index = files.indexInside(path);
      if (index !== undefined) namesakes.set(at, { offset: files.offsetOf(index), length: files.lengthOf(index) });
    }
    return namesakes;
  }

  async #chunkFiles({ chunkScale, maxChunkedBytes }: Sought, visit: Visit, isOver: () => boolean): Promise<void> {
    if (isOver() || maxChunkedBytes === 0) return;
    const sizes = chunkSizes(chunkScale);
    const chunker = await import('../../base/manifest/chunker.ts');
    const window = new Uint8Array(STEP_BYTES + sizes.max + sizes.min);
    let bytes = 0;
    let nextStep = STEP_BYTES;
    for (const file of this.#info.files) {
      if (file.kind !== 'file') continue;
      for (const read of this.#chunkFile(file, window, sizes, chunker, visit)) {
        bytes += read;
        if (bytes < nextStep) continue;
        nextStep = bytes + STEP_BYTES;
        this.close();
        await new Promise<void>((resolve) => this.#scope.clock.soon(resolve));
        if (isOver() || bytes >= maxChunkedBytes) return;
      }
    }
    this.close();
  }

  /** Visits the chunks of a file as far as it can be read, and yields the number of bytes after each window. */
  *#chunkFile(
    file: ContentFile,
    window: Uint8Array,
    sizes: ChunkSizes,
    { nextChunk, endOfZeros }: typeof Chunker,
    visit: Visit,
  ): Generator<number, void> {
    let endsInZeros = false;
    for (let start = 0; start < file.length;) {
      const end = Math.min(window.length, file.length - start);
      if (!this.read(file.offset + start, window.subarray(0, end))) return;
      // A chunk that begins after STEP_BYTES may depend on bytes beyond the window.
      const last = start + end === file.length ? end : STEP_BYTES;
      let at: number = endsInZeros ? endOfZeros(window, 0, end) : 0;
      while (at < last) {
        const { hash, length } = nextChunk(window, at, end, sizes);
        visit(hash, length, file.offset + start + at);
        at += length;
      }
      endsInZeros = at === end;
      start += at;
      yield at;
    }
  }
}
