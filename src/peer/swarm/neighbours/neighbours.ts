import type { Introduction } from '../../../bittorrent/introductions.ts';
import type { KnownPeer } from '../connecting/candidates.ts';
import type { PeerSession } from '../session/peer-session.ts';
import { Introducer } from './introducer.ts';
import { IntroductionReceiver, PEER_IS_FULL } from './introduction-receiver.ts';
import type { NeighboursOwner } from './neighbour.ts';
import { NeighbourLimit } from './neighbour-limit.ts';
import { NeighbourSearch } from './neighbour-search.ts';

/** Keeps the nearby peers of one content few and useful. It passes the events of sessions on to its parts. */
export class Neighbours {
  readonly introducer: Introducer;
  readonly search: NeighbourSearch;
  readonly #limit: NeighbourLimit;
  readonly #owner: NeighboursOwner;
  readonly #meet: (peers: readonly KnownPeer[]) => void;
  readonly #receivers = new WeakMap<PeerSession, IntroductionReceiver>();

  constructor(owner: NeighboursOwner, meet: (peers: readonly KnownPeer[]) => void) {
    this.#owner = owner;
    this.#meet = meet;
    this.introducer = new Introducer(owner);
    this.search = new NeighbourSearch(owner);
    this.#limit = new NeighbourLimit(owner, this.introducer);
  }

  /** Call this every second. */
  tick(nowMs: number): void {
    this.introducer.tick();
    this.#limit.enforce(nowMs);
    this.search.tick(nowMs);
  }

  helloReceived(): void {
    this.introducer.welcome();
    this.#limit.enforce(this.#owner.download.now());
  }

  receive(session: PeerSession, introduction: Introduction): void {
    const { candidates, download } = this.#owner;
    const { link, endpoint = link.remote } = session;
    if (introduction.type === 'ask') this.introducer.answer(session, introduction.peers);
    else if (introduction.type === 'full') {
      candidates.turnedAway(endpoint);
      session.close(PEER_IS_FULL);
    } else {
      const receiver = this.#receivers.get(session) ?? new IntroductionReceiver(link.remote.host);
      this.#receivers.set(session, receiver);
      this.#meet(receiver.receive(download.now(), introduction));
    }
  }

  left(session: PeerSession): void {
    this.introducer.left(session);
    this.search.lost(session);
  }
}
