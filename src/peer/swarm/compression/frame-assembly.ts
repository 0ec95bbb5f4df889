import { type CompressedPart, CompressionError } from '../../../bittorrent/compression-messages.ts';
import type { Block } from '../../../bittorrent/peer-wire.ts';
import { decompressBlock } from './zstd.ts';

/** Collects the parts of one compressed block. */
export class FrameAssembly {
  readonly block: Block;
  readonly frame: Uint8Array;
  #arrivedBytes = 0;

  /** @param first is not added yet */
  constructor(first: CompressedPart) {
    this.block = first.block;
    this.frame = new Uint8Array(first.frameBytes);
  }

  get isComplete(): boolean {
    return this.#arrivedBytes === this.frame.length;
  }

  /** The share of the block that has arrived, in its own bytes. */
  get blockBytes(): number {
    return Math.floor((this.block.length * this.#arrivedBytes) / this.frame.length);
  }

  /** @throws {CompressionError} */
  add({ block, frameBytes, data }: CompressedPart): void {
    const { piece, begin, length } = this.block;
    const isSameBlock = block.piece === piece && block.begin === begin && block.length === length;
    if (!isSameBlock || frameBytes !== this.frame.length) throw interrupted();
    if (this.#arrivedBytes + data.length > frameBytes) throw new CompressionError('is longer than it says');
    this.frame.set(data, this.#arrivedBytes);
    this.#arrivedBytes += data.length;
  }

  /** Returns the bytes of the complete block. @throws {CompressionError} */
  unpack(): Uint8Array {
    return decompressBlock(this.frame, this.block.length);
  }
}

export function interrupted(): CompressionError {
  return new CompressionError('is interrupted by another block');
}
