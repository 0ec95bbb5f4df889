import { encodeBlobMessage, parseBlobMessage, SK_BLOBS } from '../../../bittorrent/blob-messages.ts';
import {
  DONTHAVE_BYTES,
  EXTENDED_HANDSHAKE,
  type ExtendedHandshake,
  encodeExtendedHandshake,
  LT_DONTHAVE,
  parseExtendedHandshake,
  UT_METADATA,
  UT_PEX,
} from '../../../bittorrent/extension-protocol.ts';
import { type Introduction, parseIntroduction, SK_NEIGHBOURS } from '../../../bittorrent/introductions.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import {
  encodeMetadataMessage,
  METADATA_PIECE_BYTES,
  metadataPieceCount,
  parseMetadataMessage,
} from '../../../bittorrent/metadata-exchange.ts';
import { SK_ADDRESSES } from '../../../bittorrent/other-addresses.ts';
import { type ExchangedPeer, encodePeerExchange, parsePeerExchange } from '../../../bittorrent/peer-exchange.ts';
import { readUint32 } from '../../../bittorrent/peer-wire.ts';
import { withoutZone } from '../../../net/address.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { BlobChannel, type BlobLink } from '../blobs/blob-channel.ts';
import type { ContentCompression } from '../compression/content-compression.ts';
import type { DownloadStatus } from '../download-status.ts';
import { MAX_QUEUED_REQUESTS } from '../exchange/upload-queue.ts';
import { PexReceiver } from '../pex/pex-receiver.ts';
import { PexSender } from '../pex/pex-sender.ts';
import { SessionMedium } from '../wireless/session-medium.ts';
import { CLIENT_NAME, COMPLETE, HEARTBEAT, HUGE_REQUESTS, OUR_NUMBERS, WIRELESS, ZSTD } from './extension-numbers.ts';

/** Longest request that all swarmkeeper peers accept. */
export const LARGE_REQUEST_BYTES = 256 * 1024;
/** One peer gets this many pieces of metadata, or this many copies if that is more. */
const MAX_METADATA_SERVED = { pieces: 4096, copies: 4 };
/** Versions of one peer that are checked. Each may cost the check of a signature. */
const MAX_VERSIONS_RECEIVED = 20;

/** What the extensions of a session need from its download. */
export interface ExtensionsOwner {
  readonly download: DownloadStatus;
  /** The port on which we listen. */
  readonly port: number | undefined;
  /** Undefined if the user has turned compression off. */
  readonly compression: ContentCompression | undefined;
  /** A peer sent addresses of other peers to try. */
  peersTold(peers: readonly PeerEndpoint[]): void;
  /** A peer reported our address as it sees it (BEP 10). */
  ownHostTold(host: string): void;
  /** See `FasterNetwork.receive`. */
  addressesTold(from: SessionExtensions, payload: Uint8Array): void;
}

/** What the extensions need from the session itself. */
export interface ExtensionsEvents {
  readonly scope: Scope;
  send(extension: number, payload: Uint8Array): void;
  /** True if the peer keeps up with what we send. */
  hasRoom(): boolean;
  /** The peer queues at most this many requests. */
  requestQueueTold(requests: number): void;
  /** The peer no longer has a piece (BEP 54). */
  pieceLost(piece: number): void;
  /** Both the peer and we have the complete content. */
  seederMet(): void;
  /** Its first extended handshake has arrived, which may be that of a visit. */
  helloReceived(): void;
  introductionReceived(introduction: Introduction): void;
  /** `hasIntroduced` has become true. */
  introduced(): void;
  /** An end of the connection has proved to be wireless. */
  foundWireless(): void;
  compressionReceived(payload: Uint8Array): void;
  /** Any other message, which may be one of `EXCHANGE_NUMBERS`. */
  otherReceived(extension: number, payload: Uint8Array): void;
  /** The peer has told more about itself, which may make the connection useless. */
  statusTold(): void;
}

/**
 * Handles the extended messages of one session (BEP 10): metadata requests (BEP 9), PEX (BEP 11) and lost pieces (BEP
 * 54).
 */
