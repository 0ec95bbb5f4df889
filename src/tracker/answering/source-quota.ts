import type { SourceLimits } from '../base/configuration.ts';
import { CountingSketch } from '../swarms/counting-sketch.ts';
import { HalfSipHash } from '../swarms/half-siphash.ts';
import { HASH_WORDS } from '../swarms/info-hash-index.ts';
import type { PeerStore } from '../swarms/peer-store.ts';
import { siteKey, sourceKey } from '../swarms/source-key.ts';
import { FORGET_AFTER_SECONDS } from '../swarms/swarm-table.ts';
import type { Announce } from './announce.ts';
import { GROUPS, type LogGroups, MAX_BATCH_BYTES } from './log-group.ts';

/** Why a peer is not listed. */
export type Limit = 'peers' | 'contents' | 'peers-per-content' | 'site' | 'room';

/**
 * Prevents one source from filling the table and the log at the expense of others. The master checks the quota before it logs
 * a change. Replicas apply the log without checks.
 */
export class SourceQuota {
  readonly #groups: LogGroups;
  readonly #limits: SourceLimits;
  /** For each group of the log, the bytes of operations per source. */
  readonly #written = sketches();
  /** For each group of the log, the number of added peers per source and content. The table does not show them yet. */
  readonly #added = sketches();
  /**
   * The number of contents that each source brought since `#sinceSeconds`. Each takes room in the table for a day, even if its peer leaves
   * immediately.
   */
  readonly #contents = new CountingSketch(CONTENTS_BITS);
  /** The same for each site. */
  readonly #contentsOfSites = new CountingSketch(CONTENTS_BITS);
  /** For each group of the log, the contents that it adds, by source. Until the table shows one, it must not be counted again. */
  readonly #brought = Array.from({ length: GROUPS }, () => new Set<number>());
  readonly #hash = new HalfSipHash();
  #sinceSeconds = 0;

