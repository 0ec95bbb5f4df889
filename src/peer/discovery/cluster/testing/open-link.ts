import { Network, type NetworkSettings } from '../../network/network.ts';
import { ClusterLink, type LinkEvent } from '../cluster-link.ts';
import type { ClusterLookup } from '../cluster-sockets.ts';

/** Opens a link with a network of its own. Closing the link closes all its sockets. */
export async function openLink(
  lookup: ClusterLookup & NetworkSettings,
  onEvent?: (event: LinkEvent) => void,
): Promise<ClusterLink> {
  const link = new ClusterLink(new Network(lookup), lookup, onEvent);
  await link.open();
  return link;
}
