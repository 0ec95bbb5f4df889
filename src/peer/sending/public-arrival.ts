import { join } from 'node:path';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { Arrival } from './arrival.ts';
import { OfferError } from './offer-error.ts';
import { type Offer, offeredAs } from './offer-messages.ts';
import { folderOfSender } from './sender-folder.ts';
import { provenUpdate } from './update-proof.ts';

/**
 * Returns what accepting an offer of `share --to` means. `Visit` does the same for `send`.
 * @throws {OfferError} NOT_AS_OFFERED
 */
export function publicArrival(offer: Offer, sender: PeerEndpoint, folder: string): Arrival {
  const { infoHash, name, size, from, update } = offer;
  const version = provenUpdate(offer);
  if (update && !version) throw new OfferError('NOT_AS_OFFERED', 'the publisher has not signed this update');
  // As one of `peers`, the sender is never given up. As a neighbour, it spares the network a search.
  const sources = { trackers: [], peers: [sender], neighbours: [sender] };
  // A download that the user has put elsewhere is not the sender's to change.
  const folders = [folder, join(folder, folderOfSender(from))];
  return {
    mode: version ? 'update' : 'plain',
    wanted: { infoHash, name, size, offered: offeredAs(offer), ...sources },
    options: { folder, version, publisher: version?.key },
    mayReplace: (earlier) => !earlier.isPrivate && folders.includes(earlier.folder),
  };
}
