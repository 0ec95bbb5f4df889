import { encodeBlobMessage, SK_BLOBS } from '../../bittorrent/blob-messages.ts';
import {
  EXTENDED_HANDSHAKE,
  type ExtendedHandshake,
  encodeExtendedHandshake,
  parseExtendedHandshake,
  UT_METADATA,
  UT_PEX,
} from '../../bittorrent/extension-protocol.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { parseIntroduction, SK_NEIGHBOURS } from '../../bittorrent/introductions.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import {
  encodeMetadataMessage,
  METADATA_PIECE_BYTES,
  metadataPieceCount,
  parseMetadataMessage,
} from '../../bittorrent/metadata-exchange.ts';
import { encodeExtended, encodeHandshake, HAVE_NONE, type Handshake } from '../../bittorrent/peer-wire.ts';
import { PeerWireParser, type PeerWireReceiver } from '../../bittorrent/peer-wire-parser.ts';
import type { Scope } from '../../runtime/scope.ts';
import {
  describeLink,
  type PeerLink,
  type PeerTransportError,
  WANTED_UNSENT_BYTES,
} from '../base/transport/peer-transport.ts';
import { BlobChannel, type BlobHolder } from './blobs/blob-channel.ts';
import { TOO_LONG } from './blobs/fetch-blob.ts';
import { Backlog } from './connecting/backlog.ts';
import type { Candidates, KnownPeer } from './connecting/candidates.ts';
import { type Failover, NO_DATA } from './connecting/failover.ts';
import type { LinkHeir, OpenedLink } from './connecting/link-owner.ts';
import { CONNECTED_ALREADY } from './connecting/twin-connections.ts';
import { IntroductionReceiver, PEER_IS_FULL } from './neighbours/introduction-receiver.ts';
import { CLIENT_NAME, OUR_NUMBERS } from './session/extension-numbers.ts';
import { HEARTBEAT_TICKS, Liveness } from './session/liveness.ts';
import { MessageWriter } from './session/message-writer.ts';
import { CLOSED_BEFORE_HANDSHAKE, CLOSED_BY_PEER, type EndCause } from './session/session-ends.ts';

/** A peer is replaced by another unless it sends the rest of the metadata, or RENEWING_BYTES of it, in this time. */
export const METADATA_MS = 30_000;
export const RENEWING_BYTES = 256 * 1024;
const TICK_MS = 1_000;
/** Requests in flight to one peer. */
const MAX_REQUESTED = 4;
/** The extensions whose messages are handled here. All other messages wait for the session. */
const HANDLED = [UT_METADATA, SK_BLOBS, SK_NEIGHBOURS];
const HANDLED_NUMBERS = new Set(HANDLED.map((name) => OUR_NUMBERS.get(name)!));
/** Some peers decide by our first extended handshake whether they use peer exchange. */
const NAMED = [...HANDLED, UT_PEX];
const NOT_OFFERED = 'the peer does not offer the file list';
const WRONG_METADATA = 'the peer sent a wrong file list';

/** What a conversation needs from the search for metadata. */
export interface ConversationOwner {
  readonly scope: Scope;
  readonly failover: Failover;
  /** 20 bytes each. */
  readonly infoHash: Uint8Array;
  readonly peerId: Uint8Array;
  /** The port on which we listen. */
  readonly port: number | undefined;
  readonly holder: BlobHolder;
  readonly candidates: Candidates;
  /** True if the content is known to be private. */
  readonly isPrivate: boolean;
  /** Returns the length of the longest metadata that we take now. */
  maxBytes(): number;
  /** The peer's metadata is longer. */
  tooLong(): void;
  /** Returns whether we still lack the metadata. */
  isSeeking(): boolean;
  /** Returns whether the peer has just connected to us in another way too. */
  isDuplicate(): boolean;
  meet(peers: readonly KnownPeer[]): void;
  /** The peer offers the metadata by BEP 9. Call `requestMetadata` to get it. */
  metadataAvailable(): void;
  /** A part of the metadata has arrived by BEP 9. */
  received(bytes: number): void;
  /** All of it has. @returns false if it does not match the info-hash */
  completed(bytes: Uint8Array): boolean;
  /** The peer owes us an answer, and has become silent. */
  stalled(): void;
  /** The link has closed. This is not called after `handOver`. */
  ended(): void;
}