export class SessionExtensions {
  /** The peer's client and version, for display. */
  client = '';
  /** The port on which the peer listens, if it says so. */
  listenPort: number | undefined;
  /** True once its extended handshake has arrived, and it is no visit. */
  hasIntroduced = false;
  /** Defined if the peer exchanges file lists and manifests in our way. */
  blobs: BlobChannel | undefined;
  /** True while the peer's download is not ready for pieces. A further extended handshake ends that. */
  isVisit = false;
  /** False while the peer says that nothing arrives from us. */
  receivesOurBytes = true;
  readonly medium: SessionMedium;
  readonly #owner: ExtensionsOwner;
  readonly #events: ExtensionsEvents;
  readonly #remote: PeerEndpoint;
  /** The peer's message IDs for extensions. */
  readonly #numbers = new Map<string, number>();
  /** Undefined for a private content (BEP 27). */
  readonly #pex: { readonly sender: PexSender; readonly receiver: PexReceiver } | undefined;
  #metadataServed = 0;
  /** The status in our extended handshake. */
  #saidBlobs: Uint8Array | undefined;
  #saidVersion: Uint8Array | undefined;
  #versionsReceived = 0;
  /** True while the backlog of an inherited connection is read. */
  #isCatchingUp = false;

  constructor(owner: ExtensionsOwner, remote: PeerEndpoint, events: ExtensionsEvents) {
    this.#owner = owner;
    this.#remote = remote;
    this.#events = events;
    this.medium = new SessionMedium({
      clock: events.scope.clock,
      supports: (name) => this.supports(name),
      send: (name, payload) => this.send(name, payload),
      foundWireless: () => events.foundWireless(),
    });
    if (!owner.download.info.isPrivate) this.#pex = { sender: new PexSender(), receiver: new PexReceiver() };
  }

  /** True if the peer also runs swarmkeeper and exchanges larger blocks. */
  get hasHugeRequests(): boolean {
    return this.#numbers.has(HUGE_REQUESTS);
  }

  /** True if the peer said that it has all pieces. It may announce them only later (see `PieceExchange`). */
  get isComplete(): boolean {
    return this.#numbers.has(COMPLETE);
  }

  get hasHeartbeats(): boolean {
    return this.#numbers.has(HEARTBEAT);
  }

