import { BLOCK_HEADER_BYTES, type Block, writeBlockHeader } from '../../bittorrent/peer-wire.ts';
import { MAX_BLOCK_BYTES } from '../../bittorrent/peer-wire-parser.ts';
import { LazySet } from '../../runtime/lazy-collections.ts';
import type { Scope } from '../../runtime/scope.ts';
import { guardLink } from '../base/transport/link-guard.ts';
import { type FileRange, WANTED_UNSENT_BYTES } from '../base/transport/peer-transport.ts';
import { SharedBuffers } from '../store/base/shared-buffers.ts';
import { looksCompressible, SAMPLE_BYTES } from './compression/compressible.ts';
import type { ContentCompression } from './compression/content-compression.ts';
import type { Frame } from './compression/frame-cache.ts';
import type { RateLimiter } from './exchange/rate-limiter.ts';
import { RateQueue } from './rate-queue.ts';
import type { PeerSession } from './session/peer-session.ts';
import { LARGE_REQUEST_BYTES } from './session/session-extensions.ts';

/** The most to read from disk in one step for one peer. */
export const UPLOAD_READ_BYTES = MAX_BLOCK_BYTES;
/** Cached data is sent in parts of this size, so that each part is still in the CPU cache when it is sent. */
const CACHED_READ_BYTES = LARGE_REQUEST_BYTES;
/** A link may hold as many unsent bytes as it sends in this time, or LEAST_UNSENT_BYTES. */
const UNSENT_MS = 100;
const LEAST_UNSENT_BYTES = 32 * 1024;
/** Memory for data that was read but not sent yet, for all peers together. */
export const UPLOAD_MEMORY_BYTES = 16 * 1024 * 1024;

/**
 * Blocks of at least this length are sent straight from the file. Shorter blocks are cheaper to copy and send together.
 */
const LEAST_FILE_BYTES = 64 * 1024;

/** The content that is uploaded. A block that is read may reach into the following pieces. */
export interface UploadedContent {
  /** Returns the file range to send a block from; undefined if the block must be read. */
  cachedRange(block: Block): FileRange | undefined;
  /**
   * Fills the buffer with bytes of the content if they are in the page cache.
   * @returns false if they must be read from disk
   */
  readCached(block: Block, into: Uint8Array): boolean;
  /** Fills the buffer with bytes of the content. */
  read(block: Block, into: Uint8Array): Promise<void>;
  /** Called if `read` failed. */
  failed(error: Error): void;
}

export interface UploaderOptions {
  readonly content: UploadedContent;
  readonly pieceLength: number;
  readonly limiter: RateLimiter;
  readonly scope: Scope;
  /** Is called for each block before it is read. */
  readonly damage?: { uploading(session: PeerSession, first: Block, bytes: number): void };
  /** Defined if any session has `compression`. */
  readonly compression?: Pick<ContentCompression, 'framesOf' | 'savedUp'> | undefined;
  /** Called when bytes of the content were sent. It must not write to the session: a block may be half sent. */
  readonly sent: (session: PeerSession, blocks: readonly Block[], bytes: number) => void;
}

/** A buffer and its number of current users. */
interface BufferInUse {
  readonly bytes: Uint8Array;
  /** The session that it was made for, because all shared buffers were in use. */
  readonly extraFor: PeerSession | undefined;
  users: number;
}

/** For all contents. Shared memory is collected late, so a new buffer for each version of a folder would pile up. */
const FREE_BUFFERS: Uint8Array[] = [];

/**
 * Answers block requests. Adjacent blocks take one read, and their headers and data one write, without a copy. Each
 * peer has at most one read in flight and as many unsent bytes as its link wants. Beyond that, a session waits for its
 * link to drain, or for the rate limit. Cached data is sent immediately, one run of blocks per peer and turn; long
 * blocks go straight from the file. On a slow link, a run that looks compressible is read and compressed instead.
 *
 * Peers that request blocks but do not read them can hold all buffers for as long as they like. Every other peer then
 * still gets one block at a time, of up to LARGE_REQUEST_BYTES.
 */
export class Uploader {
  /** Sessions that wait for the upload rate. */
  readonly waiting: RateQueue<PeerSession>;
  readonly #options: UploaderOptions;
  readonly #buffers = new SharedBuffers(UPLOAD_READ_BYTES, UPLOAD_MEMORY_BYTES / UPLOAD_READ_BYTES, FREE_BUFFERS);
  readonly #reading = new Set<PeerSession>();
  /** Sessions that have a buffer of their own. */
  readonly #extra = new LazySet<PeerSession>();

  constructor(options: UploaderOptions) {
    this.#options = options;
    this.waiting = new RateQueue(options.limiter, options.scope, (session) => this.pump(session));
  }

