import { hash } from 'node:crypto';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { DEFAULT_GROUP, groupText } from '../../../bittorrent/tracker-service.ts';
import { isLoopback } from '../../../net/address.ts';
import { ownAddressCheck } from '../../../net/address-kind.ts';
import { reachableAddresses, watchAddresses } from '../../../net/address-watch.ts';
import {
  type InterfaceChoice,
  type LocalInterface,
  localInterfaces,
  MAX_INTERFACES,
} from '../../../net/discovery/local-interfaces.ts';
import { MdnsSocket, type ResponseListener } from '../../../net/discovery/mdns-socket.ts';
import type { MdnsTrouble } from '../../../net/discovery/mdns-trouble.ts';
import type { MulticastSocket } from '../../../net/discovery/multicast-socket.ts';
import { chosenSources, LOOPBACK } from '../../../net/source-addresses.ts';
import { type Closable, SocketSet } from '../../../net/udp/socket-set.ts';
import { Emitter } from '../../../runtime/emitter.ts';
import { Scope } from '../../../runtime/scope.ts';
import { networkFrom } from './bound-network.ts';
import type { MachineNetwork } from './machine-network.ts';
import { SYSTEM_NETWORK } from './machine-network.ts';
import { ANY_HOST, type OnDatagram, type RequestSocket } from './request-socket.ts';

const DOMAIN = '_swarmkeeper-peer._udp.local';
/**
 * New addresses are noticed sooner. After this time, so are those that are gone, and sockets that failed are tried
 * again.
 */
const REFRESH_MS = 10_000;
/** A sender calls thousands of machines in one turn. */
const MAX_UNSENT_OF_MAILBOX = 5_000;

/** What the machine has now. */
export interface Interfaces {
  /** Those that the user chose (`--interface`, or else `--host`), or else all. */
  readonly chosen: readonly LocalInterface[];
  /** Those on which the peer accepts connections (`--host`). */
  readonly listening: readonly LocalInterface[];
  /** Where other machines can reach this one. */
  readonly addresses: readonly string[];
  /** The MAC address for each of its own IP addresses. */
  readonly macs: ReadonlyMap<string, string>;
}

/** This machine cannot use multicast DNS as it should. */
export interface MdnsBlocked extends MdnsTrouble {
  readonly type: 'mdns-blocked';
}

export interface NetworkSettings extends InterfaceChoice {
  /** The trackers that the user has named. Such a peer does not depend on multicast DNS, so it does not warn. */
  readonly instances?: readonly PeerEndpoint[] | undefined;
  /** Is called when `Network.blocked` has a new cause. */
  readonly onBlocked?: ((blocked: MdnsBlocked) => void) | undefined;
  /**
   * The cluster's multicast group. Peers with different groups do not see each other, as they do not find each other's
   * clusters.
   */
  readonly group: PeerEndpoint;
  /** Default: the real one. */
  readonly machine?: MachineNetwork | undefined;
  /** See `Network.chosenName`. */
  readonly chosenName?: string | undefined;
  /** By default, the network has a root scope of its own. */
  readonly scope?: Scope | undefined;
}

/** Sockets by the addresses that they are bound to. `Network` closes them, unless their user has done so before. */
export class Sockets<Socket extends Closable> extends SocketSet<Socket> {
  readonly #all: Set<Sockets<Closable>>;
  readonly #hosts: (() => readonly string[]) | undefined;

  /** @param hosts returns the addresses that need a socket now; undefined if the user adds them */
  constructor(
    all: Set<Sockets<Closable>>,
    open: (host: string) => Socket | Promise<Socket>,
    hosts?: () => readonly string[],
  ) {
    super(open);
    this.#all = all.add(this);
    this.#hosts = hosts;
  }

