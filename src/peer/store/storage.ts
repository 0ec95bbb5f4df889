import { fileAt } from '../../bittorrent/content-layout.ts';
import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import { loadNative } from '../../net/platform.ts';
import type { Clock } from '../../runtime/clock.ts';
import { Scope } from '../../runtime/scope.ts';
import { inSlices, type Steps } from '../../runtime/steps.ts';
import { machineOf } from '../../runtime/threads/machine.ts';
import { ThreadCalls } from '../../runtime/threads/thread-calls.ts';
import { moving } from '../../runtime/threads/thread-messages.ts';
import { workerUrl } from '../../runtime/threads/worker-url.ts';
import { Bitfield } from '../base/bitfield.ts';
import type { FileRange } from '../base/transport/peer-transport.ts';
import { sentBytes } from '../base/zeros.ts';
import type { NotCopied } from '../disk/tree/tree.ts';
import type { Place } from '../disk/work-folders/place.ts';
import type { Content } from './database.ts';
import type { EarlierQuery } from './earlier-blob.ts';
import type { StoredVersion } from './earlier-version.ts';
import { IdleFiles } from './idle-files.ts';
import { type JobKind, Jobs } from './jobs.ts';
import { infoSavedAs } from './known-info.ts';
import { readMetainfo } from './local-metainfo.ts';
import { ChangedFiles } from './ownership/changed-files.ts';
import type { LiveRecord, PlacedRecord } from './stage/records.ts';
import { Stage, type StageOptions } from './stage/stage.ts';
import { PieceHashing } from './threads/piece-hashing.ts';
import { PieceWriting } from './threads/piece-writing.ts';
import { Reading } from './threads/reading.ts';
import { adjacentBuffers } from './threads/shared-buffers.ts';
import {
  type ArrivedPiece,
  type ChunkToWrite,
  type ClaimChoices,
  type ClaimedFiles,
  type ContentToOpen,
  type FileNews,
  type FoundChunks,
  notOpen,
  type OpenContent,
  type OpenedContent,
  type PlacedContent,
  type StoreError,
  toStoreError,
  type WritingCalls,
  type WritingThreadOptions,
} from './threads/storage-messages.ts';
import { expectWork, lease, poolOf, withLease } from './threads/thread-pool.ts';

/** The coarsest clock that file systems use for the time of a change (Linux before 6.13 with HZ=100). */
const CLOCK_TICK_MS = 10;

/** The bytes of a manifest that are copied in one step. */
const COPIED_BYTES = 1024 * 1024;

/** A smaller content may as well stay in the page cache, where its user finds it. */
export const LARGE_CONTENT_BYTES = 256 * 1024 * 1024;

/** What the storage tells those who use its contents, and asks them. */
export interface StorageListener {
  /** Returns whether a piece may be requested from this peer. */
  has?(sha1: string, piece: number): boolean;
  /** Shared files turned out to be wrong while no upload was reading them. */
  failed?(sha1: string, error: StoreError): void;
  /** `finish` has applied a manifest. @param notCopied what the disk could not take of it */
  applied?(sha1: string, notCopied: readonly NotCopied[]): void;
  /** `saveManifest` has succeeded, perhaps for the same manifest as before. */
  manifestSaved?(sha1: string, hash: string): void;
}

type Found = Pick<OpenContent, 'have' | 'doubtful' | 'isSettled'>;

/** Error codes of reads from a sealed file that has changed. */
export const CHANGES: ReadonlySet<string> = new Set(['CHANGED', 'MISSING', 'TOO_SHORT']);

/**
 * The network thread's access to the chunks of all contents, on disk and in the database. One thread writes and syncs,
 * others hash, and one more does the reads that may wait for a disk. Data is passed in shared memory. A content that
 * replaces another one is *staged* until it is complete; see `stage`.
 *
 * Every method throws `StoreError` with the code of the original error.
 */
export class Storage {
  /** Not a child of the owner's scope, whose other children need the store while they close. */
  readonly #scope: Scope;
  /** The clock that gives files their times. */
  readonly #fileClock: Clock;
  readonly #writing: ThreadCalls<WritingCalls>;
  readonly #hashing: PieceHashing;
  readonly #reading: Reading;
  readonly #stages = new Set<Stage>();
  readonly #layouts = new Map<string, TorrentInfo>();
  readonly #pieces: PieceWriting;
  /** Contents with files that changed since they were sealed, by sha1. */
  readonly #changed = new Map<string, ChangedFiles>();
  readonly #idle: IdleFiles;
  readonly #listeners = new Set<StorageListener>();
  /** Undefined until a large download needs it. */
  #hugePages: typeof import('../disk/linux-huge-pages.ts') | undefined;
  /** Counts the changes that this peer has begun, or has learned of. */
  #ownChanges = 0;
  /** Time of the last write to any content. */
  #wroteMs = Number.NEGATIVE_INFINITY;
  #closing: Promise<void> | undefined;

