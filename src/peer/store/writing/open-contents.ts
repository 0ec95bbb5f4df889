import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { FileCalls } from '../../disk/disk-files.ts';
import type { Place } from '../../disk/place.ts';
import type { StateTable } from '../../disk/state-table.ts';
import { passInfo } from '../base/content-info.ts';
import type { PeerDatabase } from '../database/database.ts';
import { installRecord, type LiveRecord, liveRecord, type NewRecord } from '../database/version-records.ts';
import { type ContentToOpen, notOpen, type OpenedContent } from '../messages/storage-messages.ts';
import { AppliedManifest } from '../pieces/applied-manifest.ts';
import { PieceStore } from '../pieces/piece-store.ts';
import { KnownDisks } from './known-disks.ts';
import { type Opener, openParts } from './open-parts.ts';
import { type ContentParts, WritableContent, type Writer } from './writable-content.ts';

/** Other processes cannot write to the database while a share of at most this size is synced. */
const SMALL_SHARE_BYTES = 1 << 20;
/** Unused contents become dormant when there are this many, so that they need only one transaction. */
export const DORMANT_TOGETHER = 128;

/** A complete file without its `PieceStore`, which takes most of its memory. Its rows are as after a clean stop. */
interface DormantContent {
  readonly parts: Omit<ContentParts, 'store' | 'applied'>;
  readonly isDownload: boolean;
  /** In which its files were verified. */
  readonly states: StateTable;
}

/** The contents that are open on the writing thread. */
export class OpenContents {
  readonly #writer: Writer;
  readonly #opener: Opener;
  /** By sha1. */
  readonly #open = new Map<string, WritableContent>();
  /** The sha1s of the complete files in `#open` that no call has needed since they were opened. */
  readonly #unused = new Set<string>();
  /** By sha1. For callers they are still open, and `find` brings them back. */
  readonly #dormant = new Map<string, DormantContent>();
  /** The number of open contents in each place. */
  readonly #places = new Map<string, number>();
  /** See `expectInstall`. */
  readonly #replaced = new Map<string, PieceStore>();

  constructor(scope: Scope, database: PeerDatabase, native: FileCalls | undefined) {
    this.#writer = { scope, database };
    this.#opener = {
      writer: this.#writer,
      disks: new KnownDisks(),
      calls: {
        ...native,
        writeDirectly: (fd, offset, bytes) => this.#writer.direct?.write(fd, offset, bytes) ?? false,
      },
      isOpen: (sha1) => this.#open.has(sha1) || this.#dormant.has(sha1),
      hasOpenAt: (fullPath) => this.#places.has(fullPath),
      partsOf: (sha1) => this.find(sha1)?.parts,
    };
    scope.defer(() => {
      for (const content of this.#open.values()) content.release();
    });
  }

  find(sha1: string): WritableContent | undefined {
    this.#unused.delete(sha1);
    return this.#open.get(sha1) ?? this.#wake(sha1);
  }

  /** See `WritableContent.ending`. */
  ending(sha1: string): Promise<void> | undefined {
    return this.#open.get(sha1)?.ending;
  }

