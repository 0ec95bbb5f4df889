import { Scope } from '../../runtime/scope.ts';
import { machineOf } from '../../runtime/threads/machine.ts';
import { ThreadCalls } from '../../runtime/threads/thread-calls.ts';
import { workerUrl } from '../../runtime/threads/worker-url.ts';
import { Stage, type StageOptions } from '../../sharing/update/stage/stage.ts';
import type { Bitfield } from '../base/bitfield.ts';
import type { FileRange } from '../base/transport/peer-transport.ts';
import type { Place } from '../disk/place.ts';
import type { ContentCalls } from './content-storage.ts';
import type { ChunkPage, Content } from './database.ts';
import type { EarlierQuery } from './earlier-blob.ts';
import type { StoredVersion } from './earlier-version.ts';
import type { EntryCalls } from './entry-table.ts';
import { PlacedContents, type StorageListener } from './placed-content.ts';
import { lease, poolOf, withLease } from './pool/thread-pool.ts';
import type { FileConditions, FileSurvey, PlannedRemoval, Removal, UserModified } from './storage-messages.ts';
import {
  type ArrivedPiece,
  type ClaimChoices,
  type ClaimedFiles,
  type ContentToOpen,
  type OpenContent,
  type OpenedContent,
  toStoreError,
  type WritingCalls,
  type WritingThreadOptions,
} from './storage-messages.ts';
import type { LiveRecord, PlacedRecord } from './versions/records.ts';

export { CHANGES, LARGE_CONTENT_BYTES, type StorageListener } from './placed-content.ts';

/**
 * The network thread's access to the chunks of all contents, on disk and in the database. One thread writes and syncs,
 * others hash, and one more does the reads that may wait for a disk. Data is passed in shared memory. A content that
 * replaces another one is *staged* until it is complete; see `stage`.
 *
 * Every method throws `StoreError` with the code of the original error.
 */
export class Storage implements ContentCalls {
  /** Not a child of the owner's scope, whose other children need the store while they close. */
  readonly #scope: Scope;
  readonly #writing: ThreadCalls<WritingCalls>;
  readonly #placed: PlacedContents;
  readonly #stages = new Set<Stage>();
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
    this.#placed = new PlacedContents(scope, this.#writing);
    // An earlier caller of `close` gets its error.
    owner.defer(() => this.#closing?.catch(() => {}) ?? this.close());
  }

  listen(listener: StorageListener): void {
    this.#placed.listen(listener);
  }

  /** Returns all contents that were added and not removed. */
  async contents(): Promise<Content[]> {
    return await this.#writing.call('contents');
  }

  get entries(): ThreadCalls<EntryCalls> {
    return this.#writing;
  }

  open(wanted: ContentToOpen, pieceCount: number): Promise<OpenContent> {
    return this.#callsFor(wanted.sha1).open(wanted, pieceCount);
  }

  manifestBytes(sha1: string): Promise<Uint8Array | undefined> {
    return this.#callsFor(sha1).manifestBytes(sha1);
  }

  saveManifest(sha1: string, bytes: Uint8Array): Promise<string> {
    return this.#callsFor(sha1).saveManifest(sha1, bytes);
  }

  choose(sha1: string, unwanted: Bitfield): Promise<void> {
    return this.#callsFor(sha1).choose(sha1, unwanted);
  }

  claim(sha1: string, choices?: ClaimChoices): Promise<ClaimedFiles> {
    return this.#callsFor(sha1).claim(sha1, choices);
  }

  put(sha1: string, pieces: readonly ArrivedPiece[], isReadSoon?: boolean): Promise<boolean[]> {
    return this.#callsFor(sha1).put(sha1, pieces, isReadSoon);
  }

  check(sha1: string, piece: number): Promise<boolean> {
    return this.#callsFor(sha1).check(sha1, piece);
  }

  doubtAll(sha1: string): Promise<void> {
    return this.#callsFor(sha1).doubtAll(sha1);
  }

  finish(sha1: string, looksForChanges: boolean): Promise<readonly number[]> {
    return this.#callsFor(sha1).finish(sha1, looksForChanges);
  }

  readCached(sha1: string, offset: number, into: Uint8Array): boolean {
    return this.#callsFor(sha1).readCached(sha1, offset, into);
  }

  cachedRange(sha1: string, offset: number, length: number): FileRange | undefined {
    return this.#callsFor(sha1).cachedRange(sha1, offset, length);
  }

  read(sha1: string, offset: number, into: Uint8Array): Promise<void> {
    return this.#callsFor(sha1).read(sha1, offset, into);
  }

