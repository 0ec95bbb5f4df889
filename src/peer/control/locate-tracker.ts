import type { ClusterLookup } from '../discovery/cluster/cluster-sockets.ts';
import { Network } from '../discovery/network/network.ts';
import { PeerInfoRequester } from '../discovery/peer-info-requester.ts';
import type { Address } from './peer-control.ts';

export type { ClusterLookup };

/**
 * Finds the master as a peer does, without opening one.
 * @throws {TrackerError} NO_TRACKER if nothing answers in time; BAD_INTERFACE if no interface can be used
 */
export async function locateTracker(lookup: ClusterLookup, patienceMs?: number): Promise<Address> {
  const network = new Network(lookup);
  const requester = new PeerInfoRequester(network, lookup);
  try {
    await requester.open();
    return await requester.locate(patienceMs);
  } finally {
    await requester.close();
    network.close();
  }
}
