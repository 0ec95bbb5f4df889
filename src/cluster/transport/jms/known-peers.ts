import type { ClusterId, Incarnation, MemberId } from '../../consensus/identity.ts';
import type { MemberConnection } from '../../replicated-log.ts';
import { type Card, incarnationKey } from '../card.ts';
import { currentRun } from '../current-run.ts';
import { MAX_PEERS, type Peer } from '../member-transport.ts';
import type { MemberLink } from './member-link.ts';

/** A run of a member that this instance has heard of. */
export class KnownPeer implements Peer {
  readonly incarnation: Incarnation;
  /** The peer's latest card. */
  card: Card;
  /** The link to its latest session, up or not; null if this instance has no session, or the peer has not been heard in it. */
  link: MemberLink | null = null;
  heardAt: number;
  /** The greatest counter of a datagram that arrived while the peer was linked. */
  datagrams = 0;
  /** The greatest counter that the peer had used before it was linked. */
  datagramsBeforeLink = 0;
  /** It said goodbye. It will never speak again, so whatever arrives in its name is late. */
  stopped = false;

  constructor(card: Card, now: number) {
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
    return 'broker';
  }
}

/** All known peers, at most MAX_PEERS. */
export class KnownPeers {
  readonly #peers = new Map<string, KnownPeer>();
  /** By the session that the peer's link belongs to. */
  readonly #sessions = new Map<string, KnownPeer>();
  /** Peers whose link is up, in the order in which they were connected. */
  readonly linked: KnownPeer[] = [];

  get all(): KnownPeer[] {
    return [...this.#peers.values()];
  }

  /**
   * Returns the peer with this card. A new one replaces the peer that was silent for longest, if there are too many.
   * @returns undefined if all are linked
   */
  meet(card: Card, now: number): KnownPeer | undefined {
    const key = incarnationKey(card.incarnation);
    const known = this.#peers.get(key);
    if (known !== undefined) return known;
    if (this.#peers.size >= MAX_PEERS) {
      const idle = this.all.filter(({ link }) => !link?.up).sort((a, b) => a.heardAt - b.heardAt);
      if (idle.length === 0) return undefined;
      this.forget(idle[0]);
    }
    const peer = new KnownPeer(card, now);
    this.#peers.set(key, peer);
    return peer;
  }

  /** Returns the peer whose link belongs to this session. */
  withSession(publicKey: Uint8Array): KnownPeer | undefined {
    return this.#sessions.get(nameOf(publicKey));
  }

  attach(peer: KnownPeer, link: MemberLink): void {
    this.detach(peer);
    peer.link = link;
    this.#sessions.set(nameOf(link.session.publicKey), peer);
  }

  /** Closes the peer's link, which must not be up. */
  detach(peer: KnownPeer): void {
    if (peer.link === null) return;
    this.#sessions.delete(nameOf(peer.link.session.publicKey));
    peer.link.close();
    peer.link = null;
  }

  forget(peer: KnownPeer): void {
    this.detach(peer);
    this.#peers.delete(incarnationKey(peer.incarnation));
  }

  /** Returns the link that carries a message: to the given run, or to the first run of the member that is not silent. */
  route(to: MemberId | Incarnation, now: number): MemberLink | undefined {
    if (typeof to !== 'string') {
      const link = this.#peers.get(incarnationKey(to))?.link;
      return link?.up ? link : undefined;
    }
    return currentRun(this.linked, to, now)?.link ?? undefined;
  }
}

function nameOf(publicKey: Uint8Array): string {
  return Buffer.from(publicKey).toString('latin1');
}
