/** Larger batches would leave too little of a download's memory for the pieces that arrive meanwhile. */
export const BATCH_BYTES = 4 * 1024 * 1024;

/**
 * Passes pieces to a thread, several in one call, because each message costs both threads time. An idle thread gets its pieces at the
 * end of this turn. For a busy one they gather until it is done, or until they fill a batch.
 */
export class Batches<Piece, Result> {
  readonly #send: (pieces: Piece[]) => Promise<Result>;
  #next: { readonly pieces: Piece[]; bytes: number; readonly result: PromiseWithResolvers<Result> } | undefined;
  #unanswered = 0;

  /** @param send must not throw, but may reject */
  constructor(send: (pieces: Piece[]) => Promise<Result>) {
    this.#send = send;
  }

  /** @returns the piece's index in its batch, and the result of the whole batch */
  add(piece: Piece, bytes: number): { readonly index: number; readonly result: Promise<Result> } {
    if (!this.#next) {
      this.#next = { pieces: [], bytes: 0, result: Promise.withResolvers() };
      queueMicrotask(() => this.#sendIfIdle());
    }
    const batch = this.#next;
    const index = batch.pieces.push(piece) - 1;
    batch.bytes += bytes;
    if (batch.bytes >= BATCH_BYTES) this.flush();
    return { index, result: batch.result.promise };
  }

  /** Sends the waiting pieces now, so that no later call overtakes them. */
  flush(): void {
    if (!this.#next) return;
    const { pieces, result } = this.#next;
    this.#next = undefined;
    this.#unanswered++;
    this.#send(pieces)
      .then(result.resolve, result.reject)
      .then(() => {
        this.#unanswered--;
        this.#sendIfIdle();
      });
  }

  #sendIfIdle(): void {
    if (this.#unanswered === 0) this.flush();
  }
}
