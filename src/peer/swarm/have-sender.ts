import type { Timer } from '../../runtime/clock.ts';
import type { DownloadStatus } from './download-status.ts';
import { HaveQueue } from './exchange/have-queue.ts';
import type { PeerSession } from './session/peer-session.ts';

/** Sends HAVE messages for our new pieces, in batches. `HaveQueue` decides when. */
export class HaveSender {
  readonly #download: DownloadStatus;
  readonly #sessions: ReadonlyMap<unknown, PeerSession>;
  readonly #queue = new HaveQueue<PeerSession>((session, pieces) => session.tellHaves(pieces));
  /** Pieces that were stored together, and are not queued yet. */
  #fresh: number[] = [];
  /**
   * Pieces since the last `flush`. A seeder that assigns pieces needs them only to see which receivers pass theirs on.
   */
  #forSeeders: number[] = [];
  #timer: Timer | undefined;

  constructor(download: DownloadStatus, sessions: ReadonlyMap<unknown, PeerSession>) {
    this.#download = download;
    this.#sessions = sessions;
  }

  add(piece: number): void {
    if (this.#fresh.push(piece) === 1) queueMicrotask(() => this.#queueFresh());
    // The connection to a seeder may close as soon as we are complete.
    if (this.#download.picker.isDone) this.flush();
  }

  /** Call this when we write to the peer anyway. */
  tell(session: PeerSession): void {
    this.#queue.tell(session);
  }

  /** Tells everything. Call this at least every second. */
  flush(): void {
    this.#queueFresh();
    this.#queue.flush();
    this.#tellSeeders();
  }

  forget(session: PeerSession): void {
    this.#queue.forget(session);
  }

  #queueFresh(): void {
    const pieces = this.#fresh;
    if (pieces.length === 0) return;
    this.#fresh = [];
    for (const piece of pieces) this.#forSeeders.push(piece);
    const unaware: PeerSession[] = [];
    for (const session of this.#sessions.values()) {
      if (session.piecesToAnnounce(pieces).length === 0) continue;
      if (!session.hidesPieces) unaware.push(session);
      // The seeder waits for the pieces that it has assigned before it assigns more.
      else if (pieces.some((piece) => session.pieces.bits.has(piece))) this.#tellSeeders();
    }
    this.#queue.add(this.#download.now(), pieces, unaware);
    this.#planNext();
  }

  #tellSeeders(): void {
    for (const session of this.#sessions.values()) if (session.hidesPieces) session.tellHaves(this.#forSeeders);
    this.#forSeeders = [];
  }

  #planNext(): void {
    const { dueMs } = this.#queue;
    if (dueMs === undefined) return;
    this.#timer ??= this.#download.scope.after(dueMs - this.#download.now(), () => {
      this.#timer = undefined;
      if (this.#queue.dueMs === dueMs) this.#queue.tellNext(this.#download.now());
      this.#planNext();
    });
  }
}
