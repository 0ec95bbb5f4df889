import { encodeConnectRequest, encodeScrapeRequest } from '../../../bittorrent/bep15.ts';
import { INFO_HASH_BYTES } from '../../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { isLoopback } from '../../../net/address.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { Network } from '../network/network.ts';
import type { RequestSocket } from '../network/request-socket.ts';
import {
  endpointKey,
  type UdpAnswer,
  type UdpTransaction,
  type UdpTransactions,
} from '../trackers/udp-transactions.ts';
import { pause, withTimeout } from '../trackers/with-timeout.ts';
import { askIdentity, type ClusterIdentity, IDENTITY_TRIES } from './cluster-identity.ts';
import { type ClusterSockets, staysHere } from './cluster-sockets.ts';
import type { OwnCluster, Responder } from './own-cluster.ts';

/**
 * First retry interval of a search. It doubles each time. It starts low because an election takes a fraction of a
 * second.
 */
export const FIRST_SEARCH_MS = 100;
export const LONGEST_SEARCH_MS = 2_000;
/**
 * After this much silence of the group, a search also uses broadcast and remembered instances, and repeats its query of
 * multicast DNS.
 */
export const GROUP_ALONE_MS = 1_000;
/** Then it does so less and less often, because broadcast disturbs every machine in the network. */
export const LONGEST_WIDE_MS = 30_000;
/**
 * A network that has had no tracker for this long probably never has one. It is asked more rarely, as a new tracker
 * announces itself.
 */
export const RARELY_AFTER_MS = 60_000;
export const RARE_SEARCH_MS = 15_000;
export const RARE_WIDE_MS = 120_000;
/** By this round, a tracker would have answered the group or multicast DNS. */
const UNANSWERED_ROUND = 4;
/** How long the first reply waits for a better one: from an older cluster, or over a network instead of loopback. */
export const CHOICE_MS = 50;
/** How long a tracker gets to show that it accepts a connection ID of the peer's own cluster. */
const PROOF_MS = 250;
/** BEP 15: a tracker accepts a connection ID for two minutes. */
const ACCEPTED_MS = 120_000;
/** Trackers that are asked for their identity at the same time. Further ones are asked when they answer again. */
const MAX_CHECKS = 32;

/** A tracker's reply to a connect request. */
export interface Connection {
  readonly socket: RequestSocket;
  readonly endpoint: PeerEndpoint;
  readonly connectionId: bigint;
  readonly connectedAtMs: number;
}

/** A tracker that answered, and whose cluster is known as far as it says. */
export type Candidate = Connection & Responder;

export interface FindOptions {
  /** Closing it ends the search. */
  readonly scope: Scope;
  /**
   * Called for each reply, so several times for a tracker that is not accepted.
   * @param isPending true if its identity is empty only because a request timed out, and a later one may still get it
   */
  accepts(candidate: Candidate, isPending: boolean): boolean;
  /** A tracker whose replies do not count. */
  readonly except?: PeerEndpoint;
  /** True if no such tracker has ever answered. */
  readonly isFirst?: boolean;
}

/** `group`: by multicast. `elsewhere`: by broadcast, or by address. */
type Ways = Record<'group' | 'elsewhere', UdpTransaction<'connect'>>;

/** Finds trackers, and learns which cluster each belongs to. It sends nothing that concerns a content. */
export class ClusterSearch {
  /** The latest connection to the peer's own cluster. */
  ownConnection: Connection | undefined;
  readonly #network: Network;
  readonly #clock: Clock;
  readonly #sockets: ClusterSockets;
  readonly #transactions: UdpTransactions;
  readonly #own: OwnCluster;
  readonly #groupAloneMs: number;
  #searches = 0;
  /** Whether any tracker of the network has ever answered, even one that this peer refuses. */
  #hasAnyAnswer = false;
  /** The trackers that have answered and are not refused so far. */
  readonly #promising = new Set<Connection>();

  constructor(
    network: Network,
    sockets: ClusterSockets,
    transactions: UdpTransactions,
    own: OwnCluster,
    groupAloneMs: number = GROUP_ALONE_MS,
  ) {
    this.#network = network;
    this.#clock = network.scope.clock;
    this.#sockets = sockets;
    this.#transactions = transactions;
    this.#own = own;
    this.#groupAloneMs = groupAloneMs;
  }

