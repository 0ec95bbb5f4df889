import type { TrackerTarget } from '../../../bittorrent/tracker-target.ts';
import { NotMasterError, type ReplicatedLog } from '../../../cluster/replicated-log.ts';
import type { StallWatch } from '../../../runtime/threads/stall-watch.ts';
import { DOUBT_MS, isKeptStop, LONGEST_WAIT_MS } from '../../answering/late-announces.ts';
import type { LocalPeers } from '../../answering/local-peers.ts';
import {
  type HttpRequest,
  type Outcome,
  refused,
  STATUS_REFUSED,
  stallOf,
} from '../../base/messages/forward-messages.ts';
import type { RequestForwarder } from '../../forwarding/request-forwarder.ts';
import type { TrackerState } from '../../state/tracker-state.ts';
import { MasterHttp, type MasterHttpOptions, type RespondHttp } from './master-http.ts';

/** The connection on which an announce arrived. */
export interface ClientConnection {
  /** For how long stalls of another thread may have delayed the announce. */
  readonly delayMs: number;
  /** Returns false if the client has closed its side. Never called after the reply, or twice at the same time. */
  isWaiting(): Promise<boolean>;
}

export interface HttpHandlerParts extends MasterHttpOptions {
  readonly forwarder: RequestForwarder;
  readonly localPeers: LocalPeers;
  readonly stalls: StallWatch;
}

/**
 * The handler of HTTP announces and scrapes, whichever entrance they took (see the tracker's README). The master answers
 * them, and a slave forwards them to the master. While there is no master they are held briefly. An election is short, but
 * a refused client may not announce again before its interval is over, and the event that it reported would be lost.
 *
 * The announces of one peer for one content are served one after the other. Otherwise one that is tried again could undo a later one.
 * An announce that a stall has delayed is served only if its client still waits (`../../answering/late-announces.ts`).
 */
export class HttpHandler {
  readonly #log: ReplicatedLog;
  readonly #master: MasterHttp;
  readonly #forwarder: RequestForwarder;
  readonly #localPeers: LocalPeers;
  readonly #state: TrackerState;
  readonly #stalls: StallWatch;
  #held: Request[] = [];
  /** For each announce that has no reply yet, the later ones of the same peer and content. See `subjectOf`. */
  readonly #later = new Map<string, Request[]>();
  #laterCount = 0;
  #isClosed = false;
  #turns: NodeJS.Timeout | undefined;

  constructor(parts: HttpHandlerParts) {
    this.#stalls = parts.stalls;
    this.#localPeers = parts.localPeers;
    this.#log = parts.log;
    this.#master = new MasterHttp(parts);
    this.#forwarder = parts.forwarder;
    this.#state = parts.state;
  }

  /** True while requests wait here that the log does not have yet. */
  get isHolding(): boolean {
    return this.#held.length + this.#laterCount > 0;
  }

  /** Serves a client of this instance. @param ip its address, 4 or 16 bytes */
  handle({ path, query }: TrackerTarget, ip: Uint8Array, respond: RespondHttp, client = PATIENT_CLIENT): void {
    if (path === '/announce') this.#announce(query, ip, respond, client);
    else this.#serve({ path, query, ip: ip.slice(), respond, until: performance.now() + HOLD_MS });
  }

  /** Does the same for a caller on another thread. */
  reply(request: HttpRequest, client?: ClientConnection): Promise<Outcome> {
    return new Promise((resolve) => this.handle(request, Uint8Array.from(request.ip), respondTo(resolve), client));
  }

  /** Answers the handler of a slave. That one has put the request in order, and holds it if this instance refuses. */
  replyToSlave(request: HttpRequest): Promise<Outcome> {
    return new Promise((resolve) => {
      const onNoMaster = () => resolve(refused(new NotMasterError(undefined)));
      this.#master.answer(request, Uint8Array.from(request.ip), respondTo(resolve), onNoMaster);
    });
  }

  /** See `MasterHttp.refuseLate`. */
  refuseLate(): void {
    this.#master.refuseLate();
  }

