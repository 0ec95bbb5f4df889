import { spawnSync } from 'node:child_process';
import { createSocket, type Socket } from 'node:dgram';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import type { Duplex } from 'node:stream';
import { findProgram, missingPrograms } from '../harness/programs.ts';
import { type ProcessOptions, RunningProcess } from '../harness/running-process.ts';
import { NetworkNamespace } from './network-namespace.ts';
import { type Path, type PathCounts, Switch } from './switch.ts';

/** The name of the test's own host, which is connected to the switch like all others. */
export const CLIENT = 'client';
/**
 * The hosts have the addresses 10.69.0.1, 10.69.0.2 and so on. They are private (RFC 1918) and exist only inside the test's
 * network.
 */
const PREFIX = '10.69.0';
const DEVICE = 'eth0';
const FETCH_CONNECTED = 'undici:client:connected';

/** A host on the network. To the others it looks like a separate machine. */
export interface Host {
  readonly name: string;
  readonly address: string;
  readonly namespace: NetworkNamespace;
}

/** For a test's `skip`: the reason why this machine cannot create such a network, or false if it can. */
export function missingForLan(): string | false {
  const missing = process.platform === 'linux' ? missingPrograms('ip', 'cc') : 'needs Linux network namespaces';
  if (missing !== false) return missing;
  try {
    NetworkNamespace.create().close();
    return false;
  } catch (error) {
    if (process.env.CI === 'true') throw error;
    return (error as Error).message;
  }
}

/**
 * An isolated Ethernet. Each host is a network namespace, and a switch connects them and can disturb every path. While the
 * network is open, this process is the host `CLIENT`. A process can have only one such network at a time.
 */
export class Lan implements AsyncDisposable {
  readonly #home: NetworkNamespace;
  readonly #inside: NetworkNamespace;
  readonly #hosts: readonly Host[];
  readonly #switch: Switch;
  /** `fetch` keeps its connections open. The next network has the same addresses, and a request on an old connection would hang. */
  readonly #fetchSockets: Duplex[] = [];
  readonly #onFetchConnected = (message: unknown) => this.#fetchSockets.push((message as { socket: Duplex }).socket);
  #normal: Path = {};

  /**
   * @param names names of the hosts other than the client
   * @param seed determines what happens to the nth frame after a path was set
   */
  static async open(names: readonly string[], seed = 1): Promise<Lan> {
    const home = NetworkNamespace.current();
    const inside = NetworkNamespace.create();
    const hosts = [...names, CLIENT].map((name, i) => {
      return { name, address: `${PREFIX}.${i + 1}`, namespace: NetworkNamespace.create() };
    });
    try {
      inside.enter();
      const ports = hosts.map(({ name }, i) => ({ name, device: `port${i}`, farEnd: `end${i}` }));
      ip(
        ports.flatMap(({ device, farEnd }) => [
          `link add name ${device} type veth peer name ${farEnd}`,
          `link set dev ${device} addrgenmode none up`,
        ]),
      );
      const between = await Switch.start(ports, seed);
      ip(hosts.map(({ namespace }, i) => `link set dev end${i} netns ${namespace.path} name ${DEVICE}`));
      for (const { address, namespace } of hosts) namespace.within(() => ip(addressing(address)));
      hosts.at(-1)!.namespace.enter();
      return new Lan(home, inside, hosts, between);
    } catch (error) {
      home.enter();
      for (const namespace of [home, inside, ...hosts.map((host) => host.namespace)]) namespace.close();
      throw error;
    }
  }

  private constructor(home: NetworkNamespace, inside: NetworkNamespace, hosts: readonly Host[], between: Switch) {
    this.#home = home;
    this.#inside = inside;
    this.#hosts = hosts;
    this.#switch = between;
    subscribe(FETCH_CONNECTED, this.#onFetchConnected);
  }

  /** The names of the hosts other than the client. */
  get names(): readonly string[] {
    return this.#hosts.map(({ name }) => name).filter((name) => name !== CLIENT);
  }

  host(name: string): Host {
    const host = this.#hosts.find((host) => host.name === name);
    if (host === undefined) throw new Error(`there is no host ${name}`);
    return host;
  }

  /** Starts a process on a host. The kernel kills it when this process ends for any reason. */
  run(name: string, program: string, args: readonly string[], options?: ProcessOptions): RunningProcess {
    const { namespace } = this.host(name);
    return namespace.within(() => new RunningProcess('setpriv', ['--pdeathsig', 'KILL', program, ...args], options));
  }

  /** Runs `ip` commands on a host, for example to change its addresses. */
  ip(name: string, ...commands: string[]): void {
    this.host(name).namespace.within(() => ip(commands));
  }

  /** Opens a UDP socket on a host. @param bound address to bind to, by default the host's */
  async socket(name: string, bound?: string): Promise<Socket> {
    const { address, namespace } = this.host(name);
    // A synchronous lookup makes Node create the socket now. Otherwise it would do so in a later turn of the event loop, when
    // this thread has left the namespace.
    const lookup = (given: string, __: unknown, found: (error: null, address: string, family: number) => void) =>
      found(null, given, 4);
    const socket = createSocket({ type: 'udp4', lookup: lookup as never });
    const listening = once(socket, 'listening');
    namespace.within(() => socket.bind(0, bound ?? address));
    await listening;
    return socket;
  }

  /** Sets the paths from each host in `from` to each host in `to`, in this direction only. */
  async set(from: readonly string[], to: readonly string[], path: Path): Promise<void> {
    const pairs = from.flatMap((a) => to.filter((b) => a !== b).map((b) => ({ from: a, to: b, path })));
    await this.#switch.setPaths(pairs);
  }

  /** Sets the paths between all of these hosts, in both directions. */
  async among(names: readonly string[], path: Path): Promise<void> {
    await this.set(names, names, path);
  }

  /** Sets the paths between all hosts but the client, also as the normal state to which `heal` returns. */
  async separate(path: Path): Promise<void> {
    this.#normal = path;
    await this.among(this.names, path);
  }

  /** Removes all faults from all paths. */
  async heal(): Promise<void> {
    await this.among(
      this.#hosts.map(({ name }) => name),
      {},
    );
    await this.among(this.names, this.#normal);
  }

  counts(): Promise<PathCounts[]> {
    return this.#switch.counts();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    unsubscribe(FETCH_CONNECTED, this.#onFetchConnected);
    for (const socket of this.#fetchSockets) socket.destroy();
    this.#home.enter();
    await this.#switch[Symbol.asyncDispose]();
    for (const namespace of [this.#home, this.#inside, ...this.#hosts.map((host) => host.namespace)]) namespace.close();
  }
}

function addressing(address: string): string[] {
  return [
    'link set dev lo up',
    `addr add ${address}/24 dev ${DEVICE}`,
    `link set dev ${DEVICE} addrgenmode none up`,
    // For programs that send multicast without selecting a device.
    `route add 224.0.0.0/4 dev ${DEVICE}`,
  ];
}

/** Runs `ip` commands in the current network namespace of this thread. */
function ip(commands: readonly string[]): void {
  const { status, stderr, error } = spawnSync(findProgram('ip')!, ['-batch', '-'], {
    input: commands.join('\n'),
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(`ip cannot set up the network: ${error ?? stderr}`);
}
