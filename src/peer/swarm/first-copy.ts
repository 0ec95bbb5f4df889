import { LazySet } from '../../runtime/lazy-collections.ts';
import { isSwarmkeeper } from '../base/new-peer-id.ts';
import type { DownloadStatus } from './download-status.ts';
import { InitialSeeding } from './exchange/initial-seeding.ts';
import { SUPPLIED } from './session/exchange-messages.ts';
import type { PeerSession } from './session/peer-session.ts';

/** Contents with more pieces are announced as a whole: one message for each piece and peer would be too much. */
const MOST_PIECES = 65_536;
/** This many receivers that report their supply are a crowd. Among fewer, a slow one would hold too large a part of the content. */
export const CROWD = 4;
/** A crowd has at least this long to pass the first copy around. One that uploads slowly waits this long while we are idle. */
export const LEAST_HOLD_MS = 5_000;

/**
 * Sends the first copy of a content that only we have. It hides our pieces from the peers, and announces each piece to one of them.
 * `InitialSeeding` decides to which.
 *
 * On fast links, the first copy has left long before the receivers have passed it around, and they would fetch much of the rest from
 * us. So a receiver in a crowd learns of the other pieces only when it reports that the others do not supply it (`SupplyReports`).
 */
export class FirstCopy {
  readonly unsupplied = new WeakSet<PeerSession>();
  readonly #download: DownloadStatus;
  /** Sessions that do not know of all our pieces. */
  readonly #receivers = new LazySet<PeerSession>();
  /** Receivers that have ignored their offers, and get no more until they have a new piece. They may only be busy. */
  readonly #resting = new LazySet<PeerSession>();
  #started: InitialSeeding<PeerSession> | undefined;
  /** Defined once the first copy has reached a crowd: when to stop hiding, whatever the receivers report. */
  #holdsUntilMs: number | undefined;
  #isOver = false;

  constructor(download: DownloadStatus) {
    this.#download = download;
  }

  /** True if new peers must not know yet which pieces we have. */
  get isUnderWay(): boolean {
    const { state, have, info } = this.#download;
    return !this.#isOver && state === 'seeding' && have.isFull && info.pieceCount <= MOST_PIECES;
  }

  /** Announces all pieces to all peers. Call this also when we receive data, because then others have the content too. */
  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    for (const session of this.#receivers) this.#announceAll(session);
    this.#receivers.clear();
    this.#resting.clear();
    this.#started = undefined;
  }

  /** Another peer has all pieces. In a crowd, that is only the first to finish. */
  seederMet(): void {
    if (this.#holdsUntilMs === undefined && this.#crowd().length < CROWD) this.end();
  }

  /** The peer sent its handshake, and was told that we have no pieces. */
  enter(session: PeerSession): void {
    this.#receivers.add(session);
    // Swarmkeeper confirms each piece to the peer that sent it. Other clients are recognised when they do so.
    this.#seeding().enter(this.#download.now(), session, isSwarmkeeper(session.peerId!));
    this.#offer();
  }

  leave(session: PeerSession): void {
    if (this.#forget(session)) this.#offer();
  }

  sent(session: PeerSession, piece: number, bytes: number): void {
    if (!this.#receivers.has(session)) return;
    this.#seeding().sent(this.#download.now(), session, piece, bytes);
    this.#offer();
  }

  /** The peer told us that it has a piece. */
  confirmed(session: PeerSession, piece: number): void {
    if (!this.#receivers.has(session)) return;
    if (this.#resting.delete(session)) this.#seeding().enter(this.#download.now(), session, true);
    this.#seeding().confirmed(this.#download.now(), session, piece);
    this.#offer();
  }

  /** Call this every second. */
  tick(nowMs: number): void {
    if (this.#receivers.size === 0) return;
    for (const session of this.#seeding().tick(nowMs, ({ uploads }) => uploads.isInterested)) {
      // Its requests may still wait for the disk or for the upload rate.
      if (session.uploads.queue.size > 0) continue;
      this.#seeding().leave(session);
      this.#resting.add(session);
    }
    const isCrowd = this.#holdsUntilMs !== undefined || this.#crowd().length >= CROWD;
    for (const session of this.#receivers) {
      const wantsMore = this.#holdsUntilMs !== undefined || this.#resting.has(session);
      if (wantsMore && !(isCrowd && isPatient(session) && !this.unsupplied.has(session))) this.#release(session);
    }
    this.#offer();
  }

  #seeding(): InitialSeeding<PeerSession> {
    const { info, picker } = this.#download;
    this.#started ??= new InitialSeeding({
      layout: info,
      holders: (piece) => picker.availability.of(piece),
      has: ({ pieces }, piece) => pieces.bits.has(piece),
    });
    return this.#started;
  }

  #crowd(): PeerSession[] {
    return [...this.#receivers].filter((session) => isPatient(session) && !session.hidesPieces);
  }

  #offer(): void {
    if (this.#isOver) return;
    const [seeding, now] = [this.#seeding(), this.#download.now()];
    if (seeding.isFast || this.#holdsUntilMs !== undefined) {
      for (const session of this.#receivers) if (!isPatient(session)) this.#release(session);
      if (this.#receivers.size === 0 || now >= (this.#holdsUntilMs ?? Number.POSITIVE_INFINITY)) this.end();
    }
    if (this.#isOver) return;
    for (let next = seeding.next(now); next; next = seeding.next(now)) next.peer.tellHave(next.piece);
    if (this.#holdsUntilMs === undefined && seeding.isOver(now)) this.#hold(now);
  }

  /** Leaves the rest to the crowd, but no longer than we would need to send a copy to each of them. */
  #hold(nowMs: number): void {
    const crowd = this.#crowd();
    if (crowd.length < CROWD) {
      this.end();
      return;
    }
    const tookMs = nowMs - Math.min(...crowd.map(({ connectedMs }) => connectedMs));
    this.#holdsUntilMs = nowMs + Math.max(LEAST_HOLD_MS, crowd.length * tookMs);
    this.#seeding().repeatRare();
    this.#offer();
  }

  #release(session: PeerSession): void {
    this.#forget(session);
    this.#announceAll(session);
  }

  /** @returns false if it was not a receiver */
  #forget(session: PeerSession): boolean {
    if (!this.#receivers.delete(session)) return false;
    this.#resting.delete(session);
    this.#seeding().leave(session);
    return true;
  }

  #announceAll(session: PeerSession): void {
    for (const piece of this.#download.have) session.tellHave(piece);
  }
}

/** Returns whether the peer will tell us if it needs more than our offers. Distant peers upload too little to supply each other. */
function isPatient({ isNearby, isIntroducing, peerId, extensions }: PeerSession): boolean {
  return isNearby && (isIntroducing ? isSwarmkeeper(peerId!) : extensions.supports(SUPPLIED));
}
