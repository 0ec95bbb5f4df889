import { familyOf } from '../../net/address.ts';
import { addressKind } from '../../net/address-kind.ts';
import { sourceNetwork } from '../../net/source-network.ts';
import { LazyMap } from '../../runtime/lazy-collections.ts';
import type { PeerSession } from './peer-session.ts';

/**
 * Decides which connection to keep if we and a peer have both opened one. Both ends must choose the same one, or both connections
 * close. Like most clients, we keep the one opened by the side with the larger peer ID. aria2 keeps the one on which it first
 * received the other side's handshake.
 */
export class TwinConnections {
  readonly #peerId: Uint8Array;
  /** Pairs that the peer may decide about: our connection, then its own. There are never more than sessions. */
  readonly #undecided = new LazyMap<PeerSession, PeerSession>();

  /** @param peerId our own peer ID */
  constructor(peerId: Uint8Array) {
    this.#peerId = peerId;
  }

  /**
   * Compares a session that has just received its handshake with another session of the same peer.
   * @returns the session to close; undefined if both stay for now
   */
  loser(session: PeerSession, other: PeerSession): PeerSession | undefined {
    if (session.link.incoming === other.link.incoming) return session;
    const [ours, theirs] = session.link.incoming ? [other, session] : [session, other];
    // The peer uses our connection and cannot know of the duplicate yet, because we have not sent a handshake on its own.
    if (session === theirs && ours.isTalking) return theirs;
    if (Buffer.compare(this.#peerId, theirs.peerId as Uint8Array) > 0) return theirs;
    // The side with the larger ID chooses, and some clients still keep our connection.
    this.#undecided.set(ours, theirs);
    return undefined;
  }

  /** Call this regularly. Closes our connection if the peer keeps using both. */
  settle(): void {
    for (const [ours, theirs] of this.#undecided) {
      const isOver = ours.isClosed || theirs.isClosed;
      if (!isOver && !(ours.isTalking && theirs.isTalking)) continue;
      this.#undecided.delete(ours);
      if (!isOver) ours.close(CONNECTED_ALREADY);
    }
  }
}

/**
 * Returns whether two connections with the same peer ID can lead to the same peer. Anyone can copy an ID, and could otherwise keep its
 * owner out. A peer may have several private addresses and one public address of each family, but hardly ever two.
 */
export function mayBeTwins(a: PeerSession, b: PeerSession): boolean {
  const [one, other] = [a.link.remote.host, b.link.remote.host];
  const arePublic = addressKind(one) === 'public' && addressKind(other) === 'public';
  return !arePublic || familyOf(one) !== familyOf(other) || sourceNetwork(one) === sourceNetwork(other);
}

export const CONNECTED_ALREADY = 'the peer is already connected';
