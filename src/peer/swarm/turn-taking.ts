import type { Block } from '../../bittorrent/peer-wire.ts';
import { LazyMap, LazySet } from '../../runtime/lazy-collections.ts';
import { Bitfield, type PieceSet } from '../base/bitfield.ts';
import type { BlockSource } from './block-source.ts';
import type { DownloadStatus } from './download-status.ts';
import type { SpeedMeter } from './exchange/speed-meter.ts';
import { Turns } from './exchange/turns.ts';
import type { PeerNumber } from './picking/active-piece.ts';
import { TURNS } from './session/exchange-messages.ts';
import type { PeerSession } from './session/peer-session.ts';

/** If the other peers are too slow for this long, we also ask the publisher for pieces that they have. */
export const SPARING_MS = 10_000;
/** They are too slow if the rest would take longer than this. */
const SLOW_SECONDS = 60;
/** If the publisher only rejects us for this long, we no longer take turns. A hostile peer could keep its turns for ever. */
export const PATIENCE_MS = 30_000;

/** What `TurnTaking` needs from the connections of its download. */
export interface TurnsOwner {
  readonly download: DownloadStatus;
  readonly sessions: ReadonlyMap<PeerNumber, PeerSession>;
  readonly sources: ReadonlyMap<PeerNumber, BlockSource>;
  /** Of all sources together. */
  readonly downMeter: Pick<SpeedMeter, 'bytesPerSecond'>;
  readonly planner: { update(source: BlockSource): void };
  readonly firstCopy: { leave(session: PeerSession): void };
}

/** How we stand with a publisher at which we take turns. */
interface Wait {
  readonly session: PeerSession;
  /** Pieces that were another peer's turn, since the last tick. */
  readonly refused: Set<number>;
  /** When it last sent a block, or a tick passed without a rejection. */
  unrefusedMs: number;
  /** When it last sent a block, or the others were last fast enough. */
  suppliedMs: number;
  isSparing: boolean;
  /** False while requests wait for something else, such as the manifest. */
  mayAsk: boolean;
}

/**
 * Makes each missing byte of an update leave its publisher about once, however many machines update.
 *
 * A receiver that has an earlier version knows which pieces it lacks, and the publisher does not. So the receiver ignores that a
 * seeder hides its pieces (`FirstCopy`). In return, it asks the publisher only for pieces that no other peer has, and accepts that the
 * publisher rejects a request while it is another receiver's turn (`Turns`).
 */
export class TurnTaking {
  readonly #owner: TurnsOwner;
  readonly #isUpdate: boolean;
  /** As a receiver. */
  readonly #waits = new LazyMap<PeerNumber, Wait>();
  /** As the publisher: the receivers that take turns. */
  readonly #takers = new LazySet<PeerSession>();
  #turns: Turns | undefined;

  /** @param isUpdate true if this machine has an earlier version of the content */
  constructor(owner: TurnsOwner, isUpdate: boolean) {
    this.#owner = owner;
    this.#isUpdate = isUpdate;
  }

  /** True while receivers take turns here. They need not wait for a slot, because each piece goes to only one of them. */
  get isUnderWay(): boolean {
    return this.#takers.size > 0 && this.#takers.values().some(({ uploads }) => uploads.isInterested);
  }

  /** Call this every second, before the planner's tick. */
  tick(nowMs: number): void {
    this.#turns?.tick(nowMs);
    const { download, downMeter } = this.#owner;
    for (const wait of this.#waits.values()) {
      const speed = downMeter.bytesPerSecond(nowMs) + (download.filler?.meter.bytesPerSecond(nowMs) ?? 0);
      if (!wait.mayAsk || download.picker.bytesLeft <= speed * SLOW_SECONDS) wait.suppliedMs = nowMs;
      if (nowMs - wait.suppliedMs >= SPARING_MS) wait.isSparing = false;
      if (wait.refused.size === 0) wait.unrefusedMs = nowMs;
      if (nowMs - wait.unrefusedMs >= PATIENCE_MS) this.#insist(wait);
      wait.refused.clear();
    }
  }

  leave(session: PeerSession): void {
    this.#waits.delete(session.number);
    if (this.#takers.delete(session)) this.#turns?.left(this.#owner.download.now(), session.number);
  }

  /** Frees the memory that only transfers need. */
  shrink(): void {
    this.#turns = undefined;
  }

  // ---- As a receiver ----

  /** The peer sent its first extended handshake. */
  greeted(session: PeerSession): void {
    const { download, planner } = this.#owner;
    if (!this.#isUpdate || !session.hidesPieces || download.state !== 'downloading' || download.have.isFull) return;
    if (session.extensions.supports(TURNS)) {
      const now = download.now();
      this.#waits.set(session.number, {
        session,
        refused: new Set(),
        unrefusedMs: now,
        suppliedMs: now,
        isSparing: true,
        mayAsk: false,
      });
      session.extensions.send(TURNS, Uint8Array.of(1));
    }
    session.pieces.set(Bitfield.full(download.info.pieceCount));
    planner.update(session);
  }

  /** Returns the pieces that we may request from a source now. */
  askable({ number, pieces: { bits } }: BlockSource): PieceSet {
    const wait = this.#waits.get(number);
    if (!wait) return bits;
    wait.mayAsk = true;
    const { availability } = this.#owner.download.picker;
    const isSpared = (piece: number) => wait.isSparing && availability.of(piece) > this.#waits.size;
    return { size: bits.size, has: (piece) => bits.has(piece) && !wait.refused.has(piece) && !isSpared(piece) };
  }

  blockArrived({ number }: BlockSource): void {
    const wait = this.#waits.get(number);
    if (!wait) return;
    wait.unrefusedMs = this.#owner.download.now();
    wait.suppliedMs = wait.unrefusedMs;
  }

  rejected(session: PeerSession, { piece }: Block): void {
    const wait = this.#waits.get(session.number);
    if (!wait || session.requests.isChoking) return;
    wait.refused.add(piece);
    // Nobody else could pass it on to us.
    const isAlone = this.#owner.sources.size === this.#waits.size;
    if (isAlone) this.#insist(wait);
    // The piece would only take memory, and keep pieces waiting that copy from it.
    const { picker } = this.#owner.download;
    const active = picker.active(piece);
    if (active && !active.isComplete && !active.isOwed && active.arrivedBytes === 0) picker.failed(piece);
  }

  #insist({ session }: Wait): void {
    this.#waits.delete(session.number);
    session.extensions.send(TURNS, Uint8Array.of(0));
  }

  // ---- As the publisher ----

  told(session: PeerSession, takesTurns: boolean): void {
    if (!takesTurns || !this.#owner.download.isShared) return void this.#takers.delete(session);
    this.#takers.add(session);
    this.#owner.firstCopy.leave(session);
  }

  /** Records a valid request. @returns true if it must be rejected, because it is another receiver's turn */
  refuses(session: PeerSession, { piece, length }: Block): boolean {
    if (!this.#takers.has(session)) return false;
    // A piece that it may request while it is choked would leave beside the turns.
    if (session.uploads.amChoking) return true;
    const { download, sessions } = this.#owner;
    this.#turns ??= new Turns((peer) => (sessions.get(peer)?.uploads.queue.size ?? 0) > 0);
    return !this.#turns.request(download.now(), session.number, piece, length);
  }

  sent(session: PeerSession, piece: number, bytes: number): void {
    this.#turns?.sent(this.#owner.download.now(), session.number, piece, bytes);
  }
}
