import type { Introduction } from '../../bittorrent/introductions.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { ExchangedPeer } from '../../bittorrent/peer-exchange.ts';
import { peerPriority } from '../../bittorrent/peer-priority.ts';
import type { Block } from '../../bittorrent/peer-wire.ts';
import type { Scope } from '../../runtime/scope.ts';
import { isSwarmkeeper } from '../base/new-peer-id.ts';
import { describeLink, type PeerLink, type PeerTransport } from '../base/transport/peer-transport.ts';
import type { BlobChannel } from './blobs/blob-channel.ts';
import type { BlockSource } from './block-source.ts';
import { compressorOf } from './compression/compressor.ts';
import { ContentCompression } from './compression/content-compression.ts';
import { AFTER_USE_MS, Candidates } from './connecting/candidates.ts';
import { Failover, NO_DATA } from './connecting/failover.ts';
import { FasterNetwork, type FasterNetworkOptions } from './connecting/faster-network.ts';
import type { LinkOwner } from './connecting/link-owner.ts';
import { ENOUGH_TO_SEED, MAX_SESSIONS, ROOM_NEEDED, replaceable, sessionToEnd } from './connecting/make-room.ts';
import { CONNECTED_ALREADY, TwinConnections } from './connecting/twin-connections.ts';
import type { DownloadStatus } from './download-status.ts';
import type { RateLimiter } from './exchange/rate-limiter.ts';
import { SpeedMeter } from './exchange/speed-meter.ts';
import type { DialLimits } from './neighbours/dial-choice.ts';
import { PEER_IS_FULL } from './neighbours/introduction-receiver.ts';
import { takesIntroductions } from './neighbours/neighbour.ts';
import { MAX_WITH_GUESTS } from './neighbours/neighbour-limit.ts';
import { dialLimitsOf } from './neighbours/neighbour-search.ts';
import { Neighbours } from './neighbours/neighbours.ts';
import type { PeerNumber } from './picking/active-piece.ts';
import type { Random } from './picking/availability.ts';
import { type ExchangeParts, PieceExchange } from './piece-exchange.ts';
import type { PieceIntake } from './piece-intake.ts';
import { ReceiveBrake } from './rate-queue.ts';
import type { RequestPlanner } from './request-planner.ts';
import { PeerSession, type SessionOwner } from './session/peer-session.ts';
import type { EndCause } from './session/session-ends.ts';
import type { WebSeedProblem } from './web/web-seed.ts';
import { WebSeeds } from './web/web-seeds.ts';

export { MAX_SESSIONS };

const OTHER_TRACKER = 'the private torrent changed to another tracker';

/** What the connections of all contents add up to. */
export interface Traffic {
  readonly sessions: Set<PeerSession>;
  /** The links of contents whose download is not ready. */
  readonly earlyLinks: Set<PeerLink>;
  readonly downMeter: SpeedMeter;
  readonly upMeter: SpeedMeter;
}

export interface ConnectionsOptions extends FasterNetworkOptions {
  /** Default: none so far. */
  readonly candidates?: Candidates;
  /** Is notified of links that deliver nothing. */
  readonly transport?: Pick<PeerTransport, 'avoid'>;
  readonly traffic?: Traffic;
  /** Our own, 20 bytes. */
  readonly peerId: Uint8Array;
  /** Returns the port on which we listen. */
  readonly port: () => number | undefined;
  readonly random: Random;
  readonly uploadSlots?: number | undefined;
  readonly uploadLimiter: RateLimiter;
  readonly downloadLimiter: RateLimiter;
  /** Owns the compressor that all contents share. Undefined turns compression off, in both directions. */
  readonly compressionScope?: Scope | undefined;
  /** URLs of the torrent's web seeds (BEP 19). */
  readonly webSeeds?: readonly string[];
}

