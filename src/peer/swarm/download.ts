import { bytesIn, contentBytes } from '../../bittorrent/content-layout.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import { Emitter } from '../../runtime/emitter.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { Bitfield } from '../base/bitfield.ts';
import type { ManifestErrorCode } from '../base/manifest/manifest.ts';
import type { NotCopiedGroup } from '../disk/tree/not-copied.ts';
import type { StoreError, UserModified } from '../store/messages/storage-messages.ts';
import type { Storage } from '../store/storage.ts';
import { ManifestExchange } from './blobs/manifest-exchange.ts';
import { Connections } from './connections.ts';
import { DownloadFiles } from './download-files.ts';
import type { DownloadChoices, DownloadOptions, TransferOptions } from './download-options.ts';
import type { DownloadOwner, DownloadState, DownloadStatus } from './download-status.ts';
import { Judge } from './judge.ts';
import { PartialUpload } from './partial/partial-upload.ts';
import { PiecePicker } from './picking/piece-picker.ts';
import type { Fault } from './picking/trust.ts';
import { PieceFiller } from './piece-filler.ts';
import { type CompletePiece, PieceIntake, type TakenPiece } from './piece-intake.ts';
import { UnverifiedPieces } from './unverified-pieces.ts';
import { PublisherCheck } from './versions/publisher-check.ts';
import type { SessionVersion } from './versions/version-keeper.ts';
import type { WebSeedProblem } from './web/web-seed.ts';

export type { DownloadChoices };

/** Memory for the unfinished pieces of one download. There is room for two pieces, unless they are huge. */
export const PIECE_MEMORY_BYTES = 24 * 1024 * 1024;
/** Only one piece that is longer than this is in memory at a time. */
const HUGE_PIECE_BYTES = 64 * 1024 * 1024;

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
  /** `Download.userModified` has other files. */
  | { readonly type: 'user-modified' }
  /** The last event: the content was removed, or the peer stops. */
  | { readonly type: 'closed' };

/** The parts of a download that only the exchange of pieces needs. */
export interface Transfer {
  readonly picker: PiecePicker;
  readonly judge: Judge;
  readonly filler: PieceFiller;
  readonly intake: PieceIntake;
  readonly partialUpload: PartialUpload;
  readonly connections: Connections;
}

/**
 * The open files of one content: which pieces are there, and how more arrive. `connections` exchanges the pieces with
 * peers. A download decides nothing about its state. It follows that of its content, and reports to it.
 */
export class Download implements DownloadStatus {
  readonly content: DownloadOwner;
  readonly scope: Scope;
  readonly info: TorrentInfo;
  /** The info-hash, 40 digits. */
  readonly sha1: string;
  /** Name of its file or folder on this disk. */
  readonly savedAs: string;
  /** When it was added, Unix time in milliseconds; undefined if that is not recorded. */
  readonly added: number | undefined;
  readonly isShared: boolean;
  readonly isOrigin: boolean;
  /** True if it was complete when it was opened, and nothing had changed. */
  readonly wasSettled: boolean;
  readonly have: Bitfield;
  readonly files: DownloadFiles;
  readonly unverified: UnverifiedPieces;
  readonly manifest: ManifestExchange;
  /** What its manifest has and its disk lacks; undefined if nothing. */
  notCopied: readonly NotCopiedGroup[] | undefined;
  readonly version: SessionVersion;
  readonly publisher: PublisherCheck;
  readonly now: () => number;
  readonly #storage: Storage;
  readonly #transferOptions: TransferOptions;
  #transfer: Transfer | undefined;
  readonly #events = new Emitter<DownloadEvent>();
  readonly #isSequential: boolean;
  /** The pieces that peers have completed in this turn of the event loop. They are stored together. */
  #batch: CompletePiece[] | undefined;
  /** The number of batches that are being verified and written. */
  #writes = 0;
  readonly #writesEnded = new Emitter();

