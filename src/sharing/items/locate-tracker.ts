import type { ClusterLookup } from '../../peer/discovery/cluster/cluster-sockets.ts';
import { Network, type NetworkSettings } from '../../peer/discovery/network/network.ts';
import { PeerInfoRequester } from '../../peer/discovery/peer-info-requester.ts';
import type { Address } from '../base/peer-control.ts';

export type { ClusterLookup };

/** Milliseconds, or `brief` where nobody expects a tracker. */
export type SearchTimeout = number | 'brief';

/** A brief search asks after 0, 100, 300 and 700 ms, which outlasts a usual election. The last two use broadcast too. */
export const BRIEF_MS = 850;
export const BRIEF_GROUP_ALONE_MS = 150;

/**
 * Finds the master as a peer does, without opening one.
 * @throws {TrackerError} NO_TRACKER if nothing answers in time; BAD_INTERFACE if no interface can be used
 */
export async function locateTracker(
  lookup: ClusterLookup & Pick<NetworkSettings, 'onBlocked'>,
  timeout?: SearchTimeout,
): Promise<Address> {
  const network = new Network(lookup);
  const groupAloneMs = timeout === 'brief' ? BRIEF_GROUP_ALONE_MS : undefined;
  const requester = new PeerInfoRequester(network, { groupAloneMs, ...lookup });
  try {
    // The search uses this socket if it is open, and only this one notices a firewall.
    if (lookup.onBlocked) await network.mdns.ready;
    await requester.open();
    if (timeout !== 'brief') return await requester.locate(timeout);
    // This waits longer for a tracker that has begun to answer.
    await requester.answersNow(BRIEF_MS);
    return requester.tracker ?? (await requester.locate(0));
  } finally {
    await requester.close();
    network.close();
  }
}
