import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { unmapped } from '../../net/address.ts';
import type { TrustedProxies } from '../../net/proxies/trusted-proxies.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { TAKEN_OVER } from '../access/request-limits.ts';

/** WebTorrent trackers are known as `wss://host` or `wss://host/announce`. */
const PATHS = /^\/(?:announce(?:\.php|\/)?)?(?:\?|$)/;

/**
 * Passes requests for a WebSocket to the tracker. Such a connection leaves the HTTP server, so it can never reach the API.
 * Other upgrades stay ordinary requests, such as the announces of Java clients, which offer h2c.
 */
export function passWebSockets(server: Server, tracker: Tracker, proxies: TrustedProxies): void {
  // Node never ends the replies that still wait for a connection when it is upgraded. They would keep their places in every limit.
  const lastReplies = new WeakMap<Socket, ServerResponse>();
  server.on('request', ({ socket }, response) => lastReplies.set(socket, response));
  const isIdle = (socket: Socket) => lastReplies.get(socket)?.writableFinished ?? true;
  const shouldUpgradeCallback = ({ method, url = '', headers, socket }: IncomingMessage) =>
    method === 'GET' && headers.upgrade?.toLowerCase() === 'websocket' && PATHS.test(url) && isIdle(socket);
  // Node's types know this only as an option of `createServer`.
  Object.assign(server, { shouldUpgradeCallback });
  server.on('upgrade', (request, duplex, head) => {
    const socket = duplex as Socket;
    lastReplies.delete(request.socket);
    server.emit(TAKEN_OVER, request.socket);
    const sender = unmapped(request.socket.remoteAddress ?? '');
    const client = proxies.announcerOf(sender, request.headers, request.httpVersion);
    tracker.acceptWebSocket({ request, socket, head, client });
  });
}
