import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import { sourceNetwork } from '../../../net/source-network.ts';
import { SilentConnections } from '../../../net/tcp/silent-connections.ts';
import type { ServedContent } from '../../../sharing/items/files/served-content.ts';
import { parseLinkPath } from './link-path.ts';
import { reply, sendText } from './link-replies.ts';

export const LINK_LIMITS = {
  /** Enough for the longest path of a torrent with every byte escaped. */
  headerBytes: 16 * 1024,
  /** Replies that are being sent. Each holds less than 1 MiB. */
  replies: boundByDescriptors(256, 1 / 8),
  repliesPerSource: 32,
  /** Requests that wait behind another on their connection, as those of libtorrent do. */
  pipelined: 4_096,
  /** Connections without a valid request. A further one closes the oldest of the source that has the most. */
  idle: { total: boundByDescriptors(512, 1 / 8), perSource: 64 },
  headersMs: 10_000,
  keepAliveMs: 15_000,
  /** A reader may pause for this long. */
  silenceMs: 10 * 60_000,
} as const;

const COMMON_HEADERS = new Map([
  ['cache-control', 'no-store'],
  ['content-security-policy', "sandbox; default-src 'none'"],
  ['referrer-policy', 'no-referrer'],
  ['x-content-type-options', 'nosniff'],
  ['x-robots-tag', 'noindex'],
]);

/** Returns the content of a token; `later` while it is paused or being checked; undefined if there is no such link. */
export type FindContent = (token: string) => Promise<ServedContent | 'later' | undefined>;

/** The HTTP server for links. Strangers can reach it, so it knows nothing of the peer but `FindContent`. */
export class LinkServer {
  readonly #server: Server;
  readonly #find: FindContent;
  readonly #idle = new SilentConnections<Socket>(LINK_LIMITS.idle, (socket) => socket.destroy());
  /** The replies that are being sent. */
  readonly #replies = new Map<ServerResponse, { readonly token: string; readonly source: string }>();
  readonly #pipelined = new Map<Socket, number>();
  #pipelinedCount = 0;

  /** @param host undefined for all addresses @throws the system's error, such as EADDRINUSE */
  static async open(host: string | undefined, port: number, find: FindContent): Promise<LinkServer> {
    const links = new LinkServer(find);
    await once(links.#server.listen({ host, port }), 'listening');
    // A connection that cannot be accepted must not end the peer.
    links.#server.on('error', () => {});
    return links;
  }

  private constructor(find: FindContent) {
    const { headerBytes, headersMs, keepAliveMs, silenceMs } = LINK_LIMITS;
    this.#find = find;
    this.#server = createServer({
      maxHeaderSize: headerBytes,
      headersTimeout: headersMs,
      requestTimeout: headersMs,
      connectionsCheckingInterval: headersMs / 2,
      keepAliveTimeout: keepAliveMs,
    });
    this.#server.setTimeout(silenceMs);
    this.#server.on('connection', (socket: Socket) => {
      this.#idle.enter(socket, socket.remoteAddress ?? '');
      socket.once('close', () => {
        this.#idle.leave(socket);
        this.#countPipelined(socket, -(this.#pipelined.get(socket) ?? 0));
      });
    });
    this.#server.on('request', (request, response) => this.#queue(request, response));
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Breaks off the replies of a link. */
  cut(token: string): void {
    for (const [response, each] of this.#replies) if (each.token === token) response.destroy();
  }

  /** Closes all connections. */
  async close(): Promise<void> {
    const closed = once(this.#server.close(), 'close');
    this.#server.closeAllConnections();
    await closed;
  }

  /** A pipelined request opens no file until its turn comes. */
  #queue(request: IncomingMessage, response: ServerResponse): void {
    const { socket } = request;
    const answer = () => void this.#answer(request, response).catch(() => response.destroy());
    if (response.socket) answer();
    else if (this.#pipelinedCount >= LINK_LIMITS.pipelined || socket.destroyed) socket.destroy();
    else {
      this.#countPipelined(socket, 1);
      response.once('socket', () => {
        if (socket.destroyed) return;
        this.#countPipelined(socket, -1);
        // Node is still finishing the previous reply.
        setImmediate(answer);
      });
    }
  }

  #countPipelined(socket: Socket, change: number): void {
    const count = (this.#pipelined.get(socket) ?? 0) + change;
    this.#pipelinedCount += change;
    if (count === 0) this.#pipelined.delete(socket);
    else this.#pipelined.set(socket, count);
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { socket, method, url = '' } = request;
    const asked = parseLinkPath(url);
    const content = asked && (await this.#find(asked.token));
    if (socket.destroyed) return;
    response.setHeaders(COMMON_HEADERS);
    const refuse = (status: number, text: string, headers = {}) =>
      sendText(response, status, text, { ...headers, connection: 'close' });
    const source = sourceNetwork(socket.remoteAddress ?? '');
    if (!asked || !content) refuse(404, 'There is nothing at this address. The link is incomplete, or has ended.');
    else if (method !== 'GET' && method !== 'HEAD') refuse(405, 'A link is read-only.', { allow: 'GET, HEAD' });
    else if (content === 'later') refuse(503, 'Sharing is paused. Try again later.', { 'retry-after': '10' });
    else if (!this.#hasRoom(source)) refuse(503, 'Too many downloads. Try again later.', { 'retry-after': '10' });
    else {
      const signal = this.#begin(response, socket, { token: asked.token, source });
      // The headers have promised a length, so the client notices a reply that breaks off.
      reply({ request, response, asked, content, signal }).catch(() => response.destroy());
    }
  }

  #hasRoom(source: string): boolean {
    const own = [...this.#replies.values()].filter((each) => each.source === source);
    return this.#replies.size < LINK_LIMITS.replies && own.length < LINK_LIMITS.repliesPerSource;
  }

  /** Returns a signal for the end of the reply. */
  #begin(response: ServerResponse, socket: Socket, visitor: { token: string; source: string }): AbortSignal {
    const ended = new AbortController();
    this.#idle.leave(socket);
    this.#replies.set(response, visitor);
    response.once('close', () => {
      this.#replies.delete(response);
      ended.abort();
      if (!socket.destroyed) this.#idle.enter(socket, socket.remoteAddress ?? '');
    });
    return ended.signal;
  }
}
