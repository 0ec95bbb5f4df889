import { setImmediate as nextTurn } from 'node:timers/promises';
import { MemoryLog } from '../../../test/harness/memory-log.ts';
import type { MemberStatus, MemoryLevel } from '../../cluster/replicated-log.ts';
import { Announce } from '../answering/announce.ts';
import { EXPIRY_TURN_MS, Expiry } from '../answering/expiry.ts';
import { Lifetimes } from '../answering/lifetimes.ts';
import { LogGroups } from '../answering/log-group.ts';
import { PeerInfoSender, type Verdict } from '../answering/peer-info-sender.ts';
import { RenewalFeed } from '../answering/renewal-feed.ts';
import { NO_SHORTAGES, TableRoom } from '../answering/table-room.ts';
import { DEFAULTS } from '../base/configuration.ts';
import { newCounters } from '../base/counters.ts';
import { ClusterClock } from '../state/cluster-clock.ts';
import { TrackerState } from '../state/tracker-state.ts';
import type { SwarmTableLimits } from '../swarms/swarm-table.ts';

export interface TestMasterOptions {
  readonly intervalSeconds: number;
  readonly limits?: SwarmTableLimits;
  /** How many turns the expiry needs to visit all swarms, whatever the interval is. */
  readonly sweepTurns?: number;
}

/** A master with a table of the real size and a controlled clock. It has no front ends, and its log commits immediately. */
export class TestMaster {
  readonly log: MemoryLog;
  /** The log of the other member. Nothing listens to it. */
  readonly slaveLog: MemoryLog;
  readonly state = new TrackerState(new ClusterClock(() => this.second * 1000 || 0));
  readonly counters = newCounters();
  /** Cluster time. */
  second = 0;
  memory: MemoryLevel = 'enough';
  onCommit: (batch: Uint8Array) => void = () => {};
  readonly #groups: LogGroups;
  readonly #feed: RenewalFeed;
  readonly #sender: PeerInfoSender;
  readonly #expiry: Expiry;
  readonly #sweepTurns: number;
  readonly #announce = new Announce();

  constructor({ intervalSeconds, limits, sweepTurns = 40 }: TestMasterOptions) {
    const { state, counters } = this;
    const [log, slaveLog] = MemoryLog.cluster('master', 'slave');
    this.log = log;
    this.slaveLog = slaveLog;
    log.members = [{ id: 'slave', alive: true } as MemberStatus];
    log.setMaster('master');
    log.decide = async () => {
      const batch = log.proposed.pop() as Uint8Array;
      state.apply(0n, batch);
      this.onCommit(batch);
    };
    const groups = new LogGroups(log, state.clock, { admits: () => true, noteBacklog() {} });
    const feed = new RenewalFeed(log, state);
    const room = new TableRoom(state, { ...NO_SHORTAGES, memory: () => this.memory }, limits);
    const common = { log, state, groups, feed, room, counters, intervalSeconds };
    this.#groups = groups;
    this.#feed = feed;
    this.#sender = new PeerInfoSender({ ...common, serving: { ...DEFAULTS.serving, intervalSeconds } });
    this.#sweepTurns = sweepTurns;
    const pace = { intervalSeconds: (4 * sweepTurns * EXPIRY_TURN_MS) / 1000 };
    this.#expiry = new Expiry({ ...common, ...pace, lifetimes: new Lifetimes(common) });
  }

  /** Receives the announce of a leecher, unless `fields` say otherwise. Call `settle` after a thousand at the latest. */
  announce(peer: number, content: number, fields: Partial<Announce> = {}): Verdict {
    const announce = Object.assign(this.#announce, { event: 0, left: 1, name: undefined }, fields);
    announce.infoHashWords.fill(Math.imul(content + 1, 0x9e37_79b1));
    announce.address.set([10, peer >> 16, peer >> 8, peer, 1, peer >> 24]);
    return this.#sender.receive(announce, this.second);
  }

  /** Lets the peers 0 to `peers - 1` announce, each for a content of its own. @returns how many got each verdict */
  async announceAll(peers: number, fields?: Partial<Announce>): Promise<Map<Verdict, number>> {
    const verdicts = new Map<Verdict, number>();
    for (let peer = 0; peer < peers; peer++) {
      const verdict = this.announce(peer, peer, fields);
      verdicts.set(verdict, (verdicts.get(verdict) ?? 0) + 1);
      if (peer % 1_000 === 0) await this.settle();
    }
    await this.settle();
    return verdicts;
  }

  /** Commits the changes so far, and delivers the renewals. */
  async settle(): Promise<void> {
    this.#groups.sendOldTouches(0);
    this.#groups.send();
    this.#feed.send();
    this.log.sent.length = 0;
    await nextTurn();
  }

  /** Lets expiry visit all swarms, without any time passing. */
  async sweep(): Promise<void> {
    for (let turn = 0; turn <= this.#sweepTurns; turn++) {
      this.#expiry.turn(this.second);
      await this.settle();
    }
  }
}
