import { EXTENDED, HANDSHAKE_BYTES, readUint32 } from '../../../bittorrent/peer-wire.ts';

/** Enough for a seeder that announces 100,000 pieces one by one. */
export const MAX_BACKLOG_BYTES = 1024 * 1024;
const LENGTH_BYTES = 4;

/**
 * Keeps what a peer sends before our download is ready, so that its session can read the connection from the start.
 * Messages about pieces cannot even be checked without the metadata.
 */
export class Backlog {
  readonly #handled: ReadonlySet<number>;
  #buffer = new Uint8Array(0);
  #length = 0;
  /** Where the first incomplete message begins. */
  #next = HANDSHAKE_BYTES;

  /** @param handled the IDs of extended messages that are left out once they are complete, as keep-alives are */
  constructor(handled: ReadonlySet<number>) {
    this.#handled = handled;
  }

  /** The handshake, the messages that were kept, and the beginning of the next one. */
  get bytes(): Uint8Array {
    return this.#buffer.subarray(0, this.#length);
  }

  get isOverfull(): boolean {
    return this.#length > MAX_BACKLOG_BYTES;
  }

  /** Takes the next bytes of the connection, which may be cut anywhere. */
  push(chunk: Uint8Array): void {
    this.#append(chunk);
    const { bytes } = this;
    let at = this.#next;
    while (at + LENGTH_BYTES <= bytes.length) {
      const end = at + LENGTH_BYTES + readUint32(bytes, at);
      if (end > bytes.length) break;
      if (this.#keeps(bytes.subarray(at + LENGTH_BYTES, end))) {
        bytes.copyWithin(this.#next, at, end);
        this.#next += end - at;
      }
      at = end;
    }
    if (at === this.#next) return;
    bytes.copyWithin(this.#next, at);
    this.#length -= at - this.#next;
  }

  #keeps(message: Uint8Array): boolean {
    return message.length > 0 && !(message[0] === EXTENDED && this.#handled.has(message[1]));
  }

  #append(chunk: Uint8Array): void {
    const length = this.#length + chunk.length;
    if (length > this.#buffer.length) {
      const larger = new Uint8Array(Math.max(length, 2 * this.#buffer.length));
      larger.set(this.bytes);
      this.#buffer = larger;
    }
    this.#buffer.set(chunk, this.#length);
    this.#length = length;
  }
}
