// Decides which entry an offer belongs to, in every mode. It starts and removes nothing, so a refusal costs no byte.
//
// The sender's earlier delivery is found first, by its key. Only then does the offered sha1 matter: in that entry it
// means that little is left to do, and in any other entry it is an obstacle, because a peer lists each sha1 once.
// The sender's user reads the refusals, so they name no path.

import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { succession, type Version } from '../base/versions/version.ts';
import type { ContentGetOptions } from '../content/get-options.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { WantedContent } from '../content/wanted-content.ts';
import type { PlacedEntry } from '../paths/entry.ts';
import { isDeliveryOver } from '../paths/entry-jobs.ts';
import { mayExist } from '../paths/may-exist.ts';
import { visibleName } from '../store/ownership/saved-name.ts';
import { type DeliveryMode, isExact, policyOf } from './delivery-mode.ts';
import { followedBy } from './followed-offer.ts';
import { OfferError } from './offer-error.ts';
import { changesOf, hasOwnName, nameOnDisk } from './received-content.ts';
import type { SendingPeer } from './sending-peer.ts';

/** What an offer asks of this peer, whatever its route and its sender's release. */
export interface Arrival {
  readonly mode: DeliveryMode;
  readonly isPrivate: boolean;
  /** The sender's name, as it claims. */
  readonly from: string;
  readonly wanted: WantedContent & { readonly name: string };
  /** For a new download. Without a `version`, nothing is updated. */
  readonly options: Pick<ContentGetOptions, 'folder' | 'sent' | 'version' | 'publisher'>;
  /** Returns whether the sender may learn that the peer has this content. */
  readonly maySee: (content: PeerContent) => boolean;
  /** Returns whether a download is in a folder that this offer can mean. */
  readonly isInReach: (content: PeerContent) => boolean;
  /** Returns whether this is the original sender of a download that has the key of the version. */
  readonly isOriginOf: (content: PeerContent) => boolean;
}

/** `obsolete` are contents of earlier offers or hand-ins that must leave the list first. Their files stay. */
export type OfferDestination =
  /** The entry has the content, or is getting it. */
  | { readonly action: 'keep'; readonly content: PeerContent }
  /** The entry's update is no longer wanted. It may yet switch, so the rest is decided once it has ended. */
  | { readonly action: 'cancel'; readonly entry: PlacedEntry }
  | { readonly action: 'update'; readonly entry: PlacedEntry; readonly obsolete: readonly PeerContent[] }
  /** A new entry. */
  | { readonly action: 'add'; readonly obsolete: readonly PeerContent[] };

const USERS_FILES = "its user's own files, which are not in its list";
const BLOCKED = "its user's own files, and by a download that they have stopped";

/** @throws {OfferError} NAME_TAKEN, ELSEWHERE, SHARED, OUTDATED, PAUSED; as `changesOf` */
export async function destinationOf(peer: SendingPeer, arrival: Arrival): Promise<OfferDestination> {
  const { mode, wanted, options } = arrival;
  // A content gets its name when its files open.
  const opening = peer.contents.all.filter((each) => each.isOpening && each.name === wanted.name);
  await Promise.allSettled(opening.map((each) => each.settled()));
  const listed = peer.contents.get(formatInfoHash(wanted.infoHash));
  const same = listed && arrival.maySee(listed) ? listed : undefined;
  const own = peer.contents.all.filter((each) => isEarlierDelivery(peer, arrival, each));

  if (mode === 'follow') {
    const here = own.filter(({ name, folder }) => name === wanted.name && folder === options.folder);
    const content = followedBy(peer, options.version!.key) ?? latestOf(here);
    if (!content && same) throw elsewhere(same);
    return content ? { action: 'keep', content } : { action: 'add', obsolete: [] };
  }

  const isOutdated = own.some((each) => each !== same && !isBefore(each, options.version!));
  if (isOutdated && mode !== 'plain') throw new OfferError('OUTDATED', 'it has a later version of this path already');
  const earlier = isOutdated ? undefined : toContinue(own, same, arrival);
  const entry = earlier && peer.paths.at(earlier.place!);
  if (same && hasBegun(same) && entry?.contents.includes(same)) return await withinEntry(entry, same, arrival);
  if (same && !entry && isInPlace(same, own, arrival)) return { action: 'keep', content: same };

  // A version that never began would compete for the name.
  const obsolete = mode === 'plain' ? [] : own.filter((each) => each !== same && !hasBegun(each));
  if (same && !givesWay(same, own, entry?.place.folder ?? options.folder)) throw elsewhere(same);
  if (same) obsolete.push(same);
  if (entry) return await updateOf(entry, arrival, obsolete);
  if (isExact(mode)) await requireName(peer, arrival, obsolete);
  else if (mode === 'keep-edits' && !arrival.isPrivate) await requireNoUsersFiles(peer, arrival, obsolete);
  // An earlier run has begun this very download, which keeps its entry.
  const isRepeated = same?.folder === options.folder && own.includes(same) && !hasBegun(same);
  if (isRepeated && obsolete.length === 1) return { action: 'keep', content: same };
  return { action: 'add', obsolete };
}

