import { availableParallelism } from 'node:os';
import { type LogSettings, SILENT } from '../../../runtime/logger.ts';
import { ThreadCalls } from '../../../runtime/thread-calls.ts';
import { workerUrl } from '../../../runtime/worker-url.ts';
import {
  type ArrivedPiece,
  type HashingCalls,
  type PlacedContent,
  type StoreThreadOptions,
  toStoreError,
} from './storage-messages.ts';

/** More threads would only wait for the disk, or slow down the user's other programs. */
export const MAX_HASHING_THREADS = 4;
/** Start another thread, which costs time and memory, once each has this many requests waiting. */
const VERIFYING_BEHIND = 4;
/** The same for pieces on the disk. It is lower, because they are all available from the start. */
const CHECKING_BEHIND = 2;

interface HashingThread {
  readonly calls: ThreadCalls<HashingCalls>;
  /** The sha1 of each content that the thread has opened. */
  readonly open: Set<string>;
}

/** Threads that hash pieces. Their number grows with the work, up to the number of processors. */
export class HashingThreads {
  readonly #most = Math.min(MAX_HASHING_THREADS, availableParallelism());
  /** Leaves one processor free to receive pieces. */
  readonly #mostVerifying = Math.max(1, this.#most - 1);
  readonly #threads: HashingThread[] = [];
  #isEnded = false;
  readonly #contents = new Map<string, PlacedContent>();

  readonly #logging: LogSettings;

  constructor(logging: LogSettings = SILENT) {
    this.#logging = logging;
  }

  /** Registers a content. Its pieces can be checked only after this. */
  open(content: PlacedContent): void {
    this.#contents.set(content.sha1, content);
  }

  /** Starts the first thread, so that it is ready when pieces arrive. */
  start(): void {
    if (this.#threads.length === 0) this.#start();
  }

  /** Returns whether a piece has the expected SHA-1. @param piece in shared memory @throws {StoreError} */
  async verify(piece: ArrivedPiece): Promise<boolean> {
    const thread = this.#leastBusy(VERIFYING_BEHIND, this.#mostVerifying);
    return await thread.calls.call('verify', piece);
  }

  /** Hashes a piece on the disk and returns whether it is correct. @throws {StoreError} */
  async check(sha1: string, piece: number): Promise<boolean> {
    const thread = this.#leastBusy(CHECKING_BEHIND, this.#most);
    const content = this.#contents.get(sha1);
    if (content && !thread.open.has(sha1)) {
      // Parse the torrent only on a thread that checks pieces: most never do, and many files take time. `check` reports errors.
      thread.open.add(sha1);
      thread.calls.call('openFiles', content).catch(() => thread.open.delete(sha1));
    }
    return await thread.calls.call('check', sha1, piece);
  }

  /** Closes the files of a content, because they may have been replaced. @throws {StoreError} */
  async forgetFiles(sha1: string): Promise<void> {
    await Promise.all(
      this.#threads.filter(({ open }) => open.has(sha1)).map(({ calls }) => calls.call('forgetFiles', sha1)),
    );
  }

  /** @throws {StoreError} */
  async closeContent(sha1: string): Promise<void> {
    this.#contents.delete(sha1);
    for (const { open } of this.#threads) open.delete(sha1);
    await Promise.all(this.#threads.map(({ calls }) => calls.call('closeFiles', sha1)));
  }

  async end(): Promise<void> {
    this.#isEnded = true;
    await Promise.all(this.#threads.map(({ calls }) => calls.end()));
  }

  /** Returns the least busy thread. Starts another one if all have fallen behind. */
  #leastBusy(behind: number, most: number): HashingThread {
    const [first, ...others] = this.#threads;
    if (!first) return this.#start();
    const least = others.reduce((best, each) => (each.calls.waiting < best.calls.waiting ? each : best), first);
    return least.calls.waiting < behind || this.#threads.length >= most ? least : this.#start();
  }

  #start(): HashingThread {
    const calls = new ThreadCalls<HashingCalls>(workerUrl('./hashing-thread', import.meta.url), {
      workerData: { logging: this.#logging } satisfies StoreThreadOptions,
      toError: toStoreError,
    });
    if (this.#isEnded) void calls.end();
    else calls.start();
    const thread = { calls, open: new Set<string>() };
    this.#threads.push(thread);
    return thread;
  }
}
