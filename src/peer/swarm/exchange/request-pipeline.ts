import { MAX_PIECE_LENGTH } from '../../../bittorrent/content-layout.ts';
import { BLOCK_BYTES, type Block } from '../../../bittorrent/peer-wire.ts';
import { MAX_BLOCK_BYTES } from '../../../bittorrent/peer-wire-parser.ts';

/** Bytes requested from a peer whose speed is unknown: 128 blocks. */
export const FIRST_PIPELINE_BYTES = 2 * 1024 * 1024;
/** Keep as many bytes requested as the peer sends in this time. */
export const PIPELINE_SECONDS = 2;
export const LEAST_PIPELINE_BYTES = 64 * 1024;
/** Limit per peer. It bounds the number of pieces that wait for one peer. */
export const MAX_PIPELINE_BYTES = 16 * 1024 * 1024;
/** If a peer with pending requests sends nothing for this long, request the blocks from others. */
export const STALL_MS = 20_000;

/**
 * The pending requests to one peer. The pipeline is deep enough to keep the connection busy: as many bytes as the peer sends in
 * two seconds, within the number of requests that it is willing to queue (`reqq`, BEP 10).
 */
export class RequestPipeline {
  /** The peer's `reqq`. */
  maxRequests: number;
  /** By piece, offset and length. A cancelled request may still be pending when a longer one begins at the same offset. */
  readonly #waiting = new Map<number | string, Block>();
  #waitingBytes = 0;
  /** Time of the last data, or of the first pending request if nothing has arrived since. */
  #quietSinceMs = 0;

  constructor(maxRequests: number) {
    this.maxRequests = maxRequests;
  }

  get requests(): number {
    return this.#waiting.size;
  }

  get bytes(): number {
    return this.#waitingBytes;
  }

  /**
   * Returns how many more bytes to request: 0 while the pipeline is more than half full, so that requests are sent in batches.
   * @param bytesPerSecond the peer's sending speed; undefined if it has not sent anything yet
   */
  room(bytesPerSecond: number | undefined, requestBytes: number): number {
    const wanted =
      bytesPerSecond === undefined
        ? FIRST_PIPELINE_BYTES
        : Math.min(MAX_PIPELINE_BYTES, Math.max(LEAST_PIPELINE_BYTES, bytesPerSecond * PIPELINE_SECONDS));
    const byBytes = wanted - this.#waitingBytes;
    const byRequests = (this.maxRequests - this.#waiting.size) * requestBytes;
    const isLow = this.#waitingBytes <= wanted / 2 && this.#waiting.size <= this.maxRequests / 2;
    return isLow ? Math.max(0, Math.min(byBytes, byRequests)) : 0;
  }

  add(nowMs: number, block: Block): void {
    if (this.#waiting.size === 0) this.#quietSinceMs = nowMs;
    const key = keyOf(block);
    if (this.#waiting.has(key)) return;
    this.#waiting.set(key, block);
    this.#waitingBytes += block.length;
  }

  /** Records that part or all of a block has arrived. */
  dataArrived(nowMs: number): void {
    this.#quietSinceMs = nowMs;
  }

  /** Returns whether exactly this block is pending. */
  has(block: Block): boolean {
    const asked = this.#waiting.get(keyOf(block));
    // A peer can send any offset, and its key may then equal that of another block.
    return asked?.piece === block.piece && asked.begin === block.begin && asked.length === block.length;
  }

  /** Removes a block that has arrived, was rejected or is no longer needed. @returns whether it was pending */
  remove(block: Block): boolean {
    if (!this.has(block)) return false;
    this.#waiting.delete(keyOf(block));
    this.#waitingBytes -= block.length;
    return true;
  }

  /** Removes and returns all pending requests, because the peer choked us or was given up. */
  clear(): Block[] {
    const blocks = [...this.#waiting.values()];
    this.#waiting.clear();
    this.#waitingBytes = 0;
    return blocks;
  }

  /** Returns the pending requests that are entirely within `block`. */
  within(block: Block): Block[] {
    const end = block.begin + block.length;
    return [...this.#waiting.values()].filter(
      ({ piece, begin, length }) => piece === block.piece && begin >= block.begin && begin + length <= end,
    );
  }

  /** Returns the pending requests for some pieces. */
  ofPieces(isMeant: (piece: number) => boolean): Block[] {
    return [...this.#waiting.values()].filter(({ piece }) => isMeant(piece));
  }

  /** Returns whether requests are pending, but nothing has arrived for this long. */
  isStalled(nowMs: number, forMs = STALL_MS): boolean {
    return this.#waiting.size > 0 && nowMs - this.#quietSinceMs >= forMs;
  }
}

const BLOCKS_OF_LONGEST_PIECE = MAX_PIECE_LENGTH / BLOCK_BYTES;
const BLOCKS_OF_LONGEST_REQUEST = MAX_BLOCK_BYTES / BLOCK_BYTES;

/** Unique for our own requests. Nearly all of them cover whole blocks, and get a number, which is faster. */
function keyOf({ piece, begin, length }: Block): number | string {
  if (begin % BLOCK_BYTES !== 0 || length % BLOCK_BYTES !== 0) return `${piece} ${begin} ${length}`;
  const first = piece * BLOCKS_OF_LONGEST_PIECE + begin / BLOCK_BYTES;
  return first * BLOCKS_OF_LONGEST_REQUEST + length / BLOCK_BYTES - 1;
}
