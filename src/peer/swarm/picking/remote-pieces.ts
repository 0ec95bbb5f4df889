import { Bitfield, type PieceSet } from '../../base/bitfield.ts';
import type { PiecePicker } from './piece-picker.ts';

/**
 * The pieces of one connected peer. They count towards the availability while it is connected. We are interested in the peer
 * while it has any piece that we need.
 */
export class RemotePieces {
  readonly bits: Bitfield;
  /** Defined if it has advertised parts of pieces. These do not count towards the availability. */
  partial: { readonly isInteresting: boolean; has(piece: number): boolean } | undefined;
  readonly #picker: PiecePicker;
  /** Number of its pieces that we need. */
  #needed = 0;
  /** True if it had all pieces from the start, and so is counted as a seeder. */
  #complete = false;

  constructor(pieceCount: number, picker: PiecePicker) {
    this.bits = new Bitfield(pieceCount);
    this.#picker = picker;
  }

  get isInteresting(): boolean {
    return this.#needed > 0 || this.partial?.isInteresting === true;
  }

  /** Adds the partial pieces that it may be asked for now to some of its whole ones. */
  withPartial(whole: PieceSet): PieceSet {
    const { partial } = this;
    return partial ? { size: whole.size, has: (piece) => whole.has(piece) || partial.has(piece) } : whole;
  }

  /** Sets its pieces from its first message: BITFIELD, HAVE ALL or HAVE NONE. */
  set(bits: Bitfield): void {
    this.clear();
    if (bits.isFull) {
      this.bits.addAll();
      this.#complete = true;
      this.#picker.availability.addComplete();
    } else {
      for (const piece of bits) this.bits.add(piece);
      for (const piece of bits) this.#picker.availability.add(piece);
    }
    this.recount();
  }

  /** Adds a piece after a HAVE message. @returns whether it is new */
  add(piece: number): boolean {
    if (!this.bits.add(piece)) return false;
    this.#picker.availability.add(piece);
    if (this.#picker.needs(piece)) this.#needed++;
    return true;
  }

  /** Removes a piece that the peer no longer has (BEP 54). */
  remove(piece: number): void {
    if (!this.bits.has(piece)) return;
    if (this.#complete) {
      this.#complete = false;
      this.#picker.availability.removeComplete();
      for (const other of this.bits) this.#picker.availability.add(other);
    }
    this.bits.remove(piece);
    this.#picker.availability.remove(piece);
    if (this.#picker.needs(piece)) this.#needed--;
  }

  /** Removes all its pieces, because it has disconnected. */
  clear(): void {
    if (this.#complete) this.#picker.availability.removeComplete();
    else for (const piece of this.bits) this.#picker.availability.remove(piece);
    for (const piece of this.bits) this.bits.remove(piece);
    this.#complete = false;
    this.#needed = 0;
  }

  /** Records that we received a piece that we needed. */
  gotHere(piece: number): void {
    if (this.bits.has(piece)) this.#needed--;
  }

  /** Counts the needed pieces again, after pieces became wanted, unwanted or lost here. */
  recount(): void {
    this.#needed = 0;
    for (const piece of this.bits) if (this.#picker.needs(piece)) this.#needed++;
  }
}