  /** Follows the interfaces now; `Network` also does so by itself. @returns why an address has no socket */
  async refresh(): Promise<ReadonlyMap<string, Error>> {
    const hosts = this.#hosts?.();
    const failures = new Map<string, Error>();
    if (!hosts || !this.#all.has(this)) return failures;
    this.keep(new Set(hosts));
    await Promise.all(hosts.map((host) => this.add(host).catch((error: Error) => failures.set(host, error))));
    return failures;
  }

  override close(): void {
    super.close();
    this.#all.delete(this);
  }
}

/**
 * Knows this machine's interfaces, and owns the sockets with which a peer finds the cluster, its neighbours and
 * machines.
 */
export class Network {
  readonly settings: NetworkSettings;
  readonly machine: MachineNetwork;
  /** Closes with the network. Every way of finding works in a scope below it. */
  readonly scope: Scope;
  /** Returns whether any interface of the machine has the address. */
  readonly isOwnAddress: (host: string) => boolean;
  /** The name that the user has given this machine, in place of its host name. */
  chosenName: string | undefined;
  readonly #sources: readonly string[] | undefined;
  /** The addresses on which to search. `--host` alone also finds a cluster on loopback. */
  readonly #chosen: readonly string[] | undefined;
  readonly #sockets = new Set<Sockets<Closable>>();
  readonly #moves = new Emitter<readonly string[]>();
  #seen: Interfaces;
  #mdns: MdnsSocket | undefined;
  #blocked: MdnsBlocked | undefined;

