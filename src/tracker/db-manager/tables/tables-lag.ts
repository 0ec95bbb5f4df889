import { MAX_BACKLOG_BYTES } from './pace.ts';

/**
 * Admit no new peers while the entries that the tables lack take more memory than this. It leaves room for a large transaction, and for
 * twice as much to arrive while that is written.
 */
export const MAX_TABLES_LAG_BYTES = 3 * MAX_BACKLOG_BYTES;

/** Returns about how much memory a log entry takes while it waits for the tables. */
export function memoryOf(batch: Uint8Array): number {
  return batch.length + ENTRY_BYTES;
}

/** Estimates for the serve thread how much of the log the tables lack. The log keeps all of that in memory. */
export class TablesLag {
  readonly #tables: { readonly appliedIndex: bigint };
  /** Stretches of the log of about STRETCH_BYTES, oldest first. */
  readonly #stretches: { readonly last: bigint; readonly bytes: number }[] = [];
  /** The bytes of all of them, and of the entries since the last one. */
  #bytes = 0;
  #openBytes = 0;

  constructor(tables: { readonly appliedIndex: bigint }) {
    this.#tables = tables;
  }

  get isTooLarge(): boolean {
    if (this.#bytes <= MAX_TABLES_LAG_BYTES) return false;
    this.#forgetWritten();
    return this.#bytes > MAX_TABLES_LAG_BYTES;
  }

  /** Counts the next entry of the log. */
  add(index: bigint, batch: Uint8Array): void {
    this.#openBytes += memoryOf(batch);
    if (this.#openBytes < STRETCH_BYTES) return;
    this.#stretches.push({ last: index, bytes: this.#openBytes });
    this.#bytes += this.#openBytes;
    this.#openBytes = 0;
    this.#forgetWritten();
  }

  #forgetWritten(): void {
    const { appliedIndex } = this.#tables;
    while (this.#stretches.length > 0 && this.#stretches[0].last <= appliedIndex) {
      this.#bytes -= this.#stretches[0].bytes;
      this.#stretches.shift();
    }
  }
}

/** The objects of an entry, apart from its batch. */
const ENTRY_BYTES = 512;
const STRETCH_BYTES = 1 << 20;
