import { setMaxListeners } from 'node:events';
import { type Clock, SYSTEM_CLOCK, type Timer } from './clock.ts';
import { CodedError } from './coded-error.ts';
import { Logger, SILENT } from './logger.ts';
import { type RandomSource, SYSTEM_RANDOM } from './random-source.ts';
import type { Machine } from './threads/machine.ts';

/** What a scope passes on to all below it. */
export interface Environment {
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly logger: Logger;
  /** By default the real one. Read it with `machineOf`. */
  readonly machine?: Machine;
  /** The only addresses from which traffic may leave. See `net/source-addresses.ts`. */
  readonly sources?: readonly string[] | undefined;
}

/** The default reason of a scope's signal. It has the name and the code of Node's own aborts. */
export class ScopeClosedError extends CodedError<'ABORT_ERR'> {
  override readonly name = 'AbortError';

  constructor() {
    super('ABORT_ERR', 'the work was stopped');
  }
}

const NO_TIMER: Timer = { cancel: () => {}, unref: () => NO_TIMER };

/**
 * Owns tasks, timers, resources and other scopes. Closing it aborts them and waits for them, and a closed scope starts
 * nothing. So its owner needs no flag of its own. There may be thousands of scopes, so each part is allocated at its
 * first use.
 *
 * @example
 *   const scope = parent.child();
 *   scope.every(1_000, () => this.#tick());
 *   scope.spawn((signal) => this.#search(signal));
 *   await scope.close();
 */
export class Scope implements AsyncDisposable {
  readonly environment: Environment;
  readonly #parent: Scope | undefined;
  #children: Set<Scope> | undefined;
  #timers: Set<Timer> | undefined;
  /** These promises never reject. */
  #tasks: Set<Promise<unknown>> | undefined;
  #resources: AsyncDisposableStack | undefined;
  #controller: AbortController | undefined;
  #reason: unknown;
  #closing: Promise<void> | undefined;

  /** @param environment by default the system's clock and random numbers, and no log */
  static root(environment: Partial<Environment> = {}): Scope {
    const system = { clock: SYSTEM_CLOCK, random: SYSTEM_RANDOM, logger: new Logger(SILENT) };
    return new Scope(undefined, { ...system, ...environment });
  }

  private constructor(parent: Scope | undefined, environment: Environment) {
    this.#parent = parent;
    this.environment = environment;
  }

  get clock(): Clock {
    return this.environment.clock;
  }

  get random(): RandomSource {
    return this.environment.random;
  }

  get logger(): Logger {
    return this.environment.logger;
  }

  /** True from the moment that it, or a scope above it, begins to close. */
  get isClosed(): boolean {
    return this.#closing !== undefined || (this.#parent?.isClosed ?? false);
  }

