import { randomFillSync } from 'node:crypto';
import { ChangeStamps, STAMP_WORDS } from './change-stamps.ts';
import { type Numbers, type NumbersType, reserve } from './growing-array.ts';
import { HalfSipHash } from './half-siphash.ts';

/**
 * The shared memory of a table. Another thread gets the same table by constructing the same objects, in the same order, on `buffers`.
 * That thread may only look things up, between `beginReading` and `stamps.isIntact`.
 *
 * It may then read anything that the writer ever wrote, or beyond the end of an array. So no lookup may loop forever on such values.
 */
export class TableMemory {
  readonly buffers: SharedArrayBuffer[];
  readonly stamps: ChangeStamps;
  readonly #isWriter: boolean;
  readonly #onGrowth: (() => void)[] = [];
  #taken = 0;

  /** @param buffers those of the writer's memory; without them, this is the writer's */
  constructor(buffers?: SharedArrayBuffer[]) {
    this.#isWriter = buffers === undefined;
    this.buffers = buffers ?? [];
    this.stamps = new ChangeStamps(this.fixed(Int32Array, STAMP_WORDS));
  }

  fixed<T extends Numbers>(type: NumbersType<T>, length: number): T {
    const buffer = this.#take(() => new SharedArrayBuffer(length * type.BYTES_PER_ELEMENT));
    return new type(buffer, 0, length);
  }

  /** Returns an array that `grow` can extend to `maxLength`. Its owner must replace it in `onGrowth`. */
  growing<T extends Numbers>(type: NumbersType<T>, maxLength: number, length = 0): T {
    const buffer = this.#take(() => reserve(type, maxLength).buffer as SharedArrayBuffer);
    if (this.#isWriter) buffer.grow(length * type.BYTES_PER_ELEMENT);
    return new type(buffer, 0, length);
  }

  /** Returns a hash function with a secret key that all threads share. */
  keyedHash(): HalfSipHash {
    const key = this.fixed(Int32Array, 2);
    if (this.#isWriter) key.set(randomFillSync(new Int32Array(2)));
    return new HalfSipHash(key);
  }

  /** Calls back, in every thread, when an array has grown. */
  onGrowth(listener: () => void): void {
    this.#onGrowth.push(listener);
  }

  /** @throws {RangeError} if the system has no more memory */
  grow(array: Numbers, length: number): void {
    this.stamps.markAll();
    (array.buffer as SharedArrayBuffer).grow(length * array.BYTES_PER_ELEMENT);
    for (const listener of this.#onGrowth) listener();
  }

  beginReading(): void {
    if (this.stamps.beginReading()) for (const listener of this.#onGrowth) listener();
  }

  #take(create: () => SharedArrayBuffer): SharedArrayBuffer {
    if (this.#isWriter) this.buffers.push(create());
    return this.buffers[this.#taken++];
  }
}
