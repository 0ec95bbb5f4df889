import type { ClusterPlace } from '../discovery/cluster/cluster-lanes.ts';
import { PeerInfoRequester } from '../discovery/peer-info-requester.ts';
import type { Address } from './peer-control.ts';

export type { ClusterPlace };

/**
 * Finds the master as a peer does, without opening one.
 * @throws {TrackerError} NO_TRACKER if nothing answers in time; BAD_INTERFACE if no interface can be used
 */
export async function locateTracker(place: ClusterPlace, patienceMs?: number): Promise<Address> {
  const requester = await PeerInfoRequester.open(place);
  try {
    return await requester.locate(patienceMs);
  } finally {
    await requester.close();
  }
}
