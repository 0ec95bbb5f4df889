import { isLoopback } from '../../../net/address.ts';
import { reachableAddresses } from '../../../net/address-watch.ts';

/** Who can find what a peer shares. `PeerStatusSchema` describes the values. */
export type Reach = 'network' | 'unlisted' | 'machine';

/** Where a peer listens and looks for others, as in `OpenPeerOptions`. */
export interface Surroundings {
  readonly host?: string | undefined;
  readonly interfaces?: readonly string[] | undefined;
  readonly localDiscovery?: boolean | undefined;
}

/** @param tracker HOST:PORT of the tracker that answers */
export function reachOf(
  { host, interfaces, localDiscovery = true }: Surroundings,
  tracker: string | null,
  hasNetwork = reachableAddresses().length > 0,
): Reach {
  if (!hasNetwork || (host !== undefined && isLoopback(host))) return 'machine';
  const isDiscoverable = localDiscovery && (host !== undefined || !interfaces?.every(isLoopback));
  const trackerHost = tracker?.replace(/:\d+$/, '').replaceAll(/[[\]]/g, '');
  const isListed = trackerHost !== undefined && trackerHost !== 'localhost' && !isLoopback(trackerHost);
  return isDiscoverable || isListed ? 'network' : 'unlisted';
}