/** The parts of a download that its connections use. */
export interface ConnectedParts extends ExchangeParts {
  readonly intake: Pick<PieceIntake, 'bufferOf'>;
  /** True if this machine has an earlier version of the content. */
  readonly isUpdate: boolean;
  readonly webSeedFailed?: (problem: WebSeedProblem) => void;
}

/**
 * The connections of one content: decides which peers to accept, which to disconnect if there is no room, and which
 * addresses to try again. Sessions report here what several parts must know.
 */
export class Connections implements SessionOwner, LinkOwner {
  /** Each session has a scope below this one. */
  readonly scope: Scope;
  readonly sessions = new Map<PeerNumber, PeerSession>();
  /** The sessions, and the web seeds that are in use. */
  readonly sources = new Map<PeerNumber, BlockSource>();
  /** Undefined if the torrent names none. */
  webSeeds: WebSeeds | undefined;
  /** Known addresses of peers. */
  readonly candidates: Candidates;
  /** Blocks received from all peers, and sent to them. */
  readonly downMeter: SpeedMeter;
  readonly upMeter: SpeedMeter;
  readonly download: DownloadStatus;
  readonly peerId: Uint8Array;
  readonly exchange: PieceExchange;
  readonly uploadLimiter: RateLimiter;
  readonly downloadLimiter: RateLimiter;
  readonly brake: ReceiveBrake;
  readonly compression: ContentCompression | undefined;
  readonly #port: () => number | undefined;
  readonly #parts: ConnectedParts;
  readonly #random: Random;
  readonly #traffic: Traffic | undefined;
  readonly #faster: FasterNetwork;
  readonly #twins: TwinConnections;
  readonly #failover: Failover;
  readonly #meet: ConnectionsOptions['meet'];
  /** Defined while there are sessions, so that idle contents stay small. */
  #neighbours: Neighbours | undefined;
  #nextNumber = 1;
  /** Our address as a peer last reported it. */
  #ownHost = '0.0.0.0';

  constructor(download: DownloadStatus, options: ConnectionsOptions, parts: ConnectedParts) {
    const now = () => download.now();
    this.scope = download.scope.child();
    this.download = download;
    this.peerId = options.peerId;
    this.#port = options.port;
    this.#parts = parts;
    this.#meet = options.meet;
    this.#faster = new FasterNetwork(this, options);
    this.#twins = new TwinConnections(options.peerId, this.#faster);
    this.candidates = options.candidates ?? new Candidates();
    this.#failover = new Failover(this.candidates, options.transport);
    this.#traffic = options.traffic;
    this.downMeter = new SpeedMeter(now(), options.traffic?.downMeter);
    this.upMeter = new SpeedMeter(now(), options.traffic?.upMeter);
    this.uploadLimiter = options.uploadLimiter;
    this.downloadLimiter = options.downloadLimiter;
    const { compressionScope } = options;
    this.compression = compressionScope && new ContentCompression(this, compressorOf(compressionScope));
    this.brake = new ReceiveBrake(options.downloadLimiter, this.scope);
    this.exchange = new PieceExchange(this, options, parts);
    this.#random = options.random;
    this.useWebSeeds(options.webSeeds ?? []);
  }

  /** Replaces the web seeds, and forgets what is known about the former ones. */
  useWebSeeds(urls: readonly string[]): void {
    this.webSeeds?.disconnectAll();
    if (urls.length === 0) return;
    this.webSeeds = new WebSeeds(this, {
      urls,
      judge: this.#parts.judge,
      random: this.#random,
      newNumber: () => this.#nextNumber++,
      tell: (problem) => this.#parts.webSeedFailed?.(problem),
    });
  }

  get port(): number | undefined {
    return this.#port();
  }

  get planner(): RequestPlanner {
    return this.exchange.planner;
  }

  /** See `PieceExchange.needsSwarm`. */
  get needsSwarm(): boolean {
    return this.exchange.needsSwarm;
  }

  /** Says how many receivers are about to connect. */
  expect(receivers: number): void {
    this.exchange.expect(receivers);
  }

