import { lookup } from 'node:dns/promises';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { type AddressFamily, familyOf, isLoopback } from '../../../net/address.ts';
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
  readonly #sockets = new Set<UtpSocket>();
  readonly #opening = new Map<AddressFamily, Promise<UtpSocket>>();
  #onAdmitted: ((by: PeerEndpoint) => void) | undefined;

  constructor(environment = SYSTEM_UTP) {
    this.#environment = environment;
  }

  async connect(endpoint: PeerEndpoint, options: ConnectOptions = {}): Promise<PeerLink> {
    return await connectInTime(this.#environment.clock, endpoint, options, async (signal) => {
      const stream = await this.#request(endpoint, signal);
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
    for (const socket of this.#sockets) if (socket.accept && socket.family === familyOf(host)) socket.knock(host, port);
  }

  onAdmitted(listener: (by: PeerEndpoint) => void): void {
    this.#onAdmitted = listener;
  }

  async #request({ host, port }: PeerEndpoint, signal: AbortSignal): Promise<UtpStream> {
    signal.throwIfAborted();
    const address = familyOf(host) ? host : (await untilAborted(lookup(host), signal)).address;
    let socket = await this.#socketTowards(address);
    // Its last connection may have ended in between.
    while (socket.isClosed) socket = await this.#socketTowards(address);
    signal.throwIfAborted();
    return socket.connect(address, port);
  }

  /**
   * Returns the socket that listens, if packets from there reach the address. Otherwise opens one that others share.
   */
  async #socketTowards(address: string): Promise<UtpSocket> {
    const family = familyOf(address)!;
    for (const socket of this.#sockets) {
      if (socket.isClosed) this.#sockets.delete(socket);
      else if (
        socket.family === family &&
        (socket.host === ANY_HOST[family] || isLoopback(socket.host) === isLoopback(address))
      ) {
        return socket;
      }
    }
    let opening = this.#opening.get(family);
    if (!opening) {
      opening = UtpSocket.open(ANY_HOST[family], 0, this.#environment);
      this.#opening.set(family, opening);
      opening
        .then(
          (socket) => this.#sockets.add(socket),
          () => {},
        )
        .finally(() => this.#opening.delete(family));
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
