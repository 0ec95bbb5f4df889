import { fileAt, fileSpans } from '../../../bittorrent/content-layout.ts';
import type { Block } from '../../../bittorrent/peer-wire.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { PieceSet } from '../../base/bitfield.ts';
import type { BlockSource } from '../block-source.ts';
import type { DownloadStatus } from '../download-status.ts';
import { SpeedMeter } from '../exchange/speed-meter.ts';
import type { PeerNumber } from '../picking/active-piece.ts';
import type { PieceRun } from '../picking/piece-run.ts';
import { RemotePieces } from '../picking/remote-pieces.ts';
import type { JudgedPeer } from '../picking/trust.ts';
import type { ReceiveBrake } from '../rate-queue.ts';
import { type ArrivalOwner, BlockArrival } from '../session/block-arrival.ts';
import { BlockRequests } from '../session/block-requests.ts';
import { WebClient } from './web-client.ts';
import { asFailure, SILENCE_MS, shownUrl, silenceError, type WebError } from './web-error.ts';
import { type ReaderOwner, WebReader } from './web-reader.ts';
import type { WebSeed } from './web-seed.ts';

/** Requests in flight to one web seed. */
export const MAX_CONNECTIONS = 4;
/**
 * A web seed owes us as many bytes as it sends in this time, within these bounds. One request has at least half of
 * that.
 */
const PIPELINE_SECONDS = 4;
export const LEAST_PIPELINE_BYTES = 1024 * 1024;
const MAX_PIPELINE_BYTES = 8 * 1024 * 1024;
/** Each file takes a request, so a row of blocks with more files than this is divided among the connections. */
const MAX_FILES_IN_ROW = 8;
/**
 * Once a server without ranges has wasted a whole copy, it steps aside for this long whenever other sources are
 * sending.
 */
const STEP_ASIDE_MS = 30_000;
/** Shorter blocks cost more, and with longer ones a broken connection loses more. */
const BLOCK_BYTES = 128 * 1024;
const ZEROS = new Uint8Array(BLOCK_BYTES);

/** What a web session needs from its download. */
export interface WebSessionOwner extends ArrivalOwner {
  readonly download: DownloadStatus;
  /** False while the download is paused or closed. */
  readonly acceptsPeers: boolean;
  /** All sources of the download. A session is in it while it is open. */
  readonly sources: Map<PeerNumber, BlockSource>;
  readonly planner: { update(source: BlockSource): void; fillAll(): void };
  readonly brake: ReceiveBrake;
  /** A block has arrived completely. @param others sources that were asked for it too */
  blockArrived(source: BlockSource, block: Block, others: readonly PeerNumber[]): void;
}

export interface WebSessionOptions {
  readonly seed: WebSeed;
  readonly number: PeerNumber;
  readonly judged: JudgedPeer;
  readonly urlOf: (file: number) => URL;
  readonly closed: () => void;
  /** A request has failed, so the seed may have nothing more to offer. */
  readonly failed: () => void;
}

/** One connection and the row of blocks that it fetches. */
interface Fetch {
  readonly reader: WebReader;
  readonly arrival: BlockArrival;
  readonly blocks: readonly Block[];
  /** The file that is being read, and when the server last sent anything. */
  file: number;
  receivedMs: number;
}

/** A web seed while it is in use (BEP 19). It joins consecutive requests for blocks into range requests for files. */
export class WebSession implements BlockSource, ReaderOwner {
  readonly number: PeerNumber;
  readonly judged: JudgedPeer;
  readonly requests: BlockRequests;
  readonly pieces: RemotePieces;
  readonly downMeter: SpeedMeter;
  readonly run: PieceRun;
  readonly client: WebClient;
  readonly urlOf: (file: number) => URL;
  readonly requestBytes = BLOCK_BYTES;
  readonly isExact = false;
  readonly hidesPieces = false;
  readonly isNearby = false;
  askable: PieceSet | undefined;
  readonly #scope: Scope;
  readonly #owner: WebSessionOwner;
  readonly #download: DownloadStatus;
  readonly #seed: WebSeed;
  readonly #closed: () => void;
  readonly #failed: () => void;
  /**
   * Requested blocks that no connection has taken yet, by their offset in the torrent, in the order of their requests.
   */
  readonly #queue = new Map<number, Block>();
  readonly #fetches = new Set<Fetch>();
  /** The one that was used last comes last. It may have a reply that the next blocks continue. */
  readonly #idleReaders: WebReader[] = [];
  #hasAnswered = false;
  /** Set while the download rate is exceeded. */
  #braked: PromiseWithResolvers<void> | undefined;

