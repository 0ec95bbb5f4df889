import type { Timer } from '../../runtime/clock.ts';
import { LazySet } from '../../runtime/lazy-collections.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { PeerLink } from '../base/transport/peer-transport.ts';
import type { RateLimiter } from './exchange/rate-limiter.ts';

/** Those that wait for a rate limit, in the order in which they began to wait. */
export class RateQueue<Waiter> {
  readonly limiter: RateLimiter;
  protected readonly scope: Scope;
  readonly #retry: (waiter: Waiter) => void;
  readonly #waiting = new LazySet<Waiter>();
  #timer: Timer | undefined;

  /** @param retry is called when the rate may allow more. The waiter keeps its position until `forget` */
  constructor(limiter: RateLimiter, scope: Scope, retry: (waiter: Waiter) => void) {
    this.limiter = limiter;
    this.scope = scope;
    this.#retry = retry;
  }

  /** True while anybody waits. */
  get isHolding(): boolean {
    return this.#waiting.size > 0;
  }

  has(waiter: Waiter): boolean {
    return this.#waiting.has(waiter);
  }

  /** Returns whether nothing may pass now. If so, the waiter is queued. */
  holds(waiter: Waiter): boolean {
    const waitMs = this.limiter.waitMs(this.scope.clock.now());
    if (waitMs === 0) return false;
    this.#waiting.add(waiter);
    if (Number.isFinite(waitMs)) this.#timer ??= this.scope.after(waitMs, () => this.retryAll());
    return true;
  }

  /** Call this when the rate has changed. */
  retryAll(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    for (const waiter of [...this.#waiting]) this.#retry(waiter);
  }

  forget(waiter: Waiter): void {
    this.#waiting.delete(waiter);
  }
}

/** A link to a peer, or the connections to a web seed. */
type Pausable = Pick<PeerLink, 'pause' | 'resume'>;

/** Enforces the download rate: pauses links that exceed it until the rate allows more, which slows their peers down. */
export class ReceiveBrake extends RateQueue<Pausable> {
  constructor(limiter: RateLimiter, scope: Scope) {
    super(limiter, scope, (link) => {
      this.forget(link);
      link.resume();
    });
  }

  received(link: Pausable, bytes: number): void {
    this.limiter.take(this.scope.clock.now(), bytes);
    if (this.holds(link)) link.pause();
  }
}
