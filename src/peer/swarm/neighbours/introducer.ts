import { MAX_REFERRED_PEERS } from '../../../bittorrent/blob-messages.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { withoutZone } from '../../../net/address.ts';
import type { PeerNumber } from '../picking/active-piece.ts';
import type { PeerSession } from '../session/peer-session.ts';
import { type NeighboursOwner, takesIntroductions, tell } from './neighbour.ts';
import { FIRST_NEIGHBOURS, NeighbourGraph, WANTED_NEIGHBOURS } from './neighbour-graph.ts';

/** Introduces the connected peers of one content to each other. */
export class Introducer {
  readonly #owner: NeighboursOwner;
  /** The introductions that we have made. Peers may have other neighbours too. */
  readonly #graph: NeighbourGraph<PeerNumber>;
  /** Peers that have got their first neighbours. */
  readonly #welcomed = new Set<PeerSession>();
  /** Peers whose question was answered since the last tick. */
  readonly #answered = new Set<PeerSession>();
  readonly #dismissed = new Set<PeerSession>();
  /** For the file list and the manifest, by hash: the peers that have asked for it, in that order. */
  readonly #askers = new Map<string, Set<PeerSession>>();

  constructor(owner: NeighboursOwner) {
    this.#owner = owner;
    this.#graph = new NeighbourGraph(owner.download.scope.random.next);
  }

  /** Returns how many peers we have introduced to this one. */
  degreeOf({ number }: PeerSession): number {
    return this.#graph.degreeOf(number);
  }

  isDismissed(session: PeerSession): boolean {
    return this.#dismissed.has(session);
  }

  /** Call this every second. */
  tick(): void {
    this.#answered.clear();
    this.welcome();
  }

  /** A publisher gives each newcomer neighbours unasked. If all peers did, everybody would meet everybody. */
  welcome(): void {
    if (!this.#owner.download.isOrigin || !this.#owner.needsSwarm) return;
    for (const session of this.#owner.sessions.values()) {
      if (this.#welcomed.has(session) || !takesIntroductions(session) || !this.#isAvailable(session)) continue;
      this.#introduce(session, this.#welcomed, FIRST_NEIGHBOURS);
      this.#welcomed.add(session);
    }
  }

  /** The peer asks for more neighbours. @param known those that it has */
  answer(session: PeerSession, known: readonly PeerEndpoint[]): void {
    if (!session.isNearby || this.#answered.has(session) || !this.#owner.needsSwarm) return;
    this.#answered.add(session);
    const names = new Set(known.map(nameOf));
    const others = this.#nearby().filter(({ endpoint }) => endpoint && !names.has(nameOf(endpoint)));
    // A peer that has enough asks because they are of no use.
    const missing = Math.max(1, WANTED_NEIGHBOURS - known.length);
    this.#introduce(session, others, Math.min(FIRST_NEIGHBOURS, missing));
  }

  /** Makes sure that the peer has neighbours, and asks it to leave. If we closed the link, they might never arrive. */
  dismiss(session: PeerSession): void {
    this.#introduce(session, this.#nearby(), FIRST_NEIGHBOURS - this.degreeOf(session));
    this.#dismissed.add(session);
    tell(session, 'full', []);
  }

  /** Returns neighbours of the peer that have asked for a blob before it; none if it must be served here. */
  refer(session: PeerSession, hash: string): PeerEndpoint[] {
    const askers = this.#askers.get(hash) ?? new Set();
    this.#askers.set(hash, askers.add(session));
    const order = [...askers];
    const earlier = order.slice(0, order.indexOf(session));
    const numbers = this.#graph.neighboursOf(session.number);
    const known = earlier.filter(({ number }) => numbers.includes(number));
    const sources = known.length > 0 ? known : this.#introduce(session, earlier, 1);
    return sources.slice(0, MAX_REFERRED_PEERS).flatMap(({ endpoint }) => endpoint ?? []);
  }

  left(session: PeerSession): void {
    this.#welcomed.delete(session);
    for (const [hash, askers] of this.#askers) {
      askers.delete(session);
      if (askers.size === 0) this.#askers.delete(hash);
    }
    if (this.#dismissed.delete(session)) this.#graph.forget(session.number);
    else this.#graph.remove(session.number);
  }

  #introduce(session: PeerSession, among: Iterable<PeerSession>, count: number): PeerSession[] {
    // A peer has two sessions while one replaces the other.
    const isOther = ({ peerId }: PeerSession) => Buffer.compare(peerId!, session.peerId!) !== 0;
    const numbers = [...among].filter((each) => this.#isAvailable(each) && isOther(each)).map(({ number }) => number);
    const chosen = this.#graph.link(session.number, numbers, count).map((each) => this.#owner.sessions.get(each)!);
    // These go first, so that their firewalls are open when the peer connects.
    for (const other of chosen) tell(other, 'expect', [session]);
    if (chosen.length > 0) tell(session, 'dial', chosen);
    return chosen;
  }

  #nearby(): PeerSession[] {
    const { sessions, download } = this.#owner;
    // Older recipients of a sent content may have another key.
    return [...sessions.values()].filter((each) => (download.info.sent ? takesIntroductions(each) : each.isNearby));
  }

  #isAvailable(session: PeerSession): boolean {
    const { endpoint, isEstablished, health } = session;
    return endpoint !== undefined && isEstablished && !health.isSilent && !this.#dismissed.has(session);
  }
}

function nameOf({ host, port }: PeerEndpoint): string {
  return formatEndpoint({ host: withoutZone(host), port });
}
