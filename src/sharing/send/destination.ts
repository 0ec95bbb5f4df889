// Decides which entry an offer belongs to, in every mode. It starts and removes nothing, so a refusal costs no byte.
//
// The sender's earlier delivery is found first, by its key. Only then does the offered sha1 matter: in that entry it
// means that little is left to do, and in any other entry it is an obstacle, because a peer lists each sha1 once.
// The sender's user reads the refusals, so they name no path.

import { lstat, readdir } from 'node:fs/promises';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { succession, type Version } from '../../peer/base/versions/version.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { visibleName } from '../../peer/store/database/saved-name.ts';
import { codeOf } from '../../runtime/coded-error.ts';
import { mayExist } from '../base/may-exist.ts';
import type { PlacedEntry } from '../entries/entry.ts';
import { isDeliveryOver } from '../entries/entry-jobs.ts';
import type { Arrival } from './content-access.ts';
import { isExact } from './delivery-mode.ts';
import { followedBy } from './followed-offer.ts';
import { HandingInError, OfferError } from './offer-error.ts';
import { isAnswerOfEarlierClass } from './receipts.ts';
import { type Changes, changesOf, hasBegun, hasOwnName, nameOnDisk, publisherOf } from './received-content.ts';
import { otherKeysOf, replacementIn, requireNoRival } from './replaced-folder.ts';
import type { SendingPeer } from './sending-peer.ts';

/** `obsolete` are contents of earlier offers or hand-ins that must leave the list first. Their files stay. */
export type OfferDestination =
  /** The entry has the content, or is getting it. */
  /** `changes` is defined if the decision has just looked at the files. */
  | { readonly action: 'keep'; readonly content: PeerContent; readonly changes?: Changes | undefined }
  /** The entry's update is no longer wanted. It may yet switch, so the rest is decided once it has ended. */
  | { readonly action: 'cancel'; readonly entry: PlacedEntry }
  /** The entry compares its path with the version, fetches the difference, and switches. It may have only unlisted files. */
  | { readonly action: 'update'; readonly entry: PlacedEntry; readonly obsolete: readonly PeerContent[] }
  /** A new entry. It has nothing to compare, and so writes its files in place. */
  | { readonly action: 'add'; readonly saveAs?: string | undefined; readonly obsolete: readonly PeerContent[] };

const USERS_FILES = "its user's own files, which are not in its list";
const BLOCKED = "its user's own files, and by a download that they have stopped";

/** @throws {OfferError} NAME_TAKEN, ELSEWHERE, SHARED, OUTDATED, PAUSED, BUSY; as `changesOf` */
export async function destinationOf(peer: SendingPeer, arrival: Arrival): Promise<OfferDestination> {
  const { mode, wanted, options } = arrival;
  // A content gets its name when its files open.
  const opening = peer.contents.all.filter((each) => each.isOpening && each.name === wanted.name);
  await Promise.allSettled(opening.map((each) => each.settled()));
  const listed = peer.contents.get(formatInfoHash(wanted.infoHash));
  const same = listed && arrival.maySee(listed) ? listed : undefined;
  requireOpened(peer, arrival);
  const own = peer.contents.all.filter((each) => isEarlierDelivery(peer, arrival, each));

  if (mode === 'follow') {
    const here = own.filter(({ name, folder }) => name === wanted.name && folder === options.folder);
    const content = followedBy(peer, options.version!.key) ?? latestOf(here);
    if (!content && same) throw elsewhere(same);
    return content ? { action: 'keep', content } : { action: 'add', obsolete: [] };
  }

  const isOutdated = own.some((each) => each !== same && isSenders(arrival, each) && !isBefore(each, options.version!));
  if (isOutdated && mode !== 'plain') throw new OfferError('OUTDATED', 'it has a later version of this path already');
  const earlier = isOutdated ? undefined : toContinue(peer, own, same, arrival);
  const entry = earlier && peer.paths.at(earlier.place!);
  requireNoRival(peer, arrival, own, entry);
  if (same && hasBegun(same) && entry?.contents.includes(same)) return await withinEntry(peer, entry, same, arrival);
  if (same && !entry && isInPlace(same, own, arrival)) return { action: 'keep', content: same };

  // A version that never began would compete for the name. That of another folder can still arrive beside an entry.
  const competes = (each: PeerContent) => isSenders(arrival, each) || (!entry && each.folder === options.folder);
  const rivals = mode === 'plain' ? [] : own.filter((each) => each !== same && !hasBegun(each) && competes(each));
  const obsolete = [...new Set([...rivals, ...unbegunTries(peer, arrival)])];
  if (same && !givesWay(same, own, entry?.place.folder ?? options.folder)) throw elsewhere(same);
  if (same) obsolete.push(same);
  if (entry) return await updateOf(entry, arrival, obsolete);
  const place = { folder: options.folder, savedAs: visibleName(wanted.name) };
  const found = await inspectName(peer, arrival, obsolete);
  if (found === 'files') return { action: 'update', entry: peer.paths.at(place), obsolete };
  // An earlier run has begun this very download, which keeps its entry.
  const isRepeated =
    same?.folder === options.folder && own.includes(same) && isSenders(arrival, same) && !hasBegun(same);
  if (isRepeated && obsolete.length === 1) return { action: 'keep', content: same };
  return { action: 'add', obsolete, saveAs: found === 'empty folder' ? place.savedAs : undefined };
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
  // The sender proves its other folders only after the offer is accepted.
  if (offered.sequence !== undefined && mayHaveOtherFolder(peer, offered)) return true;
  // These modes undo edits even if the version is the same.
  const replaceable = isExact(mode) || mode === 'follow' ? own : older;
  return toContinue(peer, replaceable, undefined, arrival) !== undefined;
}

