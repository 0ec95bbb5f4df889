import type { AddressFamily } from './address.ts';

/** A bound socket, by its descriptor. It can be sent to another thread. */
export interface BoundSocket {
  readonly fd: number;
  readonly family: AddressFamily;
  readonly host: string;
  readonly port: number;
}
