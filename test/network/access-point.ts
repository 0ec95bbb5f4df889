/**
 * A radio channel is one queue that all laptops share, in both directions. So every packet that enters or leaves a
 * laptop's port takes a detour through one rate-limited device. A packet between two laptops takes it twice.
 */

import type { Machine } from './shaped-lan.ts';
import { batch, passedBytes, rateLimit } from './traffic-control.ts';

/** An ifb device: it queues a packet, and then puts it back where it was taken from. */
const AIR = 'air';
/** Sends packets through the air and then discards them, because it is a bridge without ports. */
const BALLAST = 'ballast';

const EVERY_PACKET = 'u32 match u32 0 0';
const THROUGH_AIR = `action mirred egress redirect dev ${AIR}`;
const COPY_TO_BALLAST = `action mirred egress mirror dev ${BALLAST}`;

export interface AccessPointOptions {
  /** Bandwidth of the channel, for all laptops and both directions together. */
  readonly mbits: number;
  /** Client isolation: laptops reach wired machines, but not each other. */
  readonly isolatesClients?: boolean;
}

/** The access point of the open `ShapedLan`. It disappears with that network. */
export class AccessPoint {
  readonly #isolatesClients: boolean;

  constructor({ mbits, isolatesClients = false }: AccessPointOptions) {
    this.#isolatesClients = isolatesClients;
    batch('ip', [
      `link add name ${AIR} up type ifb`,
      // Its own multicast reports would count as traffic.
      `link add name ${BALLAST} type bridge mcast_snooping 0`,
      `link set ${BALLAST} addrgenmode none`,
      `link set ${BALLAST} up`,
    ]);
    batch('tc', [
      rateLimit(AIR, mbits),
      `qdisc add dev ${BALLAST} clsact`,
      `filter add dev ${BALLAST} egress ${EVERY_PACKET} ${THROUGH_AIR}`,
    ]);
  }

  /** @param slowdown a whole number: each packet from or to this laptop takes this many times the usual air time */
  join({ port }: Machine, slowdown = 1): void {
    const copies = Array.from({ length: slowdown - 1 }, () => COPY_TO_BALLAST);
    const actions = [...copies, THROUGH_AIR].join(' ');
    batch('tc', [
      `qdisc add dev ${port} clsact`,
      `filter add dev ${port} ingress ${EVERY_PACKET} ${actions}`,
      `filter add dev ${port} egress ${EVERY_PACKET} ${actions}`,
    ]);
    if (this.#isolatesClients) batch('ip', [`link set ${port} type bridge_slave isolated on`]);
  }

  /** Returns the bytes that have crossed the air, with all headers. Those of a slow laptop count `slowdown` times. */
  carriedBytes(): number {
    return passedBytes(AIR);
  }
}
