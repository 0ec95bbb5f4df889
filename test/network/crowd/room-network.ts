import assert from 'node:assert/strict';
import { AccessPoint, type AccessPointOptions } from '../access-point.ts';
import { SecondSwitch } from '../second-switch.ts';
import { type Machine, ShapedLan } from '../shaped-lan.ts';

export const SENDER_NAME = 'sender';

/** Machines are given by their host names: `sender`, `pc-1`, `pc-2` and so on. */
export interface NetworkOptions {
  readonly receivers: number;
  /** Bandwidth of each wired link, in each direction. */
  readonly mbits: number;
  /** The same for the sender's link, if the sender is wired. By default it is `mbits`. */
  readonly senderMbits?: number | undefined;
  readonly wifi?: WifiOptions;
  readonly secondSwitch?: SecondSwitchOptions;
}

export interface WifiOptions extends AccessPointOptions {
  /** By default all receivers, but not the sender. */
  readonly laptops?: readonly string[];
  /** A laptop with a weak signal. Each of its packets takes `slowdown` times the air time, which is a whole number. */
  readonly weak?: { readonly laptop: string; readonly slowdown: number };
}

export interface SecondSwitchOptions {
  /** Bandwidth of the cable between the switches, in each direction. */
  readonly mbits: number;
  /** They must be wired, because the access point is at the first switch. */
  readonly machines: readonly string[];
}

export function receiverNames(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `pc-${i + 1}`);
}

/** Connects each machine of a room to a switch or to the access point. */
export class RoomNetwork implements Disposable {
  readonly lan: ShapedLan;
  readonly accessPoint: AccessPoint | undefined;
  readonly secondSwitch: SecondSwitch | undefined;
  readonly #options: NetworkOptions;

  /** @throws Error if the options name a machine that does not exist, or contradict each other */
  constructor(options: NetworkOptions) {
    checkOptions(options);
    this.#options = options;
    using unfinished = new DisposableStack();
    this.lan = unfinished.use(new ShapedLan());
    this.accessPoint = options.wifi && new AccessPoint(options.wifi);
    this.secondSwitch = options.secondSwitch && new SecondSwitch(options.secondSwitch.mbits);
    unfinished.move();
  }

  isLaptop(name: string): boolean {
    return laptopsOf(this.#options).includes(name);
  }

  add(name: string): Machine {
    return this.isLaptop(name) ? this.#addLaptop(name) : this.#addWired(name);
  }

  [Symbol.dispose](): void {
    this.lan[Symbol.dispose]();
  }

  #addLaptop(name: string): Machine {
    const { mbits, weak } = this.#options.wifi!;
    const slowdown = weak?.laptop === name ? weak.slowdown : 1;
    // A laptop queues what its radio cannot send yet. With a faster link, the air would drop those packets.
    const machine = this.lan.add(mbits / slowdown);
    this.accessPoint!.join(machine, slowdown);
    return machine;
  }

  #addWired(name: string): Machine {
    const { mbits, senderMbits = mbits, secondSwitch } = this.#options;
    const machine = this.lan.add(name === SENDER_NAME ? senderMbits : mbits);
    if (secondSwitch?.machines.includes(name)) this.secondSwitch!.join(machine);
    return machine;
  }
}

function laptopsOf({ wifi, receivers }: NetworkOptions): readonly string[] {
  if (wifi === undefined) return [];
  return wifi.laptops ?? receiverNames(receivers);
}

/** A misspelt name would otherwise leave its machine on the first switch, and a test could pass for the wrong reason. */
function checkOptions(options: NetworkOptions): void {
  const names = [SENDER_NAME, ...receiverNames(options.receivers)];
  const laptops = laptopsOf(options);
  const far = options.secondSwitch?.machines ?? [];
  for (const name of [...laptops, ...far]) assert.ok(names.includes(name), `the room has no machine "${name}"`);
  for (const name of far)
    assert.ok(!laptops.includes(name), `${name} is a laptop, so it cannot be at the second switch`);
  const weak = options.wifi?.weak;
  if (weak === undefined) return;
  assert.ok(laptops.includes(weak.laptop), `${weak.laptop} is not a laptop, so it cannot have a weak signal`);
  assert.ok(Number.isInteger(weak.slowdown) && weak.slowdown > 0, 'the slowdown must be a whole number above 0');
}
