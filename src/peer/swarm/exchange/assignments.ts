import { type ContentLayout, pieceBytes } from '../../../bittorrent/content-layout.ts';
import { Bitfield } from '../../base/bitfield.ts';

/** The window has room for this many runs. With few at a time, each arrives sooner and is passed on sooner. */
export const RUNS = 8;
export const FIRST_WINDOW_BYTES = 2048 * 1024;
export const LEAST_WINDOW_BYTES = 512 * 1024;
const MOST_WINDOW_BYTES = 16 * 1024 * 1024;
const LEAST_WINDOW_PIECES = 4;
/** The window grows while pieces arrive within this time after their assignment, and shrinks otherwise. */
export const WANTED_MS = 1_500;
/** The same for a prompt receiver. */
export const PROMPT_MS = 400;
/** An assignment is late after this time, or after LATE_FACTOR times the usual time if that is longer. */
export const LATE_MS = 2_000;
const LATE_FACTOR = 2;
/** After this many times the limit for lateness, the piece is assigned to another receiver too. */
export const OVERDUE = 2;
/** The weight of the latest piece in the usual time. */
const LATEST_WEIGHT = 1 / 8;
/** A receiver whose last run has reached nobody else waits this many times as long for the next. */
const UNSPREAD_HANDICAP = 8;
/** Fewer bytes say nothing about the link. */
export const LEAST_MEASURED_BYTES = 128 * 1024;
/** The time that a receiver needs to request, verify and confirm a piece on any link. */
export const HANDLING_MS = 50;

export interface AssignmentsOptions {
  readonly layout: ContentLayout;
  /** Returns how many connected peers have the piece. */
  readonly holders: (piece: number) => number;
  /** Is called with an upper bound for the speed of the link while a piece was on its way. */
  readonly measured: (bytesPerSecond: number) => void;
}

export interface ReceiverTraits {
  /** True if it tells us when a piece has arrived. For other peers, a piece counts as received once it is sent. */
  readonly confirms: boolean;
  /** True if it is nearby, and requests and confirms pieces without delay. */
  readonly isPrompt: boolean;
}

/** A piece that was announced to one peer, which has not received it yet. */
interface Assignment {
  readonly piece: number;
  readonly bytes: number;
  readonly sinceMs: number;
  /** What we had sent to all receivers by then. */
  readonly totalBefore: number;
  sentBytes: number;
  /** A late assignment takes no part of the window. */
  isLate: boolean;
  /** True while no other receiver may be assigned its piece. */
  holdsPiece: boolean;
}

interface Receiver extends ReceiverTraits {
  readonly enteredMs: number;
  /** The oldest comes first. */
  readonly assignments: Map<number, Assignment>;
  /** False until a piece has arrived there. Until then, it gets two runs at most. */
  isProven: boolean;
  /** When its last piece arrived. */
  measuredMs: number | undefined;
  /** The number of its last run among all runs, and the first piece of that run. */
  last: { readonly run: number; readonly piece: number } | undefined;
}

/**
 * Super-seeding (after BEP 16): assigns each piece that no peer has to a single receiver, which passes it on. The
 * seeder reveals the piece only to that receiver.
 *
 * Many peers that start together are only as fast as new pieces reach them. Each piece that the seeder sends twice
 * delays a piece that nobody has yet, and with it the last peer.
 *
 * Like a TCP window, the assigned bytes grow while pieces arrive quickly, and the runs grow with them. A slow or
 * hostile peer keeps its assignments, but delays the others only briefly: they get those pieces too. The caller passes
 * the time.
 */
export class Assignments<Peer> {
  readonly #options: AssignmentsOptions;
  readonly #receivers = new Map<Peer, Receiver>();
  /** Pieces that are assigned, or were sent to a peer that does not confirm them. */
  readonly #given: Bitfield;
  /** Each piece before this one is given or has a holder. Pieces go in order, so that a film can play meanwhile. */
  #next = 0;
  #runs = 0;
  #totalSent = 0;
  #window = 0;
  /** Bytes of all assignments that are not late. */
  #assignedBytes = 0;
  /** How long pieces take from their assignment until they arrive, as a moving average. */
  #usualMs = 0;