  constructor(owner: WebSessionOwner, { seed, number, judged, urlOf, closed, failed }: WebSessionOptions) {
    const { download } = owner;
    this.#owner = owner;
    this.#download = download;
    this.#seed = seed;
    this.#closed = closed;
    this.#failed = failed;
    this.number = number;
    this.judged = judged;
    this.urlOf = urlOf;
    this.client = new WebClient(download.scope);
    this.run = seed.run;
    this.downMeter = new SpeedMeter(download.now());
    this.pieces = new RemotePieces(download.info.pieceCount, download.picker);
    this.pieces.set(seed.pieces());
    this.requests = new BlockRequests(number, download.picker, {
      answersCancels: false,
      request: (block) => this.#enqueue(block),
      // A connection notices by itself that its blocks are no longer requested.
      cancel: () => {},
      interest: () => {},
    });
    this.requests.unchoked(download.now());
    owner.sources.set(number, this);
    this.#scope = download.scope.child();
    this.#scope.logger.debug(`using the web seed ${shownUrl(seed.url)}`);
    // Not deferred: other sources must get its requests immediately.
    this.#scope.signal.addEventListener('abort', () => this.#release());
    this.#scope.defer(() => this.client.close());
  }

  get isClosed(): boolean {
    return this.#scope.isClosed;
  }

  /** A server that ignores ranges must send all earlier bytes too. */
  get usefulBytes(): number {
    return this.downMeter.total;
  }

  get isDripping(): boolean {
    const now = this.#download.now();
    return this.#fetches.values().some(({ arrival }) => arrival.isDripping(now));
  }

  /** Ignores its fair share: each request costs a round trip and a line in the server's log, so they must be long. */
  room(nowMs: number): number {
    const bySpeed = this.downMeter.bytesPerSecond(nowMs) * PIPELINE_SECONDS;
    const wanted = Math.min(MAX_PIPELINE_BYTES, Math.max(LEAST_PIPELINE_BYTES, bySpeed));
    const { bytes } = this.requests.pipeline;
    return bytes <= wanted / 2 ? wanted - bytes : 0;
  }

  /** Its long requests would leave nothing for the peers. */
  counted(): number {
    return 0;
  }

