import { randomBytes } from 'node:crypto';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { type AddressFamily, familyOf, isWildcard } from '../../../net/address.ts';
import type { Heard, MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import { Quota } from '../../../runtime/quota.ts';
import { openRequestSocket, type RequestSocket, type RequestSocketOptions } from '../trackers/request-socket.ts';
import { pause, withTimeout } from '../trackers/with-timeout.ts';
import { Allowance } from './allowance.ts';
import { NearbyContents } from './nearby-contents.ts';
import {
  encodeNeighbourMessage,
  firstThatFit,
  MAX_KNOWN,
  type NeighbourMessage,
  parseNeighbourMessage,
} from './neighbour-messages.ts';
import type { OwnContents } from './own-contents.ts';

// The list of all contents in the network. Each peer that has any answers once by multicast, with its first page. Multicast is slow in
// wireless networks and disturbs everybody, so further pages are fetched by unicast. The question and the answer each name a port for
// that, and both sides send to the other's port, which opens their firewalls.

const TOPIC = 'list';
/** How long to listen after each question. The second one is for those that missed the first. */
export const LISTEN_MS = [100, 400];
/** How long to wait for a page after each request. */
const PAGE_MS = [100, 200, 400, 800, 1_500];
/** A slow or hostile peer cannot delay the list for longer. */
const LONGEST_LIST_MS = 10_000;
const LISTED_PEERS = { total: 1_000, perSource: 50 };
export const LIST_ANSWERS = { burst: 20, perSecond: 2 };
const PAGES = { burst: 4_000, perSecond: 2_000 };

export interface NearbyList {
  readonly found: NearbyContents;
  /** For the user: the machines whose lists are incomplete. */
  readonly incomplete: readonly string[];
}

export interface ListsOptions {
  /** The address that the peer listens on; all by default. */
  readonly host?: string | undefined;
  /** For tests. */
  readonly openSocket?: typeof openRequestSocket | undefined;
}

/** Answers other peers' questions for the list. Its port is opened only when a list needs more than one page. */
export class ListServer {
  readonly #mdns: MdnsSocket;
  readonly #own: OwnContents;
  readonly #machine: string;
  readonly #sockets: PageSockets;
  /** Only the local network hears it, so nobody elsewhere can have pages sent to a forged address. */
  readonly #token = randomBytes(8).toString('hex');
  readonly #answers = new Allowance(LIST_ANSWERS);
  readonly #pages = new Allowance(PAGES);

  constructor(mdns: MdnsSocket, own: OwnContents, machine: string, options: ListsOptions) {
    this.#mdns = mdns;
    this.#own = own;
    this.#machine = machine;
    this.#sockets = new PageSockets(options, (socket, datagram, from) => {
      const { token, after } = parseNeighbourMessage(datagram) ?? {};
      if (token !== this.#token || after === undefined || !mdns.reaches(from.host) || !this.#pages.take()) return;
      socket.send(encodeNeighbourMessage({ token, after, ...firstThatFit(own.after(after)) }), from);
    });
    mdns.on(TOPIC, (heard) => heard.kind === 'question' && void this.#answer(heard));
  }

  close(): void {
    this.#sockets.close();
  }

  async #answer({ data, host, answer }: Heard): Promise<void> {
    const { port, port6, known = [] } = parseNeighbourMessage(data) ?? {};
    const page = firstThatFit(this.#own.after(''));
    if (page.contents.length === 0 || known.includes(this.#mdns.sender) || !this.#answers.take()) return;
    const theirs = familyOf(host) === 4 ? port : port6;
    const socket = page.hasMore && theirs !== undefined ? await this.#sockets.towards(host) : undefined;
    if (theirs !== undefined) socket?.send(new Uint8Array(1), { host, port: theirs });
    const more = socket && { port: socket.port, token: this.#token };
    answer(encodeNeighbourMessage({ machine: this.#machine, ...page, ...more }));
  }
}

/** Asks all peers of the network for their contents. @throws {TrackerError} STOPPED */
export async function listNearby(mdns: MdnsSocket, options: ListsOptions, signal: AbortSignal): Promise<NearbyList> {
  const found = new NearbyContents();
  const incomplete: string[] = [];
  /** What waits for a page, by the endpoint that is asked. */
  const waiting = new Map<string, (page: NeighbourMessage) => void>();
  const sockets = new PageSockets(options, (_, datagram, from) => {
    const page = parseNeighbourMessage(datagram);
    if (page) waiting.get(formatEndpoint(from))?.(page);
  });
  const endsAtMs = performance.now() + LONGEST_LIST_MS;

  const fetchPage = async (from: PeerEndpoint, token: string, after: string) => {
    const socket = await sockets.towards(from.host);
    const reply = Promise.withResolvers<NeighbourMessage>();
    waiting.set(formatEndpoint(from), (page) => page.token === token && page.after === after && reply.resolve(page));
    for (const ms of PAGE_MS) {
      if (performance.now() > endsAtMs) break;
      socket?.send(encodeNeighbourMessage({ token, after }), from);
      const page = await withTimeout(ms, signal, reply.promise);
      if (page) return page;
    }
    return undefined;
  };
  const fetchList = async (host: string, first: NeighbourMessage) => {
    const { machine = host, port, token } = first;
    for (let page: NeighbourMessage | undefined = first, after = ''; page; ) {
      const contents = page.contents?.filter(({ sha1 }) => sha1 > after) ?? [];
      if (!found.add({ machine, host }, contents)) break;
      if (!page.hasMore) return;
      if (contents.length === 0 || port === undefined || token === undefined) break;
      after = contents.at(-1)!.sha1;
      page = await fetchPage({ host, port }, token, after);
    }
    incomplete.push(`${machine} (${host})`);
  };

  /** By sender. */
  const lists = new Map<string, Promise<unknown>>();
  const quota = new Quota(LISTED_PEERS);
  const [ipv4, ipv6] = await Promise.all([sockets.towards('0.0.0.0'), sockets.towards('::'), mdns.ready]);
  const stopListening = mdns.on(TOPIC, ({ kind, data, host, sender }) => {
    const first = kind === 'answer' && !lists.has(sender) ? parseNeighbourMessage(data) : undefined;
    if (!first || !quota.take(host)) return;
    // It fails only if the signal aborts, which is reported below.
    const fetched = fetchList(host, first).catch(() => {});
    lists.set(sender, fetched);
  });
  try {
    for (const ms of LISTEN_MS) {
      const known = [...lists.keys()].slice(0, MAX_KNOWN);
      mdns.ask(TOPIC, encodeNeighbourMessage({ port: ipv4?.port, port6: ipv6?.port, known }));
      await pause(ms, signal);
    }
    stopListening();
    await Promise.all(lists.values());
    await pause(0, signal);
    return { found, incomplete };
  } finally {
    stopListening();
    sockets.close();
  }
}

/** A UDP socket for each address family, opened at its first use. */
class PageSockets {
  readonly #options: ListsOptions;
  readonly #onDatagram: RequestSocketOptions['onDatagram'];
  readonly #sockets = new Map<AddressFamily, Promise<RequestSocket | undefined>>();
  #isClosed = false;

  constructor(options: ListsOptions, onDatagram: RequestSocketOptions['onDatagram']) {
    this.#options = options;
    this.#onDatagram = onDatagram;
  }

  /** Returns undefined if the peer cannot use the family of this address. */
  async towards(address: string): Promise<RequestSocket | undefined> {
    const family = familyOf(address)!;
    const { host: given = '::', openSocket = openRequestSocket } = this.#options;
    const host = isWildcard(given) ? ANY_HOST[family] : given;
    if (this.#isClosed || familyOf(host) !== family) return undefined;
    if (!this.#sockets.has(family)) {
      this.#sockets.set(
        family,
        openSocket({ host, onDatagram: this.#onDatagram }).catch(() => undefined),
      );
    }
    return await this.#sockets.get(family);
  }

  close(): void {
    this.#isClosed = true;
    for (const opened of this.#sockets.values()) void opened.then((socket) => socket?.close());
  }
}

const ANY_HOST = { 4: '0.0.0.0', 6: '::' } as const;