  constructor(options: AssignmentsOptions) {
    this.#options = options;
    this.#given = new Bitfield(options.layout.pieceCount);
    // The first runs should have measured the link while most of the content is still here.
    this.#setWindow(Math.min(FIRST_WINDOW_BYTES, options.layout.size / RUNS));
  }

  /** Bytes that may be assigned at a time. */
  get window(): number {
    return this.#window;
  }

  /** True if each piece has a holder or was assigned. */
  get isExhausted(): boolean {
    const { layout, holders } = this.#options;
    while (this.#next < layout.pieceCount && (this.#given.has(this.#next) || holders(this.#next) > 0)) this.#next++;
    return this.#next === layout.pieceCount;
  }

  /** True if all assignments have arrived or are late. */
  get isSettled(): boolean {
    return this.#assignedBytes === 0;
  }

  /** True while assigned bytes that are not late have yet to be sent. */
  get isSending(): boolean {
    const isDue = ({ isLate, sentBytes, bytes }: Assignment) => !isLate && sentBytes < bytes;
    return this.#receivers.values().some(({ assignments }) => assignments.values().some(isDue));
  }

  /** Does nothing if the peer has entered already. */
  enter(nowMs: number, peer: Peer, traits: ReceiverTraits): void {
    if (this.#receivers.has(peer)) return;
    this.#receivers.set(peer, {
      ...traits,
      enteredMs: nowMs,
      assignments: new Map(),
      isProven: false,
      measuredMs: undefined,
      last: undefined,
    });
  }

  /** Its open assignments go to other peers, and so do all pieces that have lost their last holder. */
  leave(peer: Peer): void {
    for (const assignment of this.#receivers.get(peer)?.assignments.values() ?? []) {
      this.#stopCounting(assignment);
      this.#free(assignment);
    }
    this.#receivers.delete(peer);
    this.#next = 0;
  }

