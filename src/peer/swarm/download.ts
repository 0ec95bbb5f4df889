import { isDeepStrictEqual } from 'node:util';
import { bytesIn, type ContentFile, contentBytes } from '../../bittorrent/content-layout.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import { LazySet } from '../../runtime/lazy-collections.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { Bitfield } from '../base/bitfield.ts';
import { wantedPieces } from '../base/file-choice.ts';
import type { ManifestErrorCode } from '../base/manifest/manifest.ts';
import type { NotCopiedGroup } from '../disk/tree/not-copied.ts';
import { CHANGES, type Storage } from '../store/storage.ts';
import type { StoreError, Taken } from '../store/threads/storage-messages.ts';
import { ManifestExchange } from './blobs/manifest-exchange.ts';
import { Connections } from './connections.ts';
import { DoubtfulPieces } from './doubtful-pieces.ts';
import type { DownloadChoices, DownloadOptions } from './download-options.ts';
import type { DownloadState, DownloadStatus } from './download-status.ts';
import { Judge } from './judge.ts';
import { PiecePicker } from './picking/piece-picker.ts';
import type { Fault } from './picking/trust.ts';
import { PieceFiller } from './piece-filler.ts';
import { PieceIntake } from './piece-intake.ts';
import { PublisherCheck } from './versions/publisher-check.ts';
import type { SessionVersion } from './versions/version-keeper.ts';
import type { WebSeedProblem } from './web/web-seed.ts';

export type { DownloadChoices };

/** Memory for the unfinished pieces of one download. There is room for two pieces, unless they are huge. */
export const PIECE_MEMORY_BYTES = 24 * 1024 * 1024;
/** Only one piece that is longer than this is in memory at a time. */
const HUGE_PIECE_BYTES = 64 * 1024 * 1024;

/** After these failures, the pieces already on disk are still intact. */
const HARMLESS_FAILURES: ReadonlySet<string> = new Set(['DISK_FULL', 'UNWRITABLE', 'NO_MANIFEST']);

const NOTHING_TAKEN: Taken = { files: [], pieces: [] };

/** These are the fault of the peer that sent the manifest, and not of our disk. */
const BAD_MANIFESTS: ReadonlySet<string> = new Set<ManifestErrorCode>([
  'MALFORMED',
  'UNSUPPORTED_VERSION',
  'TOO_LARGE',
  'OTHER_TORRENT',
  'BAD_PATH',
]);

export type DownloadEvent =
  | { readonly type: 'state'; readonly state: DownloadState; readonly reason: string | undefined }
  | { readonly type: 'piece'; readonly piece: number }
  /** A peer sent a corrupt piece, which is downloaded again. */
  | ({ readonly type: 'fault' } & Fault)
  /** A web seed fails, lacks a file, or has another version of it. */
  | ({ readonly type: 'web seed' } & WebSeedProblem)
  /** A manifest has arrived, and is stored. */
  | { readonly type: 'manifest'; readonly hash: string }
  | { readonly type: 'done' }
  /** `Download.taken` has other files. */
  | { readonly type: 'taken' }
  /** The last event: the content was removed, or the peer stops. */
  | { readonly type: 'closed' };

/**
 * One content that is downloaded or shared: which pieces are there, whether it is complete, and what happens if its files have a
 * problem. `connections` exchanges the pieces with peers.
 */
