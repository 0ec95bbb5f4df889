// Carries out what `destination.ts` has decided about an offer. The entry does the update itself.

import { join } from 'node:path';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { requireExpected } from '../../peer/content/expected-torrent.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { shownName } from '../../runtime/text/visible-text.ts';
import type { PlacedEntry } from '../entries/entry.ts';
import type { Arrival } from './content-access.ts';
import { destinationOf, isSenders, type OfferDestination } from './destination.ts';
import type { KeyInquiry } from './key-question.ts';
import { noteReceipt } from './receipts.ts';
import { type Changes, hasBegun, publisherOf } from './received-content.ts';
import { noteArrival, otherKeysOf, replacementIn } from './replaced-folder.ts';
import type { SendingPeer } from './sending-peer.ts';

export interface StartedArrival {
  readonly action: Exclude<OfferDestination['action'], 'cancel'>;
  readonly content: PeerContent;
  /** See `OfferDestination`. */
  readonly changes?: Changes | undefined;
  /** For the sender's user, if a copy has left the list. */
  readonly remark?: string | undefined;
  /** See `Replacement`. */
  readonly replacedKey?: string | undefined;
}

export type AskAboutKeys = KeyInquiry['ask'];

/** Puts an accepted content into its entry. @throws as `destinationOf`, `ContentList.download` and `PlacedEntry.update` */
export async function receive(peer: SendingPeer, arrival: Arrival, ask: AskAboutKeys): Promise<StartedArrival> {
  const { mode, wanted, options } = arrival;
  // The sender's network counts, and no other that this machine is in too.
  const audience = peer.discovery.networks.around(wanted.peers[0]?.host ?? '');
  const started = await start(peer, { ...arrival, wanted: { ...wanted, networks: audience.ids } }, ask);
  const { entries } = peer.paths;
  const { sent, sharedPath } = started.content;
  if (!sent && sharedPath === undefined) await entries.audiences.allow(entries.of(started.content), audience);
  if (started.action !== 'keep' || isSenders(arrival, started.content))
    await noteReceipt(peer, started.content, arrival);
  if (mode === 'follow') await peer.paths.follow(started.content, { peers: wanted.peers }, options.publisher);
  else await noteArrival(peer, started.content, arrival);
  return started;
}

/**
 * Like `receive`, for an offer that nobody has accepted.
 * @returns undefined unless its entry has the content already
 * @throws as `destinationOf`
 */
export async function recognize(peer: SendingPeer, arrival: Arrival): Promise<StartedArrival | undefined> {
  const destination = await destinationOf(peer, arrival);
  if (destination.action !== 'keep') return undefined;
  const { content } = destination;
  if (!isSenders(arrival, content)) return destination;
  // The same files may come with other modes or links.
  if (!content.versionDispute) content.expectVersion(arrival.options.version!);
  await noteReceipt(peer, content, arrival);
  return destination;
}

/** Asking the sender and the disk takes time. If a namesake gets its torrent, name or key meanwhile, this begins again. */
async function decide(peer: SendingPeer, offered: Arrival, ask: AskAboutKeys) {
  const { sequence, isPrivate, options } = offered;
  for (;;) {
    const facts = factsOfNamesakes(peer, offered);
    const keys = sequence === undefined ? [] : otherKeysOf(peer, offered);
    // For a private offer it always asks, so that the question does not reveal an earlier delivery.
    const asks = sequence !== undefined && (keys.length > 0 || isPrivate);
    const proven = asks ? await ask(keys, options.version!.key) : [];
    const arrival: Arrival = { ...offered, proven };
    const destination = destinationOf(peer, arrival);
    await Promise.allSettled([destination]);
    if (factsOfNamesakes(peer, offered) === facts) return { arrival, destination: await destination };
  }
}

function factsOfNamesakes({ contents }: SendingPeer, { wanted, options }: Arrival): string {
  const namesakes = contents.all.filter(({ name, folder }) => name === wanted.name && folder === options.folder);
  return JSON.stringify(namesakes.map((each) => [each.sha1, hasBegun(each), each.savedAs, publisherOf(each)]));
}

async function start(peer: SendingPeer, offered: Arrival, ask: AskAboutKeys): Promise<StartedArrival> {
  const { mode, wanted, options } = offered;
  const same = mode === 'follow' ? undefined : peer.contents.get(formatInfoHash(wanted.infoHash));
  if (same?.download) requireExpected(wanted.expected!, { name: same.name!, size: same.download.info.size });
  const { arrival, destination } = await decide(peer, offered, ask);
  const { action } = destination;
  if (action === 'cancel') {
    await destination.entry.cancel();
    // If the cancelled update had superseded a repair, no content leads to the entry now.
    if (destination.entry.contents.length > 0) return await start(peer, offered, ask);
    return await update(peer, destination.entry, arrival);
  }
  if (action === 'keep') {
    if (mode === 'follow') return destination;
    // Otherwise whoever passes a content on could become its publisher.
    const trusted = isSenders(arrival, destination.content) ? options : { folder: options.folder, sent: options.sent };

    const content = await peer.contents.download(wanted, trusted);
    // Other previews wait for the user to choose files. This one would never show any.
    if (content.isPreview && !content.hasTorrent && content.search?.isSaidTooLong) {
      content.endPreview();
      await peer.contents.resume(content.sha1);
    }
    return { ...destination, content };
  }
  const remark = await discard(peer, destination.obsolete);
  if (action === 'update') return { ...(await update(peer, destination.entry, arrival)), remark };
  const saveAs = wanted.saveAs ?? destination.saveAs;
  const version = options.version ?? offered.namedVersion;
  const content = await peer.contents.download({ ...wanted, saveAs }, { ...options, version });
  return { action, remark, content };
}

async function update(peer: SendingPeer, entry: PlacedEntry, arrival: Arrival): Promise<StartedArrival> {
  const { style, replacedKey } = await replacementIn(peer, entry, arrival);
  const content = await entry.update(arrival.wanted, { ...arrival.options, ...style, mayBeFirst: true });
  return { action: 'update', content, replacedKey };
}

/** Both users are told of a download that had files. @returns the remark for the sender */
async function discard({ paths, scope }: SendingPeer, obsolete: readonly PeerContent[]): Promise<string | undefined> {
  const copy = obsolete.find(({ savedAs, sharedPath }) => savedAs !== undefined && sharedPath === undefined);
  for (const { sha1 } of obsolete) await paths.discard(sha1);
  if (!copy) return undefined;
  const path = join(copy.folder, copy.savedAs!);
  scope.logger.warn(`${path} has left the list, because its sender delivers it under its own name now; its files stay`);
  return `the copy ${shownName(copy.savedAs!)} has left its list, and stays on its disk`;
}
