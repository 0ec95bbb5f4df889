import { fileAt } from '../../bittorrent/content-layout.ts';
import type { ContentInfo } from '../../bittorrent/metainfo.ts';
import { loadNative } from '../../net/platform.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Scope } from '../../runtime/scope.ts';
import { inSlices, type Steps } from '../../runtime/steps.ts';
import { machineOf } from '../../runtime/threads/machine.ts';
import type { ThreadCalls } from '../../runtime/threads/thread-calls.ts';
import { moving } from '../../runtime/threads/thread-messages.ts';
import { Bitfield } from '../base/bitfield.ts';
import type { FileRange } from '../base/transport/peer-transport.ts';
import { sentBytes } from '../base/zeros.ts';
import type { Place } from '../disk/place.ts';
import { stateIn } from '../disk/state-table.ts';
import type { NotCopied } from '../disk/tree/tree.ts';
import { infoSavedAs, passInfo } from './base/content-info.ts';
import { IdleFiles } from './base/idle-files.ts';
import { readMetainfo } from './base/local-metainfo.ts';
import { adjacentBuffers } from './base/shared-buffers.ts';
import type { ContentStorage } from './content-storage.ts';
import type { Replacement } from './database/version-records.ts';
import { PieceHashing } from './hashing/piece-hashing.ts';
import {
  type ArrivedPiece,
  type ClaimChoices,
  type ClaimedFiles,
  type ContentLocation,
  type ContentToOpen,
  type FileChanges,
  type FoundPieces,
  notOpen,
  type OpenContent,
  type OpenedContent,
  type PieceToWrite,
  type StoreError,
  type WritingCalls,
} from './messages/storage-messages.ts';
import { Batches } from './pool/batches.ts';
import { expectWork } from './pool/thread-pool.ts';
import { ChangedFiles } from './reading/changed-files.ts';
import { Reading } from './reading/reading.ts';

/** The coarsest clock that file systems use for the time of a change (Linux before 6.13 with HZ=100). */
const CLOCK_TICK_MS = 10;

/** The bytes of a manifest that are copied in one step. */
const COPIED_BYTES = 1024 * 1024;

/** A smaller content may as well stay in the page cache, where its user finds it. */
export const LARGE_CONTENT_BYTES = 256 * 1024 * 1024;

/** Hashing a content of this size takes less time than starting another thread for it. */
export const SMALL_CONTENT_BYTES = 32 * 1024 * 1024;
/** The writing thread needs help if more than this waits for it. The rest of a download's memory can still fill. */
export const BACKLOG_BYTES = 8 * 1024 * 1024;

/** Returns shared memory for some pieces of this length. */
export type Allocator = (bytes: number) => Uint8Array[];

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

type Found = Pick<OpenContent, 'have' | 'unverified' | 'isSettled'>;

/** Error codes of reads from a sealed file that has changed. */
export const CHANGES: ReadonlySet<string> = new Set(['CHANGED', 'MISSING', 'TOO_SHORT']);

/** What all placed contents of a store share on the main thread. */
export class SharedParts {
  readonly scope: Scope;
  /** The clock that gives files their times. */
  readonly fileClock: Clock;
  readonly writing: ThreadCalls<WritingCalls>;
  readonly hashing: PieceHashing;
  readonly reading: Reading;
  readonly idle: IdleFiles;
  readonly listeners = new Set<StorageListener>();
  /** By sha1. */
  readonly open = new Map<string, PlacedContent>();
  /** Undefined until a large download needs huge pages. */
  alignedBuffers: Allocator | undefined;
  /** Bytes that wait for the writing thread, or that it works on. */
  backlog = 0;
  /** Counts the changes that this peer has begun, or has learned of. */
  ownChanges = 0;
  /** Time of the last write to any content. */
  wroteMs = Number.NEGATIVE_INFINITY;

  constructor(scope: Scope, writing: ThreadCalls<WritingCalls>) {
    this.scope = scope;
    this.writing = writing;
    this.fileClock = machineOf(scope).clock;
    this.hashing = new PieceHashing(scope.child());
    this.reading = new Reading(scope.child());
    this.idle = new IdleFiles(scope, (sha1) => this.#forgetFiles(sha1));
  }

  /** Closes the files of a content on all threads. Their next use reports a thread that has failed. */
  #forgetFiles(sha1: string): void {
    void Promise.allSettled([
      this.writing.call('forgetFiles', sha1),
      this.reading.forgetFiles(sha1),
      this.hashing.forgetFiles(sha1),
    ]);
  }
}