  /** Call this every second, before the planner's tick. */
  tick(nowMs: number): void {
    // While we do not read, the silence is not the server's fault.
    if (this.#braked) this.requests.pipeline.dataArrived(nowMs);
    for (const fetch of this.#fetches) {
      if (this.#braked) fetch.receivedMs = nowMs;
      if (nowMs - fetch.receivedMs < SILENCE_MS || this.isClosed) continue;
      this.#fail(fetch, silenceError(this.#hasAnswered ? 'FAILED' : 'UNREACHABLE'));
    }
  }

  /** Stops requesting pieces that the server turned out not to have. */
  lose(pieces: readonly number[]): void {
    const { picker } = this.#download;
    for (const piece of pieces) {
      this.pieces.remove(piece);
      const active = picker.active(piece);
      if (!active || active.isComplete) continue;
      this.requests.cancel({ piece, begin: 0, length: active.length });
      // Nobody can finish it, and it would keep other pieces from the memory.
      if (!active.isOwed && picker.availability.of(piece) === 0) picker.failed(piece);
    }
  }

  /** Closes its connections and releases its requests. Can be called twice. */
  close(reason: string): void {
    if (this.isClosed) return;
    this.#scope.logger.debug(`leaving the web seed ${shownUrl(this.#seed.url)}: ${reason}`);
    void this.#scope.close();
  }

  #release(): void {
    this.resume();
    this.requests.giveUp();
    this.pieces.clear();
    this.#owner.brake.forget(this);
    this.#owner.sources.delete(this.number);
    this.#closed();
  }

  // ---- Callbacks of the brake ----

  pause(): void {
    this.#braked ??= Promise.withResolvers();
  }

  resume(): void {
    this.#braked?.resolve();
    this.#braked = undefined;
  }

  // ---- Callbacks of readers ----

  sizeOf(file: number): number {
    return this.#download.info.files.lengthOf(file);
  }

  answered(hasRanges: boolean | undefined): void {
    this.#hasAnswered = true;
    this.#seed.hasRanges = hasRanges ?? this.#seed.hasRanges;
    this.run.mayJump = this.#seed.hasRanges === true;
    this.#startFetches();
  }

  received(bytes: number, skipped: number): void {
    if (this.isClosed) return;
    const now = this.#download.now();
    this.#seed.receivedBytes += bytes;
    this.#seed.skippedBytes += skipped;
    this.downMeter.add(now, bytes);
    this.requests.pipeline.dataArrived(now);
    this.#owner.brake.received(this, bytes);
    if (skipped === 0 || this.#seed.skippedBytes <= this.#download.info.size) return;
    const others = this.#owner.sources.values().filter((source) => source !== this);
    if (!others.some(({ downMeter }) => downMeter.bytesPerSecond(now) > 0)) return;
    this.#seed.restsUntilMs = now + STEP_ASIDE_MS;
    this.close('it ignores ranges, and other sources are sending');
  }

  #enqueue(block: Block): void {
    // Wait for the other requests of this batch.
    if (this.#queue.size === 0) queueMicrotask(() => this.#startFetches());
    const offset = this.#offsetOf(block);
    // A longer block at the same offset may have been requested before. It would never be answered.
    const former = this.#queue.get(offset);
    if (former && former.length !== block.length) this.requests.forget(former);
    this.#queue.set(offset, block);
  }

  #startFetches(): void {
    // Without ranges, each connection would transfer the file from its beginning.
    const most = this.#hasAnswered && this.#seed.hasRanges !== false ? MAX_CONNECTIONS : 1;
    while (!this.isClosed && this.#fetches.size < most) {
      const blocks = this.#takeRow();
      if (blocks.length === 0) return;
      const fetch = {
        reader: this.#idleReaders.pop() ?? new WebReader(this, this.#scope),
        arrival: new BlockArrival(this.number, this.#owner, this.#download.picker, this.requests),
        blocks,
        file: 0,
        receivedMs: this.#download.now(),
      };
      this.#fetches.add(fetch);
      this.#scope.spawn(() => this.#fetch(fetch));
    }
  }

  /** Takes the first blocks from the queue that follow each other in the torrent. */
  #takeRow(): Block[] {
    const { files } = this.#download.info;
    const row: Block[] = [];
    let end = 0;
    let firstFile = 0;
    for (const [offset, block] of this.#queue) {
      const isRequested = this.requests.pipeline.has(block);
      if (isRequested && row.length === 0) firstFile = fileAt(files, offset);
      else if (isRequested && (offset !== end || fileAt(files, offset) - firstFile >= MAX_FILES_IN_ROW)) break;
      this.#queue.delete(offset);
      if (!isRequested) continue;
      row.push(block);
      end = offset + block.length;
    }
    return row;
  }

  async #fetch(fetch: Fetch): Promise<void> {
    try {
      await this.#read(fetch);
    } catch (error) {
      this.#fail(fetch, asFailure(error));
    }
    if (this.isClosed || !this.#fetches.delete(fetch)) return;
    this.#idleReaders.push(fetch.reader);
    this.#owner.planner.update(this);
    this.#startFetches();
  }

  /** Reads the blocks of a row, until none of the rest is requested any more. */
  async #read(fetch: Fetch): Promise<void> {
    const { reader, arrival, blocks } = fetch;
    const { files } = this.#download.info;
    const last = blocks[blocks.length - 1];
    /** The block that is arriving, and how much of it is there. */
    let index = 0;
    let filled = 0;
    const isOver = () => this.isClosed || !this.#fetches.has(fetch);
    const spans = fileSpans(files, this.#offsetOf(blocks[0]), this.#offsetOf(last) + last.length);
    for (const { file, offset, length } of spans) {
      fetch.file = file;
      for (let at = offset; at < offset + length;) {
        // This also keeps the planner from being called while it is sending requests.
        do await this.#braked?.promise;
        while (this.#braked);
        if (isOver() || !blocks.some((block, i) => i >= index && this.requests.pipeline.has(block))) return;
        // Pad files are not on the server.
        let part = files.isStored(file)
          ? await reader.read(file, at, offset + length)
          : ZEROS.subarray(0, offset + length - at);
        const now = this.#download.now();
        fetch.receivedMs = now;
        at += part.length;
        while (part.length > 0 && !isOver()) {
          const block = blocks[index];
          const count = Math.min(part.length, block.length - filled);
          const others = arrival.take(now, block, filled, part.subarray(0, count));
          part = part.subarray(count);
          filled += count;
          if (filled < block.length) continue;
          index++;
          filled = 0;
          this.#seed.succeeded(file);
          if (others) this.#owner.blockArrived(this, block, others);
        }
      }
    }
  }

  #fail(fetch: Fetch, error: WebError): void {
    if (this.isClosed || !this.#fetches.delete(fetch)) return;
    const now = this.#download.now();
    fetch.reader.close();
    for (const block of fetch.blocks) this.requests.forget(block);
    this.lose(this.#seed.failed(now, fetch.file, error));
    if (now < this.#seed.restsUntilMs) this.close(error.message);
    this.#owner.planner.fillAll();
    this.#startFetches();
    this.#failed();
  }

  #offsetOf({ piece, begin }: Block): number {
    return piece * this.#download.info.pieceLength + begin;
  }
}
