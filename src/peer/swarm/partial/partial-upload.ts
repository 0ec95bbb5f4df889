import { type ContentLayout, fileSpans } from '../../../bittorrent/content-layout.ts';
import { encodeGaps, type Gap, MAX_GAPS, SK_PARTIAL } from '../../../bittorrent/partial-pieces.ts';
import type { Block } from '../../../bittorrent/peer-wire.ts';
import type { Bitfield } from '../../base/bitfield.ts';
import { StoreError, type UserModified } from '../../store/messages/storage-messages.ts';
import type { DownloadStatus } from '../download-status.ts';
import type { PeerSession } from '../session/peer-session.ts';
import type { UploadedContent } from '../uploader.ts';

/** The code of a read whose bytes are no longer offered. */
const NOT_OFFERED = 'NOT_OFFERED';

/** The gaps of each piece, in order. */
export type GapsByPiece = ReadonlyMap<number, readonly Gap[]>;

const NOTHING: GapsByPiece = new Map();

export interface PartialDownload extends Pick<DownloadStatus, 'info' | 'have' | 'state'> {
  readonly userModified: UserModified['files'];
  readonly unwanted: Bitfield;
}

export interface PartialFiles extends UploadedContent {
  /** See `readUntouched` in the store. Only this keeps edits from being sent. */
  readUntouched(offset: number, into: Uint8Array): Promise<boolean>;
}

/**
 * Uploads what is left of the pieces that a finished download has lost with user-modified files. It stands between
 * the uploader and the files, and passes on the reads of all whole pieces.
 */
export class PartialUpload implements UploadedContent {
  readonly #download: PartialDownload;
  readonly #files: PartialFiles;
  /** Undefined if it must be computed again. Nothing is read until then. */
  #gaps: GapsByPiece | undefined;
  /** Pieces that the store has refused to read since the last `reset`. */
  #refused: readonly number[] = [];

  constructor(download: PartialDownload, files: PartialFiles) {
    this.#download = download;
    this.#files = files;
  }

  /** Call this when the state of the download or its user-modified files have changed. */
  reset(): void {
    this.#gaps = undefined;
    this.#refused = [];
  }

  /** Tells the peers of changes. Each learns of new gaps before it gets zeros for them. */
  tell(sessions: Iterable<PeerSession>): void {
    this.#gaps ??= this.#download.state === 'seeding' ? findGaps(this.#download, this.#refused) : NOTHING;
    for (const { uploads, extensions } of sessions) {
      if ((uploads.partial ?? NOTHING) === this.#gaps || !extensions.supports(SK_PARTIAL)) continue;
      uploads.partial = this.#gaps;
      extensions.send(SK_PARTIAL, encodeGaps([...this.#gaps.values()].flat()));
    }
  }

  cachedRange(block: Block): ReturnType<UploadedContent['cachedRange']> {
    return this.#hasAll(block) ? this.#files.cachedRange(block) : undefined;
  }

  readCached(block: Block, into: Uint8Array): boolean {
    return this.#hasAll(block) && this.#files.readCached(block, into);
  }

  read(block: Block, into: Uint8Array): Promise<void> {
    return this.#hasAll(block) ? this.#files.read(block, into) : this.#readByPiece(block, into);
  }

  failed(error: Error): void {
    if ((error as StoreError).code !== NOT_OFFERED) this.#files.failed(error);
  }

  #hasAll({ piece, begin, length }: Block): boolean {
    const { info, have } = this.#download;
    const end = piece + (begin + length) / info.pieceLength;
    for (let each = piece + Math.floor(begin / info.pieceLength); each < end; each++) if (!have.has(each)) return false;
    return true;
  }

  async #readByPiece(first: Block, into: Uint8Array): Promise<void> {
    const { info, have } = this.#download;
    let { piece, begin } = first;
    for (let rest = into; rest.length > 0; piece++) {
      const bytes = rest.subarray(0, info.pieceLength - begin);
      const block = { piece, begin, length: bytes.length };
      await (have.has(piece) ? this.#files.read(block, bytes) : this.#readAroundGaps(block, bytes));
      rest = rest.subarray(bytes.length);
      begin = 0;
    }
  }

  /** @param block within one piece */
  async #readAroundGaps({ piece, begin, length }: Block, into: Uint8Array): Promise<void> {
    const gaps = this.#gaps?.get(piece);
    if (!gaps) throw notAvailable(piece);
    const start = piece * this.#download.info.pieceLength;
    const end = begin + length;
    into.fill(0);
    let from = begin;
    for (const gap of [...gaps, { begin: end, length: 0 }]) {
      const to = Math.min(gap.begin, end);
      const isRead =
        from >= to || (await this.#files.readUntouched(start + from, into.subarray(from - begin, to - begin)));
      if (!isRead) throw this.#withdraw(piece);
      from = Math.max(from, gap.begin + gap.length);
    }
  }

  /** The user has changed another file. @returns the error that makes the download look for it, once for each piece */
  #withdraw(piece: number): StoreError {
    if (this.#download.state !== 'seeding' || this.#refused.includes(piece)) return notAvailable(piece);
    this.#refused = [...this.#refused, piece];
    this.#gaps = undefined;
    return new StoreError({ code: 'CHANGED', message: `a file of piece ${piece} was changed by another program` });
  }
}

/** Returns the lost pieces that still have bytes of untouched files, as far as MAX_GAPS allows. */
function findGaps({ info, have, userModified, unwanted }: PartialDownload, refused: readonly number[]): GapsByPiece {
  const modified = new Set(userModified.map(({ index }) => index));
  const isLacking = (index: number) => modified.has(index) || unwanted.has(index);
  const byPiece = new Map<number, Gap[]>();
  let count = 0;
  for (const piece of outerPieces(info, modified)) {
    const gaps = have.has(piece) || refused.includes(piece) ? undefined : gapsIn(info, piece, isLacking);
    if (!gaps || count + gaps.length > MAX_GAPS) continue;
    byPiece.set(piece, gaps);
    count += gaps.length;
  }
  return byPiece.size > 0 ? byPiece : NOTHING;
}

/** Returns the first and the last piece of each file, in order. Those in between have no other file. */
function outerPieces({ files, pieceLength }: ContentLayout, indexes: Iterable<number>): number[] {
  const pieces = new Set<number>();
  for (const index of indexes) {
    const offset = files.offsetOf(index);
    const length = files.lengthOf(index);
    if (length === 0) continue;
    pieces.add(Math.floor(offset / pieceLength));
    pieces.add(Math.floor((offset + length - 1) / pieceLength));
  }
  return [...pieces].sort((a, b) => a - b);
}

/** Returns undefined if all files of the piece are lacking. */
function gapsIn(layout: ContentLayout, piece: number, isLacking: (index: number) => boolean): Gap[] | undefined {
  const { files, pieceLength } = layout;
  const start = piece * pieceLength;
  const spans = fileSpans(files, start, start + pieceLength).filter(({ file }) => files.isStored(file));
  if (spans.every(({ file }) => isLacking(file))) return undefined;
  const gaps: { piece: number; begin: number; length: number }[] = [];
  for (const { file, offset, length } of spans) {
    if (!isLacking(file)) continue;
    const begin = files.offsetOf(file) + offset - start;
    const last = gaps.at(-1);
    if (last && last.begin + last.length === begin) last.length += length;
    else gaps.push({ piece, begin, length });
  }
  return gaps;
}

function notAvailable(piece: number): StoreError {
  return new StoreError({ code: NOT_OFFERED, message: `piece ${piece} is no longer offered` });
}
