import { networkInterfaces } from 'node:os';
import { lanAddresses } from '../lan-addresses.ts';
import { sourceTowards } from './bypassed-cards.ts';
import { openMulticastSocket } from './multicast-socket.ts';

/** All that multicast DNS needs from the machine. A simulated machine may leave out the optional parts. */
export interface MulticastNetwork {
  /** Returns the interfaces that the machine has now. */
  readonly interfaces: typeof networkInterfaces;
  readonly openMulticastSocket: typeof openMulticastSocket;
  /** Ranks the addresses by their routes. Without it, the first interface is the main one. */
  readonly lanAddresses?: () => readonly string[];
  /** Looks up a route. Without it, both of two cards in one network are used. */
  readonly sourceTowards?: typeof sourceTowards;
  /** True for a system that passes a socket its own multicast through the firewall, so that a drop is noticed. */
  readonly filtersEcho?: boolean;
}

export const SYSTEM_MULTICAST: MulticastNetwork = {
  interfaces: () => networkInterfaces(),
  openMulticastSocket,
  lanAddresses,
  sourceTowards,
  filtersEcho: process.platform === 'linux',
};
