/**
 * Lets other threads read the table while one thread changes it. Neither side waits.
 *
 * The writer numbers its changes. It marks a swarm with the number before it changes the swarm, and publishes the number afterwards. A
 * reader notes the published number, reads, and then looks at the mark. If that is newer, the reader may have seen half a change, and must
 * not use what it read. This is the global version clock of TL2 (Dice, Shalev and Shavit, 2006).
 *
 * Swarms share marks, chosen by the first word of the info-hash. So a mark also covers a swarm that does not exist yet.
 *
 * The table itself is read and written without `Atomics`, so this needs three orders:
 *
 * 1. A reader sees every change up to the number that it noted. The store in `publish` synchronizes with the load in `beginReading`, so
 *    the ECMAScript memory model guarantees this.
 * 2. The writer's mark is visible before its change of the table.
 * 3. A reader has finished reading the table before it looks at the marks.
 *
 * With 2 and 3, a reader that saw any part of a change also sees its mark. ECMAScript has no fence for them. It would guarantee the result
 * only if readers also wrote to the marks, and all threads would then contend for those cache lines. So 2 and 3 rest on V8, which moves
 * no access to shared memory across a call of `Atomics`, and on the processor:
 *
 * - x64 keeps stores in order, and loads too.
 * - On ARM64, V8 emits STLR for `Atomics.store` and LDAR for `Atomics.load`. STLR follows all earlier accesses, LDAR precedes all later
 *   ones, and LDAR never overtakes STLR. So a store followed by a load is a full barrier, and both sides use that pair.
 *   `Atomics.exchange` is not enough: it is LDAXR and then STLXR, and a later plain write may overtake the STLXR.
 */
export class ChangeStamps {
  readonly #words: Int32Array;
  /** For the writer, the number of the last change that it published. For a reader, the one that it noted. */
  #published = 0;
  #isChanging = false;
  /** For a reader: the last mark on the whole table that `beginReading` has reported. */
  #reported: number | undefined;

  /** @param words STAMP_WORDS in shared memory */
  constructor(words: Int32Array) {
    this.#words = words;
  }

  /** Call this before a swarm changes. @param word the first word of its info-hash */
  mark(word: number): void {
    this.#mark(FIRST_MARK + (word & MARK_MASK));
  }

  /** Call this before a change that can mislead the readers of any swarm. */
  markAll(): void {
    this.#mark(ALL);
  }

  /** Ends a change. Until then, readers cannot use the swarms that it has marked. */
  publish(): void {
    if (!this.#isChanging) return;
    this.#isChanging = false;
    const published = (this.#published + 1) | 0;
    // Numbers are compared modulo 2^32, so a very old mark would look new.
    if (published % RENEWAL === 0) this.#words.fill(published, ALL);
    this.#published = published;
    Atomics.store(this.#words, PUBLISHED, published);
  }

  /** Call this before reading. @returns true if the whole table was marked since the last call */
  beginReading(): boolean {
    this.#published = Atomics.load(this.#words, PUBLISHED);
    const all = this.#words[ALL];
    if (all === this.#reported || this.#isNew(all)) return false;
    this.#reported = all;
    return true;
  }

  /** Returns true if all that this thread has read about a swarm since `beginReading` is still valid. */
  isIntact(word: number): boolean {
    // Order 3: this store and the load are the barrier. The plain read of ALL must follow them.
    if (REORDERS_LOADS) Atomics.store(SCRATCH, 0, 0);
    const mark = Atomics.load(this.#words, FIRST_MARK + (word & MARK_MASK));
    return !this.#isNew(mark) && !this.#isNew(this.#words[ALL]);
  }

  #mark(at: number): void {
    const next = (this.#published + 1) | 0;
    this.#isChanging = true;
    if (this.#words[at] === next) return;
    Atomics.store(this.#words, at, next);
    // Order 2: this load completes the barrier.
    Atomics.load(this.#words, at);
  }

  #isNew(mark: number): boolean {
    return ((mark - this.#published) | 0) > 0;
  }
}

const PUBLISHED = 0;
/** In another cache line than PUBLISHED, which changes much more often. */
const ALL = 16;
const FIRST_MARK = ALL + 1;
const MARK_MASK = (1 << 12) - 1;
export const STAMP_WORDS = FIRST_MARK + MARK_MASK + 1;
const RENEWAL = 1 << 29;

const REORDERS_LOADS = process.arch !== 'x64';
/** Each thread has its own. */
const SCRATCH = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
