import type { Block } from '../../../bittorrent/peer-wire.ts';
import { KeyedQueue } from '../../../runtime/queue.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { looksCompressible } from './compressible.ts';
import { type Frame, FrameCache } from './frame-cache.ts';
import { type Effort, Workload } from './workload.ts';
import { checksumOf, compressBlock, decompressBlock } from './zstd.ts';

/** Blocks that Node's pool has at a time. Each takes memory, and other calls wait behind it. */
const LANES = 8;
/** A frame that is longer than this share of its block is not worth unpacking. */
const MOST_SHARE = 0.95;

/** Adjacent blocks of a content, with their bytes. */
export interface Run {
  readonly sha1: string;
  readonly blocks: readonly Block[];
  readonly bytes: Uint8Array;
}

const COMPRESSORS = new WeakMap<Scope, Compressor>();

/** Returns the one compressor of a scope. So a peer without contents need not load this code. */
export function compressorOf(scope: Scope): Compressor {
  if (!COMPRESSORS.has(scope)) COMPRESSORS.set(scope, new Compressor(scope));
  return COMPRESSORS.get(scope)!;
}

/** Compresses the uploads of all contents of a peer. A block that goes to several peers is compressed once. */
export class Compressor {
  readonly #scope: Scope;
  readonly #cache: FrameCache;
  readonly #workload = new Workload();
  readonly #lanes = new KeyedQueue<number>();
  #count = 0;

  constructor(scope: Scope) {
    this.#scope = scope;
    this.#cache = new FrameCache(scope);
  }

  /**
   * Returns a frame for each block, or undefined for one that should be sent as it is. Never rejects.
   * @param run its bytes must not change meanwhile
   */
  framesOf({ sha1, blocks, bytes }: Run, linkBytesPerSecond: number): Promise<Frame[]> {
    const effort = this.#workload.effortFor(bytes.length, linkBytesPerSecond);
    const frames: (Promise<Frame> | undefined)[] = [];
    let at = 0;
    for (const block of blocks) {
      frames.push(this.#frameOf(sha1, block, bytes.subarray(at, at + block.length), effort));
      at += block.length;
    }
    return Promise.all(frames);
  }

  /** Keeps a frame that a peer has sent, so that passing its block on needs no compression. It must have unpacked. */
  keep(sha1: string, block: Block, frame: Uint8Array): void {
    this.#cache.set(keyOf(sha1, block), { frame });
  }

  #frameOf(sha1: string, block: Block, bytes: Uint8Array, effort: Effort | undefined): Promise<Frame> | undefined {
    if (!looksCompressible(bytes)) return undefined;
    const key = keyOf(sha1, block);
    const cached = this.#cache.get(key);
    // A frame must match what was just read. So the cache need not know of edits, repairs, gaps or corrupt pieces.
    const checksum = checksumOf(bytes);
    if (cached?.checksum === checksum) return cached.frame;
    const received = cached?.checksum === undefined ? cached?.frame : undefined;
    const isRight = received !== undefined && Buffer.compare(decompressBlock(received, bytes.length), bytes) === 0;
    const frame = isRight ? Promise.resolve(received) : effort && this.#compress(bytes, effort);
    if (frame) this.#cache.set(key, { frame, checksum });
    return frame;
  }

  async #compress(bytes: Uint8Array, effort: Effort): Promise<Frame> {
    const { clock, logger } = this.#scope;
    this.#workload.began(clock.now(), bytes.length, effort);
    try {
      const frame = await this.#lanes.run(this.#count++ % LANES, () => compressBlock(bytes, effort.level));
      return frame.length <= bytes.length * MOST_SHARE ? frame : undefined;
    } catch (error) {
      logger.warn(`a block is sent uncompressed: ${(error as Error).message}`);
      return undefined;
    } finally {
      this.#workload.ended(clock.now(), bytes.length, effort);
    }
  }
}

function keyOf(sha1: string, { piece, begin, length }: Block): string {
  return `${sha1} ${piece} ${begin} ${length}`;
}
