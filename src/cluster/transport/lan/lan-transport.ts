import { isLoopback } from '../../../net/address.ts';
import { CHORES_MS, chores } from '../../chores.ts';
import type { ClusterId, Incarnation, MemberId } from '../../consensus/identity.ts';
import { type Card, incarnationKey, isForeign, requireClusterName } from '../card.ts';
import { DatagramSeal, type Opened } from '../datagram-seal.ts';
import { ForeignClusters } from '../foreign-clusters.ts';
import {
  type DeathProof,
  type DisconnectReason,
  MAX_KIND,
  MAX_MESSAGE_BYTES,
  MAX_QUEUED_BYTES,
  type MemberTransport,
  noCounts,
  type Peer,
  patienceMs,
  requireDatagram,
  requireMessage,
  type TransportCounters,
  type TransportListener,
  type TransportOptions,
} from '../member-transport.ts';
import { RefusalLog } from '../refusal-log.ts';
import { ReplayWindow } from '../replay-window.ts';
import { MalformedError } from '../wire.ts';
import {
  ANNOUNCE_MS,
  ANNOUNCE_PAUSE_MS,
  FORGET_MS,
  GOODBYE_MS,
  HANDSHAKE_MS,
  INTRODUCE_MS,
  MULTICAST_LOST_MS,
  PULSE_MS,
  PULSE_SLACK,
  SILENT_MS,
  STABLE_MS,
  STALL_MS,
  STALLED_MS,
  STRANDED_TICKS,
} from './bounds.ts';
import { Connector, type LinkedAs, redialPauseMs } from './connector.ts';
import { DatagramSockets } from './datagram-sockets.ts';
import type { FramedConnection } from './frames.ts';
import {
  COPY,
  type DatagramOrigin,
  decodeGoodbye,
  decodeMembers,
  decodePulse,
  decodeReach,
  encodeGoodbye,
  encodeMembers,
  encodePulse,
  encodeReach,
  GOODBYE,
  MEMBERS,
  PULSE,
  REACH,
} from './handshake.ts';
import { Introductions, type IntroductionsHost, type MemberAddress } from './introductions.ts';
import { type DatagramWay, type KnownPeer, type Link, PeerBook } from './known-peer.ts';
import { MemberStreams } from './member-streams.ts';
import { OwnAddress } from './own-address.ts';
import { RepeatedDatagrams } from './repeated-datagrams.ts';

export interface LanOptions extends TransportOptions {
  /** An address of this machine that the other members can reach. Without a key it must be a loopback address. */
  readonly host: string;
  /** 0 selects a free port. */
  readonly port: number;
  readonly group?: string;
  readonly groupPort?: number;
  /** Members to ask where multicast does not reach. One is enough to find all others. */
  readonly members?: readonly MemberAddress[];
  /** The address where the others reach this instance, if it differs from `host` and `port`, as with NAT. */
  readonly advertise?: { readonly host: string; readonly port?: number | undefined };
}

export const DEFAULT_MEMBER_GROUP = '239.255.77.70';
export const DEFAULT_MEMBER_GROUP_PORT = 6970;

/**
 * Opens the transport for members that reach each other directly: discovery and datagrams by multicast, or by unicast where that does
 * not reach, and messages by TCP. See README.md.
 * @throws {TransportError} NO_KEY if the host is not loopback and there is no key; EINVAL if the name or host is invalid;
 *   otherwise the system's code
 * @throws {SocketError} if the group cannot be joined, and no other members are given
 */
export async function openLanTransport(options: LanOptions): Promise<MemberTransport> {
  const { clusterName, group = DEFAULT_MEMBER_GROUP, groupPort = DEFAULT_MEMBER_GROUP_PORT } = options;
  const address = await OwnAddress.find(options);
  requireClusterName(clusterName);
  const transport = new LanTransport(options, address);
  await transport.open(group, groupPort);
  return transport;
}

class LanTransport implements MemberTransport, IntroductionsHost {
  readonly self: Incarnation;
  readonly counters: TransportCounters = noCounts();
  readonly book = new PeerBook();
  readonly streams: MemberStreams;
  readonly handshakeMs: number;
  readonly #address: OwnAddress;
  readonly #silentMs: number;
  readonly #sealed: boolean;
  readonly #seal: DatagramSeal;
  readonly #codec = new RepeatedDatagrams();
  readonly #connector: Connector;
  readonly #introductions: Introductions;
  readonly #options: LanOptions;
  #introducedAt = 0;
  readonly #refusals: RefusalLog;
  #card: Card;
  /** Set by `open`. */
  #datagrams!: DatagramSockets;
  #listener: TransportListener | undefined;
  #stopTicks: (() => void) | undefined;
  #tickedAt = 0;
  #announcement: NodeJS.Timeout | undefined;
  #broadcastAt = Number.NEGATIVE_INFINITY;
  readonly #foreignClusters = new ForeignClusters();
  #closing: Promise<void> | undefined;

