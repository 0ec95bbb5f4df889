import type { PieceSet } from '../../base/bitfield.ts';
import { type Availability, NO_PIECE } from './availability.ts';

/** Chooses consecutive pieces for a source that sends long ranges much more cheaply than scattered pieces, such as a web server. */
export class PieceRun {
  /** True if the source can continue anywhere. Otherwise it gets its pieces strictly in order. */
  mayJump = false;
  /** The piece that was requested from it last. */
  last = NO_PIECE;

  /**
   * Returns an open piece that the source has; NO_PIECE if there is none.
   * @param isNewBatch true if a jump costs no additional request. Then a rarer piece is preferred
   */
  choose(availability: Availability, has: PieceSet, isNewBatch: boolean): number {
    const suits = (piece: number) => availability.isOpen(piece) && has.has(piece);
    const next = (this.last + 1) % has.size;
    if (!this.mayJump) {
      for (let i = 0; i < has.size; i++) if (suits((next + i) % has.size)) return (next + i) % has.size;
      return NO_PIECE;
    }
    if (suits(next) && !isNewBatch) return next;
    const rarest = availability.rarest(has);
    return suits(next) && availability.of(next) <= availability.of(rarest) ? next : rarest;
  }
}
