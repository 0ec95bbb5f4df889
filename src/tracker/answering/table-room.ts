import type { MemoryLevel } from '../../cluster/replicated-log.ts';
import { MANY_CONTENTS } from '../base/sizes.ts';
import type { ServedState } from '../state/served-state.ts';
import type { PeerStore } from '../swarms/peer-store.ts';
import { DEFAULT_LIMITS, type SwarmTableLimits } from '../swarms/swarm-table.ts';

/** What keeps the cluster from taking new peers, apart from the limits of its table. */
export interface Shortages {
  /** Whether the SQLite tables are too far behind the log. */
  tablesAreBehind(): boolean;
  /** The state of the member that has the least memory left. */
  memory(): MemoryLevel;
  /** How far this instance is below its memory limit. */
  spareBytes(): number;
}

export const NO_SHORTAGES: Shortages = {
  tablesAreBehind: () => false,
  memory: () => 'enough',
  spareBytes: () => Number.POSITIVE_INFINITY,
};

/** Tells the master how much more the table can take. It checks this before it logs a change, so that no replica runs out of room. */
export class TableRoom {
  readonly #state: ServedState;
  readonly #shortages: Shortages;
  readonly #limits: SwarmTableLimits;

  constructor(state: ServedState, shortages: Shortages, limits: SwarmTableLimits = DEFAULT_LIMITS) {
    this.#state = state;
    this.#shortages = shortages;
    this.#limits = limits;
  }

  /**
   * Returns how many new peers the table can take now.
   * @param swarm -1 if they need a new swarm each
   */
  forPeers(store: PeerStore, swarm: number): number {
    if (this.#shortages.memory() === 'full' || this.#shortages.tablesAreBehind()) return 0;
    const peers = this.#limitOf(store) - store.peers - UNDER_WAY_AT_MOST;
    return swarm < 0 ? Math.min(peers, this.#forSwarms) : peers;
  }

  /** Whether the rest of the room is kept for sources with few peers. */
  isNearlyFull(store: PeerStore, swarm: number): boolean {
    if (swarm < 0 && this.#state.table.swarms.size >= this.#limits.swarms * NEARLY_FULL) return true;
    return store.peers >= this.#limitOf(store) * NEARLY_FULL;
  }

  /** Whether empty swarms must give way to new ones. */
  get isRunningOut(): boolean {
    const isLarge = this.#state.table.swarms.size > MANY_CONTENTS;
    if (isLarge && this.#shortages.memory() !== 'enough') return true;
    return this.#forSwarms < this.#limits.swarms * LAST_ROOM;
  }

  get #forSwarms(): number {
    return this.#limits.swarms - this.#state.table.swarms.size - UNDER_WAY_AT_MOST;
  }

  #limitOf(store: PeerStore): number {
    return store === this.#state.table.peers4 ? this.#limits.peers4 : this.#limits.peers6;
  }
}

/** Until this share of the table is in use, a source may have all that its limits allow. */
const NEARLY_FULL = 3 / 4;
/** Empty swarms are given up once only this share of the table is left. */
const LAST_ROOM = 1 / 16;
/** The limits are compared with the applied state, so this much room is reserved for the operations in all groups together. */
const UNDER_WAY_AT_MOST = 1 << 15;
