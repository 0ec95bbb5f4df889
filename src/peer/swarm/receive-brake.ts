import { LazySet } from '../../runtime/lazy-collections.ts';
import type { RateLimiter } from './exchange/rate-limiter.ts';

/** A link to a peer, or the connections to a web seed. */
export interface Pausable {
  pause(): void;
  resume(): void;
}

/** Enforces the download rate: pauses links that exceed it until the rate allows more, which slows their peers down. */
export class ReceiveBrake {
  readonly #limiter: RateLimiter;
  readonly #now: () => number;
  readonly #heldBack = new LazySet<Pausable>();
  #timer: NodeJS.Timeout | undefined;

  constructor(limiter: RateLimiter, now: () => number) {
    this.#limiter = limiter;
    this.#now = now;
  }

  received(link: Pausable, bytes: number): void {
    this.#limiter.take(this.#now(), bytes);
    const waitMs = this.#limiter.waitMs(this.#now());
    if (waitMs === 0) return;
    link.pause();
    this.#heldBack.add(link);
    if (this.#timer || waitMs === Number.POSITIVE_INFINITY) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#resumeAll();
    }, waitMs);
  }

  /** Applies a changed rate: resumes all paused links, which are paused again if they exceed the new rate. */
  rateChanged(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#resumeAll();
  }

  /** Forgets a closed link. */
  forget(link: Pausable): void {
    this.#heldBack.delete(link);
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#heldBack.clear();
  }

  #resumeAll(): void {
    for (const held of this.#heldBack) held.resume();
    this.#heldBack.clear();
  }
}
