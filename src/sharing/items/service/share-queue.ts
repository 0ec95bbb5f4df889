// Decides when each share is hashed and added. Most of what a small file costs is switching: between threads, and between
// the many steps of a share. So small files in a long queue start together, and go through each step one after the other.

import { stat } from 'node:fs/promises';
import { stopped } from '../../../peer/discovery/trackers/tracker-error.ts';
import { ConcurrencyLimit } from '../../../runtime/concurrency-limit.ts';
import { Queue } from '../../../runtime/queue.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';

/** Maximum number of shares, or of groups, that are hashed at the same time. A large share uses all processors. */
const MAX_HASHING = 2;
/** Maximum number of small files that start together. */
export const GROUP_FILES = 32;
/** For a shorter queue, measuring the sizes is not worth its cost. */
export const LONG_QUEUE = 8;
const SMALL_BYTES = 1 << 20;

type Task = () => Promise<void>;

/** Starts shares in the order of their arrival. */
export class ShareQueue {
  readonly #closing: AbortSignal;
  readonly #isSmall: (path: string) => Promise<boolean>;
  readonly #hashing = new ConcurrencyLimit(MAX_HASHING, stopped);
  /** Keeps the order while sizes are looked up. */
  readonly #arrivals = new Queue();
  /** The last group in the queue, while more small files may join it. */
  #openGroup: Task[] | undefined;
  #unfinished = 0;

  /** @param closing the signals of all shares abort with it */
  constructor(closing: AbortSignal, isSmall = isSmallFile) {
    this.#isSmall = isSmall;
    this.#closing = closing;
  }

  /** @throws what `share` throws; an error if the signal aborts before its turn */
  async run(path: string, signal: AbortSignal, share: Task): Promise<void> {
    const isLong = ++this.#unfinished > LONG_QUEUE || !this.#arrivals.isIdle;
    const checkIsSmall = () => this.#arrivals.run(() => this.#isSmall(path));
    try {
      if (isLong && (await untilAborted(checkIsSmall(), signal))) return await this.#runInGroup(signal, share);
      this.#openGroup = undefined;
      await this.#hashing.run(signal, share);
    } finally {
      this.#unfinished--;
    }
  }

  async #runInGroup(signal: AbortSignal, share: Task): Promise<void> {
    const turn = Promise.withResolvers<void>();
    const ended = untilAborted(turn.promise, signal).then(share);
    this.#openGroup ??= this.#queueGroup();
    this.#openGroup.push(() => {
      turn.resolve();
      return ended;
    });
    if (this.#openGroup.length === GROUP_FILES) this.#openGroup = undefined;
    await ended;
  }

  /** The group never starts before this returns. */
  #queueGroup(): Task[] {
    const group: Task[] = [];
    const start = () => {
      if (this.#openGroup === group) this.#openGroup = undefined;
      return Promise.allSettled(group.map((task) => task()));
    };
    // It fails only when the peer closes, and each share reports that.
    this.#hashing.run(this.#closing, start).catch(() => {});
    return group;
  }
}

/** The share itself reports a path that cannot be read. */
async function isSmallFile(path: string): Promise<boolean> {
  const stats = await stat(path).catch(() => undefined);
  return stats?.isFile() === true && stats.size <= SMALL_BYTES;
}
