import { setImmediate as turn } from 'node:timers/promises';
import { CodedError } from '../../../runtime/coded-error.ts';
import { Queue } from '../../../runtime/queue.ts';
import { ThreadCalls } from '../../../runtime/threads/thread-calls.ts';
import { workerUrl } from '../../../runtime/threads/worker-url.ts';
import type { DumpFormat } from './dump-formats.ts';
import type { Gzipped } from './gzip-parts.ts';
import { holdDump } from './held-dump.ts';

export interface DumpCalls {
  /** @param path the tables */
  make(path: string, format: DumpFormat): Gzipped;
}

/** A dump cannot be made. */
export class DumpError extends CodedError<'CLOSED' | 'DUMP_FAILED'> {
  override readonly name = 'DumpError';
}

/**
 * Keeps the dumps that `make` returns, so that clients cannot cause more than a fixed share of work. Makes one at a
 * time.
 */
export class DumpCache {
  readonly #make: (format: DumpFormat) => Promise<Gzipped>;
  /** The latest dump of each format, which may still be in the making. */
  readonly #latest = new Map<DumpFormat, Promise<Gzipped>>();
  /** Dumps that have not been begun. They will include every change up to now. */
  readonly #waiting = new Map<DumpFormat, Promise<Gzipped>>();
  readonly #expiries = new Map<DumpFormat, NodeJS.Timeout>();
  /** Each lets go of the latest dump of its format. */
  readonly #releases = new Map<DumpFormat, () => void>();
  readonly #queue = new Queue();

  constructor(make: (format: DumpFormat) => Promise<Gzipped>) {
    this.#make = make;
  }

  /**
   * Call `holdDump` as soon as the result arrives, before any other wait.
   * @param isFresh whether the dump must be begun after this call
   */
  get(format: DumpFormat, isFresh: boolean): Promise<Gzipped> {
    const known = (isFresh ? this.#waiting : this.#latest).get(format);
    if (known !== undefined) return known;
    clearTimeout(this.#expiries.get(format));
    const dump: Promise<Gzipped> = this.#queue.run(async () => {
      this.#waiting.delete(format);
      // Free the former dump first, but only after its callers have had their turn.
      await turn();
      this.#release(format);
      const beganAt = performance.now();
      try {
        const made = await this.#make(format);
        this.#releases.set(format, holdDump(made));
        return made;
      } finally {
        // A failure is kept too, since it may have cost as much.
        const keptMs = Math.max(LEAST_KEPT_MS, KEPT_TIMES_THE_WORK * (performance.now() - beganAt));
        if (this.#latest.get(format) === dump) this.#keep(format, keptMs);
      }
    });
    this.#waiting.set(format, dump);
    this.#latest.set(format, dump);
    return dump;
  }

  #keep(format: DumpFormat, ms: number): void {
    const expire = () => {
      this.#latest.delete(format);
      this.#release(format);
    };
    this.#expiries.set(format, setTimeout(expire, ms).unref());
  }

  #release(format: DumpFormat): void {
    this.#releases.get(format)?.();
    this.#releases.delete(format);
  }
}

export const LEAST_KEPT_MS = 5_000;
const KEPT_TIMES_THE_WORK = 20;

/** Makes dumps of the tables, each on a thread of its own that ends afterwards. */
export class DumpThreads {
  readonly #path: string;
  readonly #running = new Set<ThreadCalls<DumpCalls>>();
  #isClosed = false;

  /** @param path the tables. Their writer must have opened them before. */
  constructor(path: string) {
    this.#path = path;
  }

  /** @throws {DumpError} */
  async make(format: DumpFormat): Promise<Gzipped> {
    if (this.#isClosed) throw dumpError(undefined);
    const thread = new ThreadCalls<DumpCalls>(workerUrl('./dump-thread', import.meta.url), {
      toError: dumpError,
    });
    this.#running.add(thread);
    try {
      return await thread.call('make', this.#path, format);
    } finally {
      await thread.end();
      this.#running.delete(thread);
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#running, (thread) => thread.end(0)));
  }
}

function dumpError(error: { readonly message: string } | undefined): DumpError {
  return error === undefined
    ? new DumpError('CLOSED', 'this instance is stopping')
    : new DumpError('DUMP_FAILED', `cannot read the contents: ${error.message}`);
}
