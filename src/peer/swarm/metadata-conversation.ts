import { encodeBlobMessage, SK_BLOBS } from '../../bittorrent/blob-messages.ts';
import {
  EXTENDED_HANDSHAKE,
  type ExtendedHandshake,
  encodeExtendedHandshake,
  parseExtendedHandshake,
  UT_METADATA,
} from '../../bittorrent/extension-protocol.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import {
  encodeMetadataMessage,
  MAX_METADATA_BYTES,
  METADATA_PIECE_BYTES,
  metadataPieceCount,
  parseMetadataMessage,
} from '../../bittorrent/metadata-exchange.ts';
import { encodeExtended, encodeHandshake, HAVE_NONE, type Handshake } from '../../bittorrent/peer-wire.ts';
import { PeerWireParser, type PeerWireReceiver } from '../../bittorrent/peer-wire-parser.ts';
import type { Scope } from '../../runtime/scope.ts';
import { isSwarmkeeper } from '../base/new-peer-id.ts';
import {
  describeLink,
  type PeerLink,
  type PeerLinkEvents,
  WANTED_UNSENT_BYTES,
} from '../base/transport/peer-transport.ts';
import { BlobChannel, type BlobHolder } from './blobs/blob-channel.ts';
import { type Failover, NO_DATA } from './connecting/failover.ts';
import { Liveness } from './session/liveness.ts';
import { MessageWriter } from './session/message-writer.ts';
import { CLOSED_BEFORE_HANDSHAKE, CLOSED_BY_PEER, type EndCause } from './session/peer-session.ts';

/** A peer that has not sent all of the metadata within this time is replaced by another. */
export const METADATA_MS = 30_000;
const TICK_MS = 1_000;
/** Requests in flight to one peer. */
const MAX_REQUESTED = 4;
/** The message IDs that peers must use for the extensions when they write to us. */
const OUR_METADATA = 1;
const OUR_BLOBS = 2;
/**
 * The peer IDs of releases 0.1.0 and 0.2.0. They need no list of pieces. For an empty content, they take "have none"
 * for "have all", and close the connection as one between two seeders.
 */
const WANTS_NO_LIST = /^-Sk0[12]00-/;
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
  /** The peer's handshake has arrived. */
  greeted(): void;
  /** The peer offers the metadata by BEP 9. Call `requestMetadata` or `end`. */
  offered(): void;
  /** A part of the metadata has arrived by BEP 9. */
  received(bytes: number): void;
  /** All of it has. @returns false if it does not match the info-hash */
  completed(bytes: Uint8Array): boolean;
  /** The peer owes us an answer, and has become silent. */
  stalled(): void;
  ended(): void;
}

/** A connection to one peer that carries only metadata. The peer stays choked, and its other messages do not matter. */
export class MetadataConversation implements PeerWireReceiver {
  readonly scope: Scope;
  readonly link: PeerLink;
  readonly liveness = new Liveness();
  readonly events: PeerLinkEvents;
  /** The port on which the peer says that it listens. */
  listenPort: number | undefined;
  /** The size of the metadata as the peer says; 0 if it lacks it. */
  totalBytes = 0;
  /** Defined if the peer has our extension, which then replaces BEP 9. */
  blobs: BlobChannel | undefined;
  /** True once its handshake has arrived. */
  isEstablished = false;
  /** True once its extended handshake has arrived. */
  hasIntroduced = false;
  readonly #owner: ConversationOwner;
  /** The peer's message ID for BEP 9. */
  #number: number | undefined;
  /** Pieces received so far. Memory is used only for received bytes, not for the size that the peer claims. */
  readonly #pieces = new Map<number, Uint8Array>();
  #nextPiece = 0;
  #heardBytes = 0;
  /** Holds if a scope above closes it. */
  #endReason = 'the search for metadata is over';

