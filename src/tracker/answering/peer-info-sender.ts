import { EVENT_COMPLETED, EVENT_STARTED, EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import { COUNTER, type Counters } from '../counters.ts';
import { LEVELS } from '../feature-levels.ts';
import { FLAG_COMPLETED, FLAG_IPV6, OP_ANNOUNCE, OP_TOUCH } from '../state/operations.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import type { PeerStore } from '../swarms/peer-store.ts';
import { limitsAt, type SwarmTableLimits } from '../swarms/swarm-table.ts';
import type { Announce } from './announce.ts';
import { LocalPeers } from './local-peers.ts';
import type { LogGroups } from './log-group.ts';
import { Newcomers } from './newcomers.ts';
import { Publications } from './publications.ts';
import { RecentDownloads } from './recent-downloads.ts';
import { DEFAULT_SOURCE_LIMITS, type Limit, type SourceLimits, SourceQuota, sourceOf } from './source-quota.ts';

/**
 * Processes announces and selects peers for the replies. First `receive` decides whether an announce changes anything. If so,
 * the operation goes into the open group of the log and the reply waits for it. Then `locate` finds the swarm, and `copyPeers`
 * selects the peers to return.
 */
export class PeerInfoSender {
  /** The swarm of the announce last received or located, or -1. */
  swarm = -1;
  /** The slot of the announcing peer in it, or -1. */
  slot = -1;

  readonly #state: TrackerState;
  readonly #groups: LogGroups;
  readonly #counters: Counters;
  readonly #fixedLimits: SwarmTableLimits | undefined;
  readonly #quota: SourceQuota;
  readonly #downloads = new RecentDownloads();
  readonly #publications = new Publications();
  readonly #newcomers = new Newcomers();
  readonly #localPeers: LocalPeers;
  readonly #intervalSeconds: number;
  /** The largest difference between the interval in a reply and the setting. */
  readonly #spreadSeconds: number;
  readonly #touchAfterSeconds: number;
  readonly #confirmAfterSeconds: number;
  readonly #tablesAreBehind: () => boolean;
  /** The reason for the last verdict UNLISTED. */
  #limit: Limit = 'peers';
  #random = 0x9e3779b9;

  constructor(options: PeerInfoSenderOptions) {
    this.#state = options.state;
    this.#groups = options.groups;
    this.#counters = options.counters;
    this.#fixedLimits = options.limits;
    this.#quota = new SourceQuota(options.groups, options.sourceLimits ?? DEFAULT_SOURCE_LIMITS);
    this.#localPeers = options.localPeers ?? new LocalPeers();
    this.#intervalSeconds = options.intervalSeconds;
    this.#spreadSeconds = Math.floor(options.intervalSeconds * SPREAD_SHARE_OF_INTERVAL);
    this.#touchAfterSeconds = options.intervalSeconds * TOUCH_SHARE_OF_INTERVAL;
    this.#confirmAfterSeconds = options.intervalSeconds * CONFIRM_SHARE_OF_INTERVAL;
    this.#tablesAreBehind = options.tablesAreBehind;
  }

  /**
   * Processes an announce.
   * @param now cluster time, seconds
   * @param swarm the announce's swarm, or -1, if the caller has found it already
   */
  receive(announce: Announce, now: number, swarm = this.#state.table.swarms.find(announce.infoHashWords, 0)): Verdict {
    const { table, admission } = this.#state;
    if (!admission.admits(announce.infoHashWords, 0)) {
      this.#counters[COUNTER.refusedByAdmission]++;
      return REFUSED;
    }
    const store = this.#locateIn(swarm, announce);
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
    // If the peer has a pending change, the table does not show its last announce yet.
    const changes = isNew || store.isSeeder(swarm, slot) !== (announce.left === 0) || isUnderWay;
    // An operation that forgets an empty swarm may be pending, so log its name again.
    const names = announce.name !== undefined && (swarm < 0 || !table.isNamed(swarm) || table.isEmpty(swarm));
    const publishes =
      announce.publication !== undefined && this.#newcomers.has(announce, sourceOf(announce, store), now);
    if (!changes && !names && !publishes) {
      const silentSeconds = this.#silenceOf(store, now);
      if (silentSeconds <= this.#touchAfterSeconds) return ANSWER;
      if (silentSeconds <= this.#confirmAfterSeconds) {
        this.#logTouch(announce, store);
        return ANSWER;
      }
      // A touch can be lost if the master fails, and this peer would then expire soon. Reply only after the log has the announce.
    }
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
    if (names) writer.content(announce.infoHash, 0, announce.size, announce.name as Uint8Array);
    this.#quota.addBytes(source, writer.bytes - before);
    return WAIT;
  }

  /** Finds the announce's swarm and the peer's slot there. Finds none if the content was denied since the announce was received. */
  locate(announce: Announce): void {
    this.#locateIn(this.#state.findServed(announce.infoHashWords, 0), announce);
  }

  /** Explains the last verdict UNLISTED to the peer's user. */
  get warning(): string {
    return this.#quota.describe(this.#limit);
  }

  get seeders(): number {
    return this.swarm < 0 ? 0 : this.#state.table.seedersOf(this.swarm);
  }

  get leechers(): number {
    return this.swarm < 0 ? 0 : this.#state.table.leechersOf(this.swarm);
  }

  get completed(): number {
    return this.swarm < 0 ? 0 : this.#state.table.completedOf(this.swarm);
  }

  /**
   * Returns the seconds until the next announce. They differ from peer to peer and from content to content, so that a burst, such as that of a
   * restarted seedbox, does not return every interval.
   */
  intervalFor({ infoHashWords, addressWords, family }: Announce): number {
    const port = family === 4 ? 2 : 8;
    const mixed = Math.imul(infoHashWords[4] ^ (addressWords[port - 1] << 16) ^ addressWords[port], 0x9e37_79b1);
    const spread = this.#spreadSeconds;
    return this.#intervalSeconds - spread + (((mixed >>> 16) * (2 * spread + 1)) >>> 16);
  }

  /** Returns how many peers the client asks for, up to `limit`. */
  wantedBy({ numWant }: Announce, limit: number): number {
    return Math.min(numWant < 0 ? DEFAULT_NUM_WANT : numWant, limit);
  }

  /**
   * Copies as many compact peers as the announce asks for. A leecher gets seeders and leechers. A seeder gets leechers, and also seeders if
   * it has just started. A peer never gets itself. Call this after `receive` or `locate`.
   * @param limit maximum number of peers to copy
   * @param family the IP version of the peers
   * @returns the number of peers copied
   */
  copyPeers(announce: Announce, out: Uint16Array, at: number, limit: number, family = announce.family): number {
    if (this.swarm < 0 || announce.event === EVENT_STOPPED) return 0;
    const { table } = this.#state;
    const store = family === 4 ? table.peers4 : table.peers6;
    const own = family === announce.family ? this.slot : -1;
    const wanted = this.wantedBy(announce, limit);
    const seeders = store.seedersOf(this.swarm);
    const leechers = store.countOf(this.swarm) - seeders;
    let copied: number;
    // With a magnet link, clients such as aria2 also start with zero bytes left. They need a peer that has the metadata.
    if (announce.left === 0 && announce.event !== EVENT_STARTED) {
      copied = this.#copyWindow(store, own, seeders, leechers, wanted, out, at);
    } else if (seeders + leechers <= wanted) {
      copied = this.#copyWindow(store, own, 0, seeders + leechers, wanted, out, at);
    } else {
      // Return half of each kind, and more of one if there are too few of the other.
      const fromSeeders = Math.min(seeders, Math.max(wanted >> 1, wanted - leechers));
      copied = this.#copyWindow(store, own, 0, seeders, fromSeeders, out, at);
      copied += this.#copyWindow(store, own, seeders, leechers, wanted - copied, out, at + copied * store.stride);
    }
    return this.#localPeers.adapt(announce, store, this.swarm, out, at, copied);
  }

  #locateIn(swarm: number, announce: Announce): PeerStore {
    const { table } = this.#state;
    const store = announce.family === 4 ? table.peers4 : table.peers6;
    this.swarm = swarm;
    this.slot = swarm < 0 ? -1 : store.find(swarm, announce.addressWords, 0);
    return store;
  }

  /**
   * Returns for how many seconds the peer last located has been silent. The result may be too low if no peer of the swarm has
   * been silent long enough to need a touch.
   */
  #silenceOf(store: PeerStore, now: number): number {
    const { swarm } = this;
    const ofOldest = now - this.#state.table.oldestOf(swarm);
    return ofOldest <= this.#touchAfterSeconds ? ofOldest : now - store.seen[store.startOf(swarm) + this.slot];
  }

  /** Copies `wanted` consecutive peers, from a random slot in the range on, wrapping at its end. Omits the slot `own`. */
  #copyWindow(
    store: PeerStore,
    own: number,
    first: number,
    count: number,
    wanted: number,
    out: Uint16Array,
    at: number,
  ): number {
    if (count === 0 || wanted <= 0) return 0;
    const { stride } = store;
    const start = this.#below(count);
    const copied = Math.min(wanted, count);
    const upToEnd = Math.min(copied, count - start);
    store.copy(this.swarm, first + start, upToEnd, out, at);
    if (upToEnd < copied) store.copy(this.swarm, first, copied - upToEnd, out, at + upToEnd * stride);

    const self = own - first;
    if (self < 0 || self >= count) return copied;
    const distance = self < start ? self - start + count : self - start;
    if (distance >= copied) return copied;
    // The announcing peer was copied too. Replace it with the next peer, or with the last one if all were copied.
    const place = at + distance * stride;
    if (copied < count) {
      const next = start + copied;
      store.copy(this.swarm, first + (next < count ? next : next - count), 1, out, place);
      return copied;
    }
    out.copyWithin(place, at + (copied - 1) * stride, at + copied * stride);
    return copied - 1;
  }

  /** Returns a random integer below `count`. Uses xorshift32, since it must be fast but not secret. */
  #below(count: number): number {
    let x = this.#random;
    x ^= x << 13;
    x ^= x >>> 17;
    x ^= x << 5;
    this.#random = x;
    return Math.floor((x >>> 0) * 2 ** -32 * count);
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
  /** Seconds between a peer's announces. */
  readonly intervalSeconds: number;
  readonly localPeers?: LocalPeers;
  readonly limits?: SwarmTableLimits;
  readonly sourceLimits?: SourceLimits | undefined;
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

/** Number of peers for a client that does not request a number. */
export const DEFAULT_NUM_WANT = 50;

/** The intervals in replies differ from the setting by up to this share. */
const SPREAD_SHARE_OF_INTERVAL = 1 / 10;
/** An unchanged announce is logged only if the peer was last seen longer ago than this share of the interval. */
const TOUCH_SHARE_OF_INTERVAL = 1 / 4;
/** Peers expire after two intervals. After this many intervals of silence, reply only once the log has the announce. */
const CONFIRM_SHARE_OF_INTERVAL = 3 / 2;

/** Until this share of the table is in use, a source may have all that its limits allow. */
const NEARLY_FULL = 3 / 4;

/** Upper bound for the number of operations in all groups together. */
const UNDER_WAY_AT_MOST = 1 << 15;
