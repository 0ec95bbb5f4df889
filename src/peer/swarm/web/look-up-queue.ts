// Node asks the system's resolver for a few names at a time, and cannot cancel the look-ups that wait. Dozens of them would
// hold up those of trackers, and the end of the process. So probes wait here, where they can leave.

import type { LookupAddress } from 'node:dns';
import { addressesOf } from '../../../net/http/connection-pool.ts';
import { literalAddressOf } from '../../../net/http/http-client.ts';

/** libuv gives look-ups half of its threads. The launcher asks for enough of them to leave two for trackers. */
const MAX_LOOK_UPS = Math.max(2, Math.floor((Number(process.env.UV_THREADPOOL_SIZE) || 0) / 2) - 2);

export class LookUpQueue {
  readonly #lookUp: typeof addressesOf;
  readonly #most: number;
  readonly #waiting = new Set<() => void>();
  #running = 0;

  constructor(lookUp = addressesOf, most = MAX_LOOK_UPS) {
    this.#most = most;
    this.#lookUp = lookUp;
  }

  /** @throws the error of the look-up; the signal's reason if it aborts before the look-up starts */
  async addressesOf(url: URL, signal: AbortSignal): Promise<LookupAddress[]> {
    if (literalAddressOf(url) !== undefined) return await this.#lookUp(url);
    await this.#enter(signal);
    try {
      return await this.#lookUp(url);
    } finally {
      this.#running--;
      const [next] = this.#waiting;
      next?.();
    }
  }

  #enter(signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const leave = () => {
        this.#waiting.delete(start);
        reject(signal.reason);
      };
      const start = () => {
        this.#waiting.delete(start);
        signal.removeEventListener('abort', leave);
        this.#running++;
        resolve();
      };
      signal.addEventListener('abort', leave);
      if (this.#running < this.#most) start();
      else this.#waiting.add(start);
    });
  }
}
