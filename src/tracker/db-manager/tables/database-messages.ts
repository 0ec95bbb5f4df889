import type { MessagePort } from 'node:worker_threads';
import type { LogSettings } from '../../../runtime/logger.ts';
import type { StoringSettings } from '../../base/configuration.ts';
import type { PrivateQuestion } from '../users/private-api.ts';

export interface DatabaseThreadOptions {
  /** The tables. */
  readonly path: string;
  /** A connection to the log. */
  readonly log: MessagePort;
  /** Numbers of TablesProgress. */
  readonly progress: SharedArrayBuffer;
  readonly logging: LogSettings;
  readonly storing: StoringSettings;
}

/** Methods of ContentsReader that other threads may call. */
export type TablesQuestion = 'contents' | 'contentsOf' | 'content' | 'admission';

/** What the database thread offers to the thread that started it. */
export interface DatabaseCalls {
  /** Answered once the tables are open. */
  opened(): void;
  /** Checks the tables for damage, then applies the log to them. Readers may start before. */
  follow(): void;
  /** Applies the log without pauses until the tables include entry `index`. Returns the last entry that they include then. */
  flush(index: bigint): bigint;
  /**
   * Writes a copy of the tables to a new file, without the key of connection IDs, as soon as they include entry `index`. Returns the last
   * entry that the copy includes.
   */
  backup(index: bigint, path: string): bigint;
  /** Returns an answer that includes entry `index` (tables-answers.ts). */
  ask(index: bigint, question: TablesQuestion, parameters: readonly unknown[]): unknown;
  /** The same for the tables of a private tracker. */
  askPrivate(index: bigint, question: PrivateQuestion, parameters: readonly unknown[], isStale: boolean): unknown;
}

/** How far the tables are, for every thread to read without a message. */
export class TablesProgress {
  readonly buffer: SharedArrayBuffer;
  readonly #numbers: BigInt64Array;

  constructor(buffer = new SharedArrayBuffer(8 * BigInt64Array.BYTES_PER_ELEMENT)) {
    this.buffer = buffer;
    this.#numbers = new BigInt64Array(buffer);
  }

  /** The log entry that the tables show. */
  get appliedIndex(): bigint {
    return Atomics.load(this.#numbers, 0);
  }

  set appliedIndex(index: bigint) {
    Atomics.store(this.#numbers, 0, index);
  }

  /** The log entry that they show even after a power cut. */
  get durableIndex(): bigint {
    return Atomics.load(this.#numbers, 1);
  }

  set durableIndex(index: bigint) {
    Atomics.store(this.#numbers, 1, index);
  }

  /** True while they write a transaction that takes seconds or more. */
  get isWritingLong(): boolean {
    return Atomics.load(this.#numbers, 2) === 1n;
  }

  set isWritingLong(isWritingLong: boolean) {
    Atomics.store(this.#numbers, 2, BigInt(isWritingLong));
  }

  /** The log entry that they showed when they last answered a question, if the tracker was private then; otherwise 0. */
  get privateIndex(): bigint {
    return Atomics.load(this.#numbers, 3);
  }

  set privateIndex(index: bigint) {
    Atomics.store(this.#numbers, 3, index);
  }

  /** True while they wait for a lock of another program. */
  get isLocked(): boolean {
    return Atomics.load(this.#numbers, 4) === 1n;
  }

  set isLocked(isLocked: boolean) {
    Atomics.store(this.#numbers, 4, BigInt(isLocked));
  }

  /** The cluster time of the oldest delivered change that they lack, if any. At the start, that of their last change. */
  get behindSinceMs(): number | undefined {
    return Number(Atomics.load(this.#numbers, 5)) || undefined;
  }

  set behindSinceMs(ms: number | undefined) {
    Atomics.store(this.#numbers, 5, BigInt(Math.ceil(ms ?? 0)));
  }

  /** How much of the log they may lack before new peers must wait. 0 until they are open. */
  get lagLimitBytes(): number {
    return Number(Atomics.load(this.#numbers, 7));
  }

  set lagLimitBytes(bytes: number) {
    Atomics.store(this.#numbers, 7, BigInt(Math.ceil(bytes)));
  }

  /** Grows as long as writing makes progress. */
  get steps(): bigint {
    return Atomics.load(this.#numbers, 6);
  }

  countStep(): void {
    Atomics.add(this.#numbers, 6, 1n);
  }
}
