import {
  type Block,
  CANCEL,
  INTERESTED,
  NOT_INTERESTED,
  REJECT,
  REQUEST,
  writeBlockMessage,
  writeKeepAlive,
  writePieceIndex,
  writeSignal,
} from '../../../bittorrent/peer-wire.ts';
import type { FileRange, PeerLink } from '../../base/transport/peer-transport.ts';
import type { RequestChannel } from './block-requests.ts';

/** Room for a few hundred requests. More messages in one turn take several writes. */
const BATCH_BYTES = 4096;
/** Most batches are a single HAVE, so begin with little memory. */
const FIRST_BYTES = 64;
/** The longest message that is written here. */
const LONGEST_MESSAGE_BYTES = 17;

/** Combines the short messages of one event loop turn into one write. */
export class MessageWriter implements RequestChannel {
  /** True if the peer supports the fast extension (BEP 6), in which each request gets a reply. */
  supportsFast = false;
  readonly #link: PeerLink;
  #batch: Uint8Array | undefined;
  #bytes = 0;

  constructor(link: PeerLink) {
    this.#link = link;
  }

  get answersCancels(): boolean {
    return this.supportsFast;
  }

  /** True if a write is due, so that further short messages cost nothing. */
  get hasBatch(): boolean {
    return this.#batch !== undefined;
  }

  request(block: Block): void {
    this.block(REQUEST, block);
  }

  cancel(block: Block): void {
    this.block(CANCEL, block);
  }

  interest(isInterested: boolean): void {
    this.signal(isInterested ? INTERESTED : NOT_INTERESTED);
  }

  keepAlive(): void {
    this.#bytes = writeKeepAlive(this.#room(), this.#bytes);
  }

  /** CHOKE, UNCHOKE, INTERESTED, NOT_INTERESTED, HAVE_ALL or HAVE_NONE. */
  signal(id: number): void {
    this.#bytes = writeSignal(this.#room(), this.#bytes, id);
  }

  /** HAVE, SUGGEST or ALLOWED_FAST. */
  piece(id: number, piece: number): void {
    this.#bytes = writePieceIndex(this.#room(), this.#bytes, id, piece);
  }

  /** REQUEST, CANCEL or REJECT. */
  block(id: number, block: Block): void {
    this.#bytes = writeBlockMessage(this.#room(), this.#bytes, id, block);
  }

  /** Rejects a request, if the peer knows this message. */
  reject(block: Block): void {
    if (this.supportsFast) this.block(REJECT, block);
  }

  /** Sends complete messages after the queued ones. */
  parts(parts: readonly Uint8Array[], done?: () => void): void {
    this.flush();
    this.#link.write(parts, done);
  }

  /** Like `PeerLink.sendFile`, after the queued messages. */
  file(head: Uint8Array, range: FileRange): number | undefined {
    this.flush();
    return this.#link.sendFile?.(head, range);
  }

  flush(): void {
    if (!this.#batch) return;
    this.#link.write([this.#batch.subarray(0, this.#bytes)]);
    this.#batch = undefined;
    this.#bytes = 0;
  }

  #room(): Uint8Array {
    const needed = this.#bytes + LONGEST_MESSAGE_BYTES;
    if (needed > BATCH_BYTES) this.flush();
    if (!this.#batch) {
      this.#batch = new Uint8Array(FIRST_BYTES);
      queueMicrotask(() => this.flush());
    } else if (needed > this.#batch.length) {
      const longer = new Uint8Array(Math.min(BATCH_BYTES, 4 * this.#batch.length));
      longer.set(this.#batch);
      this.#batch = longer;
    }
    return this.#batch;
  }
}
