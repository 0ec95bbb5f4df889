import type { Machine } from './shaped-lan.ts';
import { batch, passedBytes, rateLimit } from './traffic-control.ts';

const BRIDGE = 'second-switch';
/** The ends of the cable, at the first switch and at the second. */
const NEAR_END = 'cable-near';
const FAR_END = 'cable-far';

/** A switch that one cable connects to the switch of the open `ShapedLan`. It disappears with that network. */
export class SecondSwitch {
  /** @param mbits bandwidth of the cable, in each direction */
  constructor(mbits: number) {
    batch('ip', [
      `link add name ${BRIDGE} up type bridge`,
      `link add name ${NEAR_END} type veth peer name ${FAR_END}`,
      `link set ${NEAR_END} master switch up`,
      `link set ${FAR_END} master ${BRIDGE} up`,
    ]);
    batch('tc', [rateLimit(NEAR_END, mbits), rateLimit(FAR_END, mbits)]);
  }

  /** Moves a machine here from the first switch. */
  join({ port }: Machine): void {
    batch('ip', [`link set ${port} master ${BRIDGE}`]);
  }

  /** Returns the bytes that have crossed the cable in both directions together, with all headers. */
  carriedBytes(): number {
    return passedBytes(NEAR_END) + passedBytes(FAR_END);
  }
}
