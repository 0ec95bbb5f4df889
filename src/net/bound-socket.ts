import type { AddressFamily } from './address.ts';

/** A bound socket, by its descriptor. It can be sent to another thread. */
export interface BoundSocket {
  readonly fd: number;
  readonly family: AddressFamily;
  readonly host: string;
  readonly port: number;
}

/** How a port is shared, see linux/shared-port.ts. */
export interface Sharing {
  /** The number of further sockets. */
  readonly count: number;
  /** Whether all that one address sends must reach the same socket. Otherwise the kernel also divides it by the sender's port. */
  readonly byAddress: boolean;
}
