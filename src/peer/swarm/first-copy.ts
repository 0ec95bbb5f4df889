import { type Block, HAVE_ALL } from '../../bittorrent/peer-wire.ts';
import type { Timer } from '../../runtime/clock.ts';
import { LazySet } from '../../runtime/lazy-collections.ts';
import { isSwarmkeeper } from '../base/new-peer-id.ts';
import type { DownloadStatus } from './download-status.ts';
import { Assignments, LEAST_MEASURED_BYTES } from './exchange/assignments.ts';
import type { JobSize } from './job-size.ts';
import { type Demand, SUPER_SEEDING } from './session/exchange-messages.ts';
import type { PeerSession } from './session/peer-session.ts';

/** Contents with more pieces are announced as a whole: one message for each piece and peer would be too much. */
const MOST_PIECES = 65_536;
/** From this window on, the link is so fast that assignments would slow down peers that do not ask for them. */
const FAST_WINDOW_BYTES = 4 * 1024 * 1024;
/** A peer that wants its assignments may leave them open for this long. Then others get them. */
const ABANDONED_MS = 10_000;
/** After the last assignment, the peers have this long to confirm theirs. */
const CONFIRMING_MS = 500;
/**
 * A peer that comes this soon after the others have had all pieces is part of their crowd. Complete peers disconnect,
 * so we no longer see who has which piece, and would assign it pieces that its neighbours have.
 */
const SAME_CROWD_MS = 3_000;

/**
 * The seeder's rule: pieces that no peer has leave first. It hides our pieces from a new peer and announces only what
 * `Assignments` chooses. Once nothing is left to assign, it announces everything. `SeederDemand` is the receiver's
 * side.
 */
export class FirstCopy {
  readonly #download: DownloadStatus;
  readonly #job: JobSize;
  /** Sessions that do not know of all our pieces. */
  readonly #hidden = new LazySet<PeerSession>();
  /** Those of them that take assignments. The others are not ready, or have another supplier. */
  readonly #takers = new LazySet<PeerSession>();
  /** Defined while there are takers. */
  #assignments: Assignments<PeerSession> | undefined;
  #planned: Timer | undefined;
  /** Runs for CONFIRMING_MS after the last assignment. */
  #confirming: Timer | undefined;
  /** When peers last had all pieces. Once they have, only peers that ask for assignments get them. */
  #spreadMs: number | undefined;
  #isOver = false;

  constructor(download: DownloadStatus, job: JobSize) {
    this.#download = download;
    this.#job = job;
  }

  /** True while any peer takes assignments. */
  get isUnderWay(): boolean {
    return this.#takers.size > 0;
  }

