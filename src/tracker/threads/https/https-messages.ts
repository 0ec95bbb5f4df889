import type { MessagePort } from 'node:worker_threads';
import type { HandshakeCounts } from '../../../net/tls/handshake-counts.ts';
import type { Credentials } from '../../../net/tls/tls-context.ts';
import type { Configuration } from '../../base/configuration.ts';
import type { SecureConnection } from '../../base/connections.ts';
import type { Backlog } from '../../front-ends/http/https-entrances.ts';

// The messages of each connection are tuples, and their bytes are strings with one character for each byte. Both are much cheaper to copy
// between threads than objects and typed arrays.

/** Worker data of an HTTPS thread. */
export interface HttpsThreadOptions extends Pick<Configuration, 'serving' | 'logging'> {
  readonly credentials: Credentials;
  readonly handshakes: HandshakeCounts;
  /** How many of these threads may run. They share the limit on open files. */
  readonly mostThreads: number;
  readonly backlog: Backlog;
  /** For each serve thread, a port on which it sends each `Arrival`. */
  readonly arrivals: readonly MessagePort[];
  /** Carries arrays of `Request` to the first serve thread, and arrays of `Reply` back. */
  readonly requests: MessagePort;
}

/** What an HTTPS thread offers to the first serve thread. An `id` stands for a connection of that thread. */
export interface HttpsCalls {
  /** Answered once the thread has loaded its native module. */
  started(): void;
  use(credentials: Credentials): void;
  /** See `ClientConnection.isWaiting`. */
  isWaiting(id: number): boolean;
}

export type HttpsNotice =
  /** For the general server. */
  | { readonly type: 'connection'; readonly connection: SecureConnection }
  /** How many connections it has closed before their first request since the last notice, because it had too many. */
  | { readonly type: 'refused'; readonly count: number };

/** An announce or a scrape. Each gets one `Reply`. `client` is the address behind trusted proxies; for `delayMs` see `ClientConnection`. */
export type Request = readonly [
  id: number,
  path: '/announce' | '/scrape',
  query: string,
  client: string,
  delayMs: number,
];

export type Reply = readonly [id: number, status: 200 | 503, body: string];
