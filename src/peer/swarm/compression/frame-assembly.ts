import { joinBytes } from '../../../bittorrent/byte-parts.ts';
import { type CompressedPart, CompressionError, PART_BYTES } from '../../../bittorrent/compression-messages.ts';
import type { Block } from '../../../bittorrent/peer-wire.ts';

/** Collects the parts of one compressed block. It takes memory only for the bytes that have arrived. */
export class FrameAssembly {
  readonly block: Block;
  readonly #frameBytes: number;
  #parts: Uint8Array[] = [];
  #arrivedBytes = 0;

  /** @param first is not added yet */
  constructor(first: CompressedPart) {
    this.block = first.block;
    this.#frameBytes = first.frameBytes;
  }

  /** Undefined until all parts have arrived. */
  get frame(): Uint8Array | undefined {
    return this.#arrivedBytes === this.#frameBytes ? this.#parts[0] : undefined;
  }

  /** The share of the block that has arrived, in its own bytes. */
  get blockBytes(): number {
    return Math.floor((this.block.length * this.#arrivedBytes) / this.#frameBytes);
  }

  /** @throws {CompressionError} */
  add({ block, frameBytes, data }: CompressedPart): void {
    const { piece, begin, length } = this.block;
    const isSameBlock = block.piece === piece && block.begin === begin && block.length === length;
    if (!isSameBlock || frameBytes !== this.#frameBytes) throw interrupted();
    const expected = Math.min(PART_BYTES, frameBytes - this.#arrivedBytes);
    if (data.length !== expected) throw new CompressionError(`has a part of ${data.length} bytes, not ${expected}`);
    this.#parts.push(new Uint8Array(data));
    this.#arrivedBytes += data.length;
    if (this.#arrivedBytes === frameBytes && this.#parts.length > 1) this.#parts = [joinBytes(this.#parts)];
  }
}

export function interrupted(): CompressionError {
  return new CompressionError('is interrupted by another block');
}
