import {
  encodeAnnounceRequest,
  encodeConnectRequest,
  encodeScrapeRequest,
  type ScrapeEntry,
  type TrackerReply,
} from '../../../bittorrent/bep15.ts';
import { formatContentQuery } from '../../../bittorrent/content-query.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { isLoopback } from '../../../net/address.ts';
import type { Timer } from '../../../runtime/clock.ts';
import { ConcurrencyLimit } from '../../../runtime/concurrency-limit.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { AnnounceAnswer, AnnouncedContent, AnnounceFields } from '../announcement.ts';
import type { Network } from '../network/network.ts';
import { stopped, TrackerError } from '../trackers/tracker-error.ts';
import { udpAnswer, udpFields } from '../trackers/udp-fields.ts';
import { CONNECTION_ID_MS } from '../trackers/udp-trackers.ts';
import { type UdpAnswer, type UdpTransaction, UdpTransactions } from '../trackers/udp-transactions.ts';
import { withTimeout } from '../trackers/with-timeout.ts';
import { askIdentity, IDENTITY_TRIES } from './cluster-identity.ts';
import { type Candidate, ClusterSearch, connectionOf } from './cluster-search.ts';
import { type ClusterLookup, ClusterSockets, staysHere, type TrackerMemory } from './cluster-sockets.ts';
import { type ClusterEvent, OwnCluster } from './own-cluster.ts';

/** After this much silence, search for the master again. */
export const SILENCE_MS = 1_000;
/** Until then, repeat each request at this interval, because datagrams may be lost. */
export const REPEAT_MS = 250;
/** Announces in flight; further ones wait. */
export const MAX_UNANSWERED = 100;
/** After this much silence, the user should know that no tracker answers. An election takes much less. */
export const OUTAGE_MS = 5_000;
/** Masters that may ignore a scrape before it fails, because a tracker other than ours may not support it. */
const SCRAPE_TRIES = 2;
/** Ignored trackers that the user is told of during one search. */
const MAX_IGNORED_TOLD = 5;

/** An outage that lasted longer than `OUTAGE_MS`. */
export type OutageEvent =
  /** The tracker that answered last has stopped responding. */
  | { readonly type: 'tracker lost'; readonly tracker: PeerEndpoint }
  /** The same tracker or another one answers, after this much silence. */
  | { readonly type: 'tracker found'; readonly tracker: PeerEndpoint; readonly silentMs: number };

export type LinkEvent = OutageEvent | ClusterEvent;

type Action = 'announce' | 'scrape';
type ReplyTo<A extends Action> = Extract<TrackerReply, { readonly action: A }>;
/** Encodes a request. */
type Write = (
  ids: { readonly connectionId: bigint; readonly transactionId: number },
  master: PeerEndpoint,
) => Uint8Array;

/** A swarm whose info-hash not every cluster may learn. */
export type Swarm = Pick<AnnouncedContent, 'infoHash' | 'audience'>;

/** Is counted in place of a swarm that the cluster must not learn of. */
const NO_SWARM = new Uint8Array(20);
const REPEATS = { waitMs: REPEAT_MS, copies: SILENCE_MS / REPEAT_MS };

/**
 * The connection to the cluster. Finds the master by multicast, keeps using it, and searches for the new master if it
 * stops responding. Requests wait while there is no master. They go only to a tracker that `OwnCluster` has accepted, never
 * to the group.
 */
export class ClusterLink {
  /** True if the user has named the instances. */
  readonly isNamed: boolean;
  readonly #sockets: ClusterSockets;
  readonly #own: OwnCluster;
  readonly #finder: ClusterSearch;
  readonly #transactions: UdpTransactions;
  readonly #limit = new ConcurrencyLimit(MAX_UNANSWERED, stopped);
  readonly #network: Network;
  readonly #scope: Scope;
  #master: Candidate | undefined;
  #hasFoundAny = false;
  #searching: Promise<void> | undefined;
  #renewing: Promise<void> | undefined;
  /**
   * Owns the search for the peer's own cluster, which runs while the peer uses another one, or an address on loopback.
   */
  #returning: Scope | undefined;
  /** Why the current search has not taken a tracker that answered. */
  #objection: string | undefined;
  #unidentified: PeerEndpoint | undefined;
  readonly #memory: TrackerMemory | undefined;
  readonly #onEvent: (event: LinkEvent) => void;
  #silentSinceMs: number | undefined;
  #outageTimer: Timer | undefined;
  #outages = 0;

