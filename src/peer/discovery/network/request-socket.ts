import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { type AddressFamily, familyOf, unmapped } from '../../../net/address.ts';
import { broadcastOf } from '../../../net/discovery/broadcast-address.ts';
import { multicastInterface } from '../../../net/discovery/multicast-interface.ts';
import { SocketError } from '../../../net/udp/udp-socket.ts';

/** The addresses that stand for all interfaces. */
export const ANY_HOST = { 4: '0.0.0.0', 6: '::' } as const;
/** Datagrams that may wait for the kernel. Further ones are dropped, since datagrams may get lost anyway. */
const MAX_UNSENT = 1_000;
/** Multicast requests must not pass routers. */
const MULTICAST_TTL = 1;

/** A UDP socket for requests on its own port, so that it alone gets the replies, even to multicast requests. */
export interface RequestSocket {
  readonly family: AddressFamily;
  readonly host: string;
  readonly port: number;
  /** Defined if it sends to a group. `broadcast` reaches the same network where multicast does not work. */
  readonly toGroup?: { readonly broadcast: string | undefined } | undefined;
  /** @param failed called if the system cannot send there, for example without a route */
  send(datagram: Uint8Array, to: PeerEndpoint, failed?: (code: string) => void): void;
  /** Can be called twice. */
  close(): void;
}

export type OnDatagram = (socket: RequestSocket, datagram: Uint8Array, from: PeerEndpoint) => void;

export interface RequestSocketOptions {
  /** An address of this machine, or the wildcard address. */
  readonly host: string;
  /** Default: a free one. */
  readonly port?: number;
  /** Lets an IPv6 socket carry IPv4 too. */
  readonly isDualStack?: boolean;
  /**
   * Datagrams to this group leave through the interface of `host`. The socket can also send to the broadcast address
   * there.
   */
  readonly group?: string;
  readonly maxUnsent?: number;
  readonly onDatagram: OnDatagram;
}

/** @throws {SocketError} */
export async function openRequestSocket(options: RequestSocketOptions): Promise<RequestSocket> {
  const { group, port = 0, isDualStack = false, maxUnsent = MAX_UNSENT, onDatagram } = options;
  const host = group === undefined ? options.host : multicastInterface(options.host, group);
  const family = host.includes(':') ? 6 : 4;
  const socket = createSocket({ type: `udp${family}`, ipv6Only: family === 6 && !isDualStack });
  try {
    socket.bind({ address: host, port, exclusive: true });
    await once(socket, 'listening');
    if (group !== undefined) {
      socket.setMulticastInterface(host);
      socket.setMulticastTTL(MULTICAST_TTL);
      socket.setMulticastLoopback(true);
      socket.setBroadcast(true);
    }
  } catch (cause) {
    socket.close();
    const code = (cause as NodeJS.ErrnoException).code ?? 'UNKNOWN';
    throw new SocketError(code, `cannot send UDP requests from ${host}: ${code}`, { cause });
  }
  let unsent = 0;
  let isClosed = false;
  const opened: RequestSocket = {
    family,
    host,
    port: socket.address().port,
    toGroup: group === undefined ? undefined : { broadcast: broadcastOf(options.host) },
    send(datagram, to, failed) {
      // Node would throw for port 0, and look up a name.
      if (isClosed || unsent >= maxUnsent || to.port === 0 || familyOf(to.host) === undefined) return;
      unsent++;
      const isMapped = isDualStack && family === 6 && familyOf(to.host) === 4;
      socket.send(datagram, to.port, isMapped ? `::ffff:${to.host}` : to.host, (error) => {
        unsent--;
        if (!error) return;
        try {
          // The interface may have been replaced. Then the socket must select it again, even if it has the same name
          // and address.
          if (group !== undefined && !isClosed) socket.setMulticastInterface(host);
        } catch {
          // It is not back yet.
        }
        failed?.((error as NodeJS.ErrnoException).code ?? error.message);
      });
    },
    close() {
      if (!isClosed) socket.close();
      isClosed = true;
    },
  };
  // After binding, an error concerns a single datagram, and `send` reports it.
  socket.on('error', () => {});
  socket.on('message', (datagram, from) => {
    // Nothing can be sent to port 0.
    if (from.port !== 0) onDatagram(opened, datagram, { host: unmapped(from.address), port: from.port });
  });
  return opened;
}
