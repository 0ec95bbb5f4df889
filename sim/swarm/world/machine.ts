import { Disk } from './disk.ts';
import type { Firewall } from './firewall.ts';
import type { DatagramPort, Network } from './network.ts';
import { NetworkCard } from './network-card.ts';
import type { World } from './world.ts';

const QUICKEST_WORK_MS = 0.05;
const FIRST_FREE_PORT = 40_000;
/** Machines whose addresses differ only in the last byte. */
const BLOCK_HOSTS = 250;

/** A computer with one disk and one network card. */
export class Machine {
  readonly world: World;
  readonly network: Network<Machine>;
  readonly name: string;
  readonly host: string;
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
    const { size } = network.machines;
    // No real socket is ever opened.
    this.host = `10.0.${Math.floor(size / BLOCK_HOSTS)}.${(size % BLOCK_HOSTS) + 1}`;
    this.disk = new Disk(this.world);
    this.card = new NetworkCard(this.world.timeline, bytesPerSecond);
    network.machines.set(this.host, this);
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
