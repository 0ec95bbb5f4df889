import type { MessagePort } from 'node:worker_threads';
import { CodedError } from '../../../runtime/coded-error.ts';
import { SILENT } from '../../../runtime/logger.ts';
import { ThreadCalls } from '../../../runtime/threads/thread-calls.ts';
import { workerUrl } from '../../../runtime/threads/worker-url.ts';
import { DEFAULTS } from '../../base/configuration.ts';
import type { PrivateQuestion } from '../users/private-api.ts';
import type { ContentsReader } from './contents-reader.ts';
import {
  type DatabaseCalls,
  type DatabaseThreadOptions,
  TablesProgress,
  type TablesQuestion,
} from './database-messages.ts';

/** An error of the database thread that is not caused by its file. */
export class DatabaseError extends CodedError {
  override readonly name = 'DatabaseError';
  constructor(code: string, reason: string) {
    super(code, reason);
  }
}

/** The DB Manager, as the main thread sees it: starts the database thread and communicates with it. */
export class DbManager {
  /** Can be shared with other threads: `new TablesProgress(progress.buffer)`. */
  readonly progress: TablesProgress;
  readonly #thread: ThreadCalls<DatabaseCalls>;

  /**
   * Opens or creates the tables at `path` and keeps them up to date with the log.
   * @param log from `RunningLog.connect()`
   * @throws {StorageError} if the file cannot be used
   */
  static async start(path: string, log: MessagePort, logging = SILENT, storing = DEFAULTS.storing): Promise<DbManager> {
    const progress = new TablesProgress();
    const thread = new ThreadCalls<DatabaseCalls>(workerUrl('./database-thread', import.meta.url), {
      name: 'tables',
      workerData: { path, log, progress: progress.buffer, logging, storing } satisfies DatabaseThreadOptions,
      transfer: [log],
      toError: (error = new DatabaseError('CLOSED', 'the database is closed')) => error,
    });
    await thread.call('opened');
    thread.tell('follow');
    return new DbManager(thread, progress);
  }

  private constructor(thread: ThreadCalls<DatabaseCalls>, progress: TablesProgress) {
    this.#thread = thread;
    this.progress = progress;
  }

  /** Resolves when the tables can no longer follow the log; the instance must stop. */
  get failed(): Promise<Error> {
    return this.#thread.failed;
  }

  /** The last log entry that the tables include. */
  get appliedIndex(): bigint {
    return this.progress.appliedIndex;
  }

  /**
   * Updates the tables without pauses until they include entry `index`. Resolves with the last entry that they include
   * then.
   */
  flush(index: bigint): Promise<bigint> {
    return this.#thread.call('flush', index);
  }

  /** Like `flush`, with a time limit. @throws {DatabaseError} TABLES_BEHIND */
  async catchUp(index: bigint): Promise<void> {
    await this.#inTime(() => this.flush(index));
  }

  /**
   * Writes a copy of the tables to a new file as soon as they include entry `index`.
   * @returns the last log entry in the copy
   * @throws {StorageError} DISK_FULL if there is no room for it; IN_USE if a reader blocked it, so try again
   */
  backup(index: bigint, path: string): Promise<bigint> {
    return this.#thread.call('backup', index, path);
  }

  /**
   * Returns an answer that includes entry `index`. The database thread reads the tables, so no other thread waits
   * for the disk.
   * @param question a method of ContentsReader; its times are seconds of cluster time
   * @throws {DatabaseError} TABLES_BEHIND if this takes too long
   * @throws {StorageError} if the file is damaged
   */
  async ask<Question extends TablesQuestion>(
    index: bigint,
    question: Question,
    ...parameters: Parameters<ContentsReader[Question]>
  ): Promise<ReturnType<ContentsReader[Question]>> {
    const answer = await this.#inTime(() => this.#thread.call('ask', index, question, parameters));
    return answer as ReturnType<ContentsReader[Question]>;
  }

  /** The same for a method of PrivateReader. @param isStale whether the answer may lack announces */
  askPrivate(
    index: bigint,
    question: PrivateQuestion,
    parameters: readonly unknown[],
    isStale = false,
  ): Promise<unknown> {
    return this.#inTime(() => this.#thread.call('askPrivate', index, question, parameters, isStale));
  }

  async #inTime(ask: () => Promise<unknown>): Promise<unknown> {
    if (this.#thread.waiting >= MAX_WAITING_QUESTIONS) throw this.#behind();
    const { promise: late, reject } = Promise.withResolvers<never>();
    let { steps } = this.progress;
    let rounds = 0;
    const timer = setInterval(() => {
      if (steps === this.progress.steps || ++rounds === ANSWER_ROUNDS) reject(this.#behind());
      steps = this.progress.steps;
    }, ANSWER_MS);
    try {
      return await Promise.race([ask(), late]);
    } finally {
      clearInterval(timer);
    }
  }

  #behind(): DatabaseError {
    if (this.progress.isLocked) return new DatabaseError('TABLES_BEHIND', LOCKED);
    return new DatabaseError('TABLES_BEHIND', this.progress.isWritingLong ? WRITING : BEHIND);
  }

  /** Applies the entries received so far unless that takes long, closes the file and ends the thread. Can be called twice. */
  close(): Promise<void> {
    return this.#thread.end();
  }
}

/** Time limit for an answer. It is renewed while the tables are being written, up to ANSWER_ROUNDS times in all. */
export const ANSWER_MS = 10_000;
const ANSWER_ROUNDS = 12;
/** Maximum number of questions that wait for the tables, also after their time limit. Further ones are refused. */
const MAX_WAITING_QUESTIONS = 1_024;
const BEHIND = 'the tables of this instance are out of date, because its disk is slow or hangs; ask another instance';
const WRITING = 'the tables of this instance are still storing a rush of announces; try again in a minute';
const LOCKED =
  'the tables of this instance are out of date, because another program has locked tracker.db; close that program, or ask another instance';
