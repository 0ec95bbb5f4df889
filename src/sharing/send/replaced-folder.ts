// An update may replace what the same sender has delivered from another folder. If that was an update too, the two are
// one item, such as a nightly build. Otherwise only their names are equal, and all earlier files stay visible.

import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { uncheckedVersion, VERSION_BYTES } from '../../peer/base/versions/version.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { visibleName } from '../../peer/store/database/saved-name.ts';
import type { PlacedEntry } from '../entries/entry.ts';
import type { ReceivedUpdate } from '../entries/entry-record.ts';
import type { UpdateStyle } from '../update/stage/staged-update.ts';
import type { Arrival } from './content-access.ts';
import { isExact, policyOf } from './delivery-mode.ts';
import { OfferError } from './offer-error.ts';
import { isAnswerOfEarlierClass } from './receipts.ts';
import { hasBegun, nameOnDisk, publisherOf } from './received-content.ts';
import type { SendingPeer } from './sending-peer.ts';

export interface Replacement {
  readonly style: UpdateStyle;
  /** The key of the present version, if that is from another folder. */
  readonly replacedKey?: string | undefined;
}

/** Returns the keys that may belong to other folders of the sender, the likeliest first. */
export function otherKeysOf({ contents }: SendingPeer, arrival: Arrival): string[] {
  const { wanted, options, isPrivate, isInReach } = arrival;
  const namesakes = contents.all.filter((each) => each.name === wanted.name && each.isPrivate === isPrivate);
  const received = namesakes.filter((each) => !each.sharedPath && isInReach(each));
  const distance = ({ folder, sent }: PeerContent) =>
    folder === options.folder ? 0 : sent?.from === arrival.from ? 1 : 2;
  const nearestFirst = received.sort((a, b) => distance(a) - distance(b));
  const keys = new Set(nearestFirst.flatMap((each) => publisherOf(each) ?? []));
  return [...keys].filter((key) => key !== options.version?.key);
}

/** It asks the database, because the present version is not in the list during a repair. */
export async function replacementIn(peer: SendingPeer, entry: PlacedEntry, arrival: Arrival): Promise<Replacement> {
  const { mode, options, proven = [] } = arrival;
  const style = policyOf(mode);
  const present = await entry.record();
  // Only parts would be replaced, and they are of no use to anybody.
  if (present && arrival.continues?.includes(present.sha1)) return { style: { ...style, onReplaced: 'discard' } };
  if (present && isAnswerOfEarlierClass(peer, entry, present.sha1)) {
    return { style: { ...style, onReplaced: 'keep', keepsUnchanged: true } };
  }
  const stored = present && (await peer.manager.storage.version(present.sha1));
  const key = stored && uncheckedVersion(stored.subarray(0, VERSION_BYTES))?.key;
  if (key === undefined || key === options.version?.key) return { style };
  const wasUpdate = entry.saved?.receivedUpdates?.some((each) => each.sha1 === present!.sha1 && each.key === key);
  if (wasUpdate) return { style, replacedKey: key };
  // A lineage does not record the option for each machine. So nothing is discarded, but nothing is doubled either.
  const isContinued = proven.some((each) => each.key === key && each.isContinued);
  return { style: { ...style, onReplaced: 'keep', keepsUnchanged: !isContinued }, replacedKey: key };
}

/**
 * Orders the deliveries of different folders that want one path. Of two updates, the later one wins. Any other delivery
 * finishes first, for as long as it makes progress.
 * @param own the sender's earlier deliveries @param entry the one that the offer would update
 * @throws {OfferError} OUTDATED, BUSY
 */
export function requireNoRival(
  peer: SendingPeer,
  arrival: Arrival,
  own: readonly PeerContent[],
  entry: PlacedEntry | undefined,
): void {
  const { mode, wanted, options, sequence } = arrival;
  const place = entry?.place ?? { folder: options.folder, savedAs: visibleName(wanted.name) };
  const there = peer.contents.all.filter((each) => each.folder === place.folder && nameOnDisk(each) === place.savedAs);
  for (const other of there) {
    const key = publisherOf(other);
    if (key !== undefined && key === options.version?.key) continue;
    const updates = peer.paths.at(place).saved?.receivedUpdates ?? [];
    const ofKey = updates.filter((each) => each.key === key);
    const isUpdate = ofKey.some((each) => each.sha1 === other.sha1);
    if (isExact(mode) && sequence !== undefined && own.includes(other)) {
      if (ofKey.some((each) => each.sequence > sequence)) {
        throw new OfferError('OUTDATED', 'it has a later update from another folder already');
      }
      if (isUpdate) continue;
    }
    if (other.sha1 === formatInfoHash(wanted.infoHash)) continue;
    // Of two new downloads, the one whose torrent comes first gets the name.
    const isUndecided = other.expected !== undefined && (!hasBegun(other) || key === undefined);
    const isRival = entry ? hasBegun(other) : isUndecided && (isExact(mode) || isUpdate);
    const isArriving = other.state !== 'seeding' && other.state !== 'paused' && !other.stall;
    if (isRival && isArriving)
      throw new OfferError('BUSY', 'another delivery of this name is still arriving; accept this one afterwards');
  }
}

/**
 * Records whether a content has come with `--update`. Without a record, its files are never discarded for another folder.
 * @throws {StoreError}
 */
export async function noteArrival({ paths }: SendingPeer, content: PeerContent, arrival: Arrival): Promise<void> {
  const { mode, wanted, options, sequence = 0 } = arrival;
  const { sha1, folder } = content;
  const key = options.version?.key;
  // Only an update is sure of its name before its files are open.
  const place = content.place ?? (isExact(mode) ? { folder, savedAs: visibleName(wanted.name) } : undefined);
  if (!place || (isExact(mode) && key !== publisherOf(content))) return;
  const entry = paths.at(place);
  // Until an update has switched, the same sha1 may be there under another key.
  const holds = (each: ReceivedUpdate) =>
    each.sha1 === sha1 ? entry.next === sha1 && each.key !== key : entry.sha1s.includes(each.sha1 ?? '');
  const before = entry.saved?.receivedUpdates ?? [];
  const all = before.filter(holds);
  if (isExact(mode) && key !== undefined) all.push({ sha1, key, sequence });
  // An earlier update of another folder must not undo a correction of this one either.
  for (const listedKey of new Set(entry.contents.map(publisherOf))) {
    const last = before.findLast((each) => each.key === listedKey);
    if (last && !all.some((each) => each.key === listedKey)) all.push({ key: last.key, sequence: last.sequence });
  }
  await entry.save({ receivedUpdates: all.length > 0 ? all : undefined }, false);
}
