/**
 * A radio channel is one queue that all laptops share, in both directions. So every packet that enters or leaves a
 * laptop's port takes a detour through one rate-limited device. A packet between two laptops takes it twice.
 */

import type { Machine } from './shaped-lan.ts';
import { batch, passedBytes, rateLimit } from './traffic-control.ts';

/** An ifb device: it queues a packet, and then puts it back where it was taken from. */
const AIR = 'air';

const EVERY_PACKET = 'u32 match u32 0 0';
const THROUGH_AIR = `action mirred egress redirect dev ${AIR}`;

export interface AccessPointOptions {
  /** Bandwidth of the channel, for all laptops and both directions together. */
  readonly mbits: number;
}

/** The access point of the open `ShapedLan`. It disappears with that network. */
export class AccessPoint {
  constructor({ mbits }: AccessPointOptions) {
    batch('ip', [`link add name ${AIR} up type ifb`]);
    batch('tc', [rateLimit(AIR, mbits)]);
  }

  join({ port }: Machine): void {
    batch('tc', [
      `qdisc add dev ${port} clsact`,
      `filter add dev ${port} ingress ${EVERY_PACKET} ${THROUGH_AIR}`,
      `filter add dev ${port} egress ${EVERY_PACKET} ${THROUGH_AIR}`,
    ]);
  }

  /** Returns the bytes that have crossed the air, with all headers. */
  carriedBytes(): number {
    return passedBytes(AIR);
  }
}