/**
 * A connection to one peer until our download is ready. It carries the metadata and introductions. The peer stays
 * choked, and its other messages are kept for the session that inherits the link.
 */
export class MetadataConversation implements PeerWireReceiver, OpenedLink {
  readonly scope: Scope;
  readonly link: PeerLink;
  readonly liveness = new Liveness();
  readonly greeted: Promise<void>;
  /** The port on which the peer says that it listens. */
  listenPort: number | undefined;
  /** The size of the metadata as the peer says; 0 if it lacks it. */
  totalBytes = 0;
  /** Defined if the peer has our extension, which then replaces BEP 9. */
  blobs: BlobChannel | undefined;
  /** Undefined before its handshake. */
  peerId: Uint8Array | undefined;
  /** True once its extended handshake has arrived. */
  hasIntroduced = false;
  readonly #owner: ConversationOwner;
  readonly #greet: () => void;
  readonly #out: MessageWriter;
  readonly #introductions: IntroductionReceiver;
  readonly #parser = new PeerWireParser(this);
  /** Undefined after `handOver`. */
  #backlog: Backlog | undefined = new Backlog(HANDLED_NUMBERS);
  /** A link keeps its first callbacks, so they are passed on to this. */
  #heir: LinkHeir | undefined;
  /** The peer's message ID for BEP 9. */
  #number: number | undefined;
  /** Pieces received so far. Memory is used only for received bytes, not for the size that the peer claims. */
  readonly #pieces = new Map<number, Uint8Array>();
  #nextPiece = 0;
  #receivedBytes = 0;
  /** When METADATA_MS began last, and how much metadata had arrived by then. */
  #renewed = { ageTicks: 0, bytes: 0 };
  /** Holds if a scope above closes it. */
  #endReason = 'the search for metadata is over';

