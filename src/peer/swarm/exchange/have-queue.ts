/** If no further piece arrives, the next peer is told after this share of the time since the first piece. */
const STEP_SHARE = 1 / 20;
export const SHORTEST_STEP_MS = 10;
export const LONGEST_STEP_MS = 100;

/**
 * Decides when each peer is told of our new pieces. A HAVE in a packet of its own costs both sides as much CPU
 * time as a packet of data. So the peers are told in rotation, and each gets all that it has missed in one write. The
 * first to learn of a piece also get it sooner than if all asked together, and help to pass it on.
 */
export class HaveQueue<Peer> {
  readonly #tell: (peer: Peer, pieces: readonly number[]) => void;
  /** The peer that has waited longest comes first. */
  readonly #unreported = new Map<Peer, (readonly number[])[]>();
  #firstMs: number | undefined;
  #dueMs = 0;

  constructor(tell: (peer: Peer, pieces: readonly number[]) => void) {
    this.#tell = tell;
  }

  /** When to call `tellNext`; undefined if nobody waits. */
  get dueMs(): number | undefined {
    return this.#unreported.size > 0 ? this.#dueMs : undefined;
  }

  /** Queues pieces that arrived together for these peers, and tells the next one. */
  add(nowMs: number, pieces: readonly number[], peers: readonly Peer[]): void {
    for (const peer of peers) {
      const runs = this.#unreported.get(peer);
      if (runs) runs.push(pieces);
      else this.#unreported.set(peer, [pieces]);
    }
    this.tellNext(nowMs);
  }

  tellNext(nowMs: number): void {
    this.#firstMs ??= nowMs;
    this.#dueMs = nowMs + Math.min(LONGEST_STEP_MS, Math.max(SHORTEST_STEP_MS, (nowMs - this.#firstMs) * STEP_SHARE));
    const [next] = this.#unreported.keys();
    if (next !== undefined) this.tell(next);
  }

  /** Tells this peer now. */
  tell(peer: Peer): void {
    const runs = this.#unreported.get(peer);
    this.#unreported.delete(peer);
    if (runs) this.#tell(peer, runs.flat());
  }

  flush(): void {
    for (const peer of this.#unreported.keys()) this.tell(peer);
  }

  forget(peer: Peer): void {
    this.#unreported.delete(peer);
  }
}
