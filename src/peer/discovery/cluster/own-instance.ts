import { z } from 'zod';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { findRunTokens } from '../../../net/run-file.ts';
import { ignoreTrackerError } from '../trackers/tracker-error.ts';

/** An instance that this user runs on this machine, with its token. */
export interface OwnInstance {
  readonly endpoint: PeerEndpoint;
  readonly token: string;
}

/** Returns the JSON of a reply. @throws {TrackerError} */
type Read = (endpoint: PeerEndpoint, path: string) => Promise<unknown>;

/**
 * Looks for the user's own instance in a cluster that has refused to show its list. That is the one that refused, or one on this
 * machine with the same port.
 * @param hosts the addresses of this machine
 */
export async function findOwnInstance(
  refuser: PeerEndpoint,
  hosts: readonly string[],
  read: Read,
): Promise<OwnInstance | undefined> {
  const tryToRead: Read = (endpoint, path) => read(endpoint, path).catch(ignoreTrackerError);
  const clusterOf = async (endpoint: PeerEndpoint) =>
    IDENTITY.safeParse(await tryToRead(endpoint, '/api/v1/identity')).data?.clusterId;
  for (const host of new Set([refuser.host, ...hosts])) {
    const endpoint = { host, port: refuser.port };
    const tokens = await findRunTokens(endpoint, (path) => tryToRead(endpoint, path));
    if (tokens === undefined) continue;
    const cluster = await clusterOf(endpoint);
    if (cluster !== undefined && cluster === (await clusterOf(refuser))) return { endpoint, token: tokens.runToken };
  }
  return undefined;
}

const IDENTITY = z.object({ clusterId: z.string() });
