import { connect as connectPlain, createServer as createPlainServer, isIP, type Server, type Socket } from 'node:net';
import {
  type ConnectionOptions,
  connect as connectTls,
  createSecureContext,
  createServer as createTlsServer,
  type SecureContext,
  type TLSSocket,
} from 'node:tls';
import { isLoopback, isWildcard } from '../../../net/address.ts';
import { deriveKeys, type MemberKeys } from '../member-key.ts';
import { type TransportCounters, TransportError } from '../member-transport.ts';
import { MAX_UNPROVEN } from './bounds.ts';

/**
 * Connections between members: TLS under the cluster's key, or plain TCP on loopback if there is no key.
 *
 * They use TLS 1.3 with an external pre-shared key (RFC 8446 §2.2) and no certificates. Neither a client nor a server can finish
 * the handshake without the key. TLS 1.3 adds an ephemeral Diffie-Hellman exchange (psk_dhe_ke; OpenSSL offers and accepts psk_ke
 * only when told to), so a key that is stolen later does not decrypt recorded traffic. Older versions, other suites and session
 * tickets are off, so there is nothing to fall back to.
 */
export class MemberStreams {
  readonly #key: Buffer | null;
  /** The name under which this instance offers its key. */
  readonly #identity: string;
  /** The accepted keys, by their names. */
  readonly #accepted: ReadonlyMap<string, Buffer>;
  /** Created once, because a dial that checks whether a process is alive must not wait for it. */
  readonly #context: SecureContext | undefined;
  readonly #counters: TransportCounters;
  readonly #handshakeMs: number;
  /** Accepted connections that have not called `proven` yet, oldest first. */
  readonly #unproven = new Map<string, Socket>();
  #server: Server | undefined;
  #host = '';

  constructor(keys: MemberKeys, clusterName: string, counters: TransportCounters, handshakeMs: number) {
    this.#handshakeMs = handshakeMs;
    const secrets = deriveKeys(keys, clusterName, 'connections');
    const names = deriveKeys(keys, clusterName, 'key name').map((name) => `${IDENTITY} ${name.toString('hex')}`);
    this.#key = secrets.at(0) ?? null;
    this.#identity = secrets.length > 1 ? names[0] : IDENTITY;
    this.#accepted = new Map(names.map((name, i) => [name, secrets[i]]));
    if (this.#key !== null) this.#context = createSecureContext(TLS);
    this.#counters = counters;
  }

  /**
   * Listens for connections.
   * @param onStream receives each accepted connection whose other end holds the key (if there is one). The connection counts as
   *   unproven until the callee calls `proven`.
   * @returns the port
   */
  async listen(host: string, port: number, onStream: (socket: Socket, proven: () => void) => void): Promise<number> {
    const accept = (socket: Socket) => onStream(socket, () => this.#unproven.delete(endOf(socket)));
    const server = this.#key === null ? createPlainServer(NO_HALF_OPEN) : this.#tlsServer(accept);
    server.on('connection', (socket) => {
      this.#admit(socket);
      if (this.#key === null && !socket.destroyed) accept(socket);
    });
    // An error here most likely means that no file descriptors are left. Existing connections continue, and peers dial again.
    const failed = new Promise<never>((_, reject) => server.once('error', reject));
    try {
      await Promise.race([
        failed,
        new Promise<void>((resolve) => server.listen({ host, port, exclusive: true }, () => resolve())),
      ]);
    } catch (cause) {
      const code = (cause as NodeJS.ErrnoException).code ?? 'UNKNOWN';
      throw new TransportError(code, `cannot listen for other instances on ${host} port ${port}: ${code}`, { cause });
    }
    this.#host = host;
    failed.catch(() => {});
    server.on('error', () => {});
    this.#server = server;
    return (server.address() as { port: number }).port;
  }

  /**
   * Dials a member. `onReady` is called when both ends have proven the key. A connection that fails emits 'error' and 'close'
   * like any socket.
   */
  dial(host: string, port: number, onReady: (socket: Socket) => void): Socket {
    this.#counters.connectionsDialed++;
    const from = this.#localAddress(host);
    const key = this.#key;
    if (key === null) {
      const socket = connectPlain({ host, port, ...from, ...NO_HALF_OPEN, noDelay: true });
      socket.once('connect', () => onReady(socket));
      return socket;
    }
    const options: ConnectionOptions & { noDelay: boolean } = {
      host,
      port,
      ...from,
      secureContext: this.#context,
      noDelay: true,
      pskCallback: () => ({ psk: key, identity: this.#identity }),
      // There is no certificate to check: both ends prove that they hold the key.
      checkServerIdentity: () => undefined,
    };
    const socket = connectTls(options);
    socket.once('secureConnect', () => {
      if (isForwardSecret(socket)) onReady(socket);
      else socket.destroy(new TransportError('NO_FORWARD_SECRECY', 'TLS without an ephemeral key exchange'));
    });
    return socket;
  }

  /** Stops listening and drops all unproven connections. */
  close(): void {
    this.#server?.close();
    this.#server = undefined;
    for (const socket of this.#unproven.values()) socket.destroy();
    this.#unproven.clear();
  }

  /** Members recognize each other by the address that they dial from, if it is the one that they listen on. */
  #localAddress(to: string): { localAddress?: string } {
    const host = this.#host;
    const fits = isIP(host) === isIP(to) && isLoopback(host) === isLoopback(to) && !isWildcard(host);
    return fits ? { localAddress: host } : {};
  }

  #tlsServer(accept: (socket: Socket) => void): Server {
    const server = createTlsServer({
      ...TLS,
      ...NO_HALF_OPEN,
      handshakeTimeout: this.#handshakeMs,
      pskCallback: (_socket, identity) => (identity === IDENTITY ? this.#key : (this.#accepted.get(identity) ?? null)),
    });
    server.on('secureConnection', accept);
    server.on('tlsClientError', ({ code }: NodeJS.ErrnoException, socket) => {
      // A member hangs up when its dial crosses ours.
      if (code !== 'ECONNRESET' && code !== 'EPIPE') this.#counters.handshakesFailed++;
      socket.destroy();
    });
    return server;
  }

  #admit(socket: Socket): void {
    this.#counters.connectionsAccepted++;
    // Ignore errors until a reader is attached. The 'close' event that follows is enough.
    socket.on('error', () => {});
    const end = endOf(socket);
    this.#unproven.set(end, socket);
    socket.once('close', () => {
      if (this.#unproven.get(end) === socket) this.#unproven.delete(end);
    });
    if (this.#unproven.size <= MAX_UNPROVEN) return;
    const [oldest, crowdedOut] = this.#unproven.entries().next().value as [string, Socket];
    this.#unproven.delete(oldest);
    this.#counters.handshakesCrowdedOut++;
    crowdedOut.destroy();
  }
}

const NO_HALF_OPEN = { allowHalfOpen: false } as const;
/** Stands for the key with which the acceptor sends. An instance with one key offers only this name. */
const IDENTITY = 'swarmkeeper member';
/**
 * There are no certificates, so none are trusted. A pre-shared key that names no hash allows only suites with SHA-256 (RFC 8446
 * §4.2.11).
 */
const TLS = {
  ca: [] as string[],
  minVersion: 'TLSv1.3',
  maxVersion: 'TLSv1.3',
  ciphers: 'TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256',
  ecdhCurve: 'X25519',
} as const;

function isForwardSecret(socket: TLSSocket): boolean {
  const exchange = socket.getEphemeralKeyInfo();
  return socket.getProtocol() === 'TLSv1.3' && exchange !== null && 'type' in exchange && exchange.type === 'ECDH';
}

function endOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
