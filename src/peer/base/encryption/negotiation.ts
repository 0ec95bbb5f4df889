import { MseError } from './mse-error.ts';
import type { Rc4 } from './rc4.ts';

/**
 * One side's handshake, as a function that does no I/O. It yields bytes to send, or undefined when it needs more bytes from the peer,
 * and returns what both sides agreed on. `advance` runs it. It throws a {@link MseError} if the handshake fails.
 */
export type Negotiation = Generator<Uint8Array | undefined, Agreement, Uint8Array>;

/** What both sides do after the handshake. */
export interface Agreement {
  /** Encrypts everything we send. Undefined for plaintext. */
  readonly encrypt: Rc4 | undefined;
  /** Decrypts the next `encryptedBytes` from the peer. */
  readonly decrypt: Rc4 | undefined;
  /** Infinity if the peer encrypts everything. In plaintext connections, some bytes after the handshake may still be encrypted. */
  readonly encryptedBytes: number;
  /** Bytes that arrived after the handshake, not decrypted yet. */
  readonly rest: Uint8Array;
}

const NOTHING = new Uint8Array(0);

/**
 * Continues a handshake with the next bytes from the peer. The first call starts it and ignores them.
 * @returns the agreement, once there is one
 * @throws {MseError}
 */
export function advance(
  negotiation: Negotiation,
  bytes: Uint8Array,
  send: (bytes: Uint8Array) => void,
): Agreement | undefined {
  let step = negotiation.next(bytes);
  while (!step.done && step.value) {
    send(step.value);
    step = negotiation.next(NOTHING);
  }
  return step.done ? step.value : undefined;
}

/** Part of a handshake that only reads. */
type Reading<Result> = Generator<undefined, Result, Uint8Array>;

/** The bytes from the peer that the handshake has not used yet: at most one chunk more than the next step needs. */
export class Received {
  /** Owned by this object, so it can be decrypted in place. */
  #bytes = NOTHING;

  get rest(): Uint8Array {
    return this.#bytes;
  }

  /** Waits for the next `count` bytes. */
  *take(count: number): Reading<Uint8Array> {
    while (this.#bytes.length < count) this.#add(yield);
    const taken = this.#bytes.subarray(0, count);
    this.#bytes = this.#bytes.subarray(count);
    return taken;
  }

  *decrypt(count: number, cipher: Rc4): Reading<DataView> {
    const taken = yield* this.take(count);
    cipher.apply(taken);
    return new DataView(taken.buffer, taken.byteOffset, count);
  }

  /** Returns whether the peer's first bytes are these. Waits only as long as that is possible. */
  *startsWith(start: Uint8Array): Reading<boolean> {
    for (;;) {
      const count = Math.min(start.length, this.#bytes.length);
      for (let i = 0; i < count; i++) if (this.#bytes[i] !== start[i]) return false;
      if (count === start.length) return true;
      this.#add(yield);
    }
  }

  /** Drops padding and the mark that ends it. @throws {MseError} NOT_MSE if more than `maxPadding` bytes precede the mark */
  *skipPast(mark: Uint8Array, maxPadding: number): Reading<void> {
    for (;;) {
      const at = Buffer.from(this.#bytes.buffer, this.#bytes.byteOffset, this.#bytes.length).indexOf(mark);
      if (at > maxPadding || (at < 0 && this.#bytes.length >= maxPadding + mark.length)) {
        throw new MseError('NOT_MSE', 'the peer does not speak BitTorrent');
      }
      if (at >= 0) {
        this.#bytes = this.#bytes.subarray(at + mark.length);
        return;
      }
      this.#add(yield);
    }
  }

  #add(bytes: Uint8Array): void {
    this.#bytes = new Uint8Array(Buffer.concat([this.#bytes, bytes]));
  }
}
