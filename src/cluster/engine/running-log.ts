import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { ThreadCalls } from '../../runtime/threads/thread-calls.ts';
import { LogFailedError } from '../replicated-log.ts';
import type { Identity } from '../storage/log-store.ts';
import type { LogThreadCalls, OpenedLog } from './log-messages.ts';

/** Represents a log thread and its engine in the thread that started it. */
export class RunningLog {
  readonly identity: Identity;
  /** The TCP port for the other members. */
  readonly memberPort: number;
  readonly #thread: ThreadCalls<LogThreadCalls>;

  /**
   * @param entry the engine's worker entry, which offers `LogThreadCalls`
   * @param options the engine's options, as worker data
   * @throws {StorageError} if the engine's files cannot be used
   */
  static async start(entry: URL, options: object): Promise<RunningLog> {
    const thread = new ThreadCalls<LogThreadCalls>(entry, {
      name: 'log',
      workerData: options,
      toError: (error = new LogFailedError('the log thread ended')) => error,
      isLean: true,
    });
    return new RunningLog(thread, await thread.call('opened'));
  }

  private constructor(thread: ThreadCalls<LogThreadCalls>, { identity, memberPort }: OpenedLog) {
    this.#thread = thread;
    this.identity = identity;
    this.memberPort = memberPort;
  }

  /** Resolves if the thread died of an unexpected error. Storage failures are reported by its clients (`LogClient.failed`). */
  get failed(): Promise<Error> {
    return this.#thread.failed;
  }

  /** Returns a port for `LogClient.connect`, for use in this thread or, after a transfer, in another. */
  connect(): MessagePort {
    const { port1, port2 } = new MessageChannel();
    this.#thread.tell('connect', port1);
    return port2;
  }

  /** Tells the members which port clients use to reach this instance. Call it once the port is known. */
  describe(clientPort: number): void {
    this.#thread.tell('describe', clientPort);
  }

  /** Replaces this instance's `MemberStatus.rules`. */
  shareRules(rules: string): void {
    this.#thread.tell('shareRules', rules);
  }

  /** Commits the proposals that have arrived, checkpoints the files and ends the thread. Can be called twice. */
  close(): Promise<void> {
    return this.#thread.end();
  }
}
