import { EVENT_COMPLETED, EVENT_NONE, EVENT_STARTED, EVENT_STOPPED } from '../../../bittorrent/bep15.ts';
import { MAX_CONTENT_NAME_BYTES } from '../../../bittorrent/content-query.ts';
import type { AnnounceEvent, AnnounceQuery } from '../../../bittorrent/http-query.ts';
import {
  type AnnounceReply,
  encodeAnnounceReply,
  encodeFailure,
  encodeScrapeReply,
  type ScrapeReplyEntry,
} from '../../../bittorrent/http-reply.ts';
import { Announce } from '../../answering/announce.ts';
import type { PeerLookup } from '../../answering/peer-lookup.ts';
import { COUNTER, type Counters, countLatency, LATENCY_HTTP } from '../../base/counters.ts';
import { UNKNOWN_SIZE } from '../../base/log/operations.ts';
import type { ServedState } from '../../state/served-state.ts';
import type { ChangeStamps } from '../../swarms/change-stamps.ts';

/** Makes the bodies of HTTP replies (BEP 3, with BEPs 7, 23, 24, 31 and 48). Each is valid until the next call. */
export class HttpReplies {
  /** The announce that was read last. */
  readonly announce = new Announce();
  readonly #state: ServedState;
  readonly #lookup: PeerLookup;
  readonly #stamps: ChangeStamps | undefined;
  /** The peers of the client's own IP version, and from OTHER_FAMILY on those of the other. */
  readonly #peers = new Uint16Array(2 * OTHER_FAMILY);
  readonly #peerBytes = new Uint8Array(this.#peers.buffer);
  readonly #body = new Uint8Array(MAX_BODY_BYTES);

  /** @param stamps only on a thread that reads a table which another one changes */
  constructor(state: ServedState, lookup: PeerLookup, stamps?: ChangeStamps) {
    this.#state = state;
    this.#lookup = lookup;
    this.#stamps = stamps;
  }

  read(request: AnnounceQuery, ip: Uint8Array): void {
    const { announce } = this;
    announce.family = ip.length === 4 ? 4 : 6;
    announce.infoHash.set(request.infoHash);
    announce.peerId.set(request.peerId);
    announce.address.set(ip);
    announce.address[ip.length] = request.port >> 8;
    announce.address[ip.length + 1] = request.port & 0xff;
    announce.event = EVENTS[request.event];
    announce.left = request.left;
    announce.numWant = request.numWant ?? -1;
    announce.name = request.name === undefined ? undefined : new TextEncoder().encode(request.name);
    if (announce.name !== undefined && announce.name.length > MAX_CONTENT_NAME_BYTES) announce.name = undefined;
    announce.size = request.size ?? UNKNOWN_SIZE;
  }

  /** Returns the reply to the announce that was read and located last, or undefined if its swarm has changed meanwhile. */
  answer(isCompact: boolean, warning?: string): Uint8Array | undefined {
    const { announce } = this;
    const lookup = this.#lookup;
    const isIpv4 = announce.family === 4;
    // Some clients announce by one IP version although they have both (BEP 7). Others have only one, so their own comes first.
    const wanted = lookup.wantedBy(announce, MAX_PEERS);
    const copyOthers = (limit: number) => lookup.copyPeers(announce, this.#peers, OTHER_FAMILY, limit, isIpv4 ? 6 : 4);
    const share = Math.floor(wanted * SHARE_OF_OTHER_FAMILY[announce.family]);
    let others = copyOthers(share);
    const own = lookup.copyPeers(announce, this.#peers, 0, wanted - others);
    if (others === share && own + others < wanted) others = copyOthers(wanted - own);
    const ownBytes = this.#peerBytes.subarray(0, own * (isIpv4 ? 6 : 18));
    const otherBytes =
      others === 0
        ? NO_PEERS
        : this.#peerBytes.subarray(2 * OTHER_FAMILY, 2 * OTHER_FAMILY + others * (isIpv4 ? 18 : 6));
    const reply: AnnounceReply = {
      intervalSeconds: lookup.intervalFor(announce),
      minIntervalSeconds: Math.max(1, Math.floor(lookup.serving.intervalSeconds * MIN_SHARE_OF_INTERVAL)),
      complete: lookup.seeders,
      incomplete: lookup.leechers,
      downloaded: lookup.completed,
      peers: isIpv4 ? ownBytes : otherBytes,
      peers6: isIpv4 ? otherBytes : ownBytes,
      externalIp: announce.address.subarray(0, isIpv4 ? 4 : 16),
      warning,
    };
    if (this.#stamps?.isIntact(announce.infoHashWords[0]) === false) return undefined;
    return this.#body.subarray(0, encodeAnnounceReply(this.#body, 0, reply, isCompact));
  }

  /** Counts the last `answer`, once it may leave. @param arrivedAt milliseconds of `performance.now` */
  countAnswer(counters: Counters, arrivedAt: number): void {
    counters[COUNTER.httpAnnounces]++;
    countLatency(counters, LATENCY_HTTP, performance.now() - arrivedAt, 1);
  }

  /**
   * Returns the reply to a scrape, or undefined like `answer`. It is also undefined if the only content is removed. Among several
   * contents, a removed one has no peers, because a failure would apply to all of them.
   */
  scrape(infoHashes: readonly Uint8Array[]): Uint8Array | undefined {
    const { table } = this.#state;
    const { announce } = this;
    const entries: ScrapeReplyEntry[] = [];
    for (const infoHash of infoHashes) {
      announce.infoHash.set(infoHash);
      if (infoHashes.length === 1 && this.#state.admission.isRemoved(announce.infoHashWords, 0)) return undefined;
      const swarm = this.#state.findServed(announce.infoHashWords, 0);
      const known = swarm >= 0;
      entries.push({
        infoHash,
        complete: known ? table.seedersOf(swarm) : 0,
        downloaded: known ? table.completedOf(swarm) : 0,
        incomplete: known ? table.leechersOf(swarm) : 0,
      });
      if (this.#stamps?.isIntact(announce.infoHashWords[0]) === false) return undefined;
    }
    return this.#body.subarray(0, encodeScrapeReply(this.#body, 0, entries));
  }

  /** A reply with the status 503 also says when to retry (BEP 31). */
  failure(reason: string, status: 200 | 503): Uint8Array {
    return this.#body.subarray(0, encodeFailure(this.#body, 0, reason, status === 503 ? RETRY_MINUTES : undefined));
  }
}

export const NO_MASTER = 'the tracker has no master now; try again';
export const OVERLOADED = 'the tracker is overloaded; try again';

const EVENTS: Readonly<Record<AnnounceEvent, number>> = {
  none: EVENT_NONE,
  started: EVENT_STARTED,
  completed: EVENT_COMPLETED,
  stopped: EVENT_STOPPED,
};

/** Maximum number of peers in a reply. */
const MAX_PEERS = 200;
/** Words for that many peers of either IP version. */
const OTHER_FAMILY = MAX_PEERS * 9;
/** The part of a full reply that is for the other IP version. Nearly all clients with IPv6 have IPv4, but not the reverse. */
const SHARE_OF_OTHER_FAMILY = { 4: 1 / 4, 6: 1 / 2 } as const;
/** Enough for MAX_PEERS in the non-compact form, and for the longest scrape. */
const MAX_BODY_BYTES = 32 << 10;
/** `min interval` is this share of the interval. */
const MIN_SHARE_OF_INTERVAL = 1 / 2;
/** BEP 31 uses whole minutes, although an election takes less than a second. */
const RETRY_MINUTES = 1;
const NO_PEERS = new Uint8Array(0);
