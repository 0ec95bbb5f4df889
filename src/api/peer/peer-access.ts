import type { FastifyRequest } from 'fastify';
import { systemShowsOwners } from '../../net/tcp/connection-owner.ts';
import { isBrowser, refuseForeignPages } from '../access/foreign-pages.ts';
import { type HostNames, unknownHost } from '../access/host-names.ts';
import { digestOf, tokenOf } from '../access/tokens.ts';
import { ApiError } from '../api-errors.ts';
import { isFromOwnUser, isFromThisMachine } from './local-user.ts';
import { isRemote } from './remote/remote-listener.ts';
import type { Sessions } from './remote/sessions.ts';

/**
 * Decides who may use the API of a peer, even for reading: only the user who runs it, and root, from this machine. The API lists
 * paths of that user's files and can share and write them. Other users of the machine, proxies, and pages of other sites are
 * refused unless they have the token of the peer. People on other machines must sign in.
 * @returns a check for each request; it throws {ApiError} FORBIDDEN, UNKNOWN_HOST or SIGN_IN
 */
export function peerAccess(
  hosts: HostNames,
  token: string | undefined,
  sessions: Sessions,
): (request: FastifyRequest) => Promise<void> {
  const digest = token === undefined ? undefined : digestOf(token);
  return async (request) => {
    const presented = tokenOf(request);
    if (presented !== undefined && digestOf(presented) === digest) return;
    if (isRemote(request)) {
      refuseForeignPages(request);
      if (!sessions.has(request)) throw new ApiError(401, 'SIGN_IN', 'sign in with the password of this peer');
      return;
    }
    const { host } = request.headers;
    if (!hosts.isThisMachine(host)) throw unknownHost(host);
    refuseForeignPages(request);
    if (!(await isFromOwnUser(request))) {
      const remedy = systemShowsOwners ? 'use it as that user' : 'open the address that it printed when it started';
      throw new ApiError(
        403,
        'FORBIDDEN',
        `only the user who runs this peer may use it, on the same machine; ${remedy}`,
      );
    }
  };
}

/**
 * Returns whether a request that `peerAccess` has admitted comes from a program of the peer's own user, and not from a browser,
 * another machine or another user who has the token.
 */
export async function isOwnProgram(request: FastifyRequest): Promise<boolean> {
  return !isBrowser(request.headers) && (await isOwnUser(request));
}

/** Returns the same for a program or a browser of that user. */
export async function isOwnUser(request: FastifyRequest): Promise<boolean> {
  if (isRemote(request)) return false;
  // Where the system does not show who owns a connection, only the token has admitted it, and only that user can read the token.
  return systemShowsOwners ? await isFromOwnUser(request) : isFromThisMachine(request);
}
