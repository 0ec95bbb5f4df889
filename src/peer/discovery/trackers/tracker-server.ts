import type { AddressFamily } from '../../../net/address.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import { AddressQueue } from './address-queue.ts';
import { type HostAddress, MAX_ADDRESSES } from './tracker-address.ts';
import { isRefusal, likeliest, stopped } from './tracker-error.ts';
import { withTimeout } from './with-timeout.ts';

/** One request, which may go to any address of a tracker. */
export interface ServerRequest<Result> {
  /** At least one, all of the same family. */
  readonly addresses: readonly HostAddress[];
  /** After this much silence, the next address is asked too. */
  readonly silenceMs: number;
  readonly signal: AbortSignal;
  /** @throws {TrackerError} */
  send(at: HostAddress, signal: AbortSignal, queue: AddressQueue): Promise<Result>;
}

/**
 * What all contents know about one tracker: one protocol, name and port. The name stands for all its addresses. They
 * are asked one after the other, beginning with the one that answered last.
 */
export class TrackerServer {
  readonly #clock: Clock;
  readonly #answeredLast = new Map<AddressFamily, string>();
  readonly #queues = new RecentMap<string, AddressQueue>(2 * MAX_ADDRESSES);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns the first answer, and cancels the requests to other addresses.
   * @throws {TrackerError} the most informative error of all addresses
   */
  async ask<Result>(request: ServerRequest<Result>): Promise<Result> {
    const { addresses, silenceMs, signal } = request;
    if (addresses.length === 1) return await this.#askAt(addresses[0], request, signal);
    const race = new AbortController();
    const waiting = this.#inOrder(addresses);
    const pending = new Set<Promise<{ readonly result: Result } | undefined>>();
    const errors: unknown[] = [];
    try {
      while (waiting.length > 0 || pending.size > 0) {
        if (signal.aborted) throw stopped(signal);
        const next = waiting.shift();
        if (next) {
          const asked = this.#askAt(next, request, race.signal).then(
            (result) => ({ result }),
            (error: unknown) => {
              errors.push(error);
              pending.delete(asked);
              return undefined;
            },
          );
          pending.add(asked);
        }
        // The user should not wait for the timeout of a silent address to learn why another one refuses.
        const isLastWait = waiting.length === 0 && errors.some(isRefusal);
        const waitMs = waiting.length > 0 || isLastWait ? silenceMs : Number.POSITIVE_INFINITY;
        const answer = await withTimeout(this.#clock, waitMs, signal, ...pending);
        if (answer) return answer.result;
        if (isLastWait) break;
      }
      throw likeliest(errors);
    } finally {
      race.abort();
    }
  }

  async #askAt<Result>(at: HostAddress, request: ServerRequest<Result>, signal: AbortSignal): Promise<Result> {
    const queue = this.#queues.get(at.address) ?? new AddressQueue(this.#clock);
    this.#queues.set(at.address, queue);
    const result = await queue.run(signal, () => request.send(at, signal, queue));
    this.#answeredLast.set(at.family, at.address);
    return result;
  }

  #inOrder(addresses: readonly HostAddress[]): HostAddress[] {
    const isLast = ({ family, address }: HostAddress) => this.#answeredLast.get(family) === address;
    return addresses.toSorted((a, b) => Number(isLast(b)) - Number(isLast(a)));
  }
}