  /** Returns whether a new peer must not know yet which pieces we have. */
  hidesFrom(peerId: Uint8Array): boolean {
    const { state, have, info, isOrigin } = this.#download;
    if (this.#isOver || state !== 'seeding' || !have.isFull) return false;
    // For a tiny content, assignments would only cost round trips.
    if (info.pieceCount > MOST_PIECES || info.size <= LEAST_MEASURED_BYTES) return false;
    // The next crowd needs a first copy from the publisher again.
    return this.#spreadMs === undefined || (isOrigin && isSwarmkeeper(peerId));
  }

  /** Stops hiding permanently. Call this also when we receive data, because then others have the content too. */
  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    for (const session of this.#hidden) this.#reveal(session);
  }

  /** Other peers have all pieces. Call this for a complete peer: it disconnects, and its pieces would seem lost. */
  spread(): void {
    this.#spreadMs = this.#download.now();
    for (const session of this.#takers) this.#reveal(session);
  }

  /** The peer sent its handshake, and was told that we have no pieces. */
  enter(session: PeerSession): void {
    this.#hidden.add(session);
    if (!session.isIntroducing || !isSwarmkeeper(session.peerId!)) this.demanded(session, 'assigned');
  }

  /** The peer has named its extensions. */
  introduced(session: PeerSession): void {
    if (!supportsSuperSeeding(session)) this.demanded(session, 'assigned');
  }

  demanded(session: PeerSession, demand: Demand): void {
    if (!this.#hidden.has(session)) return;
    if (demand === 'nothing') this.#stopAssigning(session);
    else if (demand === 'everything' || this.#hasJustSpread) this.#reveal(session);
    else this.#startAssigning(session);
    this.#plan();
  }

  leave(session: PeerSession): void {
    this.#hidden.delete(session);
    this.#stopAssigning(session);
    this.#plan();
  }

  sent(session: PeerSession, blocks: readonly Block[]): void {
    if (!this.#takers.has(session)) return;
    const now = this.#download.now();
    for (const { piece, length } of blocks) this.#assignments!.sent(now, session, piece, length);
    this.#plan();
  }

  /** The peer told us that it has a piece. */
  confirmed(nowMs: number, session: PeerSession, piece: number): void {
    if (!this.#assignments) return;
    this.#assignments.confirmed(nowMs, session, piece);
    this.#plan();
  }

  /** Call this every second. */
  tick(nowMs: number): void {
    for (const { peer, ageMs } of this.#assignments?.tick(nowMs) ?? []) {
      // Its requests may still wait for the disk, the link or the upload rate.
      if (peer.uploads.queue.size > 0 || peer.link.unsentBytes > 0) continue;
      // Other clients cannot say that they want other pieces, such as those of a single file.
      const wantsAssignments =
        supportsSuperSeeding(peer) || (peer.uploads.isInterested && peer.upMeter.bytesPerSecond(nowMs) > 0);
      if (!wantsAssignments || ageMs >= ABANDONED_MS) this.#reveal(peer);
    }
    this.#plan();
  }

  get #hasJustSpread(): boolean {
    return this.#spreadMs !== undefined && this.#download.now() - this.#spreadMs < SAME_CROWD_MS;
  }

  #startAssigning(session: PeerSession): void {
    const { info, picker } = this.#download;
    this.#takers.add(session);
    this.#assignments ??= new Assignments({
      layout: info,
      holders: (piece) => picker.availability.of(piece),
      measured: (bytesPerSecond) => this.#job.measured(bytesPerSecond),
    });
    this.#assignments.enter(this.#download.now(), session, {
      confirms: isSwarmkeeper(session.peerId!),
      isPrompt: session.isNearby && supportsSuperSeeding(session),
    });
  }

  #stopAssigning(session: PeerSession): void {
    this.#takers.delete(session);
    this.#assignments?.leave(session);
    if (this.#takers.size > 0) return;
    this.#assignments = undefined;
    this.#confirming?.cancel();
    this.#confirming = undefined;
  }

  /** Decides once for all messages that arrive together, and after the pieces of a closed session are forgotten. */
  #plan(): void {
    if (!this.#assignments) return;
    this.#planned ??= this.#download.scope.soon(() => {
      this.#planned = undefined;
      if (this.#assignments) this.#assign(this.#assignments);
    });
  }

  #assign(assignments: Assignments<PeerSession>): void {
    if (this.#spreadMs !== undefined || assignments.window >= FAST_WINDOW_BYTES) {
      for (const session of this.#takers) if (!supportsSuperSeeding(session)) this.#reveal(session);
    }
    const now = this.#download.now();
    for (let run = assignments.next(now); run; run = assignments.next(now)) {
      run.peer.tellHaves(run.pieces);
      if (assignments.isExhausted) this.#awaitConfirmations();
    }
    // Any earlier, all peers would request the last pieces at the same time, and each would get them late. We would
    // also not know yet whether they need each other.
    if (!assignments.isExhausted || (this.#confirming && !assignments.isSettled)) return;
    if (assignments.isSending && this.#job.needsSwarm) return;
    this.spread();
  }

  #awaitConfirmations(): void {
    this.#confirming ??= this.#download.scope.after(CONFIRMING_MS, () => {
      this.#confirming = undefined;
      this.#plan();
    });
  }

  #reveal(session: PeerSession): void {
    const { have } = this.#download;
    this.#hidden.delete(session);
    this.#stopAssigning(session);
    if (supportsSuperSeeding(session) && have.isFull) session.out.signal(HAVE_ALL);
    else session.tellHaves([...have]);
  }
}

function supportsSuperSeeding({ extensions }: PeerSession): boolean {
  return extensions.supports(SUPER_SEEDING);
}