  #callsFor(sha1: string): ContentCalls {
    return this.staged(sha1)?.content ?? this.#placed;
  }

  /** Returns undefined unless the content is staged now. */
  staged(sha1: string): Stage | undefined {
    for (const stage of this.#stages) if (stage.sha1 === sha1) return stage;
    return undefined;
  }

  /** See `PlacedContents.lookAt`. */
  lookAt(sha1: string, indexes: readonly number[]): Promise<readonly number[]> {
    return this.#placed.lookAt(sha1, indexes);
  }

  /** Makes a content fail as soon as a file is wrong or keeps changing, instead of waiting for it to be restored. */
  giveUpEarly(sha1: string, when: () => boolean): void {
    this.#placed.giveUpEarly(sha1, when);
  }

  /** See `findUserModified`. */
  async userModified(sha1: string): Promise<UserModified | undefined> {
    return this.staged(sha1) ? undefined : await this.#writing.call('userModified', sha1);
  }

  /** See `fileConditions`. An update has none until its files are in place. */
  async fileConditions(sha1: string, indexes: readonly number[], isShared: boolean): Promise<FileConditions> {
    return this.staged(sha1) ? new Map() : await this.#writing.call('fileConditions', sha1, indexes, isShared);
  }

  /** See `PeerDatabase.chunkPage`. An update has no rows until its files are in place. */
  async chunkPage(sha1: string, limit: number, after?: number): Promise<ChunkPage> {
    return await this.#writing.call('chunkPage', sha1, limit, after);
  }

  /** See `surveyWanted`. An update has no files until they are in place. */
  async survey(sha1: string): Promise<FileSurvey> {
    return this.staged(sha1) ? { missing: [], longer: [], hasNews: true } : await this.#writing.call('survey', sha1);
  }

  /** See `readUntouched`. @param into shared memory */
  async readUntouched(sha1: string, offset: number, into: Uint8Array): Promise<boolean> {
    return await this.#writing.call('readUntouched', sha1, offset, into);
  }

  /** Returns how to get memory for the pieces of an open content. */
  allocatorOf(sha1: string): (bytes: number) => Uint8Array[] {
    return this.#placed.allocatorOf(sha1);
  }

  /** Returns `ContentVersion.stored` of a content, which need not be open. */
  async version(sha1: string): Promise<Uint8Array | undefined> {
    return await this.#writing.call('version', sha1);
  }

  async saveVersion(sha1: string, stored: Uint8Array | undefined): Promise<void> {
    // During a repair, the row still describes the present version. The switch stores the new one.
    if (this.staged(sha1)?.isSwitching === false) return;
    await this.#writing.call('saveVersion', sha1, stored);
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
    await this.#placed.stopReading(sha1);
    await this.#writing.call('close', sha1);
  }

  /** Returns what a removal with the files would delete now. Changes nothing. */
  async planRemoval(removal: Removal): Promise<PlannedRemoval> {
    return await this.#writing.call('planRemoval', removal);
  }

  /** Removes an open content from the database. @param deletesFiles deletes its files in `planRemoval` */
  async remove(sha1: string, deletesFiles: boolean): Promise<void> {
    await this.#placed.stopReading(sha1);
    await this.#writing.call('remove', sha1, deletesFiles);
  }

  /** Deletes the files of `planRemoval` that are in folders such as `exam (replaced 2026-03-31)`. */
  async deleteReplaced(place: Place): Promise<void> {
    await this.#writing.call('deleteReplaced', place);
  }

  async recordAt(place: Place): Promise<PlacedRecord | undefined> {
    return await this.#writing.call('recordAt', place);
  }

  async isUnfinished(sha1: string): Promise<boolean> {
    return await this.#writing.call('isUnfinished', sha1);
  }

  async liveRecord(sha1: string): Promise<LiveRecord> {
    return await this.#writing.call('liveRecord', sha1);
  }

  /** Refuses a place that no update could change. @param mounts must be mounted */
  async requireUpdatable(place: Place, isAtomic: boolean, mounts: readonly string[]): Promise<void> {
    await withLease(this.#scope, 'stage', ({ call }) => call('require', place, isAtomic, mounts));
  }

  /**
   * Keeps other processes out of the work folder of a place, until the stage is released or the store closes.
   * @throws IN_USE, BAD_WORK_FOLDER
   */
  async stage(place: Place, retire: StageOptions['retire']): Promise<Stage> {
    const thread = lease(this.#scope, 'stage');
    const mounts = await thread.call('lock', place).catch((error) => {
      thread.release();
      throw error;
    });
    const stage: Stage = new Stage({
      place,
      retire,
      mounts,
      thread,
      clock: this.#scope.clock,
      writing: this.#writing,
      placed: this.#placed,
      onReleased: () => {
        this.#stages.delete(stage);
        this.#scope.logger.debug(`unlocked ${place.savedAs} in ${place.folder}: its update has ended`);
      },
    });
    this.#scope.logger.debug(`locked ${place.savedAs} in ${place.folder} for an update`);
    this.#stages.add(stage);
    return stage;
  }

  /** Closes all contents cleanly and ends the threads. May be called more than once. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    await Promise.allSettled([...this.#stages].map((stage) => stage.release('nothing')));
    this.#placed.flush();
    const closed = this.#scope.close();
    try {
      await this.#writing.call('stop');
    } finally {
      await Promise.all([this.#writing.end(), closed]);
      await poolOf(this.#scope).endIdleThreads();
    }
  }
}