function mayHaveOtherFolder(peer: SendingPeer, arrival: Arrival): boolean {
  const isInReach = ({ folder, sent }: PeerContent): boolean =>
    !sent || sent.from === arrival.from || folder === arrival.options.folder;
  return otherKeysOf(peer, { ...arrival, isInReach }).length > 0;
}

/** Returns whether the sender has proven that it is the publisher of a download that the offer can mean. */
export function isSenders({ options, isInReach, isOriginOf }: Arrival, content: PeerContent): boolean {
  if (!options.version || publisherOf(content) !== options.version.key) return false;
  return !content.sharedPath && isInReach(content) && isOriginOf(content);
}

/** Returns the refusal if the first version of an entry has met other data in the files that were there. */
export function conflictOf(entry: PlacedEntry, content: PeerContent): OfferError | undefined {
  const isFirst = entry.next === content.sha1 && entry.present === undefined;
  return isFirst && isBlocked(content) ? nameTaken(`its user's own files: ${content.reason}`) : undefined;
}

/** Only an open download shows whose version it is. The offer would arrive beside its own earlier version. */
function requireOpened({ contents }: SendingPeer, { wanted, options }: Arrival): void {
  const sha1 = formatInfoHash(wanted.infoHash);
  const isNamesake = (each: PeerContent) =>
    each.sha1 !== sha1 && each.name === wanted.name && each.folder === options.folder;
  const hasFailedToOpen = (each: PeerContent) =>
    each.wanted.place !== undefined && !each.download && each.reason !== undefined;
  if (!contents.all.some((each) => isNamesake(each) && hasFailedToOpen(each))) return;
  throw new OfferError('PAUSED', 'it cannot open an earlier item of this name; its user must resume or remove that');
}

function nameTaken(by: string): OfferError {
  return new OfferError('NAME_TAKEN', `the name is taken there by ${by}; you can deliver it under another name`);
}

/** Their sender no longer has them, so they would wait forever. */
function unbegunTries({ contents }: SendingPeer, arrival: Arrival): PeerContent[] {
  const tries = arrival.continues?.flatMap((sha1) => contents.get(sha1) ?? []) ?? [];
  // A plain public offer may name no publisher, so only its name is known.
  const mayBeSenders = (each: PeerContent) =>
    isSenders(arrival, each) || (!each.isPrivate && !publisherOf(each) && each.expected?.name === arrival.wanted.name);
  return tries.filter((each) => !hasBegun(each) && mayBeSenders(each));
}

/** A followed path is left out, because its follower updates it. */
function isEarlierDelivery(peer: SendingPeer, arrival: Arrival, content: PeerContent): boolean {
  // A plain public offer replaces nothing but the earlier tries of its own command.
  const tries = [formatInfoHash(arrival.wanted.infoHash), ...(arrival.continues ?? [])];
  if (arrival.mode === 'plain' && !arrival.isPrivate && !tries.includes(content.sha1)) return false;
  const isProven = arrival.proven?.some(({ key }) => key === publisherOf(content)) === true;
  const isOfOtherFolder = isProven && !content.sharedPath && arrival.isInReach(content);
  if (!isSenders(arrival, content) && !isOfOtherFolder) return false;
  if (content.versionDispute || peer.paths.statusOf(content.sha1)) return false;
  return isExact(arrival.mode) || !isAnswerOfEarlierClass(peer, peer.paths.entries.of(content), content.sha1);
}

