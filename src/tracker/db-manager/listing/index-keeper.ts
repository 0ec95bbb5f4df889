import { ContentsIndex, type IndexPage, type IndexQuery } from './contents-index.ts';
import { within } from './within.ts';

/** A page of the index, which may be older than the tables. */
export interface ListedPage extends IndexPage {
  /** The index includes all changes up to this log entry. */
  readonly appliedIndex: bigint;
  /** The same as a cluster time. */
  readonly timeMs: number;
  /** True if the first index is still being built, so that contents are missing. */
  readonly isPartial: boolean;
}

export interface QueryTiming {
  /** The tables include all changes up to this cluster time. */
  readonly tablesTimeMs?: number;
  /** The longest wait for a new index; unlimited by default. */
  readonly patienceMs?: number | undefined;
}

interface Build {
  readonly index: ContentsIndex;
  /** The last log entry in the tables when the build started. */
  readonly appliedIndex: bigint;
  timeMs: number;
}

/** Builds the index. Tests use their own. */
export interface IndexSource {
  /** The last log entry that is in the tables now. */
  appliedIndex(): bigint;
  /** Fills an empty index. */
  read(index: ContentsIndex): Promise<unknown>;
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
  #finished: Build | undefined;
  /** CPU time that the last build took. */
  #tookMs = 0;
  #madeAt = 0;
  #making: { readonly build: Build; readonly done: Promise<void> } | undefined;

  constructor(source: IndexSource) {
    this.#source = source;
  }

  async query(query: IndexQuery, { tablesTimeMs = 0, patienceMs }: QueryTiming = {}): Promise<ListedPage> {
    this.#refresh(tablesTimeMs);
    const making = this.#making;
    if (making !== undefined && (this.#finished === undefined || this.#tookMs <= WAIT_MS)) {
      await (patienceMs === undefined ? making.done : within(patienceMs, making.done));
    }
    const { index, appliedIndex, timeMs } = this.#finished ?? making!.build;
    return { ...index.query(query), appliedIndex, timeMs, isPartial: this.#finished === undefined };
  }

  #refresh(timeMs: number): void {
    const appliedIndex = this.#source.appliedIndex();
    if (this.#finished?.appliedIndex === appliedIndex) {
      this.#finished.timeMs = timeMs;
      return;
    }
    const rests = this.#finished !== undefined && this.#source.now() - this.#madeAt < REST_FACTOR * this.#tookMs;
    if (rests || this.#making !== undefined) return;
    const build = { index: new ContentsIndex(), appliedIndex, timeMs };
    this.#making = { build, done: this.#make(build) };
  }

  async #make(build: Build): Promise<void> {
    const before = this.#source.cpuMs();
    try {
      await this.#source.read(build.index);
      this.#finished = build;
    } finally {
      this.#making = undefined;
      this.#madeAt = this.#source.now();
      this.#tookMs = this.#source.cpuMs() - before;
    }
  }
}