  constructor(network: Network, lookup: ClusterLookup, onEvent: (event: LinkEvent) => void = () => {}) {
    this.#network = network;
    this.isNamed = lookup.instances !== undefined;
    this.#scope = network.scope.child();
    this.#silentSinceMs = this.#scope.clock.now();
    this.#transactions = new UdpTransactions(this.#scope);
    this.#memory = lookup.memory;
    this.#onEvent = onEvent;
    this.#sockets = new ClusterSockets(network, lookup, this.#transactions.receive);
    this.#own = new OwnCluster(lookup, this.#scope.clock);
    this.#finder = new ClusterSearch(network, this.#sockets, this.#transactions, this.#own, lookup.groupAloneMs);
  }

  /**
   * Opens the sockets for requests to the cluster. Does not wait for a reply.
   * @throws {TrackerError} BAD_INTERFACE or UNREACHABLE if no socket could be opened
   */
  open(): Promise<void> {
    return this.#sockets.refresh(this.#scope.signal);
  }

  /**
   * Tells the user that this peer uses another cluster than its own, or why it ignores one; undefined if neither is so.
   */
  get notice(): string | undefined {
    return this.#master ? this.#own.adoption : this.#objection;
  }

  /** A tracker that has answered the current search, but not yet the request for its identity. */
  get unidentified(): PeerEndpoint | undefined {
    return this.#unidentified;
  }

  /** The instance that replied last; undefined during a search. */
  get master(): PeerEndpoint | undefined {
    return this.#master?.endpoint;
  }

  /** Whether a tracker has answered the search, and is being checked. */
  get isPromising(): boolean {
    return this.#finder.isPromising;
  }

  /** True if an instance has ever replied. Otherwise no cluster can know of this peer. */
  get hasFoundAny(): boolean {
    return this.#hasFoundAny;
  }

  /** How often a master stopped responding or the cluster changed. The next tracker may know nothing of this peer. */
  get outages(): number {
    return this.#outages;
  }

  /** True if instances are asked by address, because the user named them or multicast does not work. */
  get isByAddress(): boolean {
    return this.#sockets.isByAddress || (this.#master !== undefined && this.#master.socket.toGroup === undefined);
  }

  /** Adds instances to ask, if they are asked by address. */
  learn(instances: readonly PeerEndpoint[]): void {
    this.#sockets.learn(instances);
  }

