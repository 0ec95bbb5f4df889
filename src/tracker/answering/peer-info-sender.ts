import { EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import { IPV4_BYTES, IPV6_BYTES } from '../../net/address.ts';
import type { ServingSettings } from '../base/configuration.ts';
import { COUNTER, type Counters } from '../base/counters.ts';
import { FLAG_IPV6, OP_ANNOUNCE, OP_STOP, OP_TOUCH } from '../base/log/operations.ts';
import { MANY_PEERS } from '../base/sizes.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import type { PeerStore } from '../swarms/peer-store.ts';
import { type Announce, LOTS } from './announce.ts';
import { DownloadCounter, type Listed } from './download-counter.ts';
import { LocalPeers } from './local-peers.ts';
import type { LogGroups } from './log-group.ts';
import { Namers } from './namers.ts';
import { Newcomers } from './newcomers.ts';
import { LOG, PeerLookup, TOUCH } from './peer-lookup.ts';
import { Publications } from './publications.ts';
import type { RenewalFeed } from './renewal-feed.ts';
import { type Limit, SourceQuota, sourceOf } from './source-quota.ts';
import type { TableRoom } from './table-room.ts';

/**
 * The Peer Info Sender: processes announces and selects peers for the replies. First `receive` decides whether an announce
 * changes anything. If so, the operation goes into the open group of the log and the reply waits for it. Then `locate` finds
 * the swarm, and `copyPeers` selects the peers to return.
 */
export class PeerInfoSender extends PeerLookup {
  readonly #state: TrackerState;
  readonly #groups: LogGroups;
  readonly #counters: Counters;
  readonly #room: TableRoom;
  readonly #feed: RenewalFeed;
  readonly #quota: SourceQuota;
  readonly #namers: Namers;
  readonly #downloads: DownloadCounter;
  readonly #publications = new Publications();
  readonly #newcomers = new Newcomers();
  /** The reason for the last verdict UNLISTED. */
  #limit: Limit = 'peers';

  constructor(options: PeerInfoSenderOptions) {
    super(options.state, options.localPeers ?? new LocalPeers(), options.serving);
    this.#state = options.state;
    this.#groups = options.groups;
    this.#counters = options.counters;
    this.#room = options.room;
    this.#downloads = new DownloadCounter(options.state, options.groups);
    this.#feed = options.feed;
    this.#namers = options.namers ?? new Namers();
    this.#quota = new SourceQuota(options.groups, options.serving.sourceLimits);
  }

  /**
   * Processes an announce.
   * @param now cluster time, seconds
   * @param swarm the announce's swarm, or -1, if the caller has found it already
   */
  receive(announce: Announce, now: number, swarm = this.#state.table.swarms.find(announce.infoHashWords, 0)): Verdict {
    if (!this.#state.admission.admits(announce.infoHashWords, 0)) return this.#refuse();
    const store = this.locateIn(swarm, announce);
    const { slot } = this;
    const { underWay } = this.#groups;
    if (announce.event === EVENT_STOPPED) {
      // Its `started` may still be in the log and not in the table.
      const isKnown = slot >= 0 || underWay.hasPeer(announce.addressWords, 0, store.stride);
      return isKnown ? this.#logStop(announce, store) : ANSWER;
    }

    // A listed peer needs no check unless it changes something, because the master removes those of blocked networks.
    if (slot < 0 && this.isBlocked(announce)) return this.#refuse();

    // Port 0 means that the client accepts no connections. It can connect to others, but they need not know of it.
    if (announce.addressWords[store.stride - 1] === 0) return ANSWER;

    const describesContent = this.bringsName(announce) || announce.publication !== undefined;
    if (describesContent && !this.#namers.has(announce)) {
      announce.name = undefined;
      announce.publication = undefined;
    }

    const isUnderWay = underWay.hasPeer(announce.addressWords, 0, store.stride);
    const isNew = slot < 0;
    const publishes =
      announce.publication !== undefined && this.#newcomers.has(announce, sourceOf(announce, store), now);
    // If the peer has a pending change, the table does not show its last announce yet.
    const need = isUnderWay || publishes ? LOG : this.needOf(announce, store, now);
    if (need === TOUCH) this.#renew(announce, store, now);
    if (need !== LOG) return ANSWER;
    if (!isNew && this.isBlocked(announce)) return this.#refuse();
    const source = sourceOf(announce, store);
    if (!this.#quota.hasRoom(source)) {
      this.#counters[COUNTER.announcesDropped]++;
      return DROP;
    }
    if (isNew) {
      const room = this.#room.forPeers(store, swarm);
      if (room <= 0) {
        this.#counters[COUNTER.refusedWhileFull]++;
        return DROP;
      }
      const scarceRoom = this.#room.isNearlyFull(store, swarm) ? room : Number.POSITIVE_INFINITY;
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

  isBlocked({ address, family }: Announce): boolean {
    return this.#state.blockedNetworks.addresses.has(address, 0, family === 4 ? IPV4_BYTES : IPV6_BYTES);
  }

  #refuse(): typeof REFUSED {
    this.#counters[COUNTER.refusedByAdmission]++;
    return REFUSED;
  }

  /** Renews a peer whose unchanged announce another thread has answered. */
  touch(announce: Announce, now: number): void {
    const store = this.locateIn(this.#state.findServed(announce.infoHashWords, 0), announce);
    if (this.slot < 0) return;
    const need = this.needOf(announce, store, now);
    if (need === TOUCH) this.#renew(announce, store, now);
    else if (need === LOG) this.#logTouch(announce, store);
  }

  /** Explains the last verdict UNLISTED to the peer's user. */
  get warning(): string {
    return this.#quota.describe(this.#limit);
  }

  /** Renews the peer last located. */
  #renew(announce: Announce, store: PeerStore, now: number): void {
    const { swarm, slot } = this;
    const { renewsInMemory } = this.#state;
    this.#counters[COUNTER.renewals]++;
    if (!renewsInMemory || this.#tablesNeedRenewal(announce, store.seenOf(swarm, slot), now)) {
      this.#logTouch(announce, store);
    } else {
      this.#feed.add(announce);
    }
    if (renewsInMemory) store.renew(swarm, slot, now);
  }

  /** @param seen when the peer was seen before this renewal */
  #tablesNeedRenewal(announce: Announce, seen: number, now: number): boolean {
    const { table, users } = this.#state;
    if (table.peers <= MANY_PEERS || users.isPrivate || announce.startsDownload) return true;
    // The periods of the peers begin at different times, so that the log gets an even load.
    const period = LOGGED_RENEWAL_INTERVALS * this.serving.intervalSeconds;
    const phase = announce.lot / LOTS;
    return Math.floor(seen / period + phase) !== Math.floor(now / period + phase);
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
    writer.stop(this.#flagsOf(OP_STOP, announce, store), announce.infoHash, 0, announce.address, 0);
    this.#quota.addBytes(source, writer.bytes - before);
    underWay.addPeer(announce.addressWords, 0, store.stride);
    this.#counters[COUNTER.announcesLogged]++;
    return WAIT;
  }

  /** Logs that a seeder shares a content that had none, or that it publishes the content in a place. */
  #logSharing(announce: Announce, swarm: number, mayPublish: boolean, source: number, now: number): void {
    const { table } = this.#state;
    if (announce.left !== 0) return;
    const publication = mayPublish ? this.#publications.genuine(announce, source) : undefined;
    if (publication === undefined && swarm >= 0 && table.seedersOf(swarm) > 0) return;
    const isFirst = swarm < 0 || this.#newcomers.has(announce, source, now);
    if (publication) this.#newcomers.remove(announce);
    else if (swarm < 0) this.#newcomers.add(announce, source, now);
    this.#groups.writer.shared(announce.infoHash, 0, isFirst, publication);
  }

  /** For an operation on the peer last located. */
  #flagsOf(code: number, announce: Announce, store: PeerStore): number {
    const ofFamily = announce.family === 6 ? FLAG_IPV6 : 0;
    if (code === OP_TOUCH) return ofFamily;
    let listed: Listed = 'no';
    if (this.slot >= 0) listed = store.isSeeder(this.swarm, this.slot) ? 'seeder' : 'leecher';
    return ofFamily | this.#downloads.flagOf(announce, listed);
  }

  #logPeer(code: number, announce: Announce, store: PeerStore): void {
    const { writer, underWay } = this.#groups;
    const flags = this.#flagsOf(code, announce, store);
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
}

export interface PeerInfoSenderOptions {
  readonly state: TrackerState;
  readonly groups: LogGroups;
  readonly counters: Counters;
  readonly serving: ServingSettings;
  readonly localPeers?: LocalPeers;
  readonly namers?: Namers;
  readonly room: TableRoom;
  readonly feed: RenewalFeed;
}

export type Verdict = typeof ANSWER | typeof WAIT | typeof DROP | typeof REFUSED | typeof UNLISTED;
/** The announce changes nothing. Reply from memory. */
export const ANSWER = 0;
/** The change is in the open group. Reply when the group is settled. */
export const WAIT = 1;
/** There is no room for the change now. Do not reply; the client will retry. */
export const DROP = 2;
/** The admission lists do not permit the content, or the peer's network is blocked. */
export const REFUSED = 3;
/** The peer's address is at a limit, so the peer is not listed. Reply from memory, with the `warning` if the client can read one. */
export const UNLISTED = 4;

/** A large tracker logs a renewal of each peer once in this many intervals, so that its row in the tables does not grow too old. */
export const LOGGED_RENEWAL_INTERVALS = 48;
