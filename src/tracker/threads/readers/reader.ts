import { EVENT_STOPPED } from '../../../bittorrent/bep15.ts';
import type { LogClient } from '../../../cluster/engine/log-client.ts';
import type { StallWatch } from '../../../runtime/threads/stall-watch.ts';
import type { Announce } from '../../answering/announce.ts';
import { ChangesUnderWay } from '../../answering/changes-under-way.ts';
import type { LocalPeers } from '../../answering/local-peers.ts';
import { LOG, type Need, NOTHING, PeerLookup, TOUCH } from '../../answering/peer-lookup.ts';
import type { ServingSettings } from '../../base/configuration.ts';
import type { Counters } from '../../base/counters.ts';
import { ServedState } from '../../state/served-state.ts';
import { SharedFacts, type SharedWithReaders } from '../../state/shared-facts.ts';
import type { ChangeStamps } from '../../swarms/change-stamps.ts';
import { SwarmTable, type SwarmTableLimits } from '../../swarms/swarm-table.ts';
import { TableMemory } from '../../swarms/table-memory.ts';
import type { Passing } from './passing.ts';

export interface ReaderParts {
  readonly log: Pick<LogClient, 'answerUntil'>;
  readonly shared: SharedWithReaders;
  readonly limits?: SwarmTableLimits;
  readonly serving: ServingSettings;
  readonly localPeers: LocalPeers;
  readonly counters: Counters;
  readonly passing: Passing;
  readonly stalls: StallWatch;
}

/** Decides for the front ends of a reader whether they may answer from memory. See README.md. */
export class Reader {
  readonly state: ServedState;
  readonly stamps: ChangeStamps;
  readonly facts: SharedFacts;
  readonly lookup: PeerLookup;
  readonly localPeers: LocalPeers;
  readonly counters: Counters;
  readonly passing: Passing;
  readonly #log: ReaderParts['log'];
  readonly #stalls: StallWatch;
  readonly #underWay: ChangesUnderWay;
  #position = 0n;

  constructor({ log, shared, limits, serving, localPeers, counters, passing, stalls }: ReaderParts) {
    const memory = new TableMemory(shared.table);
    this.state = new ServedState(new SwarmTable(limits, memory));
    this.stamps = memory.stamps;
    this.facts = new SharedFacts(shared.facts);
    this.lookup = new PeerLookup(this.state, localPeers, serving);
    this.localPeers = localPeers;
    this.counters = counters;
    this.passing = passing;
    this.#log = log;
    this.#stalls = stalls;
    this.#underWay = new ChangesUnderWay(shared.underWay);
  }

  /** Call this before each batch of requests. @returns false if all of them must go to the writer */
  begin(): boolean {
    this.passing.catchUp();
    this.#position = this.facts.position;
    if (this.#position === 0n || this.#stalls.delayMs() > 0 || !this.hasLease()) return false;
    this.facts.update(this.state);
    this.state.table.memory.beginReading();
    return true;
  }

  /** Check this again immediately before replies are sent. */
  hasLease(): boolean {
    return process.hrtime.bigint() < this.#log.answerUntil(this.#position);
  }

  /**
   * Locates an announce. For LOG, the writer must decide.
   * @param swarm the announce's swarm, or -1
   */
  needOf(announce: Announce, swarm: number): Need {
    const { event, publication, addressWords, infoHashWords, family } = announce;
    const words = family === 4 ? 3 : 9;
    if (event === EVENT_STOPPED || publication !== undefined || this.facts.isPrivate) return LOG;
    if (announce.startsDownload) return LOG;
    if (this.passing.hasPeer(announce) || this.#underWay.hasPeer(addressWords, 0, words)) return LOG;
    if (!this.state.admission.admits(infoHashWords, 0)) return LOG;
    const store = this.lookup.locateIn(swarm, announce);
    const need = this.lookup.needOf(announce, store, this.facts.seconds);
    return need === TOUCH && !this.passing.hasRoom ? NOTHING : need;
  }
}
