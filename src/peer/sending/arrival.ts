// Decides where an accepted content goes: to a new name, or in place of an earlier delivery. The path does the update.

import { join } from 'node:path';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { succession, type Version } from '../base/versions/version.ts';
import type { GetOptions } from '../content/get-options.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { WantedContent } from '../content/wanted-content.ts';
import { mayExist } from '../paths/may-exist.ts';
import { visibleName } from '../store/ownership/saved-name.ts';
import { type DeliveryMode, isExact, styleOf } from './delivery-mode.ts';
import { OfferError } from './offer-error.ts';
import { changesOf, hasOwnName } from './received-content.ts';
import type { SendingPeer } from './sending-peer.ts';

export interface Arrival {
  readonly mode: DeliveryMode;
  readonly wanted: WantedContent;
  /** For a new download. Without a `version`, nothing is updated. */
  readonly options: Pick<GetOptions, 'folder' | 'sent' | 'version' | 'publisher'>;
  /** Returns whether this sender may replace a download that has the key of the version. */
  readonly mayReplace: (earlier: PeerContent) => boolean;
}

/** `keep`: the peer has this very content where it belongs. */
type Plan = { readonly name: 'keep' | 'download' } | { readonly name: 'update'; readonly earlier: PeerContent };

/** Returns the content in the peer's list. @throws {OfferError} OUTDATED, ELSEWHERE; as `VersionedPath.update` */
export async function receive(peer: SendingPeer, arrival: Arrival): Promise<PeerContent> {
  const { mode, wanted, options } = arrival;
  const plan = await planOf(peer, arrival);
  const same = peer.contents.get(formatInfoHash(wanted.infoHash));
  if (plan.name === 'keep') {
    // Otherwise whoever passes a content on could become its publisher.
    const isSenders = same !== undefined && keyOf(same) === options.version?.key && arrival.mayReplace(same);
    return await peer.contents.download(wanted, isSenders ? options : { folder: options.folder, sent: options.sent });
  }
  // A peer lists each content once. The files of a copy under another name stay.
  if (same && (plan.name !== 'update' || plan.earlier !== same)) await peer.paths.remove(same.sha1);
  // A version that never began would compete for the name.
  for (const earlier of mode === 'plain' ? [] : earlierDeliveries(peer, arrival)) {
    if (!earlier.hasTorrent && !earlier.isStaged) await peer.paths.remove(earlier.sha1);
  }
  if (plan.name !== 'update') return await peer.contents.download(wanted, options);
  const { folder, savedAs } = plan.earlier;
  return await peer.paths.at({ folder, savedAs: savedAs! }).update(wanted, { ...options, ...styleOf(mode) });
}

/** Returns whether `receive` would start nothing new. @throws as `receive` */
export async function isInPlace(peer: SendingPeer, arrival: Arrival): Promise<boolean> {
  return (await planOf(peer, arrival)).name === 'keep';
}

async function planOf(peer: SendingPeer, arrival: Arrival): Promise<Plan> {
  const { mode, wanted, options } = arrival;
  const { version, folder } = options;
  // A content gets its name when its files open.
  const opening = earlierDeliveries(peer, arrival).filter(({ isOpening }) => isOpening);
  await Promise.allSettled(opening.map((each) => each.settled()));
  const isNameFree = isExact(mode) && (await isFree(peer, folder, visibleName(wanted.name!)));
  const same = peer.contents.get(formatInfoHash(wanted.infoHash));
  const all = earlierDeliveries(peer, arrival);
  if (same && mode === 'update' && !arrival.mayReplace(same)) {
    throw new OfferError(
      'ELSEWHERE',
      'its user has this version in another folder, and a peer lists each content once',
    );
  }
  if (same && (mode === 'plain' || !all.includes(same) || !isAtRest(same))) return { name: 'keep' };
  if (!version) return { name: 'download' };
  if (all.some((each) => each !== same && !isBefore(each, version))) {
    if (mode === 'plain') return { name: 'download' };
    throw new OfferError('OUTDATED', 'it has a later version of this path already');
  }
  const earlier = toReplace(all, arrival);
  if (!earlier || (isNameFree && !all.some(hasOwnName))) return { name: 'download' };
  if (earlier.isPausedByHand && mode === 'update') {
    throw new OfferError('PAUSED', 'its user has paused the earlier version');
  }
  return earlier !== same || (await needsRepair(same, version, mode)) ? { name: 'update', earlier } : { name: 'keep' };
}

async function isFree({ contents }: SendingPeer, folder: string, name: string): Promise<boolean> {
  const isListed = contents.all.some((each) => each.folder === folder && each.savedAs === name);
  return !isListed && !(await mayExist(join(folder, name)));
}

/** A followed path is left out, because its follower updates it. */
function earlierDeliveries({ contents, paths }: SendingPeer, { options, mayReplace }: Arrival): PeerContent[] {
  const { version } = options;
  if (!version) return [];
  const ofKey = contents.all.filter((each) => keyOf(each) === version.key && !each.versionDispute);
  return ofKey.filter((each) => !each.sharedPath && !paths.statusOf(each.sha1) && mayReplace(each));
}

/** Prefers the sender's own folder to one with a copy that another machine has passed on, and then the latest. */
function toReplace(all: readonly PeerContent[], { mode, options }: Arrival): PeerContent | undefined {
  const open = all.filter(({ download }) => download && (download.info.isFolder || mode !== 'plain'));
  const named = mode !== 'plain' && open.some(hasOwnName) ? open.filter(hasOwnName) : open;
  const inOrder = named.toSorted((a, b) => (a.version?.number ?? 0) - (b.version?.number ?? 0));
  return inOrder.findLast(({ folder }) => folder === options.folder) ?? inOrder.at(-1);
}

async function needsRepair(content: PeerContent, version: Version, mode: DeliveryMode): Promise<boolean> {
  const { missing, edited } = await changesOf(content);
  if (content.state === 'paused') return !content.isPausedByHand;
  if (content.state !== 'seeding') return false;
  return missing.length > 0 || (isExact(mode) && edited.length > 0) || isBefore(content, version);
}

/** Returns false while the content is on its way to its place, or its user holds it. */
function isAtRest({ download, update, isPausedByHand }: PeerContent): boolean {
  return download !== undefined && update?.state !== 'updating' && !isPausedByHand;
}

function isBefore(content: PeerContent, version: Version): boolean {
  return !content.version || succession(content.version, version) === 'newer';
}

/** A download that was restarted before its torrent arrived knows only the key. */
function keyOf({ version, versions }: PeerContent): string | undefined {
  return version?.key ?? versions.namedKey;
}
