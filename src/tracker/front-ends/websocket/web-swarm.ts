import { PeerSampler } from '../../answering/peer-sampler.ts';
import type { Id, SwarmCounts } from './client-messages.ts';

/** Who may get an offer. The order is part of the messages between instances. */
export const AUDIENCES = ['all', 'leechers', 'seeders'] as const;
export type Audience = (typeof AUDIENCES)[number];

export function sizeOf({ seeders, leechers }: SwarmCounts, audience: Audience): number {
  return (audience === 'leechers' ? 0 : seeders) + (audience === 'seeders' ? 0 : leechers);
}

/** What a swarm needs to know of a peer. */
export interface SwarmPeer {
  readonly id: Id;
  /** Only the swarm changes these two. */
  isSeeder: boolean;
  /** Its index among the seeders or the leechers. */
  place: number;
}

const SAMPLER = new PeerSampler();

/** The peers of one content that are connected to this instance. */
export class WebSwarm<Peer extends SwarmPeer> implements SwarmCounts {
  readonly infoHash: Id;
  /** Downloads that were finished since the swarm last had no peers. */
  completed = 0;
  readonly #byId = new Map<Id, Peer>();
  readonly #seeders: Peer[] = [];
  readonly #leechers: Peer[] = [];

  constructor(infoHash: Id) {
    this.infoHash = infoHash;
  }

  get seeders(): number {
    return this.#seeders.length;
  }

  get leechers(): number {
    return this.#leechers.length;
  }

  get peers(): Peer[] {
    return [...this.#byId.values()];
  }

  find(id: Id): Peer | undefined {
    return this.#byId.get(id);
  }

  add(peer: Peer): void {
    this.#byId.set(peer.id, peer);
    peer.place = this.#listOf(peer).push(peer) - 1;
  }

  remove(peer: Peer): void {
    this.#byId.delete(peer.id);
    const list = this.#listOf(peer);
    const last = list.pop()!;
    if (last === peer) return;
    list[peer.place] = last;
    last.place = peer.place;
  }

  setSeeder(peer: Peer, isSeeder: boolean): void {
    if (peer.isSeeder === isSeeder) return;
    this.remove(peer);
    peer.isSeeder = isSeeder;
    this.add(peer);
  }

  /** Returns up to `wanted` different peers from all over the swarm. */
  pick(audience: Audience, wanted: number, except?: Peer): Peer[] {
    const { seeders } = this;
    const first = audience === 'leechers' ? seeders : 0;
    const count = SAMPLER.choose(first, first + sizeOf(this, audience), wanted, this.#indexOf(except));
    const indexes = SAMPLER.chosen.subarray(0, count);
    return Array.from(indexes, (index) => (index < seeders ? this.#seeders[index] : this.#leechers[index - seeders]));
  }

  /** Returns the peer's index in a list of the seeders and then the leechers, or -1 if it is not in the swarm. */
  #indexOf(peer: Peer | undefined): number {
    if (peer === undefined || this.#listOf(peer)[peer.place] !== peer) return -1;
    return peer.isSeeder ? peer.place : this.seeders + peer.place;
  }

  #listOf({ isSeeder }: Peer): Peer[] {
    return isSeeder ? this.#seeders : this.#leechers;
  }
}
