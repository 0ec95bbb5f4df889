import { sourceNetwork } from '../../../net/source-network.ts';
import type { PeerSession } from '../session/peer-session.ts';
import { HANDSHAKE_MS } from '../session/session-ends.ts';

export const MAX_SESSIONS = 80;
/** A seeder stops opening connections at this number, to leave room for incoming ones. */
export const ENOUGH_TO_SEED = MAX_SESSIONS / 2;
/** Reason for closing the session, for logs. */
export const ROOM_NEEDED = 'other peers need the place, and this connection was of little use';

/**
 * Chooses the session to end if there is no room for a new peer, so that silent connections cannot take all slots: one from the
 * address with the most sessions, or else one in which neither side has wanted anything yet.
 * @param host address of the new peer
 * @returns undefined if every session deserves its slot as much as the new peer
 */
export function sessionToEnd(sessions: Iterable<PeerSession>, host: string, nowMs: number): PeerSession | undefined {
  const bySource = Map.groupBy(sessions, ({ link }) => sourceNetwork(link.remote.host));
  const own = bySource.get(sourceNetwork(host))?.length ?? 0;
  const most = [...bySource.values()].reduce((a, b) => (b.length > a.length ? b : a), []);
  if (most.length > own + 1) return leastUseful(most);
  return leastUseful([...bySource.values()].flat().filter((session) => isIdle(session, nowMs)));
}

/**
 * Returns the sessions that a new peer may replace because of its priority: only those of addresses with at least as many sessions as
 * its own has. Otherwise, one address of high priority could take all slots.
 * @param host address of the new peer
 */
export function replaceable(sessions: Iterable<PeerSession>, host: string): PeerSession[] {
  const bySource = Map.groupBy(sessions, ({ link }) => sourceNetwork(link.remote.host));
  const own = bySource.get(sourceNetwork(host))?.length ?? 0;
  return [...bySource.values()].filter((each) => each.length >= own).flat();
}

/** Returns the session that has transferred the fewest bytes; among equals, the oldest. */
function leastUseful(sessions: readonly PeerSession[]): PeerSession | undefined {
  return sessions.toSorted((a, b) => movedBytes(a) - movedBytes(b) || a.connectedMs - b.connectedMs)[0];
}

function isIdle(session: PeerSession, nowMs: number): boolean {
  const isWanted = session.uploads.isInterested || session.requests.amInterested;
  return !isWanted && movedBytes(session) === 0 && nowMs - session.connectedMs >= HANDSHAKE_MS;
}

function movedBytes({ downMeter, upMeter }: PeerSession): number {
  return downMeter.total + upMeter.total;
}
