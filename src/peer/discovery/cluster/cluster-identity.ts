import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { isClusterName } from '../../../cluster/cluster-name.ts';
import { authority } from '../../../net/address.ts';
import type { Network } from '../network/network.ts';
import { stopped, TrackerError } from '../trackers/tracker-error.ts';

/** Time limit of one request. If it passes, that says nothing about the cluster: either machine may be busy. */
export const IDENTITY_TIMEOUT_MS = 2_000;
/**
 * After this many timeouts in a row, a tracker counts as one that does not say its identity; a firewall may admit only
 * UDP. This is a count and not a time, so that one long stall of the peer cannot use it up.
 */
export const IDENTITY_TRIES = 5;
const MAX_IDENTITY_BYTES = 64 * 1024;

/** Which cluster a tracker belongs to. A field is missing if the tracker does not say it. */
export interface ClusterIdentity {
  readonly name?: string | undefined;
  /** Differs between clusters of the same name. The ID of an older cluster sorts first. */
  readonly id?: string | undefined;
  /** Its multicast group for peers, ADDRESS:PORT. */
  readonly group?: string | undefined;
}

/**
 * Asks a tracker over HTTP which cluster it belongs to. Returns undefined if the request times out.
 * @throws {TrackerError} STOPPED
 */
export async function askIdentity(
  { host, port }: PeerEndpoint,
  { machine, scope }: Network,
  signal: AbortSignal,
): Promise<ClusterIdentity | undefined> {
  const options = {
    scope,
    signal,
    maxBytes: MAX_IDENTITY_BYTES,
    timeoutMs: IDENTITY_TIMEOUT_MS,
    follow: refuseRedirect,
  };
  try {
    const { status, body } = await machine.httpGet(`http://${authority(host, port)}/api/v1/identity`, options);
    if (status === 200) return parseIdentity(body);
  } catch (error) {
    if (signal.aborted) throw stopped(signal);
    if (!(error instanceof TrackerError)) throw error;
    scope.logger.debug(`cannot learn the cluster of a tracker: ${error.message}`);
    if (error.code === 'NO_ANSWER') return undefined;
  }
  return {};
}

/** Instances never redirect, but any machine in the network could reply in place of one. */
export async function refuseRedirect({ host }: URL): Promise<never> {
  throw new TrackerError('MALFORMED_REPLY', `the server redirects to ${host}, so it is not Swarmkeeper`);
}

/** Does without zod, which would delay the start of every command. @throws {TrackerError} MALFORMED_REPLY */
function parseIdentity(body: Uint8Array): ClusterIdentity {
  const { cluster, clusterId, group } = parseObject(body);
  if (typeof cluster !== 'string' || !isClusterName(cluster)) return {};
  return { name: cluster, id: matching(clusterId, /^[\w-]{1,64}$/), group: matching(group, /^[\d.]{7,15}:\d{1,5}$/) };
}

function parseObject(body: Uint8Array): Record<string, unknown> {
  try {
    return JSON.parse(new TextDecoder().decode(body)) ?? {};
  } catch (cause) {
    throw new TrackerError('MALFORMED_REPLY', 'its reply is not JSON', { cause });
  }
}

function matching(value: unknown, pattern: RegExp): string | undefined {
  return typeof value === 'string' && pattern.test(value) ? value : undefined;
}
