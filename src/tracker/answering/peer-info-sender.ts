import { EVENT_COMPLETED, EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import type { ServingSettings } from '../base/configuration.ts';
import { COUNTER, type Counters } from '../base/counters.ts';
import { LEVELS } from '../base/feature-levels.ts';
import { FLAG_COMPLETED, FLAG_IPV6, OP_ANNOUNCE, OP_TOUCH } from '../base/log/operations.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import type { PeerStore } from '../swarms/peer-store.ts';
import { limitsAt, type SwarmTableLimits } from '../swarms/swarm-table.ts';
import type { Announce } from './announce.ts';
import { LocalPeers } from './local-peers.ts';
import type { LogGroups } from './log-group.ts';
import { Newcomers } from './newcomers.ts';
import { LOG, NOTHING, PeerLookup, TOUCH } from './peer-lookup.ts';
import { Publications } from './publications.ts';
import { RecentDownloads } from './recent-downloads.ts';
import { type Limit, SourceQuota, sourceOf } from './source-quota.ts';

/**
 * The Peer Info Sender: processes announces and selects peers for the replies. First `receive` decides whether an announce
 * changes anything. If so, the operation goes into the open group of the log and the reply waits for it. Then `locate` finds
 * the swarm, and `copyPeers` selects the peers to return.
 */
export class PeerInfoSender extends PeerLookup {
  readonly #state: TrackerState;
  readonly #groups: LogGroups;
  readonly #counters: Counters;
  readonly #fixedLimits: SwarmTableLimits | undefined;
  readonly #quota: SourceQuota;
  readonly #downloads = new RecentDownloads();
  readonly #publications = new Publications();
  readonly #newcomers = new Newcomers();
  readonly #tablesAreBehind: () => boolean;
  /** The reason for the last verdict UNLISTED. */
  #limit: Limit = 'peers';

  constructor(options: PeerInfoSenderOptions) {
    super(options.state, options.localPeers ?? new LocalPeers(), options.serving);
    this.#state = options.state;
    this.#groups = options.groups;
    this.#counters = options.counters;
    this.#fixedLimits = options.limits;
    this.#quota = new SourceQuota(options.groups, options.serving.sourceLimits);
    this.#tablesAreBehind = options.tablesAreBehind;
  }

  /**
   * Processes an announce.
   * @param now cluster time, seconds
   * @param swarm the announce's swarm, or -1, if the caller has found it already
   */
  receive(announce: Announce, now: number, swarm = this.#state.table.swarms.find(announce.infoHashWords, 0)): Verdict {
    if (!this.#state.admission.admits(announce.infoHashWords, 0)) {
      this.#counters[COUNTER.refusedByAdmission]++;
      return REFUSED;
    }
    const store = this.locateIn(swarm, announce);
    const { slot } = this;
    const { underWay } = this.#groups;
    if (announce.event === EVENT_STOPPED) {
      // Its `started` may still be in the log and not in the table.
      const isKnown = slot >= 0 || underWay.hasPeer(announce.addressWords, 0, store.stride);
      return isKnown ? this.#logStop(announce, store) : ANSWER;
    }

    // Port 0 means that the client accepts no connections. It can connect to others, but they need not know of it.
    if (announce.addressWords[store.stride - 1] === 0) return ANSWER;

    const isUnderWay = underWay.hasPeer(announce.addressWords, 0, store.stride);
    const isNew = slot < 0;
    const publishes =
      announce.publication !== undefined && this.#newcomers.has(announce, sourceOf(announce, store), now);
    // If the peer has a pending change, the table does not show its last announce yet.
    const need = isUnderWay || publishes ? LOG : this.needOf(announce, store, now);
    if (need === TOUCH) this.#logTouch(announce, store);
    if (need !== LOG) return ANSWER;
    const source = sourceOf(announce, store);
    if (!this.#quota.hasRoom(source)) {
      this.#counters[COUNTER.announcesDropped]++;
      return DROP;
    }
    if (isNew) {
      const room = this.#roomFor(store, swarm);
      if (room <= 0 || this.#tablesAreBehind()) {
        this.#counters[COUNTER.refusedWhileFull]++;
        return DROP;
      }
      const scarceRoom = this.#isNearlyFull(store, swarm) ? room : Number.POSITIVE_INFINITY;
      const limit = this.#quota.limitOf(source, announce, store, swarm, scarceRoom, now);
      if (limit !== undefined) {
        if (isUnderWay) {
          // A pending change may be about to list the peer. Then this change must not be lost.
          this.#counters[COUNTER.announcesDropped]++;
          return DROP;
        }
        this.#limit = limit;
        return UNLISTED;
      }
      this.#quota.addPeer(source, announce, swarm);
    }
    const { writer } = this.#groups;
    const before = writer.bytes;
    this.#logSharing(announce, swarm, isNew || publishes, source, now);
    this.#logPeer(OP_ANNOUNCE, announce, store);
    if (this.bringsName(announce)) writer.content(announce.infoHash, 0, announce.size, announce.name as Uint8Array);
    this.#quota.addBytes(source, writer.bytes - before);
    return WAIT;
  }

  /** Logs that a peer is alive, whose unchanged announce another thread has answered. */
  touch(announce: Announce, now: number): void {
    const store = this.locateIn(this.#state.findServed(announce.infoHashWords, 0), announce);
    if (this.slot >= 0 && this.needOf(announce, store, now) !== NOTHING) this.#logTouch(announce, store);
  }

  /** Explains the last verdict UNLISTED to the peer's user. */
  get warning(): string {
    return this.#quota.describe(this.#limit);
  }

  #logTouch(announce: Announce, store: PeerStore): void {
    const { writer } = this.#groups;
    const source = sourceOf(announce, store);
    if (!this.#quota.hasRoom(source)) return;
    const before = writer.bytes;
    this.#logPeer(OP_TOUCH, announce, store);
    this.#quota.addBytes(source, writer.bytes - before);
  }

  #logStop(announce: Announce, store: PeerStore): Verdict {
    const { writer, underWay } = this.#groups;
    const source = sourceOf(announce, store);
    if (!this.#quota.hasRoom(source)) {
      this.#counters[COUNTER.announcesDropped]++;
      return DROP;
    }
    const before = writer.bytes;
    writer.stop(announce.family === 6 ? FLAG_IPV6 : 0, announce.infoHash, 0, announce.address, 0);
    this.#quota.addBytes(source, writer.bytes - before);
    underWay.addPeer(announce.addressWords, 0, store.stride);
    this.#counters[COUNTER.announcesLogged]++;
    return WAIT;
  }

  /** Logs that a seeder shares a content that had none, or that it publishes the content in a place. */
  #logSharing(announce: Announce, swarm: number, mayPublish: boolean, source: number, now: number): void {
    const { table, featureLevel } = this.#state;
    if (announce.left !== 0 || featureLevel < LEVELS.sharingDates) return;
    const publication = mayPublish ? this.#publications.genuine(announce, source) : undefined;
    if (publication === undefined && swarm >= 0 && table.seedersOf(swarm) > 0) return;
    const isFirst = swarm < 0 || this.#newcomers.has(announce, source, now);
    if (publication) this.#newcomers.remove(announce);
    else if (swarm < 0) this.#newcomers.add(announce, source, now);
    this.#groups.writer.shared(announce.infoHash, 0, isFirst, publication);
  }

  #logPeer(code: number, announce: Announce, store: PeerStore): void {
    const { writer, underWay } = this.#groups;
    const isDownload = code === OP_ANNOUNCE && announce.event === EVENT_COMPLETED && announce.left === 0;
    const completed = isDownload && this.#downloads.counts(announce) ? FLAG_COMPLETED : 0;
    const flags = (announce.family === 6 ? FLAG_IPV6 : 0) | completed;
    writer.peer(code, flags, announce.infoHash, 0, announce.address, 0, announce.left);
    if (code === OP_TOUCH) {
      this.#groups.noteTouch();
      this.#counters[COUNTER.touchesLogged]++;
      return;
    }
    underWay.addPeer(announce.addressWords, 0, store.stride);
    underWay.addSwarm(announce.infoHashWords, 0);
    this.#counters[COUNTER.announcesLogged]++;
  }

  get #limits(): SwarmTableLimits {
    return this.#fixedLimits ?? limitsAt(this.#state.featureLevel);
  }

  /**
   * Returns how many new peers the table can take. The limits are compared with the applied state, so some room is reserved for
   * pending changes.
   */
  #roomFor(store: PeerStore, swarm: number): number {
    const { table } = this.#state;
    const peers = (store === table.peers4 ? this.#limits.peers4 : this.#limits.peers6) - store.peers;
    const room = swarm < 0 ? Math.min(peers, this.#limits.swarms - table.swarms.size) : peers;
    return room - UNDER_WAY_AT_MOST;
  }

  #isNearlyFull(store: PeerStore, swarm: number): boolean {
    const { table } = this.#state;
    const { peers4, peers6, swarms } = this.#limits;
    if (swarm < 0 && table.swarms.size >= swarms * NEARLY_FULL) return true;
    return store.peers >= (store === table.peers4 ? peers4 : peers6) * NEARLY_FULL;
  }
}

export interface PeerInfoSenderOptions {
  readonly state: TrackerState;
  readonly groups: LogGroups;
  readonly counters: Counters;
  readonly serving: ServingSettings;
  readonly localPeers?: LocalPeers;
  readonly limits?: SwarmTableLimits;
  /** Returns true if the SQLite tables are so far behind the log that new peers must wait. */
  readonly tablesAreBehind: () => boolean;
}

export type Verdict = typeof ANSWER | typeof WAIT | typeof DROP | typeof REFUSED | typeof UNLISTED;
/** The announce changes nothing. Reply from memory. */
export const ANSWER = 0;
/** The change is in the open group. Reply when the group is settled. */
export const WAIT = 1;
/** There is no room for the change now. Do not reply; the client will retry. */
export const DROP = 2;
/** The admission lists do not permit the content. */
export const REFUSED = 3;
/** The peer's address is at a limit, so the peer is not listed. Reply from memory, with the `warning` if the client can read one. */
export const UNLISTED = 4;

/** Until this share of the table is in use, a source may have all that its limits allow. */
const NEARLY_FULL = 3 / 4;

/** Upper bound for the number of operations in all groups together. */
const UNDER_WAY_AT_MOST = 1 << 15;
