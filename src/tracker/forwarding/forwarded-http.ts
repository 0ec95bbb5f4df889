import type { ReplicatedLog } from '../../cluster/replicated-log.ts';
import type { LocalPeers } from '../answering/local-peers.ts';
import type { HttpFrontEnd, HttpRequests, RespondHttp } from '../front-ends/http-front-end.ts';
import type { PrivateState } from '../users/private-state.ts';
import { STATUS_REFUSED } from './forward-messages.ts';
import type { RequestForwarder } from './request-forwarder.ts';

/**
 * Serves HTTP requests on any instance: the master answers them, a slave forwards them to the master. While there is no master
 * they are held briefly. An election is short, but a refused client may not announce again before its interval is over, and
 * the event that it reported would be lost.
 *
 * The announces of one peer for one content are served one after the other. Otherwise one that is tried again could undo a later one.
 */
export class ForwardedHttp implements HttpRequests {
  readonly #log: ReplicatedLog;
  readonly #frontEnd: HttpFrontEnd;
  readonly #forwarder: RequestForwarder;
  readonly #localPeers: LocalPeers;
  readonly #users: PrivateState;
  #held: Request[] = [];
  /** For each announce that has no reply yet, the later ones of the same peer and content. See `subjectOf`. */
  readonly #later = new Map<string, Request[]>();
  #laterCount = 0;
  #isClosed = false;
  #turns: NodeJS.Timeout | undefined;

  constructor(
    log: ReplicatedLog,
    frontEnd: HttpFrontEnd,
    forwarder: RequestForwarder,
    localPeers: LocalPeers,
    users: PrivateState,
  ) {
    this.#localPeers = localPeers;
    this.#log = log;
    this.#frontEnd = frontEnd;
    this.#forwarder = forwarder;
    this.#users = users;
  }

  announce(query: string, sender: Uint8Array, respond: RespondHttp): void {
    const ip = this.#localPeers.listedAs(sender);
    const request: Request = { path: '/announce', query, ip: ip.slice(), respond, until: performance.now() + HOLD_MS };
    const later = this.#later.size === 0 ? undefined : this.#later.get(subjectOf(request));
    if (later === undefined) {
      if (!this.#serveInTurn(request)) this.#later.set(subjectOf(request), []);
    } else if (this.#laterCount === MOST_HELD) {
      this.#frontEnd.refuse(respond);
    } else {
      later.push(request);
      this.#laterCount++;
    }
  }

  scrape(query: string, ip: Uint8Array, respond: RespondHttp): void {
    this.#serve({ path: '/scrape', query, ip: ip.slice(), respond, until: performance.now() + HOLD_MS });
  }

  /** Refuses all held requests, because this instance stops. */
  close(): void {
    this.#isClosed = true;
    clearInterval(this.#turns);
    for (const { respond } of this.#held.splice(0)) this.#frontEnd.refuse(respond);
  }

  /** Serves an announce. Returns true if it has its reply already. Otherwise `#serveLater` follows the reply. */
  #serveInTurn(request: Request): boolean {
    let hasReply = false;
    let hasReturned = false;
    const respond: RespondHttp = (status, body) => {
      request.respond(status, body);
      hasReply = true;
      // The front end may be in the middle of other replies.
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
      if (performance.now() >= next.until) this.#frontEnd.refuse(next.respond);
      else if (!this.#serveInTurn(next)) return;
    }
    this.#later.delete(subject);
  }

  #serve(request: Request): void {
    const { path, query, ip, respond } = request;
    if (this.#users.isWaiting) {
      this.#hold(request);
    } else if (this.#log.mayAnswer()) {
      // A master that hands over accepts no more changes, a moment before its successor does.
      this.#frontEnd[path === '/announce' ? 'announce' : 'scrape'](query, ip, respond, () => this.#hold(request));
    } else if (this.#forwarder.canForward) {
      this.#forwarder.ask({ type: 'http', path, query, ip: [...ip] }).then(
        ({ status, body }) => {
          if (status === STATUS_REFUSED) this.#hold(request);
          else respond(status === 200 ? 200 : 503, body);
        },
        // The master was replaced or did not reply. Try again: a repeated announce has no further effect.
        () => this.#hold(request),
      );
    } else {
      this.#hold(request);
    }
  }

  #hold(request: Request): void {
    if (this.#isClosed || performance.now() >= request.until || this.#held.length === MOST_HELD) {
      this.#frontEnd.refuse(request.respond);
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

interface Request {
  readonly path: '/announce' | '/scrape';
  readonly query: string;
  readonly ip: Uint8Array;
  readonly respond: RespondHttp;
  /** When to stop holding the request, in milliseconds of `performance.now`. */
  readonly until: number;
  /** Set by `subjectOf`. */
  subject?: string;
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
