import type { ContentsIndex, IndexPage, IndexQuery } from './contents-index.ts';

/** A page of the index, which may be older than the tables. */
export interface ListedPage extends IndexPage {
  /** The index includes all changes up to this log entry. */
  readonly appliedIndex: bigint;
}

/** Builds the index. Tests use their own. */
export interface IndexSource {
  /** The last log entry that is in the tables now. */
  appliedIndex(): bigint;
  read(): Promise<ContentsIndex>;
  /** A monotonic clock, milliseconds. */
  now(): number;
  /** CPU time that this thread has used, milliseconds. It does not grow while the thread waits for a busy processor. */
  cpuMs(): number;
}

/** The rest period after building an index, as a multiple of the CPU time that it took. */
export const REST_FACTOR = 10;
/** If building takes less CPU time than this, queries wait for the new index. Otherwise the old one answers meanwhile. */
export const WAIT_MS = 200;

/**
 * Keeps the index of contents as fresh as possible, but uses at most a tenth of a processor. With few contents it is nearly
 * always up to date; with a million it can be twenty seconds old.
 */
export class IndexKeeper {
  readonly #source: IndexSource;
  #index: ContentsIndex | undefined;
  /** The last log entry in the tables when the build started. */
  #appliedIndex = -1n;
  /** CPU time that the last build took. */
  #tookMs = 0;
  #madeAt = 0;
  #making: Promise<void> | undefined;

  constructor(source: IndexSource) {
    this.#source = source;
  }

  async query(query: IndexQuery): Promise<ListedPage> {
    if (this.#isDue()) this.#making ??= this.#make();
    if (this.#index === undefined || (this.#making !== undefined && this.#tookMs <= WAIT_MS)) await this.#making;
    return { ...this.#index!.query(query), appliedIndex: this.#appliedIndex };
  }

  #isDue(): boolean {
    if (this.#index === undefined) return true;
    const rested = this.#source.now() - this.#madeAt >= REST_FACTOR * this.#tookMs;
    return rested && this.#source.appliedIndex() !== this.#appliedIndex;
  }

  async #make(): Promise<void> {
    const before = this.#source.cpuMs();
    try {
      const appliedIndex = this.#source.appliedIndex();
      this.#index = await this.#source.read();
      this.#appliedIndex = appliedIndex;
    } finally {
      this.#making = undefined;
      this.#madeAt = this.#source.now();
      this.#tookMs = this.#source.cpuMs() - before;
    }
  }
}