  constructor(options: LanOptions, address: OwnAddress) {
    const { clusterName, cluster, self, port, key, warn = () => {}, members = [] } = options;
    this.#options = options;
    this.self = self;
    this.#address = address;
    this.#card = { clusterName, cluster, incarnation: self, host: address.current, port };
    this.#sealed = key !== null;
    this.#seal = new DatagramSeal(options, clusterName);
    this.handshakeMs = patienceMs(HANDSHAKE_MS, options);
    this.#silentMs = patienceMs(SILENT_MS, options);
    this.streams = new MemberStreams(options, clusterName, this.counters, this.handshakeMs);
    this.#refusals = new RefusalLog(this.counters, warn);
    this.#connector = new Connector(this);
    this.#introductions = new Introductions(this, members);
  }

  async open(group: string, groupPort: number): Promise<void> {
    const { host, advertise, members = [], warn = () => {} } = this.#options;
    const port = await this.streams.listen(host, this.#card.port, (socket, proven) => {
      if (this.#listener === undefined || this.#closing) socket.destroy();
      else this.#connector.accept(socket, proven);
    });
    this.#card = { ...this.#card, port: advertise?.port ?? port };
    const groupHost = () => this.#address.multicastHost();
    const onDatagram = this.#hear.bind(this);
    const needed = members.length === 0 && advertise === undefined;
    const warnOf = (error: Error) => warn(`${error.message}; continuing without multicast`);
    try {
      const places = { group, groupPort, groupHost, host, port, onDatagram };
      this.#datagrams = await DatagramSockets.open(places, needed ? undefined : warnOf);
    } catch (error) {
      this.streams.close();
      throw error;
    }
  }

  get host(): string {
    return this.#card.host;
  }

  get port(): number {
    return this.#card.port;
  }

  start(listener: TransportListener): void {
    this.#listener = listener;
    this.#tickedAt = performance.now();
    this.#stopTicks = chores.add(() => this.#tick());
    this.#announce();
  }

