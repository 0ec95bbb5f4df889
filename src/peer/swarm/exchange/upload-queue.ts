import type { Block } from '../../../bittorrent/peer-wire.ts';

/** Requests that we queue for one peer. We announce this limit as `reqq` (BEP 10). */
export const MAX_QUEUED_REQUESTS = 1000;

/** The unanswered requests of one peer, in the order of their arrival. */
export class UploadQueue {
  readonly #waiting = new Map<string, Block>();

  get size(): number {
    return this.#waiting.size;
  }

  /** @returns false if the queue is full, which means that the peer ignored the announced limit */
  add(block: Block): boolean {
    if (this.#waiting.size >= MAX_QUEUED_REQUESTS) return this.#waiting.has(keyOf(block));
    this.#waiting.set(keyOf(block), block);
    return true;
  }

  /** @returns whether the request was in the queue */
  cancel(block: Block): boolean {
    return this.#waiting.delete(keyOf(block));
  }

  /** Returns the requests for a piece. */
  ofPiece(piece: number): Block[] {
    return [...this.#waiting.values()].filter((block) => block.piece === piece);
  }

  /** Removes and returns all requests, because we choke the peer. */
  clear(): Block[] {
    const blocks = [...this.#waiting.values()];
    this.#waiting.clear();
    return blocks;
  }

  /**
   * Takes the next requests that a single read can serve: consecutive blocks, also of several pieces.
   * @param maxBytes limit for their total size; a single longer request is still taken
   */
  takeRun(maxBytes: number, pieceLength: number): Block[] {
    const run: Block[] = [];
    let bytes = 0;
    for (const [key, block] of this.#waiting) {
      const last = run.at(-1);
      if (last && (block.piece - last.piece) * pieceLength + block.begin !== last.begin + last.length) break;
      if (last && bytes + block.length > maxBytes) break;
      this.#waiting.delete(key);
      run.push(block);
      bytes += block.length;
    }
    return run;
  }
}

function keyOf({ piece, begin, length }: Block): string {
  return `${piece} ${begin} ${length}`;
}
