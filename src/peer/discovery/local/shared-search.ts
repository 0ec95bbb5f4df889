import type { MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { Roster } from './roster.ts';

const TOPIC = 'lookout';
/**
 * A peer that has found no tracker searches for the others for this time, or for two of their rounds if that is longer.
 */
const WATCHED_MS = 4_000;

/**
 * Lets a crowd share the search for a tracker that does not exist (RFC 6762, section 7.3). Peers do not see each
 * other's requests to trackers, so a peer says when it finds none. The others then leave out their rounds. They
 * resume when it stops sending, because it has found a tracker or has left.
 */
export class SharedSearch {
  readonly #mdns: MdnsSocket;
  readonly #roster: Roster;
  readonly #scope: Scope;
  /** By card. */
  readonly #receivedAtMs = new Map<string, number>();

  constructor(mdns: MdnsSocket, roster: Roster, scope: Scope) {
    this.#mdns = mdns;
    this.#roster = roster;
    this.#scope = scope;
    mdns.on(TOPIC, ({ card }) => this.#receivedAtMs.set(card, scope.clock.now()));
  }

  /** Returns the cards on which this peer can leave out a round. @param everyMs the time between its rounds */
  watchedCards(everyMs: number): Set<string> {
    const { clock, random } = this.#scope;
    // The other peer may lie, or be unable to reach the tracker. So one more searches in each round, on average.
    if (!this.#roster.isCrowd || random.next() * this.#roster.recentSize < 1) return new Set();
    const sinceMs = clock.now() - Math.max(WATCHED_MS, 2 * everyMs);
    return new Set([...this.#receivedAtMs].filter(([, atMs]) => atMs > sinceMs).map(([card]) => card));
  }

  /** Says that this peer has found no tracker, and keeps searching on all cards but these. */
  tell(spared: ReadonlySet<string>): void {
    if (!this.#roster.isCrowd) return;
    for (const card of this.#mdns.cards.difference(spared)) this.#mdns.tell(TOPIC, new Uint8Array(), card);
  }
}
