import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { groupText, TRACKER_SERVICE } from '../../../bittorrent/tracker-service.ts';
import { familyOf, isLoopback } from '../../../net/address.ts';
import { MDNS_GROUP } from '../../../net/discovery/dns-message.ts';
import { encodeServiceQuery } from '../../../net/discovery/service-discovery.ts';
import { ServiceResolver } from '../../../net/discovery/service-resolver.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { mayAdvertise } from '../../base/named-by-strangers.ts';
import type { SharedSearch } from '../local/shared-search.ts';
import type { Network, Sockets } from '../network/network.ts';
import { ANY_HOST, type OnDatagram, type RequestSocket } from '../network/request-socket.ts';
import { addressesOf } from '../trackers/tracker-address.ts';
import { TrackerError } from '../trackers/tracker-error.ts';
import { endpointKey } from '../trackers/udp-transactions.ts';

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
  /** Is told when one of those names begins to fail. Without it, the start fails if none of them can be looked up. */
  readonly warn?: ((message: string) => void) | undefined;
  /** Lets the start succeed on a machine that has no address at all, not even on loopback. */
  readonly mayBeOffline?: boolean | undefined;
  /** Instances that answered earlier. They are asked too if the group is silent. */
  readonly memory?: TrackerMemory | undefined;
  /** Replaces `GROUP_ALONE_MS`, for a search that ends sooner. */
  readonly groupAloneMs?: number | undefined;
  /** The name of the only cluster to use. */
  readonly name?: string | undefined;
  /** True if the user chose the group or the interfaces. A tracker must then show that it is in the group. */
  readonly isChosen?: boolean | undefined;
  readonly lastCluster?: LastCluster | undefined;
  /** Leaves an address on loopback as soon as the same cluster answers in the network, unless the user chose the place. */
  readonly prefersNetwork?: boolean | undefined;
  /** Lets the peers of a crowd take turns in looking for a first tracker. */
  readonly sharedSearch?: SharedSearch | undefined;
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

/** Where requests to the cluster go: to the group on each interface, and to the instances whose addresses are known. */
export class ClusterSockets {
  readonly #network: Network;
  readonly #scope: Scope;
  readonly #lookup: ClusterLookup;
  /** Undefined if the user named the instances. */
  readonly #toGroup: Sockets<RequestSocket> | undefined;
  /** One for each address family. */
  readonly #toInstances: Sockets<RequestSocket>;
  readonly #instances = new Map<string, PeerEndpoint>();
  /** Instances that named the group by multicast DNS. */
  readonly #advertised = new Set<string>();
  /** Names whose last lookup failed. */
  readonly #failing = new Set<string>();
  #targets: readonly PeerEndpoint[] = [];
  #mdns: ReturnType<Network['borrowMdns']> | undefined;
  /** What multicast DNS has said during this search. */
  #services: ServiceResolver | undefined;
  #newInstance = Promise.withResolvers<true>();
  /**
   * Whether the search has become wide. Until then, a machine with IPv4 ignores IPv6 instances, which know only IPv6
   * peers.
   */
  #isWide = false;

  constructor(network: Network, lookup: ClusterLookup, onReply: OnDatagram) {
    this.#network = network;
    this.#scope = network.scope.child();
    this.#lookup = lookup;
    const onDatagram: OnDatagram = (socket, datagram, from) => {
      if (from.port === MDNS_GROUP.port) this.#receiveService(datagram, from.host);
      else onReply(socket, datagram, from);
    };
    this.#toGroup = lookup.instances ? undefined : network.askGroup(lookup.group.host, onDatagram);
    this.#toInstances = network.unicast(onDatagram);
    this.learn(lookup.instances ?? []);
  }