  /** Continues the channel of an inherited connection. @param catchUp reads its backlog */
  resume(blobs: BlobChannel | undefined, catchUp: () => void): void {
    const { manifest } = this.#owner.download;
    if (manifest) this.blobs = blobs?.moveTo(manifest, this.#blobLink());
    this.#isCatchingUp = true;
    catchUp();
    this.#isCatchingUp = false;
    if (!this.blobs) return;
    // Peers without a download read the status only in the first handshake.
    this.blobs.tellStatus();
    manifest?.peerChanged(this.blobs);
  }

  /** Sends our extended handshake. @param isHiding true if the peer must not know yet that we are complete */
  sayHello({ isHiding }: { readonly isHiding: boolean }): void {
    const { info, have, manifest } = this.#owner.download;
    const { port } = this.#owner;
    this.#saidVersion = this.#owner.download.version?.encoded;
    const applies: Record<string, boolean> = {
      [UT_PEX]: !info.isPrivate,
      [SK_NEIGHBOURS]: this.#allowsIntroductions,
      [COMPLETE]: have.isFull,
      [ZSTD]: this.#owner.compression !== undefined,
      [WIRELESS]: this.medium.isKnownHere,
    };
    const extensions = new Map([...OUR_NUMBERS].filter(([name]) => applies[name] ?? true));
    // Our first handshake could not know that the content is private.
    if (this.#isCatchingUp && info.isPrivate) extensions.set(UT_PEX, 0);
    const handshake: ExtendedHandshake = {
      extensions,
      client: CLIENT_NAME,
      requestQueue: MAX_QUEUED_REQUESTS,
      metadataBytes: info.infoBytes.length,
      yourHost: withoutZone(this.#remote.host),
      ...(port === undefined ? {} : { port }),
      ...(have.isFull && !isHiding ? { uploadOnly: true } : {}),
      ...(manifest && { blobs: encodeBlobMessage({ type: 'status', ...manifest.status }) }),
      ...(this.#saidVersion && { version: this.#saidVersion }),
    };
    this.#saidBlobs = handshake.blobs;
    this.#events.send(EXTENDED_HANDSHAKE, encodeExtendedHandshake(handshake));
  }

  /**
   * Tells a Swarmkeeper peer the content's version if it has changed. A further handshake changes only the fields in it
   * (BEP 10).
   */
  tellVersion(): void {
    const version = this.#numbers.has(SK_BLOBS) && this.#owner.download.version?.encoded;
    if (!version || (this.#saidVersion && Buffer.compare(version, this.#saidVersion) === 0)) return;
    this.#saidVersion = version;
    this.#events.send(EXTENDED_HANDSHAKE, encodeExtendedHandshake({ extensions: new Map(), version }));
  }

  /** Withdraws a piece that we announced (BEP 54). */
  tellDontHave(piece: number): void {
    const number = this.#numbers.get(LT_DONTHAVE);
    if (number) this.#events.send(number, Uint8Array.of(piece >>> 24, piece >>> 16, piece >>> 8, piece));
  }

  /** Returns whether the peer has named this extension. */
  supports(name: string): boolean {
    return this.#numbers.has(name);
  }

  /** Returns the peer's message ID for an extension. */
  numberOf(name: string): number | undefined {
    return this.#numbers.get(name);
  }

  /** Sends nothing if the peer lacks the extension. */
  send(name: string, payload: Uint8Array): void {
    const number = this.#numbers.get(name);
    if (number) this.#events.send(number, payload);
  }

  sendHeartbeat(isReceiving: boolean): void {
    const number = this.#numbers.get(HEARTBEAT);
    if (number) this.#events.send(number, Uint8Array.of(Number(isReceiving)));
  }

  /** Sends a PEX message if one is due. @param receiver the address at which others reach the peer */
  tellPeers(nowMs: number, receiver: PeerEndpoint, known: Iterable<ExchangedPeer>): void {
    const number = this.#numbers.get(UT_PEX);
    if (!number) return;
    const changes = this.#pex?.sender.next(nowMs, known, receiver);
    if (changes) this.#events.send(number, encodePeerExchange(changes));
  }

  /**
   * @param extension 0 or one of our message IDs; others are ignored
   * @throws {ExtensionProtocolError}
   */
  receive(extension: number, payload: Uint8Array): void {
    if (extension === EXTENDED_HANDSHAKE) this.#receiveHello(parseExtendedHandshake(payload));
    else if (extension === OUR_NUMBERS.get(ZSTD)) this.#events.compressionReceived(payload);
    else if (extension === OUR_NUMBERS.get(UT_METADATA)) this.#serveMetadata(payload);
    else if (extension === OUR_NUMBERS.get(UT_PEX)) this.#receivePeers(payload);
    else if (extension === OUR_NUMBERS.get(SK_BLOBS)) this.#receiveBlobs(payload);
    else if (extension === OUR_NUMBERS.get(SK_NEIGHBOURS)) this.#receiveIntroduction(payload);
    else if (extension === OUR_NUMBERS.get(SK_ADDRESSES)) this.#owner.addressesTold(this, payload);
    else if (extension === OUR_NUMBERS.get(WIRELESS)) this.medium.receive();
    else if (extension === OUR_NUMBERS.get(HEARTBEAT)) this.receivesOurBytes = payload[0] === 1;
    else if (extension === OUR_NUMBERS.get(LT_DONTHAVE) && payload.length === DONTHAVE_BYTES) {
      this.#events.pieceLost(readUint32(payload, 0));
    } else this.#events.otherReceived(extension, payload);
  }

  /** The peers of a private content come only from its tracker (BEP 27). A sent one has none, and needs a key. */
  get #allowsIntroductions(): boolean {
    const { isPrivate, sent } = this.#owner.download.info;
    return !isPrivate || sent !== undefined;
  }

  #receiveHello(handshake: ExtendedHandshake): void {
    const isKnown = this.hasIntroduced || this.isVisit;
    for (const [name, number] of handshake.extensions) {
      if (number === 0) this.#numbers.delete(name);
      else if (OUR_NUMBERS.has(name)) this.#numbers.set(name, number);
    }
    if (!this.#allowsIntroductions) this.#numbers.delete(SK_NEIGHBOURS);
    if (handshake.client !== undefined) this.client = handshake.client;
    if (handshake.port !== undefined) this.listenPort = handshake.port;
    if (handshake.requestQueue !== undefined) this.#events.requestQueueTold(handshake.requestQueue);
    if (handshake.yourHost !== undefined) {
      this.#owner.ownHostTold(handshake.yourHost);
      this.medium.ownHostTold(handshake.yourHost);
    }
    // Before the peer's manifest, which the version names.
    if (handshake.version && ++this.#versionsReceived <= MAX_VERSIONS_RECEIVED) {
      const sender = this.listenPort === undefined ? undefined : { host: this.#remote.host, port: this.listenPort };
      this.#owner.download.version?.receive(handshake.version, sender);
    }
    this.tellVersion();
    if (handshake.blobs) this.#receiveStatus(handshake.blobs);
    if (this.isComplete && this.#owner.download.have.isFull) this.#events.seederMet();
    if (!isKnown) this.#events.helloReceived();
    if (this.hasIntroduced || this.isVisit || this.#events.scope.isClosed) return;
    this.hasIntroduced = true;
    this.#events.introduced();
    this.#events.statusTold();
  }

  #receiveStatus(payload: Uint8Array): void {
    const { manifest } = this.#owner.download;
    const status = parseBlobMessage(payload);
    if (!manifest || !this.#numbers.has(SK_BLOBS) || status?.type !== 'status') return;
    this.isVisit = status.isVisit && !this.hasIntroduced;
    // An inherited channel has received this status, and perhaps later ones.
    if (this.blobs && this.#isCatchingUp) return;
    if (!this.blobs) {
      this.blobs = new BlobChannel(manifest, this.#blobLink());
      // Until now, we could not tell the peer of changes.
      const present = encodeBlobMessage({ type: 'status', ...manifest.status });
      if (this.#saidBlobs && Buffer.compare(this.#saidBlobs, present) !== 0) this.blobs.tellStatus();
    }
    this.blobs.receive(payload);
  }

  #blobLink(): BlobLink {
    const { scope, hasRoom } = this.#events;
    return { scope, remote: this.#remote, send: (payload) => this.send(SK_BLOBS, payload), hasRoom };
  }

  #receiveIntroduction(payload: Uint8Array): void {
    const introduction = this.supports(SK_NEIGHBOURS) && parseIntroduction(payload);
    if (introduction) this.#events.introductionReceived(introduction);
  }

  #receiveBlobs(payload: Uint8Array): void {
    const before = this.blobs?.status;
    this.blobs?.receive(payload);
    if (this.blobs?.status !== before) this.#events.statusTold();
  }

  #receivePeers(payload: Uint8Array): void {
    const peers = this.#pex?.receiver.receive(this.#owner.download.now(), parsePeerExchange(payload), this.#remote);
    if (peers?.length) this.#owner.peersTold(peers);
  }

  /** Sends metadata to a peer that started from a magnet link. */
  #serveMetadata(payload: Uint8Array): void {
    const message = parseMetadataMessage(payload);
    const number = this.#numbers.get(UT_METADATA);
    if (message?.type !== 'request' || !number) return;
    const { infoBytes } = this.#owner.download.info;
    const { piece } = message;
    const at = piece * METADATA_PIECE_BYTES;
    const pieces = metadataPieceCount(infoBytes.length);
    const isThere = piece < pieces && this.#events.hasRoom();
    const most = Math.max(MAX_METADATA_SERVED.pieces, MAX_METADATA_SERVED.copies * pieces);
    const refused = !isThere || ++this.#metadataServed > most;
    const data = infoBytes.subarray(at, at + METADATA_PIECE_BYTES);
    const answer = refused
      ? encodeMetadataMessage({ type: 'reject', piece })
      : encodeMetadataMessage({ type: 'data', piece, totalBytes: infoBytes.length, data });
    this.#events.send(number, answer);
  }
}
