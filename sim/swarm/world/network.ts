import type { PeerEndpoint } from '../../../src/bittorrent/magnet.ts';
import { Packet, readPacket, SYN } from '../../../src/net/utp/packet.ts';
import { type Firewall, MDNS_PORT } from './firewall.ts';
import { LATENCY_MS, type NetworkCard, type PacketKind, UDP_HEADER_BYTES } from './network-card.ts';
import { areIsolated, carryDatagram } from './route.ts';
import type { World } from './world.ts';

export const LOOPBACK = '127.0.0.1';
export const ANY_HOST = '0.0.0.0';
const BEP_14_PORT = 6771;
/** Machines whose addresses differ only in the last byte. */
const BLOCK_HOSTS = 250;

/** A bound UDP socket. */
export interface DatagramPort extends PeerEndpoint {
  /** @param via the address of the interface */
  hasJoined(group: string, via: string): boolean;
  receive(afterMs: number, bytes: Uint8Array, from: PeerEndpoint): void;
}

/** What the network needs of a machine. */
export interface Station {
  readonly host: string;
  readonly card: NetworkCard;
  readonly udp: ReadonlySet<DatagramPort>;
  readonly firewall: Firewall | undefined;
  readonly hasPower: boolean;
}

export function isMulticast(host: string): boolean {
  return Number.parseInt(host, 10) >> 4 === 0b1110;
}

/** Returns whether it is a multicast or a broadcast address. */
export function isGroup(host: string): boolean {
  return isMulticast(host) || host.endsWith('.255');
}

interface Datagram<Machine = Station> {
  readonly sender: Machine;
  readonly from: PeerEndpoint;
  readonly to: PeerEndpoint;
  readonly bytes: Uint8Array;
  readonly isToMany: boolean;
}

/** The datagram that `kindOf` has last taken for uTP. */
const packet = new Packet();

function kindOf({ from, to, bytes }: Datagram): PacketKind {
  if (to.port === MDNS_PORT || from.port === MDNS_PORT) return 'mDNS';
  if (to.port === BEP_14_PORT) return 'BEP 14';
  if (bytes.length <= 1) return 'knock';
  return readPacket(bytes, 0, bytes.length, packet) ? 'uTP' : 'other UDP';
}

/** One IPv4 network with multicast and broadcast. */
export class Network<Machine extends Station> {
  readonly world: World;
  /** By their addresses. */
  readonly machines = new Map<string, Machine>();
  /** The share of packets that are lost. A quarter as many datagrams arrive twice. */
  loss = 0;
  /** Datagrams take up to this much longer, and so overtake each other. */
  jitterMs = 0;
  /** Says between which machines no packet passes. */
  isCut: (from: Machine, to: Machine) => boolean = () => false;
  /** True if a request for a connection across a cut is refused. Otherwise it gets no answer. */
  refusesAtCuts = false;
  /** Sees all that a process sends, over UDP or TCP. */
  overhear: ((bytes: Uint8Array) => void) | undefined;
  #usedHosts = 0;

  constructor(world: World) {
    this.world = world;
  }

  /** Returns another address at each call. No real socket is ever opened. */
  unusedHost(): string {
    const number = this.#usedHosts++;
    return `10.0.${Math.floor(number / BLOCK_HOSTS)}.${(number % BLOCK_HOSTS) + 1}`;
  }

  /** Returns the machine that has an address, as seen from another one. */
  find(from: Machine, host: string): Machine | undefined {
    return host.startsWith('127.') ? from : this.machines.get(host);
  }

  /** Decides whether one packet arrives. */
  passes(from: Machine, to: Machine): boolean {
    if (from === to) return true;
    if (areIsolated(from.card, to.card)) return false;
    return from.hasPower && to.hasPower && !this.isCut(from, to) && !this.#happens(this.loss);
  }

  sendDatagram(sender: Machine, from: PeerEndpoint, to: PeerEndpoint, bytes: Uint8Array): void {
    this.overhear?.(bytes);
    const isToMany = isGroup(to.host);
    const datagram = { sender, from, to, bytes, isToMany };
    const isToSelf = this.find(sender, to.host) === sender;
    if (isToMany || isToSelf) this.#deliver(datagram, sender, LATENCY_MS);
    if (isToSelf || from.host === LOOPBACK) return;
    sender.firewall?.sent(this.world.now, from.port, to);
    this.world.timeline.after(sender.card.sendDatagram(bytes.length), () => this.#forward(datagram));
  }

  /** The switch sends multicast to all its ports. */
  #forward(datagram: Datagram<Machine>): void {
    const { sender, from, to, bytes, isToMany } = datagram;
    const kind = kindOf(datagram);
    const opensConnection = kind === 'uTP' && packet.type === SYN;
    const addressed = isToMany ? [...this.machines.values()] : [this.machines.get(to.host)];
    const receivers = addressed.filter((machine): machine is Machine => machine !== undefined && machine !== sender);
    carryDatagram(sender.card, receivers, { bytes: bytes.length + UDP_HEADER_BYTES, isToMany }, (machine) => {
      if (!this.passes(sender, machine)) return;
      const afterMs = machine.card.receiveDatagram(bytes.length, kind);
      if (afterMs === undefined || machine.firewall?.admits(this.world.now, to.port, from) === false) return;
      if (opensConnection) for (const { card } of [sender, machine]) card.traffic.connections++;
      this.#deliver(datagram, machine, afterMs);
    });
  }

  #deliver({ from, to, bytes, isToMany }: Datagram, machine: Machine, afterMs: number): void {
    const bound = [...machine.udp].filter(({ host, port }) => port === to.port && [ANY_HOST, to.host].includes(host));
    const via = from.host === LOOPBACK ? LOOPBACK : machine.host;
    // Of several sockets on one port, Linux gives a unicast datagram to the latest.
    for (const socket of isToMany ? bound : bound.slice(-1)) {
      if (isMulticast(to.host) && !socket.hasJoined(to.host, via)) continue;
      const deliver = () => socket.receive(afterMs + this.world.random.between(0, this.jitterMs), bytes, from);
      deliver();
      if (this.#happens(this.loss / 4)) deliver();
    }
  }

  #happens(probability: number): boolean {
    return probability > 0 && this.world.random.chance(probability);
  }
}
