import { CompressionError } from '../../../bittorrent/compression-messages.ts';
import { pieceBytes } from '../../../bittorrent/content-layout.ts';
import type { Introduction } from '../../../bittorrent/introductions.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { ExchangedPeer } from '../../../bittorrent/peer-exchange.ts';
import {
  BITFIELD_HEADER_BYTES,
  BLOCK_BYTES,
  type Block,
  encodeExtended,
  encodeHandshake,
  HANDSHAKE_BYTES,
  HAVE,
  HAVE_ALL,
  HAVE_NONE,
  type Handshake,
  type PeerFeatures,
  writeBitfieldHeader,
} from '../../../bittorrent/peer-wire.ts';
import { MAX_BLOCK_BYTES, PeerWireParser, type PeerWireReceiver } from '../../../bittorrent/peer-wire-parser.ts';
import type { Medium } from '../../../net/card-medium.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import { reportBug } from '../../../runtime/report-bug.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { isSwarmkeeper } from '../../base/new-peer-id.ts';
import { guardLink } from '../../base/transport/link-guard.ts';
import {
  describeLink,
  type PeerLink,
  type PeerLinkEvents,
  WANTED_UNSENT_BYTES,
} from '../../base/transport/peer-transport.ts';
import type { BlockSource } from '../block-source.ts';
import { SessionCompression } from '../compression/session-compression.ts';
import type { Handover } from '../connecting/link-owner.ts';
import type { DownloadStatus } from '../download-status.ts';
import { SpeedMeter } from '../exchange/speed-meter.ts';
import type { PeerNumber } from '../picking/active-piece.ts';
import { RemotePieces } from '../picking/remote-pieces.ts';
import type { JudgedPeer } from '../picking/trust.ts';
import type { ReceiveBrake } from '../rate-queue.ts';
import { type ArrivalOwner, BlockArrival } from './block-arrival.ts';
import { BlockRequests } from './block-requests.ts';
import { BlockUploads } from './block-uploads.ts';
import { ZSTD } from './extension-numbers.ts';
import { firstWindow } from './first-window.ts';
import { MessageWriter } from './message-writer.ts';
import { CLOSED_BEFORE_HANDSHAKE, CLOSED_BY_PEER, type EndCause, HANDSHAKE_MS } from './session-ends.ts';
import type { SessionExchange } from './session-exchange.ts';
import { type ExtensionsOwner, LARGE_REQUEST_BYTES, SessionExtensions } from './session-extensions.ts';
import { SessionHealth } from './session-health.ts';

/** Longest request that other clients may send, as in libtorrent. Longer ones try to make us read data for nothing. */
export const MAX_REQUEST_BYTES = 128 * 1024;
/** From this speed on, the work for each request matters, and even the longest one takes only 20 ms. */
export const HUGE_FROM_BYTES_PER_SECOND = 50_000_000;
/** More unrequested or late blocks than this are an attack. */
export const MAX_UNWANTED_BYTES = 16 * 1024 * 1024;
/** A peer with this much unread data that still sends requests is not just slow. */
export const MAX_UNREAD_BYTES = 4 * WANTED_UNSENT_BYTES;

const OUR_FEATURES: PeerFeatures = { extended: true, fast: true, dht: false };

/** What a session needs from its download. Each event goes to the part that handles it. */
export interface SessionOwner extends ExtensionsOwner, ArrivalOwner {
  readonly scope: Scope;
  /** Our own, 20 bytes. */
  readonly peerId: Uint8Array;
  readonly exchange: SessionExchange<PeerSession>;
  readonly brake: ReceiveBrake;
  /** The handshake is complete. @returns the reason to reject the peer; undefined accepts it */
  admit(session: PeerSession, peerId: Uint8Array): string | undefined;
  /** The peer's first extended handshake has arrived. */
  helloReceived(): void;
  introductionReceived(session: PeerSession, introduction: Introduction): void;
  /** Returns the peers that we may announce to this one. */
  knownPeers(receiver: PeerSession): Iterable<ExchangedPeer>;
  /** A block has arrived completely. @param others peers that were asked for it too */
  blockArrived(session: PeerSession, block: Block, others: readonly PeerNumber[]): void;
  /** The peer sent a block that cannot be unpacked. Its session is about to close. */
  badBlockSent(session: PeerSession): void;
  /** The peer announced which pieces it has. */
  piecesChanged(session: PeerSession): void;
  /** See `SessionHealth.isStalled`. */
  stalled(session: PeerSession): void;
  closed(session: PeerSession, cause: EndCause): void;
}

