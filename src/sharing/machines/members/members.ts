import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { SilentConnections } from '../../../net/tcp/silent-connections.ts';
import type { PeerLink, PeerLinkEvents, PeerTransport } from '../../../peer/base/transport/peer-transport.ts';
import type { Audience } from '../../../peer/discovery/network/audience.ts';
import { Candidates, type KnownPeer } from '../../../peer/swarm/connecting/candidates.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { MemberIntroductions } from './member-introductions.ts';
import { MemberLink, type MemberLinkOwner } from './member-link.ts';
import type { MemberMessage, SwarmFormat } from './member-messages.ts';

/** A member connects to others until it has this many. Others may connect to it besides. */
export const WANTED_NEIGHBOURS = 3;
/** With more than this, a member closes connections of its own that it can spare. */
export const ENOUGH_NEIGHBOURS = 2 * WANTED_NEIGHBOURS;
const MAX_CONNECTING = 16;
/** Many addresses belong to members that are off, or behind a firewall. */
const CONNECT_MS = 4_000;
/**
 * A member whose neighbours all stopped responding may have lost its network. It tries them again this often, for this long.
 */
const CUT_OFF = { everyMs: 3_000, forMs: 60 * 60 * 1_000 };

type Closable = Pick<MemberLink<MemberMessage>, 'close'>;

/** What several swarms of a peer have in common. */
export interface SwarmHost {
  readonly peerId: Uint8Array;
  /** The port on which this peer listens. */
  readonly port: number;
  readonly transport: Pick<PeerTransport, 'connect'>;
  /** Opens the firewall of this machine. */
  readonly admit?: (endpoint: PeerEndpoint) => void;
  /** Returns the networks in which a swarm may be met. Default: all. */
  readonly audience?: (() => Audience | undefined) | undefined;
  /** See `PeerSources`. */
  readonly isTrackerNamed?: boolean | undefined;
  /** Limits the connections that others have opened. */
  readonly incoming: SilentConnections<Closable>;
}

/** @param most connections that others may have open at a time, in all swarms of this host */
export function swarmHost(peer: Omit<SwarmHost, 'incoming'>, most: number): SwarmHost {
  const limits = { total: most, perSource: Math.ceil(most / 2) };
  return { ...peer, incoming: new SilentConnections(limits, (member) => member.close('too many are connected')) };
}

export interface MembersEvents<Message extends MemberMessage> {
  /** A connection was opened, and needs our state. */
  opened(member: MemberLink<Message>): void;
  received(member: MemberLink<Message>, message: Message): void;
  closed(member: MemberLink<Message>): void;
}

/** The connections of one member to others of its swarm, and the addresses for more. */
export class Members<Message extends MemberMessage> implements MemberLinkOwner<Message> {
  readonly format: SwarmFormat<Message>;
  readonly clock: Clock;
  readonly infoHash: Uint8Array;
  readonly peerId: Uint8Array;
  /** Oldest first. */
  readonly all = new Set<MemberLink<Message>>();
  readonly #host: SwarmHost;
  readonly #events: MembersEvents<Message>;
  readonly #introductions: MemberIntroductions<Message>;
  readonly #candidates = new Candidates();
  /** The candidates that were not tried since they turned up. One of them may be the publisher. */
  readonly #untried = new Set<string>();
  /** The candidate of each connection that we opened. */
  readonly #dialled = new Map<MemberLink<Message>, PeerEndpoint>();
  readonly #scope: Scope;
  #connecting = 0;
  /** The last neighbours that stopped responding. */
  #silent: { readonly peer: KnownPeer; readonly sinceMs: number }[] = [];
  #retryAtMs = 0;

