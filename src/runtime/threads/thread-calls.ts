import { MessagePort } from 'node:worker_threads';
import { namingAddressSpace } from './address-space.ts';
import { type Machine, type StartedThread, THIS_MACHINE } from './machine.ts';
import { terminateIfSafe } from './native-threads.ts';
import {
  type CallMessage,
  END,
  type Functions,
  fromSent,
  movedWith,
  type ParametersOf,
  type ResultOf,
  type ThreadMessage,
  type ThrownError,
} from './thread-messages.ts';
import { systemName } from './thread-seconds.ts';

export interface ThreadOptions<Notice> {
  /**
   * For a thread that lives as long as its instance, and whose load operators see (thread-seconds.ts). At most 12
   * characters.
   */
  readonly name?: string;
  /** By default the real one. */
  readonly machine?: Machine;
  readonly workerData?: unknown;
  /** Ports in `workerData`. */
  readonly transfer?: readonly MessagePort[];
  /**
   * Returns the error that callers get for one that the thread has thrown, or for a call to a thread that has ended
   * (undefined).
   */
  readonly toError: (error: ThrownError | undefined) => Error;
  /** Receives what the thread sends with `notify`. */
  readonly onNotice?: (notice: Notice) => void;
  /**
   * The thread creates many objects, so V8 chooses how much memory the new ones may use. For other threads the limit is
   * 4 MiB. Without it, tens of megabytes of short-lived messages would pile up.
   */
  readonly isBusy?: boolean;
  /** The thread always runs, but creates only a few objects for each message. The limit is then 1 MiB. */
  readonly isLean?: boolean;
  /** The thread keeps few objects, but many outlive the limit for new ones. V8 then collects those sooner. */
  readonly keepsLittle?: boolean;
}

const YOUNG_MIB = 4;
const LEAN_YOUNG_MIB = 1;
/** Below 2,048, V8 lets a heap grow to twice its live objects before it collects them, instead of four times. */
const LITTLE_OLD_MIB = 2_000;

/**
 * The caller's side of a thread that offers the functions of `Offered` (answer-calls.ts). The first call starts the
 * thread. Calls wait until it is ready, and reject with its error if it cannot start.
 *
 * @example
 *   const url = workerUrl('./listing-thread', import.meta.url);
 *   const thread = new ThreadCalls<ListingCalls>(url, { workerData, toError });
 *   const page = await thread.call('query', query);
 */
export class ThreadCalls<Offered extends Functions<Offered>, Notice = never> {
  /** Resolves when the thread fails, or ends without being told to. */
  readonly failed: Promise<Error>;
  readonly #entry: URL;
  readonly #machine: Machine;
  readonly #options: ThreadOptions<Notice>;
  readonly #fail: (error: Error) => void;
  readonly #exited = Promise.withResolvers<void>();
  /** Calls without an answer so far. Callers limit their number where it can grow. */
  readonly #open = new Map<number, PromiseWithResolvers<unknown>>();
  #worker: StartedThread | undefined;
  #nextId = 1;
  /** Why the thread answers no more calls. */
  #ended: Error | undefined;
  #ending: Promise<void> | undefined;

  constructor(entry: URL, options: ThreadOptions<Notice>) {
    this.#entry = entry;
    this.#machine = options.machine ?? THIS_MACHINE;
    this.#options = options;
    const { promise, resolve } = Promise.withResolvers<Error>();
    this.failed = promise;
    this.#fail = resolve;
  }

  /** The number of calls without an answer so far. */
  get waiting(): number {
    return this.#open.size;
  }

  /** Rejects with what the thread throws, in the form of `ThreadOptions.toError`. */
  call<Name extends keyof Offered & string>(
    name: Name,
    ...parameters: ParametersOf<Offered[Name]>
  ): Promise<ResultOf<Offered[Name]>> {
    const reason = this.#ended ?? (this.#ending && this.#options.toError(undefined));
    if (reason) return Promise.reject(reason);
    const id = this.#nextId++;
    const answer = Promise.withResolvers<unknown>();
    this.#open.set(id, answer);
    this.#post([id, name, ...parameters]);
    return answer.promise as Promise<ResultOf<Offered[Name]>>;
  }

