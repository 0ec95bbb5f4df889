import { pieceBytes } from '../../../bittorrent/content-layout.ts';
import type { Gap } from '../../../bittorrent/partial-pieces.ts';
import type { BlockSource } from '../block-source.ts';
import type { DownloadStatus } from '../download-status.ts';
import type { ActivePiece } from '../picking/active-piece.ts';

/** Pieces of one peer that are considered in one tick. Each costs a recipe. */
export const PIECES_PER_TICK = 16;
/** A piece is considered again after this long. Each further wait is twice as long. */
export const FIRST_WAIT_MS = 2_000;
export const LONGEST_WAIT_MS = 10 * 60_000;

/** See `PieceFiller`. */
export interface GapFiller {
  canFill(piece: number, gaps: readonly Gap[]): boolean;
  beginWithGaps(piece: number, gaps: readonly Gap[]): void;
}

export interface PartialSourceOwner {
  readonly download: Pick<DownloadStatus, 'info' | 'picker' | 'now'>;
  readonly filler: GapFiller;
  /** This starts what requests wait for, so ask only if a piece is due. */
  mayBegin(): boolean;
  /** Returns whether a piece is needed, and no peer has it whole or is sending it. */
  isUnavailable(piece: number): boolean;
}

interface PartialPiece {
  readonly gaps: readonly Gap[];
  dueMs: number;
  waitMs: number;
}

/**
 * The pieces that one peer has only in part. If no peer has such a piece whole, and this machine has the bytes of its
 * gaps, the rest is requested from that peer. Attempts begin only in `tick`, so no message can make them more frequent.
 */
export class PartialSource {
  readonly #owner: PartialSourceOwner;
  readonly #source: BlockSource;
  #available = new Map<number, PartialPiece>();
  /** The pieces that were begun for this peer. Any other attempt at them would keep its zeros. */
  readonly #attempts = new Map<number, ActivePiece>();
  /** True if an attempt only waits for the peer to unchoke us, or for memory. */
  #isWaiting = false;

  constructor(owner: PartialSourceOwner, source: BlockSource) {
    this.#owner = owner;
    this.#source = source;
  }

  get isInteresting(): boolean {
    return this.#isWaiting || this.#attempts.size > 0;
  }

  /** Returns whether the peer may be asked for a piece now. */
  has(piece: number): boolean {
    return this.#attempts.has(piece) && this.#attempts.get(piece) === this.#owner.download.picker.active(piece);
  }

  /** Takes a message of the peer. @param gaps in order */
  receive(gaps: readonly Gap[]): void {
    const { info, now } = this.#owner.download;
    const isInPiece = ({ piece, begin, length }: Gap) =>
      piece < info.pieceCount && begin + length <= pieceBytes(info, piece);
    const byPiece = Map.groupBy(gaps.every(isInPiece) ? gaps : [], ({ piece }) => piece);
    const dueMs = this.#attempts.size > 0 ? now() + FIRST_WAIT_MS : 0;
    this.endAll();
    // The answers to earlier requests may have zeros that we do not expect.
    if (byPiece.size > 0) this.#source.requests.abandon((piece) => byPiece.has(piece));
    this.#available = new Map();
    for (const [piece, gaps] of byPiece) this.#available.set(piece, { gaps, dueMs, waitMs: FIRST_WAIT_MS });
  }

  /** The peer has rejected a request. */
  rejected(piece: number): void {
    if (this.#attempts.has(piece)) this.#end(piece);
  }

  endAll(): void {
    for (const piece of this.#attempts.keys()) this.#end(piece);
  }

  tick(nowMs: number): void {
    const { requests, isDripping } = this.#source;
    const isFailing = requests.isChoking || isDripping || requests.pipeline.isStalled(nowMs);
    for (const piece of this.#attempts.keys()) if (isFailing || !this.has(piece)) this.#end(piece);
    const due = this.#available
      .entries()
      .filter(([piece, { dueMs }]) => dueMs <= nowMs && this.#owner.isUnavailable(piece))
      .take(PIECES_PER_TICK)
      .toArray();
    this.#isWaiting = false;
    if (due.length > 0 && this.#owner.mayBegin()) for (const [piece, { gaps }] of due) this.#consider(piece, gaps);
  }

  #consider(piece: number, gaps: readonly Gap[]): void {
    const { download, filler } = this.#owner;
    const { requests } = this.#source;
    const hasRoom = download.picker.room > 0 || download.picker.active(piece) !== undefined;
    if (!filler.canFill(piece, gaps)) this.#postpone(piece);
    else if (requests.amInterested && !requests.isChoking && hasRoom) this.#begin(piece, gaps);
    else this.#isWaiting = true;
  }

  #begin(piece: number, gaps: readonly Gap[]): void {
    const { download, filler } = this.#owner;
    // It may have begun with a peer that has left, or has lost it.
    download.picker.failed(piece);
    filler.beginWithGaps(piece, gaps);
    const active = download.picker.active(piece);
    if (active) this.#attempts.set(piece, active);
  }

  #end(piece: number): void {
    this.#attempts.delete(piece);
    this.#source.requests.abandon((each) => each === piece);
    // Its memory is of more use for a piece that somebody has.
    if (this.#owner.isUnavailable(piece)) this.#owner.download.picker.failed(piece);
    this.#postpone(piece);
  }

  #postpone(piece: number): void {
    const available = this.#available.get(piece)!;
    available.dueMs = this.#owner.download.now() + available.waitMs;
    available.waitMs = Math.min(2 * available.waitMs, LONGEST_WAIT_MS);
  }
}
