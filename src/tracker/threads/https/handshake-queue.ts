import { sourceNetwork } from '../../../net/source-network.ts';
import type { Arrival } from '../../front-ends/http/https-entrances.ts';
import { FairQueue } from './fair-queue.ts';

/** Each arrival is passed to exactly one of these functions. */
export interface ArrivalHandlers {
  begin(arrival: Arrival): void;
  refuse(arrival: Arrival): void;
}

/**
 * Decides which connections get a handshake. Only a few begin in each turn of the event loop, so that the thread finishes those that
 * have begun, however many more arrive.
 */
export class HandshakeQueue {
  readonly #handlers: ArrivalHandlers;
  readonly #waiting: FairQueue<{ readonly arrival: Arrival; readonly at: number }>;

  /** @param limit how many connections may wait */
  constructor(limit: number, handlers: ArrivalHandlers) {
    this.#handlers = handlers;
    this.#waiting = new FairQueue(limit);
  }

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  add(arrival: Arrival): void {
    const [, , host] = arrival;
    const lost = this.#waiting.add(sourceNetwork(host), { arrival, at: performance.now() });
    if (lost !== undefined) this.#handlers.refuse(lost.arrival);
  }

  /** Refuses all that wait. */
  close(): void {
    while (this.#waiting.size > 0) this.#handlers.refuse(this.#waiting.take()!.arrival);
  }

  /** Call this once in each turn. */
  beginSome(): void {
    const tooOld = performance.now() - LONGEST_WAIT_MS;
    for (let begun = 0; begun < HANDSHAKES_PER_TURN && this.#waiting.size > 0;) {
      const { arrival, at } = this.#waiting.take()!;
      if (at < tooOld) {
        this.#handlers.refuse(arrival);
      } else {
        this.#handlers.begin(arrival);
        begun++;
      }
    }
  }
}

const HANDSHAKES_PER_TURN = 8;
/** Some clients give up after five seconds, and a handshake for them would be wasted. */
export const LONGEST_WAIT_MS = 4_000;
