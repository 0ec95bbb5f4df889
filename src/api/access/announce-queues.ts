import { ApiError } from '../api-errors.ts';

/**
 * How many announces of one source the tracker gets at a time, and how many more may wait. A private tracker would drop those beyond
 * a user's share of a batch (`tracker/answering/users/private-gate.ts`), which is twice `running`.
 */
export const ANNOUNCES_PER_SOURCE = { running: 256, waiting: 8_192 } as const;

interface SourceQueue {
  running: number;
  /** Oldest first. Empty unless `running` is at its limit. */
  readonly waiting: (() => void)[];
}

/** Lets announces wait instead of refusing them. A client that shuts down sends one for each torrent, and never repeats them. */
export class AnnounceQueues {
  readonly #queues = new Map<string, SourceQueue>();

  /** Starts the tasks of each source in order. @throws {ApiError} TOO_MANY */
  async run<Result>(source: string, task: () => Promise<Result>): Promise<Result> {
    const queue = this.#queues.get(source) ?? { running: 0, waiting: [] };
    this.#queues.set(source, queue);
    if (queue.waiting.length === ANNOUNCES_PER_SOURCE.waiting) {
      throw new ApiError(429, 'TOO_MANY', 'too many announces from your address are waiting; try again later');
    }
    if (queue.running < ANNOUNCES_PER_SOURCE.running) queue.running++;
    else await new Promise<void>((start) => queue.waiting.push(start));
    try {
      return await task();
    } finally {
      const startNext = queue.waiting.shift();
      if (startNext !== undefined) startNext();
      else if (--queue.running === 0) this.#queues.delete(source);
    }
  }
}
