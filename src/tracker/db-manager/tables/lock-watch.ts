import { setTimeout as pause } from 'node:timers/promises';
import { StorageError } from '../../../runtime/files/sqlite-file.ts';
import type { Logger } from '../../../runtime/logger.ts';
import type { TablesProgress } from './database-messages.ts';

/** SQLite does not tell when a lock is released, so try again this often. */
export const LOCK_RETRY_MS = 100;
/** A lock that lasts is reported again after this long. */
export const REMINDER_MS = 60_000;

/**
 * Reports the locks of other programs on the tables. A second instance is not among them, because the lock on the log has already kept
 * it out of the folder.
 */
export class LockWatch {
  readonly #path: string;
  readonly #progress: TablesProgress;
  readonly #logger: Pick<Logger, 'warn' | 'info'>;
  #warnedAt = 0;

  constructor(path: string, progress: TablesProgress, logger: Pick<Logger, 'warn' | 'info'>) {
    this.#path = path;
    this.#progress = progress;
    this.#logger = logger;
  }

  /** Runs a step that has no effect if the tables are locked. Returns undefined in that case. */
  attempt<Result>(step: () => Result): { result: Result } | undefined {
    try {
      const result = step();
      if (this.#progress.isLocked) this.#logger.info(`${this.#path} is no longer locked`);
      this.#progress.isLocked = false;
      return { result };
    } catch (error) {
      if (!(error instanceof StorageError) || error.code !== 'IN_USE') throw error;
      this.#locked();
      return undefined;
    }
  }

  /** Repeats such a step until the tables are not locked. */
  async wait<Result>(step: () => Result): Promise<Result> {
    for (; ; await pause(LOCK_RETRY_MS)) {
      const outcome = this.attempt(step);
      if (outcome) return outcome.result;
    }
  }

  /** Reports a reader that prevents checkpoints. */
  warnOfReader(): void {
    this.#logger.warn(
      `a reader keeps a transaction open on ${this.#path}, so its WAL and the log keep growing; if it is another program, close it`,
    );
  }

  #locked(): void {
    if (this.#progress.isLocked && performance.now() - this.#warnedAt < REMINDER_MS) return;
    this.#progress.isLocked = true;
    this.#warnedAt = performance.now();
    this.#logger.warn(
      `another program has locked ${this.#path}; the tables wait for it, and the log keeps all changes. End its transaction, or close it`,
    );
  }
}
