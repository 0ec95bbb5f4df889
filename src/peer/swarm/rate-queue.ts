import { LazySet } from '../../runtime/lazy-collections.ts';
import type { PeerLink } from '../base/transport/peer-transport.ts';
import type { RateLimiter } from './exchange/rate-limiter.ts';

/** Those that wait for a rate limit, in the order in which they began to wait. */
export class RateQueue<Waiter> {
  readonly limiter: RateLimiter;
  readonly now: () => number;
  readonly #retry: (waiter: Waiter) => void;
  readonly #waiting = new LazySet<Waiter>();
  #timer: NodeJS.Timeout | undefined;

  /** @param retry is called when the rate may allow more. The waiter keeps its position until `forget` */
  constructor(limiter: RateLimiter, now: () => number, retry: (waiter: Waiter) => void) {
    this.limiter = limiter;
    this.now = now;
    this.#retry = retry;
  }

  /** Returns whether nothing may pass now. If so, the waiter is queued. */
  holds(waiter: Waiter): boolean {
    const waitMs = this.limiter.waitMs(this.now());
    if (waitMs === 0) return false;
    this.#waiting.add(waiter);
    if (Number.isFinite(waitMs)) this.#timer ??= setTimeout(() => this.retryAll(), waitMs);
    return true;
  }

  /** Call this when the rate has changed. */
  retryAll(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const waiter of [...this.#waiting]) this.#retry(waiter);
  }

  forget(waiter: Waiter): void {
    this.#waiting.delete(waiter);
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#waiting.clear();
  }
}

/** A link to a peer, or the connections to a web seed. */
type Pausable = Pick<PeerLink, 'pause' | 'resume'>;

/** Enforces the download rate: pauses links that exceed it until the rate allows more, which slows their peers down. */
export class ReceiveBrake extends RateQueue<Pausable> {
  constructor(limiter: RateLimiter, now: () => number) {
    super(limiter, now, (link) => {
      this.forget(link);
      link.resume();
    });
  }

  received(link: Pausable, bytes: number): void {
    this.limiter.take(this.now(), bytes);
    if (this.holds(link)) link.pause();
  }
}