  /** Refuses all held requests, because this instance stops. */
  close(): void {
    this.#isClosed = true;
    clearInterval(this.#turns);
    for (const { respond } of this.#held.splice(0)) this.#master.refuse(respond);
  }

  #announce(query: string, sender: Uint8Array, respond: RespondHttp, client: ClientConnection): void {
    const ip = this.#localPeers.listedAs(sender);
    const now = performance.now();
    const sentAt = now - Math.max(client.delayMs, this.#stalls.delayMs());
    const wait = { client, readAt: now, sentAt, confirmedAt: sentAt, stall: undefined, isExtended: false };
    const request: Request = { path: '/announce', query, ip: ip.slice(), respond, until: now + HOLD_MS, wait };
    const later = this.#later.size === 0 ? undefined : this.#later.get(subjectOf(request));
    if (later === undefined) {
      if (!this.#serveInTurn(request)) this.#later.set(subjectOf(request), []);
    } else if (this.#laterCount === MOST_HELD) {
      this.#master.refuse(respond);
    } else {
      later.push(request);
      this.#laterCount++;
    }
  }

  /** Serves an announce. Returns true if it has its reply already. Otherwise `#serveLater` follows the reply. */
  #serveInTurn(request: Request): boolean {
    let hasReply = false;
    let hasReturned = false;
    const respond: RespondHttp = (status, body) => {
      request.respond(status, body);
      hasReply = true;
      // The master may be in the middle of other replies.
      if (hasReturned) queueMicrotask(() => this.#serveLater(subjectOf(request)));
    };
    this.#serve({ ...request, respond });
    hasReturned = true;
    return hasReply;
  }

  #serveLater(subject: string): void {
    const later = this.#later.get(subject) ?? [];
    for (let next = later.shift(); next !== undefined; next = later.shift()) {
      this.#laterCount--;
      if (performance.now() >= next.until) this.#master.refuse(next.respond);
      else if (!this.#serveInTurn(next)) return;
    }
    this.#later.delete(subject);
  }

  #serve(request: Request): void {
    const { path, query, ip, respond, wait } = request;
    if (wait !== undefined && this.#isInDoubt(query, wait)) {
      void this.#confirm(request, wait);
    } else if (this.#state.isWaiting) {
      this.#hold(request);
    } else if (this.#log.mayAnswer()) {
      // A master that hands over accepts no more changes, a moment before its successor does.
      this.#master.answer(request, ip, respond, () => this.#hold(request));
    } else if (this.#forwarder.canForward) {
      this.#forwarder.ask({ type: 'http', path, query, ip: [...ip], stall: wait?.stall }).then(
        ({ status, body }) => {
          if (status === STATUS_REFUSED) this.#refused(request, stallOf(body));
          else respond(status === 200 ? 200 : 503, body);
        },
        // The master was replaced or did not reply. Try again: a repeated announce has no further effect.
        () => this.#hold(request),
      );
    } else {
      this.#hold(request);
    }
  }

  /** Waiting for a master alone raises no doubt, because some clients close their sending side and still wait. */
  #isInDoubt(query: string, { readAt, sentAt, confirmedAt, stall }: Wait): boolean {
    const now = performance.now();
    if (now - confirmedAt <= DOUBT_MS || isKeptStop(query, now - sentAt)) return false;
    return sentAt < readAt || stall !== undefined || this.#stalls.delayMs(readAt) > 0;
  }

  async #confirm(request: Request, wait: Wait): Promise<void> {
    wait.confirmedAt = performance.now();
    if (wait.confirmedAt - wait.sentAt <= LONGEST_WAIT_MS && (await wait.client.isWaiting())) this.#serve(request);
    else this.#master.refuseAbandoned(request.respond);
  }

  /**
   * An instance that has stalled only wants to know that the client still waits, so ask it again immediately. It names no stall for a
   * `stopped`. A master also needs a moment to renew its lease after a stall, so the time for holding these announces begins again.
   */
  #refused(request: Request, stall: number | undefined): void {
    const { query, wait } = request;
    const now = performance.now();
    if (wait !== undefined && !wait.isExtended && (stall !== undefined || isKeptStop(query, now - wait.sentAt))) {
      wait.isExtended = true;
      request.until = now + HOLD_MS;
    }
    if (wait === undefined || stall === undefined) {
      this.#hold(request);
    } else {
      wait.stall = stall;
      this.#serve(request);
    }
  }

  #hold(request: Request): void {
    if (this.#isClosed || performance.now() >= request.until || this.#held.length === MOST_HELD) {
      this.#master.refuse(request.respond);
      return;
    }
    this.#held.push(request);
    this.#turns ??= setInterval(() => this.#turn(), TURN_MS).unref();
  }

  /** Tries all held requests again. A request that still finds no master is held again, or refused when its time is up. */
  #turn(): void {
    const held = this.#held;
    this.#held = [];
    for (const request of held) this.#serve(request);
    if (this.#held.length > 0) return;
    clearInterval(this.#turns);
    this.#turns = undefined;
  }
}

interface Request extends TrackerTarget {
  readonly ip: Uint8Array;
  readonly respond: RespondHttp;
  /** When to stop holding the request, in milliseconds of `performance.now`. */
  until: number;
  /** Only for announces. A late scrape does no harm. */
  readonly wait?: Wait;
  /** Set by `subjectOf`. */
  subject?: string;
}

/** Times are milliseconds of `performance.now`. */
interface Wait {
  readonly client: ClientConnection;
  readonly readAt: number;
  /** The earliest time at which the announce may have arrived. */
  readonly sentAt: number;
  /** When the client was last known to wait. */
  confirmedAt: number;
  /** See `Problem.stall`. */
  stall: number | undefined;
  /** `Request.until` is extended only once. */
  isExtended: boolean;
}

const PATIENT_CLIENT: ClientConnection = { delayMs: 0, isWaiting: async () => true };

function respondTo(resolve: (outcome: Outcome) => void): RespondHttp {
  return (status, body) => resolve({ status, body: body.slice() });
}

/** Returns a key for the peer and content of an announce. A client always spells them the same way, so they need no decoding. */
function subjectOf(request: Request): string {
  const { ip, query } = request;
  request.subject ??= `${ip.join('.')} ${PORT.exec(query)?.[1]} ${INFO_HASH.exec(query)?.[1]}`;
  return request.subject;
}

const PORT = /(?:^|&)port=([^&]*)/;
const INFO_HASH = /(?:^|&)info_hash=([^&]*)/;
/** Much longer than an election, and much shorter than clients wait for a reply. */
const HOLD_MS = 2_000;
/** How often held requests are tried again. */
const TURN_MS = 20;
/** Maximum number of requests to hold at the same time. Each keeps a connection open. */
const MOST_HELD = 4_096;
