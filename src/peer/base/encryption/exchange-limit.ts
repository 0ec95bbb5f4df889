import { sourceNetwork } from '../../../net/source-network.ts';

/**
 * Key exchanges in five seconds with peers that connect to us. Each takes about half a millisecond of the main thread, and strangers
 * need not do the same work. A peer that is refused tries again.
 */
export const MAX_EXCHANGES = 500;
/** The limit per IPv4 address or IPv6 /64. Many peers may connect from behind one router. */
export const MAX_EXCHANGES_PER_SOURCE = MAX_EXCHANGES / 4;
const PERIOD_MS = 5_000;

export class ExchangeLimit {
  readonly #now: () => number;
  /** Exchanges of the current period. There are never more than MAX_EXCHANGES entries. */
  readonly #counts = new Map<string, number>();
  #total = 0;
  #sinceMs = Number.NEGATIVE_INFINITY;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Counts one exchange with this host. @returns false if there have been too many */
  take(host: string): boolean {
    const nowMs = this.#now();
    if (nowMs - this.#sinceMs >= PERIOD_MS) {
      this.#sinceMs = nowMs;
      this.#total = 0;
      this.#counts.clear();
    }
    const source = sourceNetwork(host);
    const count = this.#counts.get(source) ?? 0;
    if (this.#total >= MAX_EXCHANGES || count >= MAX_EXCHANGES_PER_SOURCE) return false;
    this.#total++;
    this.#counts.set(source, count + 1);
    return true;
  }
}
