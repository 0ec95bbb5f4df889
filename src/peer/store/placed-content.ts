import { fileAt } from '../../bittorrent/content-layout.ts';
import type { ContentInfo } from '../../bittorrent/metainfo.ts';
import { loadNative } from '../../net/platform.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Scope } from '../../runtime/scope.ts';
import { inSlices, type Steps } from '../../runtime/steps.ts';
import { machineOf } from '../../runtime/threads/machine.ts';
import type { ThreadCalls } from '../../runtime/threads/thread-calls.ts';
import { moving } from '../../runtime/threads/thread-messages.ts';
import type { HandOver } from '../../sharing/update/stage/hand-over.ts';
import { Bitfield } from '../base/bitfield.ts';
import type { FileRange } from '../base/transport/peer-transport.ts';
import type { Place } from '../disk/place.ts';
import { stateIn } from '../disk/state-table.ts';
import type { NotCopied } from '../disk/tree/tree.ts';
import type { ContentCalls } from './content-storage.ts';
import { infoSavedAs, passInfo } from './content-info.ts';
import { IdleFiles } from './idle-files.ts';
import { readMetainfo } from './local-metainfo.ts';
import { ChangedFiles } from './ownership/changed-files.ts';
import { PieceHashing } from './pool/piece-hashing.ts';
import { expectWork } from './pool/thread-pool.ts';
import { Reading } from './reading/reading.ts';
import { adjacentBuffers } from './shared-buffers.ts';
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
  type WritingCalls,
} from './storage-messages.ts';
import { PieceWriting } from './writing/piece-writing.ts';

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

/** The contents whose files are in their places, as the network thread sees them. */
export class PlacedContents implements ContentCalls {
  readonly #scope: Scope;
  /** The clock that gives files their times. */
  readonly #fileClock: Clock;
  readonly #writing: ThreadCalls<WritingCalls>;
  readonly #hashing: PieceHashing;
  readonly #reading: Reading;
  readonly #layouts = new Map<string, ContentInfo>();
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

  constructor(scope: Scope, writing: ThreadCalls<WritingCalls>) {
    this.#scope = scope;
    this.#writing = writing;
    this.#fileClock = machineOf(scope).clock;
    this.#hashing = new PieceHashing(scope.child());
    this.#pieces = new PieceWriting(this.#hashing, (sha1, chunks) => this.#write(sha1, chunks));
    this.#reading = new Reading(scope.child());
    this.#idle = new IdleFiles(scope, (sha1) => this.#forgetFiles(sha1));
  }

  listen(listener: StorageListener): void {
    this.#listeners.add(listener);
  }

  async open(wanted: ContentToOpen, pieceCount: number): Promise<OpenContent> {
    const info = passInfo(readMetainfo(wanted.metainfo).info);
    // A message would make two copies.
    const metainfo = new Uint8Array(wanted.metainfo);
    const opened = await this.#writing.call('open', moving({ ...wanted, metainfo }, metainfo), info);
    return await this.#opened(wanted, pieceCount, opened);
  }

