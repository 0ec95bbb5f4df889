import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import { INTERVAL_SECONDS } from './client-messages.ts';

/** Maximum number of sockets at one instance. */
export const MAX_SOCKETS = boundByDescriptors(100_000, 1 / 2);
/** Maximum number of peers at one instance. A socket has one for each content. */
export const MAX_PEERS = 500_000;
/** One page may run several clients, which share its socket. */
export const MAX_PEERS_PER_SOCKET_AND_CONTENT = 4;
/** A peer is dropped, and a socket is closed, after it has sent no message for this long. */
export const EXPIRY_MS = 3 * INTERVAL_SECONDS * 1_000;

/** The limits of a source are multiples of `--address-sockets`. */
const PEERS_PER_SOCKET = 32;
const UNITS_PER_SOCKET_AND_SECOND = 4;
/** A source may use the units of this many seconds together. */
const BURST_SECONDS = 8;

/**
 * What one source may use: an IPv4 address or an IPv6 /64 network. Its work is counted in units. A message, an offer, a scraped content, a
 * KiB of data and a new socket each cost one.
 */
export class Allowance {
  sockets = 0;
  peers = 0;
  readonly maxSockets: number;
  readonly maxPeers: number;
  readonly #msPerUnit: number;
  /** When the units used so far are paid off, in milliseconds of `performance.now`. */
  #paidAt = 0;

  constructor(maxSockets: number) {
    this.maxSockets = maxSockets;
    this.maxPeers = maxSockets * PEERS_PER_SOCKET;
    this.#msPerUnit = 1_000 / (maxSockets * UNITS_PER_SOCKET_AND_SECOND);
  }

  /** True if the source can be forgotten, because a new allowance would be the same. */
  get isUnused(): boolean {
    return this.sockets === 0 && this.#paidAt <= performance.now();
  }

  /** How long the source must wait before more of its data is read. */
  get waitMs(): number {
    return Math.max(0, this.#paidAt - performance.now() - BURST_SECONDS * 1_000);
  }

  use(units: number): void {
    this.#paidAt = Math.max(this.#paidAt, performance.now()) + units * this.#msPerUnit;
  }
}
