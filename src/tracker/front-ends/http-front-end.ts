import { EVENT_COMPLETED, EVENT_NONE, EVENT_STARTED, EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import { MAX_CONTENT_NAME_BYTES } from '../../bittorrent/content-query.ts';
import {
  type AnnounceEvent,
  type AnnounceQuery,
  parseAnnounceQuery,
  parseScrapeQuery,
  TrackerRequestError,
} from '../../bittorrent/http-query.ts';
import { encodeAnnounceReply, encodeFailure, encodeScrapeReply } from '../../bittorrent/http-reply.ts';
import type { ReplicatedLog } from '../../cluster/replicated-log.ts';
import { Announce } from '../answering/announce.ts';
import { GROUPS, type LogGroups } from '../answering/log-group.ts';
import { ANSWER, DROP, type PeerInfoSender, REFUSED, UNLISTED } from '../answering/peer-info-sender.ts';
import { COUNTER, type Counters, countLatency, LATENCY_HTTP } from '../counters.ts';
import { UNKNOWN_SIZE } from '../state/operations.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import { passkeyInQuery } from '../users/passkeys.ts';
import type { PrivateGate } from '../users/private-gate.ts';
import type { User } from '../users/records.ts';

/**
 * Sends the reply to one request.
 * @param body bencoded; valid only until the function returns
 */
export type RespondHttp = (status: 200 | 503, body: Uint8Array) => void;

/** Answers HTTP announces and scrapes on the master (BEP 3, with BEPs 7, 23, 24, 31 and 48). */
export class HttpFrontEnd {
  readonly #log: ReplicatedLog;
  readonly #state: TrackerState;
  readonly #privateGate: PrivateGate;
  readonly #sender: PeerInfoSender;
  readonly #groups: LogGroups;
  readonly #counters: Counters;
  readonly #intervalSeconds: number;
  readonly #announce = new Announce();
  /** For each group of the log, the announces whose replies wait for it. */
  readonly #waiting: Waiting[][] = Array.from({ length: GROUPS }, () => []);
  /** The peers of the client's own IP version, and from OTHER_FAMILY on those of the other. */
  readonly #peers = new Uint16Array(2 * OTHER_FAMILY);
  readonly #peerBytes = new Uint8Array(this.#peers.buffer);
  readonly #body = new Uint8Array(MAX_BODY_BYTES);

  constructor(options: HttpFrontEndOptions) {
    this.#log = options.log;
    this.#state = options.state;
    this.#privateGate = options.privateGate;
    this.#sender = options.sender;
    this.#groups = options.groups;
    this.#counters = options.counters;
    this.#intervalSeconds = options.intervalSeconds;
    options.groups.onSettled((group, error) => this.#settled(group, error));
  }

  /**
   * @param query the raw query string without the question mark, one character per byte
   * @param ip the client's address, 4 or 16 bytes; copied if needed later
   * @param onNoMaster called instead of `respond` if this instance is no longer the master, so that the next one can answer
   */
  announce(query: string, ip: Uint8Array, respond: RespondHttp, onNoMaster: () => void): void {
    if (!this.#log.mayAnswer()) {
      onNoMaster();
      return;
    }
    const user = this.#userOf(query, respond);
    if (user === undefined) return;
    let request: AnnounceQuery;
    try {
      request = parseAnnounceQuery(query);
    } catch (error) {
      if (!(error instanceof TrackerRequestError)) throw error;
      this.#fail(respond, error.message);
      return;
    }
    const at = performance.now();
    this.#fill(request, ip);
    const now = Math.floor(this.#state.clock.now() / 1000);
    const verdict = user
      ? this.#privateGate.receive(user, this.#announce, request, now)
      : this.#sender.receive(this.#announce, now);
    if (verdict === ANSWER) {
      if (!this.#answer(request, respond, at)) onNoMaster();
    } else if (verdict === UNLISTED) {
      if (this.#answer(request, respond, at, this.#sender.warning)) this.#counters[COUNTER.peersNotListed]++;
      else onNoMaster();
    } else if (verdict === REFUSED) {
      this.#fail(respond, user ? this.#privateGate.refusal : 'this tracker does not serve that content');
    } else {
      const waiting = this.#waiting[this.#groups.group];
      if (verdict === DROP || waiting.length === MAX_WAITING) this.#fail(respond, OVERLOADED, 503);
      else waiting.push({ request, ip: ip.slice(), respond, onNoMaster, at });
    }
    if (user) this.#groups.sendSoon();
    else this.#groups.send();
  }

  scrape(query: string, _ip: Uint8Array, respond: RespondHttp, onNoMaster: () => void): void {
    if (!this.#log.mayAnswer()) {
      onNoMaster();
      return;
    }
    if (this.#userOf(query, respond) === undefined) return;
    let hashes: Uint8Array[];
    try {
      hashes = parseScrapeQuery(query);
    } catch (error) {
      if (!(error instanceof TrackerRequestError)) throw error;
      this.#fail(respond, error.message);
      return;
    }
    const { table } = this.#state;
    const announce = this.#announce;
    const entries = hashes.map((infoHash) => {
      announce.infoHash.set(infoHash);
      const swarm = this.#state.findServed(announce.infoHashWords, 0);
      const known = swarm >= 0;
      return {
        infoHash,
        complete: known ? table.seedersOf(swarm) : 0,
        downloaded: known ? table.completedOf(swarm) : 0,
        incomplete: known ? table.leechersOf(swarm) : 0,
      };
    });
    if (this.#send(respond, encodeScrapeReply(this.#body, 0, entries))) this.#counters[COUNTER.httpScrapes]++;
    else onNoMaster();
  }

  /**
   * Refuses announces that have waited too long for the disks of a majority, since clients would otherwise time out without an
   * explanation. The change may still take effect, and repeating the announce is harmless. Call this several times a second.
   */
  refuseLate(): void {
    const since = performance.now() - PATIENCE_MS;
    for (const waiting of this.#waiting) {
      while (waiting.length > 0 && waiting[0].at < since) this.#fail((waiting.shift() as Waiting).respond, LATE, 503);
    }
  }

  /** Replies that there is currently no master, and when to retry (BEP 31). */
  refuse(respond: RespondHttp): void {
    this.#fail(respond, NO_MASTER, 503);
  }

  /** Replies to an announce that is dropped. Its client may have closed only its sending side. */
  refuseAbandoned(respond: RespondHttp): void {
    this.#fail(respond, DELAYED, 503);
    this.#counters[COUNTER.announcesLate]++;
  }

  /** Returns who sent a request, or null if the tracker is open. Refuses the request and returns undefined without a valid passkey. */
  #userOf(query: string, respond: RespondHttp): User | null | undefined {
    if (!this.#state.users.isPrivate) return null;
    const user = this.#privateGate.identify(passkeyInQuery(query));
    if (user === undefined) this.#fail(respond, this.#privateGate.refusal);
    return user;
  }

  #fill(request: AnnounceQuery, ip: Uint8Array): void {
    const announce = this.#announce;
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

  /** Replies to the announce that the sender received or located last, and that arrived at `at`. Returns false like `#send`. */
  #answer(request: AnnounceQuery, respond: RespondHttp, at: number, warning?: string): boolean {
    const announce = this.#announce;
    const sender = this.#sender;
    const isIpv4 = announce.family === 4;
    // Some clients announce by one IP version although they have both (BEP 7). Others have only one, so their own comes first.
    const wanted = sender.wantedBy(announce, MAX_PEERS);
    const copyOthers = (limit: number) => sender.copyPeers(announce, this.#peers, OTHER_FAMILY, limit, isIpv4 ? 6 : 4);
    const share = Math.floor(wanted * SHARE_OF_OTHER_FAMILY[announce.family]);
    let others = copyOthers(share);
    const own = sender.copyPeers(announce, this.#peers, 0, wanted - others);
    if (others === share && own + others < wanted) others = copyOthers(wanted - own);
    const ownBytes = this.#peerBytes.subarray(0, own * (isIpv4 ? 6 : 18));
    const otherBytes =
      others === 0
        ? NO_PEERS
        : this.#peerBytes.subarray(2 * OTHER_FAMILY, 2 * OTHER_FAMILY + others * (isIpv4 ? 18 : 6));
    const end = encodeAnnounceReply(
      this.#body,
      0,
      {
        intervalSeconds: sender.intervalFor(announce),
        minIntervalSeconds: Math.max(1, Math.floor(this.#intervalSeconds * MIN_SHARE_OF_INTERVAL)),
        complete: sender.seeders,
        incomplete: sender.leechers,
        downloaded: sender.completed,
        peers: isIpv4 ? ownBytes : otherBytes,
        peers6: isIpv4 ? otherBytes : ownBytes,
        externalIp: announce.address.subarray(0, isIpv4 ? 4 : 16),
        warning,
      },
      request.compact,
    );
    if (!this.#send(respond, end)) return false;
    this.#counters[COUNTER.httpAnnounces]++;
    countLatency(this.#counters, LATENCY_HTTP, performance.now() - at, 1);
    return true;
  }

  /** Sends the first bytes of the body. Returns false instead if the lease has ended meanwhile. */
  #send(respond: RespondHttp, bytes: number): boolean {
    if (!this.#log.mayAnswer()) return false;
    respond(200, this.#body.subarray(0, bytes));
    return true;
  }

  #settled(group: number, error: Error | undefined): void {
    const waiting = this.#waiting[group];
    this.#waiting[group] = [];
    for (const { request, ip, respond, onNoMaster, at } of waiting) {
      if (error !== undefined) {
        onNoMaster();
      } else {
        this.#fill(request, ip);
        this.#sender.locate(this.#announce);
        if (!this.#answer(request, respond, at)) onNoMaster();
      }
    }
  }

  #fail(respond: RespondHttp, reason: string, status: 200 | 503 = 200): void {
    const retryInMinutes = status === 503 ? RETRY_MINUTES : undefined;
    respond(status, this.#body.subarray(0, encodeFailure(this.#body, 0, reason, retryInMinutes)));
    this.#counters[COUNTER.httpFailures]++;
  }
}

export interface HttpFrontEndOptions {
  readonly log: ReplicatedLog;
  readonly state: TrackerState;
  readonly privateGate: PrivateGate;
  readonly sender: PeerInfoSender;
  readonly groups: LogGroups;
  readonly counters: Counters;
  readonly intervalSeconds: number;
}

interface Waiting {
  readonly request: AnnounceQuery;
  readonly ip: Uint8Array;
  readonly respond: RespondHttp;
  readonly onNoMaster: () => void;
  /** Time of arrival, in milliseconds of `performance.now`. */
  readonly at: number;
}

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
/** Maximum number of requests that wait for one group of the log. */
const MAX_WAITING = 4096;
/** How long an announce waits for the disks of a majority, which usually take a few milliseconds. */
const PATIENCE_MS = 2_000;
/** `min interval` is this share of the interval. */
const MIN_SHARE_OF_INTERVAL = 1 / 2;
/** BEP 31 uses whole minutes, although an election takes less than a second. */
const RETRY_MINUTES = 1;
const NO_PEERS = new Uint8Array(0);
const NO_MASTER = 'the tracker has no master now; try again';
const LATE = 'the tracker could not save the change in time; try again';
const DELAYED = 'the tracker could not process the request in time; try again';
const OVERLOADED = 'the tracker is overloaded; try again';
