import { parseAnnounceQuery, parseScrapeQuery, TrackerRequestError } from '../../../bittorrent/http-query.ts';
import type { TargetParser } from '../../../bittorrent/tracker-target.ts';
import { parseIp } from '../../../net/address.ts';
import * as libc from '../../../net/linux/libc.ts';
import { endpointHost } from '../../../net/linux/socket-address.ts';
import { parseForwardingHeaders } from '../../../net/proxies/forwarding-headers.ts';
import type { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import type { TcpAcceptor } from '../../../net/tcp/tcp-acceptor.ts';
import { wantsTls } from '../../../net/tls/wants-tls.ts';
import { ENDPOINT_ADDRESS } from '../../../net/udp/datagram-slots.ts';
import { LOG, TOUCH } from '../../answering/peer-lookup.ts';
import { COUNTER } from '../../base/counters.ts';
import { mayBeginPipeline, replyAndClose } from '../../front-ends/http/http-fast-path.ts';
import { HttpReplies, OVERLOADED } from '../../front-ends/http/http-replies.ts';
import { parseRequestHead, type TrackerRequestHead } from '../../front-ends/http/http-request-head.ts';
import type { HttpsEntrances } from '../../front-ends/http/https-entrances.ts';
import type { Reader } from './reader.ts';

/** Serves the HTTP requests of a reader. The writer gets each plain connection that is not answered here, with what it has sent. */
export class ReaderHttp {
  readonly #reader: Reader;
  readonly #proxies: TrustedProxies;
  readonly #parseTarget: TargetParser;
  readonly #https: HttpsEntrances;
  readonly #replies: HttpReplies;

  constructor(reader: Reader, proxies: TrustedProxies, parseTarget: TargetParser, https: HttpsEntrances) {
    this.#https = https;
    this.#reader = reader;
    this.#proxies = proxies;
    this.#parseTarget = parseTarget;
    this.#replies = new HttpReplies(reader.state, reader.lookup, reader.stamps);
  }

  serve(id: number, acceptor: TcpAcceptor): void {
    const { passing } = this.#reader;
    acceptor.start((fd, head, endpoint) => {
      if (this.#https.isOpen && wantsTls(head)) {
        if (!this.#https.enter(fd, head, endpointHost(endpoint, 0, acceptor.family), false)) libc.close(fd);
        return;
      }
      const body = this.#answer(acceptor, head, endpoint);
      if (body !== undefined) replyAndClose(acceptor, fd, 200, body);
      else if (passing.hasRoom) passing.connection(id, fd, head, endpoint);
      else this.refuse(acceptor, fd, OVERLOADED);
    });
  }

  refuse(acceptor: TcpAcceptor, fd: number, reason: string): void {
    replyAndClose(acceptor, fd, 503, this.#replies.failure(reason, 503));
    this.#reader.counters[COUNTER.httpFailures]++;
  }

  #answer(acceptor: TcpAcceptor, head: Uint8Array, endpoint: Uint8Array): Uint8Array | undefined {
    const reader = this.#reader;
    const mayAnswer = reader.begin() && !reader.facts.holdsHttp;
    // Every request needs the writer then, so none can overtake another.
    if (reader.facts.isPrivate) return undefined;
    const request = parseRequestHead(head, this.#parseTarget);
    const ip = request && this.#clientOf(request, acceptor, endpoint);
    if (request === undefined || ip === undefined) return undefined;
    try {
      // Only the writer keeps connections open.
      if (request.path === '/announce')
        return this.#announce(request.query, ip, mayAnswer && !mayBeginPipeline(request));
      return mayAnswer ? this.#scrape(request.query) : undefined;
    } catch (error) {
      if (error instanceof TrackerRequestError) return undefined;
      throw error;
    }
  }

  #clientOf(request: TrackerRequestHead, { family }: TcpAcceptor, endpoint: Uint8Array): Uint8Array | undefined {
    const from = ENDPOINT_ADDRESS[family];
    if (request.proxied === '') return endpoint.subarray(from, from + (family === 4 ? 4 : 16));
    const headers = parseForwardingHeaders(request.proxied);
    const client = this.#proxies.announcerOf(endpointHost(endpoint, 0, family), headers, request.httpVersion);
    return client === undefined ? undefined : parseIp(client);
  }

  #announce(query: string, ip: Uint8Array, mayAnswer: boolean): Uint8Array | undefined {
    const reader = this.#reader;
    const { announce } = this.#replies;
    const began = performance.now();
    const request = parseAnnounceQuery(query);
    this.#replies.read(request, reader.localPeers.listedAs(ip));
    const need = mayAnswer ? reader.needOf(announce, reader.state.table.swarms.find(announce.infoHashWords, 0)) : LOG;
    const body = need === LOG ? undefined : this.#replies.answer(request.compact);
    if (body === undefined || !reader.hasLease()) {
      reader.passing.addPeer(announce);
      return undefined;
    }
    if (need === TOUCH) reader.passing.touch(announce);
    this.#replies.countAnswer(reader.counters, began);
    return body;
  }

  #scrape(query: string): Uint8Array | undefined {
    const body = this.#replies.scrape(parseScrapeQuery(query));
    if (body === undefined || !this.#reader.hasLease()) return undefined;
    this.#reader.counters[COUNTER.httpScrapes]++;
    return body;
  }
}
