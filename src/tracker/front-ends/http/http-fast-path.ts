import type { TargetParser } from '../../../bittorrent/tracker-target.ts';
import { parseIp } from '../../../net/address.ts';
import { endpointHost } from '../../../net/linux/socket-address.ts';
import { parseForwardingHeaders } from '../../../net/proxies/forwarding-headers.ts';
import type { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import { HEAD_BYTES, type TcpAcceptor } from '../../../net/tcp/tcp-acceptor.ts';
import { wantsTls } from '../../../net/tls/wants-tls.ts';
import { ENDPOINT_ADDRESS } from '../../../net/udp/datagram-slots.ts';
import { isStop } from '../../answering/late-announces.ts';
import type { HandedConnection } from '../../base/connections.ts';
import { COUNTER, type Counters } from '../../base/counters.ts';
import type { ClientConnection, HttpHandler } from './http-handler.ts';
import { replyHead } from './http-reply-head.ts';
import { parseRequestHead, type TrackerRequestHead } from './http-request-head.ts';
import type { HttpsEntrances } from './https-entrances.ts';
import type { RespondHttp } from './master-http.ts';
import { UnfinishedRequests, type UnservedConnection } from './unfinished-requests.ts';

export interface FastPathOptions {
  readonly handler: HttpHandler;
  readonly counters: Counters;
  readonly proxies: TrustedProxies;
  readonly parseTarget: TargetParser;
  readonly https: HttpsEntrances;
  readonly handOver: (connection: HandedConnection) => void;
}

/**
 * Serves HTTP announces and scrapes without an HTTP server. Nearly all of them arrive as one packet on a new connection, and are
 * answered immediately. If only part of a request has arrived, the connection is held until the rest arrives. All other
 * connections are handed to the HTTPS threads or to the general server, with the data already read.
 *
 * The reply closes the connection, unless the client has already sent more or `mayBeginPipeline`.
 */
export function serveHttp(acceptor: TcpAcceptor, options: FastPathOptions): { close(): void } {
  const { handler, counters, proxies, parseTarget, https, handOver } = options;
  const from = ENDPOINT_ADDRESS[acceptor.family];
  const to = from + (acceptor.family === 4 ? 4 : 16);
  const answerLast = (fd: number, request: TrackerRequestHead, ip: Uint8Array): void => {
    const respond: RespondHttp = (status, body) => replyAndClose(acceptor, fd, status, body);
    handler.handle(request, ip, respond, new WaitingConnection(acceptor, fd));
  };
  const answerKeepAlive = (
    connection: DescriptorConnection,
    request: TrackerRequestHead,
    ip: Uint8Array,
    reported?: string,
  ): void => {
    const { fd } = connection;
    const waiting = new WaitingConnection(acceptor, fd);
    const respond: RespondHttp = (status, body) => {
      waiting.receive();
      if (waiting.rest.length === 0 && !mayBeginPipeline(request)) {
        replyAndClose(acceptor, fd, status, body);
      } else if (acceptor.reply(fd, reply, writeReply(status, body, false))) {
        // The handler may be in the middle of other replies.
        setImmediate(() => unfinished.takeAgain(connection, waiting.rest, reported));
      } else {
        connection.end('');
      }
    };
    handler.handle(request, ip, respond, waiting);
  };
  const unfinished = new UnfinishedRequests<DescriptorConnection>(proxies, (connection, head, reported) => {
    const { fd, host } = connection;
    const request = parseRequestHead(head, parseTarget);
    const client =
      request && proxies.announcerOf(reported ?? host, parseForwardingHeaders(request.proxied), request.httpVersion);
    if (request !== undefined && client !== undefined) {
      if (request.isKeepAlive) answerKeepAlive(connection, request, parseIp(client)!, reported);
      else answerLast(fd, request, parseIp(client)!);
    } else if (https.isOpen && wantsTls(head)) {
      if (!https.enter(fd, head, reported ?? host, reported !== undefined)) acceptor.replyAndClose(fd, reply, 0);
    } else {
      counters[COUNTER.httpHandedOver]++;
      handOver({ fd, head: new Uint8Array(head), client: reported, host });
    }
  });
  acceptor.start((fd, head, endpoint) => {
    const request = parseRequestHead(head, parseTarget);
    const connection = () => new DescriptorConnection(acceptor, fd, endpoint.slice());
    if (request?.proxied !== '') unfinished.take(connection(), head);
    else if (request.isKeepAlive) answerKeepAlive(connection(), request, endpoint.subarray(from, to));
    else answerLast(fd, request, endpoint.subarray(from, to));
  });
  return unfinished;
}

/**
 * Returns true if further requests may be on their way, which the client would not repeat. When libtorrent shuts down, it writes all its
 * `stopped` announces to one connection without waiting for replies.
 */
export function mayBeginPipeline({ isKeepAlive, query }: TrackerRequestHead): boolean {
  return isKeepAlive && isStop(query);
}

class WaitingConnection implements ClientConnection {
  readonly delayMs = 0;
  /** What the client has sent after its request. */
  rest: Uint8Array = NOTHING;
  readonly #acceptor: TcpAcceptor;
  readonly #fd: number;

  constructor(acceptor: TcpAcceptor, fd: number) {
    this.#acceptor = acceptor;
    this.#fd = fd;
  }

  async isWaiting(): Promise<boolean> {
    // More bytes may precede the end.
    return this.receive() && this.receive();
  }

  /** Adds to `rest`, unless that is long already. @returns false if the client has closed its side */
  receive(): boolean {
    if (this.rest.length > HEAD_BYTES) return true;
    const bytes = this.#acceptor.receive(this.#fd, more);
    if (bytes > 0) this.rest = Buffer.concat([this.rest, more.subarray(0, bytes)]);
    return bytes !== 0;
  }
}

class DescriptorConnection implements UnservedConnection {
  readonly fd: number;
  readonly endpoint: Uint8Array;
  readonly #acceptor: TcpAcceptor;
  #watching: { close(): void } | undefined;

  constructor(acceptor: TcpAcceptor, fd: number, endpoint: Uint8Array) {
    this.#acceptor = acceptor;
    this.fd = fd;
    this.endpoint = endpoint;
  }

  get host(): string {
    return endpointHost(this.endpoint, 0, this.#acceptor.family);
  }

  receive(): Uint8Array | null {
    const bytes = this.#acceptor.receive(this.fd, more);
    return bytes === 0 ? null : more.subarray(0, Math.max(bytes, 0));
  }

  watch(onReadable: () => void): void {
    this.#watching = this.#acceptor.watch(this.fd, onReadable);
  }

  unwatch(): void {
    this.#watching?.close();
    this.#watching = undefined;
  }

  end(text: string): void {
    this.#acceptor.replyAndClose(this.fd, reply, reply.write(text, 'latin1'));
  }
}

const NOTHING = new Uint8Array(0);
const more = new Uint8Array(HEAD_BYTES);

const MAX_REPLY_BYTES = 36 << 10;
const reply = Buffer.alloc(MAX_REPLY_BYTES);

/** Sends the HTTP reply with this body. */
export function replyAndClose(acceptor: TcpAcceptor, fd: number, status: 200 | 503, body: Uint8Array): void {
  acceptor.replyAndClose(fd, reply, writeReply(status, body, true));
}

/** Fills `reply`, and returns the number of bytes. */
function writeReply(status: 200 | 503, body: Uint8Array, closes: boolean): number {
  const headBytes = reply.write(replyHead(status, body.length, closes), 'latin1');
  reply.set(body, headBytes);
  return headBytes + body.length;
}
