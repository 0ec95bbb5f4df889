/**
 * Tells whether changes arrive so fast that large tables should gather them for long.
 *
 * Info-hashes are random, so a transaction with as many rows as a table has pages rewrites the whole table, twice: into the WAL and
 * into the file. A transaction with ten times as many rows writes no more. Only fewer transactions therefore write less.
 *
 * The rate comes from the times in the batches. Their delivery says little, since it pauses while the tables are written.
 */
export class Rush {
  #isOn = false;
  /** The bytes of the batches since this cluster time. */
  #bytes = 0;
  #sinceMs = 0;

  get isOn(): boolean {
    return this.#isOn;
  }

  /** Counts the next batch of the log. */
  add(clusterTimeMs: number, bytes: number): void {
    const ms = clusterTimeMs - this.#sinceMs;
    if (ms >= RUSH_SAMPLE_MS) {
      this.#isOn = (this.#bytes * 1_000) / ms >= (this.#isOn ? RUSH_BYTES_PER_SECOND / 2 : RUSH_BYTES_PER_SECOND);
      this.#bytes = 0;
      this.#sinceMs = clusterTimeMs;
    }
    this.#bytes += bytes;
  }
}

/** A rush begins at about 7,000 changes per second, and lasts until there are half as many. */
export const RUSH_BYTES_PER_SECOND = 256 << 10;
/** The rate is the average over this long. The tables also stop gathering if no entry arrives for this long. */
export const RUSH_SAMPLE_MS = 2_000;
/** Smaller tables, with up to about 250,000 peers, are cheap to rewrite. They never gather for minutes. */
export const LARGE_TABLES_BYTES = 32 << 20;
/** In a rush, a transaction starts after this long, or when the waiting entries take this much memory. */
export const RUSH_GATHER_MS = 300_000;
export const RUSH_GATHER_BYTES = 128 << 20;
/** Whoever reads the tables waits for all gathered entries, and may read again. So they gather only briefly for this long after a read. */
export const READER_MS = 300_000;
