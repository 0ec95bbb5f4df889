import {
  EXTENDED_HANDSHAKE,
  type ExtendedHandshake,
  encodeExtendedHandshake,
  parseExtendedHandshake,
  UT_METADATA,
} from '../../bittorrent/extension-protocol.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import {
  encodeMetadataMessage,
  MAX_METADATA_BYTES,
  METADATA_PIECE_BYTES,
  metadataPieceCount,
  parseMetadataMessage,
} from '../../bittorrent/metadata-exchange.ts';
import { encodeExtended, encodeHandshake, HAVE_NONE, type Handshake } from '../../bittorrent/peer-wire.ts';
import { PeerWireParser, type PeerWireReceiver } from '../../bittorrent/peer-wire-parser.ts';
import { sha1 } from '../store/local-metainfo.ts';
import type { PeerLink, PeerLinkEvents, PeerTransport } from '../transport/peer-transport.ts';
import type { Candidates } from './candidates.ts';
import type { Handshakes } from './handshakes.ts';
import { MessageWriter } from './message-writer.ts';

/** Peers asked at the same time. Each is asked for all of the metadata, which is small; the first correct copy wins. */
export const MAX_ASKED = 5;
/** Many known peers are gone, and some never answer. After this time, others are asked too. */
const PATIENCE_MS = 2_000;
const MAX_ASKED_WITH_SILENT = 20;
/** Peers that have connected to us and are asked, and the part of them that may have one address. */
export const MAX_INCOMING = 10;
export const MAX_INCOMING_OF_HOST = 3;
/** A peer that has not sent all of the metadata within this time is replaced by another. */
export const METADATA_MS = 30_000;
/** Requests in flight to one peer. */
const MAX_REQUESTED = 4;
/** Wait before looking for candidates again after all were tried. */
const LOOK_AGAIN_MS = 500;
/** The message ID that peers must use for the extension when they write to us. */
const OUR_NUMBER = 1;
/**
 * The peer IDs of releases 0.1.0 and 0.2.0. They need no list of pieces. For an empty content, they take "have none" for "have all",
 * and close the connection as one between two seeders.
 */
const WANTS_NO_LIST = /^-Sk0[12]00-/;
const SEARCH_OVER = new DOMException('the search for metadata is over', 'AbortError');

/** Returns what receives the link's bytes from its handshake on; undefined if the link is not wanted. */
export type TakeLink = (link: PeerLink) => PeerLinkEvents | undefined;

export interface MetadataFetchOptions {
  /** 20 bytes. */
  readonly infoHash: Uint8Array;
  readonly peerId: Uint8Array;
  readonly transport: Pick<PeerTransport, 'connect'>;
  /** Addresses may be added during the fetch, as trackers return them. */
  readonly candidates: Candidates;
  readonly handshakes: Handshakes;
  /** Receives a function that takes over links which peers open during the fetch. A peer behind a firewall can only do that. */
  readonly listen?: (take: TakeLink) => void;
  readonly now: () => number;
  readonly signal: AbortSignal;
}

/**
 * Fetches an info dictionary from peers (BEP 9) until one matches the info-hash. A peer that sends anything else is asked again
 * later, like one that did not reply.
 * @throws the signal's reason if it aborts
 */
