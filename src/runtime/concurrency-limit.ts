/** Runs a limited number of tasks at a time. Others queue in order; an aborted task leaves the queue. */
export class ConcurrencyLimit {
  #free: number;
  readonly #waiting = new Set<() => void>();
  readonly #errorOf: (signal: AbortSignal) => unknown;

  /** @param errorOf returns the error for a task that leaves the queue. Default: the reason of its signal */
  constructor(slots: number, errorOf = (signal: AbortSignal): unknown => signal.reason) {
    this.#free = slots;
    this.#errorOf = errorOf;
  }

  /**
   * Runs the task as soon as the limit allows it.
   * @throws the error of `errorOf` if the signal aborts first; also any error from the task
   */
  async run<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    await this.#enter(signal);
    try {
      return await work();
    } finally {
      const [next] = this.#waiting;
      if (next) next();
      else this.#free++;
    }
  }

  #enter(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return Promise.reject(this.#errorOf(signal));
    if (this.#free > 0) {
      this.#free--;
      return Promise.resolve();
    }
    return new Promise((resolve, reject) => {
      const end = () => {
        this.#waiting.delete(enter);
        signal.removeEventListener('abort', leave);
      };
      const enter = () => {
        end();
        resolve();
      };
      const leave = () => {
        end();
        reject(this.#errorOf(signal));
      };
      this.#waiting.add(enter);
      signal.addEventListener('abort', leave);
    });
  }
}
