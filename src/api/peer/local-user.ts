import { Socket } from 'node:net';
import type { FastifyRequest } from 'fastify';
import { isLoopback } from '../../net/address.ts';
import { isOwnConnection, systemShowsOwners } from '../../net/tcp/connection-owner.ts';
import { hasProxyHeaders, isProxied } from '../access/client-address.ts';

/** Whether a connection belongs to this user. The result holds as long as the connection is open. */
const known = new WeakMap<Socket, Promise<boolean>>();

/** Returns whether the request comes from this machine, according to its address and headers. */
export function isFromThisMachine({ socket, headers, raw }: FastifyRequest): boolean {
  const { remoteAddress = '', localAddress } = socket;
  if (isProxied(socket)) return false;
  // Some proxies add no header but use HTTP/1.0 by default, which browsers no longer do.
  if (hasProxyHeaders(headers) || raw.httpVersion === '1.0') return false;
  return isLoopback(remoteAddress) || remoteAddress === localAddress;
}

/**
 * Returns whether the request comes from a program on this machine that runs as the same user as this process, or as root. Other
 * users of the machine are not trusted. Always false if the system does not reveal which user owns a connection; users there need
 * a token (`../access/local-token.ts`).
 */
export async function isFromOwnUser(request: FastifyRequest): Promise<boolean> {
  if (!isFromThisMachine(request)) return false;
  const { socket } = request;
  // This process made the request itself, without a connection.
  if (!(socket instanceof Socket)) return true;
  if (!systemShowsOwners) return false;
  let isOwn = known.get(socket);
  if (isOwn === undefined) {
    isOwn = isOwnConnection(socket);
    known.set(socket, isOwn);
  }
  return await isOwn;
}
