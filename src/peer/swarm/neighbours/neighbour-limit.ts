import { MAX_SESSIONS } from '../connecting/make-room.ts';
import type { PeerSession } from '../session/peer-session.ts';
import type { Introducer } from './introducer.ts';
import { isPublisher, type NeighboursOwner, takesIntroductions } from './neighbour.ts';
import { ENOUGH_NEIGHBOURS } from './neighbour-graph.ts';

/** The nearby peers of a download. It is far above what peers look for, so a dismissed one finds room elsewhere. */
export const MAX_NEIGHBOURS = 2 * ENOUGH_NEIGHBOURS;
/** Nearby peers are accepted up to this number of sessions, so that they can be introduced before they must leave. */
export const MAX_WITH_GUESTS = 3 * MAX_SESSIONS;
/** The time that a peer has to show its use, to learn of others by PEX, or to leave after it was dismissed. */
export const GRACE_MS = 3_000;
const TOO_MANY = 'the content has enough neighbours';

/** Sends nearby peers away while a content has too many. */
export class NeighbourLimit {
  readonly #owner: NeighboursOwner;
  readonly #introducer: Introducer;

  constructor(owner: NeighboursOwner, introducer: Introducer) {
    this.#owner = owner;
    this.#introducer = introducer;
  }

  /** Call this for each new peer, and every second. */
  enforce(nowMs: number): void {
    const { sessions, download } = this.#owner;
    if (sessions.size <= MAX_NEIGHBOURS) return;
    const isOld = ({ connectedMs }: PeerSession) => nowMs - connectedMs >= GRACE_MS;
    const counted = [...sessions.values()].filter(
      (each) => each.isEstablished && !this.#introducer.isDismissed(each) && (isOld(each) || takesIntroductions(each)),
    );
    const nearby = counted.filter(({ isNearby }) => isNearby);
    const isSeeder = download.have.isFull;
    const distant = counted.length - nearby.length;
    const limit = isSeeder ? Math.max(MAX_NEIGHBOURS, MAX_SESSIONS - distant) : MAX_NEIGHBOURS;
    if (nearby.length <= limit) return;
    // Without a swarm, a newcomer is served sooner than it could find others.
    const { needsSwarm } = this.#owner;
    // A publisher may hide its pieces, and is the last resort.
    const publisher = nearby.find(isPublisher);
    const dispensable = this.#leastNeededFirst(nowMs, nearby).filter(
      (each) => each !== publisher && (isOld(each) || (each.link.incoming && needsSwarm)),
    );
    for (const session of dispensable.slice(0, nearby.length - limit)) this.#sendAway(session);
  }

  #leastNeededFirst(nowMs: number, sessions: readonly PeerSession[]): PeerSession[] {
    const byHost = Map.groupBy(sessions, ({ link }) => link.remote.host);
    const isSeeder = this.#owner.download.have.isFull;
    return sessions
      .map((session) => ({
        session,
        ofHost: byHost.get(session.link.remote.host)!.length,
        // A seeder keeps the peers that still have room, because it can introduce newcomers only to connected ones.
        degree: isSeeder ? this.#introducer.degreeOf(session) : 0,
        speed: session.downMeter.bytesPerSecond(nowMs) + session.upMeter.bytesPerSecond(nowMs),
      }))
      .sort((a, b) => b.ofHost - a.ofHost || b.degree - a.degree || a.speed - b.speed)
      .map(({ session }) => session);
  }

  #sendAway(session: PeerSession): void {
    const { download, candidates } = this.#owner;
    // The publisher calls it back when nobody else is left to serve, in case its neighbours are slow.
    if (download.isOrigin && session.endpoint) {
      candidates.add(session.endpoint);
      candidates.turnedAway(session.endpoint);
    }
    if (takesIntroductions(session)) {
      this.#introducer.dismiss(session);
      download.scope.after(GRACE_MS, () => session.close(TOO_MANY)).unref();
    } else session.close(TOO_MANY);
  }
}
