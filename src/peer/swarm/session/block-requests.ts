import type { Block } from '../../../bittorrent/peer-wire.ts';
import { countedBytes } from '../exchange/request-budget.ts';
import {
  FIRST_PIPELINE_BYTES,
  LEAST_PIPELINE_BYTES,
  PIPELINE_SECONDS,
  RequestPipeline,
} from '../exchange/request-pipeline.ts';
import type { PeerNumber } from '../picking/active-piece.ts';
import type { PiecePicker } from '../picking/piece-picker.ts';

/** For this long after unchoking us, a peer is asked for at least as much as an unknown one. */
const FRESH_MS = 5_000;
/** Assumed limit until the peer announces its own (`reqq`). No client queues fewer requests. */
const MAX_REQUESTS_BEFORE_TOLD = 128;
const MAX_ALLOWED_FAST = 100;
const MAX_OVERDUE = 256;
/** More than the rejections that follow when other peers send all blocks that we requested from this one. */
const MAX_REJECTIONS = 2_000;

/** Carries our requests to a source of blocks. */
export interface RequestChannel {
  /** True if the source answers even a cancelled request, with the block or a rejection. */
  readonly answersCancels: boolean;
  request(block: Block): void;
  cancel(block: Block): void;
  /** Says whether the source has pieces that we need. */
  interest(isInterested: boolean): void;
}

/** Our requests to one peer or web seed: whether it accepts them, and which are in flight. */
export class BlockRequests {
  readonly pipeline = new RequestPipeline(MAX_REQUESTS_BEFORE_TOLD);
  /** True while the peer accepts no requests, except for `allowedPieces`. */
  isChoking = true;
  /** Pieces that we may request while the peer chokes us (BEP 6). */
  readonly allowedPieces = new Set<number>();
  /** True if the peer unchoked us but does not send the requested blocks. */
  isSnubbing = false;
  /** When we ran out of new blocks to request from it, although it has pieces that we need. What other peers owe us does not count. */
  idleSinceMs: number | undefined;
  readonly #number: PeerNumber;
  readonly #picker: PiecePicker;
  readonly #out: RequestChannel;
  #amInterested = false;
  #unchokedMs = Number.NEGATIVE_INFINITY;
  /** Whether we requested anything since then, and the bytes of the blocks that arrived. */
  #hasAsked = false;
  #arrivedBytes = 0;
  /** Requests that it rejected since it last sent a block. */
  #rejections = 0;
  /** Requests that we gave up when it stalled. It may still answer them. */
  #overdue: RequestPipeline | undefined;

  constructor(number: PeerNumber, picker: PiecePicker, out: RequestChannel) {
    this.#number = number;
    this.#picker = picker;
    this.#out = out;
  }

  /** True if we told the peer that it has pieces that we need. */
  get amInterested(): boolean {
    return this.#amInterested;
  }

  /** True if the peer only rejects our requests. Do not answer each rejection with another request then. */
  get isRefusing(): boolean {
    return this.#rejections > MAX_REJECTIONS;
  }

  setInterested(interested: boolean): void {
    if (interested === this.#amInterested) return;
    this.#amInterested = interested;
    // Otherwise an old wait would count, and its next piece would be requested twice.
    this.idleSinceMs = undefined;
    this.#out.interest(interested);
  }

  /**
   * Returns how many more bytes to request now; 0 if enough requests are in flight.
   * @param bytesPerSecond the speed at which the peer sends
   * @param requestBytes the longest request that it accepts
   */
  room(nowMs: number, bytesPerSecond: number, requestBytes: number): number {
    return this.pipeline.room(this.#knownSpeed(nowMs, bytesPerSecond), requestBytes);
  }

  /** Returns how much of the budget for all peers the requests take. @param bytesPerSecond as for `room` */
  counted(nowMs: number, bytesPerSecond: number): number {
    return countedBytes(this.pipeline.bytes, this.#knownSpeed(nowMs, bytesPerSecond));
  }

  /** A low speed means nothing until the peer has had time to reach a higher one. */
  #knownSpeed(nowMs: number, bytesPerSecond: number): number | undefined {
    const isFresh = nowMs - this.#unchokedMs < FRESH_MS && bytesPerSecond * PIPELINE_SECONDS < FIRST_PIPELINE_BYTES;
    return isFresh ? undefined : bytesPerSecond;
  }

  send(nowMs: number, blocks: readonly Block[]): void {
    if (blocks.length > 0 && !this.isChoking) this.#hasAsked = true;
    for (const block of blocks) {
      this.pipeline.add(nowMs, block);
      this.#out.request(block);
    }
  }

  /** Cancels the requests for a block that another peer sent. */
  cancel(block: Block): void {
    for (const asked of this.pipeline.within(block)) {
      this.#out.cancel(asked);
      if (!this.#out.answersCancels) this.forget(asked);
    }
  }

  /** Cancels the requests for some pieces, and accepts no answer to them, not even an overdue one. */
  abandon(isMeant: (piece: number) => boolean): void {
    for (const asked of this.pipeline.ofPieces(isMeant)) {
      this.#out.cancel(asked);
      this.forget(asked);
    }
    for (const asked of this.#overdue?.ofPieces(isMeant) ?? []) this.#overdue!.remove(asked);
  }

  /** Releases a request that the peer will not answer. @returns false if there is no such request */
  forget(block: Block): boolean {
    if (!this.pipeline.remove(block)) return false;
    this.#picker.release(this.#number, [block]);
    return true;
  }

  /** Releases all requests, so that other peers can be asked. */
  giveUp(): void {
    this.#picker.release(this.#number, this.pipeline.clear());
  }

  /** The peer has sent nothing for too long. */
  stalled(): void {
    this.isSnubbing = true;
    const blocks = this.pipeline.clear();
    this.#picker.release(this.#number, blocks);
    this.#overdue ??= new RequestPipeline(MAX_OVERDUE);
    for (const block of blocks.slice(0, MAX_OVERDUE - this.#overdue.requests)) this.#overdue.add(0, block);
  }

  // ---- Messages from the peer ----

  /** A block begins to arrive. Returns whether it is requested, or overdue and still needed. */
  expects(nowMs: number, block: Block): boolean {
    const isOverdue = this.#overdue?.remove(block);
    if (this.pipeline.has(block)) return true;
    if (!isOverdue || !this.#picker.active(block.piece)?.renew(this.#number, block)) return false;
    this.pipeline.add(nowMs, block);
    return true;
  }

  unchoked(nowMs: number): void {
    this.isChoking = false;
    // Otherwise, a few peers that unchoke us again and again, but send nothing, could use up the budget for all peers.
    if (this.#hasAsked && this.#arrivedBytes < LEAST_PIPELINE_BYTES) return;
    this.isSnubbing = false;
    this.#unchokedMs = nowMs;
    this.#hasAsked = false;
    this.#arrivedBytes = 0;
  }

  /** Records that a requested block has arrived. */
  arrived(block: Block): void {
    this.#arrivedBytes += block.length;
    this.#rejections = 0;
    this.pipeline.remove(block);
  }

  /** @returns false if there is no such request */
  rejected(block: Block): boolean {
    if (!this.forget(block)) return false;
    this.#rejections++;
    if (this.isChoking) this.allowedPieces.delete(block.piece);
    return true;
  }

  /** @returns false if the peer has allowed too many pieces already */
  allowed(piece: number): boolean {
    if (this.allowedPieces.size >= MAX_ALLOWED_FAST) return false;
    this.allowedPieces.add(piece);
    return true;
  }
}