  constructor(settings: NetworkSettings) {
    this.settings = settings;
    this.chosenName = settings.chosenName;
    this.scope = settings.scope?.child() ?? Scope.root();
    const sources = settings.scope ? settings.scope.environment.sources : chosenSources(settings);
    this.machine = settings.machine ?? (sources ? networkFrom(sources, this.scope) : SYSTEM_NETWORK);
    this.#chosen = settings.interfaces ?? (sources && [...new Set([...sources, LOOPBACK[4]])]);
    this.#sources = sources ?? settings.interfaces;
    this.isOwnAddress = ownAddressCheck(this.machine.interfaces, this.scope.clock);
    this.#seen = this.#readInterfaces();
    const addresses = () => reachableAddresses(this.machine.interfaces());
    watchAddresses(this.scope, addresses, (added) => this.#moved(added));
    this.scope.every(REFRESH_MS, () => this.#tick()).unref();
    this.scope.defer(() => this.#closeSockets());
  }

  /** The name that other machines see. */
  get name(): string {
    return this.chosenName ?? this.machine.hostname();
  }

  /** True if the user chose only loopback interfaces. Such a peer is there for others on the same machine. */
  get isForThisMachine(): boolean {
    return this.settings.interfaces?.every(isLoopback) ?? false;
  }

  get interfaces(): Interfaces {
    return this.#seen;
  }

  /** The socket on which peers ask and answer each other. It opens at its first use. */
  get mdns(): MdnsSocket {
    const group = groupText(this.settings.group);
    const domain = group === groupText(DEFAULT_GROUP) ? DOMAIN : `${hash('sha1', group).slice(0, 12)}.${DOMAIN}`;
    const onTrouble = this.settings.instances ? undefined : this.#troubled;
    this.#mdns ??= new MdnsSocket({ ...this.settings, domain, onTrouble, network: this.machine, scope: this.scope });
    return this.#mdns;
  }

  /** What is in the way of `mdns`, if anything. */
  get blocked(): MdnsBlocked | undefined {
    return this.#blocked;
  }

  /** Returns whether a machine with this address is on the link of a chosen interface. */
  isOnLink(host: string): boolean {
    return this.#seen.chosen.some((link) => link.reaches(host));
  }

  /** @param listener is called when the machine has new addresses, and without any when it has only woken up */
  onMoved(listener: (added: readonly string[]) => void): void {
    this.#moves.on(listener);
  }

  /** Lends multicast DNS on all chosen interfaces until `close`. That is `mdns`, if it is open and uses all of them. */
  borrowMdns(onResponse: ResponseListener): Pick<MdnsSocket, 'send' | 'close'> {
    const { host = ANY_HOST[6] } = this.settings;
    const interfaces = this.#chosen;
    const shared = host === ANY_HOST[6] ? this.#mdns : undefined;
    const mdns = shared ?? new MdnsSocket({ interfaces, domain: DOMAIN, network: this.machine, scope: this.scope });
    const stopListening = mdns.onResponse(onResponse);
    return shared ? { send: (datagram, card) => shared.send(datagram, card), close: stopListening } : mdns;
  }

  /** Sockets for unicast, which `add` opens on a wildcard address or on one of this machine. */
  unicast(onDatagram: OnDatagram): Sockets<RequestSocket> {
    return this.#newSockets((host) => this.machine.openRequestSocket({ host, onDatagram }));
  }

  /** Sockets that send to an IPv4 group and get the replies, one for each interface. Call `refresh` first. */
  askGroup(group: string, onDatagram: OnDatagram): Sockets<RequestSocket> {
    const open = (host: string) => this.machine.openRequestSocket({ host, group, onDatagram });
    return this.#newSockets(open, () => this.#groupHosts().slice(0, MAX_INTERFACES));
  }

  /**
   * Members of a group, one for each interface. Call `refresh` first.
   * @param onDatagram also gets the address of the socket's interface
   * @param hosts returns the addresses of the interfaces. Default: as for `askGroup`
   */
  joinGroup(
    { host: group, port }: PeerEndpoint,
    onDatagram: (datagram: Uint8Array, from: PeerEndpoint, on: string) => void,
    hosts = () => this.#groupHosts(),
  ): Sockets<MulticastSocket> {
    const open = (on: string) =>
      this.machine.openMulticastSocket({
        scope: this.scope,
        group,
        port,
        host: on,
        onDatagram: (bytes, host, port) => onDatagram(bytes, { host, port }, on),
      });
    return this.#newSockets(open, hosts);
  }

  /**
   * Opens one UDP port for IPv4 and IPv6. Firewalls admit datagrams from wherever it has sent one.
   * @param wanted the preferred port. A free one is used if it is taken, or if the peer is only for this machine
   * @throws {SocketError}
   */
  openMailbox(wanted: number, onDatagram: OnDatagram): Promise<RequestSocket> {
    const bind = (host: string, port: number) =>
      this.machine.openRequestSocket({ host, port, isDualStack: true, maxUnsent: MAX_UNSENT_OF_MAILBOX, onDatagram });
    const everywhere = (port: number) =>
      bind(ANY_HOST[6], port).catch((error: NodeJS.ErrnoException) => {
        if (error.code === 'EADDRINUSE') throw error;
        return bind(ANY_HOST[4], port);
      });
    const open = (host: string) =>
      this.isForThisMachine ? bind(host, 0) : everywhere(wanted).catch(() => everywhere(0));
    return this.#newSockets(open).add(this.settings.interfaces?.[0] ?? '127.0.0.1');
  }

  /** Can be called twice. */
  close(): void {
    void this.scope.close();
    this.#closeSockets();
  }

  #closeSockets(): void {
    this.#mdns?.close();
    for (const sockets of this.#sockets) sockets.close();
  }

  #newSockets<Socket extends Closable>(
    open: (host: string) => Promise<Socket>,
    hosts?: () => readonly string[],
  ): Sockets<Socket> {
    const sockets = new Sockets(this.#sockets, open, hosts);
    if (this.scope.isClosed) sockets.close();
    return sockets;
  }

  readonly #troubled = (trouble: MdnsTrouble | undefined): void => {
    if (trouble?.cause === this.#blocked?.cause) return;
    const wasDeaf = this.#blocked?.cause === 'firewall';
    this.#blocked = trouble && { type: 'mdns-blocked', ...trouble };
    if (this.#blocked) this.settings.onBlocked?.(this.#blocked);
    // As after a sleep, neighbours have come and gone unnoticed.
    else if (wasDeaf) this.#moves.emit([]);
  };

  /** Our groups are always IPv4. */
  #groupHosts(): readonly string[] {
    const all = Object.values(this.machine.interfaces()).flatMap((each) => each ?? []);
    return this.#chosen ?? [...new Set(all.flatMap(({ family, address }) => (family === 'IPv4' ? address : [])))];
  }

  #readInterfaces(): Interfaces {
    const all = this.machine.interfaces();
    return {
      chosen: localInterfaces({ interfaces: this.#chosen }, all),
      listening: localInterfaces(this.settings, all),
      addresses: this.#sources ?? reachableAddresses(all),
      macs: new Map(Object.values(all).flatMap((each = []) => each.map(({ address, mac }) => [address, mac]))),
    };
  }

  #tick(): void {
    this.#refresh();
    this.#mdns?.retry();
  }

  #refresh(): void {
    this.#seen = this.#readInterfaces();
    for (const sockets of this.#sockets) void sockets.refresh();
  }

  #moved(added: readonly string[]): void {
    this.scope.logger.debug(added.length > 0 ? `new addresses: ${added.join(', ')}` : 'the machine has woken up');
    this.#refresh();
    this.#mdns?.moved();
    this.#moves.emit(added);
  }
}
