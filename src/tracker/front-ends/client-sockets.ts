import { BlockList, isIPv4 } from 'node:net';
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os';
import { broadcastOf } from '../../net/discovery/broadcast-address.ts';
import { bindsToGroups } from '../../net/discovery/group-binding.ts';
import { hasNativeSockets } from '../../net/platform.ts';
import type { TcpAcceptor } from '../../net/tcp/tcp-acceptor.ts';
import { openUdpSocket } from '../../net/udp/open-udp-socket.ts';
import { type Closable, type OpenFailure, SocketSet, SPARE_ADDRESSES } from '../../net/udp/socket-set.ts';
import { SocketError, type UdpSocket } from '../../net/udp/udp-socket.ts';
import type { ListenSettings } from '../base/configuration.ts';
import { addressOfKey, type MulticastGroup } from '../base/listen-address.ts';

/** Starts to answer on each kind of socket. The result is closed just before the socket. */
export interface FrontEnds {
  udp(socket: UdpSocket): Closable;
  /** @param socket receives from the multicast group or from a broadcast address. The replies must leave from `own` */
  group(socket: UdpSocket, own: UdpSocket): Closable;
  /** Not called on systems other than Linux, where the main thread listens instead. */
  tcp(acceptor: TcpAcceptor): Closable;
}

/** Lets further threads serve the addresses too. Use each result in place of the socket. */
export interface SocketSharing {
  shareUdp(socket: UdpSocket): UdpSocket;
  shareTcp(acceptor: TcpAcceptor): TcpAcceptor;
  /** Resolves when the other threads have let go of all sockets that were closed. */
  readonly released: Promise<unknown>;
}

/** A port that is free for one protocol and address may be in use for another, so several attempts may be needed. */
export const ATTEMPTS_TO_FIND_A_PORT = 50;

/** A slave can tell this many sockets apart in the requests that it forwards (`forwarding/relay.ts`). */
const MOST_ADDRESSES = 128;
/** How many of them are kept for other ports than the client port, if there are any. */
const MOST_MORE = 96;

/**
 * The sockets for clients: for each address a UDP socket and, on Linux, a TCP acceptor, all with the same port. Each served
 * interface also has a socket for the multicast group, and each served network one for its broadcast address.
 * Outside Linux, the group's socket receives the broadcasts too.
 */
export class ClientSockets {
  port: number;
  readonly #group: MulticastGroup | undefined;
  readonly #frontEnds: FrontEnds;
  readonly #sharing: SocketSharing | undefined;
  readonly #own: SocketSet<ServedUdp>;
  /** Sockets for a single protocol at other addresses. The keys are those of `keyOfAddress`. */
  readonly #moreUdp = new SocketSet((key) => this.#openUdp(key), { most: MOST_MORE });
  readonly #moreTcp = new SocketSet((key) => this.#openTcp(key), { most: MOST_MORE });
  /** The keys are those of `#sharedBindings`. */
  readonly #shared = new SocketSet((key) => this.#openShared(key));
  #unsentByClosed = 0;

  /**
   * Binds the same UDP and TCP port on all hosts. Port 0 selects a port that is free on all of them. Hosts must not be wildcards.
   * @throws {SocketError} if a socket cannot be opened
   */
  static async open(
    { hosts, port, group, moreAddresses }: ListenSettings,
    frontEnds: FrontEnds,
    sharing?: SocketSharing,
  ): Promise<ClientSockets> {
    const most = MOST_ADDRESSES - (moreAddresses.length > 0 ? MOST_MORE : 0);
    for (let attempt = 1; ; attempt++) {
      const sockets = new ClientSockets(port, group, frontEnds, sharing, most);
      try {
        for (const host of hosts) await sockets.#own.add(host);
        for (const key of sockets.#sharedBindings(hosts)) await sockets.#shared.add(key);
        return sockets;
      } catch (error) {
        sockets.close();
        // A port that is free on one address may be in use on another. Try another port.
        const retry = port === 0 && error instanceof SocketError && error.code === 'EADDRINUSE';
        if (!retry || attempt === ATTEMPTS_TO_FIND_A_PORT) throw error;
      }
    }
  }

  private constructor(
    port: number,
    group: MulticastGroup | undefined,
    frontEnds: FrontEnds,
    sharing: SocketSharing | undefined,
    most: number,
  ) {
    this.#sharing = sharing;
    this.#own = new SocketSet((host) => this.#openOwn(host), { spare: SPARE_ADDRESSES, most });
    this.port = port;
    this.#group = group;
    this.#frontEnds = frontEnds;
  }

  /** Number of replies that the kernel did not accept. */
  get unsent(): number {
    return [...this.#own.values(), ...this.#moreUdp.values()].reduce(
      (sum, { udp }) => sum + udp.unsent,
      this.#unsentByClosed,
    );
  }

  /** Returns how many requests the kernel has dropped since the last call. */
  takeKernelDrops(): number {
    const served = [...this.#own.values(), ...this.#moreUdp.values(), ...this.#shared.values()];
    return served.reduce((sum, { udp }) => sum + (udp.takeKernelDrops?.() ?? 0), 0);
  }

  /** Serves these addresses from now on. Calls must not overlap. @returns the addresses on which a socket could not be opened */
  async follow(hosts: readonly string[]): Promise<OpenFailure[]> {
    const own = await this.#own.follow(hosts);
    const shared = await this.#shared.follow(this.#sharedBindings(hosts));
    return [...own, ...shared.map(({ key, code }) => ({ key: bindingOf(key).host, code }))];
  }

  /** Does the same for the addresses beside the client port, given by `keyOfAddress`. */
  async listenAt(keys: readonly string[]): Promise<OpenFailure[]> {
    const { udp = [], tcp = [] } = Object.groupBy(keys, (key) => addressOfKey(key).protocol);
    return [...(await this.#moreUdp.follow(udp)), ...(await this.#moreTcp.follow(tcp))];
  }

  close(): void {
    this.#moreUdp.close();
    this.#moreTcp.close();
    this.#shared.close();
    this.#own.close();
  }

  async #openOwn(host: string): Promise<ServedUdp> {
    const acceptors = (await hasNativeSockets()) ? await import('../../net/tcp/batched-tcp-acceptor.ts') : undefined;
    await this.#sharing?.released;
    const udp = await openUdpSocket({ host, port: this.port });
    let tcp: TcpAcceptor | undefined;
    try {
      tcp = acceptors?.openTcpAcceptor({ host, port: udp.port });
    } catch (error) {
      udp.close();
      throw error;
    }
    this.port = udp.port;
    return this.#serve(udp, tcp);
  }

  async #openUdp(key: string): Promise<ServedUdp> {
    const { host, port } = addressOfKey(key);
    await this.#sharing?.released;
    return this.#serve(await openUdpSocket({ host, port }));
  }

  async #openTcp(key: string): Promise<Closable> {
    const { host, port } = addressOfKey(key);
    const { openTcpAcceptor } = await import('../../net/tcp/batched-tcp-acceptor.ts');
    await this.#sharing?.released;
    return this.#serveTcp(openTcpAcceptor({ host, port }));
  }

  #serveTcp(own: TcpAcceptor): Closable {
    const tcp = this.#sharing?.shareTcp(own) ?? own;
    const frontEnd = this.#frontEnds.tcp(tcp);
    return {
      close() {
        frontEnd.close();
        tcp.close();
      },
    };
  }

