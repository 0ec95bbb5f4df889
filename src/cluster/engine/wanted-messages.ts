const NONE = 0;
const UNCLAIMED = 1;
/** A claim is stored as this number plus its kind. */
const FIRST_CLAIM = 2;

/**
 * Which messages from other instances a client wants. The client writes it and the log thread reads it, in shared memory. A note on
 * the port would not do: a message from the network could overtake it, and be dropped although its listener exists.
 */
export class WantedMessages {
  readonly buffer: SharedArrayBuffer;
  readonly #wanted: Int32Array;

  constructor(buffer = new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)) {
    this.buffer = buffer;
    this.#wanted = new Int32Array(buffer);
  }

  /** Whether the client wants the messages that no client has claimed. */
  get listens(): boolean {
    return Atomics.load(this.#wanted, 0) === UNCLAIMED;
  }

  set listens(listens: boolean) {
    Atomics.store(this.#wanted, 0, listens ? UNCLAIMED : NONE);
  }

  /** From now on, this client alone gets the messages whose first byte is `kind`, and it gets no others. */
  claim(kind: number): void {
    Atomics.store(this.#wanted, 0, FIRST_CLAIM + kind);
  }

  hasClaimed(message: Uint8Array): boolean {
    return message.length > 0 && Atomics.load(this.#wanted, 0) === FIRST_CLAIM + message[0];
  }
}