  constructor(link: PeerLink, owner: ConversationOwner) {
    this.link = link;
    this.#owner = owner;
    this.#out = new MessageWriter(link);
    this.#introductions = new IntroductionReceiver(link.remote.host);
    const greeted = Promise.withResolvers<void>();
    this.greeted = greeted.promise;
    this.#greet = greeted.resolve;
    this.scope = owner.scope.child();
    this.scope.logger.debug(`${describeLink(link)} opened for the metadata of ${formatInfoHash(owner.infoHash)}`);
    this.scope.signal.addEventListener('abort', () => this.#closed());
    this.scope.every(TICK_MS, () => this.#tick());
  }

  get isEstablished(): boolean {
    return this.peerId !== undefined;
  }

  /** The address at which others reach the peer. Undefined if it connected to us and has not named its port. */
  get endpoint(): PeerEndpoint | undefined {
    const { link, listenPort } = this;
    if (!link.incoming) return link.remote;
    return listenPort === undefined ? undefined : { host: link.remote.host, port: listenPort };
  }

  /** True if the peer looks for the metadata too. Whichever end gets it first passes it on. */
  get isSeeker(): boolean {
    return this.blobs?.status?.hasInfo === false;
  }

  /** Closes the link. Can be called twice. */
  end(reason: string, cause: EndCause = 'us'): void {
    if (this.scope.isClosed) return;
    this.#endReason = reason;
    const { link } = this;
    if (!link.incoming) this.#owner.failover.ended(link, link.remote, reason, cause);
    void this.scope.close(reason);
  }

  requestMetadata(): void {
    for (let i = 0; i < MAX_REQUESTED; i++) this.#request();
  }

  start(): void {
    this.#sendHandshake();
    this.link.start(this);
  }

  /** Ends the conversation, and leaves the link open for a session. */
  handOver(heir: LinkHeir): void {
    const backlog = this.#backlog!.bytes;
    this.#backlog = undefined;
    this.#heir = heir;
    this.#out.flush();
    void this.scope.close(this.#endReason);
    heir.resume({ backlog, blobs: this.blobs });
  }

  // ---- Callbacks of the link ----

  chunk(bytes: Uint8Array): void {
    this.#heir?.chunk(bytes);
    if (this.scope.isClosed) return;
    const backlog = this.#backlog!;
    this.#receivedBytes += bytes.length;
    backlog.push(bytes);
    try {
      this.#parser.push(bytes);
    } catch (error) {
      this.end((error as Error).message, 'peer');
    }
    if (backlog.isOverfull) this.end('the peer sent too much before the download was ready');
  }

  target(): Uint8Array | undefined {
    return this.#heir?.target?.();
  }

  filled(count: number): void {
    this.#heir?.filled?.(count);
  }

  drained(): void {
    this.#heir?.drained();
  }

  closed(error: PeerTransportError | undefined): void {
    if (this.#heir) this.#heir.closed(error);
    else if (error) this.end(error.message, 'broken');
    else this.end(this.isEstablished ? CLOSED_BY_PEER : CLOSED_BEFORE_HANDSHAKE, 'peer');
  }

  // ---- Messages from the peer ----

  handshake({ infoHash, peerId, features }: Handshake): void {
    this.peerId = peerId;
    this.#greet();
    if (Buffer.compare(infoHash, this.#owner.infoHash) !== 0) {
      this.end('the peer sent a handshake for another content', 'peer');
      return;
    }
    if (this.link.incoming && this.#owner.isDuplicate()) {
      this.end(CONNECTED_ALREADY);
      return;
    }
    if (this.link.incoming) this.#sendHandshake();
    // BEP 6 requires a list of pieces, immediately after the handshake.
    if (features.fast) this.#out.signal(HAVE_NONE);
    if (features.extended) this.#sayHello();
    else this.#begin({ extensions: new Map() });
  }

  extended(extension: number, payload: Uint8Array): void {
    if (extension === EXTENDED_HANDSHAKE) this.#begin(parseExtendedHandshake(payload));
    else if (extension === OUR_NUMBERS.get(UT_METADATA)) this.#take(payload);
    else if (extension === OUR_NUMBERS.get(SK_BLOBS)) this.blobs?.receive(payload);
    else if (extension === OUR_NUMBERS.get(SK_NEIGHBOURS)) this.#receiveIntroduction(payload);
  }

  #sendHandshake(): void {
    const { infoHash, peerId } = this.#owner;
    this.#out.parts([encodeHandshake({ infoHash, peerId, features: { extended: true, fast: true, dht: false } })]);
  }

  #sayHello(): void {
    const { holder, port, isPrivate } = this.#owner;
    const extensions = new Map([...OUR_NUMBERS].filter(([name]) => NAMED.includes(name)));
    if (isPrivate) extensions.delete(UT_PEX);
    const blobs = encodeBlobMessage({ type: 'status', ...holder.status });
    const handshake = { extensions, client: CLIENT_NAME, blobs, ...(port && { port }) };
    this.#out.parts([encodeExtended(EXTENDED_HANDSHAKE, encodeExtendedHandshake(handshake))]);
  }

  #receiveIntroduction(payload: Uint8Array): void {
    const introduction = parseIntroduction(payload);
    if (introduction?.type === 'full') {
      this.#owner.candidates.turnedAway(this.endpoint ?? this.link.remote);
      this.end(PEER_IS_FULL);
    } else if (introduction) this.#owner.meet(this.#introductions.receive(this.scope.clock.now(), introduction));
  }

  #tick(): void {
    const { link, liveness } = this;
    const { failover } = this.#owner;
    const isSeeking = this.#owner.isSeeking();
    const isWaiting = !this.hasIntroduced || (isSeeking && (this.#nextPiece > 0 || this.blobs?.isWaiting === true));
    const wasSilent = liveness.isSilent;
    liveness.tick(link.arrivedBytes ?? this.#receivedBytes, isWaiting);
    if (liveness.isSilent && !wasSilent && this.isEstablished) this.#owner.stalled();
    // While we wait for an answer, our silence tells the peer that the link may be dead.
    if (!isWaiting && liveness.ageTicks % HEARTBEAT_TICKS === 0) this.#out.keepAlive();
    const bytes = this.blobs?.receivedBytes ?? this.#pieces.size * METADATA_PIECE_BYTES;
    if (bytes - this.#renewed.bytes >= RENEWING_BYTES) this.#renewed = { ageTicks: liveness.ageTicks, bytes };
    const isLate = (isSeeking || isWaiting) && (liveness.ageTicks - this.#renewed.ageTicks) * TICK_MS >= METADATA_MS;
    if (!isLate && !failover.mayRestart(link, liveness)) return;
    if (liveness.isSilent) this.end(this.isEstablished ? NO_DATA : 'no handshake came', 'silence');
    else this.end('the peer did not send the file list in time', 'peer');
  }

  #closed(): void {
    this.#parser.stop();
    this.#pieces.clear();
    this.#greet();
    if (this.#heir) return;
    this.scope.logger.debug(`${describeLink(this.link)} closed: ${this.#endReason}`);
    this.link.close();
    this.#owner.ended();
    this.blobs?.closed();
  }

  #begin({ extensions, metadataBytes = 0, port, blobs }: ExtendedHandshake): void {
    if (this.hasIntroduced) return;
    this.hasIntroduced = true;
    this.listenPort = port;
    this.totalBytes = metadataBytes;
    const { holder } = this.#owner;
    const number = extensions.get(SK_BLOBS);
    if (number && blobs) {
      this.blobs = new BlobChannel(holder, {
        scope: this.scope,
        remote: this.link.remote,
        send: (payload) => this.#out.parts([encodeExtended(number, payload)]),
        hasRoom: () => this.link.unsentBytes < WANTED_UNSENT_BYTES,
      });
      // The metadata may have arrived since our handshake.
      if (holder.status.hasInfo) this.blobs.tellStatus();
      this.blobs.receive(blobs);
      if (!this.blobs.status) this.end(NOT_OFFERED, 'peer');
      return;
    }
    if (!this.#owner.isSeeking()) return;
    this.#number = extensions.get(UT_METADATA);
    if (!this.#number || metadataBytes === 0) this.end(NOT_OFFERED, 'peer');
    else if (metadataBytes <= this.#owner.maxBytes()) this.#owner.metadataAvailable();
    else {
      this.#owner.tooLong();
      this.end(TOO_LONG, 'peer');
    }
  }

  #request(): void {
    if (this.scope.isClosed || !this.#owner.isSeeking()) return;
    if (!this.#number || this.#nextPiece >= metadataPieceCount(this.totalBytes)) return;
    const message = encodeMetadataMessage({ type: 'request', piece: this.#nextPiece++ });
    this.#out.parts([encodeExtended(this.#number, message)]);
  }

  #take(payload: Uint8Array): void {
    if (!this.#owner.isSeeking()) return;
    const message = parseMetadataMessage(payload);
    if (message?.type !== 'data' && message?.type !== 'reject') return;
    const isOfUse =
      message.type === 'data' && message.totalBytes === this.totalBytes && message.piece < this.#nextPiece;
    if (!isOfUse) {
      this.end(message.type === 'reject' ? 'the peer refused to send the file list' : WRONG_METADATA, 'peer');
      return;
    }
    if (!this.#pieces.has(message.piece)) this.#owner.received(message.data.length);
    this.#pieces.set(message.piece, new Uint8Array(message.data));
    if (this.#pieces.size < metadataPieceCount(this.totalBytes)) {
      this.#request();
      return;
    }
    const bytes = new Uint8Array(this.totalBytes);
    for (const [piece, data] of this.#pieces) bytes.set(data, piece * METADATA_PIECE_BYTES);
    if (!this.#owner.completed(bytes)) this.end(WRONG_METADATA, 'peer');
  }
}
