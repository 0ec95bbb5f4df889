interface Part {
  readonly bytes: Uint8Array;
  /** Position of its first byte in the stream. */
  readonly start: number;
  readonly done: (() => void) | undefined;
}

/** Released parts to keep before the list is compacted. */
const MAX_RELEASED = 64;

/**
 * The bytes to send, as the parts that were written. Nothing is copied, so a part must stay unchanged until the peer has all of it.
 * Positions count from the first byte of the stream.
 *
 * The queue calls no `done` itself, because a `done` may write or close while the connection is changing its state.
 */
export class SendQueue {
  /** Position after the last byte. */
  end = 0;
  readonly #parts: Part[] = [];
  readonly #due: (() => void)[] = [];
  /** The first part that is still needed. */
  #first = 0;
  /** Where the last copy ended. The next one usually continues there. */
  #current = 0;

  /** @param done `takeDone` returns it once, when the peer has all bytes or will not get them any more */
  add(parts: readonly Uint8Array[], done?: () => void): void {
    const last = parts.findLastIndex(({ length }) => length > 0);
    if (last < 0 && done) this.#due.push(done);
    for (let i = 0; i <= last; i++) {
      this.#parts.push({ bytes: parts[i], start: this.end, done: i === last ? done : undefined });
      this.end += parts[i].length;
    }
  }

  /** Copies bytes of the stream, all of which must be queued. */
  copy(position: number, length: number, into: Uint8Array, at: number): void {
    const end = position + length;
    let index = this.#find(position);
    for (let from = position; from < end; index++) {
      const { bytes, start } = this.#parts[index];
      const count = Math.min(end, start + bytes.length) - from;
      // Much faster than `set` if the bytes are in shared memory.
      Buffer.prototype.copy.call(bytes, into, at + from - position, from - start, from - start + count);
      from += count;
      this.#current = index;
    }
  }

  /** Releases all bytes before a position. */
  release(position: number): void {
    while (this.#first < this.#parts.length) {
      const { bytes, start, done } = this.#parts[this.#first];
      if (start + bytes.length > position) break;
      this.#first++;
      if (done) this.#due.push(done);
    }
    if (this.#first < MAX_RELEASED && this.#first < this.#parts.length) return;
    this.#parts.splice(0, this.#first);
    this.#current = Math.max(0, this.#current - this.#first);
    this.#first = 0;
  }

  /** Removes and returns the `done` of the oldest released write. */
  takeDone(): (() => void) | undefined {
    return this.#due.shift();
  }

  /** Releases all parts, and keeps a copy of the bytes from `position` on. */
  keepCopy(position: number): void {
    const bytes = new Uint8Array(this.end - position);
    this.copy(position, bytes.length, bytes, 0);
    this.release(this.end);
    this.#parts.push({ bytes, start: position, done: undefined });
  }

  #find(position: number): number {
    const parts = this.#parts;
    let low = this.#first;
    let high = parts.length - 1;
    for (let index = Math.max(low, this.#current); index <= Math.min(high, this.#current + 1); index++) {
      const { bytes, start } = parts[index];
      if (start <= position && position < start + bytes.length) return index;
    }
    while (low < high) {
      const middle = (low + high) >> 1;
      if (parts[middle].start + parts[middle].bytes.length <= position) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