/**
 * Returns whether `destinationOf` may let an offer replace files of an earlier delivery. It reads no file, so it can
 * answer while the user is asked. It looks in every folder, because the user may yet choose one.
 */
export function isCorrection(peer: SendingPeer, offered: Arrival): boolean {
  const arrival = { ...offered, isInReach: () => true };
  const { mode, wanted, options } = arrival;
  const sha1 = formatInfoHash(wanted.infoHash);
  const own = peer.contents.all.filter((each) => isEarlierDelivery(peer, arrival, each));
  const older = own.filter((each) => each.sha1 !== sha1 && isBefore(each, options.version!));
  // These modes undo edits even if the version is the same.
  const replaceable = isExact(mode) || mode === 'follow' ? own : older;
  return toContinue(replaceable, undefined, arrival) !== undefined;
}

/** Returns whether the sender has proven that it is the publisher of a download that the offer can mean. */
export function isSenders({ options, isInReach, isOriginOf }: Arrival, content: PeerContent): boolean {
  if (!options.version || publisherOf(content) !== options.version.key) return false;
  return !content.sharedPath && isInReach(content) && isOriginOf(content);
}

function nameTaken(by: string): OfferError {
  return new OfferError('NAME_TAKEN', `the name is taken there by ${by}; you can deliver it under another name`);
}

/** A followed path is left out, because its follower updates it. */
function isEarlierDelivery({ paths }: SendingPeer, arrival: Arrival, content: PeerContent): boolean {
  return isSenders(arrival, content) && !content.versionDispute && !paths.statusOf(content.sha1);
}

/** Chooses among the sender's earlier deliveries: by the name, then by the folder, and then the latest. */
function toContinue(
  own: readonly PeerContent[],
  same: PeerContent | undefined,
  { mode, options }: Arrival,
): PeerContent | undefined {
  const isInFolder = ({ folder }: PeerContent): boolean => folder === options.folder;
  const placed = own.filter(({ place }) => place !== undefined);
  if (mode === 'plain') {
    // A changed single file arrives beside the earlier one.
    const usable = placed.filter((each) => each === same || each.download?.info.isFolder);
    const nearest = preferring(usable, isInFolder);
    return same && nearest.includes(same) ? same : latestOf(nearest);
  }
  const named = isExact(mode) ? placed.filter(hasOwnName) : preferring(placed, hasOwnName);
  return latestOf(preferring(named, isInFolder));
}

