import type { Block } from '../../../bittorrent/peer-wire.ts';
import { copyBytes } from '../../disk/copy-bytes.ts';
import type { ArrivedPart } from '../compression/session-compression.ts';
import { decompressBlock } from '../compression/zstd.ts';
import type { PeerNumber } from '../picking/active-piece.ts';
import type { PiecePicker } from '../picking/piece-picker.ts';
import type { BlockRequests } from './block-requests.ts';

/** If a block takes longer than this, another peer may be asked for it too. */
export const SLOW_BLOCK_MS = 4_000;
/** If less than this is left of a block, copying it together with the next bytes is cheaper. */
const LEAST_TARGET_BYTES = 32 * 1024;

/** What `BlockArrival` needs from its download. */
export interface ArrivalOwner {
  /** Returns the buffer of a piece that is being downloaded. */
  bufferOf(piece: number): Uint8Array | undefined;
  /** True if the peer sends its block so slowly that another peer may send it instead. */
  isTooSlow(sender: PeerNumber): boolean;
}

/** Copies incoming blocks of one peer to their target in the piece, and drops blocks that are no longer needed. */
export class BlockArrival {
  /** Bytes of blocks that we did not request, or that came too late. */
  unwantedBytes = 0;
  /** Bytes of the whole blocks that were kept. */
  usefulBytes = 0;
  readonly #sender: PeerNumber;
  readonly #owner: ArrivalOwner;
  readonly #picker: PiecePicker;
  readonly #requests: BlockRequests;
  readonly #isTooSlow = (sender: PeerNumber) => this.#owner.isTooSlow(sender);
  /** Buffer of the piece that the arriving block belongs to. Undefined if the block is not needed, or not any more. */
  #target: Uint8Array | undefined;
  /** When the arriving block began; undefined between blocks. */
  #sinceMs: number | undefined;
  /** How much of the arriving block is there. */
  #arrivedBytes = 0;

  constructor(sender: PeerNumber, owner: ArrivalOwner, picker: PiecePicker, requests: BlockRequests) {
    this.#sender = sender;
    this.#owner = owner;
    this.#picker = picker;
    this.#requests = requests;
  }

  /** The bytes so far of the arriving block; 0 unless it is needed. */
  get unfinishedBytes(): number {
    return this.#target ? this.#arrivedBytes : 0;
  }

  /** True if the arriving block takes too long. */
  isDripping(nowMs: number): boolean {
    return this.#sinceMs !== undefined && nowMs - this.#sinceMs >= SLOW_BLOCK_MS;
  }

  /**
   * Copies the next part of a block to its target.
   * @param offset where the part begins in the block
   * @returns see `filled`
   */
  take(nowMs: number, block: Block, offset: number, part: Uint8Array): readonly PeerNumber[] | undefined {
    this.#findTarget(nowMs, block, offset === 0);
    if (this.#target) copyBytes(part, this.#target, block.begin + offset);
    else this.unwantedBytes += part.length;
    return this.filled(nowMs, block, offset + part.length);
  }

  /**
   * The same for a part of a compressed block. Only a block that is needed is unpacked.
   * @throws {CompressionError}
   */
  takeCompressed(nowMs: number, part: ArrivedPart): readonly PeerNumber[] | undefined {
    const { block, isFirst, frame, wireBytes, blockBytes } = part;
    this.#findTarget(nowMs, block, isFirst);
    if (!this.#target) this.unwantedBytes += wireBytes;
    else if (frame) copyBytes(decompressBlock(frame, block.length), this.#target, block.begin);
    return this.filled(nowMs, block, frame ? block.length : this.#arrivedBytes + blockBytes);
  }

  /** Returns where the rest of a long block belongs, from `offset` on, so that the link can write it there directly. */
  target(block: Block, offset: number): Uint8Array | undefined {
    if (!this.#target || block.length - offset < LEAST_TARGET_BYTES || !this.#isKept(block)) return undefined;
    return this.#target.subarray(block.begin + offset, block.begin + block.length);
  }

  /**
   * Records that a part of a block is in its target.
   * @param end where the part ends in the block
   * @returns once a needed block is complete, the other peers that were asked for it; undefined otherwise
   */
  filled(nowMs: number, block: Block, end: number): readonly PeerNumber[] | undefined {
    const { pipeline } = this.#requests;
    // Otherwise, a peer could withhold what we requested for ever, and send a few other bytes now and then.
    const isRequested = pipeline.has(block);
    if (isRequested) pipeline.dataArrived(nowMs);
    this.#arrivedBytes = end;
    if (end < block.length) return undefined;
    const isWanted = this.#target !== undefined;
    this.#target = undefined;
    this.#sinceMs = undefined;
    if (isRequested) this.#requests.isSnubbing = false;
    if (!isWanted) {
      this.#requests.forget(block);
      return undefined;
    }
    this.usefulBytes += block.length;
    this.#requests.arrived(block);
    return this.#picker.active(block.piece)?.endBlock(this.#sender, block);
  }

  #findTarget(nowMs: number, block: Block, isFirstPart: boolean): void {
    if (isFirstPart) this.#begin(nowMs, block);
    // Another peer may have taken over this block, or its request may be cancelled.
    else if (!this.#isKept(block)) this.#target = undefined;
  }

  #begin(nowMs: number, block: Block): void {
    this.#sinceMs = nowMs;
    this.#arrivedBytes = 0;
    const active = this.#requests.expects(nowMs, block) ? this.#picker.active(block.piece) : undefined;
    const isWanted = active?.beginBlock(this.#sender, block, this.#isTooSlow);
    this.#target = isWanted ? this.#owner.bufferOf(block.piece) : undefined;
  }

  #isKept(block: Block): boolean {
    return this.#picker.active(block.piece)?.isSender(this.#sender, block) ?? false;
  }
}