  /** Returns the next run of pieces to announce, and to whom; undefined if the window is full. */
  next(nowMs: number): { readonly peer: Peer; readonly pieces: readonly number[] } | undefined {
    const { layout } = this.#options;
    const length = Math.max(1, Math.floor(this.#window / RUNS / layout.pieceLength));
    if (this.#assignedBytes + length * layout.pieceLength > this.#window || this.isExhausted) return undefined;
    const peer = this.#choose(length);
    if (peer === undefined) return undefined;
    const receiver = this.#receivers.get(peer)!;
    const pieces: number[] = [];
    while (pieces.length < length && !this.isExhausted) {
      const piece = this.#next;
      const bytes = pieceBytes(layout, piece);
      receiver.assignments.set(piece, {
        piece,
        bytes,
        sinceMs: nowMs,
        totalBefore: this.#totalSent,
        sentBytes: 0,
        isLate: false,
        holdsPiece: true,
      });
      this.#given.add(piece);
      this.#assignedBytes += bytes;
      pieces.push(piece);
    }
    receiver.last = { run: this.#runs++, piece: pieces[0] };
    return { peer, pieces };
  }

  /** Records that a part of a piece was sent. */
  sent(nowMs: number, peer: Peer, piece: number, bytes: number): void {
    const receiver = this.#receivers.get(peer);
    const assignment = receiver?.assignments.get(piece);
    if (!receiver || !assignment) return;
    assignment.sentBytes += bytes;
    this.#totalSent += bytes;
    if (receiver.confirms || assignment.sentBytes < assignment.bytes) return;
    this.#given.add(piece);
    this.#settle(receiver, assignment);
    // The system accepts the first bytes long before they arrive, so they prove nothing about the speed of the link.
    if (nowMs - receiver.enteredMs >= LATE_MS) this.#measure(nowMs, receiver, assignment);
  }

  /** Records that the peer says that it has the piece. */
  confirmed(nowMs: number, peer: Peer, piece: number): void {
    const receiver = this.#receivers.get(peer);
    const assignment = receiver?.assignments.get(piece);
    if (!receiver || !assignment) return;
    this.#free(assignment);
    this.#settle(receiver, assignment);
    if (assignment.sentBytes > 0) this.#measure(nowMs, receiver, assignment);
    // The receiver had this piece on its disk. All that it lacks may then fit into the first window, and no
    // piece would arrive before all have.
    else if (this.#usualMs === 0) this.#setWindow(LEAST_WINDOW_BYTES);
  }

  /**
   * Call this regularly.
   * @returns the peers that have only late assignments, with the age of the newest
   */
  tick(nowMs: number): { readonly peer: Peer; readonly ageMs: number }[] {
    const lateMs = Math.max(LATE_MS, LATE_FACTOR * this.#usualMs);
    // Until a piece has arrived somewhere, our own link may be the slow one.
    const overdueMs = this.#usualMs === 0 ? Number.POSITIVE_INFINITY : OVERDUE * lateMs;
    const late = [];
    for (const [peer, { assignments }] of this.#receivers) {
      let ageMs = 0;
      for (const assignment of assignments.values()) {
        ageMs = nowMs - assignment.sinceMs;
        if (ageMs >= lateMs) this.#stopCounting(assignment);
        if (ageMs >= overdueMs && assignment.holdsPiece) this.#reassign(assignment);
      }
      if (ageMs >= lateMs) late.push({ peer, ageMs });
    }
    return late;
  }

  /** Returns the peer with the fewest assignments, and among those the one that has waited longest. */
  #choose(runLength: number): Peer | undefined {
    let best: Peer | undefined;
    let fewest = Number.POSITIVE_INFINITY;
    let longest = 0;
    for (const [peer, receiver] of this.#receivers) {
      const { assignments, isProven } = receiver;
      if (assignments.size > fewest || (!isProven && assignments.size > runLength)) continue;
      if (assignments.size > 0 && assignments.values().next().value!.isLate) continue;
      const waited = this.#waitedRuns(receiver);
      if (assignments.size === fewest && waited <= longest) continue;
      best = peer;
      fewest = assignments.size;
      longest = waited;
    }
    return best;
  }

  #waitedRuns({ last }: Receiver): number {
    if (!last) return Number.POSITIVE_INFINITY;
    const hasSpread = this.#options.holders(last.piece) > 1;
    return (this.#runs - last.run) / (hasSpread ? 1 : UNSPREAD_HANDICAP);
  }

  #settle(receiver: Receiver, assignment: Assignment): void {
    receiver.assignments.delete(assignment.piece);
    receiver.isProven = true;
    this.#stopCounting(assignment);
  }

  #measure(nowMs: number, receiver: Receiver, { sinceMs, bytes, totalBefore }: Assignment): void {
    const tookMs = nowMs - sinceMs;
    this.#usualMs += (tookMs - this.#usualMs) * (this.#usualMs === 0 ? 1 : LATEST_WEIGHT);
    // A slow link delivers one piece after another. Pieces that are confirmed together have waited for the CPU,
    // and shorter runs would only make more work.
    const isTogether = nowMs === receiver.measuredMs;
    receiver.measuredMs = nowMs;
    const isQuick = receiver.isPrompt ? tookMs < PROMPT_MS || isTogether : tookMs < WANTED_MS;
    this.#setWindow(this.#window + (isQuick ? bytes : -bytes / 2));
    const sent = this.#totalSent - totalBefore;
    if (sent >= LEAST_MEASURED_BYTES) this.#options.measured((sent * 1000) / Math.max(0, tookMs - HANDLING_MS));
  }

  #setWindow(bytes: number): void {
    const least = Math.max(LEAST_WINDOW_BYTES, LEAST_WINDOW_PIECES * this.#options.layout.pieceLength);
    this.#window = Math.max(least, Math.min(MOST_WINDOW_BYTES, bytes));
  }

  /** A receiver that gets a piece so slowly would pass it on slowly too, and all others would wait for it at the end. */
  #reassign(assignment: Assignment): void {
    this.#free(assignment);
    this.#next = Math.min(this.#next, assignment.piece);
  }

  #free(assignment: Assignment): void {
    if (assignment.holdsPiece) this.#given.remove(assignment.piece);
    assignment.holdsPiece = false;
  }

  #stopCounting(assignment: Assignment): void {
    if (!assignment.isLate) this.#assignedBytes -= assignment.bytes;
    assignment.isLate = true;
  }
}
