import type { IncomingMessage, Server } from 'node:http';
import type { Socket } from 'node:net';
import { unmapped } from '../../net/address.ts';
import type { TrustedProxies } from '../../net/proxies/trusted-proxies.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { TAKEN_OVER } from '../access/request-limits.ts';

/** WebTorrent trackers are known as `wss://host` or `wss://host/announce`. */
const PATHS = /^\/(?:announce(?:\.php|\/)?)?(?:\?|$)/;

/**
 * Passes requests for a WebSocket to the tracker. Such a connection leaves the HTTP server, so it can never reach the API.
 * @returns false if Node is older than 24.9. It would pass on other upgrades too, such as the announces of Java clients, which offer h2c
 */
export function passWebSockets(server: Server, tracker: Tracker, proxies: TrustedProxies): boolean {
  if (!('shouldUpgradeCallback' in server)) return false;
  server.shouldUpgradeCallback = ({ method, url = '', headers }: IncomingMessage) =>
    method === 'GET' && headers.upgrade?.toLowerCase() === 'websocket' && PATHS.test(url);
  server.on('upgrade', (request, duplex, head) => {
    const socket = duplex as Socket;
    server.emit(TAKEN_OVER, request.socket);
    const sender = unmapped(request.socket.remoteAddress ?? '');
    const client = proxies.announcerOf(sender, request.headers, request.httpVersion);
    tracker.acceptWebSocket({ request, socket, head, client });
  });
  return true;
}
