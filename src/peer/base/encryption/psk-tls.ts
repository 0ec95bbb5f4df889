import { constants, hkdfSync } from 'node:crypto';
import type { SecureContext, TLSSocket } from 'node:tls';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { guardLink } from '../transport/link-guard.ts';
import {
  CONNECT_TIMEOUT_MS,
  type ConnectOptions,
  describeLink,
  type PeerLink,
  type PeerLinkEvents,
  type PeerTransport,
  PeerTransportError,
  type PeerTransportErrorCode,
} from '../transport/peer-transport.ts';
import { LinkStream, TlsLink } from './tls-link.ts';

/** How every TLS connection begins: a handshake record of the version that a ClientHello must name (RFC 8446 §5.1). */
export const TLS_START: Uint8Array = Uint8Array.of(0x16, 0x03, 0x01);

/** A pre-shared key of TLS. */
export interface TlsKey {
  /** Tells the other end which key is meant. It is not encrypted, and reveals nothing about the key. */
  readonly identity: string;
  readonly psk: Buffer;
}

/**
 * Derives the key for one purpose (HKDF-SHA256, RFC 5869).
 * @param salt makes several keys from one secret
 */
export function tlsKey(secret: Uint8Array, purpose: string, salt: Uint8Array = new Uint8Array(0)): TlsKey {
  const derive = (part: string, length: number) =>
    Buffer.from(hkdfSync('sha256', secret, salt, `swarmkeeper 1 ${purpose} ${part}`, length));
  return { identity: derive('identity', 16).toString('hex'), psk: derive('key', 32) };
}

/**
 * There are no certificates, so none are trusted, and no session can be resumed: a pre-shared key is the only way
 * through the handshake. Such a key allows only suites with SHA-256 (RFC 8446 §4.2.11).
 */
const SETTINGS = {
  ca: [] as string[],
  minVersion: 'TLSv1.3',
  maxVersion: 'TLSv1.3',
  ciphers: 'TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256',
  ecdhCurve: 'X25519',
  secureOptions: constants.SSL_OP_NO_TICKET,
} as const;

interface Listener {
  readonly psk: Buffer;
  readonly onLink: (link: TlsLink) => void;
}

/**
 * TLS 1.3 with pre-shared keys over any transport, on the port that a peer has anyway. Each key that the peer accepts
 * has a listener, and the links that prove it go only to that listener. Every connection also has an ephemeral key
 * exchange (psk_dhe_ke), so even a holder of the key cannot read the connections of others.
 */
export class PskTls {
  readonly #transport: PeerTransport;
  readonly #scope: Scope;
  /** By the identity of their keys. */
  readonly #listeners = new Map<string, Listener>();
  #context: SecureContext | undefined;

  constructor(transport: PeerTransport, scope: Scope) {
    this.#scope = scope;
    this.#transport = transport;
  }

  /** Accepts links that prove this key. @returns a function that ends this; existing links stay open */
  listen({ identity, psk }: TlsKey, onLink: (link: TlsLink) => void): () => void {
    const listener = { psk, onLink };
    this.#listeners.set(identity, listener);
    return () => {
      if (this.#listeners.get(identity) === listener) this.#listeners.delete(identity);
    };
  }

  /**
   * Opens a link on which both ends have proven the key.
   * @throws {PeerTransportError} as `PeerTransport.connect`, or BROKEN
   */
  async connect(endpoint: PeerEndpoint, key: TlsKey, options: ConnectOptions = {}): Promise<TlsLink> {
    const { timeoutMs = CONNECT_TIMEOUT_MS, signal } = options;
    const stream = new LinkStream(await this.#transport.connect(endpoint, options));
    stream.link.start(stream.events);
    this.#context ??= tls().createSecureContext(SETTINGS);
    const socket = tls().connect({
      socket: stream,
      secureContext: this.#context,
      pskCallback: () => key,
      rejectUnauthorized: true,
    });
    const { promise, resolve, reject } = Promise.withResolvers<TlsLink>();
    const name = formatEndpoint(endpoint);
    const giveUp = (code: PeerTransportErrorCode, message: string, cause?: unknown) => {
      socket.destroy();
      reject(new PeerTransportError(code, message, { cause }));
    };
    const abort = () => giveUp('ABORTED', `connecting to ${name} was cancelled`);
    const fail = (cause?: unknown) =>
      giveUp('BROKEN', stream.failure?.message ?? `${name} did not prove the key for an encrypted connection`, cause);
    socket.on('error', fail).once('close', fail);
    socket.once('secureConnect', () => {
      if (!hasProvenKey(socket)) return fail();
      socket.off('error', fail).off('close', fail);
      resolve(new TlsLink(stream, socket, this.#scope.logger));
    });
    const timer = this.#scope.after(timeoutMs, () => {
      this.#transport.avoid?.(endpoint, stream.link.transport);
      giveUp('TIMED_OUT', `${name} did not finish the encrypted handshake within ${timeoutMs} ms`);
    });
    const stop = signal ? AbortSignal.any([signal, this.#scope.signal]) : this.#scope.signal;
    stop.addEventListener('abort', abort);
    if (stop.aborted) abort();
    const link = await promise.finally(() => {
      timer.cancel();
      stop.removeEventListener('abort', abort);
    });
    // A bad record may arrive together with the end of the handshake. `exported` would then throw.
    if (socket.destroyed) {
      throw new PeerTransportError('BROKEN', `the connection to ${name} broke after its handshake`);
    }
    return link;
  }

  /**
   * Answers the handshake on an incoming link that began with TLS_START. The caller limits how long that may take.
   * @param onProven called before the link goes to its listener
   * @returns the receiver of the link's events, from its first byte on; undefined if no key is accepted
   */
  answer(link: PeerLink, onProven: () => void): PeerLinkEvents | undefined {
    if (this.#listeners.size === 0) return undefined;
    const stream = new LinkStream(link);
    let identity = '';
    // A server of its own, because the callbacks of a shared one would not tell which link they are about.
    const server = tls().createServer({
      ...SETTINGS,
      pskCallback: (_socket, named) => {
        identity = named;
        return this.#listeners.get(named)?.psk ?? null;
      },
    });
    server.on('tlsClientError', (error, socket) => {
      this.#scope.logger.debug(`${describeLink(link)} refused: TLS failed with ${codeOf(error) ?? error.message}`);
      socket.destroy();
    });
    server.on('secureConnection', (socket) => {
      const secured = new TlsLink(stream, socket, this.#scope.logger);
      const listener = this.#listeners.get(identity);
      if (!listener) return secured.close();
      onProven();
      guardLink(secured, this.#scope.logger, () => listener.onLink(secured));
    });
    server.emit('connection', stream);
    return stream.events;
  }
}

/** OpenSSL counts a handshake with a pre-shared key as a reused session. */
function hasProvenKey(socket: TLSSocket): boolean {
  const exchange = socket.getEphemeralKeyInfo();
  return socket.isSessionReused() && exchange !== null && 'type' in exchange && exchange.type === 'ECDH';
}

/** Most peers never need the module. */
function tls() {
  return process.getBuiltinModule('node:tls');
}
