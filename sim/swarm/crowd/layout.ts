import { ChannelUsage } from '../world/channel.ts';
import type { Machine } from '../world/machine.ts';
import { newAccessPoint, newSecondSwitch, type Zone } from '../world/zone.ts';
import { type LayoutOptions, layoutProblem } from './layout-options.ts';
import type { Place, SharedUsage } from './swarm-options.ts';

const USUAL_WEAK_COST = 10;
/** Linux describes the card here. */
const UEVENT_PATH = '/sys/class/net/eth0/uevent';

/** Connects the machines of a crowd to the main switch, an access point or a second switch. */
export class Layout {
  readonly #seeder: Machine;
  readonly #receivers: readonly Machine[];
  readonly #options: LayoutOptions;
  readonly #accessPoint: Zone | undefined;
  readonly #secondSwitch: Zone | undefined;

  /** @throws RangeError if the options contradict each other */
  constructor(seeder: Machine, receivers: readonly Machine[], options: LayoutOptions) {
    const problem = layoutProblem(options, receivers.length);
    if (problem) throw new RangeError(problem);
    const { timeline } = seeder.world;
    const { airBytesPerSecond, trunkBytesPerSecond } = options;
    this.#seeder = seeder;
    this.#receivers = receivers;
    this.#options = options;
    if (airBytesPerSecond) this.#accessPoint = newAccessPoint(timeline, airBytesPerSecond, options.isIsolated);
    if (trunkBytesPerSecond) this.#secondSwitch = newSecondSwitch(timeline, trunkBytesPerSecond);
    for (const machine of [seeder, ...receivers]) this.#connect(machine);
  }

  placeOf(machine: Machine): Place {
    const { laptops = 0, weak = 0, far = 0, isSenderWireless } = this.#options;
    if (machine === this.#seeder) return isSenderWireless ? 'laptop' : 'wired';
    const at = this.#receivers.indexOf(machine);
    if (at < weak) return 'weak';
    if (at < laptops) return 'laptop';
    return at < this.#receivers.length - far ? 'wired' : 'far';
  }

  /** Returns the least time in which the air and the trunk can bring a copy to each of these receivers. */
  boundMs(copyBytes: number, receivers: readonly Machine[]): number {
    return Math.max(this.#airSeconds(copyBytes, receivers), this.#trunkSeconds(copyBytes, receivers)) * 1000;
  }

  /** Counts the traffic on the air and the trunk from zero. */
  resetUsage(): void {
    for (const zone of [this.#accessPoint, this.#secondSwitch]) {
      if (!zone) continue;
      zone.up.usage = new ChannelUsage();
      zone.down.usage = new ChannelUsage();
    }
  }

  usage(copyBytes: number): SharedUsage {
    const air = this.#accessPoint?.down.usage;
    const trunk = this.#secondSwitch;
    // A wireless sender may be the only laptop.
    const laptops = this.#options.laptops || 1;
    return {
      airCopies: air && air.bytes / laptops / copyBytes,
      airMs: air?.busyMs,
      trunkCopies: trunk && trunk.down.usage.bytes / copyBytes,
      trunkBackCopies: trunk && trunk.up.usage.bytes / copyBytes,
    };
  }

  #connect(machine: Machine): void {
    const { weakCost = USUAL_WEAK_COST, hasUnknownCards } = this.#options;
    const place = this.placeOf(machine);
    const isWireless = place === 'laptop' || place === 'weak';
    if (isWireless) machine.card.zone = this.#accessPoint;
    if (place === 'far') machine.card.zone = this.#secondSwitch;
    if (place === 'weak') machine.card.cost = weakCost;
    if (hasUnknownCards) return;
    const uevent = isWireless ? 'DEVTYPE=wlan\nINTERFACE=eth0\n' : 'INTERFACE=eth0\n';
    machine.disk.save(UEVENT_PATH, Buffer.from(uevent, 'latin1'));
  }

  #airSeconds(copyBytes: number, receivers: readonly Machine[]): number {
    const accessPoint = this.#accessPoint;
    if (!accessPoint) return 0;
    const isWireless = ({ card }: Machine): boolean => card.zone === accessPoint;
    const laptops = receivers.filter(isWireless);
    const copiesDown = laptops.reduce((sum, { card }) => sum + card.cost, 0);
    // A wired machine can serve all laptops once it has a copy. Without one, each copy must go up first.
    const copiesFromSeeder = this.#receivers.every(isWireless) ? laptops.length : 1;
    const copiesUp = isWireless(this.#seeder) ? copiesFromSeeder : 0;
    return ((copiesDown + copiesUp) * copyBytes) / accessPoint.down.bytesPerSecond;
  }

  #trunkSeconds(copyBytes: number, receivers: readonly Machine[]): number {
    const zone = this.#secondSwitch;
    if (!zone || !receivers.some(({ card }) => card.zone === zone)) return 0;
    return copyBytes / zone.down.bytesPerSecond;
  }
}