  /** Whether a tracker has answered, so that a search will probably end soon. */
  get isPromising(): boolean {
    return this.#promising.size > 0;
  }

  /** Searches until a tracker is accepted. @throws {TrackerError} STOPPED */
  async find({ scope, accepts, except, isFirst = false }: FindOptions): Promise<Candidate> {
    const search = scope.child();
    const { signal } = search;
    const checks = new Map<string, Promise<void>>();
    const accepted: Candidate[] = [];
    const first = Promise.withResolvers<Candidate>();
    const timeouts = new Map<string, number>();
    const check = async (key: string, connection: Connection, isInGroup: boolean) => {
      this.#promising.add(connection);
      const identity = await this.identify(connection, signal);
      if (identity !== undefined) timeouts.delete(key);
      const isPending = identity === undefined && countTimeout(timeouts, key) < IDENTITY_TRIES;
      const candidate = { ...connection, isInGroup, identity: identity ?? {} };
      if (!accepts(candidate, isPending)) return void this.#promising.delete(connection);
      accepted.push(candidate);
      first.resolve(candidate);
    };
    const onAnswer = (answer: UdpAnswer<'connect'>, isInGroup: boolean) => {
      const connection = connectionOf(answer, this.#clock.now());
      this.#hasAnyAnswer ||= !isLoopback(answer.from.host);
      const at = endpointKey(answer.from);
      const key = `${answer.socket.host} ${at} ${isInGroup}`;
      if (!connection || checks.has(key) || checks.size >= MAX_CHECKS || (except && at === endpointKey(except))) return;
      const checked = check(key, connection, isInGroup).catch(first.reject);
      checks.set(
        key,
        checked.finally(() => checks.delete(key)),
      );
    };
    const ways: Ways = {
      group: this.#transactions.begin('connect', (answer) => onAnswer(answer, true)),
      elsewhere: this.#transactions.begin('connect', (each) => onAnswer(each, this.#sockets.namesGroup(each.from))),
    };
    this.#searches++;
    try {
      const found = await Promise.race([first.promise, this.#keepAsking(ways, isFirst, signal)]);
      if (!this.#mayFindBetter(found)) return found;
      await pause(this.#clock, Math.max(0, found.connectedAtMs + CHOICE_MS - this.#clock.now()), signal);
      await Promise.all(checks.values());
      return accepted.toSorted((a, b) => this.#compare(a, b))[0];
    } finally {
      void search.close();
      this.#promising.clear();
      if (--this.#searches === 0) this.#sockets.endSearch();
      for (const way of Object.values(ways)) this.#transactions.end(way);
    }
  }

  /** Learns which cluster a tracker belongs to; undefined if the request times out. @throws {TrackerError} STOPPED */
  async identify(connection: Connection, signal: AbortSignal): Promise<ClusterIdentity | undefined> {
    const own = this.#own.identity;
    // The user named this tracker, so its cluster becomes the peer's own, whichever it is.
    if (own === undefined && this.#sockets.isByAddress) return {};
    if (own !== undefined && (await this.#acceptsOwnId(connection, signal))) return own;
    return await askIdentity(connection.endpoint, this.#network, signal);
  }

  /**
   * Only the instances of one cluster accept its connection IDs. This test works with every release and needs no HTTP,
   * so a new master is not flooded with connections. The scrape names no real content.
   */
  async #acceptsOwnId({ socket, endpoint }: Connection, signal: AbortSignal): Promise<boolean> {
    const known = this.ownConnection;
    if (known?.socket !== socket || this.#clock.now() - known.connectedAtMs >= ACCEPTED_MS) return false;
    const scrape = { connectionId: known.connectionId, infoHashes: [new Uint8Array(INFO_HASH_BYTES)] };
    const encode = (transactionId: number) => encodeScrapeRequest({ ...scrape, transactionId });
    const asking = { socket, endpoint, signal, waitMs: PROOF_MS };
    return (await this.#transactions.ask('scrape', encode, asking))?.reply.action === 'scrape';
  }

  /** @throws {TrackerError} STOPPED */
  async #keepAsking(ways: Ways, isFirst: boolean, signal: AbortSignal): Promise<never> {
    let widePauseMs = this.#groupAloneMs;
    let wideAtMs = this.#clock.now() + widePauseMs;
    let rarelyFromMs = isFirst ? this.#clock.now() + RARELY_AFTER_MS : Number.POSITIVE_INFINITY;
    for (let round = 1, everyMs = FIRST_SEARCH_MS; ; round++) {
      const { newInstance } = this.#sockets;
      // Without a network, no socket can be opened. Keep trying until it is back.
      await this.#sockets.refresh(signal).catch((error: Error) => this.#network.scope.logger.debug(error.message));
      const startedAtMs = this.#clock.now();
      const isRare = startedAtMs >= rarelyFromMs;
      const sharedSearch = isFirst && round > 1 && !this.#hasAnyAnswer ? this.#sockets.sharedSearch : undefined;
      const spared = sharedSearch?.watchedCards(everyMs) ?? new Set<string>();
      if (round >= UNANSWERED_ROUND && !signal.aborted) sharedSearch?.tell(spared);
      const isWide = startedAtMs >= wideAtMs && !signal.aborted;
      if (isWide) {
        await this.#sockets.widen(spared, signal);
        widePauseMs = Math.min(2 * widePauseMs, isRare ? RARE_WIDE_MS : LONGEST_WIDE_MS);
        wideAtMs = startedAtMs + widePauseMs;
      } else if (isFirst && round === 2 && !this.#sockets.isByAddress && !signal.aborted) {
        this.#sockets.askByMdns(spared);
      }
      if (!signal.aborted) for (const socket of this.#sockets.except(spared)) this.#askOn(socket, ways, isWide);
      const hasNewInstance = await withTimeout(this.#clock, everyMs, signal, newInstance);
      everyMs = hasNewInstance ? FIRST_SEARCH_MS : Math.min(2 * everyMs, isRare ? RARE_SEARCH_MS : LONGEST_SEARCH_MS);
      if (hasNewInstance) rarelyFromMs = Math.max(rarelyFromMs, startedAtMs + RARELY_AFTER_MS);
    }
  }

  #askOn(socket: RequestSocket, { group: inGroup, elsewhere }: Ways, isWide: boolean): void {
    const { group } = this.#sockets;
    const broadcast = socket.toGroup?.broadcast;
    const request = encodeConnectRequest(elsewhere.id);
    if (socket.toGroup) inGroup.sendToGroup(socket, encodeConnectRequest(inGroup.id), group);
    else for (const to of this.#sockets.targetsOf(socket)) elsewhere.send(socket, request, to);
    if (isWide && broadcast) elsewhere.sendToGroup(socket, request, { host: broadcast, port: group.port });
  }

  #mayFindBetter({ socket, identity }: Candidate): boolean {
    if (staysHere(socket) && !this.#sockets.all.every(staysHere)) return true;
    return this.#own.identity === undefined ? !this.#sockets.isByAddress : !this.#own.isOwn(identity);
  }

  /**
   * The peer's own cluster comes first. Then a network, because other machines can reach this one only at a network
   * address. Then the older cluster, so that all peers choose the same.
   */
  #compare(a: Candidate, b: Candidate): number {
    const aId = a.identity.id ?? '';
    const bId = b.identity.id ?? '';
    return (
      Number(this.#own.isOwn(b.identity)) - Number(this.#own.isOwn(a.identity)) ||
      Number(staysHere(a.socket)) - Number(staysHere(b.socket)) ||
      Number(aId > bId) - Number(aId < bId)
    );
  }
}

/**
 * Returns how many requests to this tracker have now timed out in a row. Keeps the counts of at most MAX_CHECKS
 * trackers.
 */
function countTimeout(timeouts: Map<string, number>, key: string): number {
  const count = (timeouts.get(key) ?? 0) + 1;
  timeouts.set(key, count);
  const [oldest] = timeouts.keys();
  if (timeouts.size > MAX_CHECKS) timeouts.delete(oldest);
  return count;
}

/** Returns undefined if the reply gives no connection. */
export function connectionOf(
  { reply, from, socket }: UdpAnswer<'connect'>,
  connectedAtMs: number,
): Connection | undefined {
  if (reply.action === 'error') return undefined;
  return { socket, endpoint: from, connectionId: reply.connectionId, connectedAtMs };
}
