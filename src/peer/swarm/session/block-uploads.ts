import { ALLOWED_FAST_PIECES, allowedFastPieces } from '../../../bittorrent/allowed-fast.ts';
import { ALLOWED_FAST, type Block, CHOKE, UNCHOKE } from '../../../bittorrent/peer-wire.ts';
import { parseIp } from '../../../net/address.ts';
import { sha1 } from '../../store/base/local-metainfo.ts';
import type { DownloadStatus } from '../download-status.ts';
import { UploadQueue } from '../exchange/upload-queue.ts';
import type { RemotePieces } from '../picking/remote-pieces.ts';
import type { MessageWriter } from './message-writer.ts';

/** The requests of one peer to us: whether we accept them, and which wait for an answer. `Uploader` answers them. */
export class BlockUploads {
  readonly queue = new UploadQueue();
  /** True if the peer wants to request blocks. */
  isInterested = false;
  /** The pieces that the peer may request although we have only parts of them. `PartialUpload` has told it so. */
  partial: ReadonlyMap<number, unknown> | undefined;
  readonly #download: DownloadStatus;
  readonly #out: MessageWriter;
  readonly #pieces: RemotePieces;
  #amChoking = true;
  /** Pieces that the peer may request while we choke it, and the bytes that it has requested this way. */
  readonly #allowedFast = new Set<number>();
  #allowedFastBytes = 0;

  /** @param pieces the pieces of the peer */
  constructor(download: DownloadStatus, out: MessageWriter, pieces: RemotePieces) {
    this.#download = download;
    this.#out = out;
    this.#pieces = pieces;
  }

  /** True while we accept no requests, except for the allowed-fast pieces. */
  get amChoking(): boolean {
    return this.#amChoking;
  }

  setChoking(choking: boolean): void {
    if (choking === this.#amChoking) return;
    this.#amChoking = choking;
    this.#out.signal(choking ? CHOKE : UNCHOKE);
    if (choking) for (const refused of this.queue.clear()) this.#out.reject(refused);
  }

  /** Names the pieces that a new peer can request before we unchoke it (BEP 6). @param host address of the peer */
  allowFastPieces(host: string): void {
    const { have, info } = this.#download;
    const ip = parseIp(host);
    if (!this.#out.supportsFast || !ip) return;
    for (const piece of allowedFastPieces(ip, info.infoHash, info.pieceCount, sha1)) {
      if (!have.has(piece)) continue;
      this.#allowedFast.add(piece);
      this.#out.piece(ALLOWED_FAST, piece);
    }
  }

  /** Queues a valid request, or rejects it. @returns true if it is in the queue */
  add(block: Block): boolean {
    const isThere = this.#download.have.has(block.piece) || this.partial?.has(block.piece);
    const mayAsk = isThere && (!this.#amChoking || this.#mayAskChoked(block));
    if (mayAsk && this.queue.add(block)) return true;
    this.#out.reject(block);
    return false;
  }

  cancel(block: Block): void {
    if (this.queue.cancel(block)) this.#out.reject(block);
  }

  /** Rejects the requests for a piece that we have lost. The peer expects all of it. */
  pieceRemoved(piece: number): void {
    for (const block of this.queue.ofPiece(piece)) this.cancel(block);
  }

  /** True if a choked peer may request this block: each allowed-fast piece once, and only while it has few pieces. */
  #mayAskChoked({ piece, length }: Block): boolean {
    if (!this.#allowedFast.has(piece) || this.#pieces.bits.count >= ALLOWED_FAST_PIECES) return false;
    this.#allowedFastBytes += length;
    return this.#allowedFastBytes <= this.#allowedFast.size * this.#download.info.pieceLength;
  }
}