  #serve(own: UdpSocket, tcp?: TcpAcceptor): ServedUdp {
    const udp = this.#sharing?.shareUdp(own) ?? own;
    const parts = [this.#frontEnds.udp(udp), udp, ...(tcp ? [this.#serveTcp(tcp)] : [])];
    return {
      udp,
      close: () => {
        for (const part of parts) part.close();
        this.#unsentByClosed += udp.unsent;
      },
    };
  }

  /** Returns a `SharedBinding`, as JSON, for each socket that the addresses need beside their own. */
  #sharedBindings(hosts: readonly string[]): string[] {
    if (this.#group === undefined) return [];
    // One socket for each interface and broadcast address; otherwise each request would arrive once per address.
    const bindings = new Map<string, SharedBinding>();
    const interfaces = networkInterfaces();
    // Groups are IPv4 only.
    for (const host of hosts.filter((each) => this.#own.get(each)?.udp.family === 4)) {
      const on = interfaceOf(host, interfaces);
      if (!bindings.has(on)) bindings.set(on, { host, on });
      // Some switches and access points drop multicast after a while. Peers then try broadcast.
      const broadcast = bindsToGroups() ? broadcastOf(host, interfaces) : undefined;
      if (broadcast !== undefined && !bindings.has(broadcast)) bindings.set(broadcast, { host, on, broadcast });
    }
    return [...bindings.values()].map((binding) => JSON.stringify(binding));
  }

  async #openShared(key: string): Promise<ServedUdp> {
    const { host, broadcast } = bindingOf(key);
    const { host: group, port } = this.#group!;
    const own = this.#own.get(host)!.udp;
    const socket = await openUdpSocket({ host, port, ...(broadcast === undefined ? { group } : { broadcast }) });
    const frontEnd = this.#frontEnds.group(socket, own);
    return {
      udp: socket,
      close() {
        frontEnd.close();
        socket.close();
      },
    };
  }
}

interface ServedUdp extends Closable {
  readonly udp: UdpSocket;
}

/** Where a socket receives requests to all instances. If any of this changes, the socket is replaced. */
interface SharedBinding {
  /** The address from which the replies leave. */
  readonly host: string;
  /** The name of its interface. */
  readonly on: string;
  /** Without it, the socket joins the multicast group. */
  readonly broadcast?: string;
}

function bindingOf(key: string): SharedBinding {
  return JSON.parse(key) as SharedBinding;
}

/**
 * Returns the name of the interface with this address, or the address itself if there is none. An address that is not listed
 * belongs to the interface whose network contains it; for example, all of 127.0.0.0/8 belongs to the loopback interface.
 */
function interfaceOf(host: string, interfaces: ReturnType<typeof networkInterfaces>): string {
  const named = (has: (address: NetworkInterfaceInfo) => boolean) =>
    Object.entries(interfaces).find(([, addresses = []]) => addresses.some(has))?.[0];
  return named(({ address }) => address === host) ?? named(({ cidr }) => isInNetwork(host, cidr)) ?? host;
}

/** @param cidr an IPv4 network in CIDR notation, e.g. 127.0.0.1/8 */
function isInNetwork(host: string, cidr: string | null): boolean {
  const [network, bits] = (cidr ?? '').split('/');
  if (!isIPv4(network)) return false;
  const block = new BlockList();
  block.addSubnet(network, Number(bits));
  return block.check(host);
}
