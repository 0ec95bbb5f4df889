import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import { type Manifest, ZEROS } from './manifest.ts';
import { disagrees, type FieldReader, malformed, show } from './manifest-bytes.ts';

/** Files and chunks together. */
const ITEMS_PER_STEP = 2_048;

export type FileFields = Pick<Manifest, 'modes' | 'mtimesUs' | 'chunks'>;

/**
 * Reads the files of a manifest and their chunks into columns. Each version of a folder passes through here several
 * times, and the same loop in a generator takes much longer.
 */
export class ManifestFileReader {
  /** Complete once `readSome` has returned false. */
  readonly columns: FileFields;
  readonly #fields: FieldReader;
  readonly #files: FileTable;
  readonly #maxChunkBytes: number;
  readonly #hashWords: Int32Array;
  /** The next file and the next chunk. Chunks before `first[#index]` belong to the file before. */
  #index = 0;
  #chunk = 0;

  constructor(fields: FieldReader, files: FileTable, chunkCount: number, maxChunkBytes: number) {
    this.#fields = fields;
    this.#files = files;
    this.#maxChunkBytes = maxChunkBytes;
    const chunks = {
      first: new Uint32Array(files.length + 1),
      offsets: new Float64Array(chunkCount),
      lengths: new Float64Array(chunkCount),
      hashes: new BigUint64Array(chunkCount),
    };
    this.#hashWords = new Int32Array(chunks.hashes.buffer);
    this.columns = { modes: new Uint16Array(files.length), mtimesUs: new Float64Array(files.length), chunks };
  }

  /** Returns whether anything is left. @throws {ManifestError} */
  readSome(): boolean {
    const { first, lengths } = this.columns.chunks;
    for (let count = 0; count < ITEMS_PER_STEP; count++) {
      if (this.#chunk < first[this.#index]) this.#readChunk();
      else if (this.#index < this.#files.length) this.#readFile();
      else if (this.#chunk < lengths.length) throw malformed('it has fewer chunks than it says');
      else return false;
    }
    return true;
  }

  #readFile(): void {
    const { modes, mtimesUs, chunks } = this.columns;
    const index = this.#index++;
    const files = this.#files;
    let end = this.#chunk;
    if (files.isStored(index)) {
      modes[index] = this.#fields.mode();
      const isExecutable = (modes[index] & 0o100) !== 0;
      if (isExecutable !== files.isExecutable(index))
        throw disagrees(`only one makes ${show(files.pathOf(index))} executable`);
      mtimesUs[index] = this.#fields.time();
      end += this.#fields.count();
      if (end > chunks.lengths.length) throw malformed('it has more chunks than it says');
    }
    chunks.first[index + 1] = end;
  }

  #readChunk(): void {
    const { first, offsets, lengths, hashes } = this.columns.chunks;
    const index = this.#index - 1;
    const files = this.#files;
    const chunk = this.#chunk++;
    const bytes = this.#fields.count();
    this.#fields.uint64Into(this.#hashWords, chunk);
    const isTooLong = bytes > this.#maxChunkBytes && hashes[chunk] !== ZEROS;
    if (bytes === 0 || isTooLong) throw malformed('a chunk is empty or too long');
    offsets[chunk] = chunk === first[index] ? files.offsetOf(index) : offsets[chunk - 1] + lengths[chunk - 1];
    lengths[chunk] = bytes;
    if (chunk + 1 === first[index + 1] && offsets[chunk] + bytes !== files.offsetOf(index + 1)) {
      throw disagrees(`${show(files.pathOf(index))} has another length there`);
    }
  }
}
