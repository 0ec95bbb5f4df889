import type { ClusterId, Incarnation, MemberId } from '../../consensus/identity.ts';
import type { MemberConnection } from '../../replicated-log.ts';
import { type Card, incarnationKey } from '../card.ts';
import { currentRun } from '../current-run.ts';
import { MAX_PEERS, type Peer } from '../member-transport.ts';
import type { ReplayWindow } from '../replay-window.ts';
import { MULTICAST_LOST_MS } from './bounds.ts';
import type { FramedConnection } from './frames.ts';

/** A connection after its handshake. */
export interface Link {
  readonly connection: FramedConnection;
  readonly since: number;
  /** True if this end dialed. */
  readonly dialed: boolean;
  /** The number that the acceptor gave this connection, see `Hello.accepted`. */
  readonly ordinal: number;
  /** Identifies the datagrams of the process at the other end. */
  readonly salt: string;
  /** Accepts each datagram once, whichever way it came. */
  readonly window: ReplayWindow;
  /** Accept each datagram once for each way. A second one on the same way is a replay. */
  readonly ways: Readonly<Record<DatagramWay, ReplayWindow>>;
  /** When the peer's last multicast datagram arrived. */
  multicastAt: number;
  /** What this end last told the peer: whether its multicast datagrams arrive. */
  toldReach: boolean;
  /** True if a datagram has arrived since the last tick, although the connection had been silent for STALLED_MS. */
  isStranded: boolean;
  /** The number of ticks that found `isStranded` since the last frame. */
  strandedTicks: number;
}

/** The ways on which datagrams arrive from outside. */
export type DatagramWay = 'multicast' | 'unicast';

/** A dial in progress: from the first SYN until the acceptor's reply. */
export interface Dial {
  readonly since: number;
  /** True once the other system has accepted the TCP connection. */
  connected: boolean;
  helloSent: boolean;
  abandon(): void;
}

/** A run of a member that this instance has heard of. */
export class KnownPeer implements Peer {
  readonly key: string;
  readonly incarnation: Incarnation;
  /** The peer's latest card. Until it is linked, the card is unproven. */
  card: Card;
  /** The only connection to the peer. Nothing is dialed while there is one. */
  link: Link | null = null;
  /** The only dial in progress to the peer. */
  dial: Dial | null = null;
  /** Set while a later dial is planned. */
  timer: NodeJS.Timeout | undefined;
  /** Dials in a row that did not lead to a lasting connection. */
  failures = 0;
  /** Dials in a row that were restarted because they had no reply. */
  stuckDials = 0;
  /** No dial starts before this time. */
  notBefore = 0;
  /** How many connections from this peer were accepted here: the ordinal in the last welcome. Never decreases. */
  accepted = 0;
  /** The greatest `Hello.dial` accepted so far. Never decreases. */
  lastDial = 0;
  /** When a datagram in the peer's name, or anything over a connection, last arrived. */
  heardAt: number;
  /** The peer has said that multicast reaches it. Otherwise it needs unicast datagrams. */
  hearsMulticast = false;
  /**
   * The address that provably leads to the peer: it was dialed there, or it dialed from there. Only there can a refused connection
   * prove its death. Behind NAT, its address may belong to another machine of this network.
   */
  provenAddress: string | undefined;
  /** True if the peer was linked at least once. Only then did it provably exist, so that its death can be proven. */
  wasLinked = false;
  /** Proven dead, unless it is linked again after all. */
  dead = false;

  constructor(card: Card, now: number) {
    this.key = incarnationKey(card.incarnation);
    this.incarnation = card.incarnation;
    this.card = card;
    this.heardAt = now;
  }

  get cluster(): ClusterId | null {
    return this.card.cluster;
  }

  get host(): string {
    return this.card.host;
  }

  get port(): number {
    return this.card.port;
  }

  get connection(): MemberConnection {
    const hears = this.link !== null && performance.now() - this.link.multicastAt < MULTICAST_LOST_MS;
    return hears || this.hearsMulticast ? 'multicast' : 'unicast';
  }

  get address(): string {
    return `${this.card.host} ${this.card.port}`;
  }
}

/** All known peers, at most MAX_PEERS. */
export class PeerBook {
  readonly #peers = new Map<string, KnownPeer>();
  /** Linked peers in the order in which they were linked. */
  readonly linked: KnownPeer[] = [];

  get all(): IterableIterator<KnownPeer> {
    return this.#peers.values();
  }

  get(incarnation: Incarnation): KnownPeer | undefined {
    return this.#peers.get(incarnationKey(incarnation));
  }

  /**
   * Adds a new peer. If the book is full, it replaces an unlinked peer: first one that was never proven, then the longest silent.
   * @returns undefined if all peers are linked
   */
  add(card: Card, now: number): KnownPeer | undefined {
    if (this.#peers.size >= MAX_PEERS) {
      let quietest: KnownPeer | undefined;
      for (const peer of this.#peers.values()) {
        if (peer.link === null && (quietest === undefined || isLessWanted(peer, quietest))) quietest = peer;
      }
      if (quietest === undefined) return undefined;
      this.remove(quietest);
    }
    const peer = new KnownPeer(card, now);
    this.#peers.set(peer.key, peer);
    return peer;
  }

  remove(peer: KnownPeer): void {
    clearTimeout(peer.timer);
    peer.dial?.abandon();
    peer.dial = null;
    this.#peers.delete(peer.key);
  }

  /** Returns the peer whose link carries a message: the given run, or the first run of the member that is not silent. */
  route(to: MemberId | Incarnation, now: number): KnownPeer | undefined {
    if (typeof to !== 'string') {
      const peer = this.get(to);
      return peer?.link ? peer : undefined;
    }
    return currentRun(this.linked, to, now);
  }
}

/** Orders peers for removal: those that were never proven first, then those silent for longest. */
function isLessWanted(a: KnownPeer, b: KnownPeer): boolean {
  return a.wasLinked === b.wasLinked ? a.heardAt < b.heardAt : !a.wasLinked;
}
