import type { MessagePort } from 'node:worker_threads';
import { sourceNetwork } from '../../../net/source-network.ts';
import { COUNTER, type Counters } from '../../base/counters.ts';

/** This many connections in a row go to the same thread, if it keeps up. */
export const RUN_LENGTH = 256;
/** Once this many connections wait for a thread, new ones go to the least busy thread. */
export const KEEPS_UP_BELOW = 16;

/** Gives the HTTPS connections that a serve thread accepts to the HTTPS threads. */
export class HttpsEntrances {
  readonly #counters: Counters;
  readonly #entrances: Entrance[] = [];
  /** The sources that have entered since the reserve came into use. */
  readonly #inReserve = new Set<string>();

  constructor(counters: Counters) {
    this.#counters = counters;
  }

  /** False without a certificate. */
  get isOpen(): boolean {
    return this.#entrances.length > 0;
  }

  add(entrance: Entrance): void {
    this.#entrances.push(entrance);
  }

  /** See `Arrival`. @returns false if all threads have too many; the caller must then close the connection */
  enter(fd: number, head: Uint8Array, host: string, isProxied: boolean): boolean {
    const entrance = this.#choose();
    this.#counters[COUNTER.httpsConnections]++;
    if (!this.#hasRoom(entrance, host)) {
      this.#counters[COUNTER.httpsRefused]++;
      return false;
    }
    Atomics.add(entrance.backlog, SENT, 1);
    const text = Buffer.from(head.buffer, head.byteOffset, head.length).toString('latin1');
    entrance.port.postMessage([fd, text, host, isProxied] satisfies Arrival);
    return true;
  }

  /** A burst can fill the backlog before the thread sees it. So the last quarter is a reserve, in which each source gets one place. */
  #hasRoom(entrance: Entrance, host: string): boolean {
    const inReserve = this.#inReserve;
    const free = entrance.mostBacklog - waitingAt(entrance);
    if (free > entrance.mostBacklog / 4) {
      if (inReserve.size > 0) inReserve.clear();
      return true;
    }
    if (inReserve.size > entrance.mostBacklog) inReserve.clear();
    const source = sourceNetwork(host);
    if (free <= 0 || inReserve.has(source)) return false;
    inReserve.add(source);
    return true;
  }

  /**
   * Connections are cheaper together (`turn-pace.ts`), so all serve threads fill one thread's turn before they use another thread.
   * That thread changes after each run, because each may hold only its share of the open connections.
   */
  #choose(): Entrance {
    const entrances = this.#entrances;
    const sent = entrances.reduce((sum, { backlog }) => (sum + backlog[SENT]) >>> 0, 0);
    const preferred = entrances[Math.floor(sent / RUN_LENGTH) % entrances.length];
    if (waitingAt(preferred) < KEEPS_UP_BELOW) return preferred;
    return entrances.reduce((least, each) => (waitingAt(each) < waitingAt(least) ? each : least));
  }
}

function waitingAt({ backlog }: Entrance): number {
  return (backlog[SENT] - backlog[TAKEN]) | 0;
}

/** A serve thread's way to one HTTPS thread. */
export interface Entrance {
  readonly port: MessagePort;
  readonly backlog: Backlog;
  /** See `HttpsLimits.backlog`. */
  readonly mostBacklog: number;
}

/** Two shared numbers: the arrivals that were sent to a thread, and those that no longer wait for their handshake to begin. */
export type Backlog = Int32Array<SharedArrayBuffer>;
export const SENT = 0;
export const TAKEN = 1;

/**
 * A connection before its handshake. The receiver owns the descriptor. `head` is what the client has sent, and `host` is its address.
 * `isProxied` is true if a header of the PROXY protocol has named that address.
 */
export type Arrival = readonly [fd: number, head: string, host: string, isProxied: boolean];
