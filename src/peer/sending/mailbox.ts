import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { familyOf, unmapped } from '../../net/address.ts';
import { isForThisMachine, type LanSettings } from './offer-datagrams.ts';

/** The UDP port at which a machine can be called by its address alone. */
export const MACHINE_PORT = 7070;
/** Datagrams that may wait for the kernel. Further ones are dropped, and repeated a second later. */
const MAX_UNSENT = 5_000;

/** One UDP port for IPv4 and IPv6. Firewalls admit datagrams from wherever it has sent one. */
export interface Mailbox {
  readonly port: number;
  send(datagram: Uint8Array, to: PeerEndpoint): void;
  /** Can be called twice. */
  close(): void;
}

/**
 * @param port the preferred one. A free one is used if it is taken, or if the peer is only for this machine
 * @throws the system's error if no UDP socket can be opened
 */
export async function openMailbox(
  lan: LanSettings,
  port: number,
  onDatagram: (datagram: Uint8Array, from: PeerEndpoint) => void,
): Promise<Mailbox> {
  const socket = await (isForThisMachine(lan)
    ? bind(lan.interfaces?.[0] ?? '127.0.0.1', 0)
    : bindEverywhere(port).catch(() => bindEverywhere(0)));
  const isV6 = socket.address().family === 'IPv6';
  let [unsent, isClosed] = [0, false];
  // After binding, an error only means that a datagram could not be sent.
  socket.on('error', () => {});
  socket.on('message', (datagram, from) => {
    // An answer to port 0 would be an error, which Node throws.
    if (from.port !== 0) onDatagram(datagram, { host: unmapped(from.address), port: from.port });
  });
  return {
    port: socket.address().port,
    send(datagram, to) {
      const family = familyOf(to.host);
      if (isClosed || unsent >= MAX_UNSENT || to.port === 0 || family === undefined || (family === 6 && !isV6)) return;
      unsent++;
      socket.send(datagram, to.port, isV6 && family === 4 ? `::ffff:${to.host}` : to.host, () => unsent--);
    },
    close() {
      if (!isClosed) socket.close();
      isClosed = true;
    },
  };
}

function bindEverywhere(port: number): Promise<Socket> {
  return bind('::', port).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'EADDRINUSE') throw error;
    return bind('0.0.0.0', port);
  });
}

async function bind(address: string, port: number): Promise<Socket> {
  const socket = createSocket(familyOf(address) === 6 ? 'udp6' : 'udp4');
  try {
    socket.bind({ address, port, exclusive: true });
    await once(socket, 'listening');
    return socket;
  } catch (error) {
    socket.close();
    throw error;
  }
}
