import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { ContentInfo } from '../../bittorrent/metainfo.ts';
import { Scope } from '../../runtime/scope.ts';
import { machineOf } from '../../runtime/threads/machine.ts';
import { ThreadCalls } from '../../runtime/threads/thread-calls.ts';
import { workerUrl } from '../../runtime/threads/worker-url.ts';
import type { SeedingRecord } from '../base/seeding.ts';
import type { Place } from '../disk/place.ts';
import type { ContentStorage, ExternalStorage, StorageExtension } from './content-storage.ts';
import type { ChunkPage, Content } from './database/database.ts';
import type { EarlierQuery } from './database/earlier-blob.ts';
import type { StoredVersion } from './database/earlier-version.ts';
import type { EntryCalls } from './database/entry-table.ts';
import type { LiveRecord, NewRecord, PlacedRecord } from './database/version-records.ts';
import { PieceHashing } from './hashing/piece-hashing.ts';
import type {
  FileConditions,
  FileSurvey,
  FurtherFiles,
  PlannedRemoval,
  Removal,
  RemovalEffects,
  UserModified,
} from './messages/storage-messages.ts';
import {
  type OpenedContent,
  toStoreError,
  type WritingCalls,
  type WritingThreadOptions,
} from './messages/storage-messages.ts';
import { PlacedContent, SharedParts, type StorageListener } from './placed-content.ts';
import { poolOf } from './pool/thread-pool.ts';

export { CHANGES, LARGE_CONTENT_BYTES, type StorageListener } from './placed-content.ts';

/**
 * The DB Manager, as the main thread sees it: the list of contents in `peer.db`, and the storage of each (`of`). It
 * owns the threads that wait for the disk.
 *
 * Every method throws `StoreError` with the code of the original error.
 */
export class Storage {
  /** Not a child of the owner's scope, whose other children need the store while they close. */
  readonly #scope: Scope;
  readonly #writing: ThreadCalls<WritingCalls>;
  readonly #shared: SharedParts;
  #extension: StorageExtension | undefined;
  #closing: Promise<void> | undefined;

