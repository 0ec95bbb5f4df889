import { CodedError } from '../../runtime/coded-error.ts';
import type { AddressFamily } from '../address.ts';
import type { BoundSocket } from '../bound-socket.ts';
import type { DatagramSlots } from './datagram-slots.ts';

/**
 * A bound UDP socket that receives and sends datagrams in batches.
 *
 * Every implementation guarantees (tested by `udp-socket.conformance.ts`):
 * - `onBatch(count)` finds the datagrams in slots 0 to count - 1 of `received`. They are valid until it returns.
 * - A datagram longer than a slot is truncated, and its length is reported as `received.stride`. None of our valid
 *   messages is that long.
 * - Datagrams queued during `onBatch` are sent when it returns. Those queued at other times are sent by `flush`.
 * - Datagrams that the kernel does not accept immediately are dropped and counted in `unsent`. Sending never waits.
 */
export interface UdpSocket {
  readonly family: AddressFamily;
  readonly host: string;
  readonly port: number;
  readonly received: DatagramSlots;
  readonly outgoing: DatagramSlots;
  /** Number of datagrams that the kernel did not accept. */
  readonly unsent: number;
  /**
   * Set this to true while datagrams arrive faster than their receiver gets them processed elsewhere. On Linux the
   * socket then restricts the source that sends most.
   */
  isBehind?: boolean;
  /** True under a steady load from senders that do not wait for their replies, see receive-pace.ts. */
  readonly isResting?: boolean;
  /** Starts receiving. */
  start(onBatch: (count: number) => void): void;
  /**
   * Returns the slot of `outgoing` for the next datagram. If all slots are in use, sends the queued datagrams first.
   */
  reserve(): number;
  /** Queues the datagram written into the reserved slot. */
  queue(bytes: number): void;
  /** Sends the queued datagrams. */
  flush(): void;
  /** Discards the queued datagrams. */
  drop(): void;
  /** Returns how many arriving datagrams the kernel has dropped since the last call. Only with the native calls. */
  takeKernelDrops?(): number;
  /** Opens sockets on the same port for other threads, see `sharePort`. Only with the native calls. */
  share?(count: number): BoundSocket[];
  /** Sends the queued datagrams, stops receiving and releases the port. Can be called twice. */
  close(): void;
}

export interface UdpSocketOptions {
  /** An IP address of this machine, or the wildcard address of a family. */
  readonly host: string;
  /** 0 chooses a free port. */
  readonly port: number;
  /**
   * A multicast group to join on the interface that has the address `host`. The socket then receives only datagrams
   * sent to `group`:`port` on that interface. Any number of sockets can share a group and port, and each receives every
   * datagram. Such a socket cannot send, because replies to a shared port could reach another process; datagrams queued
   * on it count as `unsent`. Outside Linux it receives whatever that interface's networks send to the port: see
   * `../discovery/group-binding.ts`.
   */
  readonly group?: string;
  /**
   * The broadcast address of the network that has the address `host`. The socket then receives only datagrams sent to
   * it. It can be shared, and cannot send, like a socket for a group.
   */
  readonly broadcast?: string | undefined;
}

/** A socket could not be opened or bound. `code` is the system's error code, e.g. EADDRINUSE. */
export class SocketError extends CodedError {
  override readonly name = 'SocketError';
}

/** Datagrams per batch: enough that the cost of the system calls hardly matters. */
export const BATCH_SLOTS = 64;
/**
 * Size of a receive slot, bytes. Not a power of two, so that the slots spread over the sets of the processor's cache.
 */
export const RECEIVE_STRIDE = 2112;
/** Longest datagram that can be sent, bytes: it fits in an Ethernet frame. */
export const SEND_STRIDE = 1472;
/** Size of the socket buffers requested from the kernel, bytes: they hold a burst while a batch is handled. */
export const SOCKET_BUFFER_BYTES = 8 << 20;
