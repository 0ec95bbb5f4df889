import type { ClusterStatus, MemberId, ReplicatedLog } from '../../src/cluster/replicated-log.ts';
import { Emitter } from '../../src/runtime/emitter.ts';
import type { Announce } from '../../src/tracker/answering/announce.ts';
import { EXPIRY_TURN_MS, Expiry } from '../../src/tracker/answering/expiry.ts';
import { LogGroups } from '../../src/tracker/answering/log-group.ts';
import { ANSWER, type PeerInfoSender, WAIT } from '../../src/tracker/answering/peer-info-sender.ts';
import { RenewalFeed } from '../../src/tracker/answering/renewal-feed.ts';
import { NO_SHORTAGES, TableRoom } from '../../src/tracker/answering/table-room.ts';
import { DEFAULTS } from '../../src/tracker/base/configuration.ts';
import { newCounters } from '../../src/tracker/base/counters.ts';
import { MANY_PEERS } from '../../src/tracker/base/sizes.ts';
import { ClusterClock } from '../../src/tracker/state/cluster-clock.ts';
import { TrackerState } from '../../src/tracker/state/tracker-state.ts';
import { SwarmTable } from '../../src/tracker/swarms/swarm-table.ts';
import type { Parts } from './bugs.ts';

export const INTERVAL_SECONDS = 20;

/** The rest of the simulated cluster, as one instance sees it. */
export interface World {
  readonly parts: Parts;
  readonly isLarge: boolean;
  readonly members: readonly MemberId[];
  readonly nowMs: number;
  readonly committed: readonly Uint8Array[];
  propose(from: Instance, batch: Uint8Array): Promise<bigint>;
  send(to: MemberId, message: Uint8Array): void;
}

/** One run of an instance: the real classes that decide about peers, without threads, sockets and files. */
export class Instance {
  readonly id: MemberId;
  readonly state: TrackerState;
  /** How many batches of the log it has applied. */
  applied = 0;
  readonly roles = new Emitter<void>();
  readonly messages = new Emitter<Uint8Array>();
  readonly #world: World;
  readonly #groups: LogGroups;
  readonly #feed: RenewalFeed;
  readonly #sender: PeerInfoSender;
  readonly #expiry: Expiry;

  /** @param clockRate 1 for an exact clock */
  constructor(id: MemberId, world: World, clockRate: number) {
    this.id = id;
    this.#world = world;
    const state = newState(() => world.nowMs * clockRate, world.isLarge);
    const log = this.#log();
    const groups = new LogGroups(log, state.clock, { admits: () => true, noteBacklog() {} });
    const feed = new RenewalFeed(log, state);
    const intervalSeconds = INTERVAL_SECONDS;
    const room = new TableRoom(state, NO_SHORTAGES);
    const common = { log, state, groups, feed, room, intervalSeconds, counters: newCounters() };
    this.state = state;
    this.#groups = groups;
    this.#feed = feed;
    this.#sender = new world.parts.PeerInfoSender({ ...common, serving: { ...DEFAULTS.serving, intervalSeconds } });
    this.#expiry = new Expiry({ ...common, lifetimes: new world.parts.Lifetimes(common) });
    this.roles.on(() => groups.sendOldTouches(0));
    this.catchUp();
  }

  catchUp(): void {
    const { committed } = this.#world;
    for (; this.applied < committed.length; this.applied++) this.state.apply(0n, committed[this.applied]);
  }

  /** Replaces the memory by what the tables of any instance hold: the log, without the other renewals. */
  loadSnapshot(): void {
    this.state.reset();
    this.applied = 0;
    this.catchUp();
  }

  /** For the master. @param onReply is not called if the change fails */
  receive(announce: Announce, onReply: () => void): void {
    const verdict = this.#sender.receive(announce, this.#now);
    if (verdict === ANSWER) onReply();
    else if (verdict === WAIT) this.#groups.whenSettled((error) => error || onReply());
    this.#groups.send();
  }

  /** Does the master's background work of one second. */
  work(): void {
    for (let ms = 0; ms < 1_000; ms += EXPIRY_TURN_MS) this.#expiry.turn(this.#now);
    this.#groups.sendOldTouches(0);
    this.#feed.send();
  }

  get #now(): number {
    return Math.floor(this.state.clock.now() / 1000);
  }

  #log(): ReplicatedLog {
    const world = this.#world;
    const members = world.members.map((id) => ({ id, alive: true }));
    const used: Pick<ReplicatedLog, 'status' | 'propose' | 'send' | 'on' | 'onMessage'> = {
      status: { self: this.id, members } as unknown as ClusterStatus,
      propose: (batch) => world.propose(this, batch),
      send: (to, message) => world.send(to, message),
      on: (_, listener) => this.roles.on(() => listener(used.status)),
      onMessage: (listener) => this.messages.on((message) => listener('', message)),
    };
    return used as ReplicatedLog;
  }
}

/** @param isLarge whether the table claims to have many more peers, so that renewals stay out of the log */
export function newState(monotonic: () => number, isLarge: boolean): TrackerState {
  const table = new (isLarge ? LargeTable : SwarmTable)({ swarms: 64, peers4: 1_024, peers6: 16 });
  const state = new TrackerState(new ClusterClock(monotonic), table);
  return state;
}

class LargeTable extends SwarmTable {
  override get peers(): number {
    return super.peers + MANY_PEERS;
  }
}
