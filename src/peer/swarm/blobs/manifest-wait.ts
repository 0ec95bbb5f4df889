import { earnedMs } from './blob-search.ts';

/** How long requests wait for a manifest that a connected peer advertises. `earnedMs` adds to it. */
export const HOLD_MS = 5_000;
/** The most for a download that somebody reads while it arrives. */
export const URGENT_HOLD_MS = 500;
/** The time for a Swarmkeeper peer to connect, if another client or a web seed was faster. */
export const GRACE_MS = 1_000;
/** How long a download with all its data waits for a manifest that is advertised or signed. `earnedMs` adds to it. */
export const DONE_MS = 15_000;
/** The same if a peer has only named one, and has left or failed since. */
export const RUMOUR_MS = 3_000;

/** What speaks for a manifest, from weak to strong: Swarmkeeper created the torrent, a peer has named one, a version names it. */
export type Evidence = 'none' | 'likely' | 'named' | 'signed';

export interface WaitFacts {
  evidence(): Evidence;
  /** See `BlobSearch`. */
  hasSource(): boolean;
  receivedBytes(): number;
  /** True while connections are being opened. */
  isMeeting(): boolean;
  /** True if no peer is connected. */
  isAlone(): boolean;
  isUrgent(): boolean;
}

/**
 * Decides how long a download waits for its manifest. Each wait begins with the first question, and has a bound.
 *
 * Does no I/O; the caller passes the time.
 */
export class ManifestWait {
  readonly #facts: WaitFacts;
  readonly #beganMs: number;
  #heldSinceMs: number | undefined;
  #isHoldOver = false;
  #completeSinceMs: number | undefined;

  constructor(nowMs: number, facts: WaitFacts) {
    this.#beganMs = nowMs;
    this.#facts = facts;
  }

  /** Call this when data could be requested. */
  holdsRequests(nowMs: number): boolean {
    const facts = this.#facts;
    if (this.#isHoldOver || facts.evidence() === 'none') return false;
    this.#heldSinceMs ??= nowMs;
    const ms = nowMs - this.#heldSinceMs;
    this.#isHoldOver = ms >= (facts.isUrgent() ? URGENT_HOLD_MS : HOLD_MS + earnedMs(facts.receivedBytes()));
    if (this.#isHoldOver) return false;
    return (
      facts.hasSource() || (ms < GRACE_MS && (facts.evidence() !== 'likely' || facts.isAlone() || facts.isMeeting()))
    );
  }

  /** Call this when all data is there. */
  holdsDone(nowMs: number): boolean {
    const facts = this.#facts;
    this.#completeSinceMs ??= nowMs;
    const ms = nowMs - this.#completeSinceMs;
    if (facts.evidence() === 'signed' || facts.hasSource()) return ms < DONE_MS + earnedMs(facts.receivedBytes());
    if (facts.evidence() === 'named') return ms < RUMOUR_MS;
    const isEarly = nowMs - (this.#heldSinceMs ?? this.#beganMs) < GRACE_MS;
    return isEarly && (facts.isMeeting() || (facts.evidence() === 'likely' && facts.isAlone()));
  }
}
