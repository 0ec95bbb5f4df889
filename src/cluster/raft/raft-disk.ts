import { ThreadCalls } from '../../runtime/threads/thread-calls.ts';
import type { ParametersOf, ThrownError } from '../../runtime/threads/thread-messages.ts';
import { workerUrl } from '../../runtime/threads/worker-url.ts';
import type { Persist } from '../consensus/effects.ts';
import type { Entry } from '../consensus/entry.ts';
import { ownBytes } from '../engine/message-flow.ts';
import { LogFailedError } from '../replicated-log.ts';
import type { PackedEntries } from '../storage/packed-entries.ts';
import type { DiskCalls, DiskContent, DiskThreadOptions } from './disk-messages.ts';
import { onlyBatchOf, toChange, unpackEntries } from './stored-entry.ts';

/**
 * `log.db` as the log thread sees it. A separate thread makes the changes durable, one after the other.
 *
 * A failure is final: no more changes are confirmed, `failed` resolves, and the instance must stop.
 */
export class RaftDisk {
  /** The content at the start of this run. */
  readonly content: DiskContent;
  readonly failed: Promise<LogFailedError>;
  readonly #thread: ThreadCalls<DiskCalls, PackedEntries>;
  readonly #fail: (error: ThrownError) => void;
  #stored: Entry[];
  /** The disk has failed or is closing, so nothing more is confirmed. */
  #isOver = false;

  /** @throws {StorageError} if the file cannot be used */
  static async open(options: DiskThreadOptions): Promise<RaftDisk> {
    const stored: Entry[] = [];
    const thread = new ThreadCalls<DiskCalls, PackedEntries>(workerUrl('./disk-thread', import.meta.url), {
      name: 'disk',
      workerData: options,
      toError: (error = new LogFailedError('the disk thread ended')) => error,
      onNotice: (entries) => unpackEntries(entries, stored),
      isLean: true,
    });
    return new RaftDisk(thread, await thread.call('content'), stored);
  }

  private constructor(thread: ThreadCalls<DiskCalls, PackedEntries>, content: DiskContent, stored: Entry[]) {
    this.#thread = thread;
    this.content = content;
    this.#stored = stored;
    const { promise, resolve } = Promise.withResolvers<LogFailedError>();
    this.failed = promise;
    this.#fail = (error) => {
      if (this.#isOver) return;
      this.#isOver = true;
      resolve(failureOf(error));
    };
    void thread.failed.then(this.#fail);
  }

  /** Returns the log as of the start of this run. The caller owns the entries. */
  takeEntries(): Entry[] {
    const stored = this.#stored;
    this.#stored = [];
    return stored;
  }

  /** Resolves once the change is durable; never settles if it fails. */
  change<Name extends Exclude<keyof DiskCalls, 'content'>>(
    name: Name,
    ...parameters: ParametersOf<DiskCalls[Name]>
  ): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isOver) return;
      this.#thread.call(name, ...parameters).then(() => {
        if (!this.#isOver) resolve();
      }, this.#fail);
    });
  }

  /** Like `change`, for what the core wants written. */
  persist(effect: Persist): Promise<void> {
    const entry = onlyBatchOf(effect);
    if (entry === undefined) return this.change('write', toChange(effect));
    return this.change('append', entry.index, entry.term, ownBytes(entry.data));
  }

  /** Completes the pending changes and releases the file. Can be called twice. */
  close(): Promise<void> {
    this.#isOver = true;
    return this.#thread.end();
  }
}

function failureOf(error: ThrownError): LogFailedError {
  if (error.code === 'LOG_FAILED') return new LogFailedError(error.message, { cause: error });
  return new LogFailedError(`the disk thread failed: ${error.message}`, { cause: error });
}
