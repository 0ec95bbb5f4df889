import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { FastifyRequest } from 'fastify';
import { unmapped } from '../../net/address.ts';
import type { TrustedProxies } from '../../net/proxies/trusted-proxies.ts';

/** Headers that proxies add. A proxy connects for others, whichever user runs it. */
const PROXY_HEADERS = [
  'forwarded',
  'via',
  'x-forwarded-for',
  'x-forwarded-host',
  'x-forwarded-proto',
  'x-real-ip',
  'x-client-ip',
  'true-client-ip',
  'cf-connecting-ip',
];

export function hasProxyHeaders(headers: IncomingHttpHeaders): boolean {
  return PROXY_HEADERS.some((name) => name in headers);
}

/** Connections that a proxy opened for a client. */
const proxied = new WeakSet<object>();

/** Gives a connection the address of the client for whom a trusted proxy opened it. */
export function actFor(socket: Socket, client: string): void {
  Object.defineProperty(socket, 'remoteAddress', { value: client });
  proxied.add(socket);
}

/** Returns whether `actFor` was called. The client may then have a loopback address, but of another machine. */
export function isProxied(socket: object): boolean {
  return proxied.has(socket);
}

/** Returns the address of the client that sent a request, behind trusted proxies. Limits count requests by it. */
export type AddressOf = (request: FastifyRequest) => string;

/** Requests of a proxy that does not say for whom they are count as its own. */
export function addressBehind(proxies: TrustedProxies): AddressOf {
  return (request) => proxies.clientOf(senderOf(request), request.headers) ?? senderOf(request);
}

/** Returns the address at the other end of the connection, or the one that the PROXY protocol named. */
export function senderOf({ socket }: FastifyRequest): string {
  return unmapped(socket.remoteAddress ?? '');
}