export async function fetchMetadata(options: MetadataFetchOptions): Promise<Uint8Array> {
  const { infoHash, candidates, handshakes, now, signal } = options;
  signal.throwIfAborted();
  const over = new AbortController();
  const outcome = Promise.withResolvers<Uint8Array>();
  /** When each peer was asked. */
  const asked = new Map<Promise<void>, number>();
  const verify = (bytes: Uint8Array | undefined) => {
    if (bytes === undefined || !sha1(bytes).every((byte, i) => byte === infoHash[i])) return false;
    outcome.resolve(bytes);
    over.abort(SEARCH_OVER);
    return true;
  };
  const ask = async (endpoint: PeerEndpoint) => {
    const isRight = verify(await askPeer(options, endpoint, over.signal));
    candidates.ended(now(), endpoint, isRight);
  };
  const incoming = new Set<PeerLink>();
  options.listen?.((link) => {
    const ofHost = [...incoming].filter(({ remote }) => remote.host === link.remote.host);
    if (over.signal.aborted || incoming.size >= MAX_INCOMING || ofHost.length >= MAX_INCOMING_OF_HOST) return undefined;
    incoming.add(link);
    const until = AbortSignal.any([over.signal, AbortSignal.timeout(METADATA_MS)]);
    const { conversation, metadata } = converse(link, options, until, () => {});
    void metadata.then((bytes) => {
      incoming.delete(link);
      const port = conversation.listenPort;
      // Other clients wait a minute before they connect again, so the download must connect to them.
      if (verify(bytes) && port) candidates.add({ host: link.remote.host, port });
    });
    return conversation.events;
  });
  const mayAskAnother = () => {
    const recent = asked.values().filter((sinceMs) => now() - sinceMs < PATIENCE_MS);
    return !over.signal.aborted && asked.size < MAX_ASKED_WITH_SILENT && [...recent].length < MAX_ASKED;
  };
  const askMore = () => {
    while (mayAskAnother()) {
      const endpoint = candidates.next(now(), (each) => handshakes.isFree(each, askMore));
      if (!endpoint) return;
      const asking = ask(endpoint).then(() => {
        asked.delete(asking);
        askMore();
      }, outcome.reject);
      asked.set(asking, now());
    }
  };
  const timer = setInterval(askMore, LOOK_AGAIN_MS);
  candidates.onAdded = askMore;
  const onAbort = () => outcome.reject(signal.reason);
  signal.addEventListener('abort', onAbort);
  try {
    askMore();
    return await outcome.promise;
  } finally {
    clearInterval(timer);
    if (candidates.onAdded === askMore) candidates.onAdded = undefined;
    signal.removeEventListener('abort', onAbort);
    over.abort(SEARCH_OVER);
    await Promise.all(asked.keys());
    // Peers that failed here or were cut off may be asked for pieces immediately.
    candidates.retryAll();
  }
}

/** Returns the unverified metadata from one peer. Undefined if the peer lacks it, is too slow, or violates the protocol. */
async function askPeer(options: MetadataFetchOptions, endpoint: PeerEndpoint, signal: AbortSignal) {
  const until = AbortSignal.any([signal, AbortSignal.timeout(METADATA_MS)]);
  const over = options.handshakes.begin(endpoint);
  let link: PeerLink;
  try {
    link = await options.transport.connect(endpoint, { infoHash: options.infoHash, signal: until });
  } catch {
    // Most known addresses belong to peers that have left.
    over();
    return undefined;
  }
  const { conversation, metadata } = converse(link, options, until, over);
  link.start(conversation.events);
  return await metadata.finally(over);
}

/** Asks for the metadata on a link, and closes it afterwards. @param greeted is called when the peer's handshake has arrived */
function converse(link: PeerLink, options: MetadataFetchOptions, until: AbortSignal, greeted: () => void) {
  const { promise: metadata, resolve } = Promise.withResolvers<Uint8Array | undefined>();
  const conversation = new MetadataConversation(link, options, greeted, (bytes) => {
    until.removeEventListener('abort', end);
    link.close();
    resolve(bytes);
  });
  const end = () => conversation.end();
  until.addEventListener('abort', end);
  if (until.aborted) queueMicrotask(end);
  return { conversation, metadata };
}

/** A connection to one peer that only requests metadata. */
class MetadataConversation implements PeerWireReceiver {
  readonly events: PeerLinkEvents;
  /** The port on which the peer says that it listens. */
  listenPort: number | undefined;
  readonly #link: PeerLink;
  readonly #infoHash: Uint8Array;
  readonly #greeted: () => void;
  readonly #done: (bytes: Uint8Array | undefined) => void;
  /** The peer's message ID for the extension. */
  #number: number | undefined;
  #totalBytes = 0;
  /** Pieces received so far. Memory is used only for received bytes, not for the size that the peer claims. */
  readonly #pieces = new Map<number, Uint8Array>();
  #nextPiece = 0;
  #ended = false;

