import { type Clock, SYSTEM_CLOCK } from '../runtime/clock.ts';
import { IPV4_BYTES } from './address.ts';
import { type DefaultRoute, defaultRoutes } from './default-routes.ts';

/** Routes can appear after the start, or change. Reading them takes far longer than an announce. */
export const ROUTES_MS = 5_000;

/** The inner addresses of the routers between this machine and the internet. */
export class Routers {
  readonly #read: () => readonly DefaultRoute[];
  readonly #clock: Pick<Clock, 'now'>;
  #routes: readonly DefaultRoute[] = [];
  #readAtMs = Number.NEGATIVE_INFINITY;

  constructor(read: () => readonly DefaultRoute[] = defaultRoutes, clock: Pick<Clock, 'now'> = SYSTEM_CLOCK) {
    this.#read = read;
    this.#clock = clock;
  }

  /** Reads the routes again if they are old. */
  refresh(): void {
    const nowMs = this.#clock.now();
    if (nowMs - this.#readAtMs < ROUTES_MS) return;
    this.#routes = this.#read();
    this.#readAtMs = nowMs;
  }

  /** @param ip begins with an address of `length` bytes */
  has(ip: Uint8Array, length: number): boolean {
    if (length !== IPV4_BYTES) return false;
    for (const { gateway } of this.#routes) {
      if (gateway[3] === ip[3] && gateway[2] === ip[2] && gateway[1] === ip[1] && gateway[0] === ip[0]) return true;
    }
    return false;
  }
}