  /** The same for all contents. */
  async allEnded(): Promise<void> {
    await Promise.all(this.#open.values().map(({ ending }) => ending));
  }

  /** Closes the files of a content that has become idle, and frees its manifest. */
  forgetFiles(sha1: string): void {
    const content = this.#open.get(sha1);
    content?.endGroup();
    content?.parts.applied?.rest();
  }

  /** @param userModified defined if the records of an open content can be trusted; see `NextVersion` */
  liveRecord(sha1: string, userModified: readonly number[] | undefined): LiveRecord {
    const content = this.find(sha1);
    content?.endGroup();
    const record = { ...liveRecord(this.#writer.database, sha1), info: content && passInfo(content.parts.torrent) };
    const edited = content?.parts.store.edited;
    if (!edited) return record;
    const { store, info } = content.parts;
    // The database has the last group as unverified until the content is closed.
    const pieceOffsets = Array.from(store.have, (piece) => piece * info.pieceLength);
    return { ...record, pieceOffsets, suspects: userModified && [...edited, ...userModified] };
  }

  /** Keeps what an open content knows of its files beyond its `close`, until `install`. */
  expectInstall(sha1: string): void {
    const content = this.find(sha1);
    if (content) this.#replaced.set(sha1, content.parts.store);
  }

  /** @returns `PieceStoreOptions.carried` */
  install(place: Place, from: string, record: NewRecord, torrent: ContentInfo): StateTable {
    const proven = this.#replaced.get(from)?.provenStates();
    this.#replaced.delete(from);
    return installRecord(this.#writer.database, place, from, record, torrent, proven);
  }

  /** @param installed what `install` has just returned for it */
  open(wanted: ContentToOpen, torrent: ContentInfo, installed?: StateTable): OpenedContent {
    const { database } = this.#writer;
    if (this.#unused.size >= DORMANT_TOGETHER) this.#makeDormant();
    const open = () => openParts(this.#opener, wanted, torrent, installed);
    // Each step has its own transaction otherwise, and these are most of what a small file costs.
    const { parts, opened } = isSmallNewShare(database, wanted, torrent) ? database.atomically(open) : open();
    const { sha1, fullPath, info } = parts;
    this.#places.set(fullPath, (this.#places.get(fullPath) ?? 0) + 1);
    this.#dormant.delete(sha1);
    this.#open.set(sha1, new WritableContent(this.#writer, parts));
    const isOriginal = opened.isShared && wanted.purpose !== 'get' && database.sharedAs(sha1) === 'originals';
    const isDownload = parts.applied !== undefined && wanted.purpose === 'resume';
    if ((isOriginal || isDownload) && opened.isSettled && !info.isFolder) this.#unused.add(sha1);
    else this.#unused.delete(sha1);
    return opened;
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
      scope.logger.warn({ err: error }, 'cannot save the state of idle contents');
      return;
    }
    for (const { store, applied, ...parts } of unused) {
      this.#open.delete(parts.sha1);
      this.#dormant.set(parts.sha1, { parts, isDownload: applied !== undefined, states: store.provenStates() });
    }
  }

  /** Inspects no file, so the caller finds an edit just as it would have with the former store. */
  #wake(sha1: string): WritableContent | undefined {
    const dormant = this.#dormant.get(sha1);
    if (!dormant) return undefined;
    const { files, info } = dormant.parts;
    const { database } = this.#writer;
    const { calls } = this.#opener;
    const store = PieceStore.open({ database, files, info, carried: dormant.states });
    const applied = dormant.isDownload
      ? new AppliedManifest({ database, store, info, folder: files.folder, calls })
      : undefined;
    const content = new WritableContent(this.#writer, { ...dormant.parts, store, applied });
    this.#dormant.delete(sha1);
    this.#open.set(sha1, content);
    return content;
  }

  /** Closes a content cleanly. @throws {StoreError} NOT_OPEN */
  close(sha1: string): void {
    const content = this.find(sha1);
    if (!content) throw notOpen(sha1);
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
      this.#opener.disks.forget(sha1);
      this.#writer.database.removeContent(sha1);
    }
  }

  #forget(content: WritableContent): void {
    const { sha1, fullPath } = content.parts;
    this.#open.delete(sha1);
    this.#opener.disks.forget(sha1);
    const others = this.#places.get(fullPath)! - 1;
    if (others > 0) this.#places.set(fullPath, others);
    else this.#places.delete(fullPath);
    content.release();
  }
}

/** A later version does not count: it takes over from the earlier one in memory too, which no rollback would undo. */
function isSmallNewShare(
  database: PeerDatabase,
  { sha1, purpose, replaces }: ContentToOpen,
  { files, size }: ContentInfo,
): boolean {
  const isSmall = files.length === 1 && size <= SMALL_SHARE_BYTES;
  return purpose === 'share' && isSmall && replaces === undefined && !database.hasContent(sha1);
}
