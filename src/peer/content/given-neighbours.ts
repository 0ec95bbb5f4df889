import type { Scope } from '../../runtime/scope.ts';
import type { KnownPeer } from '../swarm/connecting/candidates.ts';

/**
 * What a content gets from its peers. `not needed`: it works on its own files. `scarce`: it has few connections, or
 * none that sends anything. `queued`: other contents connect to the same neighbour first.
 */
export type Supply = 'not needed' | 'queued' | 'refused' | 'connecting' | 'scarce' | 'ample';

/** How long a content tolerates each kind of poor supply before it asks for more peers. */
export const TIMEOUT_MS = { refused: 500, connecting: 2_000, scarce: 5_000, queued: 10_000 };
/**
 * With more peers in the network, that time grows in proportion, up to a limit. The neighbour may be serving all of
 * them, and a crowd that starts searching slows it down further.
 */
const FEW_PEERS = 5;
export const LONGEST_TIMEOUT_MS = 20_000;
const MAX_RESERVE = 100;
const STEP_MS = 100;
/** The cluster replies to a completed download with all that are not yet done. They have their neighbours too. */
const AFTER_COMPLETION_MS = 2_000;

export interface GivenNeighboursOwner {
  supply(): Supply;
  peersInNetwork(): number;
  addPeers(peers: readonly KnownPeer[]): void;
  /** Asks everywhere for peers. */
  ask(): void;
}

/**
 * The neighbours that the caller gave with a content. Many receivers may begin in the same moment, and if each searched
 * for peers, each would meet all. So a content asks for none while these neighbours, and those that they introduce,
 * supply it.
 */
export class GivenNeighbours {
  readonly #neighbours: readonly KnownPeer[];
  readonly #owner: GivenNeighboursOwner;
  /** Open while the download relies on them. */
  readonly #scope: Scope;
  #reserve: readonly KnownPeer[] = [];
  /** Since the supply was last ample. Counted in steps, so that a stall here is not held against the neighbours. */
  readonly #waitedMs = new Map<Supply, number>();
  #enoughUntilMs = Number.POSITIVE_INFINITY;

  constructor(neighbours: readonly KnownPeer[], owner: GivenNeighboursOwner, scope: Scope) {
    this.#neighbours = neighbours;
    this.#owner = owner;
    this.#scope = scope.child();
    this.#scope.every(STEP_MS, () => this.#step());
  }

  /** Once false, it stays false. */
  get areEnough(): boolean {
    return this.#scope.clock.now() < this.#enoughUntilMs;
  }

  /** Keeps the latest peers from the cluster and the local network until they are needed. They can still connect. */
  keepInReserve(peers: readonly KnownPeer[]): void {
    if (!this.#scope.isClosed) this.#reserve = [...this.#reserve, ...peers].slice(-MAX_RESERVE);
  }

  completed(): void {
    this.#endAfter(AFTER_COMPLETION_MS);
  }

  /** Can be called twice. */
  end(): void {
    this.#endAfter(0);
  }

  #endAfter(ms: number): void {
    this.#enoughUntilMs = Math.min(this.#enoughUntilMs, this.#scope.clock.now() + ms);
    this.#reserve = [];
    void this.#scope.close();
  }

  #step(): void {
    const supply = this.#owner.supply();
    if (supply === 'ample') this.#waitedMs.clear();
    if (supply === 'ample' || supply === 'not needed') return;
    const waitedMs = (this.#waitedMs.get(supply) ?? 0) + STEP_MS;
    this.#waitedMs.set(supply, waitedMs);
    const timeoutMs = TIMEOUT_MS[supply] * Math.max(1, this.#owner.peersInNetwork() / FEW_PEERS);
    if (waitedMs >= Math.min(timeoutMs, LONGEST_TIMEOUT_MS)) this.#giveUp(supply);
    // A neighbour may not have added the content yet, and refuses us until it has.
    else if (supply === 'refused' || supply === 'connecting')
      this.#owner.addPeers(this.#neighbours.map((peer) => ({ ...peer, isWaiting: true })));
  }

  #giveUp(supply: Supply): void {
    const reserve = this.#reserve;
    this.#scope.logger.debug(`asking for more peers than the given neighbours: ${supply}`);
    this.end();
    this.#owner.addPeers(reserve);
    this.#owner.ask();
  }
}
