// Opens the parts of a content on the writing thread. A new share and any other content find their files in different
// ways. After that, both open their store alike.

import { lstatSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { foldCase } from '../../../bittorrent/torrent-paths.ts';
import { atOnce } from '../../../runtime/steps.ts';
import { DiskFiles, type DiskFilesOptions, type FileCalls } from '../../disk/disk-files.ts';
import { awayDisk, diskGuard, isMountPoint, mountAround, mountsOf, unmountedError } from '../../disk/mount-points.ts';
import type { StateTable } from '../../disk/state-table.ts';
import { isWorthRetrying } from '../../disk/tree/not-copied.ts';
import { infoSavedAs } from '../base/content-info.ts';
import type { PeerDatabase, Saved } from '../database/database.ts';
import { earlierVersions } from '../database/earlier-version.ts';
import type { ContentToOpen, OpenedContent } from '../messages/storage-messages.ts';
import { noteFormerFiles } from '../ownership/migrations/former-files.ts';
import { stillAsHashed } from '../ownership/verified-files.ts';
import { AppliedManifest } from '../pieces/applied-manifest.ts';
import { PieceStore } from '../pieces/piece-store.ts';
import { type Placed, placeDownload, placedAs, placedAsBefore } from '../pieces/place-content.ts';
import type { KnownDisks } from './known-disks.ts';
import { type ContentParts, saveManifest, type Writer } from './writable-content.ts';

/** The writing thread, and its other contents. */
export interface Opener {
  readonly writer: Writer;
  readonly calls: FileCalls;
  readonly disks: KnownDisks;
  readonly isOpen: (sha1: string) => boolean;
  /** @param fullPath see `ContentParts` */
  readonly hasOpenAt: (fullPath: string) => boolean;
  readonly partsOf: (sha1: string) => ContentParts | undefined;
}

export interface OpenedParts {
  readonly parts: ContentParts;
  readonly opened: OpenedContent;
}

/** Where the files of a content are. Its row in the database says so already. */
interface Located extends Pick<ContentParts, 'info' | 'files' | 'isBehindLink' | 'mounts' | 'requireDisks'> {
  readonly placed: Placed;
  readonly saved: Saved;
  /** See `PieceStoreOptions`. */
  readonly carried: StateTable | undefined;
}

/** @param installed the states that an update has just handed over */
export function openParts(
  opener: Opener,
  wanted: ContentToOpen,
  torrent: ContentInfo,
  installed?: StateTable,
): OpenedParts {
  const located =
    wanted.purpose === 'share' ? locateShare(opener, wanted, torrent) : locateOther(opener, wanted, torrent);
  const parts = openStore(opener, wanted, torrent, { ...located, carried: located.carried ?? installed });
  return { parts, opened: describe(opener.writer, wanted, located, parts) };
}

/** Its torrent was just made from the user's files, which have their own names. */
function locateShare(opener: Opener, wanted: ContentToOpen, info: ContentInfo): Located {
  const { database } = opener.writer;
  const { sha1, folder, metainfo, follows, copies, version } = wanted;
  const { states, unreadPieces, areCopies } = wanted.hashed!;
  const { name } = info;
  const files = diskOf(opener, wanted, { createsFolder: false, follows, copies });
  const former = formerOf(database, sha1, files, info);
  const earlier = former ? undefined : opener.partsOf(wanted.replaces ?? '');
  const replaced = earlier?.fullPath === fullPathOf(folder, name) ? earlier : undefined;
  const placed = placedAs(name, new Map());
  const saved = { name, isShared: true, follows };
  // The states of another path's files would make these look edited.
  const hasOtherRows = database.saved(sha1)?.isShared && !database.savedAs(folder, name).includes(sha1);
  const save = () => {
    if (hasOtherRows) database.removeContent(sha1);
    database.saveContent({ sha1, folder, metainfo, renamed: placed.renamed }, saved, {
      version,
      replaces: replaced?.sha1,
    });
    database.saveSharedAs(sha1, areCopies ? 'copies' : 'originals', !info.sent);
    database.saveMounts(sha1, mountOfShare(folder, name));
  };
  if (hasOtherRows) database.together(save);
  else saveRow(database, former, save);
  saveGivenManifest(database, wanted, info, replaced?.sha1);
  let carried: StateTable | undefined;
  if (replaced) carried = database.withoutSyncs(() => replaced.store.carry(info, states));
  // No later run will trust these rows, so the user's files need neither a sync nor entries in FILE.
  else if (!former && database.isTemporary) carried = stillAsHashed(info, files, states, unreadPieces);
  return { info, files, placed, saved, carried, isBehindLink: false, mounts: undefined, requireDisks: ignoreDisks };
}

/** A download, or a share of an earlier run. */
function locateOther(opener: Opener, wanted: ContentToOpen, torrent: ContentInfo): Located {
  const { database } = opener.writer;
  const { sha1, folder, metainfo, copies, version } = wanted;
  const isAsked = wanted.purpose === 'get';
  const before = database.saved(sha1);
  // The folder of a shared content may be on a drive that is not mounted. A content without a row in SAVED may be shared.
  const isSource = !isAsked && (before?.isShared ?? database.hasContent(sha1));
  if (!database.hasContent(sha1)) opener.disks.require(folder);
  const recorded = isAsked ? undefined : requireMounted(opener, wanted, torrent);
  // A share has no disks to guard, and the closure would keep the variables of this function in memory.
  const beforeCreating = isSource && before ? ignoreDisks : () => requireDisks();
  const plain = diskOf(opener, wanted, { createsFolder: !isSource, beforeCreating });
  const former = formerOf(database, sha1, plain, torrent);
  const placed = (isSource ? placedAsBefore(database, sha1) : undefined) ?? place(opener, wanted, torrent, former);
  const { name, renamed } = placed;
  const lstat = () => lstatSync(join(folder, name), { throwIfNoEntry: false });
  // A share whose files were deleted becomes a download when the user gets them again.
  const isShared = former?.isShared === true && (!isAsked || lstat() !== undefined);
  const wasBehindLink = former?.isShared === false && former.follows !== undefined;
  const isBehindLink = wasBehindLink && (!isAsked || lstat()?.isSymbolicLink() === true);
  const follows = isShared || isBehindLink ? former.follows : undefined;
  const saved = { name, isShared, follows };
  const isRestored =
    !isShared && before?.isShared && !database.sharedAs(sha1) && database.savedAs(folder, name).includes(sha1);
  saveRow(database, former, () => {
    database.saveContent({ sha1, folder, metainfo, renamed }, saved, { version });
    if (isRestored) database.saveSharedAs(sha1, wanted.hashed?.areCopies ? 'copies' : 'originals');
  });
  const info = infoSavedAs(torrent, name, renamed);
  const isKnown = recorded !== undefined || (isShared && lstat() === undefined);
  const findMounts = () => (isShared ? mountOfShare(folder, name) : mountsOf(folder, info.files));
  const all = isKnown ? recorded : findMounts();
  if (!isKnown) database.withoutSyncs(() => database.saveMounts(sha1, all!));
  const mounts = isShared ? undefined : all;
  opener.disks.forget(sha1);
  // The user may have moved the files off a disk.
  opener.disks.note(sha1, mounts?.filter((mount) => isMountPoint(mount)) ?? []);
  const requireDisks = mounts ? diskGuard(mounts, join(folder, name)) : ignoreDisks;
  saveGivenManifest(database, wanted, info);
  const files = follows || copies ? diskOf(opener, wanted, { follows, copies }) : plain;
  return { info, files, placed, saved, carried: undefined, isBehindLink, mounts, requireDisks };
}

/** A share still opens without a disk that is mounted inside it, and serves its other files. */
function mountOfShare(folder: string, name: string): string[] {
  return mountAround(join(realpathSync(folder), name));
}

/** Returns the mount points that a content has recorded. @throws {FileError} UNMOUNTED */
function requireMounted({ writer, disks }: Opener, { sha1, folder }: ContentToOpen, torrent: ContentInfo) {
  const { database } = writer;
  const mounts = database.mounts(sha1, folder);
  const name = database.saved(sha1)?.name;
  const away =
    mounts && awayDisk(mounts, folder, () => infoSavedAs(torrent, name, database.renamed(sha1)?.paths).files);
  if (!away) return mounts;
  disks.note(sha1, [away]);
  throw unmountedError(away, join(folder, name!));
}

/** Chooses the names of a download. That may create trial files. */
function place(
  { writer, isOpen, hasOpenAt }: Opener,
  wanted: ContentToOpen,
  info: ContentInfo,
  former?: Saved,
): Placed {
  const { sha1, folder, saveAs, hashed } = wanted;
  if (hashed && saveAs) return placedAs(saveAs, new Map());
  const { database } = writer;
  const mayBeOpen = (name: string) => hasOpenAt(fullPathOf(folder, name));
  return placeDownload({
    info,
    sha1,
    former: wanted.isCrossSeed ? saveAs : former?.name,
    folder,
    wanted: saveAs,
    database,
    isOpen,
    mayBeOpen,
  });
}

function openStore(
  { writer, calls }: Opener,
  wanted: ContentToOpen,
  torrent: ContentInfo,
  located: Located,
): ContentParts {
  const { database } = writer;
  const { sha1, folder, purpose, hashed, isSequential } = wanted;
  const { info, files, saved, carried, isBehindLink, mounts, requireDisks } = located;
  const store = PieceStore.open({ database, files, info, purpose, isSequential, carried });
  try {
    if (hashed) store.adopt(hashed.states, hashed.areCopies);
  } finally {
    files.close();
  }
  const keepsAttributes = saved.isShared || isBehindLink;
  const applied = keepsAttributes
    ? undefined
    : new AppliedManifest({ database, store, info, folder: files.folder, calls });
  if (purpose === 'get' && isWorthRetrying(database.notCopied(sha1) ?? [])) applied?.reopen();
  const fullPath = fullPathOf(folder, saved.name);
  return { sha1, store, torrent, info, files, applied, isBehindLink, mounts, requireDisks, fullPath };
}

function describe(
  { database, scope }: Writer,
  { folder }: ContentToOpen,
  located: Located,
  parts: ContentParts,
): OpenedContent {
  const { sha1, store, torrent, applied } = parts;
  const { name, firstChoice, renamed } = located.placed;
  const { isShared, follows } = located.saved;
  const { have, unverified } = store;
  if (renamed.size > 0) scope.logger.info({ sha1 }, `${renamed.size} files of ${name} have other names on this disk`);
  scope.logger.info(
    { sha1 },
    `opened ${name} in ${folder}: ${have.count} of ${torrent.pieceCount} pieces are there, ${unverified.count} must be checked`,
  );
  const query = { info: torrent, sha1, savedAs: name, wanted: firstChoice, folder, database };
  return {
    savedAs: name,
    renamed,
    follows,
    notCopied: isShared ? undefined : database.notCopied(sha1),
    added: database.added(sha1),
    seeding: database.seeding(sha1),
    unwanted: store.unwanted.bytes.slice(),
    isShared,
    manifestHash: database.manifestHash(sha1),
    version: database.version(sha1),
    earlier: have.isFull ? [] : earlierVersions(query),
    states: store.takeStates(),
    changes: store.takeChanges(),
    parts: store.names.shared,
    have: have.bytes.slice(),
    unverified: unverified.bytes.slice(),
    isSettled: store.isSettled && applied?.isDone !== false,
  };
}

/** Returns how an earlier run has saved a content; undefined if it is new. */
function formerOf(database: PeerDatabase, sha1: string, files: DiskFiles, info: ContentInfo): Saved | undefined {
  return database.saved(sha1) ?? (database.hasContent(sha1) ? noteFormerFiles({ database, files, info }) : undefined);
}

/** Opening the store of a new content syncs the database. */
function saveRow(database: PeerDatabase, former: Saved | undefined, save: () => void): void {
  if (former) save();
  else database.withoutSyncs(() => database.together(save));
}

function saveGivenManifest(
  database: PeerDatabase,
  { sha1, manifest }: ContentToOpen,
  info: ContentInfo,
  replaces?: string,
): void {
  const content = { sha1, info, applied: undefined };
  if (manifest) database.withoutSyncs(() => atOnce(saveManifest(database, content, manifest, replaces)));
}

function diskOf({ writer, calls }: Opener, { folder }: ContentToOpen, options: Partial<DiskFilesOptions>): DiskFiles {
  return new DiskFiles({ folder, calls, now: writer.scope.clock.now, ...options });
}

function ignoreDisks(): void {}

/** Returns the same text for all names that some file system takes for the same. */
function fullPathOf(folder: string, name: string): string {
  return `${folder}/${foldCase(name)}`;
}
