import type { PeerEndpoint } from '../../../src/bittorrent/magnet.ts';
import { LATENCY_MS } from './links.ts';
import type { Machine } from './machine.ts';
import type { World } from './world.ts';

export const LOOPBACK = '127.0.0.1';
export const ANY_HOST = '0.0.0.0';

/** A bound UDP socket. */
export interface DatagramPort extends PeerEndpoint {
  /** @param via the address of the interface */
  hasJoined(group: string, via: string): boolean;
  receive(afterMs: number, bytes: Uint8Array, from: PeerEndpoint): void;
}

export function isMulticast(host: string): boolean {
  return Number.parseInt(host, 10) >> 4 === 0b1110;
}

/** One IPv4 network with multicast and broadcast. */
export class Network {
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

  constructor(world: World) {
    this.world = world;
  }

  /** Returns the machine that has an address, as seen from another one. */
  find(from: Machine, host: string): Machine | undefined {
    return host.startsWith('127.') ? from : this.machines.get(host);
  }

  /** Decides whether one packet arrives. */
  passes(from: Machine, to: Machine): boolean {
    return from === to || !(this.isCut(from, to) || this.world.random.chance(this.loss));
  }

  sendDatagram(sender: Machine, from: PeerEndpoint, to: PeerEndpoint, bytes: Uint8Array): void {
    const { random } = this.world;
    const isToGroup = isMulticast(to.host);
    const isToMany = isToGroup || to.host.endsWith('.255');
    const isLocal = from.host === LOOPBACK;
    for (const machine of isToMany ? this.machines.values() : [this.find(sender, to.host)]) {
      if (!machine || (isLocal && machine !== sender) || !this.passes(sender, machine)) continue;
      const bound = [...machine.udp].filter(({ host, port }) => port === to.port && [ANY_HOST, to.host].includes(host));
      // Of several sockets on one port, Linux gives a unicast datagram to the latest.
      for (const socket of isToMany ? bound : bound.slice(-1)) {
        if (isToGroup && !socket.hasJoined(to.host, isLocal ? LOOPBACK : machine.host)) continue;
        const deliver = () => socket.receive(LATENCY_MS + random.between(0, this.jitterMs), bytes, from);
        deliver();
        if (random.chance(this.loss / 4)) deliver();
      }
    }
  }
}