/** The offered sha1 is the present or the next version of the sender's entry. */
async function withinEntry(entry: PlacedEntry, content: PeerContent, arrival: Arrival): Promise<OfferDestination> {
  const { mode, options } = arrival;
  const keep = { action: 'keep', content } as const;
  if (entry.next !== undefined) {
    // An interrupted update must not replace files that this run promises to keep.
    const { onEdit, onReplaced } = policyOf(mode);
    const hasSamePolicy = entry.nextPolicy?.onEdit === onEdit && entry.nextPolicy?.onReplaced === onReplaced;
    return entry.next === content.sha1 && hasSamePolicy ? keep : { action: 'cancel', entry };
  }
  if (mode === 'plain' || !content.download || content.isPausedByHand) return keep;
  return (await needsRepair(entry, content, options.version!, mode)) ? await updateOf(entry, arrival, []) : keep;
}

async function needsRepair(
  entry: PlacedEntry,
  content: PeerContent,
  version: Version,
  mode: DeliveryMode,
): Promise<boolean> {
  const { missing, edited } = await changesOf(content, entry);
  if (content.state === 'paused') return !content.isPausedByHand;
  if (content.state !== 'seeding') return false;
  // A later version of the same sha1 may have other links and modes.
  return missing.length > 0 || (isExact(mode) && edited.length > 0) || isBefore(content, version);
}

async function updateOf(
  entry: PlacedEntry,
  { mode, isPrivate }: Arrival,
  obsolete: readonly PeerContent[],
): Promise<OfferDestination> {
  const shared = entry.contents.filter(({ sharedPath }) => sharedPath !== undefined);
  // A pupil may have handed in the whole folder. Once that is over, it gives way to a correction that keeps her edits.
  const isHandedIn = ({ sent, sha1 }: PeerContent): boolean => sent !== undefined && isDeliveryOver(entry, sha1);
  if (!shared.every((each) => mode === 'keep-edits' && isHandedIn(each))) {
    throw new OfferError('SHARED', 'its user shares the earlier version, so nobody else may change it');
  }
  // The user may have begun a public download without any offer.
  if (!isPrivate && entry.contents.some(({ isPausedByHand }) => isPausedByHand)) {
    throw new OfferError('PAUSED', 'its user has paused the earlier version');
  }
  // An update would rename the files that are in the way.
  const isRefused = mode === 'keep-edits' ? isBlocked : hasOnlyUsersFiles;
  if (!isPrivate && entry.contents.every(isRefused) && (await mayExist(entry.path))) {
    throw nameTaken(BLOCKED);
  }
  return { action: 'update', entry, obsolete: [...obsolete, ...shared] };
}

/** Returns true for a download that has found its path taken by files that it has not written. */
function isBlocked({ download, reasonCode }: PeerContent): boolean {
  return (reasonCode === 'FILE_EXISTS' || reasonCode === 'FOLDER_EXISTS') && download?.userModified.length === 0;
}

function hasOnlyUsersFiles(content: PeerContent): boolean {
  return isBlocked(content) && content.download?.bytesDone === 0;
}

/** Returns whether the offered bytes are where this offer could have put them, although it has no entry to update. */
function isInPlace(same: PeerContent, own: readonly PeerContent[], { mode, options, isInReach }: Arrival): boolean {
  if (!isExact(mode) && !same.sharedPath) return same.isPreview || isInReach(same);
  // Its name is not chosen yet, and may be taken.
  if (!hasBegun(same) && givesWay(same, own, options.folder)) return false;
  return same.folder === options.folder && hasOwnName(same);
}

/**
 * Returns whether the offered sha1 may leave the list, to arrive in `folder` under its own name. That holds for an
 * offer that never began, and for the numbered copy that this sender has put beside that path.
 */
function givesWay(same: PeerContent, own: readonly PeerContent[], folder: string): boolean {
  if (same.isPausedByHand) return false;
  if (!hasBegun(same)) return same.offered !== undefined;
  return own.includes(same) && same.folder === folder && same.saveAs === undefined && !hasOwnName(same);
}

/** Makes sure that a new entry gets the offered name, and no numbered one. */
async function requireName(peer: SendingPeer, arrival: Arrival, obsolete: readonly PeerContent[]): Promise<void> {
  const holder = await holderOfName(peer, arrival, obsolete);
  if (holder) throw nameTaken(holder);
}