/** A content whose files are in their place, as the main thread sees it. */
export class PlacedContent implements ContentStorage {
  readonly #shared: SharedParts;
  readonly #sha1: string;
  /** Defined while it is open. */
  #layout: ContentInfo | undefined;
  /** Undefined until the first piece arrives. */
  #batches: Batches<PieceToWrite, boolean> | undefined;
  /** Its files that changed since they were sealed. */
  #changed: ChangedFiles | undefined;

  constructor(shared: SharedParts, sha1: string) {
    this.#shared = shared;
    this.#sha1 = sha1;
  }

  async open(wanted: ContentToOpen, pieceCount: number): Promise<OpenContent> {
    const info = passInfo(readMetainfo(wanted.metainfo).info);
    // A message would make two copies.
    const metainfo = new Uint8Array(wanted.metainfo);
    const opened = await this.#shared.writing.call('open', moving({ ...wanted, metainfo }, metainfo), info);
    return await this.#opened(wanted, pieceCount, opened);
  }

  /**
   * Gives a version that was switched in the rows of its place, and opens it.
   * @param replacement its torrent and its manifest move to the writing thread
   * @returns its verified pieces
   */
  async takeOver(wanted: ContentToOpen, pieceCount: number, place: Place, replacement: Replacement): Promise<Bitfield> {
    const { from, record } = replacement;
    const { metainfo, manifest } = record;
    const moved = moving(record, metainfo, manifest);
    const info = passInfo(readMetainfo(wanted.metainfo).info);
    const opened = await this.#shared.writing.call('installAndOpen', { ...wanted, metainfo }, info, place, from, moved);
    const { have } = await this.#opened(wanted, pieceCount, opened);
    for (const listener of this.#shared.listeners) listener.applied?.(wanted.sha1, replacement.notCopied);
    return have;
  }

  async #opened(wanted: ContentToOpen, pieceCount: number, answer: OpenedContent): Promise<OpenContent> {
    const { states, changes, parts, follows, ...opened } = answer;
    const { savedAs, renamed } = opened;
    const { sha1, folder, metainfo, copies } = wanted;
    const layout = infoSavedAs(readMetainfo(metainfo).info, savedAs, renamed);
    const content: ContentLocation = { sha1, folder, info: layout, follows, copies, parts };
    const bitfields = bitfieldsOf(opened, pieceCount);
    this.#shared.hashing.open(content);
    this.#shared.reading.open(content, states);

    this.#layout = layout;
    this.#shared.open.set(sha1, this);
    this.#learn(changes);
    if (!bitfields.have.isFull && layout.size >= LARGE_CONTENT_BYTES) {
      if (!wanted.hashed) expectWork(this.#shared.scope, 'pieces');
      const load = () => import('../disk/linux-huge-pages.ts');
      this.#shared.alignedBuffers ??= (await loadNative(load))?.alignedBuffers;
    }
    return { ...opened, unwanted: Bitfield.fromWire(opened.unwanted, layout.files.length), ...bitfields };
  }

  /** Returns how to get memory for the pieces of an open content. */
  get allocator(): Allocator {
    const size = this.#layout?.size ?? 0;
    const { alignedBuffers } = this.#shared;
    return size >= LARGE_CONTENT_BYTES && alignedBuffers ? alignedBuffers : (bytes) => adjacentBuffers(bytes, size);
  }

  async manifestBytes(): Promise<Uint8Array | undefined> {
    return await this.#shared.writing.call('manifestBytes', this.#sha1);
  }

  async saveManifest(bytes: Uint8Array): Promise<string> {
    const copy = bytes.length > COPIED_BYTES ? await inSlices(copyOf(bytes), this.#shared.scope.clock) : undefined;
    const hash = await this.#shared.writing.call('saveManifest', this.#sha1, moving(copy, copy) ?? bytes);
    for (const listener of this.#shared.listeners) listener.manifestSaved?.(this.#sha1, hash);
    return hash;
  }

  async choose(unwanted: Bitfield): Promise<void> {
    await this.#shared.writing.call('choose', this.#sha1, unwanted.bytes.slice());
  }

  async claim(choices: ClaimChoices = {}): Promise<ClaimedFiles> {
    const { changes, ...claimed } = await this.#shared.writing.call('claim', this.#sha1, choices);
    this.#shared.idle.used(this.#sha1);
    this.#learn(changes);
    return claimed;
  }

  /**
   * The writing thread also hashes the pieces while it keeps up, which saves a thread and half of the messages.
   * Otherwise the pool hashes them first.
   */
  async write(pieces: readonly ArrivedPiece[], isReadSoon = true): Promise<boolean[]> {
    const shared = this.#shared;
    const info = this.#layout;
    if (!info) throw notOpen(this.#sha1);
    const isCold = !isReadSoon && info.size >= LARGE_CONTENT_BYTES;
    const bytes = pieces.reduce((sum, each) => sum + each.bytes.length, 0);
    // The writing thread waits for the disk during each write of a cold piece.
    const needsHelp = isCold || (info.size > SMALL_CONTENT_BYTES && shared.backlog + bytes > BACKLOG_BYTES);
    const verdicts = needsHelp ? await shared.hashing.verify(info, pieces, bytes) : [];
    const toWrite = pieces.map((each, index) => ({
      piece: each.piece,
      bytes: sentBytes(each.bytes),
      isRight: verdicts.at(index),
      isCold,
    }));
    this.#batches ??= new Batches((batch) => this.#send(batch));
    shared.backlog += bytes;
    try {
      return await this.#batches.add(toWrite, bytes);
    } finally {
      shared.backlog -= bytes;
    }
  }

  async #send(pieces: readonly PieceToWrite[]): Promise<boolean[]> {
    this.#shared.ownChanges++;
    const endWrite = this.#shared.reading.beginWrite(this.#sha1, this.#outerFiles(pieces));
    try {
      const { areRight, changes } = await this.#shared.writing.call('write', this.#sha1, pieces);
      this.#learn(changes);
      this.#shared.wroteMs = this.#shared.fileClock.now();
      return areRight;
    } finally {
      this.#shared.idle.used(this.#sha1);
      endWrite();
    }
  }

  async check(piece: number): Promise<boolean> {
    const isRight = await this.#check(piece);
    return await this.#shared.writing.call('checked', this.#sha1, piece, isRight);
  }

  async markAllUnverified(): Promise<void> {
    this.#startAnew(await this.#shared.writing.call('markAllUnverified', this.#sha1));
  }

  async finish(checksForChanges: boolean): Promise<readonly number[]> {
    const { changed, changes, notCopied } = await this.#shared.writing.call('finish', this.#sha1, checksForChanges);
    if (changed.length > 0) {
      this.#startAnew(changes);
      return changed;
    }
    this.#learn(changes);
    if (notCopied) for (const listener of this.#shared.listeners) listener.applied?.(this.#sha1, notCopied);
    if (changes.states.indexes.length > 0) this.#shared.wroteMs = this.#shared.fileClock.now();
    // Programs may change a file as soon as it is reported complete. Wait, so that their change gets a later time than
    // our write.
    const waitMs = this.#shared.wroteMs + CLOCK_TICK_MS - this.#shared.fileClock.now();
    if (waitMs > 0) await new Promise<void>((resolve) => this.#shared.fileClock.after(waitMs, resolve));
    return changed;
  }

  /**
   * Checks whether another program has changed some files of a finished content.
   * @returns as `finish`
   */
  async inspect(indexes: readonly number[]): Promise<readonly number[]> {
    // Starting anew forgets which files an upload has found changed, so the writing thread must learn of them.
    const all = new Set([...indexes, ...(this.#changed?.indexes ?? [])]);
    const { changed, changes } = await this.#shared.writing.call('inspect', this.#sha1, [...all]);
    if (changed.length > 0) this.#startAnew(changes);
    else this.#learn(changes);
    return changed;
  }

  readCached(offset: number, into: Uint8Array): boolean {
    this.#shared.idle.used(this.#sha1);
    return !this.#isUnproven(offset, into.length) && this.#shared.reading.readCached(this.#sha1, offset, into);
  }

  cachedRange(offset: number, length: number): FileRange | undefined {
    this.#shared.idle.used(this.#sha1);
    return this.#isUnproven(offset, length) ? undefined : this.#shared.reading.cachedRange(this.#sha1, offset, length);
  }

  async read(offset: number, into: Uint8Array): Promise<void> {
    for (let failures = 0; ;) {
      await this.#changed?.prove(offset, into.length);
      const ownChanges = this.#shared.ownChanges;
      try {
        await this.#shared.reading
          .read(this.#sha1, offset, into, () => this.#catchUp())
          .finally(() => this.#shared.idle.used(this.#sha1));
        // A change may have been noticed during the read.
        if (!this.#isUnproven(offset, into.length)) return;
      } catch (error) {
        if (!CHANGES.has((error as StoreError).code) || !this.#layout) throw error;
        const hasChanged = await this.#changedFiles().inspect(offset, into.length);
        // The read may have met a write or a renaming of this peer.
        if (hasChanged || ownChanges !== this.#shared.ownChanges) continue;
        // Another read may have noticed it first, so try once more.
        if (++failures > 1) throw error;
      }
    }
  }

  /** Call this before the writing thread closes or removes the content. */
  async stopReading(): Promise<void> {
    this.#forgetChanges();
    await Promise.all([this.#shared.reading.close(this.#sha1), this.#shared.hashing.closeContent(this.#sha1)]);
    this.#layout = undefined;
    this.#shared.open.delete(this.#sha1);
    this.flush();
  }

  /** Sends the pieces that wait for the writing thread, so that no later call overtakes them. */
  flush(): void {
    this.#batches?.flush();
  }

  #check(piece: number): Promise<boolean> {
    return this.#shared.hashing.check(this.#sha1, piece).finally(() => this.#shared.idle.used(this.#sha1));
  }

  /**
   * Returns the indexes of the files that pieces may share with others. Nobody reads those in between before their
   * piece is there.
   */
  #outerFiles(pieces: readonly PieceToWrite[]): number[] {
    const layout = this.#layout;
    if (!layout) return [];
    const { files, pieceLength } = layout;
    const indexes = new Set<number>();
    for (const { piece } of pieces) {
      indexes.add(fileAt(files, piece * pieceLength));
      indexes.add(fileAt(files, Math.min(layout.size, (piece + 1) * pieceLength) - 1));
    }
    return [...indexes].filter((index) => files.isStored(index));
  }

  /** Seals files as the writing thread left them. */
  #learn({ states, edited }: FileChanges): void {
    if (states.indexes.length > 0) this.#shared.ownChanges++;
    this.#shared.reading.seal(this.#sha1, states);
    if (edited.length === 0 || !this.#layout) return;
    this.#reopenForHashing();
    const stateOf = (index: number) => stateIn(states.states, states.indexes.indexOf(index)) ?? undefined;
    this.#changedFiles().found(new Map(edited.map((index) => [index, stateOf(index)])));
  }

  /** Seals the files that the writing thread has changed between calls. */
  async #catchUp(): Promise<void> {
    // If it was closed during a read, the changes belong to whoever has opened it again.
    if (!this.#layout) return;
    this.#learn(await this.#shared.writing.call('takeChanges', this.#sha1));
  }

  /** Takes the states of files whose pieces the caller will hash again. */
  #startAnew({ states }: FileChanges): void {
    this.#forgetChanges();
    this.#shared.reading.seal(this.#sha1, states);
    this.#reopenForHashing();
  }

  /**
   * Makes later checks open the files again, because they may have been replaced. Those checks report a thread that has
   * failed.
   */
  #reopenForHashing(): void {
    this.#shared.hashing.forgetFiles(this.#sha1).catch(() => {});
  }

  #isUnproven(offset: number, length: number): boolean {
    return this.#changed?.isUnproven(offset, length) ?? false;
  }

  /** See `ChangedFiles.givesUpEarly`. */
  giveUpEarly(when: () => boolean): void {
    if (this.#layout) this.#changedFiles().givesUpEarly = when;
  }

  #changedFiles(): ChangedFiles {
    this.#changed ??= new ChangedFiles(this.#shared.scope, {
      layout: this.#layout!,
      has: (piece) => this.#shared.listeners.values().some((listener) => listener.has?.(this.#sha1, piece)),
      changed: async (indexes) => {
        // Close the open files first, because they may have been replaced.
        await this.#shared.hashing.forgetFiles(this.#sha1);
        return await this.#shared.reading.changed(this.#sha1, indexes, () => this.#catchUp());
      },
      accept: (states) => this.#shared.reading.accept(this.#sha1, states),
      check: (piece) => this.#check(piece),
      verified: (indexes) =>
        this.#shared.writing.call('verified', this.#sha1, this.#shared.reading.sealed(this.#sha1, indexes)),
      failed: (error) => {
        for (const listener of this.#shared.listeners) listener.failed?.(this.#sha1, error);
      },
    });
    return this.#changed;
  }

  #forgetChanges(): void {
    this.#changed?.close();
    this.#changed = undefined;
  }
}

function bitfieldsOf({ have, unverified, isSettled }: FoundPieces, pieceCount: number): Found {
  return {
    have: Bitfield.fromWire(have, pieceCount),
    unverified: Bitfield.fromWire(unverified, pieceCount),
    isSettled,
  };
}

function* copyOf(bytes: Uint8Array): Steps<Uint8Array> {
  const copy = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; at += COPIED_BYTES) yield copy.set(bytes.subarray(at, at + COPIED_BYTES), at);
  return copy;
}
