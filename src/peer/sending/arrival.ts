// Carries out what `destination.ts` has decided about an offer. The entry does the update itself.

import { join } from 'node:path';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { shownName } from '../../runtime/text/visible-text.ts';
import { requireAsOffered } from '../content/offered-as.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { PlacedEntry } from '../paths/entry.ts';
import { policyOf } from './delivery-mode.ts';
import { type Arrival, destinationOf, isSenders, type OfferDestination } from './destination.ts';
import type { SendingPeer } from './sending-peer.ts';

export interface StartedArrival {
  readonly action: Exclude<OfferDestination['action'], 'cancel'>;
  readonly content: PeerContent;
  /** For the sender's user, if a copy has left the list. */
  readonly remark?: string | undefined;
}

/** Puts an accepted content into its entry. @throws as `destinationOf`, `ContentList.download` and `PlacedEntry.update` */
export async function receive(peer: SendingPeer, arrival: Arrival): Promise<StartedArrival> {
  const { mode, wanted, options } = arrival;
  const started = await start(peer, arrival);
  if (mode === 'follow') await peer.paths.follow(started.content, { peers: wanted.peers }, options.publisher);
  return started;
}

/**
 * Like `receive`, for an offer that nobody has accepted.
 * @returns undefined unless its entry has the content already
 * @throws as `destinationOf`
 */
export async function recognize(peer: SendingPeer, arrival: Arrival): Promise<PeerContent | undefined> {
  const destination = await destinationOf(peer, arrival);
  if (destination.action !== 'keep') return undefined;
  const { content } = destination;
  // The same files may come with other modes or links.
  if (isSenders(arrival, content) && !content.versionDispute) content.expectVersion(arrival.options.version!);
  return content;
}

async function start(peer: SendingPeer, arrival: Arrival): Promise<StartedArrival> {
  const { mode, wanted, options } = arrival;
  const same = mode === 'follow' ? undefined : peer.contents.get(formatInfoHash(wanted.infoHash));
  if (same?.download) requireAsOffered(wanted.offered!, { name: same.name!, size: same.download.info.size });
  const destination = await destinationOf(peer, arrival);
  const { action } = destination;
  const update = (entry: PlacedEntry) => entry.update(wanted, { ...options, ...policyOf(mode) });
  if (action === 'cancel') {
    await destination.entry.cancel();
    // If the cancelled update had superseded a repair, no content leads to the entry now.
    if (destination.entry.contents.length > 0) return await start(peer, arrival);
    return { action: 'update', content: await update(destination.entry) };
  }
  if (action === 'keep') {
    if (mode === 'follow') return destination;
    // Otherwise whoever passes a content on could become its publisher.
    const trusted = isSenders(arrival, destination.content) ? options : { folder: options.folder, sent: options.sent };
    return { action, content: await peer.contents.download(wanted, trusted) };
  }
  const remark = await discard(peer, destination.obsolete);
  if (action !== 'update') return { action, remark, content: await peer.contents.download(wanted, options) };
  return { action, remark, content: await update(destination.entry) };
}

/** Both users hear of a download that had files. @returns the remark for the sender */
async function discard({ paths, scope }: SendingPeer, obsolete: readonly PeerContent[]): Promise<string | undefined> {
  const copy = obsolete.find(({ savedAs, sharedPath }) => savedAs !== undefined && sharedPath === undefined);
  for (const { sha1 } of obsolete) await paths.discard(sha1);
  if (!copy) return undefined;
  const path = join(copy.folder, copy.savedAs!);
  scope.logger.warn(`${path} has left the list, because its sender delivers it under its own name now; its files stay`);
  return `the copy ${shownName(copy.savedAs!)} has left its list, and stays on its disk`;
}
