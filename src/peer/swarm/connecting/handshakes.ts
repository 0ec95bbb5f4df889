import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';

/**
 * Allows one outgoing handshake at a time with each peer, across all contents. Some clients, such as Transmission, refuse a
 * connection from an address while an earlier one from there is still in its handshake. Without this, several contents from one
 * such peer would start only one by one, after retries.
 */
export class Handshakes {
  readonly #underWay = new Set<string>();
  /** The contents that wait for each peer, in the order of their arrival. */
  readonly #queues = new Map<string, Set<() => void>>();

  /**
   * Returns whether a handshake with this peer may begin now.
   * @param retry if not, this is called once when it is the caller's turn. Unless it calls `begin` immediately, the next one follows
   */
  isFree(endpoint: PeerEndpoint, retry: () => void): boolean {
    const name = formatEndpoint(endpoint);
    if (!this.#underWay.has(name)) return true;
    this.#queues.set(name, (this.#queues.get(name) ?? new Set<() => void>()).add(retry));
    return false;
  }

  /** @returns a function to call when the handshake ended or failed; it can be called twice */
  begin(endpoint: PeerEndpoint): () => void {
    const name = formatEndpoint(endpoint);
    this.#underWay.add(name);
    let isOver = false;
    return () => {
      if (isOver) return;
      isOver = true;
      this.#underWay.delete(name);
      this.#passOn(name);
    };
  }

  #passOn(name: string): void {
    const queue = this.#queues.get(name);
    if (!queue) return;
    for (const retry of queue) {
      queue.delete(retry);
      retry();
      if (this.#underWay.has(name)) return;
    }
    this.#queues.delete(name);
  }
}