  get acceptsPeers(): boolean {
    const { state } = this.download;
    return !this.scope.isClosed && (state === 'downloading' || state === 'seeding');
  }

  /**
   * True if we open connections. Seeders do too, because leechers may not know their address or be able to reach it.
   */
  get seeksPeers(): boolean {
    const { state, have, manifest } = this.download;
    // A download that lacks nothing is about to seed. Until then, it would not forget the other seeders that it meets.
    if (state === 'downloading') return !have.isFull || manifest?.status.seeksManifest !== false;
    return state === 'seeding' && this.sessions.size < ENOUGH_TO_SEED;
  }

  get dialLimits(): DialLimits {
    return dialLimitsOf(this, this.#neighbours?.search.extra);
  }

  /** The number of connected peers that are incomplete. */
  get leechers(): number {
    let leechers = 0;
    for (const { pieces } of this.sessions.values()) if (!pieces.bits.isFull) leechers++;
    return leechers;
  }

  /** True while a connection is being opened, or a peer has yet to say whether it has a manifest. */
  get isMeeting(): boolean {
    const sessions = [...this.sessions.values()];
    const outgoing = sessions.filter(({ link }) => !link.incoming).length;
    return sessions.some(({ isIntroducing }) => isIntroducing) || this.candidates.busy > outgoing;
  }

  *blobChannels(): IterableIterator<BlobChannel> {
    for (const { extensions } of this.sessions.values()) if (extensions.blobs) yield extensions.blobs;
  }

  /** See `Introducer.refer`. */
  refer(asker: BlobChannel, hash: string): PeerEndpoint[] {
    const session = this.sessions.values().find(({ extensions }) => extensions.blobs === asker);
    return session ? this.#neighbours!.introducer.refer(session, hash) : [];
  }

  /** Starts a session on the link. @returns undefined if there is no room or the download wants no peers */
  open(link: PeerLink): PeerSession | undefined {
    const refusal = this.#refusalOf(link);
    if (refusal !== undefined) {
      this.scope.logger.debug(`${this.download.info.name}: ${describeLink(link)} refused: ${refusal}`);
      return undefined;
    }
    this.#neighbours ??= new Neighbours(this, this.#meet);
    const session = new PeerSession(this.#nextNumber++, link, this);
    this.sessions.set(session.number, session);
    this.sources.set(session.number, session);
    this.#traffic?.sessions.add(session);
    return session;
  }

  /** True if a working session exists with the peer at this address. */
  isConnectedTo({ host, port }: PeerEndpoint): boolean {
    for (const { endpoint, health } of this.sessions.values()) {
      if (endpoint?.host === host && endpoint.port === port && !health.isStalled) return true;
    }
    return false;
  }

  /** Applies changed rates of the limiters. */
  ratesChanged(): void {
    this.brake.retryAll();
    this.exchange.ratesChanged();
  }

  /** Call this every second. */
  tick(): void {
    const now = this.download.now();
    for (const session of this.sessions.values()) {
      session.tick(now);
      this.#restartIfEmpty(session);
    }
    if (this.sessions.size === 0) this.candidates.forgetReserve();
    this.#twins.settle();
    this.#faster.tick();
    if (this.sessions.size === 0) this.#neighbours = undefined;
    this.#neighbours?.tick(now);
    this.webSeeds?.tick(now);
    this.exchange.tick(now);
  }

  /** Tells all peers that we have a new piece. */
  pieceAdded(piece: number): void {
    this.webSeeds?.pieceAdded(piece);
    this.exchange.pieceAdded(piece);
  }

  /** Tells all peers that we no longer have a piece. */
  pieceRemoved(piece: number): void {
    this.exchange.pieceRemoved(piece);
  }

  /** Call this after the state changed, or the set of needed pieces. */
  needsChanged(): void {
    for (const session of [...this.sessions.values()]) {
      session.pieces.recount();
      this.piecesChanged(session);
    }
    this.webSeeds?.needsChanged();
  }

  disconnectAll(reason: string): void {
    for (const session of [...this.sessions.values()]) session.close(reason);
    this.webSeeds?.disconnectAll();
  }

  /** Drops all peers of a private content, so that we are no bridge between the swarms of two trackers (BEP 27). */
  leaveSwarm(): void {
    this.disconnectAll(OTHER_TRACKER);
    this.candidates.forgetFound();
    this.candidates.retryAll();
  }

  close(): void {
    void this.scope.close();
    this.webSeeds?.disconnectAll();
    this.exchange.shrink();
  }

  // ---- Callbacks of sessions ----

  admit(session: PeerSession, peerId: Uint8Array): string | undefined {
    session.judged = this.#parts.judge.enter(session, peerId);
    if (Buffer.compare(peerId, this.peerId) === 0) {
      // In a connection to ourselves, the connecting end must find out, so that it never tries this address again.
      const isOtherEndHere = this.sessions.values().some(({ link, isEstablished }) => !link.incoming && !isEstablished);
      if (session.link.incoming && isOtherEndHere) return undefined;
      this.candidates.forget(session.link.remote);
      return 'this peer connected to itself';
    }
    return this.#twins.admit(session, this.sessions.values()) ? undefined : CONNECTED_ALREADY;
  }

  helloReceived(): void {
    this.#neighbours?.helloReceived();
  }

  introductionReceived(session: PeerSession, introduction: Introduction): void {
    this.#neighbours?.receive(session, introduction);
  }

  stalled(session: PeerSession): void {
    const { link, endpoint = link.remote, health } = session;
    this.#neighbours?.search.lost(session);
    this.#failover.stalled(this.download.now(), link, endpoint, health.liveness);
  }

  piecesChanged(session: PeerSession): void {
    this.exchange.piecesChanged(session);
    if (!this.download.have.isFull || !session.pieces.bits.isFull) return;
    if (!this.#mayCarryManifest(session)) session.close('both peers have the complete content');
  }

  bufferOf(piece: number): Uint8Array | undefined {
    return this.#parts.intake.bufferOf(piece);
  }

  isTooSlow(sender: PeerNumber): boolean {
    return this.sources.get(sender)?.isDripping ?? true;
  }

  blockArrived(source: BlockSource, block: Block, others: readonly PeerNumber[]): void {
    this.exchange.blockArrived(source, block, others);
    this.webSeeds?.blockArrived(source, block.length);
  }

  badBlockSent(session: PeerSession): void {
    this.#parts.judge.badBlock(session);
  }

  peersTold(peers: readonly PeerEndpoint[]): void {
    for (const { host, port } of peers) this.candidates.add({ host, port, isFromPeer: true });
  }

  *knownPeers(receiver: PeerSession): IterableIterator<ExchangedPeer> {
    for (const session of this.sessions.values()) {
      const { endpoint, isEstablished, link, pieces } = session;
      if (!endpoint || !isEstablished) continue;
      if (takesIntroductions(receiver) && (takesIntroductions(session) || session.isIntroducing)) continue;
      yield { ...endpoint, seed: pieces.bits.isFull, utp: link.transport === 'utp', reachable: !link.incoming };
    }
  }

  addressesTold(from: PeerSession['extensions'], payload: Uint8Array): void {
    const session = this.sessions.values().find(({ extensions }) => extensions === from);
    if (session) this.#faster.receive(session, payload);
  }

  ownHostTold(host: string): void {
    this.#ownHost = host;
  }

  closed(session: PeerSession, cause: EndCause): void {
    this.sessions.delete(session.number);
    this.sources.delete(session.number);
    this.#traffic?.sessions.delete(session);
    this.brake.forget(session.link);
    this.exchange.left(session);
    this.#neighbours?.left(session);
    this.#endedWith(session, cause);
    this.#failOver(session, cause);
  }

  #refusalOf(link: PeerLink): string | undefined {
    const { state, info } = this.download;
    if (!this.acceptsPeers) return `the content is ${this.scope.isClosed ? 'closed' : state}`;
    // The tracker may have changed while we were connecting.
    if (info.isPrivate && !link.incoming && !this.candidates.has(link.remote)) return OTHER_TRACKER;
    const limit = link.isNearby ? MAX_WITH_GUESTS : MAX_SESSIONS;
    if (this.sessions.size >= limit && !this.#makeRoomFor(link)) return 'the content has too many connections';
    return undefined;
  }

  #restartIfEmpty(session: PeerSession): void {
    const { health, extensions, downMeter, link } = session;
    if (!health.isStalled || extensions.hasHeartbeats || extensions.isVisit || downMeter.total > 0) return;
    if (this.#failover.mayRestart(link, health.liveness)) session.close(NO_DATA, 'silence');
  }

  #failOver(session: PeerSession, cause: EndCause): void {
    const { link, endpoint, extensions, health, downMeter } = session;
    if (!endpoint || extensions.isVisit) return;
    this.#failover.ended(link, endpoint, session.endReason!, cause);
    // A lost network may also end a connection with an error, before it has been silent for long.
    const isCutOff = cause === 'broken' && downMeter.total > 0 && this.download.state === 'downloading';
    if (isCutOff || (health.isStalled && cause !== 'us'))
      this.candidates.retryAlternatives(this.download.now(), endpoint);
  }

  #mayCarryManifest({ peerId, isIntroducing, extensions: { blobs } }: PeerSession): boolean {
    const { manifest } = this.download;
    if (!manifest) return false;
    // The list of pieces comes before the extended handshake.
    return isIntroducing ? isSwarmkeeper(peerId!) : blobs !== undefined && manifest.needs(blobs);
  }

  #endedWith(session: PeerSession, cause: EndCause): void {
    const { link, endpoint, pieces, upMeter } = session;
    const now = this.download.now();
    const isSeeding = this.download.state === 'seeding';
    // Two seeders have nothing to exchange. If the user wanted only some of the files, more may follow.
    if (endpoint && isSeeding && pieces.bits.isFull && this.download.have.isFull) this.candidates.forget(endpoint);
    if (link.incoming) return;
    this.candidates.ended(now, link.remote, isSeeding ? upMeter.total > 0 : hadItsChance(session, cause, now));
  }

