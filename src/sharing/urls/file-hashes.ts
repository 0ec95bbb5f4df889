import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { choosePieceLength, encodeInfo, encodeMetainfo, planContent } from '../../bittorrent/metainfo-create.ts';
import { PieceHasher } from '../../peer/store/create-torrent/piece-hasher.ts';

const READ_BYTES = 1 << 20;
const NAMED_DIGITS = 16;

/** The result of hashing a whole file. */
export interface HashedFile {
  readonly sha256: string;
  readonly size: number;
  /** Its torrent, if one was asked for. */
  readonly metainfo: Uint8Array | undefined;
}

/** Hashes a file while its bytes pass, so that they need not be read again. */
export class FileHashes {
  readonly #whole = createHash('sha256');
  readonly #pieces: PieceHasher | undefined;
  readonly #torrentSize: number | undefined;
  #bytes = 0;

  /** @param torrentSize the length of the file, if its torrent is wanted too. The caller must add no more bytes */
  constructor(torrentSize?: number) {
    this.#torrentSize = torrentSize;
    if (!torrentSize) return;
    const pieceLength = choosePieceLength(torrentSize);
    this.#pieces = new PieceHasher(pieceLength, Math.ceil(torrentSize / pieceLength));
  }

  get bytes(): number {
    return this.#bytes;
  }

  add(bytes: Uint8Array): void {
    this.#whole.update(bytes);
    this.#pieces?.add(bytes);
    this.#bytes += bytes.length;
  }

  /** Hashes a file from `bytes` up to the offset `count`. @throws the system's error, or the signal's reason */
  async addFile(
    file: FileHandle,
    count: number,
    signal: AbortSignal,
    onProgress: (bytes: number) => void,
  ): Promise<void> {
    for await (const chunk of chunksOf(file, this.#bytes, count)) {
      signal.throwIfAborted();
      this.add(chunk);
      onProgress(this.#bytes);
    }
  }

  /** For the bytes so far. More may follow, unless it has the torrent's size. */
  result(): HashedFile {
    const sha256 = this.#whole.copy().digest('hex');
    const size = this.#bytes;
    if (!this.#pieces || size !== this.#torrentSize) return { sha256, size, metainfo: undefined };
    const layout = planContent(torrentNameOf(sha256), [{ path: [], length: size }]);
    return { sha256, size, metainfo: encodeMetainfo(encodeInfo(layout, this.#pieces.finish())) };
  }
}

/** Reads up to the offset `end`, or to the end of the file. Each chunk overwrites the one before. */
export async function* chunksOf(file: FileHandle, start: number, end: number): AsyncGenerator<Uint8Array> {
  const buffer = Buffer.allocUnsafe(Math.min(end - start, READ_BYTES));
  for (let at = start; at < end;) {
    const { bytesRead } = await file.read(buffer, 0, Math.min(buffer.length, end - at), at);
    if (bytesRead === 0) return;
    at += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

/** The torrent depends only on the bytes. So all machines make the same one, and it tells nothing of the URL. */
export function torrentNameOf(sha256: string): string {
  return `sha256-${sha256.slice(0, NAMED_DIGITS)}`;
}
