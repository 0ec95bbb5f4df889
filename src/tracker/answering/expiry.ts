import { COUNTER, type Counters } from '../base/counters.ts';
import { FLAG_IPV6 } from '../base/log/operations.ts';
import { MANY_CONTENTS } from '../base/sizes.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import type { PeerStore } from '../swarms/peer-store.ts';
import { RECORD_BYTES, RECORD_WORDS } from '../swarms/swarm-record.ts';
import { FORGET_AFTER_SECONDS, type SwarmTable } from '../swarms/swarm-table.ts';
import type { Lifetimes } from './lifetimes.ts';
import { type LogGroups, MAX_BATCH_BYTES } from './log-group.ts';
import type { TableRoom } from './table-room.ts';

export interface ExpiryOptions {
  readonly state: TrackerState;
  readonly groups: LogGroups;
  readonly counters: Counters;
  readonly lifetimes: Lifetimes;
  readonly room: TableRoom;
  readonly intervalSeconds: number;
}

/**
 * Proposes the removal of silent peers and empty swarms. Only the master does this; replicas apply its decisions. It visits the swarms
 * in parts, and all of them at least once in a quarter of the interval.
 */
export class Expiry {
  readonly #state: TrackerState;
  readonly #table: SwarmTable;
  readonly #groups: LogGroups;
  readonly #counters: Counters;
  readonly #lifetimes: Lifetimes;
  readonly #room: TableRoom;
  readonly #passSeconds: number;
  #next = 0;
  #turnsToStep = 0;
  /** The takeover of the last turn, and how many swarms have not been visited since. */
  #takeover = 0;
  #unvisited = 0;
  /** The earliest time at which a peer of the visited swarm was last seen, in seconds of cluster time. */
  #oldest = 0;

  constructor({ state, groups, counters, lifetimes, room, intervalSeconds }: ExpiryOptions) {
    this.#state = state;
    this.#table = state.table;
    this.#groups = groups;
    this.#counters = counters;
    this.#lifetimes = lifetimes;
    this.#room = room;
    this.#passSeconds = intervalSeconds / 4;
  }