export class Download implements DownloadStatus {
  readonly scope: Scope;
  readonly info: TorrentInfo;
  /** The info-hash, 40 digits. */
  readonly sha1: string;
  /** Name of its file or folder on this disk. */
  readonly savedAs: string;
  /** When it was added, Unix time in milliseconds; undefined if an earlier release added it. */
  readonly added: number | undefined;
  readonly isShared: boolean;
  readonly have: Bitfield;
  readonly picker: PiecePicker;
  readonly judge: Judge;
  readonly filler: PieceFiller;
  readonly doubtful: DoubtfulPieces;
  readonly connections: Connections;
  readonly manifest: ManifestExchange;
  /** What its manifest has and its disk lacks; undefined if nothing. */
  notCopied: readonly NotCopiedGroup[] | undefined;
  readonly version: SessionVersion | undefined;
  readonly publisher = new PublisherCheck(this);
  readonly now: () => number;
  readonly #storage: Storage;
  readonly #intake: PieceIntake;
  /** Complete pieces being written to disk. These promises never reject. */
  readonly #takes = new LazySet<Promise<void>>();
  readonly #listeners = new Set<(event: DownloadEvent) => void>();
  #unwanted: Bitfield;
  /** True if files turned out to be changed, so that everything must be hashed again. */
  #mustRecheck = false;
  /** True if complete files that another program changed were already hashed again. */
  #hasRechecked = false;
  #restored: readonly ContentFile[] = [];
  /** Undefined unless the files are left to the user: the download is finished, or is an update that leaves edits. */
  #taken: Taken | undefined;
  /** True from a request of the user until all wanted files are there. */
  #isAsked: boolean;
  #state: DownloadState = 'checking';
  #reason: string | undefined;
  #reasonCode: string | undefined;
  #overwrite: boolean;
  readonly #isSequential: boolean;
  readonly #keepsEdits: boolean;
  /** Holds only for the first start. */
  #isSettled: boolean;
  #closed = false;

  constructor(options: DownloadOptions) {
    const { info, storage, have, now, random, choices = {} } = options;
    const { pieceLength } = info;
    this.scope = options.scope;
    this.info = info;
    const sha1 = formatInfoHash(info.infoHash);
    this.sha1 = sha1;
    this.savedAs = options.savedAs;
    this.isShared = options.isShared;
    this.#isSettled = options.isSettled;
    this.have = have;
    this.now = now;
    this.#storage = storage;
    this.notCopied = options.notCopied;
    this.#overwrite = choices.overwrite ?? false;
    this.#isSequential = choices.sequential ?? false;
    this.#keepsEdits = choices.keepsEdits ?? options.keepsEdits ?? false;
    this.#isAsked = options.choices ? !choices.leavesTaken : !this.#keepsEdits;
    this.doubtful = new DoubtfulPieces(options.doubtful, { info, sha1, storage, now });
    this.#unwanted = options.unwanted;
    this.added = options.added;
    const maxActive = Math.max(pieceLength > HUGE_PIECE_BYTES ? 1 : 2, Math.floor(PIECE_MEMORY_BYTES / pieceLength));
    this.picker = new PiecePicker({ layout: info, have, random, maxActive, sequential: choices.sequential });
    if (options.unwanted.count > 0) this.#wantPieces();
    this.judge = new Judge(now);
    this.filler = new PieceFiller({
      download: this,
      earlier: options.earlier,
      hasManifest: () => this.manifest.hash !== undefined,
      loadManifest: () => storage.manifestBytes(sha1),
      read: (offset, into) => this.read(offset, into),
      take: (piece) => {
        const take = this.#take(piece).finally(() => this.#takes.delete(take));
        this.#takes.add(take);
      },
      prepared: () => this.connections.planner.fillAll(),
      failed: ({ message, code }) => this.pause(message, code),
    });
    const { picker, judge, filler } = this;
    const isReadSoon = () =>
      this.isUrgent || this.connections.sessions.values().some((each) => each.isLeecher && !each.hidesPieces);
    this.#intake = new PieceIntake({ info, picker, storage, filler, judge, sha1, maxActive, isReadSoon });
    this.connections = new Connections(this, options, {
      isUpdate: options.earlier !== undefined,
      judge: this.judge,
      intake: this.#intake,
      uploaded: {
        cachedRange: ({ piece, begin, length }) => storage.cachedRange(sha1, piece * pieceLength + begin, length),
        readCached: ({ piece, begin }, into) => storage.readCached(sha1, piece * pieceLength + begin, into),
        read: ({ piece, begin }, into) => storage.read(sha1, piece * pieceLength + begin, into),
        failed: (error) => this.filesFailed(error as StoreError),
      },
      webSeedFailed: (problem) => this.#tell({ type: 'web seed', ...problem }),
      pieceArrived: (piece) => filler.arrived(piece),
    });
    this.version = options.sessionVersion;
    this.manifest = new ManifestExchange(this, options.manifestHash, options.manifestSetting, {
      load: () => storage.manifestBytes(sha1),
      save: (bytes) => this.#saveManifest(bytes),
      use: (hash) => this.#useManifest(hash),
      released: () => this.#goOnAfterWait(),
    });
  }