  /** Aborts when it begins to close. */
  get signal(): AbortSignal {
    if (!this.#controller) {
      this.#controller = new AbortController();
      setMaxListeners(0, this.#controller.signal);
    }
    if (this.#closing) this.#abort();
    return this.#controller.signal;
  }

  /** Returns a scope that closes with this one at the latest. Until it closes, this one keeps it in memory. */
  child(changes?: Partial<Environment>): Scope {
    const child = new Scope(this, changes ? { ...this.environment, ...changes } : this.environment);
    if (this.isClosed) void child.close(this.#reason);
    else {
      this.#children ??= new Set();
      this.#children.add(child);
    }
    return child;
  }

  /**
   * Starts a task now, which `close` waits for. So the task must end soon after the signal aborts, and must not wait
   * for `close`.
   * @throws what the task throws; the reason of the signal if the scope is closed already
   */
  async run<Result>(task: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    if (this.isClosed) throw this.signal.reason ?? new ScopeClosedError();
    const ended = Promise.withResolvers<void>();
    this.#tasks ??= new Set();
    const tasks = this.#tasks.add(ended.promise);
    try {
      return await task(this.signal);
    } finally {
      tasks.delete(ended.promise);
      if (tasks.size === 0) this.#tasks = undefined;
      ended.resolve();
    }
  }

  /**
   * Like `run`, for a task that nobody waits for. It may fail once the scope is closed. An earlier failure is a bug,
   * and stays unhandled.
   */
  spawn(task: (signal: AbortSignal) => Promise<unknown>): void {
    if (this.isClosed) return;
    this.run(task).catch((error) => {
      if (!this.isClosed) throw error;
      if (error !== this.signal.reason) this.logger.debug(`a task failed while it was stopped: ${error}`);
    });
  }

  /** Calls back once, unless the scope closes first. */
  after(ms: number, callback: () => void): Timer {
    return this.#own((fire) => this.clock.after(ms, fire), callback);
  }

  /** Calls back after pending input was handled, unless the scope closes first. */
  soon(callback: () => void): Timer {
    return this.#own((fire) => this.clock.soon(fire), callback);
  }

  /** Calls back at intervals until the scope closes. */
  every(ms: number, callback: () => void): Timer {
    let hasRef = true;
    const fire = () => {
      next = this.after(ms, fire);
      if (!hasRef) next.unref();
      callback();
    };
    let next = this.after(ms, fire);
    return {
      cancel: () => next.cancel(),
      unref() {
        hasRef = false;
        next.unref();
        return this;
      },
    };
  }

  /** @throws the reason of the scope's signal, or of the given one, as soon as either aborts */
  async sleep(ms: number, signal?: AbortSignal): Promise<void> {
    const signals = signal ? [this.signal, signal] : [this.signal];
    for (const each of signals) each.throwIfAborted();
    const woken = Promise.withResolvers<unknown>();
    const timer = this.after(ms, () => woken.resolve(undefined));
    for (const each of signals) each.addEventListener('abort', woken.resolve);
    await woken.promise;
    timer.cancel();
    for (const each of signals) each.removeEventListener('abort', woken.resolve);
    for (const each of signals) each.throwIfAborted();
  }

  /**
   * Releases a resource after the tasks and the scopes below have ended, the latest first. If they have, it is released
   * now.
   */
  defer(release: () => unknown): void {
    const isOver = this.#closing !== undefined && (this.#resources?.disposed ?? true);
    if (isOver) return void release();
    this.#resources ??= new AsyncDisposableStack();
    this.#resources.defer(release as () => void);
  }

  /**
   * Cancels the timers and aborts the signals before it returns, here and below. Then waits for the tasks and releases
   * the resources. May be called more than once.
   * @param reason of the signals; by default a `ScopeClosedError`
   * @throws what releasing a resource throws
   */
  close(reason?: unknown): Promise<void> {
    if (this.#closing) return this.#closing;
    const closed = Promise.withResolvers<void>();
    this.#closing = closed.promise;
    this.#reason = reason;
    closed.resolve(this.#close());
    return this.#closing;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #close(): Promise<void> {
    for (const timer of this.#timers ?? []) timer.cancel();
    this.#abort();
    const children = Array.from(this.#children ?? [], (child) => child.close(this.#reason));
    await Promise.allSettled([...children, ...(this.#tasks ?? [])]);
    try {
      await this.#resources?.disposeAsync();
      await Promise.all(children);
    } finally {
      if (this.#parent) this.#parent.#forget(this);
    }
  }

  #forget(child: Scope): void {
    this.#children?.delete(child);
    if (this.#children?.size === 0) this.#children = undefined;
  }

  #abort(): void {
    if (!this.#controller) return;
    this.#reason ??= new ScopeClosedError();
    this.#controller.abort(this.#reason);
  }

  #own(set: (fire: () => void) => Timer, callback: () => void): Timer {
    if (this.isClosed) return NO_TIMER;
    this.#timers ??= new Set();
    const timers = this.#timers;
    const timer = set(() => {
      timers.delete(owned);
      callback();
    });
    const owned: Timer = {
      cancel() {
        timers.delete(owned);
        timer.cancel();
      },
      unref() {
        timer.unref();
        return this;
      },
    };
    timers.add(owned);
    return owned;
  }
}