  constructor(options: DownloadOptions) {
    const { content, info, storage, have, choices = {} } = options;
    const { now } = content.scope.clock;
    const sha1 = formatInfoHash(info.infoHash);
    this.#transferOptions = options.transfer;
    this.content = content;
    this.scope = content.scope;
    this.info = info;
    this.sha1 = sha1;
    this.savedAs = options.savedAs;
    this.isShared = options.isShared;
    this.isOrigin = options.isOrigin;
    this.wasSettled = options.isSettled;
    this.have = have;
    this.now = now;
    this.#storage = storage;
    this.notCopied = options.notCopied;
    this.#isSequential = choices.sequential ?? false;
    this.unverified = new UnverifiedPieces(options.unverified, { info, sha1, storage, now });
    this.added = options.added;
    this.publisher = new PublisherCheck(content, options.savedAs);
    this.files = new DownloadFiles(this, options);
    this.version = options.sessionVersion;
    this.manifest = new ManifestExchange(this, options.manifestHash, options.manifestSetting, {
      load: () => storage.of(sha1).manifestBytes(),
      save: (bytes) => this.#saveManifest(bytes),
      use: (hash) => this.#useManifest(hash),
      released: () => this.manifestReleased(),
    });
    if (!options.isSettled || options.transfer.webSeeds?.length) this.#needTransfer();
  }

  /**
   * Undefined while it has all pieces, and nothing has needed these parts. That holds for most contents of a long list.
   * The getters below create them, so code that runs for idle contents must read this instead.
   */
  get transfer(): Transfer | undefined {
    return this.#transfer;
  }

  get picker(): PiecePicker {
    return this.#needTransfer().picker;
  }

  get judge(): Judge {
    return this.#needTransfer().judge;
  }

  get filler(): PieceFiller {
    return this.#needTransfer().filler;
  }

  get connections(): Connections {
    return this.#needTransfer().connections;
  }

  get hasWantedPieces(): boolean {
    return this.#transfer?.picker.isDone ?? true;
  }

  get state(): DownloadState {
    const { state } = this.content;
    return state === 'metadata' ? 'checking' : state;
  }

  /** Why it is paused, if the user did not pause it. */
  get reason(): string | undefined {
    return this.content.reason;
  }

  /** The reason as a code for programs: a `FileErrorCode` or another code of the store. */
  get reasonCode(): string | undefined {
    return this.content.reasonCode;
  }

  /** The files that the user has moved, deleted or edited since the download was finished. */
  get userModified(): UserModified['files'] {
    return this.files.userModified;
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
    const connections = this.#transfer?.connections;
    // Trackers name no seeders to a peer that lacks nothing, but we may still need their manifest.
    const left = Math.max(contentBytes(this.info) - this.bytesDone, Number(this.state === 'downloading'));
    return { uploaded: connections?.upMeter.total ?? 0, downloaded: connections?.downMeter.total ?? 0, left };
  }

  on(listener: (event: DownloadEvent) => void): () => void {
    return this.#events.on(listener);
  }

  get isClosed(): boolean {
    return this.scope.isClosed;
  }

  get isWriting(): boolean {
    return this.#writes > 0;
  }

