import type { PeerLinkEvents } from './peer-transport.ts';

/**
 * Passes on bytes that arrive in many short parts, such as packets or TLS records. It copies them to the target where
 * they belong, if the receiver knows one, and reports a whole burst with one call.
 */
export class BurstReceiver {
  readonly #events: PeerLinkEvents;
  readonly #isClosed: () => boolean;
  /** Where the next bytes of this burst belong, and how many are there already. */
  #target: Uint8Array | undefined;
  #filled = 0;

  constructor(events: PeerLinkEvents, isClosed: () => boolean) {
    this.#events = events;
    this.#isClosed = isClosed;
  }

  add(bytes: Uint8Array, from: number, to: number): void {
    for (let at = from; at < to && !this.#isClosed();) {
      this.#target ??= this.#events.target?.();
      if (!this.#target) {
        this.#events.chunk(bytes.subarray(at, to));
        return;
      }
      const count = Math.min(this.#target.length - this.#filled, to - at);
      // The target is in shared memory: see `copyBytes`.
      Buffer.prototype.copy.call(bytes, this.#target, this.#filled, at, at + count);
      this.#filled += count;
      at += count;
      if (this.#filled === this.#target.length) this.flush();
    }
  }

  /** Reports the bytes in their target. Call this before other links are handled, because they could fill it too. */
  flush(): void {
    const count = this.#filled;
    this.#target = undefined;
    this.#filled = 0;
    if (count > 0) this.#events.filled?.(count);
  }
}
