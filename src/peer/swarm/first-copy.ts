import { LazySet } from '../../runtime/lazy-collections.ts';
import { isSwarmkeeper } from '../base/new-peer-id.ts';
import type { DownloadStatus } from './download-status.ts';
import { InitialSeeding } from './exchange/initial-seeding.ts';
import type { PeerSession } from './peer-session.ts';

/** Contents with more pieces are announced as a whole: one message for each piece and peer would be too much. */
const MOST_PIECES = 65_536;

/**
 * Sends the first copy of a content that only we have. Until each piece was sent once, it hides our pieces from the peers, and
 * announces each piece to one of them. `InitialSeeding` decides to which.
 */
export class FirstCopy {
  readonly #download: DownloadStatus;
  /** Sessions that do not know of all our pieces. */
  readonly #receivers = new LazySet<PeerSession>();
  #started: InitialSeeding<PeerSession> | undefined;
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
    this.#started = undefined;
  }

  /** The peer sent its handshake, and was told that we have no pieces. */
  enter(session: PeerSession): void {
    this.#receivers.add(session);
    // Swarmkeeper confirms each piece to the peer that sent it. Other clients are recognised when they do so.
    this.#seeding().enter(this.#download.now(), session, isSwarmkeeper(session.peerId!));
    this.#offer();
  }

  leave(session: PeerSession): void {
    if (!this.#receivers.delete(session)) return;
    this.#seeding().leave(session);
    this.#offer();
  }

  sent(session: PeerSession, piece: number, bytes: number): void {
    if (!this.#receivers.has(session)) return;
    this.#seeding().sent(this.#download.now(), session, piece, bytes);
    this.#offer();
  }

  /** The peer told us that it has a piece. */
  confirmed(session: PeerSession, piece: number): void {
    if (!this.#receivers.has(session)) return;
    this.#seeding().confirmed(this.#download.now(), session, piece);
    this.#offer();
  }

  /** Call this every second. */
  tick(nowMs: number): void {
    if (this.#receivers.size === 0) return;
    for (const session of this.#seeding().tick(nowMs, ({ uploads }) => uploads.isInterested)) {
      // Its requests may still wait for the disk or for the upload rate.
      if (session.uploads.queue.size > 0) continue;
      this.leave(session);
      this.#announceAll(session);
    }
    this.#offer();
  }

  #seeding(): InitialSeeding<PeerSession> {
    const { info, picker } = this.#download;
    this.#started ??= new InitialSeeding({ layout: info, isSeen: (piece) => picker.availability.of(piece) > 0 });
    return this.#started;
  }

  #offer(): void {
    if (this.#isOver) return;
    const seeding = this.#seeding();
    for (let next = seeding.next(this.#download.now()); next; next = seeding.next(this.#download.now())) {
      next.peer.tellHave(next.piece);
    }
    if (seeding.isOver(this.#download.now())) this.end();
  }

  #announceAll(session: PeerSession): void {
    for (const piece of this.#download.have) session.tellHave(piece);
  }
}
