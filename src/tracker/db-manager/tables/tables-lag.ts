import type { TablesProgress } from './database-messages.ts';

type Tables = Pick<TablesProgress, 'appliedIndex' | 'lagLimitBytes'>;

/** Returns about how much memory a log entry takes while it waits for the tables. */
export function memoryOf(batch: Uint8Array): number {
  return batch.length + ENTRY_BYTES;
}

/** Estimates for the serve thread how much of the log the tables lack. The log keeps all of that in memory. */
export class TablesLag {
  readonly #tables: Tables;
  /** Stretches of the log of about STRETCH_BYTES, oldest first. */
  readonly #stretches: { readonly last: bigint; readonly bytes: number }[] = [];
  /** The bytes of all of them, and of the entries since the last one. */
  #bytes = 0;
  #openBytes = 0;
  #limitBytes = 0;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  get isTooLarge(): boolean {
    if (this.#bytes <= this.#limitBytes) return false;
    this.#forgetWritten();
    return this.#bytes > this.#limitBytes;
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
    const { appliedIndex, lagLimitBytes } = this.#tables;
    this.#limitBytes = lagLimitBytes;
    while (this.#stretches.length > 0 && this.#stretches[0].last <= appliedIndex) {
      this.#bytes -= this.#stretches[0].bytes;
      this.#stretches.shift();
    }
  }
}

/** What the log keeps of an entry, apart from its batch. */
const ENTRY_BYTES = 32;
const STRETCH_BYTES = 256 << 10;
