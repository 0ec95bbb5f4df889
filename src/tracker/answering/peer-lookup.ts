import { EVENT_STARTED, EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import type { ServingSettings } from '../base/configuration.ts';
import type { ServedState } from '../state/served-state.ts';
import type { PeerStore } from '../swarms/peer-store.ts';
import type { Announce } from './announce.ts';
import { TOUCH_SHARE_OF_INTERVAL } from './expiry-rules.ts';
import type { LocalPeers } from './local-peers.ts';
import { PeerSampler } from './peer-sampler.ts';

/** The half of the Peer Info Sender that only reads: it finds an announce's swarm, compares the two, and selects peers for the reply. */
export class PeerLookup {
  /** The swarm of the announce last located, or -1. */
  swarm = -1;
  /** The slot of the announcing peer in it, or -1. */
  slot = -1;
  readonly serving: ServingSettings;

  readonly #state: ServedState;
  readonly #localPeers: LocalPeers;
  /** The largest difference between the interval in a reply and the setting. */
  readonly #spreadSeconds: number;
  readonly #touchAfterSeconds: number;
  readonly #confirmAfterSeconds: number;
  readonly #sampler = new PeerSampler();

  constructor(state: ServedState, localPeers: LocalPeers, serving: ServingSettings) {
    const { intervalSeconds } = serving;
    this.#state = state;
    this.#localPeers = localPeers;
    this.serving = serving;
    this.#spreadSeconds = Math.floor(intervalSeconds * SPREAD_SHARE_OF_INTERVAL);
    this.#touchAfterSeconds = intervalSeconds * TOUCH_SHARE_OF_INTERVAL;
    this.#confirmAfterSeconds = intervalSeconds * CONFIRM_SHARE_OF_INTERVAL;
  }

  /** Finds the announce's swarm and the peer's slot there. Finds none if the content is denied. */
  locate(announce: Announce): void {
    this.locateIn(this.#state.findServed(announce.infoHashWords, 0), announce);
  }

  /** Does the same if the swarm is known. @returns the peers of the announce's IP version */
  locateIn(swarm: number, announce: Announce): PeerStore {
    const { table } = this.#state;
    const store = announce.family === 4 ? table.peers4 : table.peers6;
    this.swarm = swarm;
    this.slot = swarm < 0 ? -1 : store.find(swarm, announce.addressWords, 0);
    return store;
  }

  /**
   * Compares the announce last located with the table. It must not be `stopped`.
   * @param now cluster time, seconds
   */
  needOf(announce: Announce, store: PeerStore, now: number): Need {
    const { swarm, slot } = this;
    if (slot < 0 || store.isSeeder(swarm, slot) !== (announce.left === 0) || this.bringsName(announce)) return LOG;
    const silentSeconds = this.#silenceOf(store, now);
    if (silentSeconds <= this.#touchAfterSeconds) return announce.startsDownload ? TOUCH : NOTHING;
    if (this.isFromBeforeTakeover(now - silentSeconds)) return LOG;
    // The expiry of this peer may be in flight already, so its announce must follow that in the log.
    return silentSeconds <= this.#confirmAfterSeconds ? TOUCH : LOG;
  }

  /** Whether the master has not renewed a peer yet that was last seen at this time. */
  protected isFromBeforeTakeover(seen: number): boolean {
    return seen < this.#state.confirmBefore;
  }

  /** Returns true if the announce last located has a name that the log needs. */
  bringsName({ name }: Announce): boolean {
    const { swarm } = this;
    const { table } = this.#state;
    // An operation that forgets an empty swarm may be pending, so log its name again.
    return name !== undefined && (swarm < 0 || !table.isNamed(swarm) || table.isEmpty(swarm));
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
  intervalFor(announce: Announce): number {
    const spread = this.#spreadSeconds;
    return this.serving.intervalSeconds - spread + ((announce.lot * (2 * spread + 1)) >>> 16);
  }

  /** Returns how many peers the client asks for, up to `limit`. */
  wantedBy({ numWant }: Announce, limit: number): number {
    return Math.min(numWant < 0 ? DEFAULT_NUM_WANT : numWant, limit);
  }

  /**
   * Copies as many compact peers as the announce asks for. A leecher gets seeders and leechers. A seeder gets leechers, and also seeders if
   * it has just started. A peer never gets itself. Locate the announce first.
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
    const peers = store.countOf(this.swarm);
    let copied: number;
    // With a magnet link, clients such as aria2 also start with zero bytes left. They need a peer that has the metadata.
    if (announce.left === 0 && announce.event !== EVENT_STARTED) {
      copied = this.#copySample(store, own, seeders, peers, wanted, out, at);
    } else if (peers <= wanted) {
      copied = this.#copySample(store, own, 0, peers, wanted, out, at);
    } else {
      // Return half of each kind, and more of one if there are too few of the other.
      const otherLeechers = peers - seeders - (own >= seeders ? 1 : 0);
      const fromSeeders = Math.max(wanted >> 1, wanted - otherLeechers);
      copied = this.#copySample(store, own, 0, seeders, fromSeeders, out, at);
      copied += this.#copySample(store, own, seeders, peers, wanted - copied, out, at + copied * store.stride);
    }
    return this.#localPeers.adapt(announce, store, this.swarm, out, at, copied);
  }

  /**
   * Returns for how many seconds the peer last located has been silent. The result may be too low if no peer of the swarm has
   * been silent long enough to need a touch.
   */
  #silenceOf(store: PeerStore, now: number): number {
    const { swarm } = this;
    const ofOldest = now - this.#state.table.oldestOf(swarm);
    return ofOldest <= this.#touchAfterSeconds ? ofOldest : now - store.seenOf(swarm, this.slot);
  }

  /** Copies up to `wanted` peers from the slots `first` to `end - 1`, but not from `own`. @returns their number */
  #copySample(
    store: PeerStore,
    own: number,
    first: number,
    end: number,
    wanted: number,
    out: Uint16Array,
    at: number,
  ): number {
    const count = this.#sampler.choose(first, end, wanted, own);
    store.copy(this.swarm, this.#sampler.chosen, count, out, at);
    return count;
  }
}

export type Need = typeof NOTHING | typeof TOUCH | typeof LOG;
/** The table shows all that the announce says. */
export const NOTHING = 0;
/** The announce only renews the peer, and the reply need not wait for that. */
export const TOUCH = 1;
/** The reply must wait until the log has the announce. */
export const LOG = 2;

/** Number of peers for a client that does not request a number. */
const DEFAULT_NUM_WANT = 50;

/** The intervals in replies differ from the setting by up to this share. */
const SPREAD_SHARE_OF_INTERVAL = 1 / 10;
/** Peers expire after two intervals. After this many intervals of silence, reply only once the log has the announce. */
const CONFIRM_SHARE_OF_INTERVAL = 3 / 2;