  /**
   * @param dataFolder contains `peer.db`; both are created if they do not exist
   * @param owner closes the store once its own tasks and children have ended
   * @param isTemporary true if the folder is deleted when the store has closed
   */
  constructor(dataFolder: string, owner: Scope, isTemporary = false) {
    const scope = Scope.root(owner.environment);
    this.#scope = scope;
    this.#writing = new ThreadCalls(workerUrl('./writing/writing-thread', import.meta.url), {
      machine: machineOf(scope),
      workerData: { dataFolder, isTemporary, logging: scope.logger.settings } satisfies WritingThreadOptions,
      toError: toStoreError,
      keepsLittle: true,
    });
    this.#writing.start();
    this.#shared = new SharedParts(scope, this.#writing);
    // An earlier caller of `close` gets its error.
    owner.defer(() => this.#closing?.catch(() => {}) ?? this.close());
  }

  listen(listener: StorageListener): void {
    this.#shared.listeners.add(listener);
  }

  /** Call it at most once, before a content is opened. */
  extend(extension: StorageExtension): void {
    this.#extension = extension;
  }

  /** Returns all contents that were added and not removed. */
  async contents(): Promise<Content[]> {
    return await this.#writing.call('contents');
  }

  get entries(): ThreadCalls<EntryCalls> {
    return this.#writing;
  }

  /** Returns the storage of a content. Do not keep it: it changes when the content is closed or switched in. */
  of(sha1: string): ContentStorage {
    return this.external(sha1) ?? this.placed(sha1);
  }

  /** Returns undefined unless a higher layer keeps the content now. */
  external(sha1: string): ExternalStorage | undefined {
    return this.#extension?.storageOf(sha1);
  }

  /** Like `of`, but always for the files in the content's place. */
  placed(sha1: string): PlacedContent {
    return this.#shared.open.get(sha1) ?? new PlacedContent(this.#shared, sha1);
  }

  /** See `findUserModified`. */
  async userModified(sha1: string): Promise<UserModified | undefined> {
    return this.external(sha1) ? undefined : await this.#writing.call('userModified', sha1);
  }

  /** See `fileConditions`. An external content has none until its files are in place. */
  async fileConditions(sha1: string, indexes: readonly number[], isShared: boolean): Promise<FileConditions> {
    return this.external(sha1) ? new Map() : await this.#writing.call('fileConditions', sha1, indexes, isShared);
  }

  /** See `PeerDatabase.chunkPage`. An external content has no rows until its files are in place. */
  async chunkPage(sha1: string, limit: number, after?: number): Promise<ChunkPage> {
    return await this.#writing.call('chunkPage', sha1, limit, after);
  }

  /** See `surveyWanted`. An external content has no files until they are in place. */
  async survey(sha1: string): Promise<FileSurvey> {
    return this.external(sha1)
      ? { missing: [], longer: [], needsVerifying: true }
      : await this.#writing.call('survey', sha1);
  }

  /** See `readUntouched`. @param into shared memory */
  async readUntouched(sha1: string, offset: number, into: Uint8Array): Promise<boolean> {
    return await this.#writing.call('readUntouched', sha1, offset, into);
  }

  /** Returns `ContentVersion.stored` of a content, which need not be open. */
  async version(sha1: string): Promise<Uint8Array | undefined> {
    return await this.#writing.call('version', sha1);
  }

  async saveVersion(sha1: string, stored: Uint8Array | undefined): Promise<void> {
    // During a repair, the row still describes the present version. The switch stores the new one.
    if (this.external(sha1)?.isSwitching === false) return;
    await this.#writing.call('saveVersion', sha1, stored);
  }

  async seeding(sha1: string): Promise<SeedingRecord> {
    return await this.#writing.call('seeding', sha1);
  }

  /** @param records by sha1 */
  async saveSeeding(records: ReadonlyMap<string, SeedingRecord>, isDurable: boolean): Promise<void> {
    await this.#writing.call('saveSeeding', records, isDurable);
  }

  /** See `PeerDatabase.replaceTorrent`. */
  async replaceTorrent(sha1: string, metainfo: Uint8Array): Promise<void> {
    await this.#writing.call('replaceTorrent', sha1, metainfo);
  }

  /** Returns whether the user shares a content from their own files. It need not be open. */
  async isShare(sha1: string): Promise<boolean> {
    return await this.#writing.call('isShare', sha1);
  }

  /** Returns the sha1s of the contents that are saved at a place. */
  async contentsAt(place: Place): Promise<string[]> {
    return await this.#writing.call('contentsAt', place);
  }

  /** Opens files that belong to no content, to hash their pieces. @param info with their paths on this disk */
  readOnly(folder: string, info: ContentInfo): AsyncDisposable & { check(piece: number): Promise<boolean> } {
    const sha1 = formatInfoHash(info.infoHash);
    const scope = this.#scope.child();
    const hashing = new PieceHashing(scope);
    hashing.open({ sha1, folder, info });
    return { check: (piece) => hashing.check(sha1, piece), [Symbol.asyncDispose]: () => scope.close() };
  }

  /** Takes note that the user has shared a download, so that its removal leaves the files. */
  async keepAsOriginals(sha1: string): Promise<void> {
    await this.#writing.call('keepAsOriginals', sha1);
  }

  /** Remembers for later runs what a download lacks. */
  async saveNotCopied(sha1: string, notCopied: OpenedContent['notCopied']): Promise<void> {
    await this.#writing.call('saveNotCopied', sha1, notCopied);
  }

  /** Returns the torrent or the manifest of an earlier version of a content; see `earlierBlob`. */
  async earlierBlob(query: EarlierQuery, part: 'torrent' | 'manifest'): Promise<Uint8Array | undefined> {
    return await this.#writing.call('earlierBlob', query, part);
  }

  /**
   * Returns where a content is, which need not be open, with its torrent and its manifest; undefined if there is no
   * such content.
   */
  async storedVersion(sha1: string): Promise<StoredVersion | undefined> {
    return await this.#writing.call('storedVersion', sha1);
  }

  /** Closes one content cleanly. */
  async closeContent(sha1: string): Promise<void> {
    await this.placed(sha1).stopReading();
    await this.#writing.call('close', sha1);
  }

  /** Returns what a removal with the files would delete now. Changes nothing. */
  async planRemoval<Kind extends string = never>(
    removal: Removal,
    further: FurtherFiles<Kind> = { groups: [], folders: [] },
  ): Promise<PlannedRemoval<Kind>> {
    return (await this.#writing.call('planRemoval', removal, further)) as PlannedRemoval<Kind>;
  }

  /** Changes nothing. */
  async removalEffects(removal: Removal): Promise<RemovalEffects> {
    return await this.#writing.call('removalEffects', removal);
  }

  /** Returns whether the user shares a path, or anything below it. */
  async hasSharesIn(place: Place): Promise<boolean> {
    return await this.#writing.call('hasSharesIn', place);
  }

  /** Removes an open content from the database. @param deletesFiles deletes its own files in `planRemoval` */
  async remove(sha1: string, deletesFiles: boolean): Promise<void> {
    await this.placed(sha1).stopReading();
    try {
      const linked = deletesFiles ? await this.#writing.call('editsBehindLink', sha1) : undefined;
      if (linked) await this.#extension?.keepEdits(linked.place, linked.edited);
    } finally {
      await this.#writing.call('remove', sha1, deletesFiles);
    }
  }

  async recordAt(place: Place): Promise<PlacedRecord | undefined> {
    return await this.#writing.call('recordAt', place);
  }

  async isUnfinished(sha1: string): Promise<boolean> {
    return await this.#writing.call('isUnfinished', sha1);
  }

  /** See `OpenContents.liveRecord`. */
  async liveRecord(sha1: string, userModified?: readonly number[]): Promise<LiveRecord> {
    return await this.#writing.call('liveRecord', sha1, userModified);
  }

  /** See `OpenContents.expectInstall`. */
  async expectInstall(sha1: string): Promise<void> {
    await this.#writing.call('expectInstall', sha1);
  }

  /** See `installRecord`. `PlacedContent.takeOver` also opens the new version. */
  async install(place: Place, from: string, record: NewRecord): Promise<void> {
    await this.#writing.call('install', place, from, record);
  }

  /** Closes all contents cleanly and ends the threads. May be called more than once. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    await this.#extension?.close();
    for (const content of this.#shared.open.values()) content.flush();
    const closed = this.#scope.close();
    try {
      await this.#writing.call('stop');
    } finally {
      await Promise.all([this.#writing.end(), closed]);
      await poolOf(this.#scope).endIdleThreads();
    }
  }
}
