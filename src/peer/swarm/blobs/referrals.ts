import { MAX_REFERRED_PEERS } from '../../../bittorrent/blob-messages.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';

/** Peers that asked longer ago may have left, so the next one starts a new crowd. */
export const CROWD_MS = 10_000;
const MAX_CROWD = 1_000;
/** Each member of a crowd is the first choice of this many later ones. */
const FAN_OUT = 3;

/**
 * Spares the publisher when many peers ask for a blob at the same time. The first one is served. The others form a tree below it, in
 * the order of their arrival, and each is referred to its nearest ancestors.
 *
 * Does no I/O; the caller passes the time.
 */
export class Referrals {
  #crowd: PeerEndpoint[] = [];
  #sinceMs = Number.NEGATIVE_INFINITY;

  /** Returns the peers that the asker should turn to; none if it must be served. */
  refer(nowMs: number, asker: PeerEndpoint): PeerEndpoint[] {
    if (nowMs - this.#sinceMs > CROWD_MS || this.#crowd.length === MAX_CROWD) {
      this.#crowd = [];
      this.#sinceMs = nowMs;
    }
    let index = this.#crowd.findIndex(({ host, port }) => host === asker.host && port === asker.port);
    if (index < 0) index = this.#crowd.push(asker) - 1;
    const peers: PeerEndpoint[] = [];
    while (index > 0 && peers.length < MAX_REFERRED_PEERS) {
      index = Math.floor((index - 1) / FAN_OUT);
      peers.push(this.#crowd[index]);
    }
    return peers;
  }
}
