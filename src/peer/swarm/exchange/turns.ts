import type { PeerNumber } from '../picking/active-piece.ts';

/** After its last block was sent, the receiver of a piece has this long to pass it on. Then another one may request it. */
export const TURN_MS = 15_000;
/** A receiver that has left is complete or gone. Others that cannot reach it by then should wait no longer. */
export const LEFT_MS = 1_000;

interface Turn {
  readonly holder: PeerNumber;
  /** Bytes that it requested and was not sent yet. */
  owedBytes: number;
  untilMs: number;
}

/**
 * Lets one receiver at a time request a piece from a publisher. The others get it from that receiver.
 *
 * `InitialSeeding` cannot do this for an update, because it offers pieces in order, and the publisher does not know which few of them
 * the receivers lack. Here the first request for a piece decides. The caller passes the time.
 */
export class Turns {
  readonly #isQueued: (peer: PeerNumber) => boolean;
  readonly #byPiece = new Map<number, Turn>();

  /** @param isQueued returns whether requests of a peer still wait for the disk or the link */
  constructor(isQueued: (peer: PeerNumber) => boolean) {
    this.#isQueued = isQueued;
  }

  /** Records a request. @returns false if it is another peer's turn */
  request(nowMs: number, peer: PeerNumber, piece: number, bytes: number): boolean {
    let turn = this.#byPiece.get(piece);
    if (turn?.holder !== peer) {
      if (turn && this.#lasts(nowMs, turn)) return false;
      turn = { holder: peer, owedBytes: 0, untilMs: 0 };
      this.#byPiece.set(piece, turn);
    }
    turn.owedBytes += bytes;
    turn.untilMs = nowMs + TURN_MS;
    return true;
  }

  sent(nowMs: number, peer: PeerNumber, piece: number, bytes: number): void {
    const turn = this.#byPiece.get(piece);
    if (turn?.holder !== peer) return;
    turn.owedBytes -= bytes;
    turn.untilMs = nowMs + TURN_MS;
  }

  left(nowMs: number, peer: PeerNumber): void {
    for (const turn of this.#byPiece.values())
      if (turn.holder === peer) turn.untilMs = Math.min(turn.untilMs, nowMs + LEFT_MS);
  }

  /** Forgets the turns that are over. */
  tick(nowMs: number): void {
    for (const [piece, turn] of this.#byPiece) if (!this.#lasts(nowMs, turn)) this.#byPiece.delete(piece);
  }

  #lasts(nowMs: number, { holder, owedBytes, untilMs }: Turn): boolean {
    return nowMs < untilMs || (owedBytes > 0 && this.#isQueued(holder));
  }
}