  /**
   * Gives a version that was switched in the rows of its place, and opens it.
   * @param handOver its torrent and its manifest move to the writing thread
   * @returns its verified pieces
   */
  async takeOver(wanted: ContentToOpen, pieceCount: number, place: Place, handOver: HandOver): Promise<Bitfield> {
    const { from, record } = handOver;
    const { metainfo, manifest } = record;
    const moved = moving(record, metainfo, manifest);
    const info = passInfo(readMetainfo(wanted.metainfo).info);
    const opened = await this.#writing.call('installAndOpen', { ...wanted, metainfo }, info, place, from, moved);
    const { have } = await this.#opened(wanted, pieceCount, opened);
    for (const listener of this.#listeners) listener.applied?.(wanted.sha1, handOver.notCopied);
    return have;
  }

  async #opened(wanted: ContentToOpen, pieceCount: number, answer: OpenedContent): Promise<OpenContent> {
    const { states, news, parts, follows, ...opened } = answer;
    const { savedAs, renamed } = opened;
    const { sha1, folder, metainfo, copies } = wanted;
    const layout = infoSavedAs(readMetainfo(metainfo).info, savedAs, renamed);
    const content: PlacedContent = { sha1, folder, info: layout, follows, copies, parts };
    const bitfields = bitfieldsOf(opened, pieceCount);
    this.#hashing.open(content);
    this.#reading.open(content, states);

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

  async manifestBytes(sha1: string): Promise<Uint8Array | undefined> {
    return await this.#writing.call('manifestBytes', sha1);
  }

  async saveManifest(sha1: string, bytes: Uint8Array): Promise<string> {
    const copy = bytes.length > COPIED_BYTES ? await inSlices(copyOf(bytes), this.#scope.clock) : undefined;
    const hash = await this.#writing.call('saveManifest', sha1, moving(copy, copy) ?? bytes);
    for (const listener of this.#listeners) listener.manifestSaved?.(sha1, hash);
    return hash;
  }

  async choose(sha1: string, unwanted: Bitfield): Promise<void> {
    await this.#writing.call('choose', sha1, unwanted.bytes.slice());
  }

  async claim(sha1: string, choices: ClaimChoices = {}): Promise<ClaimedFiles> {
    const { news, ...claimed } = await this.#writing.call('claim', sha1, choices);
    this.#idle.used(sha1);
    this.#learn(sha1, news);
    return claimed;
  }

  async put(sha1: string, pieces: readonly ArrivedPiece[], isReadSoon = true): Promise<boolean[]> {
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

  async check(sha1: string, piece: number): Promise<boolean> {
    const isRight = await this.#check(sha1, piece);
    return await this.#writing.call('checked', sha1, piece, isRight);
  }

  async doubtAll(sha1: string): Promise<void> {
    this.#startAnew(sha1, await this.#writing.call('doubtAll', sha1));
  }

  async finish(sha1: string, looksForChanges: boolean): Promise<readonly number[]> {
    const { changed, news, notCopied } = await this.#writing.call('finish', sha1, looksForChanges);
    if (changed.length > 0) {
      this.#startAnew(sha1, news);
      return changed;
    }
    this.#learn(sha1, news);
    if (notCopied) for (const listener of this.#listeners) listener.applied?.(sha1, notCopied);
    if (news.states.indexes.length > 0) this.#wroteMs = this.#fileClock.now();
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
    // Starting anew forgets which files an upload has found changed, so the writing thread must learn of them.
    const all = new Set([...indexes, ...(this.#changed.get(sha1)?.indexes ?? [])]);
    const { changed, news } = await this.#writing.call('lookAt', sha1, [...all]);
    if (changed.length > 0) this.#startAnew(sha1, news);
    else this.#learn(sha1, news);
    return changed;
  }

  readCached(sha1: string, offset: number, into: Uint8Array): boolean {
    this.#idle.used(sha1);
    return !this.#isUnproven(sha1, offset, into.length) && this.#reading.readCached(sha1, offset, into);
  }

  cachedRange(sha1: string, offset: number, length: number): FileRange | undefined {
    this.#idle.used(sha1);
    return this.#isUnproven(sha1, offset, length) ? undefined : this.#reading.cachedRange(sha1, offset, length);
  }

  async read(sha1: string, offset: number, into: Uint8Array): Promise<void> {
    for (let failures = 0; ;) {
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

  /** Call this before the writing thread closes or removes the content. */
  async stopReading(sha1: string): Promise<void> {
    this.#forgetChanges(sha1);
    await Promise.all([this.#reading.close(sha1), this.#hashing.closeContent(sha1)]);
    this.#layouts.delete(sha1);
    this.#pieces.flush();
  }

  /** Sends the pieces that wait for the writing thread. */
  flush(): void {
    this.#pieces.flush();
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
    return [...indexes].filter((index) => files.isStored(index));
  }

  /** Seals files as the writing thread left them. */
  #learn(sha1: string, { states, edited }: FileNews): void {
    if (states.indexes.length > 0) this.#ownChanges++;
    this.#reading.seal(sha1, states);
    if (edited.length === 0 || !this.#layouts.has(sha1)) return;
    this.#reopenForHashing(sha1);
    const stateOf = (index: number) => stateIn(states.states, states.indexes.indexOf(index)) ?? undefined;
    this.#changedFiles(sha1).found(new Map(edited.map((index) => [index, stateOf(index)])));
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

  /** See `ChangedFiles.isImpatient`. */
  giveUpEarly(sha1: string, when: () => boolean): void {
    if (this.#layouts.has(sha1)) this.#changedFiles(sha1).isImpatient = when;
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
        accept: (states) => this.#reading.accept(sha1, states),
        check: (piece) => this.#check(sha1, piece),
        verified: (indexes) => this.#writing.call('verified', sha1, this.#reading.sealed(sha1, indexes)),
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
}

function bitfieldsOf({ have, doubtful, isSettled }: FoundChunks, pieceCount: number): Found {
  return { have: Bitfield.fromWire(have, pieceCount), doubtful: Bitfield.fromWire(doubtful, pieceCount), isSettled };
}

function* copyOf(bytes: Uint8Array): Steps<Uint8Array> {
  const copy = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; at += COPIED_BYTES) yield copy.set(bytes.subarray(at, at + COPIED_BYTES), at);
  return copy;
}