  constructor(link: PeerLink, owner: ConversationOwner) {
    this.link = link;
    this.#owner = owner;
    this.scope = owner.scope.child();
    this.scope.logger.debug(`${describeLink(link)} opened for the metadata of ${formatInfoHash(owner.infoHash)}`);
    this.scope.signal.addEventListener('abort', () => this.#closed());
    this.scope.every(TICK_MS, () => this.#tick());
    const features = { extended: true, fast: true, dht: false };
    link.write([encodeHandshake({ infoHash: owner.infoHash, peerId: owner.peerId, features })]);
    const parser = new PeerWireParser(this);
    this.events = {
      chunk: (bytes) => {
        if (this.scope.isClosed) return;
        this.#heardBytes += bytes.length;
        try {
          parser.push(bytes);
        } catch (error) {
          this.end((error as Error).message, 'peer');
        }
      },
      drained: () => {},
      closed: (error) => {
        if (error) this.end(error.message, 'broken');
        else this.end(this.isEstablished ? CLOSED_BY_PEER : CLOSED_BEFORE_HANDSHAKE, 'peer');
      },
    };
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

  handshake({ infoHash, peerId, features }: Handshake): void {
    this.isEstablished = true;
    this.#owner.greeted();
    const { holder, port } = this.#owner;
    if (!features.extended || !infoHash.every((byte, i) => byte === this.#owner.infoHash[i])) {
      this.end(features.extended ? 'the peer sent a handshake for another content' : NOT_OFFERED, 'peer');
      return;
    }
    const extensions = new Map([[UT_METADATA, OUR_METADATA]]);
    const handshake: ExtendedHandshake = isSwarmkeeper(peerId)
      ? {
          extensions: extensions.set(SK_BLOBS, OUR_BLOBS),
          blobs: encodeBlobMessage({ type: 'status', ...holder.status }),
          ...(port && { port }),
        }
      : { extensions };
    const out = new MessageWriter(this.link);
    // BEP 6 requires a list of pieces, immediately after the handshake.
    if (features.fast && !WANTS_NO_LIST.test(String.fromCharCode(...peerId))) out.signal(HAVE_NONE);
    out.parts([encodeExtended(EXTENDED_HANDSHAKE, encodeExtendedHandshake(handshake))]);
  }

  extended(extension: number, payload: Uint8Array): void {
    if (this.scope.isClosed) return;
    if (extension === EXTENDED_HANDSHAKE) this.#begin(parseExtendedHandshake(payload));
    else if (extension === OUR_METADATA) this.#take(payload);
    else if (extension === OUR_BLOBS) this.blobs?.hear(payload);
  }

  #tick(): void {
    const { link, liveness } = this;
    const { failover } = this.#owner;
    const isWaiting = !this.hasIntroduced || this.#nextPiece > 0 || this.blobs?.isWaiting === true;
    const wasSilent = liveness.isSilent;
    liveness.tick(link.arrivedBytes ?? this.#heardBytes, isWaiting);
    if (liveness.isSilent && !wasSilent && this.isEstablished) this.#owner.stalled();
    const isLate = liveness.ageTicks * TICK_MS >= METADATA_MS;
    if (!isLate && !failover.mayRestart(link, liveness)) return;
    if (liveness.isSilent) this.end(this.isEstablished ? NO_DATA : 'no handshake came', 'silence');
    else this.end('the peer did not send the file list in time', 'peer');
  }

  #closed(): void {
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
        send: (payload) => this.link.write([encodeExtended(number, payload)]),
        hasRoom: () => this.link.unsentBytes < WANTED_UNSENT_BYTES,
      });
      // The metadata may have arrived since our handshake.
      if (holder.status.hasInfo) this.blobs.tellStatus();
      this.blobs.hear(blobs);
      if (!this.blobs.status) this.end(NOT_OFFERED, 'peer');
      return;
    }
    this.#number = extensions.get(UT_METADATA);
    if (!this.#number || metadataBytes === 0) this.end(NOT_OFFERED, 'peer');
    else if (metadataBytes > MAX_METADATA_BYTES) this.end('the peer offers a file list that is too large', 'peer');
    else this.#owner.offered();
  }

  #request(): void {
    if (!this.#number || this.scope.isClosed || this.#nextPiece >= metadataPieceCount(this.totalBytes)) return;
    const message = encodeMetadataMessage({ type: 'request', piece: this.#nextPiece++ });
    this.link.write([encodeExtended(this.#number, message)]);
  }

  #take(payload: Uint8Array): void {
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
