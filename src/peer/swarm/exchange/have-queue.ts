/** This many peers hear of new pieces immediately, so that the pieces spread. */
export const TOLD_AT_ONCE = 2;
/** The others hear of them within this time. */
export const LONGEST_WAIT_MS = 100;
/** In a short download, they wait only for this share of the time since its first piece. */
const WAIT_SHARE = 1 / 10;

interface Backlog {
  readonly dueMs: number;
  readonly runs: (readonly number[])[];
}

/**
 * Decides when each peer is told of our new pieces. A HAVE in a packet of its own costs both sides as much processor
 * time as a packet of data. So the peers are told in rotation, and each gets all that it has missed in one write. The
 * first to hear of a piece also get it sooner than if all asked together, and help to pass it on.
 */
export class HaveQueue<Peer> {
  readonly #tell: (peer: Peer, pieces: readonly number[]) => void;
  /** The peer that has waited longest comes first. */
  readonly #unreported = new Map<Peer, Backlog>();
  #firstMs: number | undefined;

  constructor(tell: (peer: Peer, pieces: readonly number[]) => void) {
    this.#tell = tell;
  }

  /** When to call `tellDue`; undefined if nobody waits. */
  get dueMs(): number | undefined {
    return this.#unreported.values().next().value?.dueMs;
  }

  /** Queues pieces that arrived together for these peers, and tells those that are next. */
  add(nowMs: number, pieces: readonly number[], peers: readonly Peer[]): void {
    this.#firstMs ??= nowMs;
    const dueMs = nowMs + Math.min(LONGEST_WAIT_MS, (nowMs - this.#firstMs) * WAIT_SHARE);
    for (const peer of peers) {
      const backlog = this.#unreported.get(peer);
      if (backlog) backlog.runs.push(pieces);
      else this.#unreported.set(peer, { dueMs, runs: [pieces] });
    }
    for (const peer of this.#unreported.keys().take(TOLD_AT_ONCE)) this.tell(peer);
  }

  /** @param nowMs Infinity tells everything */
  tellDue(nowMs: number): void {
    for (const [peer, { dueMs }] of this.#unreported) if (dueMs <= nowMs) this.tell(peer);
  }

  /** Tells this peer now. */
  tell(peer: Peer): void {
    const runs = this.#unreported.get(peer)?.runs ?? [];
    this.#unreported.delete(peer);
    for (const pieces of runs) this.#tell(peer, pieces);
  }

  forget(peer: Peer): void {
    this.#unreported.delete(peer);
  }
}
