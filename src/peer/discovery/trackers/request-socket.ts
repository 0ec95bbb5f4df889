import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { AddressFamily } from '../../../net/address.ts';
import { multicastInterface } from '../../../net/discovery/multicast-interface.ts';
import { SocketError } from '../../../net/udp/udp-socket.ts';

/** Datagrams that may wait for the kernel. Further ones are dropped, since datagrams may get lost anyway. */
export const MAX_UNSENT_REQUESTS = 1_000;
/** Multicast requests must not pass routers. */
const MULTICAST_TTL = 1;

/** A UDP socket for requests on its own port, so that it alone gets the replies, even to multicast requests. */
export interface RequestSocket {
  readonly family: AddressFamily;
  readonly host: string;
  readonly port: number;
  /** @param failed called if the system cannot send there, for example without a route */
  send(datagram: Uint8Array, to: PeerEndpoint, failed?: (code: string) => void): void;
  /** Can be called twice. */
  close(): void;
}

export interface RequestSocketOptions {
  /** An address of this machine, or the wildcard address. */
  readonly host: string;
  /** Datagrams to this group leave through the interface of `host`. The socket can also send to the broadcast address there. */
  readonly group?: string;
  readonly onDatagram: (socket: RequestSocket, datagram: Uint8Array, from: PeerEndpoint) => void;
}

/** @throws {SocketError} */
export async function openRequestSocket(options: RequestSocketOptions): Promise<RequestSocket> {
  const { group } = options;
  const host = group === undefined ? options.host : multicastInterface(options.host, group);
  const family = host.includes(':') ? 6 : 4;
  const socket = createSocket({ type: `udp${family}`, ...(family === 6 && { ipv6Only: true }) });
  const selectInterface = () => {
    if (group !== undefined) socket.setMulticastInterface(host);
  };
  try {
    socket.bind({ address: host, port: 0, exclusive: true });
    await once(socket, 'listening');
    selectInterface();
    if (group !== undefined) {
      socket.setMulticastTTL(MULTICAST_TTL);
      socket.setMulticastLoopback(true);
      socket.setBroadcast(true);
    }
  } catch (cause) {
    socket.close();
    const code = (cause as NodeJS.ErrnoException).code ?? 'UNKNOWN';
    throw new SocketError(code, `cannot send UDP requests from ${host}: ${code}`, { cause });
  }
  return new DgramRequestSocket(socket, family, host, options.onDatagram, selectInterface);
}

class DgramRequestSocket implements RequestSocket {
  readonly family: AddressFamily;
  readonly host: string;
  readonly port: number;
  readonly #socket: Socket;
  readonly #selectInterface: () => void;
  #unsent = 0;
  #closed = false;

  constructor(
    socket: Socket,
    family: AddressFamily,
    host: string,
    onDatagram: RequestSocketOptions['onDatagram'],
    selectInterface: () => void,
  ) {
    this.#socket = socket;
    this.#selectInterface = selectInterface;
    this.family = family;
    this.host = host;
    this.port = socket.address().port;
    // After binding, an error concerns a single datagram, and `send` reports it.
    socket.on('error', () => {});
    socket.on('message', (datagram, { address, port }) => {
      // An answer to port 0 would be an error, which Node throws.
      if (port !== 0) onDatagram(this, datagram, { host: address, port });
    });
  }

  send(datagram: Uint8Array, to: PeerEndpoint, failed?: (code: string) => void): void {
    if (this.#closed || this.#unsent >= MAX_UNSENT_REQUESTS) return;
    this.#unsent++;
    this.#socket.send(datagram, to.port, to.host, (error) => {
      this.#unsent--;
      if (!error) return;
      this.#failed();
      failed?.((error as NodeJS.ErrnoException).code ?? error.message);
    });
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#socket.close();
  }

  /** The interface may have been replaced. Then the socket must select it again, even if it has the same name and address. */
  #failed(): void {
    if (this.#closed) return;
    try {
      this.#selectInterface();
    } catch {
      // It is not back yet.
    }
  }
}