  /**
   * Visits the next part of the swarms. Call this every EXPIRY_TURN_MS.
   * @param now in seconds of cluster time
   */
  turn(now: number): void {
    const lifetimes = this.#lifetimes;
    const { swarms } = this.#table;
    lifetimes.turn(now);
    if (lifetimes.takeover !== this.#takeover) this.#unvisited = swarms.limit;
    this.#takeover = lifetimes.takeover;
    const needsRoom = this.#room.isRunningOut;
    // The next takeover may come before a pass at the usual pace has ended.
    const isUrgent = this.#unvisited > 0 || needsRoom;
    if (isUrgent || --this.#turnsToStep <= 0)
      this.#step(now, stepOf(swarms.limit, this.#passSeconds, isUrgent), needsRoom);
    this.#groups.send();
  }

  #step(now: number, { visits, turns }: Step, needsRoom: boolean): void {
    const cutoff = this.#lifetimes.cutoff(now);
    this.#turnsToStep = 1;
    for (let visit = 0; visit < visits; visit++) {
      if (this.#next >= this.#table.swarms.limit) this.#next = 0;
      // If the batch has no room for all expired peers of a swarm, visit the swarm again in the next turn.
      if (!this.#visit(this.#next, now, cutoff, needsRoom)) return;
      this.#next++;
      if (this.#unvisited > 0) this.#unvisited--;
    }
    this.#turnsToStep = turns;
  }

  #visit(swarm: number, now: number, cutoff: number, needsRoom: boolean): boolean {
    const table = this.#table;
    if (!table.swarms.has(swarm)) return true;
    if (table.isEmpty(swarm)) return needsRoom || this.#isAbandoned(swarm, now) ? this.#forget(swarm) : true;
    if (table.oldestOf(swarm) > cutoff) return true;
    this.#oldest = now;
    const done = this.#expire(swarm, table.peers4, 0, cutoff) && this.#expire(swarm, table.peers6, FLAG_IPV6, cutoff);
    if (done) table.setOldest(swarm, this.#oldest);
    return done;
  }

  #isAbandoned(swarm: number, now: number): boolean {
    const table = this.#table;
    // The deny-list is shown with the names of its contents.
    if (table.isNamed(swarm) && this.#state.admission.deny.find(table.swarms.records, swarm * RECORD_WORDS) >= 0)
      return false;
    const emptySeconds = now - table.emptySince(swarm);
    if (emptySeconds >= FORGET_AFTER_SECONDS) return true;
    const isBlank = !table.isNamed(swarm) && table.completedOf(swarm) === 0;
    return isBlank && table.swarms.size > MANY_CONTENTS && emptySeconds >= this.#passSeconds;
  }

  /** Returns false if the batch has no room. */
  #forget(swarm: number): boolean {
    const { swarms } = this.#table;
    if (this.#state.admission.isPublished(swarms.records, swarm * RECORD_WORDS)) return true;
    // A peer is about to join the swarm.
    if (this.#groups.underWay.hasSwarm(swarms.records, swarm * RECORD_WORDS)) return true;
    if (!this.#makeRoom()) return false;
    this.#groups.writer.forget(swarms.bytes, swarm * RECORD_BYTES);
    return true;
  }

  /** Proposes the removal of peers not seen after `cutoff`. Returns false if the batch has no room for all of them. */
  #expire(swarm: number, store: PeerStore, flags: number, cutoff: number): boolean {
    const hashes = this.#table.swarms.bytes;
    const hashAt = swarm * RECORD_BYTES;
    const start = store.startOf(swarm);
    const end = start + store.countOf(swarm);
    for (let position = start; position < end; position++) {
      const seen = store.seen[position];
      if (seen < this.#oldest) this.#oldest = seen;
      if (seen > cutoff || this.#mayHaveAnnounced(swarm, store, position)) continue;
      if (!this.#makeRoom()) return false;
      const { writer } = this.#groups;
      const addressAt = position * store.stride * 2;
      writer.stop(flags, hashes, hashAt, store.bytes, addressAt);
      this.#counters[COUNTER.peersExpired]++;
    }
    return true;
  }

  /** Whether an announce of the peer may be in flight. A removal would follow it in the log, and undo it. */
  #mayHaveAnnounced(swarm: number, store: PeerStore, position: number): boolean {
    const { underWay } = this.#groups;
    if (!underWay.hasPeer(store.words, position * store.stride, store.stride)) return false;
    return underWay.hasSwarm(this.#table.swarms.records, swarm * RECORD_WORDS);
  }

  /** Returns false if the open group is half full, and cannot be sent yet. The other half is for announces. */
  #makeRoom(): boolean {
    const groups = this.#groups;
    if (groups.writer.bytes >= MAX_BATCH_BYTES / 2) groups.send();
    return groups.writer.bytes < MAX_BATCH_BYTES / 2;
  }
}

/** How many swarms are visited together, and after how many turns the next ones follow. */
interface Step {
  readonly visits: number;
  readonly turns: number;
}

function stepOf(swarms: number, passSeconds: number, isUrgent: boolean): Step {
  const passTurns = Math.max(1, Math.floor((passSeconds * 1000) / EXPIRY_TURN_MS));
  if (isUrgent) return { visits: Math.max(Math.ceil(swarms / passTurns), Math.min(swarms, URGENT_VISITS)), turns: 1 };
  const wantedSteps = Math.max(FEWEST_STEPS, swarms / USUAL_VISITS);
  const turns = Math.max(1, Math.floor(passTurns / wantedSteps));
  return { visits: Math.ceil(swarms / Math.floor(passTurns / turns)), turns };
}

/** How often to call `turn`, in milliseconds. */
export const EXPIRY_TURN_MS = 250;
/** About a millisecond of work. */
const URGENT_VISITS = 50_000;
/** The removals of each step cost a sync. So a pass has few steps, unless they would be long. */
const FEWEST_STEPS = 30;
const USUAL_VISITS = 4_096;
