// Until 0.8.0, every entry was offered in every network, and nothing stored says where it was added, or how.

import type { PeerContent } from '../../../peer/content/peer-content.ts';
import type { Entry, EntryParts } from '../entry.ts';

/**
 * Gives entries the networks in which this release first opens them, because they were just being offered there. A peer
 * that starts without a network gives them the first that comes.
 */
export function giveFirstNetworks(entries: readonly Entry[], { discovery, records }: EntryParts): void {
  const { ids: networks } = discovery.networks.here(Number.POSITIVE_INFINITY);
  for (const entry of entries) {
    const isUnlisted = !entry.saved?.url && !entry.saved?.source && entry.contents.some(isFromTorrent);
    records.set(entry, { ...entry.saved, networks, ...(isUnlisted && { isUnlisted }) });
  }
}

/** What a Swarmkeeper peer shares has a signed version, and usually no trackers. A download by name has `saveAs`. */
function isFromTorrent({ download, hasTorrent, saveAs, expected, version, tiers, sent }: PeerContent): boolean {
  if (!hasTorrent) return saveAs === undefined && expected === undefined;
  return download?.isShared === false && !sent && (version === undefined || tiers.length > 0);
}
