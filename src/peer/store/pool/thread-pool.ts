import type { Timer } from '../../../runtime/clock.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { type Machine, machineOf } from '../../../runtime/threads/machine.ts';
import { ThreadCalls } from '../../../runtime/threads/thread-calls.ts';
import type { ParametersOf, ResultOf } from '../../../runtime/threads/thread-messages.ts';
import { workerUrl } from '../../../runtime/threads/worker-url.ts';
import { toStoreError } from '../messages/storage-messages.ts';

// The threads of a machine that hash, scan and reuse. A thread has one kind of work at a time, so that no piece
// waits behind a scan or a slow disk. An idle one takes any kind, does not keep the process alive, and ends after a
// while.

/** More threads for one kind of work would only wait for the disk, or slow down the user's other programs. */
const MOST_THREADS = 4;
/** Starting a thread costs a hundred times as much as hashing a small file, or as a small version. */
export const IDLE_MS = 60_000;
/** Most commands make one torrent, or several in a row. */
export const IDLE_AFTER_TORRENT_MS = 500;
/** Once a thread was needed again this soon after its end, torrents come in a series, and threads wait this long. */
export const IDLE_IN_SERIES_MS = 5_000;

/** What a thread of the pool offers. */
export interface PoolCalls {
  load(kind: string): void;
  run(kind: string, name: string, ...values: unknown[]): unknown;
}

export interface WorkTraits {
  /** An idle thread takes no other work, because it keeps parsed torrents for the next version. */
  readonly keepsTorrents?: boolean;
  /** See `isBusy` of `ThreadCalls`. It applies to a thread that is started for this work. */
  readonly isBusy?: boolean;
}

/** The entry file of a thread, and the kinds of work that it offers. */
export interface ThreadProgram {
  readonly entry: URL;
  readonly kinds: Readonly<Record<string, WorkTraits>>;
}

/** `pool-calls.ts` has the code of each. */
const CLIENT_KINDS = { pieces: {}, torrents: {}, earlier: { keepsTorrents: true } };

/** The right to call a thread. The thread keeps its state at least until `release`. */
export interface Lease<Calls> {
  /** The same for all leases of one thread. */
  readonly thread: Thread;
  /** @throws {StoreError} */
  call<Name extends keyof Calls & string>(
    name: Name,
    ...values: ParametersOf<Calls[Name]>
  ): Promise<Awaited<ResultOf<Calls[Name]>>>;
  /** Calls under way still get their answers, and later ones fail. May be called more than once. */
  release(): void;
}

/** Another thread joins the work when each one has `leases`, until there are `threads`. */
export interface Spread {
  readonly leases: number;
  /** @param most see `mostThreads` */
  readonly threads: (most: number) => number;
}

const ONE_THREAD: Spread = { leases: 1, threads: () => 1 };
/** One more than a large torrent takes, so that a small one need not wait for it. */
export const OWN_THREAD: Spread = { leases: 1, threads: (most) => most + 1 };

export interface Thread {
  readonly calls: ThreadCalls<PoolCalls>;
  readonly kinds: ThreadProgram['kinds'];
  /** Its present work, or else its last. */
  kind: string;
  leases: number;
  /** How long it waits for more work after a torrent. */
  readonly afterTorrentMs: number;
  timer?: Timer;
}

/**
 * Returns a lease that ends with the scope at the latest.
 * @param kind a kind of work that has these `Calls`
 * @throws {StoreError} STORE_CLOSED if the scope is closed
 */
export function lease<Calls>(scope: Scope, kind: string, spread = ONE_THREAD): Lease<Calls> {
  if (scope.isClosed) throw toStoreError();
  const pool = poolOf(scope);
  const thread = pool.choose(kind, spread);
  thread.kind = kind;
  const letGo = pool.hold(thread);
  let isReleased = false;
  let unanswered = 0;
  const letGoIfDone = () => {
    if (isReleased && unanswered === 0) letGo();
  };
  return {
    thread,
    async call(name, ...values): Promise<never> {
      if (isReleased) throw toStoreError();
      unanswered++;
      try {
        return (await thread.calls.call('run', kind, name, ...values)) as never;
      } finally {
        unanswered--;
        letGoIfDone();
      }
    },
    release: onceOrAtClose(scope, () => {
      isReleased = true;
      letGoIfDone();
    }),
  };
}

export async function withLease<Calls, Result>(
  scope: Scope,
  kind: string,
  work: (lease: Lease<Calls>) => Promise<Result>,
  spread?: Spread,
): Promise<Result> {
  const taken = lease<Calls>(scope, kind, spread);
  try {
    return await work(taken);
  } finally {
    taken.release();
  }
}

/** Gets a thread ready for work that will come. That work reports a failure. */
export function expectWork(scope: Scope, kind: string): void {
  withLease(scope, kind, ({ thread }) => thread.calls.call('load', kind)).catch(() => {});
}

/**
 * Lets idle threads wait longer, for a caller that will make more torrents.
 * @returns a function that ends this before the scope closes; it may be called more than once
 */
