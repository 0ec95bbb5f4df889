import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { finished } from 'node:stream';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { isLoopback } from '../../net/address.ts';
import { sourceNetwork } from '../../net/source-network.ts';
import { SilentConnections } from '../../net/tcp/silent-connections.ts';
import { ApiError } from '../api-errors.ts';
import type { AddressOf } from './client-address.ts';

/** Maximum number of requests in flight per source. */
export const MAX_REQUESTS_PER_SOURCE = 64;
/** The same for this machine, where a proxy may connect for many users. */
const MAX_LOCAL_REQUESTS = 1_024;
/** A connection is not read while this many of its requests have no reply. Those that were read together with them are still served. */
export const MAX_PIPELINED = 256;
/** Maximum number of idle connections. A further one closes the oldest connection of the source that has the most. */
export const MAX_IDLE = { total: 2_048, perSource: 512 };

/** Returns the source that an address counts towards: `LOCAL` for this machine, otherwise the result of `sourceNetwork`. */
export function sourceOf(address: string): string {
  if (address === '' || isLoopback(address)) return LOCAL;
  return sourceNetwork(address);
}

export const LOCAL = 'this machine';

/** @returns a function to call for each request; it throws {ApiError} TOO_MANY */
export function limitRequests(addressOf: AddressOf): (request: FastifyRequest, reply: FastifyReply) => void {
  const counts = new Map<string, number>();
  return (request, reply) => {
    const source = sourceOf(addressOf(request));
    const count = counts.get(source) ?? 0;
    if (count >= (source === LOCAL ? MAX_LOCAL_REQUESTS : MAX_REQUESTS_PER_SOURCE)) {
      throw new ApiError(
        429,
        'TOO_MANY',
        `${count} requests from your address are still in progress; wait until one is finished`,
      );
    }
    counts.set(source, count + 1);
    finished(reply.raw, () => {
      const left = (counts.get(source) as number) - 1;
      if (left === 0) counts.delete(source);
      else counts.set(source, left);
    });
  };
}

/** Slows down a client that sends requests faster than they are answered. Node does that only if the client leaves replies unread. */
export function limitPipelining(server: Server): void {
  const unanswered = new WeakMap<Socket, number>();
  const add = (socket: Socket, change: number) => {
    const count = (unanswered.get(socket) ?? 0) + change;
    unanswered.set(socket, count);
    return count;
  };
  server.on('request', ({ socket }, response) => {
    // Node resumes the socket after each request that it has parsed.
    if (add(socket, 1) === MAX_PIPELINED) socket.on('resume', pauseAgain).pause();
    response.once('finish', () => {
      if (add(socket, -1) === MAX_PIPELINED - 1) socket.off('resume', pauseAgain).resume();
    });
  });
}

function pauseAgain(this: Socket): void {
  this.pause();
}

/** The event of a server when a connection has become a WebSocket. The limits of the server then no longer count it. */
export const TAKEN_OVER = 'taken-over';

/** Closes idle connections before they take the place of others. */
export function limitIdleConnections(server: Server, limits = MAX_IDLE): void {
  const idle = new SilentConnections<Socket>(limits, (socket) => socket.destroy());
  const isIdle = (socket: Socket) => {
    idle.leave(socket);
    if (!socket.destroyed) idle.enter(socket, socket.remoteAddress ?? '');
  };
  server.on('connection', (socket: Socket) => {
    isIdle(socket);
    socket.once('close', () => idle.leave(socket));
  });
  server.on(TAKEN_OVER, (socket: Socket) => idle.leave(socket));
  server.on('request', ({ socket }, response) => {
    idle.leave(socket);
    response.once('close', () => isIdle(socket));
  });
}
