import { setTimeout as sleep } from 'node:timers/promises';
import { CHORES_MS, chores } from '../../chores.ts';
import type { ClusterId, Incarnation, MemberId } from '../../consensus/identity.ts';
import { type Card, incarnationKey, isForeign, requireClusterName } from '../card.ts';
import { DatagramSeal } from '../datagram-seal.ts';
import { ForeignClusters } from '../foreign-clusters.ts';
import {
  type DisconnectReason,
  FOREIGN_REPORT_MS,
  MAX_KIND,
  MAX_QUEUED_BYTES,
  type MemberTransport,
  noCounts,
  type Peer,
  patienceMs,
  requireDatagram,
  requireMessage,
  type TransportCounters,
  TransportError,
  type TransportListener,
  type TransportOptions,
} from '../member-transport.ts';
import { RefusalLog } from '../refusal-log.ts';
import { MalformedError } from '../wire.ts';
import {
  ALONE_AT_FIRST_MS,
  ALONE_MS,
  ANNOUNCE_MS,
  BROKER_SILENT_MS,
  FORGET_MS,
  GOODBYE_MS,
  SILENT_MS,
  STALL_MS,
} from './bounds.ts';
import { type BrokerLogin, isLocalBroker, parseBroker } from './broker-address.ts';
import type { BrokerConnection } from './broker-connection.ts';
import { BrokerKeeper } from './broker-keeper.ts';
import type { Frame } from './frame-queue.ts';
import { type KnownPeer, KnownPeers } from './known-peers.ts';
import { LinkSeal, linkSecrets, type Part, readHead } from './link-seal.ts';
import { MemberLink } from './member-link.ts';
import {
  decodeAnnouncement,
  decodeGoodbye,
  decodeGreeting,
  encodeAnnouncement,
  encodeGoodbye,
  encodeGreeting,
  GOODBYE,
  type Greeting,
  type SessionName,
} from './messages.ts';
import { Presence } from './presence.ts';

export interface JmsOptions extends TransportOptions {
  /** The address of this instance that `status` and the pages show. Members do not connect to it. */
  readonly host: string;
  /** URLs of the brokers, see `parseBroker`. They belong together, or stand in for each other. */
  readonly brokers: readonly string[];
  readonly login?: BrokerLogin | undefined;
  /** Certificates of the authorities to trust instead of the system's, as PEM. */
  readonly ca?: string | undefined;
}

/**
 * Opens the transport through a JMS broker. It connects when it is started, and waits for a broker that is missing. See README.md.
 * @throws {TransportError} EINVAL if a URL or the name is invalid; NO_KEY if other machines can reach a broker and there is no key
 */
export function openJmsTransport(options: JmsOptions): MemberTransport {
  const { clusterName, key } = options;
  const brokers = options.brokers.map(parseBroker);
  if (brokers.length === 0) throw new TransportError('EINVAL', 'give the URL of a broker (--broker)');
  const open = brokers.find((broker) => !isLocalBroker(broker));
  if (key === null && open !== undefined) {
    throw new TransportError(
      'NO_KEY',
      `${open.url} can be reached from other machines: give the cluster a key (--key-file)`,
    );
  }
  requireClusterName(clusterName);
  return new JmsTransport(options);
}

class JmsTransport implements MemberTransport {
  readonly self: Incarnation;
  readonly host: string;
  /** Members need no port. */
  readonly port = 0;
  readonly counters: TransportCounters = noCounts();
  readonly #options: JmsOptions;
  readonly #secrets: readonly Buffer[];
  readonly #seal: DatagramSeal;
  readonly #keeper: BrokerKeeper;
  readonly #refusals: RefusalLog;
  readonly #brokerCount: number;
  readonly #peers = new KnownPeers();
  #card: Card;
  #sessions = 0;
  /** Null while there is no broker. */
  #presence: Presence | null = null;
  #listener: TransportListener | undefined;
  #stopTicks: (() => void) | undefined;
  #tickedAt = 0;
  #broadcastAt = 0;
  /** Links with frames to send at the end of this turn of the event loop. */
  readonly #unsent = new Set<MemberLink>();
  readonly #foreignClusters = new ForeignClusters();
  #closing: Promise<void> | undefined;

