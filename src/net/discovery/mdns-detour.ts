import { createSocket } from 'node:dgram';
import { readFileSync } from 'node:fs';
import dns from 'dns-packet';
import type { Scope } from '../../runtime/scope.ts';
import { MDNS_GROUP, MDNS_IP_TTL } from './dns-message.ts';

// Multicast DNS for a deaf machine: one whose firewall admits only replies, as the default zone of firewalld does. It
// can send to the group. But it hears only those to whom it has sent, and it does not know who is there. So:
//
// 1. The deaf machine sends a beacon to the group every second, from a port of its own.
// 2. Each neighbour that hears it sends copies of its own multicast DNS to that port.
// 3. The firewall refuses the first copies, but they leave the neighbour's address in the ARP table.
// 4. The deaf machine sends an empty query to each address in that table. From then on, its firewall takes the copies
//    for replies.
//
// Two deaf machines never find each other.

const BEACON_MS = 1_000;
/** A machine gets copies until three of its beacons in a row are missing. */
export const COPIED_MS = 3.5 * BEACON_MS;
/** Sockets of deaf machines that get copies, on one link. Anybody there can forge beacons. */
export const MAX_DEAF = 100;
/** Each running command has one. */
export const MAX_DEAF_AT_HOST = 10;
/** A new deaf machine gets what it has just missed, several times, because its firewall may not be open yet. */
const MISSED = { ms: 2_000, datagrams: 8, sentAtMs: [0, 150, 500] };
const READ_TABLE_MS = 100;
/** Linux admits replies for 30 seconds. */
const REOPEN_MS = 20_000;
const MAX_NEIGHBOURS = 1_000;

/** Later releases may use another name. */
export const BEACON = dns.encode({
  type: 'query',
  questions: [{ type: 'TXT', name: 'deaf-1._swarmkeeper-peer._udp.local' }],
});
const EMPTY_QUERY = dns.encode({ type: 'query' });

interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** The side of a machine that hears: step 2. */
export class DeafNeighbours {
  readonly #scope: Scope;
  readonly #send: (datagram: Uint8Array, to: Endpoint) => void;
  readonly #deaf = new Map<string, Endpoint & { readonly heardAtMs: number }>();
  #recent: { readonly datagram: Uint8Array; readonly sentAtMs: number }[] = [];

  /** @param send sends from port 5353 */
  constructor(send: (datagram: Uint8Array, to: Endpoint) => void, scope: Scope) {
    this.#scope = scope;
    this.#send = send;
  }

  /** Call this for each beacon from the link. */
  heard(from: Endpoint): void {
    this.#forgetSilent();
    const key = `${from.host} ${from.port}`;
    const isNew = !this.#deaf.has(key);
    const atHost = () => [...this.#deaf.values()].filter(({ host }) => host === from.host).length;
    if (isNew && (this.#deaf.size >= MAX_DEAF || atHost() >= MAX_DEAF_AT_HOST)) return;
    this.#deaf.set(key, { ...from, heardAtMs: this.#scope.clock.now() });
    if (!isNew) return;
    const sinceMs = this.#scope.clock.now() - MISSED.ms;
    const repeat = () => {
      for (const { datagram, sentAtMs } of this.#recent) if (sentAtMs >= sinceMs) this.#send(datagram, from);
    };
    // For step 3, even if it has missed nothing.
    this.#send(EMPTY_QUERY, from);
    for (const ms of MISSED.sentAtMs) this.#scope.after(ms, repeat).unref();
  }

  /** Call this for each datagram that goes to the group. */
  copy(datagram: Uint8Array): void {
    this.#recent = [...this.#recent, { datagram, sentAtMs: this.#scope.clock.now() }].slice(-MISSED.datagrams);
    this.#forgetSilent();
    for (const each of this.#deaf.values()) this.#send(datagram, each);
  }

  #forgetSilent(): void {
    for (const [key, { heardAtMs }] of this.#deaf)
      if (this.#scope.clock.now() - heardAtMs > COPIED_MS) this.#deaf.delete(key);
  }
}

export interface DetourOptions {
  /** The IPv4 address of the interface. */
  readonly host: string;
  /** Returns whether an address is on its link. */
  reaches(host: string): boolean;
  onDatagram(datagram: Uint8Array, host: string, port: number): void;
}

/** The side of a deaf machine: steps 1 and 4. Only for Linux. It lasts until the scope closes. */
export function openDetour({ host, reaches, onDatagram }: DetourOptions, scope: Scope): void {
  const socket = createSocket('udp4');
  scope.defer(() => socket.close());
  let openedAtMs = new Map<string, number>();
  const beacon = () => socket.send(BEACON, MDNS_GROUP.port, MDNS_GROUP.host);
  const admitNeighbours = () => {
    const known = openedAtMs;
    const nowMs = scope.clock.now();
    openedAtMs = new Map();
    for (const neighbour of arpTable().filter(reaches).slice(0, MAX_NEIGHBOURS)) {
      const lastMs = known.get(neighbour);
      const isDue = lastMs === undefined || nowMs - lastMs >= REOPEN_MS;
      openedAtMs.set(neighbour, isDue ? nowMs : lastMs);
      if (isDue) socket.send(EMPTY_QUERY, MDNS_GROUP.port, neighbour);
    }
  };
  // The user has been told of the firewall. A detour that fails too needs no second warning.
  const log = (error: unknown) => scope.logger.debug(`the detour of multicast DNS on ${host} fails: ${error}`);
  socket.on('error', log);
  socket.on(
    'message',
    (datagram, { address, port }) => port === MDNS_GROUP.port && onDatagram(datagram, address, port),
  );
  socket.unref().bind({ address: host, port: 0, exclusive: true }, () => {
    try {
      socket.setMulticastInterface(host);
      socket.setMulticastTTL(MDNS_IP_TTL);
    } catch (error) {
      return log(error);
    }
    admitNeighbours();
    beacon();
    scope.every(READ_TABLE_MS, admitNeighbours).unref();
    scope.every(BEACON_MS, beacon).unref();
  });
}

/** Returns the addresses that this machine has recently exchanged packets with, refused ones included. */
function arpTable(): string[] {
  const UNRESOLVED = '0x0';
  try {
    const [, ...rows] = readFileSync('/proc/self/net/arp', 'latin1').trim().split('\n');
    return rows.map((row) => row.split(/ +/)).flatMap(([address, , flags]) => (flags === UNRESOLVED ? [] : address));
  } catch {
    // A sandbox hides it.
    return [];
  }
}