/**
 * The session with one peer for one content. It keeps the connection alive, checks the peer's messages and passes them
 * on: `requests` has what we request from the peer, `uploads` what it requests from us.
 */
export class PeerSession implements BlockSource, PeerWireReceiver, PeerLinkEvents {
  readonly number: PeerNumber;
  readonly link: PeerLink;
  readonly out: MessageWriter;
  readonly connectedMs: number;
  readonly downMeter: SpeedMeter;
  readonly upMeter: SpeedMeter;
  readonly pieces: RemotePieces;
  readonly requests: BlockRequests;
  readonly uploads: BlockUploads;
  readonly extensions: SessionExtensions;
  readonly health: SessionHealth;
  readonly run = undefined;
  /** Defined once both ends have named the extension. */
  compression: SessionCompression | undefined;
  /** 20 bytes; undefined before its handshake. */
  peerId: Uint8Array | undefined;
  /** How far the owner trusts the peer; undefined before the handshake. */
  judged: JudgedPeer | undefined;
  /** Why the session ended; undefined while it is open. */
  endReason: string | undefined;
  /** Resolves after the peer's handshake, or if the session ends before it. */
  readonly greeted: Promise<void>;
  readonly #greet: () => void;
  readonly #scope: Scope;
  readonly #owner: SessionOwner;
  readonly #download: DownloadStatus;
  readonly #parser = new PeerWireParser(this);
  readonly #arrival: BlockArrival;
  /** Unfinished pieces of which the peer sent blocks. Empty for Swarmkeeper, which says if it hides pieces. */
  readonly #sentPieces = new Set<number>();
  #toldPieces = false;
  /** Many HAVE messages may arrive together, and requests are planned once for all of them. */
  #hasNewPieces = false;
  /** The same for requests, so that one read and one write serve a run of them. */
  #hasNewRequests = false;
  #saidAll = false;
  #hasRejectedHuge = false;
  #hasLostPiece = false;
  #isExtended = false;
  #sentHandshake = false;
  /** True if the peer was told that we have no pieces before this session began. */
  #saidNone = false;
  #receivedMs: number;
  #receivedBytes = 0;