  get state(): DownloadState {
    return this.#state;
  }

  /** Why it is paused, if the user did not pause it. */
  get reason(): string | undefined {
    return this.#reason;
  }

  /** The reason as a code for programs: a `FileErrorCode` or another code of the store. */
  get reasonCode(): string | undefined {
    return this.#reasonCode;
  }

  /** Files that were edited since they were downloaded, and get their original bytes back. Known once hashing is over. */
  get restored(): readonly ContentFile[] {
    return this.#restored;
  }

  /** The files that the user has moved, deleted or edited since the download was finished. They stay so until `restore`. */
  get taken(): Taken['files'] {
    return this.#taken?.files ?? NOTHING_TAKEN.files;
  }

  /** True if somebody reads it while it arrives. */
  get isUrgent(): boolean {
    return this.#isSequential || this.picker.urgent.size > 0;
  }

  /** Bytes that are present and verified, without pad files. */
  get bytesDone(): number {
    return bytesIn(this.info, this.have.count, (piece) => this.have.has(piece));
  }

  /** The progress to report to trackers, in bytes. */
  progress(): { uploaded: number; downloaded: number; left: number } {
    const { upMeter, downMeter } = this.connections;
    // Trackers name no seeders to a peer that lacks nothing, but we may still need their manifest.
    const left = Math.max(contentBytes(this.info) - this.bytesDone, Number(this.#state === 'downloading'));
    return { uploaded: upMeter.total, downloaded: downMeter.total, left };
  }

  on(listener: (event: DownloadEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Hashes unverified pieces, then downloads or seeds. A pause or an error interrupts it until `resume`. @throws {StoreError} */
  async start(): Promise<void> {
    if (this.#closed) return;
    const isSettled = this.#isSettled;
    this.#isSettled = false;
    this.#setState('checking');
    try {
      await this.doubtful.check(
        () => !this.#closed && this.#state === 'checking',
        (piece) => {
          if (!this.have.has(piece)) this.#got(piece);
        },
      );
    } catch (error) {
      this.pause((error as StoreError).message, (error as StoreError).code);
      throw error;
    }
    if (this.#state !== 'checking' || this.doubtful.pieces.count > 0 || this.#closed) return;
    if (isSettled && !this.publisher.isHeld && !this.manifest.holdsDone()) this.#seed();
    else await this.#goOn();
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /**
   * Reads verified bytes of the content into shared memory.
   * @throws {StoreError}
   */
  async read(offset: number, into: Uint8Array): Promise<void> {
    if (!this.#storage.readCached(this.sha1, offset, into)) await this.#storage.read(this.sha1, offset, into);
  }

  /** Returns the files that can be deleted with the content: this peer created them, and nobody changed them since. */
  async deletable(): Promise<ContentFile[]> {
    const indexes = await this.#storage.deletable(this.sha1);
    return indexes.map((index) => this.info.files[index]);
  }

  /** Indexes of the files that the user does not want. */
  get unwanted(): Bitfield {
    return this.#unwanted;
  }

  /**
   * Changes which files are downloaded. If the download was finished and more files are wanted now, it continues.
   * @param unwanted indexes of all files that the user does not want
   * @throws {StoreError}
   */
  async choose(unwanted: Bitfield): Promise<void> {
    const wantsMore = [...this.#unwanted].some((index) => !unwanted.has(index));
    if (wantsMore) {
      this.#isAsked = true;
      // The user asks for other files, not for the ones that were moved away.
      for (const { index, isMissing } of this.taken) if (isMissing) unwanted.add(index);
    }
    // Set this first: the next change may be based on it before this one is saved.
    this.#unwanted = unwanted;
    await this.#storage.choose(this.sha1, unwanted);
    // Check new files before requesting pieces for them, because files of the user may be in the way.
    if (this.#state === 'downloading' && !this.publisher.isHeld) await this.#claim();
    this.#wantPieces();
    if (!this.publisher.isHeld) this.filler.start();
    this.connections.needsChanged();
    // Even if their pieces are there, more files may need their names, links or folders.
    if (this.#state === 'seeding' && (wantsMore || !this.picker.isDone)) await this.#goOn();
    else if (this.#state === 'downloading') await this.#finishIfDone();
  }

  /** From now on, takes only this manifest. A complete download that has another one downloads again until it has that. */
  expectManifest(hash: string): void {
    if (!this.#closed && this.manifest.expect(hash)) this.seekManifest();
  }

  /** Looks for the manifest, with new patience. A complete download is done again afterwards. */
  seekManifest(): void {
    this.manifest.begin();
    if (this.#state === 'seeding') this.#setState('downloading');
    this.connections.candidates.retryAll();
    this.#goOnAfterWait();
  }

  /** Call this when the user has named a publisher, or its version has become known. */
  async checkPublisherAgain(): Promise<void> {
    if (this.#state === 'downloading') await this.#goOn();
  }

  /** Hashes all stored pieces again. Disconnects all peers first, because until then we do not know what we can offer. */
  async recheck(): Promise<void> {
    await this.#storage.doubtAll(this.sha1);
    this.#disconnectForCheck();
    this.#mustRecheck = false;
    this.#lost([...this.have]);
    this.doubtful.pieces.addAll();
    await this.start();
  }

  /** Looks for files of a complete content that changed or vanished, and hashes only their pieces again. @throws {StoreError} */
  async verify(): Promise<void> {
    if (this.#state !== 'seeding' || this.#closed) return;
    const changed = await this.#storage.finish(this.sha1, true);
    if (changed.length > 0) await this.#checkAgain(changed);
    // An empty file has no piece.
    else if (this.#state === 'seeding' && this.#taken) await this.#claim();
  }

  /** Downloads the taken files again. An edit is in the way like any file of the user, unless `overwrite`. @throws {StoreError} */
  async restore(overwrite = false): Promise<void> {
    await this.verify();
    if (this.taken.length === 0 || this.#reason !== undefined) return;
    if (this.#state !== 'seeding' && this.#state !== 'paused') return;
    [this.#isAsked, this.#overwrite] = [true, overwrite];
    await this.recheck();
  }

  /** @param reason the problem, with its code; undefined if the user pauses it */
  pause(reason?: string, code?: string): void {
    if (this.#state === 'paused' || this.#closed) return;
    this.#setState('paused', reason, code);
    this.connections.disconnectAll('the download is paused');
  }

  /** Waits until the pieces that have arrived are written. A paused download writes no others. Never rejects. */
  async written(): Promise<void> {
    await Promise.all(this.#takes);
  }

  /**
   * Resumes the download. If a file was changed, truncated or removed, hashes everything first.
   * @param overwrite true allows replacing existing files of the user
   * @throws {StoreError}
   */
  async resume(overwrite = false): Promise<void> {
    if (overwrite) this.#overwrite = true;
    if (this.#state !== 'paused') return;
    // Writes that were in flight at the pause may still fail because of the problem that is now solved, so wait for them.
    await Promise.all(this.#takes);
    if (this.#state !== 'paused') return;
    this.connections.candidates.retryAll();
    this.connections.webSeeds?.retryAll();
    if (this.#mustRecheck) await this.recheck();
    else if (this.doubtful.pieces.count > 0) await this.start();
    else await this.#goOn();
  }

  /** Handles a file that could not be read. */
  filesFailed(error: StoreError): void {
    if (!this.#taken || !CHANGES.has(error.code) || this.#state === 'downloading') this.#failed(error);
    else this.verify().catch((other) => this.#failed(other));
  }

  #failed({ code, message, pieces }: StoreError): void {
    // An update reads unchanged files where they are, and the user may edit them at any time.
    if (code === 'LOST_PIECES') {
      if (pieces.length > 0) this.#checkAgain(pieces).catch((error) => this.#failed(error));
      return;
    }
    if (!HARMLESS_FAILURES.has(code)) this.#mustRecheck = true;
    this.pause(message, code);
  }

  /** Waits until hashing is over and it downloads, seeds, or is paused with a reason; or until it is closed. */
  async settled(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const look = () => (this.#state !== 'checking' || this.#closed) && resolve();
    const forget = this.on(look);
    look();
    await promise.finally(forget);
  }

  /** Frees the memory that only transfers need. */
  shrink(): void {
    this.#intake.shrink();
    this.connections.uploader.shrink();
    this.connections.turns.shrink();
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.publisher.end();
    this.manifest.end();
    this.filler.release();
    this.connections.close();
    this.#tell({ type: 'closed' });
  }

  async #take(piece: number): Promise<void> {
    try {
      const { result, faults } = await this.#intake.take(piece);
      for (const fault of faults) this.#tell({ type: 'fault', ...fault });
      if (result === 'right') this.#got(piece);
      else if (result === 'unfilled') this.picker.failed(piece);
      else {
        this.picker.wrong(piece);
        this.connections.needsChanged();
      }
    } catch (error) {
      this.#lost([piece, ...((error as StoreError).pieces ?? [])]);
      this.#failed(error as StoreError);
    }
    await this.#finishIfDone();
    this.connections.planner.fillAll();
  }

  async #saveManifest(bytes: Uint8Array): Promise<boolean> {
    try {
      await this.#storage.saveManifest(this.sha1, bytes);
      return true;
    } catch (error) {
      const { code, message } = error as StoreError;
      if (!BAD_MANIFESTS.has(code)) this.pause(message, code);
      return false;
    }
  }

  /** Requests for data, and the end of the download, wait for this. It must not reject. */
  async #useManifest(hash: string): Promise<void> {
    // Only now does an update know which edits stay.
    if (this.#taken && this.#state === 'downloading') await this.#claim();
    await this.filler.prepare();
    this.#tell({ type: 'manifest', hash });
  }

  #goOnAfterWait(): void {
    if (this.#state !== 'downloading') return;
    this.connections.planner.fillAll();
    void this.#finishIfDone();
  }

  #got(piece: number): void {
    this.picker.verified(piece);
    this.have.add(piece);
    this.connections.pieceAdded(piece);
    this.#tell({ type: 'piece', piece });
  }

  #lost(pieces: readonly number[]): void {
    for (const piece of pieces) {
      const wasThere = this.have.remove(piece);
      this.picker.failed(piece);
      if (wasThere) this.connections.pieceRemoved(piece);
    }
    this.connections.needsChanged();
  }

  async #goOn(): Promise<void> {
    if (this.#closed) return;
    this.#setState('checking');
    if (!this.publisher.begin()) {
      // Only peers can name the version, and they connect in this state.
      this.#setState('downloading');
      this.connections.needsChanged();
      return await this.#finishIfDone();
    }
    await this.#claim();
    // Hashing may have begun meanwhile. Another state would end it, and the download could never finish.
    if (this.#state !== 'checking' || this.doubtful.pieces.count > 0 || this.#closed) return;
    if (this.#isGone) {
      this.#mustRecheck = true;
      return this.pause();
    }
    // Files may change again while the missing pieces arrive.
    if (!this.picker.isDone) this.#hasRechecked = false;
    this.manifest.begin();
    this.#setState(this.picker.isDone ? 'checking' : 'downloading');
    this.filler.start();
    await this.#finishIfDone();
    this.connections.needsChanged();
  }

  /** True if the user has moved or deleted all files, so that nothing is left to announce. */
  get #isGone(): boolean {
    const missing = new Set(this.taken.flatMap(({ index, isMissing }) => (isMissing ? index : [])));
    const isAway = ({ kind }: ContentFile, index: number) =>
      kind !== 'file' || missing.has(index) || this.#unwanted.has(index);
    return missing.size > 0 && this.info.files.every(isAway);
  }

  #wantPieces(): void {
    const wanted = wantedPieces(this.info, this.#unwanted);
    for (const piece of this.#taken?.pieces ?? []) wanted.remove(piece);
    for (let piece = 0; piece < this.info.pieceCount; piece++) this.picker.setWanted(piece, wanted.has(piece));
  }

  /** Makes sure that missing pieces can be written without damaging a user's file. If not, the download is paused. */
  async #claim(): Promise<void> {
    try {
      const choices = { overwrite: this.#overwrite, keepsEdits: this.#keepsEdits, leavesTaken: !this.#isAsked };
      const { lost, restored, taken } = await this.#storage.claim(this.sha1, choices);
      // An update that leaves edits does so whoever has asked for it.
      if (taken && !choices.leavesTaken) this.#isAsked = false;
      this.#setTaken(taken);
      this.#restored = restored.map((index) => this.info.files[index]);
      // The user agreed to replace these files only, not any that appear later.
      this.#overwrite = false;
      if (lost.length > 0) this.#lost(lost);
    } catch (error) {
      if (this.#isAsked) this.#setTaken(undefined);
      this.#failed(error as StoreError);
    }
  }

  #setTaken(taken: Taken | undefined): void {
    const isSame = isDeepStrictEqual(taken ?? NOTHING_TAKEN, this.#taken ?? NOTHING_TAKEN);
    this.#taken = taken;
    if (isSame) return;
    this.#wantPieces();
    this.connections.needsChanged();
    this.#tell({ type: 'taken' });
  }

  /** Starts seeding once all wanted pieces are present and durable. It must not reject. */
  async #finishIfDone(): Promise<void> {
    const mayFinish = () => this.#state !== 'paused' && this.#state !== 'seeding' && !this.#closed;
    // While pieces are being hashed, the download continues when that is over.
    const isHashing = () => this.doubtful.pieces.count > 0;
    if (!this.picker.isDone || !mayFinish() || isHashing()) return;
    if (this.publisher.holds() || this.manifest.holdsDone()) return this.#setState('downloading');
    const { hash } = this.manifest;
    let changed: readonly number[];
    try {
      changed = await this.#storage.finish(this.sha1, !this.#hasRechecked);
    } catch (error) {
      this.#lost((error as StoreError).pieces ?? []);
      this.#failed(error as StoreError);
      return;
    }
    if (changed.length > 0) return await this.#checkAgain(changed).catch((error) => this.#failed(error));
    if (isHashing()) return;
    this.#hasRechecked = false;
    if (!mayFinish()) return;
    // The user may have chosen more files meanwhile.
    if (!this.picker.isDone) return await this.#goOn();
    // A manifest may have turned up meanwhile, which is not applied yet.
    if (this.manifest.hash !== hash || this.manifest.holdsDone()) return await this.#finishIfDone();
    this.#seed();
  }

  #seed(): void {
    this.#isAsked = false;
    if (!this.isShared) this.#setTaken(this.#taken ?? NOTHING_TAKEN);
    this.manifest.end();
    this.filler.release();
    this.#setState('seeding');
    this.#tell({ type: 'done' });
    this.connections.needsChanged();
  }

  /** Hashes pieces again whose files another program changed after they were verified. */
  async #checkAgain(pieces: readonly number[]): Promise<void> {
    // Once is enough: the storage detects later changes when it reads the files for uploads.
    this.#hasRechecked = true;
    for (const piece of pieces) this.doubtful.pieces.add(piece);
    const isPaused = this.#state === 'paused';
    // Do this first, so that we do not request pieces that are probably intact.
    if (!isPaused) this.#setState('checking');
    if (pieces.some((piece) => this.have.has(piece))) this.#disconnectForCheck();
    this.#lost(pieces);
    if (!isPaused) await this.start();
  }

  /** Peers may have requested doubtful pieces already. They are connected again as soon as the check is over. */
  #disconnectForCheck(): void {
    this.connections.disconnectAll('a re-check began');
    this.connections.candidates.retryAll();
  }

  #setState(state: DownloadState, reason?: string, code?: string): void {
    this.#reason = reason;
    this.#reasonCode = code;
    if (state === this.#state) return;
    this.#state = state;
    if (state !== 'downloading') this.publisher.end();
    this.#tell({ type: 'state', state, reason });
  }

  #tell(event: DownloadEvent): void {
    for (const listener of this.#listeners) listener(event);
  }
}
