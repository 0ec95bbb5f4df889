import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv6 } from 'node:net';
import type { Scope } from '../../runtime/scope.ts';
import { SocketError } from '../udp/udp-socket.ts';
import { bindsToGroups, listeningAddress, senderFilter } from './group-binding.ts';
import { keepJoined } from './keep-joined.ts';
import { groupOn, multicastInterface, multicastScope } from './multicast-interface.ts';

/**
 * A socket that joins a multicast group, for a few datagrams per second. Any number of sockets on one machine can share a
 * group and port. Each of them receives every datagram, including those it sent.
 */
export interface MulticastSocket {
  readonly group: string;
  readonly port: number;
  /** Number of datagrams that could not be sent. */
  readonly unsent: number;
  /**
   * Sends to the whole group, or only to one address. Do not change the bytes afterwards. Never waits: drops and counts
   * what cannot be sent now.
   */
  send(datagram: Uint8Array, to?: { readonly host: string; readonly port: number }): void;
  /** Leaves the group; can be called twice. */
  close(): void;
}

export interface MulticastSocketOptions {
  /**
   * An IPv4 or IPv6 group. On an interface that has only IPv6, an IPv4 group stands for its counterpart: see `groupOn`.
   */
  readonly group: string;
  readonly port: number;
  /**
   * An address of the interface to use for the group. For an IPv6 group, it must be an IPv6 address. A function is
   * asked again every few seconds, and the socket moves to the address that it returns.
   */
  readonly host: string | (() => string);
  /** @param host the address of the sender according to the datagram; it can be forged. The port is never 0 */
  readonly onDatagram: (datagram: Uint8Array, host: string, port: number) => void;
  /** Is told of each datagram to the group, with the error if the system has refused it. */
  readonly onSentToGroup?: (error: Error | null) => void;
  /** The IP TTL of all datagrams. By default, no router forwards those to the group. */
  readonly ttl?: number;
  /** Default: MAX_UNSENT_DATAGRAMS. */
  readonly maxUnsent?: number;
  /** Owns the timer that keeps the socket in its group. */
  readonly scope?: Scope;
}

/**
 * Datagrams that may wait for the kernel. Beyond that the newest is dropped, because waiting ones cannot be taken back.
 */
export const MAX_UNSENT_DATAGRAMS = 16;

/** Keeps datagrams on the local link: no router forwards them. */
const TTL = 1;

/**
 * @throws {SocketError} if the group cannot be joined on that interface, or another socket uses the port without
 * sharing it
 */
export async function openMulticastSocket(options: MulticastSocketOptions): Promise<MulticastSocket> {
  const { host } = options;
  const hostNow = typeof host === 'string' ? () => host : host;
  return new DgramMulticastSocket(await joinGroup(options, hostNow()), options, hostNow);
}

/** A socket that has joined its group on the interface of `host`. */
interface Member {
  readonly socket: Socket;
  readonly host: string;
  /** The group that it has joined there. */
  readonly group: string;
  join(): void;
}

async function joinGroup({ group: wanted, port, ttl }: MulticastSocketOptions, host: string): Promise<Member> {
  const group = groupOn(host, wanted);
  const isV6 = isIPv6(group);
  const address = isV6 ? multicastScope(host, group) : multicastInterface(host, group);
  const socket = createSocket({ type: isV6 ? 'udp6' : 'udp4', reuseAddr: true, ...(isV6 && { ipv6Only: true }) });
  const join = () => {
    socket.addMembership(group, address);
    socket.setMulticastInterface(address);
  };
  try {
    // Linux binds to a link-local group only together with its interface.
    const zone = group.startsWith('ff02:') && bindsToGroups() ? address.slice('::'.length) : '';
    socket.bind({ port, address: listeningAddress(group) + zone, exclusive: true });
    await once(socket, 'listening');
    join();
    socket.setMulticastTTL(ttl ?? TTL);
    if (ttl !== undefined) socket.setTTL(ttl);
    socket.setMulticastLoopback(true);
  } catch (cause) {
    socket.close();
    const code = (cause as NodeJS.ErrnoException).code ?? 'UNKNOWN';
    throw new SocketError(code, `cannot join ${group} port ${port} on ${host}: ${code}`, { cause });
  }
  // After binding, an error only means that a datagram could not be sent; the callback of `send` counts it.
  socket.on('error', () => {});
  return { socket, host, group, join };
}

class DgramMulticastSocket implements MulticastSocket {
  readonly group: string;
  readonly port: number;
  unsent = 0;
  #member: Member;
  readonly #options: MulticastSocketOptions;
  readonly #stopJoining: () => void;
  #underWay = 0;
  #closed = false;

  constructor(member: Member, options: MulticastSocketOptions, hostNow: () => string) {
    this.#member = member;
    this.#options = options;
    this.group = options.group;
    this.port = member.socket.address().port;
    this.#receive();
    const replace = () => this.#replace(hostNow());
    const rejoin = () => (hostNow() === this.#member.host ? this.#member.join() : replace());
    this.#stopJoining = keepJoined(rejoin, replace, options.scope);
  }

  send(datagram: Uint8Array, to = { host: this.#member.group, port: this.port }): void {
    if (this.#closed || this.#underWay >= (this.#options.maxUnsent ?? MAX_UNSENT_DATAGRAMS)) {
      this.unsent++;
      return;
    }
    this.#underWay++;
    this.#member.socket.send(datagram, to.port, to.host, (error) => {
      this.#underWay--;
      if (error) this.unsent++;
      if (to.host === this.#member.group) this.#options.onSentToGroup?.(error);
    });
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#stopJoining();
    this.#member.socket.close();
  }

  #receive(): void {
    const accepts = senderFilter(this.#member.host);
    this.#member.socket.on('message', (datagram, { address, port }) => {
      // An answer to port 0 would be an error, which Node throws.
      if (port !== 0 && accepts(address)) this.#options.onDatagram(datagram, address, port);
    });
  }

  /** Continues with a new socket. @throws {SocketError} and keeps the old one */
  async #replace(host: string): Promise<void> {
    const next = await joinGroup({ ...this.#options, port: this.port }, host);
    (this.#closed ? next : this.#member).socket.close();
    if (this.#closed) return;
    this.#member = next;
    this.#receive();
  }
}