  get all(): readonly RequestSocket[] {
    return [...(this.#toGroup?.values() ?? []), ...this.#toInstances.values()];
  }

  get group(): PeerEndpoint {
    return this.#lookup.group;
  }

  /** Undefined if this peer looks for another tracker than its neighbours do, or knows of one. */
  get sharedSearch(): SharedSearch | undefined {
    const isOwnSearch = this.isByAddress || this.#lookup.name !== undefined || this.#advertised.size > 0;
    return isOwnSearch ? undefined : this.#lookup.sharedSearch;
  }

  /** Returns the sockets, except those that send to the group on one of these cards. */
  except(spared: ReadonlySet<string>): RequestSocket[] {
    const links = this.#network.interfaces.chosen.filter(({ card }) => spared.has(card));
    return this.all.filter(({ toGroup, host }) => !toGroup || !links.some((link) => link.reaches(host)));
  }

  get isByAddress(): boolean {
    return this.#lookup.instances !== undefined;
  }

  /** Resolves when multicast DNS has named another instance, and a socket to it is open. */
  get newInstance(): Promise<true> {
    return this.#newInstance.promise;
  }

  /** Returns the addresses of instances that the socket can reach, as of the last lookup. */
  targetsOf(socket: RequestSocket): PeerEndpoint[] {
    return this.#targets.filter(({ host }) => familyOf(host) === socket.family);
  }

  /** True if this instance said by multicast DNS that it is in the group. */
  namesGroup(instance: PeerEndpoint): boolean {
    return this.#advertised.has(endpointKey(instance));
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
    const failures = await (this.isByAddress ? this.#lookUp(signal) : this.#followInterfaces());
    if (this.all.length > 0 || this.#scope.isClosed) return;
    const [cause] = failures;
    // Each search looks the names up again.
    if (this.isByAddress && this.#failing.size > 0 && this.#lookup.warn) return;
    if (cause === undefined && this.#lookup.mayBeOffline) return;
    if (cause instanceof TrackerError) throw cause;
    const why = cause?.message ?? 'it has no IPv4 address';
    throw new TrackerError('BAD_INTERFACE', `the cluster cannot be asked from this machine: ${why}`, { cause });
  }

  close(): void {
    void this.#scope.close();
    this.endSearch();
    this.#toGroup?.close();
    this.#toInstances.close();
  }

  /**
   * Looks for instances in other ways, after the group was silent: those that answered in earlier runs, unless the user
   * chose the interfaces, and those that multicast DNS finds. Opens sockets to them.
   * @param spared cards on which nothing is sent
   * @throws {TrackerError} STOPPED
   */
  async widen(spared: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
    const { interfaces, memory } = this.#lookup;
    if (this.isByAddress) return;
    if (memory && !interfaces) this.learn(memory.trackers);
    this.#isWide = true;
    this.askByMdns(spared);
    // These get their replies by unicast, which also works where the port of multicast DNS cannot be shared.
    for (const socket of this.except(spared)) {
      if (socket.toGroup) socket.send(encodeServiceQuery(TRACKER_SERVICE), MDNS_GROUP);
    }
    await this.#lookUp(signal);
  }

  /**
   * Asks for instances by multicast DNS, and listens for them until `endSearch`. A firewall admits these replies, but
   * not those to the group, which come from another address than the one that was asked.
   */
  askByMdns(spared: ReadonlySet<string>): void {
    if (this.#scope.isClosed) return;
    this.#mdns ??= this.#network.borrowMdns(({ datagram, from }) => this.#receiveService(datagram, from));
    const cards = new Set(this.#network.interfaces.chosen.map(({ card }) => card));
    for (const card of cards.difference(spared)) this.#mdns.send(encodeServiceQuery(TRACKER_SERVICE), card);
  }

  endSearch(): void {
    this.#mdns?.close();
    this.#mdns = undefined;
    this.#services = undefined;
    this.#isWide = false;
  }

  /**
   * The records say where an instance is (RFC 6763, section 5). Their sender may be a router that reflects them from
   * another network.
   */
  #receiveService(datagram: Uint8Array, from: string): void {
    const ignoresIpv6 = !this.#isWide && this.#toGroup?.values().some((each) => !staysHere(each));
    const group = groupText(this.#lookup.group);
    this.#services ??= new ServiceResolver(TRACKER_SERVICE, (query) => this.#mdns?.send(query), this.#scope.clock);
    for (const { port, text, address: host } of this.#services.receive(datagram, from)) {
      if (!text.includes(group) || (ignoresIpv6 && familyOf(host) === 6)) continue;
      if (!this.#network.isOnLink(host) && !mayAdvertise(host, from)) continue;
      const key = endpointKey({ host, port });
      if (this.#advertised.has(key) || this.#advertised.size >= MAX_INSTANCES) continue;
      this.#advertised.add(key);
      this.learn([{ host, port }]);
      this.#scope.spawn(async (signal) => {
        await this.#lookUp(signal);
        this.#newInstance.resolve(true);
        this.#newInstance = Promise.withResolvers();
      });
    }
  }

  async #lookUp(signal: AbortSignal): Promise<readonly Error[]> {
    const { lookUp } = this.#network.machine;
    const failures: Error[] = [];
    const lookups = [...this.#instances.values()].map(async ({ host, port }): Promise<PeerEndpoint[]> => {
      const addresses = await addressesOf(host, signal, lookUp, this.#scope.clock).catch((error: Error) => {
        if (!signal.aborted) this.#reportFailure(host, error);
        throw error;
      });
      this.#failing.delete(host);
      return addresses.map(({ address }) => ({ host: address, port }));
    });
    const targets: PeerEndpoint[] = [];
    for (const each of await Promise.allSettled(lookups)) {
      if (each.status === 'fulfilled') targets.push(...each.value);
      else failures.push(each.reason);
    }
    this.#targets = targets;
    for (const family of new Set(targets.map(({ host }) => familyOf(host) ?? 6))) {
      await this.#toInstances.add(ANY_HOST[family]).catch((error: Error) => failures.push(error));
    }
    return failures;
  }

  #reportFailure(host: string, { message }: Error): void {
    if (!this.#failing.has(host)) this.#lookup.warn?.(`${message}. Trying again`);
    this.#failing.add(host);
  }

  async #followInterfaces(): Promise<readonly Error[]> {
    const failures = [...((await this.#toGroup?.refresh()) ?? [])];
    // An interface without IPv4 has no group. Multicast DNS finds the instances there, and they are asked by address.
    const hasIpv6Only = failures.some(([host]) => familyOf(host) === 6 && this.#network.isOwnAddress(host));
    if (hasIpv6Only) await this.#toInstances.add(ANY_HOST[6]).catch((error) => failures.push([ANY_HOST[6], error]));
    return failures.map(([, error]) => error);
  }
}

export function staysHere(socket: RequestSocket): boolean {
  return isLoopback(socket.host);
}
