import { networkInterfaces } from 'node:os';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { groupText, TRACKER_SERVICE } from '../../../bittorrent/tracker-service.ts';
import { familyOf, isLoopback } from '../../../net/address.ts';
import { isOwnAddress } from '../../../net/address-kind.ts';
import { broadcastOf } from '../../../net/discovery/broadcast-address.ts';
import type { MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import { openRequestSocket, type RequestSocket } from '../trackers/request-socket.ts';
import { addressesOf, LOOKUP_TIMEOUT_MS } from '../trackers/tracker-address.ts';
import { TrackerError } from '../trackers/tracker-error.ts';
import { endpointKey } from '../trackers/udp-transactions.ts';

/** Maximum number of interfaces used to find the cluster. */
export const MAX_INTERFACES = 32;
/** See `MDNS_GROUP`. */
const MDNS_PORT = 5353;
/** Maximum number of instances known by address. */
export const MAX_INSTANCES = 64;

/** Where to look for the cluster. */
export interface ClusterLookup {
  /** The IPv4 multicast group on which the cluster listens for peers. */
  readonly group: PeerEndpoint;
  /** Addresses of the interfaces to use. By default, all that the machine has at the time of each search. */
  readonly interfaces?: readonly string[] | undefined;
  /** Instances to ask instead of the group, by address or host name. */
  readonly instances?: readonly PeerEndpoint[] | undefined;
  /** Instances that answered earlier. They are asked too if the group is silent. */
  readonly memory?: TrackerMemory | undefined;
  /** The name of the only cluster to use. */
  readonly name?: string | undefined;
  /** True if the user chose the group or the interfaces. Like `name` and `instances`, this rules out a move to a cluster of another name. */
  readonly isChosen?: boolean | undefined;
  readonly lastCluster?: LastCluster | undefined;
  /** Leaves a cluster that only this machine can reach as soon as the network has one, unless the user chose the cluster. */
  readonly prefersNetwork?: boolean | undefined;
}

/** Remembers the peer's own cluster for the next start. */
export interface LastCluster {
  readonly name: string | undefined;
  remember(name: string): void;
}

/** Remembers instances for the next start. */
export interface TrackerMemory {
  readonly trackers: readonly RememberedTracker[];
  add(tracker: PeerEndpoint, isNamed?: boolean): void;
}

export interface RememberedTracker extends PeerEndpoint {
  /** The user once named it with `--tracker`, so its cluster may have any group. */
  readonly isNamed?: true;
}

/** A socket, and where its requests go. */
export interface ClusterSocket {
  readonly socket: RequestSocket;
  /** Undefined if instances are asked by address. */
  readonly group: PeerEndpoint | undefined;
  /** Reaches the instances of all groups with the same port, where multicast does not work. */
  readonly broadcast: PeerEndpoint | undefined;
}

/** The sockets for requests to the cluster: one per interface for multicast, or one per address family for named instances. */
export class ClusterSockets {
  readonly #lookup: ClusterLookup;
  readonly #onDatagram: (socket: RequestSocket, datagram: Uint8Array, from: PeerEndpoint) => void;
  /** Keyed by the address of the interface, or by the wildcard address. */
  readonly #sockets = new Map<string, ClusterSocket>();
  readonly #instances = new Map<string, PeerEndpoint>();
  /** Instances that named the group by multicast DNS. */
  readonly #advertised = new Set<string>();
  #targets: readonly PeerEndpoint[] = [];
  #services: typeof import('../../../net/discovery/service-discovery.ts') | undefined;
  #mdns: Promise<MdnsSocket> | undefined;
  #news = Promise.withResolvers<true>();
  /** Whether the search has become wide. Until then, a machine with IPv4 ignores IPv6 instances, which know only IPv6 peers. */
  #isWide = false;
  #closed = false;

  constructor(
    lookup: ClusterLookup,
    onDatagram: (socket: RequestSocket, datagram: Uint8Array, from: PeerEndpoint) => void,
  ) {
    this.#lookup = lookup;
    this.#onDatagram = (socket, datagram, from) => {
      if (from.port === MDNS_PORT) this.#hearService(datagram, from.host);
      else onDatagram(socket, datagram, from);
    };
    this.learn(lookup.instances ?? []);
  }

  get all(): readonly ClusterSocket[] {
    return [...this.#sockets.values()];
  }

  get isByAddress(): boolean {
    return this.#lookup.instances !== undefined;
  }

  /** Resolves when multicast DNS has named another instance, and a socket to it is open. */
  get news(): Promise<true> {
    return this.#news.promise;
  }

  /** Returns the addresses of instances that the socket can reach, as of the last lookup. */
  targetsOf({ socket }: ClusterSocket): PeerEndpoint[] {
    return this.#targets.filter(({ host }) => familyOf(host) === socket.family);
  }

  /** True if this instance said by multicast DNS that it is in the group. */
  namesGroup(instance: PeerEndpoint): boolean {
    return this.#advertised.has(endpointKey(instance));
  }

  find(socket: RequestSocket): ClusterSocket | undefined {
    return this.all.find((via) => via.socket === socket);
  }

  learn(instances: readonly PeerEndpoint[]): void {
    for (const each of instances) {
      if (this.#instances.size < MAX_INSTANCES) this.#instances.set(endpointKey(each), each);
    }
  }

  /**
   * Opens sockets for new addresses and closes those whose address is gone.
   * @throws {TrackerError} BAD_INTERFACE or UNREACHABLE if no socket is left; STOPPED
   */
  async refresh(signal: AbortSignal): Promise<void> {
    const failures = await (this.isByAddress ? this.#lookUp(signal) : this.#listInterfaces());
    if (this.#sockets.size > 0 || this.#closed) return;
    const [cause] = failures;
    if (cause instanceof TrackerError) throw cause;
    const why = cause?.message ?? 'it has no IPv4 address';
    throw new TrackerError('BAD_INTERFACE', `the cluster cannot be asked from this machine: ${why}`, { cause });
  }

  close(): void {
    this.#closed = true;
    this.endSearch();
    for (const { socket } of this.#sockets.values()) socket.close();
    this.#sockets.clear();
  }

  /**
   * Looks for instances in other ways, after the group was silent: those that answered in earlier runs, unless the user chose the
   * interfaces, and those that multicast DNS finds. Opens sockets to them.
   * @throws {TrackerError} STOPPED
   */
  async widen(signal: AbortSignal): Promise<void> {
    const { interfaces, memory } = this.#lookup;
    if (this.isByAddress) return;
    if (memory && !interfaces) this.learn(memory.trackers);
    this.#isWide = true;
    const { encodeServiceQuery, MDNS_GROUP } = await this.askByMdns();
    // These get their replies by unicast, which also works where the port of multicast DNS cannot be shared.
    for (const { socket, group } of this.all) if (group) socket.send(encodeServiceQuery(TRACKER_SERVICE), MDNS_GROUP);
    await this.#lookUp(signal);
  }

  /**
   * Asks for instances by multicast DNS, and listens for them until `endSearch`. A firewall admits these replies, but not those to the
   * group, which come from another address than the one that was asked.
   */
  async askByMdns() {
    // Loaded here, because a search that the group answers does not need it.
    this.#services ??= await import('../../../net/discovery/service-discovery.ts');
    if (!this.#closed) this.#mdns ??= this.#listenToMdns();
    const mdns = await this.#mdns;
    mdns?.send(this.#services.encodeServiceQuery(TRACKER_SERVICE));
    return this.#services;
  }

  endSearch(): void {
    void this.#mdns?.then((mdns) => mdns.close());
    this.#mdns = undefined;
    this.#isWide = false;
  }

  async #listenToMdns(): Promise<MdnsSocket> {
    const { MdnsSocket } = await import('../../../net/discovery/mdns-socket.ts');
    const mdns = new MdnsSocket({ interfaces: this.#lookup.interfaces, domain: `${TRACKER_SERVICE}.local` });
    mdns.onResponse((datagram, from, on) => this.#hearService(datagram, from, on.reaches));
    return mdns;
  }

  /** @param mayName whether the sender may name this address instead of its own */
  #hearService(datagram: Uint8Array, from: string, mayName = (_address: string) => false): void {
    const isIpv6 = familyOf(from) === 6;
    if (isIpv6 && !this.#isWide && this.all.some((via) => via.group && !staysHere(via))) return;
    const group = groupText(this.#lookup.group);
    for (const { port, text, address } of this.#services?.parseServices(datagram, TRACKER_SERVICE) ?? []) {
      const host = isIpv6 ? address : from;
      if (!text.includes(group) || host === undefined || (isIpv6 && !mayName(host))) continue;
      const key = endpointKey({ host, port });
      if (this.#advertised.has(key) || this.#advertised.size >= MAX_INSTANCES) continue;
      this.#advertised.add(key);
      this.learn([{ host, port }]);
      void this.#lookUp(AbortSignal.timeout(LOOKUP_TIMEOUT_MS)).then(() => {
        this.#news.resolve(true);
        this.#news = Promise.withResolvers();
      });
    }
  }

  async #lookUp(signal: AbortSignal): Promise<readonly Error[]> {
    const failures: Error[] = [];
    const looked = [...this.#instances.values()].map(async ({ host, port }): Promise<PeerEndpoint[]> => {
      const addresses = await addressesOf(host, signal);
      return [...addresses.values()].map((address) => ({ host: address, port }));
    });
    const targets: PeerEndpoint[] = [];
    for (const each of await Promise.allSettled(looked)) {
      if (each.status === 'fulfilled') targets.push(...each.value);
      else failures.push(each.reason);
    }
    this.#targets = targets;
    for (const family of new Set(targets.map(({ host }) => familyOf(host)))) {
      failures.push(...(await this.#open(family === 4 ? '0.0.0.0' : '::', undefined)));
    }
    return failures;
  }

  async #listInterfaces(): Promise<readonly Error[]> {
    const { interfaces, group } = this.#lookup;
    const hosts = (interfaces ?? ipv4Addresses()).slice(0, MAX_INTERFACES);
    for (const [host, { socket, group: joined }] of this.#sockets) {
      if (joined === undefined || hosts.includes(host)) continue;
      socket.close();
      this.#sockets.delete(host);
    }
    const failures: Error[] = [];
    for (const host of hosts) {
      const failed = await this.#open(host, group);
      // An interface without IPv4 has no group. Multicast DNS finds the instances there, and they are asked by address.
      const isIpv6Only = failed.length > 0 && familyOf(host) === 6 && isOwnAddress(host);
      failures.push(...(isIpv6Only ? await this.#open('::', undefined) : failed));
    }
    return failures;
  }

  /** @returns the errors if it failed */
  async #open(host: string, group: PeerEndpoint | undefined): Promise<readonly Error[]> {
    if (this.#sockets.has(host)) return [];
    try {
      const socket = await openRequestSocket({
        host,
        ...(group && { group: group.host }),
        onDatagram: this.#onDatagram,
      });
      const everyone = broadcastOf(host);
      const broadcast = group && everyone !== undefined ? { host: everyone, port: group.port } : undefined;
      // Another call may have opened it meanwhile.
      if (this.#closed || this.#sockets.has(host)) socket.close();
      else this.#sockets.set(host, { socket, group, broadcast });
      return [];
    } catch (error) {
      return [error as Error];
    }
  }
}

export function staysHere({ socket }: ClusterSocket): boolean {
  return isLoopback(socket.host);
}

/** Returns this machine's IPv4 addresses, because multicast groups here are always IPv4. */
function ipv4Addresses(): readonly string[] {
  const all = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  return [...new Set(all.filter(({ family }) => family === 'IPv4').map(({ address }) => address))];
}