/** Chooses among the sender's earlier deliveries: by the name, the source path, the download folder, and then the latest. */
function toContinue(
  { paths }: SendingPeer,
  own: readonly PeerContent[],
  same: PeerContent | undefined,
  { mode, options, continues }: Arrival,
): PeerContent | undefined {
  const isInFolder = ({ folder }: PeerContent): boolean => folder === options.folder;
  const placed = own.filter(({ place }) => place !== undefined);
  const earlierTry = latestOf(placed.filter(({ sha1 }) => continues?.includes(sha1)));
  if (earlierTry) return earlierTry;
  if (mode === 'plain') {
    // A changed single file arrives beside the earlier one.
    const usable = placed.filter((each) => each === same || each.download?.info.isFolder);
    const nearest = preferring(usable, isInFolder);
    // A stored folder with receipts may have been diverted to a numbered name after a hand-out.
    const isOriginal = (each: PeerContent) => hasOwnName(each) && paths.entries.of(each)?.saved?.receipts !== undefined;
    return same && nearest.includes(same) ? same : latestOf(preferring(nearest, isOriginal));
  }
  const named = isExact(mode) ? placed.filter(hasOwnName) : preferring(placed, hasOwnName);
  const ofThisPath = preferring(named, (each) => publisherOf(each) === options.version?.key);
  return latestOf(preferring(ofThisPath, isInFolder));
}

/** The offered sha1 is the present or the next version of the sender's entry. */
async function withinEntry(
  peer: SendingPeer,
  entry: PlacedEntry,
  content: PeerContent,
  arrival: Arrival,
): Promise<OfferDestination> {
  const keep = { action: 'keep', content } as const;
  if (entry.next !== undefined) {
    // An interrupted update must not replace files that this run promises to keep.
    const { onEdit, onReplaced } = (await replacementIn(peer, entry, arrival)).style;
    const hasSamePolicy = entry.nextPolicy?.onEdit === onEdit && entry.nextPolicy?.onReplaced === onReplaced;
    const isWanted = entry.next === content.sha1 && hasSamePolicy && isSenders(arrival, content);
    return isWanted ? keep : { action: 'cancel', entry };
  }
  if (!content.download || content.isPausedByHand) return keep;
  const changes = arrival.mode === 'plain' ? undefined : await changesOf(content, entry);
  return (await needsRepair(entry, content, arrival, changes))
    ? await updateOf(entry, arrival, [])
    : { ...keep, changes };
}

/**
 * A download that only lacks pieces needs none: `checkAgain` resumes it.
 * @param changes undefined for a plain offer, which restores files without a repair
 */
async function needsRepair(
  entry: PlacedEntry,
  content: PeerContent,
  arrival: Arrival,
  changes: Changes | undefined,
): Promise<boolean> {
  const { mode, options } = arrival;
  // An idle peer needs no parser of manifests on this thread.
  const { lacksTree } = await import('./missing-tree.ts');
  if (!changes) {
    // A repair would rename the edits.
    const isIncomplete = content.state === 'seeding' && (await lacksTree(content, false));
    return isIncomplete && (await changesOf(content, entry)).edited.length === 0;
  }
  const { missing, edited } = changes;
  if (content.state === 'paused') return !content.isPausedByHand && !(await entry.versions.isUnfinished(content.sha1));
  if (content.state !== 'seeding') return false;
  if (missing.length > 0 || (isExact(mode) && edited.length > 0)) return true;
  // The same sha1 may have other links and modes in a later version, or in another folder.
  if (isBefore(content, options.version!) || !isSenders(arrival, content)) return true;
  return await lacksTree(content, isExact(mode));
}

