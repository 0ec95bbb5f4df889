import {
  type AnnounceQuery,
  parseAnnounceQuery,
  parseScrapeQuery,
  TrackerRequestError,
} from '../../../bittorrent/http-query.ts';
import type { TrackerTarget } from '../../../bittorrent/tracker-target.ts';
import type { ReplicatedLog } from '../../../cluster/replicated-log.ts';
import { GROUPS, type LogGroups } from '../../answering/log-group.ts';
import { ANSWER, DROP, type PeerInfoSender, REFUSED, UNLISTED } from '../../answering/peer-info-sender.ts';
import { passkeyInQuery } from '../../answering/users/passkeys.ts';
import type { PrivateGate } from '../../answering/users/private-gate.ts';
import { COUNTER, type Counters } from '../../base/counters.ts';
import type { User } from '../../base/user-records.ts';
import type { TrackerState } from '../../state/tracker-state.ts';
import { HttpReplies, NO_MASTER, OVERLOADED } from './http-replies.ts';

/**
 * Sends the reply to one request.
 * @param body bencoded; valid only until the function returns
 */
export type RespondHttp = (status: 200 | 503, body: Uint8Array) => void;

/** The part of `HttpHandler` that runs on the master: it parses a request, asks the Peer Info Sender, and replies. */
export class MasterHttp {
  readonly #log: ReplicatedLog;
  readonly #state: TrackerState;
  readonly #privateGate: PrivateGate;
  readonly #sender: PeerInfoSender;
  readonly #groups: LogGroups;
  readonly #counters: Counters;
  readonly #replies: HttpReplies;
  /** For each group of the log, the announces whose replies wait for it. */
  readonly #waiting: Waiting[][] = Array.from({ length: GROUPS }, () => []);

  constructor(options: MasterHttpOptions) {
    this.#log = options.log;
    this.#state = options.state;
    this.#privateGate = options.privateGate;
    this.#sender = options.sender;
    this.#groups = options.groups;
    this.#counters = options.counters;
    this.#replies = new HttpReplies(options.state, options.sender);
    options.groups.onSettled((group, error) => this.#settled(group, error));
  }

  /**
   * @param ip the client's address, 4 or 16 bytes; copied if needed later
   * @param onNoMaster called instead of `respond` if this instance is no longer the master, so that the next one can answer
   */
  answer({ path, query }: TrackerTarget, ip: Uint8Array, respond: RespondHttp, onNoMaster: () => void): void {
    if (!this.#log.mayAnswer()) {
      onNoMaster();
      return;
    }
    const user = this.#userOf(query, respond);
    if (user === undefined) return;
    let request: AnnounceQuery | Uint8Array[];
    try {
      request = path === '/announce' ? parseAnnounceQuery(query) : parseScrapeQuery(query);
    } catch (error) {
      if (!(error instanceof TrackerRequestError)) throw error;
      this.#fail(respond, error.message);
      return;
    }
    if (Array.isArray(request)) this.#scrape(request, respond, onNoMaster);
    else this.#announce(request, user, ip, respond, onNoMaster);
  }

  #announce(request: AnnounceQuery, user: User | null, ip: Uint8Array, respond: RespondHttp, onNoMaster: () => void) {
    const at = performance.now();
    this.#replies.read(request, ip);
    const now = Math.floor(this.#state.clock.now() / 1000);
    const verdict = user
      ? this.#privateGate.receive(user, this.#replies.announce, request, now)
      : this.#sender.receive(this.#replies.announce, now);
    if (verdict === ANSWER) {
      if (!this.#reply(request, respond, at)) onNoMaster();
    } else if (verdict === UNLISTED) {
      if (this.#reply(request, respond, at, this.#sender.warning)) this.#counters[COUNTER.peersNotListed]++;
      else onNoMaster();
    } else if (verdict === REFUSED) {
      const gate = this.#privateGate;
      this.#fail(respond, user ? gate.refusal : gate.openRefusal(this.#replies.announce));
    } else {
      const waiting = this.#waiting[this.#groups.group];
      if (verdict === DROP || waiting.length === MAX_WAITING) this.#fail(respond, OVERLOADED, 503);
      else waiting.push({ request, ip: ip.slice(), respond, onNoMaster, at });
    }
    if (user) this.#groups.sendSoon();
    else this.#groups.send();
  }

  #scrape(hashes: Uint8Array[], respond: RespondHttp, onNoMaster: () => void): void {
    const body = this.#replies.scrape(hashes);
    if (body === undefined) this.#fail(respond, this.#privateGate.contentRefusal(hashes[0]));
    else if (this.#send(respond, body)) this.#counters[COUNTER.httpScrapes]++;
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

  /** Replies to the announce that the sender received or located last, and that arrived at `at`. Returns false like `#send`. */
  #reply(request: AnnounceQuery, respond: RespondHttp, at: number, warning?: string): boolean {
    if (!this.#send(respond, this.#replies.answer(request.compact, warning)!)) return false;
    this.#replies.countAnswer(this.#counters, at);
    return true;
  }

  /** Sends a reply. Returns false instead if the lease has ended meanwhile. */
  #send(respond: RespondHttp, body: Uint8Array): boolean {
    if (!this.#log.mayAnswer()) return false;
    respond(200, body);
    return true;
  }

  #settled(group: number, error: Error | undefined): void {
    const waiting = this.#waiting[group];
    this.#waiting[group] = [];
    for (const { request, ip, respond, onNoMaster, at } of waiting) {
      if (error !== undefined) {
        onNoMaster();
      } else {
        this.#replies.read(request, ip);
        this.#sender.locate(this.#replies.announce);
        if (!this.#reply(request, respond, at)) onNoMaster();
      }
    }
  }

  #fail(respond: RespondHttp, reason: string, status: 200 | 503 = 200): void {
    respond(status, this.#replies.failure(reason, status));
    this.#counters[COUNTER.httpFailures]++;
  }
}

export interface MasterHttpOptions {
  readonly log: ReplicatedLog;
  readonly state: TrackerState;
  readonly privateGate: PrivateGate;
  readonly sender: PeerInfoSender;
  readonly groups: LogGroups;
  readonly counters: Counters;
}

interface Waiting {
  readonly request: AnnounceQuery;
  readonly ip: Uint8Array;
  readonly respond: RespondHttp;
  readonly onNoMaster: () => void;
  /** Time of arrival, in milliseconds of `performance.now`. */
  readonly at: number;
}

/** Maximum number of requests that wait for one group of the log. */
const MAX_WAITING = 4096;
/** How long an announce waits for the disks of a majority, which usually take a few milliseconds. */
const PATIENCE_MS = 2_000;
const LATE = 'the tracker could not save the change in time; try again';
const DELAYED = 'the tracker could not process the request in time; try again';
