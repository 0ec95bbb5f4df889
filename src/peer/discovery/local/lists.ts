import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { familyOf, isWildcard } from '../../../net/address.ts';
import type { MdnsMessage } from '../../../net/discovery/mdns-socket.ts';
import { Quota } from '../../../runtime/quota.ts';
import type { Network, Sockets } from '../network/network.ts';
import { ANY_HOST, type RequestSocket } from '../network/request-socket.ts';
import { ignoreTrackerError, stopped } from '../trackers/tracker-error.ts';
import { pause, withTimeout } from '../trackers/with-timeout.ts';
import { Allowance } from './allowance.ts';
import { NearbyContents } from './nearby-contents.ts';
import {
  addressed,
  encodeNeighbourMessage,
  firstThatFit,
  type NeighbourMessage,
  parseNeighbourMessage,
} from './neighbour-messages.ts';
import type { OwnContents } from './own-contents.ts';
import { repeatAt } from './repeat-at.ts';
import { ASK_AT_MS, EMPTY_ANSWERS, type Roster } from './roster.ts';

// The list of all contents in the network. Each peer that has any answers once by multicast, with its first page.
// Multicast is slow in wireless networks and disturbs everybody, so further pages are fetched by unicast. The question
// and the answer each name a port for that, and both sides send to the other's port, which opens their firewalls.

const TOPIC = 'list';
/** The list takes at least this long, for peers that the roster does not have. */
export const LISTEN_MS = 500;
/** How long to wait for a page after each request. */
const PAGE_MS = [100, 200, 400, 800, 1_500];
/** A slow or hostile peer cannot delay the list for longer. */
const LONGEST_LIST_MS = 10_000;
const LISTED_PEERS = { total: 1_000, perSource: 50 };
export const LIST_ANSWERS = { burst: 20, perSecond: 5 };
const PAGES = { burst: 4_000, perSecond: 2_000 };

export interface NearbyList {
  readonly found: NearbyContents;
  /** For the user: the machines whose lists are incomplete. */
  readonly incomplete: readonly string[];
  /** Whether any other peer has answered, even without contents. */
  readonly isAnswered: boolean;
}

/** Answers other peers' questions for the list. Its port is opened only when a list needs more than one page. */
export function serveList(network: Network, own: OwnContents, roster: Roster): void {
  const { mdns, scope } = network;
  const { clock } = scope;
  // Only the local network receives it, so nobody elsewhere can have pages sent to a forged address.
  const token = scope.random.bytes(8).toString('hex');
  const answers = new Allowance(LIST_ANSWERS, clock);
  const emptyAnswers = new Allowance(EMPTY_ANSWERS, clock);
  const pages = new Allowance(PAGES, clock);
  const sockets = network.unicast((socket, datagram, from) => {
    const { token: given, after } = parseNeighbourMessage(datagram) ?? {};
    if (given !== token || after === undefined || !mdns.reaches(from.host) || !pages.take()) return;
    socket.send(encodeNeighbourMessage({ token, after, ...firstThatFit(own.after(after, from)) }), from);
  });
  const answerFirstPage = async ({ data, host, card, answer }: MdnsMessage) => {
    const { port, port6, known = [], called = [] } = parseNeighbourMessage(data) ?? {};
    const page = firstThatFit(own.after('', { host, card }));
    const isAsked = page.contents.length > 0 ? !known.includes(mdns.sender) : called.includes(mdns.sender);
    const allowance = page.contents.length === 0 && roster.isCrowd ? emptyAnswers : answers;
    if (!isAsked || !allowance.take()) return;
    const theirs = familyOf(host) === 4 ? port : port6;
    const socket = page.hasMore && theirs !== undefined ? await towards(host, sockets, network) : undefined;
    if (theirs !== undefined) socket?.send(new Uint8Array(1), { host, port: theirs });
    answer(encodeNeighbourMessage({ machine: network.name, ...page, ...(socket && { port: socket.port, token }) }));
  };
  mdns.on(TOPIC, (received) => received.kind === 'question' && scope.spawn(() => answerFirstPage(received)));
}

/**
 * Asks all peers of the network for their contents.
 * @param hasTracker returns true if the network has a tracker. Its list makes a long wait for unknown peers needless
 * @throws {TrackerError} STOPPED
 */
export async function listNearby(
  network: Network,
  roster: Roster,
  signal: AbortSignal,
  hasTracker = () => false,
): Promise<NearbyList> {
  const { mdns, scope } = network;
  const { clock } = scope;
  const found = new NearbyContents();
  const incomplete: string[] = [];
  /** What waits for a page, by the endpoint that is asked. */
  const waiting = new Map<string, (page: NeighbourMessage) => void>();
  const sockets = network.unicast((_, datagram, from) => {
    const page = parseNeighbourMessage(datagram);
    if (page) waiting.get(formatEndpoint(from))?.(page);
  });
  const endsAtMs = clock.now() + LONGEST_LIST_MS;

  const fetchPage = async (from: PeerEndpoint, token: string, after: string) => {
    const socket = await towards(from.host, sockets, network);
    const reply = Promise.withResolvers<NeighbourMessage>();
    waiting.set(formatEndpoint(from), (page) => page.token === token && page.after === after && reply.resolve(page));
    for (const ms of PAGE_MS) {
      if (clock.now() > endsAtMs) break;
      socket?.send(encodeNeighbourMessage({ token, after }), from);
      const page = await withTimeout(clock, ms, signal, reply.promise);
      if (page) return page;
    }
    return undefined;
  };
  const fetchList = async (host: string, first: NeighbourMessage) => {
    const { machine = host, port, token } = first;
    for (let page: NeighbourMessage | undefined = first, after = ''; page;) {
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
  const quota = new Quota(LISTED_PEERS, clock);
  const [ipv4, ipv6] = await Promise.all(Object.values(ANY_HOST).map((host) => towards(host, sockets, network)));
  await mdns.ready;
  const stopListening = mdns.on(TOPIC, ({ kind, data, host, sender }) => {
    const first = kind === 'answer' && !lists.has(sender) ? parseNeighbourMessage(data) : undefined;
    if (!first || !quota.take(host)) return;
    // It fails only if the signal aborts, which is reported below.
    const fetched = fetchList(host, first).catch(ignoreTrackerError);
    lists.set(sender, fetched);
  });
  const ports = { port: ipv4?.port, port6: ipv6?.port };
  const ask = () =>
    mdns.ask(TOPIC, encodeNeighbourMessage({ ...ports, ...addressed(roster.toCall(lists), lists.keys()) }));
  const asking = scope.child();
  repeatAt(asking, ASK_AT_MS.slice(1), ask);
  const stop = () => {
    void asking.close();
    stopListening();
  };
  try {
    ask();
    await pause(clock, LISTEN_MS, signal);
    await roster.waitFor({ answered: lists, ageMs: LISTEN_MS, needsOnlyMembers: hasTracker }, signal);
    stop();
    await Promise.all(lists.values());
    if (signal.aborted) throw stopped(signal);
    return { found, incomplete, isAnswered: lists.size > 0 };
  } finally {
    stop();
    sockets.close();
  }
}

/** Returns the socket for the family of an address; undefined if the peer cannot use that family. */
async function towards(address: string, sockets: Sockets<RequestSocket>, { settings, scope }: Network) {
  const family = familyOf(address)!;
  const given = settings.host ?? ANY_HOST[6];
  const host = isWildcard(given) ? ANY_HOST[family] : given;
  if (familyOf(host) !== family) return undefined;
  return await sockets.add(host).catch((error: Error) => void scope.logger.debug(error.message));
}