  constructor(options: JmsOptions) {
    const { clusterName, cluster, self, host, brokers, login, ca, warn = () => {} } = options;
    this.#options = options;
    this.self = self;
    this.host = host;
    this.#card = { clusterName, cluster, incarnation: self, host, port: this.port };
    this.#secrets = linkSecrets(options, clusterName);
    this.#seal = new DatagramSeal(options, clusterName);
    this.#refusals = new RefusalLog(this.counters, warn);
    this.#brokerCount = brokers.length;
    this.#keeper = new BrokerKeeper({
      brokers: brokers.map(parseBroker),
      access: { login, ca },
      onOpened: (connection) => this.#arrive(connection),
      onLost: () => this.#leave(),
      warn,
    });
  }

  start(listener: TransportListener): void {
    this.#listener = listener;
    this.#tickedAt = performance.now();
    this.#stopTicks = chores.add(() => this.#tick());
    void this.#keeper.run();
  }

  setCluster(cluster: ClusterId | null): void {
    this.#card = { ...this.#card, cluster };
    for (const peer of this.#peers.all) {
      if (peer.link?.up && isForeign(peer, this.#card)) this.#dismiss(peer);
      // A foreign peer may belong to the same cluster now.
      else if (!peer.link?.up) peer.link?.greetSoon();
    }
    this.#announce(null);
  }

  send(to: MemberId | Incarnation, kind: number, body: Uint8Array): void {
    requireMessage(kind, body);
    const link = this.#peers.route(to, performance.now());
    if (link === undefined) return;
    if (link.queuedBytes > 0 && link.queuedBytes + body.length > MAX_QUEUED_BYTES) {
      this.counters.messagesDropped++;
      return;
    }
    link.queue(kind, body);
    this.counters.messagesSent++;
    if (this.#unsent.size === 0) queueMicrotask(() => this.#flush());
    this.#unsent.add(link);
  }

  queuedBytes(to: MemberId | Incarnation): number {
    return this.#peers.route(to, performance.now())?.queuedBytes ?? 0;
  }

  broadcast(body: Uint8Array): void {
    requireDatagram(body);
    this.#announce(body);
  }

  peers(): readonly Peer[] {
    return [...this.#peers.linked];
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#stopTicks?.();
    const links = this.#peers.linked.map(({ link }) => link!);
    this.#peers.linked.length = 0;
    for (const link of links) {
      link.queue(GOODBYE, encodeGoodbye('stopping'));
      link.flush();
    }
    // Slow peers may have to make room first.
    const deadline = performance.now() + GOODBYE_MS;
    while (
      this.#presence !== null &&
      links.some(({ queuedBytes }) => queuedBytes > 0) &&
      performance.now() < deadline
    ) {
      await sleep(1);
    }
    await this.#keeper.close();
  }

  // ---- The broker ----

  /** Begins a session: from now on, others can find this instance. */
  async #arrive(connection: BrokerConnection): Promise<void> {
    const since = performance.now();
    const presence = new Presence(connection, ++this.#sessions, {
      clusterName: this.#card.clusterName,
      self: this.self,
      onHeard: (message) => this.#hear(message),
      onReceived: (message) => this.#receive(message),
      // Announce this instance immediately. After that, follow the clock.
      onReady: () => {
        if (this.#broadcastAt < since) this.#announce(null);
      },
    });
    await presence.begin();
    this.#presence = presence;
  }

  /** The connection to the broker has ended, and all links with it. */
  #leave(): void {
    this.#presence = null;
    for (const peer of this.#peers.all) {
      if (peer.link?.up) this.#unlink(peer, 'unreachable');
      this.#peers.detach(peer);
    }
  }

  #announce(body: Uint8Array | null): void {
    const presence = this.#presence;
    if (presence === null || this.#closing) return;
    const { session } = presence;
    if (!presence.tellAll(this.#seal.seal(encodeAnnouncement({ card: this.#card, session, body })))) {
      this.counters.datagramsUnsent++;
      return;
    }
    this.#broadcastAt = performance.now();
    this.counters.datagramsSent++;
  }

  /** Leaves a broker that has stopped responding, or where nobody else is. */
  #watchBroker(presence: Presence, now: number): void {
    const silentMs = patienceMs(BROKER_SILENT_MS, this.#options);
    const stayMs = this.#keeper.atFirst ? ALONE_AT_FIRST_MS : ALONE_MS;
    // Linked peers may only be stalled.
    const aloneMs = this.#peers.linked.length > 0 ? patienceMs(stayMs, this.#options) : stayMs;
    if (presence.silentMs(now) > silentMs) this.#keeper.moveOn(`has delivered nothing for ${silentMs / 1_000} s`);
    else if (this.#brokerCount > 1 && now - presence.companyAt > aloneMs) this.#keeper.moveOn();
  }

  // ---- What arrives ----

  /** Handles a message to all members. */
  #hear(message: Uint8Array): void {
    const presence = this.#presence;
    const opened = this.#seal.open(message);
    if (presence === null || this.#closing) return;
    const now = performance.now();
    if (opened === 'own') {
      presence.heardSelf(now);
      return;
    }
    this.counters.datagramsReceived++;
    if (opened === 'forged') this.counters.datagramsForged++;
    else if (opened === 'malformed') this.counters.datagramsMalformed++;
    else {
      const announcement = this.#decoded(decodeAnnouncement, opened.content);
      if (announcement === undefined) return;
      const { card, session, body } = announcement;
      const peer = this.#meet(card, session, now);
      if (peer !== undefined) this.#heard(peer, card, opened.counter, body, now);
    }
  }

  /**
   * Handles an announcement. It may be repeated, and even come from an earlier session. So without a link it only suggests whom to
   * greet, and with one it must be newer than the last.
   */
  #heard(peer: KnownPeer, card: Card, counter: number, body: Uint8Array | null, now: number): void {
    const link = peer.link!;
    if (!link.up) {
      peer.heardAt = now;
      if (link.mayGreet(now))
        this.#greet(link, false, now, isForeign(card, this.#card) ? FOREIGN_REPORT_MS : undefined);
      return;
    }
    if (counter <= peer.datagrams) {
      this.counters.datagramsReplayed++;
      return;
    }
    peer.datagrams = counter;
    // After a stall, a greeting may overtake the announcements that waited at the broker. Those are outdated, but are no attack.
    if (counter <= peer.datagramsBeforeLink) return;
    peer.heardAt = now;
    peer.card = card;
    if (isForeign(card, this.#card)) this.#dismiss(peer);
    else if (body !== null) this.#listener?.datagram(peer, body);
  }

  /** Handles a message to this member. */
  #receive(message: Uint8Array): void {
    const presence = this.#presence;
    if (presence === null) return;
    const now = performance.now();
    const head = readHead(message);
    if (head === undefined) {
      this.counters.datagramsMalformed++;
      return;
    }
    // Meant for an earlier session, or for another run of this member.
    if (!head.to.every((byte, i) => byte === presence.session.publicKey[i])) return;
    const known = this.#peers.withSession(head.session);
    const seal = known?.link?.seal ?? this.#sealWith(head.session);
    const content = seal?.open(message);
    if (seal === undefined || content === undefined) {
      this.counters.datagramsForged++;
      return;
    }
    if (!head.greeting) {
      if (known?.link?.up) this.#take(known, known.link, head, content, now);
      return;
    }
    if (this.#closing) return;
    const greeting = this.#decoded(decodeGreeting, content);
    if (greeting === undefined) return;
    const session = { number: greeting.number, publicKey: head.session.slice() };
    const peer = this.#meet(greeting.card, session, now, seal);
    if (peer !== undefined) this.#greeted(peer, peer.link!, head, greeting, now);
  }

  /** Returns the peer, with a link to this session; undefined if it is none, or has a newer session. */
  #meet(card: Card, session: SessionName, now: number, seal?: LinkSeal): KnownPeer | undefined {
    const presence = this.#presence!;
    if (card.clusterName !== this.#card.clusterName) {
      this.counters.datagramsOfOthers++;
      return undefined;
    }
    if (incarnationKey(card.incarnation) === incarnationKey(this.self)) return undefined;
    presence.companyAt = now;
    const peer = this.#peers.meet(card, now);
    if (peer === undefined) {
      this.counters.peersTurnedAway++;
      return undefined;
    }
    const { link } = peer;
    if (link !== null && Buffer.compare(link.session.publicKey, session.publicKey) === 0) return peer;
    if (peer.stopped || (link !== null && session.number <= link.session.number)) return undefined;
    const newSeal = seal ?? this.#sealWith(session.publicKey);
    if (newSeal === undefined) return undefined;
    if (link?.up) this.#unlink(peer, 'replaced');
    const publisher = presence.publisherTo(card.incarnation, () => created.flush());
    const created = new MemberLink(session, newSeal, publisher);
    this.#peers.attach(peer, created);
    return peer;
  }

  /** Handles a greeting. It proves that its sender holds the key, and that this session of it exists now. */
  #greeted(peer: KnownPeer, link: MemberLink, { round, counter }: Part, greeting: Greeting, now: number): void {
    if (counter <= link.greeted) return;
    link.greeted = counter;
    if (round < link.round) {
      // The peer does not know yet that the link went down.
      this.#greet(link, false, now);
      return;
    }
    if (round > link.round) {
      if (link.up) this.#unlink(peer, 'replaced');
      link.restart(round);
    }
    peer.card = greeting.card;
    peer.heardAt = now;
    if (isForeign(peer, this.#card)) {
      if (link.up) this.#dismiss(peer);
      else if (!greeting.heard) this.#greet(link, true, now, FOREIGN_REPORT_MS);
      this.#foreign(peer);
      return;
    }
    if (!greeting.heard) this.#greet(link, true, now);
    if (link.up) return;
    link.up = true;
    peer.datagramsBeforeLink = Math.max(peer.datagramsBeforeLink, greeting.datagrams);
    this.#peers.linked.push(peer);
    this.#listener?.connected(peer);
  }

  /** Handles a chunk of a link that is up. */
  #take(peer: KnownPeer, link: MemberLink, head: Part, content: Uint8Array, now: number): void {
    if (head.round !== link.round) return;
    const frames = this.#decoded((bytes) => link.receive(head, bytes), content);
    // While this instance stops, only the acknowledgement matters.
    if (this.#closing) return;
    if (frames === undefined) this.#violated(peer);
    else if (frames === 'repeated') this.counters.datagramsReplayed++;
    else if (frames === 'lost') {
      this.#unlink(peer, 'unreachable');
      this.#greet(link, false, now);
    } else {
      peer.heardAt = now;
      if (frames.length === 0) this.#listener?.pulse(peer);
      for (const frame of frames) {
        this.#handle(peer, frame);
        // The link may have gone down, or this instance may be stopping.
        if (!link.up || link.round !== head.round || this.#closing) return;
      }
    }
  }

  #handle(peer: KnownPeer, { kind, body }: Frame): void {
    if (kind <= MAX_KIND) {
      this.counters.messagesReceived++;
      this.#listener?.message(peer, kind, body);
      return;
    }
    const goodbye = kind === GOODBYE ? decodeGoodbye(body) : undefined;
    if (goodbye === undefined) this.#violated(peer);
    else if (goodbye === 'foreign') this.#unlink(peer, 'foreign');
    else {
      peer.stopped = true;
      this.#unlink(peer, 'stopped');
      this.#peers.detach(peer);
      this.#listener?.died(peer, 'stopped');
    }
  }

  #violated(peer: KnownPeer): void {
    this.counters.connectionsBroken++;
    this.#unlink(peer, 'protocol');
    peer.link?.greetLater(performance.now());
  }

  // ---- Links ----

  #sealWith(publicKey: Uint8Array): LinkSeal | undefined {
    try {
      return new LinkSeal(this.#secrets, this.#presence!.session, publicKey);
    } catch {
      return undefined;
    }
  }

  #greet(link: MemberLink, heard: boolean, now: number, pauseMs?: number): void {
    const { number } = this.#presence!.session;
    link.greet(encodeGreeting({ card: this.#card, number, datagrams: this.#seal.counter, heard }), now, pauseMs);
  }

  #unlink(peer: KnownPeer, reason: DisconnectReason): void {
    peer.link!.restart();
    this.#peers.linked.splice(this.#peers.linked.indexOf(peer), 1);
    if (!this.#closing) this.#listener?.disconnected(peer, reason);
  }

  /** Disconnects from a peer of another cluster. */
  #dismiss(peer: KnownPeer): void {
    const link = peer.link!;
    link.queue(GOODBYE, encodeGoodbye('foreign'));
    link.flush();
    this.#unlink(peer, 'foreign');
    this.#foreign(peer);
  }

  #foreign({ cluster, host }: KnownPeer): void {
    if (cluster === null || !this.#foreignClusters.isDue(cluster, performance.now())) return;
    this.#listener?.foreign(cluster, host);
  }

  #flush(): void {
    for (const link of this.#unsent) link.flush();
    this.#unsent.clear();
  }

  /** Returns undefined, and counts the message, if it is malformed. */
  #decoded<T>(decode: (content: Uint8Array) => T, content: Uint8Array): T | undefined {
    try {
      return decode(content);
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      this.counters.datagramsMalformed++;
      return undefined;
    }
  }

  #tick(): void {
    const now = performance.now();
    const stalled = now - this.#tickedAt > CHORES_MS + STALL_MS;
    this.#tickedAt = now;
    const presence = this.#presence;
    if (stalled) {
      // What arrived during the stall may still be waiting to be read.
      for (const peer of this.#peers.linked) peer.heardAt = now;
      presence?.excuse(now);
    }
    for (const peer of this.#peers.all) {
      if (peer.link?.up) {
        peer.link.tick(now);
        if (now - peer.heardAt > patienceMs(SILENT_MS, this.#options)) this.#unlink(peer, 'silent');
      } else if (now - peer.heardAt > FORGET_MS) this.#peers.forget(peer);
    }
    if (presence !== null) this.#watchBroker(presence, now);
    if (now - this.#broadcastAt >= ANNOUNCE_MS) this.#announce(null);
    this.#refusals.tick(now);
  }
}
