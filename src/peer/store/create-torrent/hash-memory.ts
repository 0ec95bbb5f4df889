// Remembers the piece hashes and chunks of shared files and folders, so that sharing them again reads only what has changed or moved.
// As for a restarted peer, a file counts as unchanged while its state is the one that was recorded before it was
// hashed (`FileState`).

import { hash } from 'node:crypto';
import { readdir, readFile, rm, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import type { ContentLayout } from '../../../bittorrent/content-layout.ts';
import { PIECE_HASH_BYTES } from '../../../bittorrent/metainfo.ts';
import type { Logger } from '../../../runtime/logger.ts';
import { makeFolder } from '../../../runtime/make-folder.ts';
import { PRIVATE_FOLDER } from '../../../runtime/private-files.ts';
import { replaceFile } from '../../../runtime/replace-file.ts';
import { ChunkList } from '../../base/manifest/chunk-list.ts';
import type { ChunkColumns } from '../../base/manifest/manifest.ts';
import { type StateList, stateIn } from '../ownership/state-list.ts';

/** The folder in the folder of the user's peers. All of them use it. */
export const HASHES_FOLDER = 'hashes';
/** Ends the name of each record. Another format gets another ending, so releases never touch each other's records. */
const ENDING = '.v2';
/** A content below both limits is hashed faster than its record is written. */
const LEAST_BYTES = 1 << 20;
const LEAST_FILES = 100;
/** A record that was not used for this long is deleted. */
export const KEPT_MS = 180 * 24 * 60 * 60 * 1_000;
const CHECKSUM_DIGITS = 40;
/** As one text, the fingerprints of a large folder would take several times their size in memory. */
const FILES_PER_LINE = 1_000;

/** The files of a content, as they were found. */
export interface Listed {
  readonly layout: ContentLayout;
  readonly states: StateList;
  /** Indexes of the files whose next change might not show in their state. */
  readonly unsettled: ReadonlySet<number>;
  readonly chunkScale: number;
}

/** What is known of a content without reading it. No piece of a file without chunks is known. */
export interface Recalled {
  /** For each piece, 1 if its hash is known. */
  readonly known: Uint8Array;
  /** Has room for the hashes of all pieces. */
  readonly hashes: Uint8Array;
  /** For each file, its index in `chunks`, or -1 if its chunks are not known. */
  readonly earlier: Int32Array;
  readonly chunks: ChunkColumns;
}

/** On disk, a SHA-1 precedes lines of JSON: this record, then the `fingerprint` of each file, in lists of FILES_PER_LINE. */
interface HashRecord {
  readonly size: number;
  readonly pieceLength: number;
  readonly chunkScale: number;
  readonly offsets: readonly number[];
  /** In base64. */
  readonly hashes: string;
  /** `ChunkColumns` in base64, in the byte order of this machine. */
  readonly chunks: Readonly<Record<keyof ChunkColumns, string>>;
}

export function nothingRecalled({ pieceCount, files }: ContentLayout): Recalled {
  return {
    known: new Uint8Array(pieceCount),
    hashes: new Uint8Array(pieceCount * PIECE_HASH_BYTES),
    earlier: new Int32Array(files.length).fill(-1),
    chunks: new ChunkList(0).finish(),
  };
}

/** One record for each shared path. A record that is missing, damaged or unwritable only costs the time to hash again. */
export class HashMemory {
  readonly #folder: string;
  readonly #logger: Logger;
  /** The last write. One follows the other, because two shares may have the same path. */
  #writing: Promise<void> | undefined;

  constructor(folder: string, logger: Logger) {
    this.#folder = folder;
    this.#logger = logger;
  }

  /** @param path absolute */
  async recall(path: string, content: Listed): Promise<Recalled> {
    const { layout } = content;
    const { files, pieceLength } = layout;
    const recalled = nothingRecalled(layout);
    const record = isWorthIt(layout) ? await this.#read(path) : undefined;
    if (record?.chunkScale !== content.chunkScale) return recalled;
    const { known, hashes, earlier } = recalled;
    hashes.set(Buffer.from(record.hashes, 'base64').subarray(0, hashes.length));
    if (record.pieceLength === pieceLength) known.fill(1);
    for (const [place, { offset, length }] of files.entries()) {
      const file = fingerprint(content, place);
      earlier[place] = (file === null ? undefined : record.places.get(file)) ?? -1;
      if (length === 0 || (earlier[place] >= 0 && record.offsets[earlier[place]] === offset)) continue;
      known.fill(0, Math.floor(offset / pieceLength), Math.ceil((offset + length) / pieceLength));
    }
    // The last piece may have lost a file at its end.
    if (record.size !== layout.size) known[layout.pieceCount - 1] = 0;
    const chunks = {
      first: new Uint32Array(fromBase64(record.chunks.first)),
      lengths: new Float64Array(fromBase64(record.chunks.lengths)),
      hashes: new BigUint64Array(fromBase64(record.chunks.hashes)),
    };
    return { ...recalled, chunks };
  }

  /** Replaces the record of a path. Never rejects. */
  async remember(path: string, content: Listed, hashes: Uint8Array, chunks: ChunkColumns): Promise<void> {
    const { size, pieceLength, files } = content.layout;
    if (!isWorthIt(content.layout)) return;
    const head = JSON.stringify({
      size,
      pieceLength,
      chunkScale: content.chunkScale,
      offsets: files.map(({ offset }) => offset),
      hashes: toBase64(hashes),
      chunks: { first: toBase64(chunks.first), lengths: toBase64(chunks.lengths), hashes: toBase64(chunks.hashes) },
    } satisfies HashRecord);
    const parts = [Buffer.alloc(CHECKSUM_DIGITS), Buffer.from(head)];
    for (let first = 0; first < files.length; first += FILES_PER_LINE) {
      const line = files.slice(first, first + FILES_PER_LINE).map((_, i) => fingerprint(content, first + i));
      parts.push(Buffer.from(`\n${JSON.stringify(line)}`));
    }
    const bytes = Buffer.concat(parts);
    bytes.write(hash('sha1', bytes.subarray(CHECKSUM_DIGITS)));
    this.#writing = (this.#writing ?? this.#forgetUnused()).then(async () => {
      try {
        makeFolder(this.#folder, PRIVATE_FOLDER);
        await replaceFile(this.#fileOf(path), bytes, { isSynced: false, hasOtherWriters: true });
      } catch (error) {
        this.#logger.warn(`${path} will be hashed again the next time: ${(error as Error).message}`);
      }
    });
    await this.#writing;
  }

  /** @returns also the index of each file, by its fingerprint */
  async #read(path: string): Promise<(HashRecord & { readonly places: Map<string | null, number> }) | undefined> {
    const file = this.#fileOf(path);
    const text = await readFile(file, 'utf8').catch(() => '');
    const json = text.slice(CHECKSUM_DIGITS);
    if (hash('sha1', json) !== text.slice(0, CHECKSUM_DIGITS)) return undefined;
    await utimes(file, new Date(), new Date()).catch(() => {});
    const [head, ...lines] = json.split('\n');
    const places = new Map<string | null, number>();
    let place = 0;
    for (const line of lines) for (const file of JSON.parse(line)) places.set(file, place++);
    return { ...JSON.parse(head), places };
  }

  async #forgetUnused(): Promise<void> {
    for (const name of await readdir(this.#folder).catch(() => [])) {
      if (!/^[0-9a-f]{40}\./.test(name) || !name.endsWith(ENDING)) continue;
      const file = join(this.#folder, name);
      // Another peer may delete it at the same time.
      await stat(file)
        .then(({ mtimeMs }) => (Date.now() - mtimeMs > KEPT_MS ? rm(file) : undefined))
        .catch(() => {});
    }
  }

  #fileOf(path: string): string {
    return join(this.#folder, hash('sha1', path) + ENDING);
  }
}

function isWorthIt({ size, files }: ContentLayout): boolean {
  return size >= LEAST_BYTES || files.length >= LEAST_FILES;
}

/** Returns a text for a file that is the same only for the same bytes; null if that cannot be known. */
function fingerprint({ layout, states, unsettled }: Listed, place: number): string | null {
  const { path, offset, length, kind } = layout.files[place];
  if (kind !== 'file') return `pad ${offset} ${length}`;
  const state = unsettled.has(place) ? undefined : stateIn(states, place);
  return state ? `${length} ${state.inode} ${state.changed} /${path.join('/')}` : null;
}

function toBase64({ buffer, byteOffset, byteLength }: ArrayBufferView): string {
  return Buffer.from(buffer, byteOffset, byteLength).toString('base64');
}

function fromBase64(text: string): ArrayBuffer {
  return new Uint8Array(Buffer.from(text, 'base64')).buffer;
}