  /** Call this if the session has queued requests or its link has room again. */
  pump(session: PeerSession): void {
    if (this.#reading.has(session) || session.isClosed || session.uploads.queue.size === 0) return;
    guardLink(session.link, this.#options.scope.logger, () => this.#sendNextRun(session));
  }

  /** Frees the memory that no upload uses. */
  shrink(): void {
    this.#buffers.shrink(1);
  }

  #sendNextRun(session: PeerSession): void {
    const { limiter, scope, damage, pieceLength } = this.#options;
    const { clock } = scope;
    const most = mostUnsentBytes(session.upMeter.bytesPerSecond(clock.now()));
    if (session.link.unsentBytes >= most || this.waiting.holds(session)) return;
    this.waiting.forget(session);
    const shared = this.#buffers.take();
    if (!shared && this.#extra.has(session)) return;
    // At a low rate, a long run would keep all other peers waiting until it is paid for.
    const runBytes = Math.min(UPLOAD_READ_BYTES, limiter.burstBytes, Math.max(most, CACHED_READ_BYTES));
    const run = session.uploads.queue.takeRun(shared ? runBytes : 1, pieceLength);
    if (!shared && run[0].length > LARGE_REQUEST_BYTES) {
      session.out.reject(run[0]);
      scope.soon(() => this.pump(session));
      return;
    }
    limiter.take(clock.now(), bytesOf(run));
    for (const block of run) damage?.uploading(session, block, block.length);
    if (!shared) this.#extra.add(session);
    const inUse: BufferInUse = {
      bytes: shared ?? new Uint8Array(new SharedArrayBuffer(bytesOf(run))),
      extraFor: shared ? undefined : session,
      users: 1,
    };
    this.#reading.add(session);
    const slowSpeed = session.compression?.slowUploadSpeed;
    if (slowSpeed !== undefined && this.#mayShrink(run, inUse)) {
      scope.spawn(() => this.#compressAndSend(session, run, inUse, slowSpeed));
      return;
    }
    const { rest, at } = this.#sendCached(session, run, inUse);
    if (rest.length > 0) scope.spawn(() => this.#readAndSend(session, rest, inUse, at));
    // Not through the scope, because the buffer must return even if that closes.
    else clock.soon(() => this.#finishRun(session, inUse));
  }

  /** Checks a sample, so that a video still goes straight from its file. An uncached run must be read anyway. */
  #mayShrink(run: readonly Block[], inUse: BufferInUse): boolean {
    if (bytesOf(run) < SAMPLE_BYTES) return false;
    const sample = inUse.bytes.subarray(0, SAMPLE_BYTES);
    return !this.#options.content.readCached({ ...run[0], length: SAMPLE_BYTES }, sample) || looksCompressible(sample);
  }

  /** @returns the blocks that are not cached, and the offset of the free rest of the buffer, which has room for them */
  #sendCached(session: PeerSession, run: readonly Block[], inUse: BufferInUse): { rest: readonly Block[]; at: number } {
    let rest = run;
    let at = 0;
    while (rest.length > 0) {
      const used = this.#sendFromFile(session, rest[0], inUse, at);
      if (used !== undefined) {
        at += used;
        rest = rest.slice(1);
        continue;
      }
      const part = rest.slice(0, countWithin(rest, CACHED_READ_BYTES));
      const bytes = inUse.bytes.subarray(at, at + bytesOf(part));
      if (!this.#options.content.readCached({ ...part[0], length: bytes.length }, bytes)) break;
      // If the part was sent during the call, reuse its memory, which is still in the CPU cache.
      if (!this.#send(session, part, bytes, inUse)) at += bytes.length;
      rest = rest.slice(part.length);
    }
    return { rest, at };
  }

  /**
   * Sends a long block straight from its file. Reads whatever the system does not accept immediately.
   * @param at offset of the free rest of the buffer
   * @returns the number of buffer bytes that are now in use; undefined if nothing of the block was sent
   */
  #sendFromFile(session: PeerSession, block: Block, inUse: BufferInUse, at: number): number | undefined {
    if (block.length < LEAST_FILE_BYTES || !session.link.sendFile) return undefined;
    const range = this.#options.content.cachedRange(block);
    if (!range) return undefined;
    const head = new Uint8Array(BLOCK_HEADER_BYTES);
    writeBlockHeader(head, 0, block);
    const sent = session.out.file(head, range);
    if (sent === undefined) return undefined;
    this.#options.sent(session, [block], block.length);
    if (sent === block.length) return 0;
    const rest = { ...block, begin: block.begin + sent, length: block.length - sent };
    const bytes = inUse.bytes.subarray(at, at + rest.length);
    if (this.#options.content.readCached(rest, bytes)) return this.#write(session, [bytes], inUse) ? 0 : bytes.length;
    // Its header is already sent, so nothing but the block may follow. If the peer asks again, the read reports the
    // error.
    session.close('a block could not be read while it was sent');
    return 0;
  }

  async #readAndSend(session: PeerSession, run: readonly Block[], inUse: BufferInUse, at: number): Promise<void> {
    const bytes = inUse.bytes.subarray(at, at + bytesOf(run));
    try {
      await this.#options.content.read({ ...run[0], length: bytes.length }, bytes);
    } catch (error) {
      this.#failRun(session, run, inUse, error as Error);
      return;
    }
    guardLink(session.link, this.#options.scope.logger, () => this.#send(session, run, bytes, inUse));
    this.#finishRun(session, inUse);
  }

  async #compressAndSend(
    session: PeerSession,
    run: readonly Block[],
    inUse: BufferInUse,
    speed: number,
  ): Promise<void> {
    const { content, compression, scope } = this.#options;
    const bytes = inUse.bytes.subarray(0, bytesOf(run));
    const whole = { ...run[0], length: bytes.length };
    try {
      if (!content.readCached(whole, bytes)) await content.read(whole, bytes);
    } catch (error) {
      this.#failRun(session, run, inUse, error as Error);
      return;
    }
    const frames = await compression!.framesOf(run, bytes, speed);
    guardLink(session.link, scope.logger, () => this.#send(session, run, bytes, inUse, frames));
    // Sessions that wait for the rate may now have the bytes that were saved.
    if (this.waiting.isHolding) this.waiting.retryAll();
    // Cached frames need no waiting, so other connections would never get their turn.
    scope.clock.soon(() => this.#finishRun(session, inUse));
  }

  /**
   * Sends blocks even to a peer that was choked meanwhile, as they were promised. If the peer is gone, the link drops
   * them.
   * @param frames the compressed form of those blocks that have one
   * @returns true if everything was sent during the call
   */
  #send(session: PeerSession, run: readonly Block[], bytes: Uint8Array, inUse: BufferInUse, frames?: Frame[]): boolean {
    const headers = new Uint8Array(BLOCK_HEADER_BYTES * run.length);
    const parts: Uint8Array[] = [];
    let at = 0;
    let savedBytes = 0;
    for (const [i, block] of run.entries()) {
      const frame = frames?.[i];
      const messages = frame && session.compression?.messagesOf(block, frame);
      if (messages) {
        parts.push(...messages);
        savedBytes += block.length - frame.length;
      } else {
        writeBlockHeader(headers, i * BLOCK_HEADER_BYTES, block);
        parts.push(headers.subarray(i * BLOCK_HEADER_BYTES, (i + 1) * BLOCK_HEADER_BYTES));
        parts.push(bytes.subarray(at, at + block.length));
      }
      at += block.length;
    }
    if (savedBytes > 0) {
      this.#options.limiter.refund(savedBytes);
      this.#options.compression!.savedUp += savedBytes;
    }
    this.#options.sent(session, run, bytes.length);
    return this.#write(session, parts, inUse);
  }

  /** @returns true if everything was sent during the call */
  #write(session: PeerSession, parts: readonly Uint8Array[], inUse: BufferInUse): boolean {
    let hasLeft = false;
    inUse.users++;
    session.out.parts(parts, () => {
      hasLeft = true;
      this.#release(inUse);
      this.pump(session);
    });
    return hasLeft;
  }

  #failRun(session: PeerSession, run: readonly Block[], inUse: BufferInUse, error: Error): void {
    this.#reading.delete(session);
    this.#release(inUse);
    for (const block of run) session.out.reject(block);
    this.#options.content.failed(error);
  }

  #finishRun(session: PeerSession, inUse: BufferInUse): void {
    this.#reading.delete(session);
    this.#release(inUse);
    this.pump(session);
  }

  #release(inUse: BufferInUse): void {
    inUse.users--;
    if (inUse.users > 0) return;
    if (!inUse.extraFor) this.#buffers.giveBack(inUse.bytes);
    else this.#extra.delete(inUse.extraFor);
  }
}

/** Returns how many unsent bytes a link with this speed may hold. Our own requests to the peer wait behind them. */
function mostUnsentBytes(bytesPerSecond: number): number {
  return Math.min(WANTED_UNSENT_BYTES, Math.max(LEAST_UNSENT_BYTES, (bytesPerSecond * UNSENT_MS) / 1000));
}

function bytesOf(run: readonly Block[]): number {
  return run.reduce((bytes, { length }) => bytes + length, 0);
}

/** Returns how many blocks fit into `maxBytes`, but at least one. */
function countWithin(run: readonly Block[], maxBytes: number): number {
  let bytes = 0;
  const end = run.findIndex(({ length }) => {
    bytes += length;
    return bytes > maxBytes;
  });
  return end === -1 ? run.length : Math.max(1, end);
}