async function updateOf(
  entry: PlacedEntry,
  { mode, isPrivate }: Arrival,
  obsolete: readonly PeerContent[],
): Promise<OfferDestination> {
  const shared = entry.contents.filter(({ sharedPath }) => sharedPath !== undefined);
  // A pupil may have handed in the whole folder. Once that is over, it gives way. No mode deletes her edits.
  if (!shared.every(({ sent, sha1 }) => sent && entry.saved?.deliveries?.[sha1])) {
    throw new OfferError('SHARED', 'its user shares the earlier version, so nobody else may change it');
  }
  const areHandedIn = () => shared.every(({ sha1 }) => !entry.sha1s.includes(sha1) || isDeliveryOver(entry, sha1));
  if (!areHandedIn()) throw new HandingInError(areHandedIn);
  // The user may have begun a public download without any offer.
  if (!isPrivate && entry.contents.some(({ isPausedByHand }) => isPausedByHand)) {
    throw new OfferError('PAUSED', 'its user has paused the earlier version');
  }
  // An update would rename the files that are in the way.
  const isRefused = mode === 'keep-edits' ? isBlocked : hasOnlyUsersFiles;
  if (!isPrivate && entry.contents.every((each) => !each.isStaged && isRefused(each)) && (await mayExist(entry.path))) {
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
  if (!hasBegun(same)) return same.expected !== undefined;
  return own.includes(same) && same.folder === folder && same.saveAs === undefined && !hasOwnName(same);
}

/**
 * Returns what a new entry would take over under the offered name. Most modes take a numbered name instead. An update
 * cannot, and a public download does so only beside another download.
 * @throws {OfferError} NAME_TAKEN
 */
async function inspectName(
  peer: SendingPeer,
  arrival: Arrival,
  obsolete: readonly PeerContent[],
): Promise<'nothing' | 'empty folder' | 'files'> {
  const { mode, isPrivate, wanted, options } = arrival;
  if (mode === 'plain' || (mode === 'keep-edits' && isPrivate)) return 'nothing';
  const savedAs = visibleName(wanted.name);
  const namesakes = peer.contents.all.filter((each) => each.folder === options.folder && nameOnDisk(each) === savedAs);
  // A plain offer that never began may be this sender's, and would hold the name forever.
  const holder = namesakes.find((each) => !obsolete.includes(each) && (hasBegun(each) || publisherOf(each)));
  if (holder && (isExact(mode) || hasOnlyUsersFiles(holder))) throw nameTaken(describeHolder(peer, holder, arrival));
  if (holder) return 'nothing';
  const entry = peer.paths.at({ folder: options.folder, savedAs });
  const record = await entry.record();
  if (record && isExact(mode) && record.sha1 !== formatInfoHash(wanted.infoHash))
    throw nameTaken("its user's own download");
  if (record || !(await mayExist(entry.path))) return 'nothing';
  // The system's message has the whole path, which the sender need not know.
  const unreadable = (cause: unknown): never => {
    throw new Error(`${wanted.name} cannot be read there (${codeOf(cause)})`, { cause });
  };
  const stats = await lstat(entry.path).catch(unreadable);
  if (stats.isFile()) return 'files';
  if (!stats.isDirectory()) throw nameTaken(USERS_FILES);
  return (await readdir(entry.path).catch(unreadable)).length === 0 ? 'empty folder' : 'files';
}

function describeHolder(peer: SendingPeer, holder: PeerContent, arrival: Arrival): string {
  const { isPrivate, options } = arrival;
  if (holder.sharedPath) return 'something that its user shares';
  if (peer.paths.statusOf(holder.sha1)) return 'something that its user follows';
  if (hasOnlyUsersFiles(holder)) return BLOCKED;
  if (!holder.download && holder.reason !== undefined) return 'a download whose files cannot be opened';
  if (holder.isPrivate !== isPrivate) return `a download that \`${isPrivate ? 'send' : 'share'}\` cannot replace`;
  if (holder.versionDispute) return 'a download that two publishers claim';
  const publisher = publisherOf(holder);
  if (publisher === undefined) return 'a download that nobody has signed';
  if (publisher === options.version?.key) return 'a delivery that only its original sender can update';
  return 'a delivery from another sender';
}

function elsewhere({ sharedPath, isPausedByHand }: PeerContent): OfferError {
  const limit = 'and a peer lists the same files only once; that user must first remove them from the list';
  if (sharedPath) return new OfferError('SHARED', `its user shares the same files, ${limit}`);
  const has = isPausedByHand ? 'has paused' : 'has';
  return new OfferError('ELSEWHERE', `its user ${has} the same files in another download, ${limit}`);
}

function isBefore(content: PeerContent, version: Version): boolean {
  return !content.version || succession(content.version, version) === 'newer';
}

function latestOf(contents: readonly PeerContent[]): PeerContent | undefined {
  return contents.toSorted((a, b) => (a.version?.number ?? 0) - (b.version?.number ?? 0)).at(-1);
}

function preferring(all: readonly PeerContent[], isBetter: (content: PeerContent) => boolean): readonly PeerContent[] {
  return all.some(isBetter) ? all.filter(isBetter) : all;
}
