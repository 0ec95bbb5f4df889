import { BLOCK_BYTES } from '../../../bittorrent/peer-wire.ts';

/** Of the memory that `adjacentBuffers` allocates for several buffers. */
const ADJACENT_BYTES = 1024 * 1024;

/**
 * A pool of equally long buffers in shared memory. It grows to `max` buffers. After that, `take` returns none until one is given
 * back.
 */
export class SharedBuffers {
  readonly bytes: number;
  readonly #max: number;
  readonly #free: Uint8Array[];
  /** Number of buffers in use. */
  #taken = 0;

  /** @param free the unused buffers. Pools for the same length may have them in common */
  constructor(bytes: number, max: number, free: Uint8Array[] = []) {
    this.bytes = bytes;
    this.#max = max;
    this.#free = free;
  }

  /** @param allocate returns one or more new buffers */
  take(allocate = plainBuffers): Uint8Array | undefined {
    if (this.#taken >= this.#max) return undefined;
    this.#taken++;
    if (this.#free.length === 0) this.#free.push(...allocate(this.bytes));
    return this.#free.pop();
  }

  /** Drops all but `kept` of the buffers that are not in use, to free their memory. */
  shrink(kept = 0): void {
    this.#free.splice(kept);
  }

  /** Returns a buffer from `take` to the pool. Call it once per buffer. */
  giveBack(buffer: Uint8Array): void {
    this.#taken--;
    this.#free.push(buffer);
  }
}

/**
 * Returns at least one buffer. All are views of one `SharedArrayBuffer`, because each of those costs time when it is
 * allocated, and again in every message.
 * @param mostBytes that several buffers may have together
 */
export function adjacentBuffers(bytes: number, mostBytes: number): Uint8Array[] {
  const count = Math.max(1, Math.floor(Math.min(mostBytes, ADJACENT_BYTES) / Math.max(bytes, BLOCK_BYTES)));
  const memory = new SharedArrayBuffer(count * bytes);
  return Array.from({ length: count }, (_, index) => new Uint8Array(memory, index * bytes, bytes));
}

function plainBuffers(bytes: number): Uint8Array[] {
  return [new Uint8Array(new SharedArrayBuffer(bytes))];
}