  /**
   * @param dataFolder contains `peer.db`; both are created if they do not exist
   * @param owner closes the store once its own tasks and children have ended
   */
  constructor(dataFolder: string, owner: Scope) {
    const scope = Scope.root(owner.environment);
    const machine = machineOf(scope);
    this.#scope = scope;
    this.#fileClock = machine.clock;
    this.#hashing = new PieceHashing(scope.child());
    this.#pieces = new PieceWriting(this.#hashing, (sha1, chunks) => this.#write(sha1, chunks));
    this.#reading = new Reading(scope.child());
    this.#idle = new IdleFiles(scope, (sha1) => this.#forgetFiles(sha1));
    this.#writing = new ThreadCalls(workerUrl('./threads/writing-thread', import.meta.url), {
      machine,
      workerData: { dataFolder, logging: scope.logger.settings } satisfies WritingThreadOptions,
      toError: toStoreError,
    });
    this.#writing.start();
    // An earlier caller of `close` gets its error.
    owner.defer(() => this.#closing?.catch(() => {}) ?? this.close());
  }

  listen(listener: StorageListener): void {
    this.#listeners.add(listener);
  }

  /** Returns all contents that were added and not removed. */
  async contents(): Promise<Content[]> {
    return await this.#writing.call('contents');
  }

  jobs<State>(kind: JobKind): Jobs<State> {
    return new Jobs(this.#writing, kind);
  }

  /** Opens a content, and adds it if it is new. `pieceCount` must match its metainfo. */
  async open(wanted: ContentToOpen, pieceCount: number): Promise<OpenContent> {
    return await (this.staged(wanted.sha1)?.open(wanted, pieceCount) ?? this.#open(wanted, pieceCount));
  }

  async #open(wanted: ContentToOpen, pieceCount: number): Promise<OpenContent> {
    const { states, news, parts, follows, ...opened } = await this.#writing.call('open', wanted);
    const { savedAs, renamed } = opened;
    const { sha1, folder, metainfo, copies } = wanted;
    const content: PlacedContent = { sha1, folder, metainfo, savedAs, renamed, follows, copies, parts };
    const bitfields = bitfieldsOf(opened, pieceCount);
    this.#hashing.open(content);
    this.#reading.open(content, states);
    const layout = infoSavedAs(readMetainfo(content.metainfo).info, savedAs, renamed);
    this.#layouts.set(content.sha1, layout);
    this.#learn(sha1, news);
    if (!bitfields.have.isFull && layout.size >= LARGE_CONTENT_BYTES) {
      if (!wanted.hashed) expectWork(this.#scope, 'pieces');
      this.#hugePages ??= await loadNative(() => import('../disk/linux-huge-pages.ts'));
    }
    return { ...opened, unwanted: Bitfield.fromWire(opened.unwanted, layout.files.length), ...bitfields };
  }

  /** Returns how to get memory for the pieces of an open content. */
  allocatorOf(sha1: string): (bytes: number) => Uint8Array[] {
    const size = this.#layouts.get(sha1)?.size ?? 0;
    if (size >= LARGE_CONTENT_BYTES && this.#hugePages) return this.#hugePages.alignedBuffers;
    return (bytes) => adjacentBuffers(bytes, size);
  }

  /** Returns `ContentVersion.stored` of a content, which need not be open. */
  async version(sha1: string): Promise<Uint8Array | undefined> {
    return await this.#writing.call('version', sha1);
  }

  async saveVersion(sha1: string, stored: Uint8Array | undefined): Promise<void> {
    await this.#writing.call('saveVersion', sha1, stored);
  }

  /** Remembers for later runs what a download lacks. */
  async saveNotCopied(sha1: string, notCopied: OpenedContent['notCopied']): Promise<void> {
    await this.#writing.call('saveNotCopied', sha1, notCopied);
  }

  /** Returns the stored manifest of a content, which need not be open; undefined if it has none. */
  async manifestBytes(sha1: string): Promise<Uint8Array | undefined> {
    const staged = this.staged(sha1);
    return staged ? staged.manifest : await this.#writing.call('manifestBytes', sha1);
  }

  /** Returns the torrent or the manifest of an earlier version of a content; see `earlierBlob`. */
  async earlierBlob(query: EarlierQuery, part: 'torrent' | 'manifest'): Promise<Uint8Array | undefined> {
    return await this.#writing.call('earlierBlob', query, part);
  }

  /**
   * Checks a manifest against the torrent of an open content, and stores it durably in place of the former one.
   * @returns its hash
   * @throws {StoreError} with a `ManifestErrorCode` if it is refused; the former one then stays
   */
  async saveManifest(sha1: string, bytes: Uint8Array): Promise<string> {
    const staged = this.staged(sha1);
    if (staged && (await staged.isStaged())) return await staged.saveManifest(bytes);
    const copy = bytes.length > COPIED_BYTES ? await inSlices(copyOf(bytes), this.#scope.clock) : undefined;
    const hash = await this.#writing.call('saveManifest', sha1, moving(copy, copy) ?? bytes);
    for (const listener of this.#listeners) listener.manifestSaved?.(sha1, hash);
    return hash;
  }

  /**
   * Records which files the user does not want, by their indexes. Call `claim` before downloading more files than
   * before.
   */
  async choose(sha1: string, unwanted: Bitfield): Promise<void> {
    const staged = this.staged(sha1);
    if (staged && (await staged.isStaged())) await staged.call('choose', unwanted.bytes);
    else await this.#writing.call('choose', sha1, unwanted.bytes.slice());
  }

  /**
   * Checks that none of the user's files are in the way. Call it before the download starts. If the wanted files do not
   * fit on their disk, this or the next `put` fails with DISK_FULL.
   */
  async claim(sha1: string, choices: ClaimChoices = {}): Promise<ClaimedFiles> {
    const staged = this.staged(sha1);
    if (staged && (await staged.resume())) return await staged.claim();
    const { news, ...claimed } = await this.#writing.call('claim', sha1, choices);
    this.#idle.used(sha1);
    this.#learn(sha1, news);
    return claimed;
  }

  /**
   * Verifies pieces, and writes the right ones. If one fails, all do. Putting one of the others again does no harm.
   * @param pieces their bytes must not change until the promise settles
   * @param isReadSoon false if no peer and no reader is likely to want them soon
   * @returns for each piece whether its hash matches
   */
  async put(sha1: string, pieces: readonly ArrivedPiece[], isReadSoon = true): Promise<boolean[]> {
    const staged = this.staged(sha1);
    if (staged && (await staged.isStaged())) {
      const puts = pieces.map(({ piece, bytes }) => staged.call('put', piece, sentBytes(bytes)));
      await Promise.allSettled(puts);
      return await Promise.all(puts);
    }
    const info = this.#layouts.get(sha1);
    if (!info) throw notOpen(sha1);
    return await this.#pieces.put(sha1, info, pieces, !isReadSoon && info.size >= LARGE_CONTENT_BYTES);
  }

  async #write(sha1: string, chunks: readonly ChunkToWrite[]): Promise<boolean[]> {
    this.#ownChanges++;
    const endWrite = this.#reading.beginWrite(sha1, this.#outerFiles(sha1, chunks));
    try {
      const { areRight, news } = await this.#writing.call('put', sha1, chunks);
      this.#learn(sha1, news);
      this.#wroteMs = this.#fileClock.now();
      return areRight;
    } finally {
      this.#idle.used(sha1);
      endWrite();
    }
  }

  /**
   * Returns where a content is, which need not be open, with its torrent and its manifest; undefined if there is no
   * such content.
   */
  async storedVersion(sha1: string): Promise<StoredVersion | undefined> {
    return await this.#writing.call('storedVersion', sha1);
  }

  /** Hashes a chunk on the disk. @returns true if it is correct and its files are not too long */
  async check(sha1: string, piece: number): Promise<boolean> {
    const staged = this.staged(sha1);
    if (staged && (await staged.isStaged())) return await staged.check(piece);
    const isRight = await this.#check(sha1, piece);
    return await this.#writing.call('checked', sha1, piece, isRight);
  }

  /**
   * Marks all chunks as doubtful. The caller must stop sending them as soon as this resolves, and then check each one.
   */
  async doubtAll(sha1: string): Promise<void> {
    const staged = this.staged(sha1);
    if (staged && (await staged.resume())) await staged.call('doubtAll');
    else this.#startAnew(sha1, await this.#writing.call('doubtAll', sha1));
  }

  /**
   * Finishes a complete content: creates its empty files, gives all files their names, applies the manifest, and makes
   * everything durable.
   * @param looksForChanges whether to look for files that another program changed since their chunks were verified
   * @returns the chunks of such files, which are now doubtful and must not be sent; if there are none, the content is
   * complete
   */
  async finish(sha1: string, looksForChanges: boolean): Promise<readonly number[]> {
    const staged = this.staged(sha1);
    if (staged) return await staged.finish();
    const { changed, news, notCopied } = await this.#writing.call('finish', sha1, looksForChanges);
    if (changed.length > 0) {
      this.#startAnew(sha1, news);
      return changed;
    }
    this.#learn(sha1, news);
    if (notCopied) for (const listener of this.#listeners) listener.applied?.(sha1, notCopied);
    if (news.states.size > 0) this.#wroteMs = this.#fileClock.now();
    // Programs may change a file as soon as it is reported complete. Wait, so that their change gets a later time than
    // our write.
    const waitMs = this.#wroteMs + CLOCK_TICK_MS - this.#fileClock.now();
    if (waitMs > 0) await new Promise<void>((resolve) => this.#fileClock.after(waitMs, resolve));
    return changed;
  }

  /**
   * Looks whether another program has changed some files of a finished content.
   * @returns as `finish`
   */
  async lookAt(sha1: string, indexes: readonly number[]): Promise<readonly number[]> {
    const { changed, news } = await this.#writing.call('lookAt', sha1, indexes);
    if (changed.length > 0) this.#startAnew(sha1, news);
    else this.#learn(sha1, news);
    return changed;
  }

  /**
   * Fills `into`, in shared memory, with the content's bytes from `offset`, if they are all in the page cache.
   * @returns false if not; call `read` then
   */
  readCached(sha1: string, offset: number, into: Uint8Array): boolean {
    if (this.staged(sha1)) return false;
    this.#idle.used(sha1);
    return !this.#isUnproven(sha1, offset, into.length) && this.#reading.readCached(sha1, offset, into);
  }

  /**
   * Locates cached bytes of the content that can be sent directly from their file. The descriptor is valid until the
   * next call.
   * @returns undefined if that is not possible; call `readCached` then
   */
  cachedRange(sha1: string, offset: number, length: number): FileRange | undefined {
    if (this.staged(sha1)) return undefined;
    this.#idle.used(sha1);
    return this.#isUnproven(sha1, offset, length) ? undefined : this.#reading.cachedRange(sha1, offset, length);
  }

  /**
   * Fills `into`, in shared memory, with the content's bytes from `offset`. If a sealed file has changed, it hashes the
   * pieces first, and fails with CHANGED or MISSING only if they are wrong.
   */
  async read(sha1: string, offset: number, into: Uint8Array): Promise<void> {
    const staged = this.staged(sha1);
    if (staged && (await staged.isStaged())) return await staged.call('read', offset, into);
    for (let failures = 0; ; ) {
      await this.#changed.get(sha1)?.prove(offset, into.length);
      const ownChanges = this.#ownChanges;
      try {
        await this.#reading.read(sha1, offset, into, () => this.#catchUp(sha1)).finally(() => this.#idle.used(sha1));
        // A change may have been noticed during the read.
        if (!this.#isUnproven(sha1, offset, into.length)) return;
      } catch (error) {
        if (!CHANGES.has((error as StoreError).code) || !this.#layouts.has(sha1)) throw error;
        const hasChanged = await this.#changedFiles(sha1).look(offset, into.length);
        // The read may have met a write or a renaming of this peer.
        if (hasChanged || ownChanges !== this.#ownChanges) continue;
        // Another read may have noticed it first, so try once more.
        if (++failures > 1) throw error;
      }
    }
  }

  /** See `readUntouched`. @param into shared memory */
  async readUntouched(sha1: string, offset: number, into: Uint8Array): Promise<boolean> {
    return await this.#writing.call('readUntouched', sha1, offset, into);
  }

  /** Returns undefined unless the content is staged now. */
  staged(sha1: string): Stage | undefined {
    for (const stage of this.#stages) if (stage.sha1 === sha1) return stage;
    return undefined;
  }

  #check(sha1: string, piece: number): Promise<boolean> {
    return this.#hashing.check(sha1, piece).finally(() => this.#idle.used(sha1));
  }

  /** Closes the files of a content on all threads. Their next use reports a thread that has failed. */
  #forgetFiles(sha1: string): void {
    void Promise.allSettled([
      this.#writing.call('forgetFiles', sha1),
      this.#reading.forgetFiles(sha1),
      this.#hashing.forgetFiles(sha1),
    ]);
  }

  /**
   * Returns the indexes of the files that chunks may share with others. Nobody reads those in between before their
   * chunk is there.
   */
  #outerFiles(sha1: string, chunks: readonly ChunkToWrite[]): number[] {
    const layout = this.#layouts.get(sha1);
    if (!layout) return [];
    const { files, pieceLength } = layout;
    const indexes = new Set<number>();
    for (const { piece } of chunks) {
      indexes.add(fileAt(files, piece * pieceLength));
      indexes.add(fileAt(files, Math.min(layout.size, (piece + 1) * pieceLength) - 1));
    }
    return [...indexes].filter((index) => files[index].kind === 'file');
  }

  /** Seals files as the writing thread left them. */
  #learn(sha1: string, { states, edited }: FileNews): void {
    if (states.size > 0) this.#ownChanges++;
    this.#reading.seal(sha1, states);
    if (edited.length === 0 || !this.#layouts.has(sha1)) return;
    this.#reopenForHashing(sha1);
    this.#changedFiles(sha1).found(new Map(edited.map((index) => [index, states.get(index)])));
  }

  /** Seals the files that the writing thread has changed between calls. */
  async #catchUp(sha1: string): Promise<void> {
    this.#learn(sha1, await this.#writing.call('news', sha1));
  }

  /** Takes the states of files whose chunks the caller will hash again. */
  #startAnew(sha1: string, { states }: FileNews): void {
    this.#forgetChanges(sha1);
    this.#reading.seal(sha1, states);
    this.#reopenForHashing(sha1);
  }

  /**
   * Makes later checks open the files again, because they may have been replaced. Those checks report a thread that has
   * failed.
   */
  #reopenForHashing(sha1: string): void {
    this.#hashing.forgetFiles(sha1).catch(() => {});
  }

  #isUnproven(sha1: string, offset: number, length: number): boolean {
    return this.#changed.get(sha1)?.isUnproven(offset, length) ?? false;
  }

  #changedFiles(sha1: string): ChangedFiles {
    let files = this.#changed.get(sha1);
    if (!files) {
      files = new ChangedFiles(this.#scope, {
        layout: this.#layouts.get(sha1)!,
        has: (piece) => this.#listeners.values().some((listener) => listener.has?.(sha1, piece)),
        changed: async (indexes) => {
          // Close the open files first, because they may have been replaced.
          await this.#hashing.forgetFiles(sha1);
          return await this.#reading.changed(sha1, indexes, () => this.#catchUp(sha1));
        },
        accept: (states) => this.#reading.seal(sha1, states),
        check: (piece) => this.#check(sha1, piece),
        verified: () => this.#writing.call('verified', sha1, this.#reading.sealed(sha1)),
        failed: (error) => {
          for (const listener of this.#listeners) listener.failed?.(sha1, error);
        },
      });
      this.#changed.set(sha1, files);
    }
    return files;
  }

  #forgetChanges(sha1: string): void {
    this.#changed.get(sha1)?.close();
    this.#changed.delete(sha1);
  }

  async #stopReading(sha1: string): Promise<void> {
    this.#forgetChanges(sha1);
    await Promise.all([this.#reading.close(sha1), this.#hashing.closeContent(sha1)]);
    this.#layouts.delete(sha1);
    this.#pieces.flush();
  }

  /** Closes one content cleanly. */
  async closeContent(sha1: string): Promise<void> {
    await this.#stopReading(sha1);
    await this.#writing.call('close', sha1);
  }

  /** Returns the indexes of the files that this peer created and nobody changed since. */
  async deletable(sha1: string): Promise<number[]> {
    return (await this.staged(sha1)?.isStaged()) ? [] : await this.#writing.call('deletable', sha1);
  }

  /** Removes an open content from the database. @param deletesFiles deletes the files that `deletable` returns */
  async remove(sha1: string, deletesFiles: boolean): Promise<void> {
    await this.#stopReading(sha1);
    await this.#writing.call('remove', sha1, deletesFiles);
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
      takeOver: async (wanted, pieceCount, { notCopied, carried }) => {
        const { have } = await this.#open({ ...wanted, carried }, pieceCount);
        for (const listener of this.#listeners) listener.applied?.(wanted.sha1, notCopied);
        return have;
      },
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
    this.#pieces.flush();
    const closed = this.#scope.close();
    try {
      await this.#writing.call('stop');
    } finally {
      await Promise.all([this.#writing.end(), closed]);
      await poolOf(this.#scope).endIdleThreads();
    }
  }
}

function bitfieldsOf({ have, doubtful, isSettled }: FoundChunks, pieceCount: number): Found {
  return { have: Bitfield.fromWire(have, pieceCount), doubtful: Bitfield.fromWire(doubtful, pieceCount), isSettled };
}

function* copyOf(bytes: Uint8Array): Steps<Uint8Array> {
  const copy = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; at += COPIED_BYTES) yield copy.set(bytes.subarray(at, at + COPIED_BYTES), at);
  return copy;
}