  /** Ends a session of little use, or the one with the lowest priority if the new peer has a higher one (BEP 40). */
  #makeRoomFor({ remote }: PeerLink): boolean {
    const idle =
      this.sessions.values().find((session) => this.#parts.judge.isBanned(session)) ??
      sessionToEnd(this.sessions.values(), remote.host, this.download.now());
    if (idle) {
      idle.close(ROOM_NEEDED);
      return true;
    }
    const us = { host: this.#ownHost, port: this.port ?? 0 };
    let least: PeerSession | undefined;
    let leastPriority = peerPriority(us, remote);
    for (const session of replaceable(this.sessions.values(), remote.host)) {
      const priority = peerPriority(us, session.endpoint ?? session.link.remote);
      if (priority >= leastPriority) continue;
      least = session;
      leastPriority = priority;
    }
    least?.close('there are too many connections, and other peers have priority');
    return least !== undefined;
  }
}

/** Returns false if a download should soon try the peer again, because the session was cut short. */
function hadItsChance(session: PeerSession, cause: EndCause, nowMs: number): boolean {
  const { isTalking, extensions, endReason, downMeter, connectedMs } = session;
  if (!isTalking || extensions.isVisit || endReason === PEER_IS_FULL || endReason === CONNECTED_ALREADY) return false;
  return cause === 'us' || downMeter.total > 0 || nowMs - connectedMs >= AFTER_USE_MS;
}
