/**
 * Lets other threads read the table while one thread changes it. Neither side waits.
 *
 * The writer numbers its changes. It marks a swarm with the number before it changes the swarm, and publishes the number afterwards. A
 * reader notes the published number, reads, and then looks at the mark. If that is newer, the reader may have seen half a change, and must
 * not use what it read. This is the global version clock of TL2 (Dice, Shalev and Shavit, 2006).
 *
 * Swarms share marks, chosen by the first word of the info-hash. So a mark also covers a swarm that does not exist yet.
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
    // Other processors could otherwise look at the mark before they have finished reading the swarm.
    if (NEEDS_FENCE) Atomics.add(FENCE, 0, 0);
    return !this.#isNew(Atomics.load(this.#words, FIRST_MARK + (word & MARK_MASK))) && !this.#isNew(this.#words[ALL]);
  }

  #mark(at: number): void {
    const next = (this.#published + 1) | 0;
    this.#isChanging = true;
    // Unlike a store, an exchange keeps the writes that follow from overtaking it.
    if (this.#words[at] !== next) Atomics.exchange(this.#words, at, next);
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

const NEEDS_FENCE = process.arch !== 'x64';
const FENCE = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