  constructor(groups: LogGroups, limits: SourceLimits) {
    this.#groups = groups;
    this.#limits = limits;
    groups.onSettled((group) => {
      this.#written[group].clear();
      this.#added[group].clear();
      if (this.#brought[group].size > 0) this.#brought[group].clear();
    });
  }

  /** Returns true if the open group has room for the source. A source may use no more than it leaves free for others. */
  hasRoom(source: number): boolean {
    const { group, writer, hasRoom } = this.#groups;
    const left = MAX_BATCH_BYTES - writer.bytes;
    return hasRoom && (writer.bytes <= left || this.#written[group].countOf(source) <= left);
  }

  /**
   * Returns the limit that keeps the source from adding another peer, or undefined if it may add one.
   * @param swarm the swarm of the announce, or -1
   * @param scarceRoom how many more peers fit into the table if it is nearly full; otherwise infinite
   * @param now in seconds of cluster time
   */
  limitOf(
    source: number,
    announce: Announce,
    store: PeerStore,
    swarm: number,
    scarceRoom: number,
    now: number,
  ): Limit | undefined {
    const { peers } = this.#limits;
    if (now - this.#sinceSeconds >= FORGET_AFTER_SECONDS) {
      this.#sinceSeconds = now;
      this.#contents.clear();
      this.#contentsOfSites.clear();
    }
    const isNewContent = swarm < 0 && !this.#brings(source, announce);
    const ofSource = store.countFrom(source);
    if (ofSource >= peers) return 'peers';
    const contents = isNewContent ? this.#contents.countOf(source) : 0;
    if (contents >= peers) return 'contents';
    let ofSite = 0;
    if (announce.family === 6) {
      const site = siteKey(announce.addressWords, 0);
      ofSite = Math.max(store.countFromSite(site), isNewContent ? this.#contentsOfSites.countOf(site) : 0);
      if (ofSite >= peers * SOURCES_OF_SITE) return 'site';
    }
    // The last room is kept for sources that have little.
    if (Math.max(ofSource, contents, ofSite / SOURCES_OF_SITE) >= scarceRoom * SHARE_OF_ROOM) return 'room';
    return this.#fitsIntoSwarm(source, announce, store, swarm) ? undefined : 'peers-per-content';
  }

  /** Returns the warning for a peer that is not listed because of this limit. */
  describe(limit: Limit): string {
    const { peers, peersPerContent } = this.#limits;
    const reasons: Record<Limit, string> = {
      peers: `its address has reached the limit of ${peers} peers (--address-peers)`,
      contents: `its address has reached the limit of ${peers} new contents a day (--address-peers)`,
      'peers-per-content': `its address has reached the limit of ${peersPerContent} peers in one content (--address-peers-per-content)`,
      site: `its /48 network has reached the limit of ${peers * SOURCES_OF_SITE} peers, or new contents a day (${SOURCES_OF_SITE} times --address-peers)`,
      room: 'the tracker is nearly full, and its address has reached its share of the remaining room',
    };
    return `this peer is not listed: ${reasons[limit]}`;
  }

  /** Records that the open group adds a peer of the source. @param swarm the swarm of the announce, or -1 */
  addPeer(source: number, announce: Announce, swarm: number): void {
    const { group } = this.#groups;
    this.#added[group].add(keyOf(source, announce), 1);
    if (swarm >= 0 || this.#brings(source, announce)) return;
    this.#brought[group].add(this.#keyOfContent(source, announce));
    this.#contents.add(source, 1);
    if (announce.family === 6) this.#contentsOfSites.add(siteKey(announce.addressWords, 0), 1);
  }

  /** Records this many bytes of operations in the open group for the source. */
  addBytes(source: number, bytes: number): void {
    this.#written[this.#groups.group].add(source, bytes);
  }

  /** Keyed, since a source could otherwise choose contents that count as one. */
  #keyOfContent(source: number, { infoHashWords }: Announce): number {
    return source ^ this.#hash.ofWords(infoHashWords, 0, HASH_WORDS);
  }

  /** Returns true if a pending change of the source adds the announce's content. */
  #brings(source: number, announce: Announce): boolean {
    const key = this.#keyOfContent(source, announce);
    for (const brought of this.#brought) if (brought.has(key)) return true;
    return false;
  }

  #fitsIntoSwarm(source: number, announce: Announce, store: PeerStore, swarm: number): boolean {
    const { peersPerContent } = this.#limits;
    const present = swarm < 0 ? 0 : store.countOf(swarm);
    let underWay = 0;
    for (const added of this.#added) underWay += added.total;
    // Most swarms are too small for anybody to reach the limit, so there is nothing to count.
    if (present + underWay < peersPerContent) return true;
    const key = keyOf(source, announce);
    underWay = 0;
    for (const added of this.#added) underWay += added.countOf(key);
    if (present + underWay < peersPerContent) return true;
    return swarm >= 0 && store.countInSwarmFrom(swarm, source) + underWay < peersPerContent;
  }
}

/** @returns the key of a source */
export function sourceOf(announce: Announce, store: PeerStore): number {
  return sourceKey(announce.addressWords, 0, store.stride);
}

/** In a table that is nearly full, a source may have this share of the remaining room. */
const SHARE_OF_ROOM = 1 / 16;
/** One customer may have a whole /48 network. All its sources together may have as much as this many. */
const SOURCES_OF_SITE = 4;

/** A full group holds about 6,000 operations, but most hold few. Clearing these tables must cost less than the operations do. */
const GROUP_BITS = 10;
/** The contents of a day come from many more sources. */
const CONTENTS_BITS = 14;

function sketches(): readonly CountingSketch[] {
  return Array.from({ length: GROUPS }, () => new CountingSketch(GROUP_BITS));
}

/** The source's key is secret and random, so the value combined with it need not be. */
function keyOf(source: number, { infoHashWords }: Announce): number {
  return source ^ infoHashWords[0];
}
