import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { SilentConnections } from '../../net/tcp/silent-connections.ts';
import type { Certificate } from '../../net/tls/certificate.ts';
import { countHandshake, type HandshakeCounts } from '../../net/tls/handshake-counts.ts';

const HANDSHAKE_MS = 10_000;
/** Maximum number of unfinished handshakes. A further one closes the oldest connection of the source that has the most. */
const MAX_HANDSHAKES = { total: 1_024, perSource: 256 };

export interface HandshakeOptions {
  readonly counts?: HandshakeCounts | undefined;
  /** Time limit for a handshake. */
  readonly handshakeMs?: number;
}

/** Encrypts connections that another listener has accepted, so that one port can serve both HTTP and HTTPS. */
export class TlsHandshakes {
  /** Never listens. */
  readonly #server: Server;
  readonly #counts: HandshakeCounts | undefined;
  readonly #silent = new SilentConnections<Socket>(MAX_HANDSHAKES, (socket) => socket.destroy());
  /** The unfinished handshakes by the endpoints of their connections, which the encrypted socket shares. */
  readonly #unfinished = new Map<string, { readonly socket: Socket; readonly onSecure: (socket: TLSSocket) => void }>();

  constructor(certificate: Certificate, { counts, handshakeMs = HANDSHAKE_MS }: HandshakeOptions = {}) {
    this.#counts = counts;
    this.#server = createServer(
      { ...certificate, ALPNProtocols: ['http/1.1'], handshakeTimeout: handshakeMs },
      (secure) => this.#finished(secure),
    );
    // Node leaves the connection open, for example after a timeout.
    this.#server.on('tlsClientError', (_error, socket) => socket.destroy());
  }

  /** Uses another certificate for new connections. Open ones continue. */
  use(certificate: Certificate): void {
    this.#server.setSecureContext(certificate);
  }

  /** Starts a handshake. If it fails, the connection is closed. @param onSecure receives the encrypted connection */
  start(socket: Socket, onSecure: (secure: TLSSocket) => void): void {
    const endpoints = endpointsOf(socket);
    this.#unfinished.set(endpoints, { socket, onSecure });
    this.#silent.enter(socket, socket.remoteAddress ?? '');
    socket.once('close', () => {
      this.#silent.leave(socket);
      if (this.#unfinished.get(endpoints)?.socket !== socket) return;
      this.#unfinished.delete(endpoints);
      countHandshake(this.#counts, 'failed');
    });
    // A client that closes its side now can never finish. The encrypted socket inherits this setting.
    socket.allowHalfOpen = false;
    this.#server.emit('connection', socket);
  }

  #finished(secure: TLSSocket): void {
    const endpoints = endpointsOf(secure);
    const started = this.#unfinished.get(endpoints);
    if (started === undefined) {
      secure.destroy();
      return;
    }
    this.#unfinished.delete(endpoints);
    this.#silent.leave(started.socket);
    countHandshake(this.#counts, 'completed');
    secure.allowHalfOpen = true;
    started.onSecure(secure);
  }
}

function endpointsOf({ remoteAddress, remotePort, localAddress, localPort }: Socket): string {
  return [remoteAddress, remotePort, localAddress, localPort].join();
}