  /**
   * Reads verified bytes of the content into shared memory.
   * @throws {StoreError}
   */
  async read(offset: number, into: Uint8Array): Promise<void> {
    if (!this.#storage.of(this.sha1).readCached(offset, into)) await this.#storage.of(this.sha1).read(offset, into);
  }

  /** Indexes of the files that the user does not want. */
  get unwanted(): Bitfield {
    return this.files.unwanted;
  }

  /** Reports a file that could not be read or written. */
  filesFailed(error: StoreError): void {
    this.content.filesFailed(error);
  }

  /** Waits until hashing is over and it downloads, seeds, or is paused; or until it is closed. */
  async settled(): Promise<void> {
    await this.#events.until(() => this.state !== 'checking' || this.isClosed);
  }

  /** Frees the memory that only transfers need. */
  shrink(): void {
    this.#transfer?.intake.shrink();
    this.#transfer?.connections.exchange.shrink();
  }

  // ---- For the loop of its content ----

  /** Makes the connections and the listeners follow a new state. */
  followState(wasPaused: boolean): void {
    const { state, reason } = this;
    this.publisher.end();
    this.#transfer?.partialUpload.reset();
    if (state === 'paused') this.#transfer?.connections.disconnectAll('the download is paused');
    else if (wasPaused) this.#transfer?.connections.webSeeds?.retryAll();
    if (state === 'seeding') {
      this.files.leaveToUser();
      this.manifest.end();
      this.#transfer?.filler.release();
    }
    this.#events.emit({ type: 'state', state, reason });
    if (state === 'seeding') this.#events.emit({ type: 'done' });
    if (state === 'downloading') this.#needTransfer();
    if (this.#transfer?.connections.acceptsPeers) this.wantedChanged();
  }

  /** Call this when other pieces are wanted than before. */
  wantedChanged(): void {
    if (this.content.unprovenKey === undefined) this.filler.start();
    // No request will start the wait for the publisher.
    else if (this.picker.isDone) this.publisher.holds();
    this.connections.needsChanged();
  }

  /** Call this when a wait for the manifest may have ended. */
  manifestReleased(): void {
    if (this.state === 'downloading') this.connections.planner.fillAll();
    this.content.reconsider();
  }

  /** Stops serving pieces until they are hashed again. */
  markUnverified(pieces: readonly number[]): void {
    for (const piece of pieces) this.unverified.pieces.add(piece);
    if (pieces.some((piece) => this.have.has(piece))) this.#disconnectForCheck();
    this.lost(pieces);
  }

  /** The same for all pieces, also in the database. @throws {StoreError} */
  async markAllUnverified(): Promise<void> {
    this.#disconnectForCheck();
    await this.#writesEnded.until(() => !this.isWriting);
    await this.#storage.of(this.sha1).markAllUnverified();
    this.lost([...this.have]);
    this.unverified.pieces.addAll();
  }

  /** Hashes the unverified pieces, until the signal aborts. @throws {StoreError} */
  async hash(signal: AbortSignal): Promise<void> {
    await this.unverified.check(signal, (piece) => {
      if (!this.have.has(piece)) this.#got(piece);
    });
  }

  /** Call this once, when the scope has closed. */
  close(): void {
    this.manifest.end();
    this.#transfer?.filler.release();
    this.#transfer?.connections.close();
    this.#events.emit({ type: 'closed' });
  }

  // ---- For `files` ----

  lost(pieces: readonly number[]): void {
    // A new picker copies `have`, so it must exist before that changes.
    const { picker } = this;
    for (const piece of pieces) {
      const wasThere = this.have.remove(piece);
      picker.failed(piece);
      if (wasThere) this.connections.pieceRemoved(piece);
    }
    this.connections.needsChanged();
  }

  userModifiedChanged(): void {
    this.#transfer?.partialUpload.reset();
    this.connections.needsChanged();
    this.#events.emit({ type: 'user-modified' });
  }

  #needTransfer(): Transfer {
    this.#transfer ??= this.#newTransfer(this.#transferOptions);
    return this.#transfer;
  }

  #newTransfer(options: TransferOptions): Transfer {
    const { content, info, sha1, have, now } = this;
    const { pieceLength } = info;
    const { random } = options;
    const storage = this.#storage;
    const maxActive = Math.max(pieceLength > HUGE_PIECE_BYTES ? 1 : 2, Math.floor(PIECE_MEMORY_BYTES / pieceLength));
    const picker = new PiecePicker({ layout: info, have, random, maxActive, sequential: this.#isSequential });
    const judge = new Judge(now);
    const filler = new PieceFiller({
      download: this,
      earlier: options.earlier,
      hasManifest: () => this.manifest.hash !== undefined,
      loadManifest: () => storage.of(sha1).manifestBytes(),
      read: (offset, into) => this.read(offset, into),
      take: (piece) => this.#completed(piece),
      prepared: () => this.connections.planner.fillAll(),
      failed: (error) => content.fail(error),
    });
    const isReadSoon = () =>
      this.isUrgent || this.connections.sessions.values().some((each) => each.isLeecher && !each.hidesPieces);
    const intake = new PieceIntake({ info, picker, storage, filler, judge, sha1, maxActive, isReadSoon });
    const partialUpload = new PartialUpload(this, {
      cachedRange: ({ piece, begin, length }) => storage.of(sha1).cachedRange(piece * pieceLength + begin, length),
      readCached: ({ piece, begin }, into) => storage.of(sha1).readCached(piece * pieceLength + begin, into),
      read: ({ piece, begin }, into) => storage.of(sha1).read(piece * pieceLength + begin, into),
      readUntouched: (offset, into) => storage.readUntouched(sha1, offset, into),
      failed: (error) => this.filesFailed(error as StoreError),
    });
    const connections = new Connections(this, options, {
      isUpdate: options.earlier !== undefined,
      judge,
      intake,
      uploaded: partialUpload,
      partial: { upload: partialUpload, filler },
      webSeedFailed: (problem) => this.#events.emit({ type: 'web seed', ...problem }),
      pieceArrived: (piece) => filler.arrived(piece),
    });
    return { picker, judge, filler, intake, partialUpload, connections };
  }

  #completed(piece: number): void {
    if (this.isClosed) return;
    const complete = this.#needTransfer().intake.complete(piece);
    // The pieces that hold the memory will cause new requests when they are done.
    if (!complete) this.picker.failed(piece);
    // Other pieces should not wait while its local bytes are read.
    else if (complete.recipe) this.scope.spawn(() => this.#take([complete]));
    else if (this.#batch) this.#batch.push(complete);
    else {
      this.#batch = [complete];
      this.scope.spawn(() => this.#take(this.#batch!));
    }
  }

  async #take(batch: readonly CompletePiece[]): Promise<void> {
    this.#writes++;
    if (batch === this.#batch) {
      // More pieces join it meanwhile.
      await undefined;
      this.#batch = undefined;
    }
    try {
      for (const taken of await this.#needTransfer().intake.take(batch)) this.#taken(taken);
    } catch (error) {
      this.lost([...batch.map(({ piece }) => piece), ...((error as StoreError).pieces ?? [])]);
      this.filesFailed(error as StoreError);
    }
    this.#writes--;
    if (!this.isWriting) {
      this.#writesEnded.emit();
      this.content.reconsider();
    }
    this.connections.planner.piecesStored();
  }

  #taken({ piece, result, faults }: TakenPiece): void {
    for (const fault of faults) this.#events.emit({ type: 'fault', ...fault });
    if (result === 'right') this.#got(piece);
    else if (result === 'unfilled') this.picker.failed(piece);
    else {
      this.picker.wrong(piece);
      this.connections.needsChanged();
    }
  }

  async #saveManifest(bytes: Uint8Array): Promise<boolean> {
    try {
      await this.#storage.of(this.sha1).saveManifest(bytes);
      return true;
    } catch (error) {
      if (!BAD_MANIFESTS.has((error as StoreError).code)) this.content.fail(error as StoreError);
      return false;
    }
  }

  /** Requests for data, and the end of the download, wait for this. It must not reject. */
  async #useManifest(hash: string): Promise<void> {
    // Only with the manifest can the store tell which edited files stay.
    if (this.files.areLeftToUser) await this.content.claimAgain();
    await this.filler.prepare();
    this.#events.emit({ type: 'manifest', hash });
  }

  #got(piece: number): void {
    this.picker.verified(piece);
    this.have.add(piece);
    this.connections.pieceAdded(piece);
    this.#events.emit({ type: 'piece', piece });
  }

  /** Peers may have requested unverified pieces already. They are connected again as soon as the check is over. */
  #disconnectForCheck(): void {
    this.connections.disconnectAll('a re-check began');
    this.connections.candidates.retryAll();
  }
}
