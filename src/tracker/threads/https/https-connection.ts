import type { TargetParser } from '../../../bittorrent/tracker-target.ts';
import { parseForwardingHeaders } from '../../../net/proxies/forwarding-headers.ts';
import type { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import { HEAD_BYTES } from '../../../net/tcp/tcp-acceptor.ts';
import { countHandshake, type HandshakeCounts, type HandshakeOutcome } from '../../../net/tls/handshake-counts.ts';
import { TlsConnection } from '../../../net/tls/tls-connection.ts';
import type { TlsSession } from '../../../net/tls/tls-session.ts';
import type { StallWatch } from '../../../runtime/threads/stall-watch.ts';
import type { SecureConnection } from '../../base/connections.ts';
import { replyHead } from '../../front-ends/http/http-reply-head.ts';
import { mayBeUnfinished, parseRequestHead, type TrackerRequestHead } from '../../front-ends/http/http-request-head.ts';
import type { Arrival } from '../../front-ends/http/https-entrances.ts';
import type { Request } from './https-messages.ts';
import type { WaitingConnections } from './waiting-connections.ts';

/** What the connections of one thread share. */
export interface ConnectionContext {
  readonly proxies: TrustedProxies;
  readonly parseTarget: TargetParser;
  /** Replaced when the thread goes to sleep, which it does only without connections. */
  stalls: StallWatch;
  readonly handshakes: HandshakeCounts;
  /** By their IDs. Each removes itself when it closes or is handed over, and must not be used afterwards. */
  readonly connections: Map<number, HttpsConnection>;
  /** See `HttpsLimits`. */
  readonly opening: WaitingConnections;
  readonly idle: WaitingConnections;
  ask(request: Request): void;
  handOver(connection: SecureConnection): void;
}

/**
 * A connection from its handshake on. Its announces and scrapes go to the serve thread, one after the other. With the first request of
 * another kind, the connection moves to the general server.
 */
export class HttpsConnection {
  readonly #id: number;
  readonly #host: string;
  readonly #isProxied: boolean;
  readonly #context: ConnectionContext;
  readonly #connection: TlsConnection;
  /** What has arrived and is not yet part of a request. */
  #received: Buffer = NOTHING;
  /** When that was read, in milliseconds of `performance.now`. */
  #readAt = 0;
  /** The request that has no reply yet. */
  #asked: { readonly closes: boolean } | undefined;
  #hasTicket = false;
  #isInHandshake = true;

  constructor(id: number, [fd, , host, isProxied]: Arrival, session: TlsSession, context: ConnectionContext) {
    this.#id = id;
    this.#host = host;
    this.#isProxied = isProxied;
    this.#context = context;
    this.#connection = new TlsConnection(fd, session, () => this.#onReadable());
    context.connections.set(id, this);
    context.opening.enter(this, host);
  }

  /** Begins the handshake. */
  start([, head]: Arrival): void {
    this.#keep(this.#connection.take(Buffer.from(head, 'latin1')));
    this.#serve();
  }

  /** Returns false if the client has closed its side. */
  isWaiting(): boolean {
    // More bytes may precede the end.
    for (let reads = 0; reads < 2 && this.#received.length < HEAD_BYTES; reads++)
      this.#keep(this.#connection.receive());
    return this.#connection.state === 'open';
  }

  reply(status: 200 | 503, body: string): void {
    const { closes } = this.#asked!;
    const bytes = Buffer.from(replyHead(status, body.length, closes, HEADERS) + body, 'latin1');
    if (closes) {
      this.#connection.end(bytes);
      this.close();
      return;
    }
    this.#asked = undefined;
    this.#offerResumption();
    this.#connection.send(bytes);
    this.#connection.resume();
    this.#context.idle.enter(this, this.#host);
    this.#serve();
  }

  close(): void {
    if (this.#isInHandshake) this.#endHandshake('failed');
    this.#leave();
    this.#connection.close();
  }

  #onReadable(): void {
    if (this.#asked !== undefined) {
      this.#connection.pause();
      return;
    }
    this.#keep(this.#connection.receive());
    this.#serve();
  }

  #keep(plain: Buffer | undefined): void {
    if (plain === undefined || plain.length === 0) return;
    this.#received = this.#received.length === 0 ? plain : Buffer.concat([this.#received, plain]);
    this.#readAt = performance.now();
  }

  #endHandshake(outcome: HandshakeOutcome): void {
    this.#isInHandshake = false;
    countHandshake(this.#context.handshakes, outcome);
  }

  #serve(): void {
    if (this.#isInHandshake && this.#connection.isEstablished) this.#endHandshake('completed');
    const { parseTarget, stalls } = this.#context;
    const head = this.#received;
    const request = parseRequestHead(head, parseTarget);
    const { state } = this.#connection;
    if (request === undefined && (head.length === 0 || state === 'failed' || mayBeUnfinished(head))) {
      if (state !== 'open') this.close();
      return;
    }
    const client = request && this.#senderOf(request);
    if (request === undefined || client === undefined) {
      this.#handOver();
      return;
    }
    this.#stopWaiting();
    this.#received = NOTHING;
    // A client that has left may have sent a `stopped`, which still counts.
    const closes = state !== 'open' || !request.isKeepAlive;
    this.#asked = { closes };
    const delayMs = stalls.delayMs(this.#readAt);
    this.#context.ask([this.#id, request.path, request.query, client, delayMs]);
  }

  #senderOf({ proxied, httpVersion }: TrackerRequestHead): string | undefined {
    if (proxied === '') return this.#host;
    return this.#context.proxies.announcerOf(this.#host, parseForwardingHeaders(proxied), httpVersion);
  }

  #handOver(): void {
    this.#leave();
    this.#offerResumption();
    const head = new Uint8Array(this.#received);
    const client = this.#isProxied ? this.#host : undefined;
    this.#context.handOver({ ...this.#connection.detach(), head, client, host: this.#host });
  }

  /** Clients that keep their connections, such as curl and browsers, also resume their sessions. */
  #offerResumption(): void {
    if (!this.#hasTicket) this.#connection.offerResumption();
    this.#hasTicket = true;
  }

  #leave(): void {
    this.#stopWaiting();
    this.#context.connections.delete(this.#id);
  }

  #stopWaiting(): void {
    this.#context.opening.leave(this);
    this.#context.idle.leave(this);
  }
}

const NOTHING = Buffer.alloc(0);
/** The same as at the general server. A CDN must not answer an announce from its cache. */
const HEADERS = 'Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n';
