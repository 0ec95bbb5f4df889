import { execFileSync } from 'node:child_process';
import { openSync, readFileSync } from 'node:fs';
import koffi from 'koffi';

/** See sched.h. */
const CLONE_NEWNET = 0x4000_0000;
const NETWORK = '10.97.0.0/16';
/** Each port of the switch can hold this much. Further packets are lost, so programs that send too much at a time slow themselves down. */
const PORT_BUFFER = '128kb';
/** A machine's own queue holds this many packets, as on Linux. It is hardly ever full. */
const OWN_QUEUE = '1000';
/** Otherwise packets of up to 64 KB would cross the switch as a whole. */
const SINGLE_PACKETS = 'gso_max_segs 1';
/** The default of nearly all systems, whatever this machine uses. */
const CONGESTION_CONTROL = 'congctl cubic';

/** Columns of /proc/net/dev with the bytes that a port has received and sent. */
const [PORT_RECEIVED, PORT_SENT] = [0, 8];

const libc = koffi.load('libc.so.6');
const unshare = libc.func('int unshare(int flags)');
const setns = libc.func('int setns(int fd, int nstype)');

export class NoLanError extends Error {
  readonly code = 'BENCH_NO_LAN';
}

/** A machine with its own network namespace and one link to the switch. */
export interface Machine {
  readonly host: string;
  /** Name of the switch's end of its link. */
  readonly port: string;
  /** Calls `start` in the namespace. Programs that it starts stay there. */
  run<Result>(start: () => Result): Result;
}

/**
 * A switch with machines, for traffic that leaves none of them. The calling thread moves into the namespace of the switch, where
 * its links are not limited. Everything disappears when this process ends.
 */
export class Lan {
  static readonly host = '10.97.0.1';
  readonly #switch: number;
  readonly #machines: Machine[] = [];

  /** @throws NoLanError */
  constructor() {
    this.#switch = enterNewNamespace();
    const commands = [
      'link set lo up',
      'link add name switch type bridge',
      `addr add ${Lan.host}/16 dev switch`,
      'link set switch up',
      'route add default dev switch',
    ];
    ip(commands);
  }

  /** @param mbits bandwidth of its link in each direction; Infinity for as much as the processors can do */
  add(mbits: number): Machine {
    const number = this.#machines.length + 2;
    const host = `10.97.${number >> 8}.${number & 255}`;
    const port = `port${number}`;
    const namespace = enterNewNamespace();
    setns(this.#switch, CLONE_NEWNET);
    // The most that may leave without a pause: as much as the link carries in 4 ms, but at least a few packets.
    const burst = `${Math.max(8_000, mbits * 500)}`;
    const shape = (device: string) =>
      tc(device, ['root', 'handle', '1:', 'tbf', 'rate', `${mbits}mbit`, 'burst', burst, 'limit', PORT_BUFFER]);
    ip([
      `link add ${port} type veth peer name eth0 netns /proc/${process.pid}/fd/${namespace}`,
      `link set ${port} master switch up`,
    ]);
    const isLimited = Number.isFinite(mbits);
    if (isLimited) shape(port);
    const run = <Result>(start: () => Result): Result => {
      setns(namespace, CLONE_NEWNET);
      try {
        return start();
      } finally {
        setns(this.#switch, CLONE_NEWNET);
      }
    };
    run(() => {
      ip([
        'link set lo up',
        `addr add ${host}/16 dev eth0`,
        `link set eth0 ${isLimited ? SINGLE_PACKETS : ''} up`,
        'route add default dev eth0',
        `route change ${NETWORK} dev eth0 proto kernel scope link src ${host} ${CONGESTION_CONTROL}`,
      ]);
      if (!isLimited) return;
      shape('eth0');
      tc('eth0', ['parent', '1:1', 'pfifo', 'limit', OWN_QUEUE]);
    });
    const machine = { host, port, run };
    this.#machines.push(machine);
    return machine;
  }

  /** Decides whether the machines can reach each other. They always reach the switch. */
  connect(isConnected: boolean): void {
    for (const { port } of this.#machines) {
      execFileSync('bridge', ['link', 'set', 'dev', port, 'isolated', isConnected ? 'off' : 'on']);
    }
  }

  /** Returns the bytes that each machine has sent, with all headers. */
  sentBytes(): Map<Machine, number> {
    return this.#bytesAtPorts(PORT_RECEIVED);
  }

  /** Returns the bytes that each machine has received, with all headers. */
  receivedBytes(): Map<Machine, number> {
    return this.#bytesAtPorts(PORT_SENT);
  }

  /** @param column of the numbers in /proc/net/dev */
  #bytesAtPorts(column: number): Map<Machine, number> {
    const lines = readFileSync('/proc/self/net/dev', 'utf8').split('\n');
    const numbers = new Map(lines.map((line) => [line.split(':')[0].trim(), line.split(':')[1]?.trim().split(/\s+/)]));
    return new Map(this.#machines.map((machine) => [machine, Number(numbers.get(machine.port)?.[column])]));
  }
}

/** Moves this thread into a new network namespace. Node starts programs on this thread. @returns the namespace's descriptor */
function enterNewNamespace(): number {
  if (unshare(CLONE_NEWNET) !== 0) throw new NoLanError('may not make a network namespace; run it as root');
  return openSync('/proc/self/ns/net', 'r');
}

/** Adds a queue to a network device. */
function tc(device: string, queue: readonly string[]): void {
  execFileSync('tc', ['qdisc', 'add', 'dev', device, ...queue]);
}

function ip(commands: readonly string[]): void {
  execFileSync('ip', ['-batch', '-'], { input: commands.join('\n') });
}