export function keepTorrentThread(scope: Scope): () => void {
  const pool = poolOf(scope);
  pool.keepers++;
  return onceOrAtClose(scope, () => pool.keepers--);
}

const POOLS = new WeakMap<Machine, ThreadPool>();

/** Peers on one machine share their threads. */
export function poolOf(scope: Scope): ThreadPool {
  const machine = machineOf(scope);
  if (!POOLS.has(machine)) POOLS.set(machine, new ThreadPool(machine));
  return POOLS.get(machine)!;
}

class ThreadPool {
  /** The number of threads that one large task takes. */
  readonly mostThreads: number;
  /** The number of callers of `keepTorrentThread` that still want it. */
  keepers = 0;
  readonly #machine: Machine;
  readonly #threads = new Set<Thread>();
  readonly #endings = new Set<Promise<void>>();
  #program: ThreadProgram = { entry: workerUrl('../pool-work/pool-thread', import.meta.url), kinds: CLIENT_KINDS };
  #lastNumber = 0;
  /** When a thread last ended for lack of work. */
  #timedOutAtMs = Number.NEGATIVE_INFINITY;

  constructor(machine: Machine) {
    this.#machine = machine;
    this.mostThreads = Math.min(MOST_THREADS, machine.processors);
  }

  /**
   * Adds the work of a higher layer. All threads start from its entry file from now on, so that one that has hashed
   * pieces can take the new work next. That file must pass these kinds to `poolCalls`.
   */
  extend({ entry, kinds }: ThreadProgram): void {
    this.#program = { entry, kinds: { ...CLIENT_KINDS, ...kinds } };
  }

  /** Returns a new name for something that a thread keeps between calls. */
  newNumber(): number {
    return ++this.#lastNumber;
  }

  /** Calls a thread about what it has kept from earlier work, unless that has ended with it. */
  async callIfRunning(thread: Thread, ...call: Parameters<PoolCalls['run']>): Promise<void> {
    if (this.#threads.has(thread)) await thread.calls.call('run', ...call).finally(this.hold(thread));
  }

  /** Frees the memory of the idle threads now, and waits for all threads that are ending. */
  async endIdleThreads(): Promise<void> {
    const idle = [...this.#threads].filter(({ leases }) => leases === 0);
    await Promise.all([...this.#endings, ...idle.map((thread) => this.#end(thread))]);
  }

  choose(kind: string, spread: Spread): Thread {
    const same = [...this.#threads].filter((each) => each.kind === kind);
    const [least] = same.sort((one, other) => one.leases - other.leases);
    if (least && (least.leases < spread.leases || same.length >= spread.threads(this.mostThreads))) return least;
    const isFree = (each: Thread) => each.leases === 0 && kind in each.kinds && !each.kinds[each.kind].keepsTorrents;
    return this.#threads.values().find(isFree) ?? this.#start(kind);
  }

  #start(kind: string): Thread {
    const { entry, kinds } = this.#program;
    const options = { machine: this.#machine, toError: toStoreError, isBusy: kinds[kind].isBusy ?? false };
    const calls = new ThreadCalls<PoolCalls>(entry, options);
    const isInSeries = this.#machine.clock.now() - this.#timedOutAtMs < IDLE_IN_SERIES_MS;
    const afterTorrentMs = isInSeries ? IDLE_IN_SERIES_MS : IDLE_AFTER_TORRENT_MS;
    const thread = { calls, kinds, kind, leases: 0, afterTorrentMs };
    this.#threads.add(thread);
    void calls.failed.then(() => this.#end(thread));
    return thread;
  }

  /** @returns a function that lets it go */
  hold(thread: Thread): () => void {
    thread.timer?.cancel();
    thread.leases++;
    thread.calls.keepAlive(true);
    return () => {
      if (--thread.leases === 0 && this.#threads.has(thread)) this.#rest(thread);
    };
  }

  #rest(thread: Thread): void {
    const isKept = this.keepers > 0 && thread === this.#threads.values().find(({ kind }) => kind === 'torrents');
    const ms = thread.kind === 'torrents' && !isKept ? thread.afterTorrentMs : IDLE_MS;
    thread.calls.keepAlive(false);
    thread.timer = this.#machine.clock.after(ms, () => this.#timeOut(thread)).unref();
  }

  #timeOut(thread: Thread): void {
    this.#timedOutAtMs = this.#machine.clock.now();
    void this.#end(thread);
  }

  #end(thread: Thread): Promise<void> {
    this.#threads.delete(thread);
    thread.timer?.cancel();
    thread.calls.keepAlive(true);
    const ending = thread.calls.end().finally(() => this.#endings.delete(ending));
    this.#endings.add(ending);
    return ending;
  }
}

/** Returns a function that calls `act`, but only the first time. Closing the scope calls it too. */
function onceOrAtClose(scope: Scope, act: () => void): () => void {
  let isDone = false;
  const once = () => {
    if (isDone) return;
    isDone = true;
    scope.signal.removeEventListener('abort', once);
    act();
  };
  if (scope.isClosed) once();
  else scope.signal.addEventListener('abort', once);
  return once;
}