  /**
   * Waits until an instance replies.
   * @throws {TrackerError} STOPPED
   */
  async locate(signal: AbortSignal): Promise<PeerEndpoint> {
    const either = AbortSignal.any([signal, this.#scope.signal]);
    for (;;) {
      if (either.aborted) throw stopped(either);
      if (this.#master) return this.#master.endpoint;
      await withTimeout(this.#scope.clock, Number.POSITIVE_INFINITY, either, this.#search());
    }
  }

  /** Stops using the instance at this address until a search finds it again. */
  forget(endpoint: PeerEndpoint): void {
    if (this.#master?.endpoint === endpoint) this.#master = undefined;
  }

  /**
   * Repeats an announce until the cluster acknowledges it, however long that takes.
   * @throws {TrackerError} REFUSED, STOPPED; OTHER_NETWORK if the cluster is not among the audience
   */
  async announce(
    fields: AnnounceFields,
    signal: AbortSignal,
    swarm: Swarm = fields,
  ): Promise<{ readonly answer: AnnounceAnswer; readonly from: PeerEndpoint }> {
    const request = udpFields(fields, formatContentQuery(fields.content ?? {}));
    const write: Write = (ids, master) => {
      if (this.#mayKnow(master, swarm)) return encodeAnnounceRequest({ ...request, ...ids });
      throw new TrackerError('OTHER_NETWORK', 'the cluster is in a network where the content is not offered');
    };
    const { reply, from } = await this.#request('announce', write, Number.POSITIVE_INFINITY, signal);
    return { answer: udpAnswer(reply as ReplyTo<'announce'>), from };
  }

  /**
   * Asks how many peers the contents have. Waits while no tracker answers.
   * @param swarms at most MAX_SCRAPE_HASHES
   * @returns an entry for each, in the same order
   * @throws {TrackerError} REFUSED, STOPPED; NO_ANSWER if the tracker ignores such requests
   */
  async scrape(swarms: readonly Swarm[], signal: AbortSignal): Promise<readonly ScrapeEntry[]> {
    const write: Write = (ids, master) => {
      const infoHashes = swarms.map((swarm) => (this.#mayKnow(master, swarm) ? swarm.infoHash : NO_SWARM));
      return encodeScrapeRequest({ infoHashes, ...ids });
    };
    const { reply } = await this.#request('scrape', write, SCRAPE_TRIES, signal);
    return (reply as ReplyTo<'scrape'>).entries;
  }

  /** Requests in flight fail with STOPPED. */
  close(): void {
    void this.#scope.close(new TrackerError('STOPPED', 'the connection to the cluster was closed'));
    this.#sockets.close();
  }

  /** The master is known only when a request leaves, which may be in another network than it was made in. */
  #mayKnow({ host }: PeerEndpoint, { audience }: Swarm): boolean {
    return this.isNamed || (audience?.includes(host) ?? true);
  }

  /** @param tries masters that may ignore the request before it fails */
  #request(action: Action, write: Write, tries: number, signal: AbortSignal): Promise<UdpAnswer<Action>> {
    const either = AbortSignal.any([signal, this.#scope.signal]);
    return this.#limit.run(either, async () => {
      const transaction = this.#transactions.begin(action);
      const answered = this.#untilAnswered(transaction, write, tries, either);
      const answer = await answered.finally(() => this.#transactions.end(transaction));
      if (answer.reply.action !== 'error') return answer;
      throw new TrackerError('REFUSED', `the tracker refused: ${answer.reply.message}`);
    });
  }

  async #untilAnswered(transaction: UdpTransaction<Action>, write: Write, tries: number, signal: AbortSignal) {
    const { id: transactionId, answer } = transaction;
    for (let silent = 0; silent < tries;) {
      if (signal.aborted) throw stopped(signal);
      const master = this.#master;
      if (master === undefined) {
        const found = await withTimeout(this.#scope.clock, Number.POSITIVE_INFINITY, signal, answer, this.#search());
        if (found) return found;
      } else if (this.#scope.clock.now() - master.connectedAtMs >= CONNECTION_ID_MS) {
        await withTimeout(this.#scope.clock, Number.POSITIVE_INFINITY, signal, this.#renew(master));
      } else {
        const { socket, endpoint, connectionId } = master;
        const asking = { socket, endpoint, signal, ...REPEATS };
        const found = await transaction.ask(write({ connectionId, transactionId }, endpoint), asking);
        if (found) return found;
        this.#lost(master, 'it does not answer');
        silent++;
      }
    }
    throw new TrackerError('NO_ANSWER', 'the tracker does not answer such requests');
  }

  /**
   * Gets a new connection ID from the master. If it does not reply, or another cluster has taken its address, it is
   * considered gone.
   */
  #renew(master: Candidate): Promise<void> {
    this.#renewing ??= this.#scope
      .run((signal) => this.#connect(master, signal))
      .finally(() => {
        this.#renewing = undefined;
      });
    return this.#renewing;
  }

  async #connect(master: Candidate, signal: AbortSignal): Promise<void> {
    const asking = { socket: master.socket, endpoint: master.endpoint, signal, ...REPEATS };
    const answer = await this.#transactions.ask('connect', encodeConnectRequest, asking);
    const connection = answer && connectionOf(answer, this.#scope.clock.now());
    if (connection) {
      const identity = (await this.#finder.identify(connection, signal)) ?? {};
      const renewed = { ...master, ...connection, identity };
      if (this.#master === master && this.#own.objection(renewed, 0) === undefined) this.#use(renewed);
    }
    this.#lost(master, connection ? 'it is not shown to be of the same cluster' : 'it gave no new connection ID');
  }

  /** Searches until an instance is found. */
  #search(): Promise<void> {
    this.#searching ??= this.#scope
      .run(() => this.#find())
      .finally(() => {
        this.#searching = undefined;
      });
    return this.#searching;
  }

  async #find(): Promise<void> {
    this.#scope.logger.debug('searching for a tracker');
    void this.#returning?.close();
    const startedAtMs = this.#scope.clock.now();
    const told = new Set<string>();
    const accepts = (candidate: Candidate, isPending: boolean) => {
      this.#unidentified = isPending ? candidate.endpoint : undefined;
      // It may belong to the peer's own cluster, so neither warn about it nor adopt it as another one.
      if (isPending) return this.#own.objection(candidate, 0) === undefined;
      const silentMs = this.#scope.clock.now() - startedAtMs;
      const message = this.#own.objection(candidate, silentMs);
      if (message === undefined) return true;
      if (message !== this.#objection) this.#scope.logger.debug(message);
      this.#objection = message;
      if (silentMs < OUTAGE_MS || told.has(message) || told.size >= MAX_IGNORED_TOLD) return false;
      told.add(message);
      const { endpoint: tracker, identity } = candidate;
      this.#onEvent({ type: 'cluster ignored', tracker, cluster: identity.name ?? null, message });
      return false;
    };
    this.#use(await this.#finder.find({ scope: this.#scope, accepts, isFirst: !this.#hasFoundAny }));
  }

  /** Sends all requests to this instance from now on. */
  #use(master: Candidate): void {
    const { endpoint, socket, identity } = master;
    const silentMs = this.#silentSinceMs === undefined ? 0 : this.#scope.clock.now() - this.#silentSinceMs;
    const at = formatEndpoint(endpoint);
    const isRenewal = this.#master !== undefined && formatEndpoint(this.#master.endpoint) === at;
    if (!isRenewal) this.#scope.logger.debug(`using the tracker at ${at}, cluster ${identity.name ?? 'unknown'}`);
    this.#master = master;
    this.#hasFoundAny = true;
    this.#objection = undefined;
    this.#unidentified = undefined;
    this.#silentSinceMs = undefined;
    this.#outageTimer?.cancel();
    void this.#returning?.close();
    const change = this.#own.use(master);
    if (this.#own.adoption === undefined) {
      this.#finder.ownConnection = master;
      if (!staysHere(socket)) this.#memory?.add(endpoint, this.#sockets.isByAddress);
      if (identity.name === undefined) this.#scope.spawn(() => this.#learnName(master));
      if (this.#own.prefersNetwork && isLoopback(endpoint.host))
        this.#searchForBetter((scope) => this.#leaveLoopback(master, scope));
    } else {
      this.#searchForBetter((scope) => this.#returnFrom(master, scope));
    }
    if (change) this.#outages++;
    if (silentMs >= OUTAGE_MS) this.#onEvent({ type: 'tracker found', tracker: endpoint, silentMs });
    if (change) this.#onEvent(change);
  }

  /** Asks the peer's own cluster for its identity, which it was not asked for or did not tell in time. */
  async #learnName({ endpoint }: Candidate): Promise<void> {
    for (let tries = 0; tries < IDENTITY_TRIES; tries++) {
      const identity = await askIdentity(endpoint, this.#network, this.#scope.signal);
      if (identity !== undefined) return this.#own.learn(identity);
    }
  }

  /** Searches for the peer's own cluster while it uses another one. */
  async #returnFrom({ endpoint: except }: Candidate, scope: Scope): Promise<void> {
    const found = await this.#finder.find({ scope, accepts: (each) => this.#isOwn(each), except });
    if (!scope.isClosed) this.#use(found);
  }

  /** Searches for an address of the peer's own cluster in the network, because others get the address that a tracker sees. */
  async #leaveLoopback({ endpoint: except }: Candidate, scope: Scope): Promise<void> {
    const accepts = (each: Candidate, isPending: boolean) =>
      !isPending && !isLoopback(each.endpoint.host) && this.#isOwn(each);
    const found = await this.#finder.find({ scope, accepts, except, isFirst: true });
    if (scope.isClosed) return;
    this.#use(found);
    this.#outages++;
  }

  #isOwn(candidate: Candidate): boolean {
    return this.#own.isOwn(candidate.identity) && this.#own.objection(candidate, 0) === undefined;
  }

  #searchForBetter(search: (scope: Scope) => Promise<void>): void {
    const scope = this.#scope.child();
    this.#returning = scope;
    scope.spawn(() => search(scope));
  }

  /** Stops using the master, unless it was replaced already. */
  #lost(master: Candidate, reason: string): void {
    if (this.#master !== master) return;
    this.#scope.logger.debug(`leaving the tracker at ${formatEndpoint(master.endpoint)}: ${reason}`);
    this.#master = undefined;
    this.#outages++;
    this.#silentSinceMs = this.#scope.clock.now();
    const tell = () => this.#onEvent({ type: 'tracker lost', tracker: master.endpoint });
    this.#outageTimer?.cancel();
    this.#outageTimer = this.#scope.after(OUTAGE_MS, tell);
  }
}