  /** Calls without waiting for an answer. If the function throws, the thread fails. */
  tell<Name extends keyof Offered & string>(name: Name, ...parameters: ParametersOf<Offered[Name]>): void {
    if (!this.#ended && !this.#ending) this.#post([undefined, name, ...parameters]);
    // Otherwise whoever has the other end of a port would wait for an answer forever.
    else for (const port of portsIn(parameters)) port.close();
  }

  /** Starts the thread ahead of the first call. May be called more than once. */
  start(): void {
    this.#thread();
  }

  /** Sets whether the thread keeps the process alive, as it does at first. Starts it if necessary. */
  keepAlive(isKept: boolean): void {
    if (isKept) this.#thread().ref();
    else this.#thread().unref();
  }

  /**
   * Ends the thread after the calls made so far. Later calls fail. May be called more than once.
   * @param graceMs after this time, the thread is stopped wherever it is; by default it may take any time. A thread that uses
   *   a native module is left running instead, and no longer keeps the process alive (native-threads.ts)
   */
  end(graceMs?: number): Promise<void> {
    this.#ending ??= this.#end(graceMs);
    return this.#ending;
  }

  async #end(graceMs: number | undefined): Promise<void> {
    const worker = this.#worker;
    if (!worker) return;
    // Let the thread exit by itself if possible. Stopping it while it loads a native module would crash the process.
    worker.postMessage(END);
    const late = graceMs === undefined ? undefined : this.#machine.clock.after(graceMs, () => this.#giveUp(worker));
    await this.#exited.promise;
    late?.cancel();
  }

  #giveUp(worker: StartedThread): void {
    if (terminateIfSafe(worker)) return;
    worker.unref();
    this.#finish();
  }

  #finish(): void {
    this.#stop(this.#options.toError(undefined));
    this.#exited.resolve();
  }

  #post(message: CallMessage): void {
    // A port can only be transferred. Everything else is copied or shared, unless it is marked by `moving`.
    const transfer: (MessagePort | ArrayBuffer)[] = portsIn(message);
    for (const part of message) transfer.push(...movedWith(part));
    this.#thread().postMessage(message, transfer);
  }

  #thread(): StartedThread {
    if (this.#worker) return this.#worker;
    const { name, workerData, transfer = [], isBusy, isLean, keepsLittle } = this.#options;
    const worker = this.#machine.startThread(this.#entry, {
      ...(name !== undefined && { name: systemName(name) }),
      workerData,
      transferList: [...transfer],
      resourceLimits: {
        ...(!isBusy && { maxYoungGenerationSizeMb: isLean ? LEAN_YOUNG_MIB : YOUNG_MIB }),
        ...(keepsLittle && { maxOldGenerationSizeMb: LITTLE_OLD_MIB }),
      },
    });
    worker.on('message', (message: ThreadMessage<Notice>) => this.#receive(message));
    worker.on('error', (error: ThrownError) => this.#stop(this.#toError(error)));
    worker.on('exit', () => this.#finish());
    this.#worker = worker;
    return worker;
  }

  #receive(message: ThreadMessage<Notice>): void {
    if (typeof message === 'number') {
      this.#take(message)?.resolve(undefined);
      return;
    }
    switch (message.type) {
      case 'result':
        this.#take(message.id)?.resolve(message.result);
        break;
      case 'error':
        this.#take(message.id)?.reject(this.#toError(fromSent(message.error)));
        break;
      case 'failed':
        this.#stop(this.#toError(fromSent(message.error)));
        break;
      case 'notice':
        this.#options.onNotice?.(message.notice);
        break;
    }
  }

  #toError(error: ThrownError): Error {
    return this.#options.toError(namingAddressSpace(error));
  }

  #take(id: number): PromiseWithResolvers<unknown> | undefined {
    const answer = this.#open.get(id);
    this.#open.delete(id);
    return answer;
  }

  #stop(reason: Error): void {
    if (this.#ended) return;
    this.#ended = reason;
    for (const { reject } of this.#open.values()) reject(reason);
    this.#open.clear();
    if (!this.#ending) this.#fail(reason);
  }
}

function portsIn(parameters: readonly unknown[]): MessagePort[] {
  return parameters.filter((parameter) => parameter instanceof MessagePort);
}