  /** @param scope the connections end with it */
  constructor(
    infoHash: Uint8Array,
    format: SwarmFormat<Message>,
    host: SwarmHost,
    events: MembersEvents<Message>,
    scope: Scope,
  ) {
    this.format = format;
    this.#scope = scope;
    this.clock = scope.clock;
    this.infoHash = infoHash;
    this.peerId = host.peerId;
    this.#host = host;
    this.#events = events;
    this.#introductions = new MemberIntroductions(scope);
    scope.signal.addEventListener('abort', () => this.#closeAll('this peer leaves the swarm'));
  }

  /** The members that have sent their state. */
  get greeted(): MemberLink<Message>[] {
    return [...this.all].filter(({ state }) => state);
  }

  /** The number of different peers among them. */
  get count(): number {
    return new Set(this.greeted.map(({ id }) => id)).size;
  }

  get hasUntried(): boolean {
    return this.#untried.size > 0;
  }

  add(peers: readonly KnownPeer[]): void {
    // Members that all chose the first or the last ones would form a star or a chain.
    const drawn = peers.map((peer) => ({ peer, lot: this.#scope.random.next() })).sort((a, b) => a.lot - b.lot);
    for (const { peer } of drawn) {
      const isNew = this.#candidates.add(peer) || (peer.isWaiting && this.#candidates.has(peer));
      if (isNew && !this.#isConnectedTo(peer)) this.#untried.add(formatEndpoint(peer));
    }
    this.connect(WANTED_NEIGHBOURS - this.all.size - this.#connecting);
  }

  /** See `PeerContent.allowsLink`. */
  allowsLink(host: string, isIncoming: boolean): boolean {
    return this.#host.isTrackerNamed || (this.#host.audience?.()?.allowsLink(host, isIncoming) ?? true);
  }

  /** Takes over a link that another member has opened. */
  accept(link: PeerLink): PeerLinkEvents {
    const member = new MemberLink(link, this);
    this.#log(link.remote, 'accepted');
    this.#host.incoming.enter(member, link.remote.host);
    this.all.add(member);
    this.#events.opened(member);
    return member;
  }

  /** Connects to at most this many more candidates, the untried ones first. */
  connect(count: number): void {
    const nowMs = this.clock.now();
    const isFree = (each: PeerEndpoint) => !this.#isConnectedTo(each) && this.allowsLink(each.host, false);
    const isUntried = (each: PeerEndpoint) => this.#untried.has(formatEndpoint(each)) && isFree(each);
    for (let left = count; left > 0 && this.#connecting < MAX_CONNECTING && !this.#scope.isClosed; left--) {
      const untried = this.#candidates.next(nowMs, isUntried);
      if (!untried) this.#untried.clear();
      const endpoint = untried ?? this.#candidates.next(nowMs, isFree);
      if (!endpoint) return;
      this.#untried.delete(formatEndpoint(endpoint));
      this.#scope.spawn((signal) => this.#connectTo(endpoint, signal));
    }
  }

  /**
   * Pending connection attempts do not count as neighbours here, so a dead address delays the others by only one tick.
   */
  tick(nowMs: number): void {
    for (const member of this.all) member.tick(nowMs);
    this.connect(WANTED_NEIGHBOURS - this.count);
    if (this.count > 0 || nowMs < this.#retryAtMs) return;
    this.#retryAtMs = nowMs + CUT_OFF.everyMs;
    this.add(this.#silent.filter(({ sinceMs }) => nowMs - sinceMs < CUT_OFF.forMs).map(({ peer }) => peer));
  }

  /**
   * After a sleep or a move, connections may be dead without any error. Reconnecting is faster than waiting for their
   * timeouts.
   */
  moved(): void {
    this.#closeAll('this machine has moved or slept');
    this.#candidates.retryAll();
  }

  received(member: MemberLink<Message>, message: Message): void {
    if (member.id === formatInfoHash(this.peerId)) {
      // Trackers return our own address too.
      const own = this.#dialled.get(member);
      if (own) this.#candidates.forget(own);
      member.close('it is this peer');
      return;
    }
    const { endpoint } = member;
    if (endpoint && member.link.incoming) this.#candidates.add(endpoint);
    this.#events.received(member, message);
    if (message.state) this.#closeTwin(member);
    if (!this.all.has(member)) return;
    if (message.state) this.#introductions.greet(member, this.all);
    if (message.members) this.#addIntroduced(this.#introductions.accept(member, message.members));
  }

  closed(member: MemberLink<Message>, reason: string): void {
    this.#log(member.link.remote, `disconnected: ${reason}`);
    const endpoint = this.#dialled.get(member);
    if (endpoint && member.state) this.#candidates.ended(this.clock.now(), endpoint, true);
    // A member that has hung up may be restarting, so try it again sooner than one that we could spare.
    if (endpoint && (!member.state || member.hasHungUp)) this.#candidates.ended(this.clock.now(), endpoint, false);
    if (member.hasTimedOut && member.state && member.endpoint) {
      const silent = { peer: { ...member.endpoint, isWaiting: true }, sinceMs: this.clock.now() };
      this.#silent = [...this.#silent, silent].slice(-ENOUGH_NEIGHBOURS);
    }
    this.#dialled.delete(member);
    this.#host.incoming.leave(member);
    this.all.delete(member);
    if (!this.#scope.isClosed) this.#events.closed(member);
  }

  #addIntroduced(endpoints: readonly PeerEndpoint[]): void {
    for (const endpoint of endpoints) this.#host.admit?.(endpoint);
    this.add(endpoints.map((endpoint) => ({ ...endpoint, isFromPeer: true })));
  }

  /**
   * If both members have connected, the one with the smaller ID closes its connection. A copied ID at another address
   * closes nothing.
   */
  #closeTwin(member: MemberLink<Message>): void {
    const { id, link } = member;
    const twin = this.greeted.find(
      (other) =>
        other.id === id && other.link.incoming !== link.incoming && other.link.remote.host === link.remote.host,
    );
    if (twin && this.all.has(member) && formatInfoHash(this.peerId) < id!)
      (link.incoming ? twin : member).close('it is connected twice');
  }

  #closeAll(reason: string): void {
    for (const member of this.all) member.close(reason);
  }

  #log(endpoint: PeerEndpoint, text: string): void {
    this.#scope.logger.debug(
      `${this.format.name} ${formatInfoHash(this.infoHash).slice(0, 8)}: ${formatEndpoint(endpoint)} ${text}`,
    );
  }

  #isConnectedTo({ host, port }: PeerEndpoint): boolean {
    return this.all.values().some(({ endpoint }) => endpoint?.host === host && endpoint.port === port);
  }

  async #connectTo(endpoint: PeerEndpoint, signal: AbortSignal): Promise<void> {
    this.#connecting++;
    const options = { infoHash: this.infoHash, timeoutMs: CONNECT_MS, signal };
    const link = await this.#host.transport
      .connect(endpoint, options)
      .catch((error) => void this.#log(endpoint, `not reached: ${error.message}`));
    this.#connecting--;
    if (!link || signal.aborted) {
      link?.close();
      this.#candidates.ended(this.clock.now(), endpoint, false);
      return;
    }
    const member = new MemberLink(link, this);
    this.#log(endpoint, 'connected');
    this.#dialled.set(member, endpoint);
    this.all.add(member);
    this.#events.opened(member);
    link.start(member);
  }
}
