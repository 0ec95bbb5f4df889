import assert from 'node:assert/strict';
import { AccessPoint, type AccessPointOptions } from '../access-point.ts';
import { type Machine, ShapedLan } from '../shaped-lan.ts';

export const SENDER_NAME = 'sender';

/** Machines are given by their host names: `sender`, `pc-1`, `pc-2` and so on. */
export interface NetworkOptions {
  readonly receivers: number;
  /** Bandwidth of each wired link, in each direction. */
  readonly mbits: number;
  readonly wifi?: WifiOptions;
}

interface WifiOptions extends AccessPointOptions {
  /** By default all receivers, but not the sender. */
  readonly laptops?: readonly string[];
}

export function receiverNames(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `pc-${i + 1}`);
}

/** Connects each machine of a room to the switch or to the access point. */
export class RoomNetwork implements Disposable {
  readonly lan: ShapedLan;
  readonly accessPoint: AccessPoint | undefined;
  readonly #options: NetworkOptions;

  /** @throws Error if the options name a machine that does not exist */
  constructor(options: NetworkOptions) {
    checkOptions(options);
    this.#options = options;
    using unfinished = new DisposableStack();
    this.lan = unfinished.use(new ShapedLan());
    this.accessPoint = options.wifi && new AccessPoint(options.wifi);
    unfinished.move();
  }

  isLaptop(name: string): boolean {
    return laptopsOf(this.#options).includes(name);
  }

  add(name: string): Machine {
    return this.isLaptop(name) ? this.#addLaptop() : this.lan.add(this.#options.mbits);
  }

  [Symbol.dispose](): void {
    this.lan[Symbol.dispose]();
  }

  #addLaptop(): Machine {
    // A laptop queues what its radio cannot send yet. With a faster link, the air would drop those packets.
    const machine = this.lan.add(this.#options.wifi!.mbits);
    this.accessPoint!.join(machine);
    return machine;
  }
}

function laptopsOf({ wifi, receivers }: NetworkOptions): readonly string[] {
  if (wifi === undefined) return [];
  return wifi.laptops ?? receiverNames(receivers);
}

/** A misspelt name would otherwise leave its machine wired, and a test could pass for the wrong reason. */
function checkOptions(options: NetworkOptions): void {
  const names = [SENDER_NAME, ...receiverNames(options.receivers)];
  for (const name of laptopsOf(options)) assert.ok(names.includes(name), `the room has no machine "${name}"`);
}
