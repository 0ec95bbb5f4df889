import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import { foldCase } from '../../../bittorrent/torrent-paths.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { atOnce } from '../../../runtime/steps.ts';
import { DiskFiles, type FileCalls } from '../../disk/disk-files.ts';
import { awayDisk, diskGuard, mountsOf, unmountedError } from '../../disk/mount-points.ts';
import { isWorthRetrying } from '../../disk/tree/not-copied.ts';
import type { Place } from '../../disk/work-folders/place.ts';
import { AppliedManifest } from '../applied-manifest.ts';
import { ChunkStore } from '../chunk-store.ts';
import { noteFormerFiles } from '../compat/former-files.ts';
import type { PeerDatabase } from '../database.ts';
import { earlierVersions, storedVersion } from '../earlier-version.ts';
import { infoSavedAs, knownInfo } from '../known-info.ts';
import type { StateList } from '../ownership/state-list.ts';
import { stillAsHashed } from '../ownership/verified-files.ts';
import { placeDownload, placedAs, placedAsBefore } from '../place-content.ts';
import { installRecord, type LiveRecord, liveRecord, type NewRecord } from '../stage/records.ts';
import { type ContentToOpen, notOpen, type OpenedContent } from './storage-messages.ts';
import { type ContentParts, saveManifest, WritableContent, type Writer } from './writable-content.ts';

/** Other processes cannot write to the database while a share of at most this size is synced. */
const SMALL_SHARE_BYTES = 1 << 20;
/** Unused shares become dormant when there are this many, so that they need only one transaction. */
export const DORMANT_TOGETHER = 128;

/** A complete share without its `ChunkStore`, which takes most of its memory. Its rows are as after a clean stop. */
interface DormantShare {
  readonly parts: Omit<ContentParts, 'store'>;
  /** In which its files were verified. */
  readonly states: StateList;
}

/** The contents that are open on the writing thread. */
export class OpenContents {
  readonly #writer: Writer;
  readonly #calls: FileCalls;
  /** By sha1. */
  readonly #open = new Map<string, WritableContent>();
  /** The sha1s of the complete shares in `#open` that no call has needed since they were opened. */
  readonly #unused = new Set<string>();
  /** By sha1. For callers they are still open, and `find` brings them back. */
  readonly #dormant = new Map<string, DormantShare>();
  /** The number of open contents in each place. */
  readonly #places = new Map<string, number>();
  /** See `expectInstall`. */
  readonly #replaced = new Map<string, ChunkStore>();

  constructor(scope: Scope, database: PeerDatabase, native: FileCalls | undefined) {
    this.#writer = { scope, database };
    this.#calls = {
      ...native,
      writeDirectly: (fd, offset, bytes) => this.#writer.direct?.write(fd, offset, bytes) ?? false,
    };
    scope.defer(() => {
      for (const content of this.#open.values()) content.release();
    });
  }

  find(sha1: string): WritableContent | undefined {
    this.#unused.delete(sha1);
    return this.#open.get(sha1) ?? this.#wake(sha1);
  }

  /** Closes the files of a content that has become idle, and frees its manifest. */
  forgetFiles(sha1: string): void {
    const content = this.#open.get(sha1);
    content?.endGroup();
    content?.parts.applied?.rest();
  }

  /** @throws {StoreError} NOT_OPEN */
  get(sha1: string): WritableContent {
    const content = this.find(sha1);
    if (!content) throw notOpen(sha1);
    return content;
  }