/** A public download takes a numbered name beside another download, but would stop halfway at the user's files. */
async function requireNoUsersFiles(
  peer: SendingPeer,
  arrival: Arrival,
  obsolete: readonly PeerContent[],
): Promise<void> {
  const holder = await holderOfName(peer, arrival, obsolete);
  if (holder === USERS_FILES || holder === BLOCKED) throw nameTaken(holder);
}

/** Describes what has the offered name in the download folder; undefined if a new entry can have it. */
async function holderOfName(
  peer: SendingPeer,
  arrival: Arrival,
  obsolete: readonly PeerContent[],
): Promise<string | undefined> {
  const { isPrivate, wanted, options } = arrival;
  const savedAs = visibleName(wanted.name);
  const namesakes = peer.contents.all.filter((each) => each.folder === options.folder && nameOnDisk(each) === savedAs);
  // A plain offer that never began may be this sender's, and would hold the name forever.
  const holder = namesakes.find((each) => !obsolete.includes(each) && (hasBegun(each) || publisherOf(each)));
  if (holder) return describeHolder(peer, holder, arrival);
  const entry = peer.paths.at({ folder: options.folder, savedAs });
  const record = await entry.record();
  if (record) return record.sha1 === formatInfoHash(wanted.infoHash) ? undefined : "its user's own download";
  if (!(await mayExist(entry.path))) return undefined;
  // A private content never joins existing files.
  if (isPrivate) return USERS_FILES;
  // Many peers only receive, and never need the code that makes torrents.
  const { isEmptyOrEqual } = await import('./unlisted-files.ts');
  return (await isEmptyOrEqual(entry.path, wanted, peer.scope)) ? undefined : USERS_FILES;
}

function describeHolder({ paths }: SendingPeer, holder: PeerContent, { isPrivate, options }: Arrival): string {
  if (holder.sharedPath) return 'something that its user shares';
  if (paths.statusOf(holder.sha1)) return 'something that its user follows';
  if (hasOnlyUsersFiles(holder)) return BLOCKED;
  if (!holder.download && holder.reason !== undefined) return 'a download whose files cannot be opened';
  if (holder.isPrivate !== isPrivate) return `a download that \`${isPrivate ? 'send' : 'share'}\` cannot replace`;
  if (holder.versionDispute) return 'a download that two publishers claim';
  const publisher = publisherOf(holder);
  if (publisher === undefined) return 'a download that nobody has signed';
  if (publisher === options.version?.key) return 'a delivery that only its original sender can update';
  return 'a delivery from another sender, or from another source folder';
}

function elsewhere({ sharedPath, isPausedByHand }: PeerContent): OfferError {
  const limit = 'and a peer lists the same files only once; that user must first remove them from the list';
  if (sharedPath) return new OfferError('SHARED', `its user shares the same files, ${limit}`);
  const has = isPausedByHand ? 'has paused' : 'has';
  return new OfferError('ELSEWHERE', `its user ${has} the same files in another download, ${limit}`);
}

/** Returns false for a new download that still waits for its torrent, and so has nothing on the disk. */
function hasBegun({ hasTorrent, isStaged }: PeerContent): boolean {
  return hasTorrent || isStaged;
}

function isBefore(content: PeerContent, version: Version): boolean {
  return !content.version || succession(content.version, version) === 'newer';
}

/** A download that was restarted before its torrent arrived knows only the key. */
function publisherOf({ version, versions }: PeerContent): string | undefined {
  return version?.key ?? versions.namedKey;
}

function latestOf(contents: readonly PeerContent[]): PeerContent | undefined {
  return contents.toSorted((a, b) => (a.version?.number ?? 0) - (b.version?.number ?? 0)).at(-1);
}

function preferring(all: readonly PeerContent[], isBetter: (content: PeerContent) => boolean): readonly PeerContent[] {
  return all.some(isBetter) ? all.filter(isBetter) : all;
}
