// Carries out what `destination.ts` has decided about an offer. The entry does the update itself.

import { join } from 'node:path';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { shownName } from '../../runtime/text/visible-text.ts';
import { requireAsOffered } from '../content/offered-as.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { PlacedEntry } from '../paths/entry.ts';
import { destinationOf, isSenders, type OfferDestination } from './destination.ts';
import type { Arrival } from './offer-route.ts';
import { noteArrival, replacementIn } from './replaced-folder.ts';
import type { SendingPeer } from './sending-peer.ts';

export interface StartedArrival {
  readonly action: Exclude<OfferDestination['action'], 'cancel'>;
  readonly content: PeerContent;
  /** For the sender's user, if a copy has left the list. */
  readonly remark?: string | undefined;
  /** See `Replacement`. */
  readonly replacedKey?: string | undefined;
}

/** Puts an accepted content into its entry. @throws as `destinationOf`, `ContentList.download` and `PlacedEntry.update` */
export async function receive(peer: SendingPeer, arrival: Arrival): Promise<StartedArrival> {
  const { mode, wanted, options } = arrival;
  const started = await start(peer, arrival);
  if (mode === 'follow') await peer.paths.follow(started.content, { peers: wanted.peers }, options.publisher);
  else await noteArrival(peer, started.content, arrival);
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
  if (action === 'cancel') {
    await destination.entry.cancel();
    // If the cancelled update had superseded a repair, no content leads to the entry now.
    if (destination.entry.contents.length > 0) return await start(peer, arrival);
    return await update(peer, destination.entry, arrival);
  }
  if (action === 'keep') {
    if (mode === 'follow') return destination;
    // Otherwise whoever passes a content on could become its publisher.
    const trusted = isSenders(arrival, destination.content) ? options : { folder: options.folder, sent: options.sent };
    return { action, content: await peer.contents.download(wanted, trusted) };
  }
  const remark = await discard(peer, destination.obsolete);
  if (action === 'update') return { ...(await update(peer, destination.entry, arrival)), remark };
  const saveAs = wanted.saveAs ?? destination.saveAs;
  return { action, remark, content: await peer.contents.download({ ...wanted, saveAs }, options) };
}

async function update(peer: SendingPeer, entry: PlacedEntry, arrival: Arrival): Promise<StartedArrival> {
  const { style, replacedKey } = await replacementIn(peer, entry, arrival);
  const content = await entry.update(arrival.wanted, { ...arrival.options, ...style, mayBeFirst: true });
  return { action: 'update', content, replacedKey };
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
