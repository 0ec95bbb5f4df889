import { MAX_REFERRED_PEERS } from '../../../bittorrent/blob-messages.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { withoutZone } from '../../../net/address.ts';
import type { PeerNumber } from '../picking/active-piece.ts';
import type { PeerSession } from '../session/peer-session.ts';
import { type NeighboursOwner, takesIntroductions, tell } from './neighbour.ts';
import { FIRST_NEIGHBOURS, NeighbourGraph, WANTED_NEIGHBOURS } from './neighbour-graph.ts';

/**
 * Introduces the connected peers of one content to each other, so that each gets a few neighbours in a crowd of any
 * size. One peer is told to `dial`, and the others to `expect` it. README.md has these messages.
 */
export class Introducer {
  readonly #owner: NeighboursOwner;
  /** The introductions that we have made. Peers may have other neighbours too. */
  readonly #graph: NeighbourGraph<PeerNumber>;
  /** Peers that `welcome` has given their first neighbours. */
  readonly #introduced = new Set<PeerSession>();
  /** Peers whose `ask` was answered since the last tick. Each gets one answer per tick. */
  readonly #answered = new Set<PeerSession>();
  /** Peers that were sent `full`, and have not disconnected yet. */
  readonly #dismissed = new Set<PeerSession>();
  /** By the hash of a blob (the file list or the manifest): the peers that have requested it, earliest first. */
  readonly #blobRequesters = new Map<string, Set<PeerSession>>();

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

  /** Introduces each new peer to a few earlier ones. Only the origin does, or every peer would meet every other. */
  welcome(): void {
    if (!this.#owner.download.isOrigin || !this.#owner.needsSwarm) return;
    for (const session of this.#owner.sessions.values()) {
      if (this.#introduced.has(session) || !takesIntroductions(session) || !this.#isAvailable(session)) continue;
      this.#introduce(session, this.#introduced, FIRST_NEIGHBOURS);
      this.#introduced.add(session);
    }
  }

  /** Answers the peer's `ask` for more neighbours. @param known the neighbours that it has already */
  answer(session: PeerSession, known: readonly PeerEndpoint[]): void {
    if (!session.isNearby || this.#answered.has(session) || !this.#owner.needsSwarm) return;
    this.#answered.add(session);
    const knownKeys = new Set(known.map(keyOf));
    const others = this.#candidates().filter(({ endpoint }) => endpoint && !knownKeys.has(keyOf(endpoint)));
    // A peer with enough neighbours asks only if they are useless, so it still gets one more.
    const missing = Math.max(1, WANTED_NEIGHBOURS - known.length);
    this.#introduce(session, others, Math.min(FIRST_NEIGHBOURS, missing));
  }

  /**
   * Gives the peer enough neighbours, and asks it to disconnect. If we closed the link ourselves, the introductions
   * could be lost.
   */
  dismiss(session: PeerSession): void {
    this.#introduce(session, this.#candidates(), FIRST_NEIGHBOURS - this.degreeOf(session));
    this.#dismissed.add(session);
    tell(session, 'full', []);
  }

  /**
   * Returns neighbours of the peer that requested the blob earlier, and so can pass it on. Introduces one if there are
   * none yet. An empty result means that we must send the blob ourselves.
   */
  refer(session: PeerSession, hash: string): PeerEndpoint[] {
    const requesters = this.#blobRequesters.get(hash) ?? new Set();
    this.#blobRequesters.set(hash, requesters.add(session));
    const order = [...requesters];
    const earlier = order.slice(0, order.indexOf(session));
    const numbers = this.#graph.neighboursOf(session.number);
    const known = earlier.filter(({ number }) => numbers.includes(number));
    const sources = known.length > 0 ? known : this.#introduce(session, earlier, 1);
    return sources.slice(0, MAX_REFERRED_PEERS).flatMap(({ endpoint }) => endpoint ?? []);
  }

  left(session: PeerSession): void {
    this.#introduced.delete(session);
    for (const [hash, requesters] of this.#blobRequesters) {
      requesters.delete(session);
      if (requesters.size === 0) this.#blobRequesters.delete(hash);
    }
    if (this.#dismissed.delete(session)) this.#graph.forget(session.number);
    else this.#graph.remove(session.number);
  }

  /** Introduces the peer to at most `count` of the candidates. @returns the chosen ones */
  #introduce(session: PeerSession, candidates: Iterable<PeerSession>, count: number): PeerSession[] {
    // A peer has two sessions while one replaces the other.
    const isOther = ({ peerId }: PeerSession) => Buffer.compare(peerId!, session.peerId!) !== 0;
    const available = [...candidates].filter((each) => this.#isAvailable(each) && isOther(each));
    const numbers = available.map(({ number }) => number);
    const chosen = this.#graph.link(session.number, numbers, count).map((each) => this.#owner.sessions.get(each)!);
    // Send `expect` before `dial`, so that the firewalls are open when the peer connects.
    for (const other of chosen) tell(other, 'expect', [session]);
    if (chosen.length > 0) tell(session, 'dial', chosen);
    return chosen;
  }

  #candidates(): PeerSession[] {
    const { sessions, download } = this.#owner;
    // A sent content needs a key, and peers that take no introductions may have another one.
    return [...sessions.values()].filter((each) => (download.info.sent ? takesIntroductions(each) : each.isNearby));
  }

  #isAvailable(session: PeerSession): boolean {
    const { endpoint, isEstablished, health } = session;
    return endpoint !== undefined && isEstablished && !health.isSilent && !this.#dismissed.has(session);
  }
}

function keyOf({ host, port }: PeerEndpoint): string {
  return formatEndpoint({ host: withoutZone(host), port });
}
