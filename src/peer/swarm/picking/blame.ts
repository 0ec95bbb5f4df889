import { hash } from 'node:crypto';
import { BLOCK_BYTES } from '../../../bittorrent/peer-wire.ts';
import { LazyMap } from '../../../runtime/lazy-collections.ts';

/** Maximum number of suspect blocks, from wrong pieces with several senders. The oldest piece is dropped first. */
export const MAX_SUSPECT_BLOCKS = 32_768;

/**
 * Finds the peers that sent wrong data. A peer that sent a whole wrong piece alone is guilty. If there were several senders, the
 * hash and sender of each block are kept until the piece arrives correctly. Then every peer whose block differs from the correct
 * one is guilty. An honest peer is never blamed. `Trust` decides on the consequences.
 *
 * @typeParam Peer identifies a peer beyond its connection
 */
export class Blame<Peer> {
  /** The blocks and senders of failed attempts, by piece, oldest first. */
  readonly #suspects = new LazyMap<number, Suspect<Peer>[]>();
  #blocks = 0;

  /** Number of blocks that are kept. */
  get suspectBlocks(): number {
    return this.#blocks;
  }

  /**
   * Records a piece that failed its hash check.
   * @param senders the sender of each 16 KiB block
   * @returns the peers that are certainly guilty
   */
  wrong(piece: number, bytes: Uint8Array, senders: readonly Peer[]): Peer[] {
    const [first] = senders;
    if (senders.every((sender) => sender === first)) return [first];
    // Keep only the first attempt. It is known to contain a guilty sender, and a second one would double the cost.
    if (this.#suspects.has(piece)) return [];
    const suspects = senders.map((sender, block) => ({ block, sender, hash: hashOfBlock(bytes, block) }));
    this.#suspects.set(piece, suspects);
    this.#blocks += suspects.length;
    for (const oldest of this.#suspects.keys()) {
      if (this.#blocks <= MAX_SUSPECT_BLOCKS) break;
      this.#forget(oldest);
    }
    return [];
  }

  /** Records a correct piece. @returns the peers that sent different data in an earlier attempt */
  right(piece: number, bytes: Uint8Array): Peer[] {
    const suspects = this.#forget(piece);
    const guilty = suspects.filter(({ block, hash }) => hashOfBlock(bytes, block) !== hash);
    return [...new Set(guilty.map(({ sender }) => sender))];
  }

  #forget(piece: number): readonly Suspect<Peer>[] {
    const suspects = this.#suspects.get(piece) ?? [];
    this.#suspects.delete(piece);
    this.#blocks -= suspects.length;
    return suspects;
  }
}

interface Suspect<Peer> {
  readonly block: number;
  readonly sender: Peer;
  readonly hash: string;
}

function hashOfBlock(bytes: Uint8Array, block: number): string {
  return hash('sha1', bytes.subarray(block * BLOCK_BYTES, (block + 1) * BLOCK_BYTES), 'base64');
}
