import type { Socket } from 'node:net';
import type { Clock } from '../../runtime/clock.ts';
import { unmapped } from '../address.ts';
import type * as StreamCalls from '../linux/stream-calls.ts';
import { isOnLink, NEARBY_MS } from '../nearby.ts';
import { loadNative } from '../platform.ts';
import { descriptorOf } from './socket-handle.ts';

/** Queues may have delayed all packets so far. So ask the kernel again after this time. */
const RECHECK_MS = 1_000;

let calls: typeof StreamCalls | undefined;

/** Lets `TcpDistance` ask the kernel, on systems that allow it. */
export async function loadKernelRoundTrips(): Promise<void> {
  calls ??= await loadNative(() => import('../linux/stream-calls.ts'));
}

/**
 * Finds out whether the peer of a TCP connection is nearby. The kernel's round trips are right even if both programs
 * wait for a processor. Without them, the time of the first answer counts.
 */
export class TcpDistance {
  readonly #socket: Socket;
  readonly #clock: Clock;
  #askedAtMs: number | undefined;
  #firstAnswerMs: number | undefined;
  #checksAtMs = Number.NEGATIVE_INFINITY;
  #isNearby = false;

  constructor(socket: Socket, clock: Clock) {
    this.#socket = socket;
    this.#clock = clock;
  }

  /** Once true, it stays true. */
  get isNearby(): boolean {
    if (this.#isNearby || this.#clock.now() < this.#checksAtMs) return this.#isNearby;
    this.#checksAtMs = this.#clock.now() + RECHECK_MS;
    const host = unmapped(this.#socket.remoteAddress ?? '');
    this.#isNearby = isOnLink(host, this.#clock) || this.#leastRoundTripMs() < NEARBY_MS;
    return this.#isNearby;
  }

  /** We have begun to connect, or have sent bytes. */
  asked(): void {
    this.#askedAtMs ??= this.#clock.now();
  }

  /** The connection has opened, or bytes have arrived. */
  answered(): void {
    if (this.#askedAtMs === undefined || this.#firstAnswerMs !== undefined) return;
    this.#firstAnswerMs = this.#clock.now() - this.#askedAtMs;
    this.#checksAtMs = Number.NEGATIVE_INFINITY;
  }

  #leastRoundTripMs(): number {
    const fd = descriptorOf(this.#socket);
    const kernelMs = fd === undefined ? undefined : calls?.leastRoundTripMs(fd);
    return kernelMs ?? this.#firstAnswerMs ?? Number.POSITIVE_INFINITY;
  }
}
