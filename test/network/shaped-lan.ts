import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { NetworkNamespace } from './network-namespace.ts';
import { batch, OFFLOADING_MBITS, rateLimit } from './traffic-control.ts';

const NETWORK = '10.97.0.0/16';
/** A machine's own queue holds this many packets, as on Linux. It is hardly ever full. */
const OWN_QUEUE = 1_000;
/** The default of nearly all systems, whatever this machine uses. */
const CONGESTION_CONTROL = 'congctl cubic';
const IPV6_SETTINGS = '/proc/sys/net/ipv6/conf/eth0';

/** Columns of the numbers in /proc/net/dev. */
const PORT_RECEIVED_BYTES = 0;
const PORT_SENT_PACKETS = 9;

/** A machine with its own network namespace and one link to the switch. */
export interface Machine {
  readonly host: string;
  /** Name of the switch's end of its link. */
  readonly port: string;
  /** Calls `start` in the namespace. Programs that it starts stay there. */
  run<Result>(start: () => Result): Result;
}

/**
 * An isolated Ethernet whose links have a bandwidth. Unlike in `Lan`, the switch is the kernel's: it carries gigabits,
 * but cannot disturb a path. While the network is open, the calling thread is in the namespace of the switch.
 */
export class ShapedLan implements Disposable {
  static readonly host = '10.97.0.1';
  readonly #home = NetworkNamespace.current();
  readonly #switch = NetworkNamespace.create();
  readonly #machines = new Map<Machine, NetworkNamespace>();

  /** @throws Error if this process may not create namespaces */
  constructor() {
    this.#switch.enter();
    batch('ip', [
      'link set lo up',
      'link add name switch type bridge',
      `addr add ${ShapedLan.host}/16 dev switch`,
      'link set switch up',
      'route add default dev switch',
    ]);
  }

  /** @param mbits bandwidth of its link in each direction; Infinity for as much as the processors can do */
  add(mbits: number): Machine {
    const number = this.#machines.size + 2;
    const host = `10.97.${number >> 8}.${number & 255}`;
    const port = `port${number}`;
    const namespace = NetworkNamespace.create();
    const machine: Machine = { host, port, run: (start) => namespace.within(start) };
    this.#machines.set(machine, namespace);
    batch('ip', [
      `link add ${port} type veth peer name eth0 netns ${namespace.path}`,
      `link set ${port} master switch up`,
    ]);
    machine.run(() => {
      skipIpv6Start();
      batch('ip', [
        'link set lo up',
        `addr add ${host}/16 dev eth0`,
        `link set eth0 ${mbits < OFFLOADING_MBITS ? 'gso_max_segs 1' : ''} up`,
        'route add default dev eth0',
        `route change ${NETWORK} dev eth0 proto kernel scope link src ${host} ${CONGESTION_CONTROL}`,
      ]);
    });
    if (Number.isFinite(mbits)) this.limit(machine, mbits);
    return machine;
  }

  /** Sets the bandwidth of a machine's link in each direction, also while it is in use. */
  limit(machine: Machine, mbits: number): void {
    const ownQueue = `qdisc replace dev eth0 parent 1:1 handle 2: pfifo limit ${OWN_QUEUE}`;
    batch('tc', [rateLimit(machine.port, mbits)]);
    machine.run(() => batch('tc', [rateLimit('eth0', mbits), ownQueue]));
  }

  /** Returns the bytes that each machine has sent, with all headers. */
  sentBytes(): Map<Machine, number> {
    return this.#countAtPorts(PORT_RECEIVED_BYTES);
  }

  /** Returns the packets that have arrived at each machine's card, of all protocols. */
  receivedPackets(): Map<Machine, number> {
    return this.#countAtPorts(PORT_SENT_PACKETS);
  }

  [Symbol.dispose](): void {
    this.#home.enter();
    for (const namespace of [this.#home, this.#switch, ...this.#machines.values()]) namespace.close();
  }

  #countAtPorts(column: number): Map<Machine, number> {
    const lines = readFileSync('/proc/self/net/dev', 'utf8').split('\n');
    const numbers = new Map(lines.map((line) => [line.split(':')[0].trim(), line.split(':')[1]?.trim().split(/\s+/)]));
    return new Map(this.#machines.keys().map((machine) => [machine, Number(numbers.get(machine.port)?.[column])]));
  }
}

/** As on a machine that has run for a while, the link-local address is usable and the search for routers is over. */
function skipIpv6Start(): void {
  if (!existsSync(IPV6_SETTINGS)) return;
  for (const name of ['accept_dad', 'router_solicitations']) writeFileSync(`${IPV6_SETTINGS}/${name}`, '0');
}
