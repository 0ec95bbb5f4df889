import { Disk } from './disk.ts';
import type { Firewall } from './firewall.ts';
import type { DatagramPort, Network } from './network.ts';
import { NetworkCard } from './network-card.ts';
import type { World } from './world.ts';

const QUICKEST_WORK_MS = 0.05;
const FIRST_FREE_PORT = 40_000;

/** A computer with one disk and one network card. */
export class Machine {
  readonly world: World;
  readonly network: Network<Machine>;
  /** For the trace. */
  readonly name: string;
  /** Its name, unless it is a clone. */
  hostName: string;
  /** Change it with `moveTo`. */
  host: string;
  /** No other machine has it. It stays when the address changes. */
  mac: string;
  readonly disk: Disk;
  readonly card: NetworkCard;
  readonly udp = new Set<DatagramPort>();
  /** The longest time for a message between threads, or for an asynchronous call to the disk. */
  slowestWorkMs = 0.5;
  /** Work that begins before this time ends after it, as on a disk that hangs. */
  frozenUntilMs = 0;
  firewall: Firewall | undefined;
  /** Without power, no packet leaves or arrives. */
  hasPower = true;
  #nextPort = FIRST_FREE_PORT;

  constructor(network: Network<Machine>, name: string, bytesPerSecond: number) {
    this.world = network.world;
    this.network = network;
    this.name = name;
    this.hostName = name;
    this.host = network.unusedHost();
    this.mac = [2, 0, ...this.host.split('.')].map((byte) => Number(byte).toString(16).padStart(2, '0')).join(':');
    this.disk = new Disk(this.world);
    this.card = new NetworkCard(this.world.timeline, bytesPerSecond);
    network.machines.set(this.host, this);
  }

  /**
   * Changes its address, by default to a new one. A machine that has the address moves to a new one first. A peer may
   * keep running, but its connections hang.
   */
  moveTo(host = this.network.unusedHost()): void {
    const { machines } = this.network;
    machines.delete(this.host);
    machines.get(host)?.moveTo();
    this.log(`moves from ${this.host} to ${host}`);
    this.host = host;
    machines.set(host, this);
  }

  /** Chooses how long a piece of pending work takes. That decides the order in which all of it completes. */
  workMs(): number {
    return Math.max(0, this.frozenUntilMs - this.world.now) + this.world.anyMs(QUICKEST_WORK_MS, this.slowestWorkMs);
  }

  freePort(): number {
    return this.#nextPort++;
  }

  log(text: string): void {
    this.world.log(this.name, text);
  }
}
