/** Runs tasks one after the other, in the order of their arrival. A task that fails does not stop the next. */
export class Queue {
  /** The end of the last task; undefined while there is none. It never rejects. */
  #last: Promise<void> | undefined;

  get isIdle(): boolean {
    return this.#last === undefined;
  }

  /** The task never starts before this returns. It must not wait for a later task of the same queue. */
  async run<Result>(task: () => Result | Promise<Result>): Promise<Result> {
    const before = this.#last;
    const ended = Promise.withResolvers<void>();
    this.#last = ended.promise;
    try {
      await before;
      return await task();
    } finally {
      if (this.#last === ended.promise) this.#last = undefined;
      ended.resolve();
    }
  }

  /** Waits for the tasks that it has now. Never rejects. */
  async drained(): Promise<void> {
    await this.#last;
  }
}

/** A `Queue` for each key that has tasks. */
export class KeyedQueue<Key> {
  readonly #queues = new Map<Key, Queue>();

  isIdle(key: Key): boolean {
    return this.#queues.get(key)?.isIdle ?? true;
  }

  async run<Result>(key: Key, task: () => Result | Promise<Result>): Promise<Result> {
    const queue = this.#queues.get(key) ?? new Queue();
    this.#queues.set(key, queue);
    try {
      return await queue.run(task);
    } finally {
      if (this.isIdle(key)) this.#queues.delete(key);
    }
  }

  /** Waits for the tasks that a key has now, or by default all keys. Never rejects. */
  async drained(key?: Key): Promise<void> {
    if (key !== undefined) await this.#queues.get(key)?.drained();
    else await Promise.all(this.#queues.values().map((queue) => queue.drained()));
  }
}
