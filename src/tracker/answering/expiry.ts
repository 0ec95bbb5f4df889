import { COUNTER, type Counters } from '../base/counters.ts';
import { FLAG_IPV6 } from '../base/log/operations.ts';
import type { PeerStore } from '../swarms/peer-store.ts';
import { RECORD_BYTES, RECORD_WORDS } from '../swarms/swarm-record.ts';
import { FORGET_AFTER_SECONDS, type SwarmTable } from '../swarms/swarm-table.ts';
import type { LogGroups } from './log-group.ts';

/**
 * Proposes the removal of peers that have been silent for two intervals, and of swarms that have been empty for a day. Only the
 * master does this; replicas apply its decisions. It visits the swarms in parts, and all of them at least once in a quarter of
 * the interval.
 */
export class Expiry {
  readonly #table: SwarmTable;
  readonly #groups: LogGroups;
  readonly #counters: Counters;
  readonly #lifetimeSeconds: number;
  /** The number of turns for one pass over all swarms. */
  readonly #turns: number;
  #next = 0;
  /** The earliest time at which a peer of the visited swarm was last seen, in seconds of cluster time. */
  #oldest = 0;

  constructor(table: SwarmTable, groups: LogGroups, counters: Counters, intervalSeconds: number) {
    this.#table = table;
    this.#groups = groups;
    this.#counters = counters;
    this.#lifetimeSeconds = 2 * intervalSeconds;
    this.#turns = Math.max(1, Math.floor((intervalSeconds * 1000) / 4 / EXPIRY_TURN_MS));
  }

  /**
   * Visits the next part of the swarms. Call this every EXPIRY_TURN_MS.
   * @param now in seconds of cluster time
   */
  turn(now: number): void {
    const { swarms } = this.#table;
    const visits = Math.ceil(swarms.limit / this.#turns);
    for (let visit = 0; visit < visits; visit++) {
      if (this.#next >= swarms.limit) this.#next = 0;
      // If the batch has no room for all expired peers of a swarm, visit the swarm again in the next turn.
      if (!this.#visit(this.#next, now)) break;
      this.#next++;
    }
    this.#groups.send();
  }

  #visit(swarm: number, now: number): boolean {
    const table = this.#table;
    if (!table.swarms.has(swarm)) return true;
    if (table.isEmpty(swarm)) {
      if (now - table.emptySince(swarm) < FORGET_AFTER_SECONDS) return true;
      // A peer is about to join the swarm.
      if (this.#groups.underWay.hasSwarm(table.swarms.records, swarm * RECORD_WORDS)) return true;
      if (!this.#groups.hasRoom) return false;
      this.#groups.writer.forget(table.swarms.bytes, swarm * RECORD_BYTES);
      return true;
    }
    const cutoff = now - this.#lifetimeSeconds - 1;
    if (table.oldestOf(swarm) > cutoff) return true;
    this.#oldest = now;
    const done = this.#expire(swarm, table.peers4, 0, cutoff) && this.#expire(swarm, table.peers6, FLAG_IPV6, cutoff);
    if (done) table.setOldest(swarm, this.#oldest);
    return done;
  }

  /** Proposes the removal of peers not seen after `cutoff`. Returns false if the batch has no room for all of them. */
  #expire(swarm: number, store: PeerStore, flags: number, cutoff: number): boolean {
    const start = store.startOf(swarm);
    const end = start + store.countOf(swarm);
    for (let position = start; position < end; position++) {
      const seen = store.seen[position];
      if (seen < this.#oldest) this.#oldest = seen;
      if (seen > cutoff) continue;
      if (!this.#groups.hasRoom) return false;
      const address = position * store.stride * 2;
      this.#groups.writer.expire(flags, this.#table.swarms.bytes, swarm * RECORD_BYTES, store.bytes, address, cutoff);
      this.#counters[COUNTER.peersExpired]++;
    }
    return true;
  }
}

/** How often to call `turn`, in milliseconds. */
export const EXPIRY_TURN_MS = 250;
