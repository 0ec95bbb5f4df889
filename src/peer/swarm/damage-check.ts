// A failing disk changes bytes without changing the size or the times of their file, so the store cannot notice it.
// Hashing every upload would. But the receivers hash each piece anyway, and one that finds it wrong fetches it again.
// So a seeder hashes a piece only when the same connection fetches it a second time.

import { createHash } from 'node:crypto';
import { fileSpans, pieceBytes } from '../../bittorrent/content-layout.ts';
import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import type { Block } from '../../bittorrent/peer-wire.ts';
import { Bitfield } from '../base/bitfield.ts';
import { hashOfPiece } from '../store/base/piece-hash.ts';
import { StoreError } from '../store/messages/storage-messages.ts';
import type { DownloadStatus } from './download-status.ts';
import type { UploadedContent } from './uploader.ts';

/** The code of the `StoreError`, and so the `reasonCode` of the paused content. */
export const DAMAGED = 'DAMAGED';
/** Each piece is hashed at most once in a period of this length. */
export const PERIOD_MS = 10 * 60_000;
/** The main thread hashes this much between two reads. */
const STEP_BYTES = 256 * 1024;
/** Files that the error names. */
const MAX_NAMED = 3;

type Seeded = Pick<DownloadStatus, 'scope' | 'info' | 'state' | 'isShared' | 'have'>;
type Files = Pick<UploadedContent, 'read' | 'failed'>;

interface Receiver {
  /** The pieces whose first block it has fetched. */
  readonly begun: Bitfield;
  /** The bytes that it has fetched, minus those that were hashed because of it. Never negative. */
  creditBytes: number;
}

/**
 * Notices that a seeded content no longer matches its hashes, and reports that like a failed read. A hostile peer
 * cannot make it hash more bytes than that peer downloads, nor more than one piece at a time.
 */
export class DamageCheck {
  readonly #download: Seeded;
  readonly #files: Files;
  /** By connection. Most contents never upload. */
  #receivers: WeakMap<object, Receiver> | undefined;
  /** The pieces that proved intact in the current period. */
  #intact: { readonly pieces: Bitfield; readonly untilMs: number } | undefined;
  #isHashing = false;

  constructor(download: Seeded, files: Files) {
    this.#download = download;
    this.#files = files;
  }

  /** Call this for each upload of adjacent blocks. @param bytes of all these blocks */
  uploading(connection: object, { piece, begin }: Block, bytes: number): void {
    const receiver = this.#receiverOf(connection);
    receiver.creditBytes += bytes;
    if (begin !== 0) return;
    if (receiver.begun.has(piece)) this.#suspect(piece, receiver);
    else receiver.begun.add(piece);
  }

  #receiverOf(connection: object): Receiver {
    this.#receivers ??= new WeakMap();
    let receiver = this.#receivers.get(connection);
    if (!receiver) {
      receiver = { begun: new Bitfield(this.#download.info.pieceCount), creditBytes: 0 };
      this.#receivers.set(connection, receiver);
    }
    return receiver;
  }

  /** A suspicion that must wait is dropped, because a peer that needs the piece keeps fetching it. */
  #suspect(piece: number, receiver: Receiver): void {
    const { scope, info } = this.#download;
    const bytes = pieceBytes(info, piece);
    if (this.#isHashing || !this.#isSeeded(piece) || receiver.creditBytes < bytes) return;
    if (this.#intactPieces().has(piece)) return;
    receiver.creditBytes -= bytes;
    scope.spawn((signal) => this.#check(piece, signal));
  }

  #intactPieces(): Bitfield {
    const { scope, info } = this.#download;
    const nowMs = scope.clock.now();
    if (!this.#intact || nowMs >= this.#intact.untilMs) {
      this.#intact = { pieces: new Bitfield(info.pieceCount), untilMs: nowMs + PERIOD_MS };
    }
    return this.#intact.pieces;
  }

  #isSeeded(piece: number): boolean {
    return this.#download.state === 'seeding' && this.#download.have.has(piece);
  }

  async #check(piece: number, signal: AbortSignal): Promise<void> {
    const { scope, info, isShared } = this.#download;
    scope.logger.debug(`hashing piece ${piece}, because a peer fetches it again`);
    this.#isHashing = true;
    try {
      const hash = await this.#hash(piece, signal);
      if (!hash.equals(hashOfPiece(info, piece))) throw damaged(info, piece, isShared);
      this.#intactPieces().add(piece);
    } catch (error) {
      if (!signal.aborted && this.#isSeeded(piece)) this.#files.failed(error as Error);
    } finally {
      this.#isHashing = false;
    }
  }

  /** Reads like an upload, so an ordinary edit fails with its own error. @throws {StoreError} */
  async #hash(piece: number, signal: AbortSignal): Promise<Buffer> {
    const bytes = pieceBytes(this.#download.info, piece);
    const buffer = new Uint8Array(new SharedArrayBuffer(Math.min(bytes, STEP_BYTES)));
    const hash = createHash('sha1');
    for (let begin = 0; begin < bytes; begin += buffer.length) {
      signal.throwIfAborted();
      const part = buffer.subarray(0, bytes - begin);
      await this.#files.read({ piece, begin, length: part.length }, part);
      hash.update(part);
    }
    return hash.digest();
  }
}

function damaged(info: TorrentInfo, piece: number, isShared: boolean): StoreError {
  const start = piece * info.pieceLength;
  const suspects = fileSpans(info.files, start, start + pieceBytes(info, piece))
    .map(({ file }) => info.files.at(file))
    .filter(({ kind }) => kind === 'file');
  const named = suspects.slice(0, MAX_NAMED).map(({ path }) => path.join('/'));
  if (suspects.length > MAX_NAMED) named.push(`one of the ${suspects.length - MAX_NAMED} files after these`);
  const problem = 'is damaged: its bytes have changed since they were hashed, although its size and times have not';
  const remedy = isShared
    ? 'check the disk, and restore it from a backup. If the file is right as it is, `touch` it'
    : 'check the disk, and copy the file if the change is yours, because resuming repairs it';
  return new StoreError({ code: DAMAGED, message: `${named.join(' or ')} ${problem}; ${remedy}` });
}
