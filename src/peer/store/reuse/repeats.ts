// Equal chunks of one content travel once. No occurrence is the original beforehand: the first piece that begins fetches the bytes,
// and later pieces copy them from it. So pieces may be picked in any order, and a piece waits only for pieces that began before it.

import type { PieceSet } from '../../base/bitfield.ts';

/** Stretches that are remembered for one chunk. The ends of pieces divide a chunk into a few. */
const MAX_STRETCHES = 32;

/** One attempt to get a piece. */
export interface Attempt {
  readonly piece: number;
  isActive: boolean;
}

/** A part of a repeated chunk in one piece. */
export interface Stretch {
  /** The first of the equal chunks. */
  readonly chunk: number;
  /** Positions in the chunk. */
  readonly from: number;
  readonly to: number;
  /** Position of its first byte in the torrent. */
  readonly offset: number;
  readonly attempt: Attempt;
}

/** A stretch, and where its bytes can be copied from; without a source, they must be fetched. */
export interface SuppliedStretch {
  readonly stretch: Stretch;
  readonly source?: Pick<Stretch, 'offset' | 'attempt'>;
}

/** Knows which pieces have the bytes of repeated chunks, or are fetching them. */
export class Repeats {
  readonly #have: PieceSet;
  readonly #byChunk = new Map<number, readonly Stretch[]>();

  constructor(have: PieceSet) {
    this.#have = have;
  }

  /** Records that a piece has these bytes, or fetches them. */
  add(stretch: Stretch): void {
    const known = this.#of(stretch.chunk);
    if (known.length < MAX_STRETCHES) this.#byChunk.set(stretch.chunk, [...known, stretch]);
  }

  /**
   * Divides a stretch by where its bytes can come from.
   * @param near an earlier stretch of the chunk in the same piece. It is preferred, because it need not be read from the disk
   */
  supply(wanted: Stretch, near?: Stretch): SuppliedStretch[] {
    const known = near ? [near, ...this.#of(wanted.chunk)] : this.#of(wanted.chunk);
    const supplies: SuppliedStretch[] = [];
    for (let from = wanted.from; from < wanted.to;) {
      const found = known.find((each) => each.from <= from && from < each.to);
      const ends = found ? [found.to] : known.map((each) => each.from).filter((next) => next > from);
      const stretch = { ...wanted, from, to: Math.min(wanted.to, ...ends), offset: wanted.offset + from - wanted.from };
      const source = found && { offset: found.offset + from - found.from, attempt: found.attempt };
      supplies.push(source ? { stretch, source } : { stretch });
      from = stretch.to;
    }
    return supplies;
  }

  #of(chunk: number): readonly Stretch[] {
    return this.#byChunk.get(chunk)?.filter(({ attempt }) => attempt.isActive || this.#have.has(attempt.piece)) ?? [];
  }
}
