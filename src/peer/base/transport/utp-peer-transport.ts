import { lookup } from 'node:dns/promises';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { familyOf, isLoopback } from '../../../net/address.ts';
import {
  type Connection,
  connectFrom,
  localAddressFor,
  NoSourceError,
  type SourceAddresses,
} from '../../../net/source-addresses.ts';
import type { SocketError } from '../../../net/udp/udp-socket.ts';
import { SYSTEM_UTP, type UtpEnvironment, UtpSocket } from '../../../net/utp/utp-socket.ts';
import type { UtpStream } from '../../../net/utp/utp-stream.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';
import { connectInTime } from './connect-in-time.ts';
import {
  type ConnectOptions,
  type PeerLink,
  type PeerListener,
  type PeerTransport,
  PeerTransportError,
} from './peer-transport.ts';
import { UtpPeerLink } from './utp-peer-link.ts';

const ANY_HOST = { 4: '0.0.0.0', 6: '::' } as const;
/** Free ports to try until one is free for both IPv4 and IPv6. */
const PORT_TRIES = 10;

/**
 * Connects peers over uTP. All connections of one address family share one port: the one that the peer listens on, if
 * there is one.
 */
export class UtpPeerTransport implements PeerTransport {
  readonly #environment: UtpEnvironment;
  readonly #sources: SourceAddresses;
  readonly #sockets = new Set<UtpSocket>();
  /** By their addresses. */
  readonly #opening = new Map<string, Promise<UtpSocket>>();
  #onAdmitted: ((by: PeerEndpoint) => void) | undefined;

  constructor(environment = SYSTEM_UTP, sources?: SourceAddresses) {
    this.#environment = environment;
    this.#sources = sources;
  }

  async connect(endpoint: PeerEndpoint, options: ConnectOptions = {}): Promise<PeerLink> {
    return await connectInTime(this.#environment.clock, endpoint, options, async (signal) => {
      const request = (to: Connection) => this.#request(to, endpoint.port, signal);
      const stream = await connectFrom(this.#sources, endpoint.host, request, { signal });
      try {
        const outcome = await untilAborted(stream.ready, signal);
        if (outcome === 'open') return new UtpPeerLink(endpoint, stream);
        throw new Error(outcome ?? 'closed');
      } catch (error) {
        stream.close();
        throw error;
      }
    });
  }

  /** Listens on both IPv4 and IPv6 if `host` is `::`, as TCP does. */
  async listen(host: string, port: number, onLink: (link: PeerLink) => void): Promise<PeerListener> {
    const accept = (stream: UtpStream) => onLink(new UtpPeerLink({ host: stream.host, port: stream.port }, stream));
    const sockets = await this.#bind(host, port);
    for (const socket of sockets) {
      socket.accept = accept;
      socket.knocked = (host, port) => this.#onAdmitted?.({ host, port });
      this.#sockets.add(socket);
    }
    return {
      host,
      port: sockets[0].port,
      close: async () => {
        for (const socket of sockets) if (socket.accept === accept) socket.accept = undefined;
      },
    };
  }

  admit({ host, port }: PeerEndpoint): void {
    for (const socket of this.#sockets) if (socket.accept && this.#maySend(socket, host)) socket.knock(host, port);
  }

  onAdmitted(listener: (by: PeerEndpoint) => void): void {
    this.#onAdmitted = listener;
  }

  #maySend(socket: UtpSocket, address: string): boolean {
    if (socket.family !== familyOf(address)) return false;
    try {
      return !this.#sources || socket.host === localAddressFor(this.#sources, address);
    } catch (error) {
      if (error instanceof NoSourceError) return false;
      throw error;
    }
  }

  async #request({ host, localAddress }: Connection, port: number, signal: AbortSignal): Promise<UtpStream> {
    signal.throwIfAborted();
    const address = familyOf(host) ? host : (await untilAborted(lookup(host), signal)).address;
    let socket = await this.#socketTowards(address, localAddress);
    // Its last connection may have ended in between.
    while (socket.isClosed) socket = await this.#socketTowards(address, localAddress);
    signal.throwIfAborted();
    return socket.connect(address, port);
  }

  /**
   * Returns the socket that listens, if packets from there reach the address. Otherwise opens one that others share.
   */
  async #socketTowards(address: string, localAddress: string | undefined): Promise<UtpSocket> {
    const family = familyOf(address)!;
    const host = localAddress ?? ANY_HOST[family];
    const reaches = (socket: UtpSocket) => socket.family === family && isLoopback(socket.host) === isLoopback(address);
    for (const socket of this.#sockets) {
      if (socket.isClosed) this.#sockets.delete(socket);
      else if (socket.host === host || (localAddress === undefined && reaches(socket))) return socket;
    }
    let opening = this.#opening.get(host);
    if (!opening) {
      opening = UtpSocket.open(host, 0, this.#environment);
      this.#opening.set(host, opening);
      opening
        .then(
          (socket) => this.#sockets.add(socket),
          () => {},
        )
        .finally(() => this.#opening.delete(host));
    }
    return opening;
  }

  async #bind(host: string, wanted: number): Promise<readonly UtpSocket[]> {
    for (let tries = 1; ; tries++) {
      const first = await this.#bindOne(host, wanted);
      if (host !== ANY_HOST[6]) return [first];
      try {
        return [first, await this.#bindOne(ANY_HOST[4], first.port)];
      } catch (error) {
        first.close();
        const isTaken = (error as PeerTransportError).code === 'ADDRESS_IN_USE';
        if (!isTaken || wanted !== 0 || tries === PORT_TRIES) throw error;
      }
    }
  }

  async #bindOne(host: string, port: number): Promise<UtpSocket> {
    // After a listener closed, its connections may still use the port.
    for (const socket of this.#sockets) {
      if (port !== 0 && !socket.isClosed && !socket.accept && socket.host === host && socket.port === port)
        return socket;
    }
    try {
      return await UtpSocket.open(host, port, this.#environment);
    } catch (cause) {
      const { code } = cause as SocketError;
      throw new PeerTransportError(
        code === 'EADDRINUSE' ? 'ADDRESS_IN_USE' : 'CANNOT_LISTEN',
        `cannot listen on ${formatEndpoint({ host, port })} for uTP: ${code}; choose another address or port`,
        { cause },
      );
    }
  }
}
