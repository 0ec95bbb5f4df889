/** Larger batches would leave too little of a download's memory for the pieces that arrive meanwhile. */
export const BATCH_BYTES = 4 * 1024 * 1024;

/**
 * Passes pieces to a thread, several in one call, because each message costs both threads time. An idle thread gets its
 * pieces at the end of this turn. For a busy one they gather until it is done, or until they fill a batch. No timer
 * gathers them, because other peers may be waiting for them.
 */
export class Batches<Piece, Result> {
  readonly #send: (pieces: Piece[]) => Promise<readonly Result[]>;
  #next: Batch<Piece, Result> | undefined;
  #unanswered = 0;

  /** @param send returns a result for each piece */
  constructor(send: (pieces: Piece[]) => Promise<readonly Result[]>) {
    this.#send = send;
  }

  get isIdle(): boolean {
    return this.#unanswered === 0 && !this.#next;
  }

  /** @param bytes of all these pieces @returns their results @throws the error of their batch */
  async add(pieces: readonly Piece[], bytes: number): Promise<Result[]> {
    if (!this.#next) {
      this.#next = { pieces: [], bytes: 0, results: Promise.withResolvers() };
      queueMicrotask(() => this.#sendIfIdle());
    }
    const batch = this.#next;
    const first = batch.pieces.length;
    for (const piece of pieces) batch.pieces.push(piece);
    batch.bytes += bytes;
    if (batch.bytes >= BATCH_BYTES) this.flush();
    return (await batch.results.promise).slice(first, first + pieces.length);
  }

  /** Sends the waiting pieces now, so that no later call overtakes them. */
  flush(): void {
    const batch = this.#next;
    this.#next = undefined;
    if (batch) void this.#call(batch);
  }

  async #call({ pieces, results }: Batch<Piece, Result>): Promise<void> {
    this.#unanswered++;
    try {
      results.resolve(await this.#send(pieces));
    } catch (error) {
      results.reject(error);
    }
    this.#unanswered--;
    this.#sendIfIdle();
  }

  #sendIfIdle(): void {
    if (this.#unanswered === 0) this.flush();
  }
}

interface Batch<Piece, Result> {
  readonly pieces: Piece[];
  bytes: number;
  readonly results: PromiseWithResolvers<readonly Result[]>;
}
