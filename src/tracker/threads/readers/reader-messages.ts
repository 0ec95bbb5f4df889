import type { MessagePort } from 'node:worker_threads';
import type { MemberId } from '../../../cluster/replicated-log.ts';
import type { BoundSocket } from '../../../net/bound-socket.ts';
import type { SharedStall } from '../../../runtime/threads/stall-watch.ts';
import type { Configuration } from '../../base/configuration.ts';
import type { Counters } from '../../base/counters.ts';
import type { Entrance } from '../../front-ends/http/https-entrances.ts';
import type { SharedWithReaders } from '../../state/shared-facts.ts';

/** What the writer needs to start the readers. */
export interface ReadersOptions extends Pick<Configuration, 'serving' | 'logging'> {
  readonly readers: readonly Pick<ReaderOptions, 'log' | 'counters'>[];
}

/** Worker data of a reader. */
export interface ReaderOptions extends Pick<Configuration, 'serving' | 'logging'> {
  readonly log: MessagePort;
  readonly counters: Counters;
  readonly shared: SharedWithReaders;
  /** See `Progress`. */
  readonly progress: Progress;
}

/** What a reader offers to the writer. An `id` stands for the sockets of all threads at one address, for one protocol. */
export interface ReaderCalls {
  /** Answered once the thread has loaded its native module. */
  started(): void;
  /** Starts to serve the clients of a socket. The writer closes it after `release`. */
  serve(id: number, protocol: Protocol, socket: BoundSocket): void;
  release(id: number): void;
  /** See `LocalPeers.hosts`. */
  useHosts(hosts: readonly string[]): void;
  /** Makes a further HTTPS thread known. */
  addHttps(port: MessagePort, entrance: Omit<Entrance, 'port'>): void;
  /** Answers the datagrams that a slave has forwarded, or passes them back. */
  answer(slave: MemberId, bundle: Uint8Array): void;
  send(replies: Replies): void;
}

export type Protocol = 'udp' | 'tcp';

/** Replies that the writer has made. */
export type Replies = {
  readonly id: number;
  /** The end of the lease in which they were made, in nanoseconds of `process.hrtime`. */
  readonly until: bigint;
} & ({ readonly bundle: Uint8Array } | { readonly connections: readonly { fd: number; reply: Uint8Array }[] });

/** What a reader leaves to the writer. This is its only notice. */
export interface Passed {
  /** Grows by one with each message. */
  readonly number: number;
  /** How much it holds. A datagram counts as 1. */
  readonly work: number;
  /** A stall of the reader that may have delayed the requests. */
  readonly stall: SharedStall | undefined;
  /** See reader-touches.ts. Their announces are earlier than any of the same peer in `requests`. */
  readonly touches: Uint8Array | undefined;
  /** In order of arrival. */
  readonly requests: readonly PassedRequests[];
}

export type PassedRequests =
  | { readonly id: number; readonly bundle: Uint8Array }
  | { readonly slave: MemberId; readonly bundle: Uint8Array }
  /** `bytes` has the client's endpoint, and then what it has sent. */
  | { readonly id: number; readonly fd: number; readonly bytes: Uint8Array };

/** Shared numbers between one reader and the writer. */
export type Progress = Int32Array<SharedArrayBuffer>;
/** Written by the writer: the last `Passed.number` that it has processed, and 1 while a socket `isBehind`. */
export const PROCESSED = 0;
export const IS_BEHIND = 1;
/** Written by the reader: its turns, and the calls of `answer` and `send` that it has finished. */
export const TURNS = 2;
export const FINISHED = 3;

export function newProgress(): Progress {
  return new Int32Array(new SharedArrayBuffer(4 * Int32Array.BYTES_PER_ELEMENT));
}