  constructor(
    link: PeerLink,
    options: MetadataFetchOptions,
    greeted: () => void,
    done: (bytes: Uint8Array | undefined) => void,
  ) {
    this.#link = link;
    this.#infoHash = options.infoHash;
    this.#greeted = greeted;
    this.#done = done;
    const features = { extended: true, fast: true, dht: false };
    link.write([encodeHandshake({ infoHash: options.infoHash, peerId: options.peerId, features })]);
    const parser = new PeerWireParser(this);
    this.events = {
      chunk: (bytes) => {
        if (this.#ended) return;
        try {
          parser.push(bytes);
        } catch {
          // The peer violated the protocol, so ask another one.
          this.end();
        }
      },
      drained: () => {},
      closed: () => this.end(),
    };
  }

  end(bytes?: Uint8Array): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#done(bytes);
  }

  handshake({ infoHash, peerId, features }: Handshake): void {
    this.#greeted();
    if (!features.extended || !infoHash.every((byte, i) => byte === this.#infoHash[i])) {
      this.end();
      return;
    }
    const handshake: ExtendedHandshake = { extensions: new Map([[UT_METADATA, OUR_NUMBER]]) };
    const out = new MessageWriter(this.#link);
    // BEP 6 requires a list of pieces, immediately after the handshake.
    if (features.fast && !WANTS_NO_LIST.test(String.fromCharCode(...peerId))) out.signal(HAVE_NONE);
    out.parts([encodeExtended(EXTENDED_HANDSHAKE, encodeExtendedHandshake(handshake))]);
  }

  extended(extension: number, payload: Uint8Array): void {
    if (extension === EXTENDED_HANDSHAKE) this.#begin(parseExtendedHandshake(payload));
    else if (extension === OUR_NUMBER) this.#take(payload);
  }

  #begin({ extensions, metadataBytes = 0, port }: ExtendedHandshake): void {
    const number = extensions.get(UT_METADATA);
    if (this.#number !== undefined) return;
    if (!number || metadataBytes === 0 || metadataBytes > MAX_METADATA_BYTES) {
      this.end();
      return;
    }
    this.#number = number;
    this.listenPort = port;
    this.#totalBytes = metadataBytes;
    for (let i = 0; i < MAX_REQUESTED; i++) this.#request();
  }

  #request(): void {
    if (this.#number === undefined || this.#nextPiece >= metadataPieceCount(this.#totalBytes)) return;
    const message = encodeMetadataMessage({ type: 'request', piece: this.#nextPiece++ });
    this.#link.write([encodeExtended(this.#number, message)]);
  }

  #take(payload: Uint8Array): void {
    const message = parseMetadataMessage(payload);
    if (message?.type !== 'data' && message?.type !== 'reject') return;
    const isOfUse =
      message.type === 'data' && message.totalBytes === this.#totalBytes && message.piece < this.#nextPiece;
    if (!isOfUse) {
      this.end();
      return;
    }
    this.#pieces.set(message.piece, new Uint8Array(message.data));
    if (this.#pieces.size < metadataPieceCount(this.#totalBytes)) {
      this.#request();
      return;
    }
    const bytes = new Uint8Array(this.#totalBytes);
    for (const [piece, data] of this.#pieces) bytes.set(data, piece * METADATA_PIECE_BYTES);
    this.end(bytes);
  }

  // Other messages do not matter here: the peer stays choked, and we request only metadata.
  keepAlive(): void {}
  choke(): void {}
  unchoke(): void {}
  interested(): void {}
  notInterested(): void {}
  have(): void {}
  bitfield(): void {}
  request(): void {}
  cancel(): void {}
  blockPart(): void {}
  port(): void {}
  suggest(): void {}
  haveAll(): void {}
  haveNone(): void {}
  reject(): void {}
  allowedFast(): void {}
}