  /** @param userModified defined if the records of an open content can be trusted; see `NextVersion` */
  liveRecord(sha1: string, userModified: readonly number[] | undefined): LiveRecord {
    const content = this.find(sha1);
    content?.endGroup();
    const record = liveRecord(this.#writer.database, sha1);
    const edited = content?.parts.store.edited;
    if (!edited) return record;
    const { store, info } = content.parts;
    // The database doubts the last group until the content is closed.
    const chunks = Array.from(store.have, (piece) => piece * info.pieceLength);
    return { ...record, chunks, suspects: userModified && [...edited, ...userModified] };
  }

  /** Keeps what an open content knows of its files beyond its `close`, until `install`. */
  expectInstall(sha1: string): void {
    const content = this.find(sha1);
    if (content) this.#replaced.set(sha1, content.parts.store);
  }

  /** @returns `ChunkStoreOptions.carried` */
  install(place: Place, from: string, record: NewRecord): StateList {
    const proven = this.#replaced.get(from)?.provenStates();
    this.#replaced.delete(from);
    return installRecord(this.#writer.database, place, from, record, proven);
  }

  /** @param installed what `install` has just returned for it */
  open(wanted: ContentToOpen, installed?: StateList): OpenedContent {
    const { database } = this.#writer;
    if (this.#unused.size >= DORMANT_TOGETHER) this.#makeDormant();
    const open = () => this.#openParts(wanted, installed);
    // Each step has its own transaction otherwise, and these are most of what a small file costs.
    const { parts, opened } = isSmallNewShare(database, wanted) ? database.atomically(open) : open();
    const { sha1, fullPath, info } = parts;
    this.#places.set(fullPath, (this.#places.get(fullPath) ?? 0) + 1);
    this.#dormant.delete(sha1);
    this.#open.set(sha1, new WritableContent(this.#writer, parts));
    const isOriginal = opened.isShared && !wanted.isRequested && database.sharedAs(sha1) === 'originals';
    if (isOriginal && opened.isSettled && !info.isFolder) this.#unused.add(sha1);
    else this.#unused.delete(sha1);
    return opened;
  }

  #openParts(wanted: ContentToOpen, installed: StateList | undefined): { parts: ContentParts; opened: OpenedContent } {
    const { database, scope } = this.#writer;
    const { sha1, folder, metainfo, saveAs, hashed, isRequested = false, isSequential, manifest, version } = wanted;
    const isShared = hashed !== undefined && !hashed.isDownload;
    const torrent = knownInfo({ sha1, metainfo });
    const saved = database.saved(sha1);
    const isOfFirstRelease = !saved && database.hasContent(sha1);
    // The folder of a shared content may be on a drive that is not mounted. Release 0.1.0 did not record which contents
    // are shared.
    const isSource = isShared || (!isRequested && (saved?.isShared ?? isOfFirstRelease));
    let mounts = isSource || isRequested ? undefined : database.mounts(sha1, folder);
    const away = mounts && awayDisk(mounts, folder, () => knownInfo(storedVersion(database, sha1)!).files);
    if (away) throw unmountedError(away, join(folder, saved!.name));
    const disk = { folder, calls: this.#calls, now: scope.clock.now };
    // A share has no disks to guard, and the closure would keep the variables of this method in memory.
    const beforeCreating = isSource && !isOfFirstRelease ? ignoreDisks : () => requireDisks();
    const plain = new DiskFiles({ ...disk, createsFolder: !isSource, beforeCreating });
    const former = isOfFirstRelease ? noteFormerFiles({ database, files: plain, info: torrent }) : saved;
    const isOpen = (other: string) => this.#open.has(other) || this.#dormant.has(other);
    const mayBeOpen = (name: string) => this.#places.has(fullPathOf(folder, name));
    // Choosing names may create trial files.
    const hashedName = hashed && (isShared ? torrent.name : saveAs);
    const known = hashedName ? placedAs(hashedName, new Map()) : isSource ? placedAsBefore(database, sha1) : undefined;
    const { name, firstChoice, renamed } =
      known ??
      placeDownload({ info: torrent, sha1, former: former?.name, folder, wanted: saveAs, database, isOpen, mayBeOpen });
    const isNewCopy = () => isRequested && !lstatSync(join(folder, name), { throwIfNoEntry: false });
    const isOfUser = isShared || (former?.isShared === true && !isNewCopy());
    const isLink = () => lstatSync(join(folder, name), { throwIfNoEntry: false })?.isSymbolicLink() === true;
    const isAtomic =
      !isOfUser && former?.isShared === false && former.follows !== undefined && (!isRequested || isLink());
    const follows = isShared ? wanted.follows : isOfUser || isAtomic ? former?.follows : undefined;
    const files = follows || wanted.copies ? new DiskFiles({ ...disk, follows, copies: wanted.copies }) : plain;
    const fullPath = fullPathOf(folder, name);
    const earlierShare = isShared && !former ? this.find(wanted.replaces ?? '')?.parts : undefined;
    const replaced = earlierShare?.fullPath === fullPath ? earlierShare : undefined;
    const replaces = replaced?.sha1;
    const how = { name, isShared: isOfUser, follows };
    // A share whose files were deleted becomes a download when the user gets them again.
    const isRestored =
      !isOfUser && saved?.isShared && !database.sharedAs(sha1) && database.savedAs(folder, name).includes(sha1);
    // The states of another path's files would make these look edited.
    const hasOtherRows = isShared && saved?.isShared && !database.savedAs(folder, name).includes(sha1);
    const save = () => {
      if (hasOtherRows) database.removeContent(sha1);
      database.saveContent({ sha1, folder, metainfo, renamed }, how, { version, replaces });
      if (isShared || isRestored) database.saveSharedAs(sha1, hashed?.areCopies ? 'copies' : 'originals');
    };
    // Opening the store of a new content syncs the database.
    if (hasOtherRows) database.together(save);
    else if (former) save();
    else database.withoutSyncs(() => database.together(save));
    const info = infoSavedAs(torrent, name, renamed);
    if (!isOfUser && !mounts) {
      mounts = mountsOf(folder, info.files);
      database.withoutSyncs(() => database.saveMounts(sha1, mounts!));
    }
    const requireDisks = mounts ? diskGuard(mounts, join(folder, name)) : ignoreDisks;
    if (manifest)
      database.withoutSyncs(() =>
        atOnce(saveManifest(database, { sha1, info, applied: undefined }, manifest, replaces)),
      );
    const purpose = isShared ? 'share' : isRequested ? 'get' : 'resume';
    let carried = installed;
    if (replaced) carried = this.#carry(replaced.store, info, hashed!.states);
    // No later run will trust these rows, so the user's files need neither a sync nor entries in FILE.
    else if (isShared && !former && database.isTemporary) carried = stillAsHashed(info.files, files, hashed.states);
    const store = ChunkStore.open({ database, files, info, purpose, isSequential, carried, hashed: hashed?.states });
    try {
      if (hashed) store.adopt(hashed.states, hashed.areCopies);
    } finally {
      files.close();
    }
    const applied =
      isOfUser || isAtomic
        ? undefined
        : new AppliedManifest({ database, store, info, folder: files.folder, calls: this.#calls });
    const notCopied = isOfUser ? undefined : database.notCopied(sha1);
    if (isRequested && notCopied && isWorthRetrying(notCopied)) applied?.reopen();
    const earlier = store.have.isFull
      ? []
      : earlierVersions({ info: torrent, sha1, savedAs: name, wanted: firstChoice, folder, database });
    const parts = { sha1, store, info, files, applied, isAtomic, mounts, requireDisks, fullPath };
    if (renamed.size > 0) scope.logger.info({ sha1 }, `${renamed.size} files of ${name} have other names on this disk`);
    const { have, doubtful } = store;
    scope.logger.info(
      { sha1 },
      `opened ${name} in ${folder}: ${have.count} of ${torrent.pieceCount} pieces are there, ${doubtful.count} must be checked`,
    );
    const opened: OpenedContent = {
      savedAs: name,
      renamed,
      follows,
      notCopied,
      added: database.added(sha1),
      unwanted: store.unwanted.bytes.slice(),
      isShared: isOfUser,
      manifestHash: database.manifestHash(sha1),
      version: database.version(sha1),
      earlier,
      states: store.takeStates(),
      news: store.takeNews(),
      parts: store.names.shared,
      have: have.bytes.slice(),
      doubtful: doubtful.bytes.slice(),
      isSettled: store.isSettled && applied?.isDone !== false,
    };
    return { parts, opened };
  }

  #makeDormant(): void {
    const { database, scope } = this.#writer;
    const unused = Array.from(this.#unused, (sha1) => this.#open.get(sha1)!.parts);
    this.#unused.clear();
    const close = () => {
      for (const { store } of unused) store.close();
    };
    try {
      database.withoutSyncs(() => database.together(close));
    } catch (error) {
      // The stores still work. Without the record of a clean stop, the next start hashes their files again.
      scope.logger.warn({ err: error }, 'cannot save the state of idle shares');
      return;
    }
    for (const { store, ...parts } of unused) {
      this.#open.delete(parts.sha1);
      this.#dormant.set(parts.sha1, { parts, states: store.provenStates() });
    }
  }

  /** Looks at no file, so the caller finds an edit just as it would have with the former store. */
  #wake(sha1: string): WritableContent | undefined {
    const dormant = this.#dormant.get(sha1);
    if (!dormant) return undefined;
    const { files, info } = dormant.parts;
    const store = ChunkStore.open({ database: this.#writer.database, files, info, carried: dormant.states });
    const content = new WritableContent(this.#writer, { ...dormant.parts, store });
    this.#dormant.delete(sha1);
    this.#open.set(sha1, content);
    return content;
  }

  /**
   * The closures of `#openParts` share their variables, and some last as long as the content. If one of them named the
   * earlier store, each version would keep all earlier ones in memory.
   */
  #carry(earlier: ChunkStore, ...next: Parameters<ChunkStore['carry']>): StateList | undefined {
    return this.#writer.database.withoutSyncs(() => earlier.carry(...next));
  }

  /** Closes a content cleanly. */
  close(sha1: string): void {
    const content = this.get(sha1);
    try {
      content.parts.store.close();
    } finally {
      this.#forget(content);
    }
  }

  /** Tries all contents. @returns their errors */
  closeAll(): unknown[] {
    const failures: unknown[] = [];
    for (const sha1 of this.#open.keys()) {
      try {
        this.close(sha1);
      } catch (error) {
        failures.push(error);
      }
    }
    return failures;
  }

  async remove(sha1: string, deletesFiles: boolean): Promise<void> {
    // A content whose files could not be opened has rows too.
    const content = this.find(sha1);
    try {
      if (deletesFiles) await content?.deleteFiles();
    } finally {
      if (content) this.#forget(content);
      this.#writer.database.removeContent(sha1);
    }
  }

  #forget(content: WritableContent): void {
    const { sha1, fullPath } = content.parts;
    this.#open.delete(sha1);
    const others = this.#places.get(fullPath)! - 1;
    if (others > 0) this.#places.set(fullPath, others);
    else this.#places.delete(fullPath);
    content.release();
  }
}

/** A later version does not count: it takes over from the earlier one in memory too, which no rollback would undo. */
function isSmallNewShare(database: PeerDatabase, { sha1, metainfo, hashed, replaces }: ContentToOpen): boolean {
  if (!hashed || hashed.isDownload || replaces !== undefined || database.hasContent(sha1)) return false;
  const { files, size } = knownInfo({ sha1, metainfo });
  return files.length === 1 && size <= SMALL_SHARE_BYTES;
}

function ignoreDisks(): void {}

/** Returns the same text for all names that some file system takes for the same. */
function fullPathOf(folder: string, name: string): string {
  return `${folder}/${foldCase(name)}`;
}
