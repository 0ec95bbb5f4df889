import { familyOf } from '../../../net/address.ts';
import { addressKind } from '../../../net/address-kind.ts';
import { sourceNetwork } from '../../../net/source-network.ts';
import { LazyMap } from '../../../runtime/lazy-collections.ts';
import { isSwarmkeeper } from '../../base/new-peer-id.ts';
import type { PeerSession } from '../session/peer-session.ts';
import type { FasterNetwork } from './faster-network.ts';

export const CONNECTED_ALREADY = 'the peer is already connected';
const REPLACED = 'it delivered nothing, and another connection to the peer works';
/** Connections to one peer while the earlier ones are silent: enough for two addresses with two transports. */
export const MAX_TWINS = 4;

/**
 * Decides which connection to keep if we and a peer have both opened one. Both ends must choose the same one, or both
 * connections close. Like most clients, we keep the one opened by the side with the larger peer ID. aria2 keeps the one
 * on which it first received the other side's handshake.
 *
 * A silent connection keeps no other one out. Both stay until one of them delivers. Connections over different
 * networks also stay while `FasterNetwork` compares them.
 */
export class TwinConnections {
  readonly #peerId: Uint8Array;
  readonly #faster: FasterNetwork | undefined;
  /** Pairs that the peer may decide about: our connection, then its own. There are never more than sessions. */
  readonly #undecided = new LazyMap<PeerSession, PeerSession>();
  /** New connections, each with the silent ones that it may replace. */
  readonly #trials = new LazyMap<PeerSession, readonly PeerSession[]>();

  /** @param peerId our own peer ID */
  constructor(peerId: Uint8Array, faster?: FasterNetwork) {
    this.#faster = faster;
    this.#peerId = peerId;
  }

  /** Returns whether a session that has just received its handshake may stay. Closes a twin that it replaces. */
  admit(session: PeerSession, sessions: Iterable<PeerSession>): boolean {
    const twins = [...sessions].filter((other) => areTwins(session, other));
    if (twins.length >= MAX_TWINS) return false;
    for (const other of twins) {
      if (other.health.isSilent || this.#faster?.enter(session, other)) continue;
      const loser = this.#loser(session, other);
      if (loser === session) return false;
      loser?.close(CONNECTED_ALREADY);
    }
    const silent = twins.filter(({ health }) => health.isSilent);
    if (silent.length > 0) this.#trials.set(session, silent);
    return true;
  }

  /** Call this every second, after the ticks of the sessions. */
  settle(): void {
    this.#settleUndecided();
    for (const [session, silent] of this.#trials) {
      const rivals = silent.filter(({ isClosed }) => !isClosed);
      if (session.isClosed || rivals.length === 0) this.#trials.delete(session);
      else if (rivals.some(({ health, extensions }) => !health.isSilent && !extensions.isVisit)) {
        session.close(CONNECTED_ALREADY);
      } else if (works(session)) {
        for (const rival of rivals) {
          session.health.liveness.allowGapsOf(rival.health.liveness.quietTicks);
          rival.close(REPLACED);
        }
      }
    }
  }

  /** @returns the session to close; undefined if both stay for now */
  #loser(session: PeerSession, other: PeerSession): PeerSession | undefined {
    if (session.link.incoming === other.link.incoming) return session;
    const ours = session.link.incoming ? other : session;
    const theirs = session.link.incoming ? session : other;
    // The peer uses our connection and cannot know of the duplicate yet, because we have not sent a handshake on its
    // own.
    if (session === theirs && ours.isTalking) return theirs;
    if (Buffer.compare(this.#peerId, theirs.peerId as Uint8Array) > 0) return theirs;
    // The side with the larger ID chooses, and some clients still keep our connection.
    this.#undecided.set(ours, theirs);
    return undefined;
  }

  /** Closes our connection if the peer keeps using both. */
  #settleUndecided(): void {
    for (const [ours, theirs] of this.#undecided) {
      const isOver = ours.isClosed || theirs.isClosed;
      if (!isOver && !(ours.isTalking && theirs.isTalking)) continue;
      this.#undecided.delete(ours);
      if (!isOver) ours.close(CONNECTED_ALREADY);
    }
  }
}

/**
 * Returns whether two connections lead to the same peer. Anyone can copy an ID, and could otherwise keep its
 * owner out. A peer may have several private addresses and one public address of each family, but hardly ever two.
 */
function areTwins(a: PeerSession, b: PeerSession): boolean {
  if (a === b || !a.peerId || !b.peerId || Buffer.compare(a.peerId, b.peerId) !== 0) return false;
  const one = a.link.remote.host;
  const other = b.link.remote.host;
  const arePublic = addressKind(one) === 'public' && addressKind(other) === 'public';
  return !arePublic || familyOf(one) !== familyOf(other) || sourceNetwork(one) === sourceNetwork(other);
}

/** Without heartbeats, the silent twin may only wait for a rate limit. So the new one must deliver data to win. */
function works({ health, extensions, peerId, downMeter }: PeerSession): boolean {
  if (health.isSilent) return false;
  return extensions.hasHeartbeats && isSwarmkeeper(peerId!) ? health.liveness.isProven : downMeter.total > 0;
}
