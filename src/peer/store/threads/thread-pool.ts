import { availableParallelism } from 'node:os';
import type { Scope } from '../../../runtime/scope.ts';
import { ThreadCalls } from '../../../runtime/thread-calls.ts';
import type { ParametersOf, ResultOf } from '../../../runtime/thread-messages.ts';
import { workerUrl } from '../../../runtime/worker-url.ts';
import type { CallsOf, PoolCalls, WorkKind } from './pool-thread.ts';
import { toStoreError } from './storage-messages.ts';

// The threads of this process that hash, scan, reuse and stage. A thread has one kind of work at a time, so that no piece waits
// behind a scan or a slow disk. An idle one takes any kind, does not keep the process alive, and ends after a while.

/** More threads for one kind of work would only wait for the disk, or slow down the user's other programs. */
export const MOST_THREADS = Math.min(4, availableParallelism());
/** Starting a thread costs a hundred times as much as hashing a small file, or as a small version. */
export const IDLE_MS = 60_000;
/** Most commands make one torrent, or several in a row. */
export const IDLE_AFTER_TORRENT_MS = 500;

/** The right to call a thread. The thread keeps its state at least until `release`. */
export interface Lease<Kind extends WorkKind> {
  /** The same for all leases of one thread. */
  readonly thread: Thread;
  /** @throws {StoreError} */
  call<Name extends keyof CallsOf<Kind> & string>(
    name: Name,
    ...values: ParametersOf<CallsOf<Kind>[Name]>
  ): Promise<Awaited<ResultOf<CallsOf<Kind>[Name]>>>;
  /** Call it once. */
  release(): void;
}

/** Another thread joins the work when each one has `leases`, until there are `threads`. */
export interface Spread {
  readonly leases: number;
  readonly threads: number;
}

/** One more than a large torrent takes, so that a small one need not wait for it. */
export const OWN_THREAD: Spread = { leases: 1, threads: MOST_THREADS + 1 };

export interface Thread {
  readonly calls: ThreadCalls<PoolCalls>;
  /** Its present work, or else its last. */
  kind: WorkKind;
  leases: number;
  timer?: NodeJS.Timeout;
}

const threads = new Set<Thread>();
/** The number of callers of `keepTorrentThread` that still want it. */
let keepers = 0;

export function lease<Kind extends WorkKind>(kind: Kind, spread: Spread = { leases: 1, threads: 1 }): Lease<Kind> {
  const thread = choose(kind, spread);
  thread.kind = kind;
  return {
    thread,
    call: (name, ...values) => thread.calls.call('run', kind, name, ...values) as Promise<never>,
    release: hold(thread),
  };
}

export async function withLease<Kind extends WorkKind, Result>(
  kind: Kind,
  work: (lease: Lease<Kind>) => Promise<Result>,
  spread?: Spread,
): Promise<Result> {
  const taken = lease(kind, spread);
  return await work(taken).finally(taken.release);
}

/** Gets a thread ready for work that will come. That work reports a failure. */
export function expectWork(kind: WorkKind): void {
  withLease(kind, ({ thread }) => thread.calls.call('load', kind)).catch(() => {});
}

/** Calls a thread about what it has kept from earlier work, unless that has ended with it. */
export async function callIfRunning(thread: Thread, ...call: Parameters<PoolCalls['run']>): Promise<void> {
  if (threads.has(thread)) await thread.calls.call('run', ...call).finally(hold(thread));
}

/** Frees the memory of the idle threads now. */
export async function endIdleThreads(): Promise<void> {
  await Promise.all([...threads].filter(({ leases }) => leases === 0).map(end));
}

/**
 * Lets idle threads wait longer, for a caller that will make more torrents.
 * @returns a function that ends this; it may be called more than once
 */
export function keepTorrentThread(_scope?: Scope): () => void {
  let isKept = true;
  keepers++;
  return () => {
    if (isKept) keepers--;
    isKept = false;
  };
}

function choose(kind: WorkKind, spread: Spread): Thread {
  const same = [...threads].filter((each) => each.kind === kind);
  const [least] = same.sort((one, other) => one.leases - other.leases);
  if (least && (least.leases < spread.leases || same.length >= spread.threads)) return least;
  // The others keep parsed torrents for the next version.
  const idle = threads.values().find((each) => each.leases === 0 && ['pieces', 'torrents'].includes(each.kind));
  return idle ?? start(kind);
}

function start(kind: WorkKind): Thread {
  const options = { toError: toStoreError, isBusy: kind === 'stage' };
  const calls = new ThreadCalls<PoolCalls>(workerUrl('./pool-thread', import.meta.url), options);
  const thread = { calls, kind, leases: 0 };
  threads.add(thread);
  void calls.failed.then(() => end(thread));
  return thread;
}

/** @returns a function that lets it go */
function hold(thread: Thread): () => void {
  clearTimeout(thread.timer);
  thread.leases++;
  thread.calls.keepAlive(true);
  return () => {
    if (--thread.leases === 0 && threads.has(thread)) rest(thread);
  };
}

function rest(thread: Thread): void {
  const isKept = keepers > 0 && thread === threads.values().find(({ kind }) => kind === 'torrents');
  const ms = thread.kind === 'torrents' && !isKept ? IDLE_AFTER_TORRENT_MS : IDLE_MS;
  thread.calls.keepAlive(false);
  thread.timer = setTimeout(() => void end(thread), ms).unref();
}

function end(thread: Thread): Promise<void> {
  threads.delete(thread);
  clearTimeout(thread.timer);
  thread.calls.keepAlive(true);
  return thread.calls.end();
}