  constructor(number: PeerNumber, link: PeerLink, owner: SessionOwner) {
    this.number = number;
    this.link = link;
    const greeted = Promise.withResolvers<void>();
    this.greeted = greeted.promise;
    this.#greet = greeted.resolve;
    const { download } = owner;
    this.#owner = owner;
    this.#scope = owner.scope.child();
    this.#download = download;
    this.out = new MessageWriter(link);
    this.pieces = new RemotePieces(download.info.pieceCount, download.picker);
    this.requests = new BlockRequests(number, download.picker, this.out);
    this.#arrival = new BlockArrival(number, owner, download.picker, this.requests);
    this.uploads = new BlockUploads(download, this.out, this.pieces);
    this.extensions = new SessionExtensions(owner, link.remote, {
      scope: this.#scope,
      send: (extension, payload) => this.out.parts([encodeExtended(extension, payload)]),
      hasRoom: () => this.link.unsentBytes < WANTED_UNSENT_BYTES,
      requestQueueTold: (requests) => {
        this.requests.pipeline.maxRequests = requests;
      },
      pieceLost: (piece) => this.#lose(piece),
      seederMet: () => this.haveAll(),
      helloReceived: () => owner.helloReceived(),
      introductionReceived: (introduction) => owner.introductionReceived(this, introduction),
      introduced: () => this.#introduced(),
      foundWireless: () => this.#foundWireless(),
      compressionReceived: (payload) => this.#receiveCompression(payload),
      otherReceived: (extension, payload) => owner.exchange.extensionReceived(this, extension, payload),
      statusTold: () => {
        if (this.#toldPieces && !this.isClosed && download.have.isFull) owner.piecesChanged(this);
      },
    });
    const now = download.now();
    this.connectedMs = now;
    this.#receivedMs = now;
    this.health = new SessionHealth(this, now);
    this.downMeter = new SpeedMeter(now);
    this.upMeter = new SpeedMeter(now);
    this.#scope.signal.addEventListener('abort', () => this.close('the content was closed'));
    this.#log('opened');
  }

  get isNearby(): boolean {
    return this.link.isNearby;
  }

  get isClosed(): boolean {
    return this.endReason !== undefined;
  }

  get isEstablished(): boolean {
    return this.peerId !== undefined;
  }

  /** True until the peer has said whether it has a manifest. */
  get isIntroducing(): boolean {
    return !this.isEstablished || (this.#isExtended && !this.extensions.hasIntroduced);
  }

  get isLeecher(): boolean {
    return this.isEstablished && !this.pieces.bits.isFull;
  }

  get hidesPieces(): boolean {
    return this.extensions.isComplete;
  }

  /** True if the peer is complete, whether or not it has announced all pieces. */
  get hasAllPieces(): boolean {
    return this.pieces.bits.isFull || (this.hidesPieces && !this.#hasLostPiece);
  }

  get medium(): Medium | undefined {
    return this.isNearby ? this.extensions.medium.there : undefined;
  }

  get isExact(): boolean {
    return this.extensions.hasHugeRequests;
  }

  get requestBytes(): number {
    if (!this.isExact) return BLOCK_BYTES;
    if (this.#hasRejectedHuge) return LARGE_REQUEST_BYTES;
    const isFast = this.downMeter.bytesPerSecond(this.#download.now()) >= HUGE_FROM_BYTES_PER_SECOND;
    return isFast ? MAX_BLOCK_BYTES : LARGE_REQUEST_BYTES;
  }

  get isCompressing(): boolean {
    return this.compression?.isReceiving ?? false;
  }

  get firstWindow(): number | undefined {
    const { hasWirelessEnd } = this.extensions.medium;
    if (!hasWirelessEnd && (!this.compression || this.compression.isInvited)) return undefined;
    return firstWindow({ hasWirelessEnd, isNearby: this.isNearby, arrivedBytes: this.downMeter.total });
  }

  /** True if the peer has sent more than its handshake. */
  get isTalking(): boolean {
    return this.#receivedBytes > HANDSHAKE_BYTES;
  }

  /** True if the arriving block takes too long. */
  get isDripping(): boolean {
    return this.#arrival.isDripping(this.#download.now());
  }

  get usefulBytes(): number {
    return this.#arrival.usefulBytes;
  }

  get unfinishedBytes(): number {
    return this.#arrival.unfinishedBytes;
  }

  /** The address at which others reach the peer. Undefined if it connected to us and does not announce its port. */
  get endpoint(): PeerEndpoint | undefined {
    if (!this.link.incoming) return this.link.remote;
    const { listenPort } = this.extensions;
    return listenPort === undefined ? undefined : { host: this.link.remote.host, port: listenPort };
  }

  room(nowMs: number, fairBytes: number, requestBytes: number): number {
    // No request reaches beyond its piece.
    const longest = Math.min(requestBytes, this.#download.info.pieceLength);
    return Math.min(fairBytes, this.requests.room(nowMs, this.downMeter.bytesPerSecond(nowMs), longest));
  }

  counted(nowMs: number): number {
    if (this.requests.pipeline.bytes === 0) return 0;
    return this.requests.counted(nowMs, this.downMeter.bytesPerSecond(nowMs));
  }

  /**
   * Starts a session on an outgoing link. On an incoming link, the peer's handshake starts it, passed in as a chunk.
   */
  start(): void {
    this.#sayHello();
    this.link.start(this);
  }

  /** Starts a session on a link that was opened before the download was ready. */
  resume({ backlog, blobs }: Handover): void {
    this.#sentHandshake = true;
    this.#saidNone = backlog.length >= HANDSHAKE_BYTES;
    this.extensions.resume(blobs, () => this.chunk(backlog));
  }

  /** Call this every second. */
  tick(nowMs: number): void {
    guardLink(this.link, this.#scope.logger, () => {
      if (this.isEstablished) this.#checkHealth(nowMs);
      else if (nowMs - this.connectedMs >= HANDSHAKE_MS) this.close('no handshake came', 'silence');
      if (this.isClosed) return;
      this.extensions.tellPeers(nowMs, this.endpoint ?? this.link.remote, this.#owner.knownPeers(this));
      // The peer's requests may have waited behind many short messages, and the link calls `drained` only if it was full.
      this.drained();
    });
  }

  /**
   * Most peers that have a piece need not know that we have it too, and such messages would be most of the traffic in a
   * nearly complete swarm. But a seeder that sent us the piece may wait for that before it sends more (BEP 16). So does
   * one that assigned us a piece that we then filled ourselves.
   */
  piecesToAnnounce(pieces: readonly number[]): readonly number[] {
    const { bits } = this.pieces;
    if (!this.isEstablished) return [];
    if (this.hidesPieces) return bits.isFull ? [] : pieces;
    return pieces.filter((piece) => !bits.has(piece) || this.#sentPieces.has(piece));
  }

  tellHaves(pieces: readonly number[]): void {
    for (const piece of this.piecesToAnnounce(pieces)) this.out.piece(HAVE, piece);
    if (this.#sentPieces.size > 0) for (const piece of pieces) this.#sentPieces.delete(piece);
  }

  /**
   * Makes up for the pieces that `piecesToAnnounce` has left out. Otherwise two downloads would never learn that both
   * are complete, and would stay connected. Other clients allow HAVE ALL only after the handshake (BEP 6).
   */
  tellComplete(): void {
    if (this.pieces.bits.count > 0 && isSwarmkeeper(this.peerId!)) this.out.signal(HAVE_ALL);
  }

  /** Ends the session and releases its requests. Can be called twice. */
  close(reason: string, cause: EndCause = 'us'): void {
    if (this.isClosed) return;
    this.endReason = reason;
    this.#log(`closed: ${reason}`);
    // With a reason of its own, the scope need not create an error.
    void this.#scope.close(reason);
    this.#parser.stop();
    this.#greet();
    this.link.close();
    this.requests.giveUp();
    this.uploads.queue.clear();
    // Call the owner before forgetting the peer's pieces: they decide whether to reconnect.
    this.#owner.closed(this, cause);
    this.extensions.blobs?.closed();
    this.pieces.clear();
  }

  // ---- Callbacks of the link ----

  chunk(bytes: Uint8Array): void {
    this.#receive(bytes.length, () => this.#parser.push(bytes));
  }

  /** The link writes the rest of a long block straight into its piece. */
  target(): Uint8Array | undefined {
    const { arriving } = this.#parser;
    return arriving && !this.isClosed ? this.#arrival.target(arriving.block, arriving.offset) : undefined;
  }

  filled(count: number): void {
    this.#receive(count, () => {
      const { block, offset } = this.#parser.arriving!;
      this.#parser.skip(count);
      this.downMeter.add(this.#receivedMs, count);
      const others = this.#arrival.filled(this.#receivedMs, block, offset + count);
      if (others) this.#blockArrived(block, others);
    });
  }

  drained(): void {
    if (this.uploads.queue.size > 0) this.#owner.exchange.uploader.pump(this);
  }

  closed(error: Error | undefined): void {
    if (error) this.close(error.message, 'broken');
    else this.close(this.isEstablished ? CLOSED_BY_PEER : CLOSED_BEFORE_HANDSHAKE, 'peer');
  }

  // ---- Messages from the peer ----

  handshake({ infoHash, peerId, features }: Handshake): void {
    if (!infoHash.every((byte, i) => byte === this.#download.info.infoHash[i])) {
      this.close('the peer sent a handshake for another content', 'peer');
      return;
    }
    this.peerId = peerId;
    this.#greet();
    this.out.supportsFast = features.fast;
    this.#isExtended = features.extended;
    const refusal = this.#owner.admit(this, peerId);
    if (refusal !== undefined) {
      this.close(refusal);
      return;
    }
    // Send our handshake only after accepting the peer. A rejected peer must not learn our ID, or it might drop its
    // other connection to us in favour of this one.
    if (this.link.incoming) this.#sayHello();
    const { exchange } = this.#owner;
    const isHiding = exchange.firstCopy.hidesFrom(peerId);
    // BEP 6 allows the list of pieces only immediately after the handshake.
    if (!this.#saidNone) this.#sayPieces(isHiding);
    if (features.extended) this.extensions.sayHello({ isHiding });
    if (this.#saidNone && !isHiding) this.tellHaves([...this.#download.have]);
    exchange.entered(this, isHiding);
  }

  choke(): void {
    this.requests.isChoking = true;
    // With the fast extension, the peer rejects each request separately.
    if (this.out.supportsFast) return;
    this.requests.giveUp();
    this.#owner.exchange.planner.update(this);
  }

  unchoke(): void {
    this.requests.unchoked(this.#receivedMs);
    this.#owner.exchange.planner.update(this);
  }

  reject(block: Block): void {
    if (!this.requests.rejected(block)) return;
    this.#owner.exchange.rejected(this, block.piece);
    if (block.length > LARGE_REQUEST_BYTES) this.#hasRejectedHuge = true;
    if (!this.requests.isRefusing) this.#owner.exchange.planner.update(this);
  }

  allowedFast(piece: number): void {
    if (!this.#isPiece(piece) || !this.requests.allowed(piece)) return;
    if (this.requests.isChoking) this.#owner.exchange.planner.update(this);
  }

  blockPart(block: Block, offset: number, part: Uint8Array): void {
    this.compression?.plainBlockReceived();
    this.downMeter.add(this.#receivedMs, part.length);
    const others = this.#arrival.take(this.#receivedMs, block, offset, part);
    if (others) this.#blockArrived(block, others);
  }

  interested(): void {
    this.uploads.isInterested = true;
    this.#owner.exchange.uploadSlots.interestChanged();
  }

  notInterested(): void {
    this.uploads.isInterested = false;
    this.#owner.exchange.uploadSlots.interestChanged();
  }

  request(block: Block): void {
    const { piece, begin, length } = block;
    const most = this.extensions.hasHugeRequests ? MAX_BLOCK_BYTES : MAX_REQUEST_BYTES;
    if (!this.#isPiece(piece)) return;
    if (length === 0 || length > most || begin + length > pieceBytes(this.#download.info, piece)) {
      this.close(
        `the peer asked for ${length} bytes at ${begin} of piece ${piece}, which is not a valid request`,
        'peer',
      );
    } else if (this.uploads.add(block)) {
      this.#hasNewRequests = true;
    }
  }

  cancel(block: Block): void {
    this.uploads.cancel(block);
  }

  have(piece: number): void {
    if (!this.#isPiece(piece)) return;
    this.#toldPieces = true;
    if (!this.pieces.add(piece)) return;
    this.#hasNewPieces = true;
    this.#owner.exchange.firstCopy.confirmed(this.#receivedMs, this, piece);
  }

  bitfield(bits: Uint8Array): void {
    this.#receivePieces(Bitfield.fromWire(bits, this.#download.info.pieceCount));
  }

  haveAll(): void {
    // Each of these five bytes would make us check every piece, and a piece can be withdrawn in between.
    if (this.#saidAll) return;
    this.#saidAll = true;
    this.#owner.exchange.demand.revealed(this);
    this.#setPieces(Bitfield.full(this.#download.info.pieceCount));
  }

  haveNone(): void {
    const { pieceCount } = this.#download.info;
    // An empty content has no pieces, so this would make the peer a seeder, and end its connection before it has the
    // metadata.
    if (!this.#toldPieces && pieceCount > 0) this.#setPieces(new Bitfield(pieceCount));
  }

  extended(extension: number, payload: Uint8Array): void {
    this.extensions.receive(extension, payload);
  }

  #checkHealth(nowMs: number): void {
    const { link, health } = this;
    const change = health.tick(nowMs, link.arrivedBytes ?? this.#receivedBytes, this.#owner.brake.has(link));
    // On a slow link, TLS holds back the rest of a block for longer than its request may stay unanswered.
    const block =
      link.arrivedBytes === undefined ? undefined : (this.#parser.arriving?.block ?? this.compression?.arriving);
    const { pipeline } = this.requests;
    if (block && pipeline.has(block)) pipeline.dataArrived(health.receivedMs);
    if (change === 'gone') this.close('the peer is silent', 'silence');
    else if (change === 'recovered') this.#log('delivers again');
    else if (change === 'stalled') {
      this.#log('delivers nothing; trying other addresses and transports');
      this.#owner.stalled(this);
    }
  }

  #log(what: string): void {
    this.#scope.logger.debug(`${this.#download.info.name}: ${describeLink(this.link)} ${what}`);
  }

  /** @param take processes the next `bytes` bytes */
  #receive(bytes: number, take: () => void): void {
    if (this.isClosed) return;
    const now = this.#download.now();
    this.compression?.measure(bytes, now - this.#receivedMs, this.#parser.isWithinMessage);
    this.#receivedMs = now;
    this.#receivedBytes += bytes;
    try {
      take();
      if (this.#hasNewPieces && !this.isClosed) this.#owner.piecesChanged(this);
      this.#hasNewPieces = false;
      if (this.#hasNewRequests) this.drained();
      this.#hasNewRequests = false;
    } catch (error) {
      if (error instanceof CompressionError) this.#owner.badBlockSent(this);
      this.close((error as Error).message, 'peer');
      // Each fault of a peer has an error class.
      if (!(error instanceof CodedError))
        reportBug(this.#scope.logger, `the ${describeLink(this.link)} was closed`, error);
      return;
    }
    // Our own messages are bounded. Replies are bounded only by how much the peer requests.
    if (this.link.unsentBytes > MAX_UNREAD_BYTES)
      this.close('the peer keeps sending requests but does not read the replies', 'peer');
    else if (this.#arrival.unwantedBytes > MAX_UNWANTED_BYTES)
      this.close('the peer sent too many blocks that were not requested', 'peer');
    else if (!this.isClosed) this.#owner.brake.received(this.link, bytes);
  }

  #introduced(): void {
    const { compression, exchange } = this.#owner;
    const { extensions } = this;
    if (compression && extensions.supports(ZSTD)) this.compression = new SessionCompression(compression, extensions);
    exchange.introduced(this);
  }

  #foundWireless(): void {
    this.compression?.presumeSlow();
    this.#owner.exchange.foundWireless(this);
  }

  #receiveCompression(payload: Uint8Array): void {
    const part = this.compression?.receive(payload);
    if (!part) return;
    const { block, frame } = part;
    // A few bytes could claim to be any block, and make the peer look fast.
    this.downMeter.add(this.#receivedMs, this.requests.pipeline.has(block) ? part.blockBytes : part.wireBytes);
    const others = this.#arrival.takeCompressed(this.#receivedMs, part);
    if (!others || !frame) return;
    this.#owner.compression?.frameArrived(block, frame);
    this.#blockArrived(block, others);
  }

  #blockArrived(block: Block, others: readonly PeerNumber[]): void {
    if (!this.isExact) this.#sentPieces.add(block.piece);
    this.#owner.blockArrived(this, block, others);
  }

  #sayHello(): void {
    if (this.#sentHandshake) return;
    this.#sentHandshake = true;
    const { infoHash } = this.#download.info;
    this.out.parts([encodeHandshake({ infoHash, peerId: this.#owner.peerId, features: OUR_FEATURES })]);
  }

  #sayPieces(isHiding: boolean): void {
    const { have } = this.#download;
    if (this.out.supportsFast && (isHiding || have.isFull || have.count === 0)) {
      this.out.signal(have.isFull && !isHiding ? HAVE_ALL : HAVE_NONE);
    } else if (have.count > 0 && !isHiding) {
      const message = new Uint8Array(BITFIELD_HEADER_BYTES + have.bytes.length);
      message.set(have.bytes, writeBitfieldHeader(message, 0, have.bytes.length));
      this.out.parts([message]);
    }
  }

  /** Some clients, such as aria2, send another bitfield instead of many HAVE messages. */
  #receivePieces(bits: Bitfield): void {
    if (!this.#toldPieces) this.#setPieces(bits);
    else for (const piece of bits) if (!this.pieces.bits.has(piece)) this.have(piece);
  }

  #setPieces(bits: Bitfield): void {
    this.#toldPieces = true;
    this.pieces.set(bits);
    this.#owner.piecesChanged(this);
  }

  #lose(piece: number): void {
    if (!this.#isPiece(piece)) return;
    this.#hasLostPiece = true;
    this.pieces.remove(piece);
    this.#owner.piecesChanged(this);
  }

  #isPiece(piece: number): boolean {
    if (piece < this.#download.info.pieceCount) return true;
    this.close(`the peer named piece ${piece}, but there are only ${this.#download.info.pieceCount}`, 'peer');
    return false;
  }
}