  setCluster(cluster: ClusterId | null): void {
    this.#card = { ...this.#card, cluster };
    for (const peer of this.book.all) {
      if (peer.link !== null && isForeign(peer, this.#card)) this.#dismiss(peer);
      // A foreign peer may belong to the same cluster now. It is dialed when it is next heard.
      clearTimeout(peer.timer);
      peer.timer = undefined;
      peer.notBefore = 0;
    }
    if (this.#listener !== undefined) this.#announce();
  }

  send(to: MemberId | Incarnation, kind: number, body: Uint8Array): void {
    requireMessage(kind, body);
    const link = this.book.route(to, performance.now())?.link;
    if (!link) return;
    const queued = link.connection.queuedBytes;
    if (queued > 0 && queued + body.length > MAX_QUEUED_BYTES) {
      this.counters.messagesDropped++;
      return;
    }
    link.connection.send(kind, body);
    this.counters.messagesSent++;
  }

  queuedBytes(to: MemberId | Incarnation): number {
    return this.book.route(to, performance.now())?.link?.connection.queuedBytes ?? 0;
  }

  broadcast(body: Uint8Array): void {
    requireDatagram(body);
    if (this.#listener === undefined || this.#closing) return;
    this.#send(body);
  }

  introduce(host: string, port: number): void {
    if (this.isReachable(host)) this.#introductions.remember({ host, port });
  }

  peers(): readonly Peer[] {
    return [...this.book.linked];
  }

  get isWaitingToJoin(): boolean {
    return this.#introductions.isWaitingToJoin;
  }

  mayJoin(cluster: ClusterId): boolean {
    return this.#introductions.mayJoin(cluster);
  }

  get foreignMember(): Card | undefined {
    return this.#introductions.namedMembers.find((card) => isForeign(card, this.#card));
  }

  get isSearching(): boolean {
    return this.#introductions.isSearching;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#stopTicks?.();
    clearTimeout(this.#announcement);
    this.#datagrams.close();
    this.#introductions.close();
    // Stop listening before telling the peers, so that a peer that probes this address is refused.
    this.streams.close();
    this.#connector.close();
    const goodbyes = this.book.linked.map((peer) => {
      const { connection } = peer.link as Link;
      peer.link = null;
      return connection.goodbye(GOODBYE, encodeGoodbye('stopping'), GOODBYE_MS);
    });
    this.book.linked.length = 0;
    await Promise.all(goodbyes);
  }

  // The methods of ConnectorHost, for the connector.

  card(): Card {
    return this.#card;
  }

  origin(): DatagramOrigin {
    return { salt: this.#seal.salt, counter: this.#seal.counter };
  }

  isReachable(host: string): boolean {
    return this.#sealed || isLoopback(host);
  }

  linked(peer: KnownPeer, connection: FramedConnection, { dialed, ordinal, origin, from }: LinkedAs): void {
    const now = performance.now();
    const link: Link = {
      connection,
      since: now,
      dialed,
      ordinal,
      salt: Buffer.from(origin.salt).toString('latin1'),
      window: new ReplayWindow(origin.counter),
      ways: { multicast: new ReplayWindow(origin.counter), unicast: new ReplayWindow(origin.counter) },
      multicastAt: Number.NEGATIVE_INFINITY,
      toldReach: false,
      isStranded: false,
      strandedTicks: 0,
    };
    clearTimeout(peer.timer);
    peer.timer = undefined;
    peer.link = link;
    peer.wasLinked = true;
    peer.dead = false;
    peer.heardAt = now;
    peer.stuckDials = 0;
    if (from === peer.host || (isLoopback(from) && isLoopback(peer.host))) peer.provenAddress = peer.address;
    this.book.linked.push(peer);
    connection.promote(1 + MAX_MESSAGE_BYTES, {
      frame: (kind, body) => this.#frame(peer, link, kind, body),
      ended: (reason) => {
        if (peer.link === link) this.unlink(peer, reason);
      },
    });
    connection.send(REACH, encodeReach(false));
    this.#introduce();
    this.#listener?.connected(peer);
    // Two processes cannot listen on one address, so any other process that used to answer here is gone.
    if (!dialed) return;
    for (const other of this.book.all) {
      if (other !== peer && other.wasLinked && other.provenAddress === peer.address) {
        if (other.link !== null) this.unlink(other, 'replaced');
        this.died(other, 'superseded');
      }
    }
  }

  unlink(peer: KnownPeer, reason: DisconnectReason): void {
    const { link } = peer;
    if (link === null) return;
    const now = performance.now();
    // Without multicast, a restarted peer may have no other way to be found. After an outage, multicast may no longer reach it either.
    const isOutage = reason === 'silent' || reason === 'unreachable';
    if ((isOutage || !peer.hearsMulticast) && peer.provenAddress === peer.address) this.#introductions.remember(peer);
    peer.link = null;
    this.book.linked.splice(this.book.linked.indexOf(peer), 1);
    link.connection.destroy();
    if (reason === 'protocol') this.counters.connectionsBroken++;
    peer.failures = now - link.since < STABLE_MS ? peer.failures + 1 : 0;
    peer.notBefore = now + redialPauseMs(peer.failures);
    this.#listener?.disconnected(peer, reason);
    if (reason === 'stopped') this.died(peer, 'stopped');
    else if (reason !== 'replaced' && reason !== 'foreign') this.#connector.probe(peer);
  }

  died(peer: KnownPeer, proof: DeathProof): void {
    if (!peer.wasLinked || peer.dead || peer.link !== null) return;
    if (proof !== 'stopped' && peer.provenAddress !== peer.address) return;
    peer.dead = true;
    this.#listener?.died(peer, proof);
  }

  warn(message: string): void {
    this.#options.warn?.(message);
  }

  greet(host: string, port: number, done: (card: Card | undefined) => void): void {
    if (this.isReachable(host)) this.#connector.greet(host, port, done);
    else done(undefined);
  }

  /** The instance knows best where it is: its advertised name may have moved since it was last linked. */
  greeted(card: Card): void {
    const peer = this.book.get(card.incarnation);
    if (peer?.link === null && this.isReachable(card.host)) peer.card = card;
    this.#introduced(card);
  }

  /** A member, or the instance itself, says that it is at the address in the card. A dead peer is alive after all if it says so itself. */
  #introduced(card: Card): void {
    if (card.clusterName !== this.#card.clusterName || !this.isReachable(card.host) || card.port === 0) return;
    if (incarnationKey(card.incarnation) === incarnationKey(this.self)) return;
    if (isForeign(card, this.#card)) {
      this.foreign(card.cluster as ClusterId, card.host, card.port);
      return;
    }
    const now = performance.now();
    const peer = this.book.get(card.incarnation) ?? this.book.add(card, now);
    if (peer === undefined || peer.link !== null) return;
    peer.heardAt = now;
    if (!peer.wasLinked) peer.card = card;
    this.#connector.consider(peer, now);
  }

  foreign(cluster: ClusterId, host: string, port: number): void {
    if (this.#foreignClusters.isDue(cluster, performance.now())) this.#listener?.foreign(cluster, host, port);
  }

  #frame(peer: KnownPeer, link: Link, kind: number, body: Uint8Array): void {
    peer.heardAt = performance.now();
    link.isStranded = false;
    link.strandedTicks = 0;
    if (kind <= MAX_KIND) {
      this.counters.messagesReceived++;
      this.#listener?.message(peer, kind, body);
      return;
    }
    try {
      if (kind === PULSE) {
        raiseWindows(link, decodePulse(body));
        this.#listener?.pulse(peer);
      } else if (kind === COPY) this.#copied(peer, link, body);
      else if (kind === REACH) peer.hearsMulticast = decodeReach(body);
      else if (kind === MEMBERS) {
        for (const card of decodeMembers(body)) {
          // A member that introduces a dead peer has not noticed its death yet.
          if (!this.book.get(card.incarnation)?.dead) this.#introduced(card);
        }
      } else if (kind === GOODBYE) {
        this.unlink(peer, decodeGoodbye(body) === 'stopping' ? 'stopped' : 'foreign');
      } else throw new MalformedError(`unexpected frame ${kind} after the handshake`);
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      this.unlink(peer, 'protocol');
    }
  }

  /** Disconnects from a peer of another cluster. */
  #dismiss(peer: KnownPeer): void {
    const { connection } = peer.link as Link;
    void connection.goodbye(GOODBYE, encodeGoodbye('foreign'), GOODBYE_MS);
    this.unlink(peer, 'foreign');
    if (peer.cluster !== null) this.foreign(peer.cluster, peer.host, peer.port);
  }

  #hear(datagram: Uint8Array, from: string, way: DatagramWay): void {
    if (this.#listener === undefined || this.#closing) return;
    const opened = this.#seal.open(datagram);
    if (opened === 'own') return;
    this.counters.datagramsReceived++;
    if (opened === 'forged' || (!this.#sealed && !isLoopback(from))) {
      this.counters.datagramsForged++;
      return;
    }
    if (opened === 'malformed') {
      this.counters.datagramsMalformed++;
      return;
    }
    try {
      const { card, body } = this.#codec.decode(opened.salt, opened.content);
      if (this.isReachable(card.host)) this.#receive(card, opened, body, way);
      else this.counters.datagramsForged++;
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      this.counters.datagramsMalformed++;
    }
  }

  /**
   * Handles a well-formed datagram. It may be a replay, even from an earlier life of its sender, so without a link it is only a
   * hint whom to dial. A link proves that the sender is alive and tells which datagrams are new.
   */
  #receive(card: Card, { salt, counter }: Opened, body: Uint8Array | null, way: DatagramWay): void {
    if (card.clusterName !== this.#card.clusterName) {
      this.counters.datagramsOfOthers++;
      return;
    }
    if (incarnationKey(card.incarnation) === incarnationKey(this.self)) return;
    const now = performance.now();
    let peer = this.book.get(card.incarnation);
    if (peer === undefined) {
      peer = this.book.add(card, now);
      if (peer === undefined) {
        this.counters.peersTurnedAway++;
        return;
      }
      this.#announceSoon(now);
    }
    const { link } = peer;
    if (link === null) {
      peer.heardAt = now;
      // A card received over a link is more reliable than one from a datagram.
      if (!peer.wasLinked) peer.card = card;
      this.#connector.consider(peer, now);
      return;
    }
    // After a stall, this instance may read a handshake or pulses before the datagrams that waited meanwhile. Those are refused, but are
    // no attack.
    const mayRepeat = salt !== link.salt || link.ways[way].mayRepeat(counter);
    if (salt !== link.salt || !link.ways[way].accept(counter)) {
      if (mayRepeat) this.counters.datagramsReplayed++;
      return;
    }
    if (way === 'multicast') {
      link.multicastAt = now;
      this.#tellReach(link, true);
    }
    // The same datagram may have come another way already.
    if (!link.window.accept(counter)) return;
    peer.heardAt = now;
    if (now - link.connection.receivedAt > STALLED_MS) link.isStranded = true;
    this.#accept(peer, card, body);
  }

  /** Handles a datagram that a peer sent over its connection. */
  #copied(peer: KnownPeer, link: Link, datagram: Uint8Array): void {
    const opened = this.#seal.open(datagram);
    if (typeof opened === 'string' || opened.salt !== link.salt) throw new MalformedError('a copy of no datagram');
    const { card, body } = this.#codec.decode(opened.salt, opened.content);
    raiseWindows(link, opened.counter);
    if (link.window.accept(opened.counter)) this.#accept(peer, card, body);
    else this.#listener?.pulse(peer);
  }

  #accept(peer: KnownPeer, card: Card, body: Uint8Array | null): void {
    peer.card = card;
    if (isForeign(card, this.#card)) this.#dismiss(peer);
    else if (body !== null) this.#listener?.datagram(peer, body);
  }

  #tellReach(link: Link, reached: boolean): void {
    if (link.toldReach === reached) return;
    link.toldReach = reached;
    link.connection.send(REACH, encodeReach(reached));
  }

  /** Tells all peers of each other. Those that multicast does not reach have no other way to learn this. */
  #introduce(): void {
    this.#introducedAt = performance.now();
    const { linked } = this.book;
    if (linked.length < 2) return;
    for (const peer of linked) {
      const others = linked.filter((other) => other !== peer).map(({ card }) => card);
      peer.link?.connection.send(MEMBERS, encodeMembers(others));
    }
  }

  #tick(): void {
    const now = performance.now();
    const stalledMs = now - this.#tickedAt - CHORES_MS;
    this.#tickedAt = now;
    for (const peer of [...this.book.all]) {
      const { link } = peer;
      if (link === null) {
        if (peer.dial === null && now - peer.heardAt > FORGET_MS) this.book.remove(peer);
        continue;
      }
      const { connection } = link;
      // Messages that arrived during the stall may still be waiting to be read, so it does not count as silence.
      if (stalledMs > STALL_MS) {
        connection.receivedAt = Math.min(connection.receivedAt + stalledMs, now);
        link.isStranded = false;
        link.strandedTicks = 0;
      } else if (now - link.multicastAt > MULTICAST_LOST_MS) this.#tellReach(link, false);
      if (now - connection.sentAt >= PULSE_MS && connection.queuedBytes === 0) {
        connection.send(PULSE, encodePulse(this.#seal.counter));
      }
      if (link.isStranded) link.strandedTicks++;
      link.isStranded = false;
      const silentMs = now - connection.receivedAt;
      if (silentMs > this.#silentMs || link.strandedTicks >= STRANDED_TICKS) this.unlink(peer, 'silent');
    }
    this.counters.datagramsUnsent = this.#datagrams.unsent;
    if (this.#address.follow(now, this.book.linked.length === 0)) {
      this.#card = { ...this.#card, host: this.#address.current };
    }
    this.#introductions.tick(now);
    if (now - this.#introducedAt >= INTRODUCE_MS) {
      if (this.book.linked.some(({ connection }) => connection === 'unicast')) this.#introduce();
      else this.#introducedAt = now;
    }
    if (now - this.#broadcastAt >= ANNOUNCE_MS) this.#announce();
    this.#refusals.tick(now);
  }

  #announce(): void {
    this.#send(null);
  }

  /** Announces this instance soon, so that a new member need not wait for the next datagram. */
  #announceSoon(now: number): void {
    if (this.#announcement !== undefined) return;
    this.#announcement = setTimeout(
      () => {
        this.#announcement = undefined;
        this.#announce();
      },
      Math.max(0, this.#broadcastAt + ANNOUNCE_PAUSE_MS - now),
    );
  }

  #send(body: Uint8Array | null): void {
    this.#datagrams.send(this.#seal.seal(this.#codec.encode({ card: this.#card, body })), this.book.all);
    this.#broadcastAt = performance.now();
    this.counters.datagramsSent++;
  }
}

/** The peer has proven that it sent the datagram with this counter. Much older ones were held back on the way. */
function raiseWindows({ window, ways }: Link, counter: number): void {
  for (const each of [window, ways.multicast, ways.unicast]) each.raise(counter - PULSE_SLACK);
}
