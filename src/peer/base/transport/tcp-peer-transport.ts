import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { unmapped } from '../../../net/address.ts';
import { loadNative } from '../../../net/platform.ts';
import { type Connection, connectFrom } from '../../../net/source-addresses.ts';
import { loadKernelRoundTrips } from '../../../net/tcp/tcp-distance.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { type Environment, Scope } from '../../../runtime/scope.ts';
import { connectInTime } from './connect-in-time.ts';
import { guardLink } from './link-guard.ts';
import {
  type ConnectOptions,
  type PeerLink,
  type PeerListener,
  type PeerTransport,
  PeerTransportError,
  WANTED_UNSENT_BYTES,
} from './peer-transport.ts';
import { TcpPeerLink } from './tcp-peer-link.ts';

/** Connections that the kernel queues until we accept them. */
const BACKLOG = 128;

/** Connects peers over TCP. */
export class TcpPeerTransport implements PeerTransport {
  readonly #environment: Environment;

  constructor(environment: Environment = Scope.root()) {
    this.#environment = environment;
  }

  async connect(endpoint: PeerEndpoint, options: ConnectOptions = {}): Promise<PeerLink> {
    const { clock, sources } = this.#environment;
    return await connectInTime(clock, endpoint, options, async (signal) => {
      try {
        return await connectFrom(sources, endpoint.host, (to) => this.#open(endpoint, to, signal), { signal });
      } catch (error) {
        if (codeOf(error) === 'ECONNREFUSED') options.onRefused?.();
        throw error;
      }
    });
  }

  async #open(endpoint: PeerEndpoint, to: Connection, signal: AbortSignal): Promise<PeerLink> {
    signal.throwIfAborted();
    const link = new TcpPeerLink(endpoint, undefined, this.#environment);
    try {
      link.socket.connect({ ...to, port: endpoint.port });
      await once(link.socket, 'connect', { signal });
    } catch (error) {
      link.socket.destroy();
      throw error;
    }
    link.socket.setNoDelay(true);
    return link;
  }

  async listen(host: string, port: number, onLink: (link: PeerLink) => void): Promise<PeerListener> {
    await loadKernelRoundTrips();
    const native = await loadNative(() => import('../../../net/linux/accept-waiting.ts'));
    const server = createServer({ pauseOnConnect: true, noDelay: true, highWaterMark: WANTED_UNSENT_BYTES });
    const accept = (socket: Socket) => {
      const { remoteAddress, remotePort } = socket;
      // The peer may have disconnected before we accepted the connection.
      if (remoteAddress === undefined || remotePort === undefined) return void socket.destroy();
      const link = new TcpPeerLink({ host: unmapped(remoteAddress), port: remotePort }, socket, this.#environment);
      guardLink(link, this.#environment.logger, () => onLink(link));
    };
    server.on('connection', (first) => {
      accept(first);
      for (const socket of native?.acceptWaiting(server) ?? []) accept(socket.setNoDelay(true));
    });
    try {
      server.listen({ host, port, backlog: BACKLOG });
      await once(server, 'listening');
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException;
      throw new PeerTransportError(
        code === 'EADDRINUSE' ? 'ADDRESS_IN_USE' : 'CANNOT_LISTEN',
        `cannot listen on ${formatEndpoint({ host, port })}: ${code}; choose another address or port`,
        { cause },
      );
    }
    // Accepting a connection failed, or no file descriptor was free. Keep listening: the next one may succeed.
    server.on('error', () => {});
    const address = server.address() as AddressInfo;
    return {
      host: address.address,
      port: address.port,
      close: async () => {
        // This frees the port immediately. The event `close` would also wait for the links.
        if (server.listening) server.close();
      },
    };
  }
}
