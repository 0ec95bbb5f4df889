import { once } from 'node:events';
import type { BlobStatus } from '../../bittorrent/blob-messages.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { MAX_METADATA_BYTES } from '../../bittorrent/metadata-exchange.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { PeerLink, PeerLinkEvents, PeerTransport } from '../base/transport/peer-transport.ts';
import { sha1 } from '../store/local-metainfo.ts';
import type { BlobChannel, BlobHolder } from './blobs/blob-channel.ts';
import { BlobSearch } from './blobs/blob-search.ts';
import type { BlobServer, HeldBlob } from './blobs/blob-server.ts';
import { TOP_BYTES } from './blobs/block-tree.ts';
import type { Candidates } from './candidates.ts';
import type { Handshakes } from './handshakes.ts';
import { MetadataConversation } from './metadata-conversation.ts';

/** Peers asked at the same time. Each of the other clients is asked for all of the metadata; the first correct copy wins. */
export const MAX_ASKED = 5;
/** Many known peers are gone, and some never answer. After this time, others are asked too. */
const PATIENCE_MS = 2_000;
const MAX_ASKED_WITH_SILENT = 20;
/** Peers that have connected to us and are asked, and the part of them that may have one address. */
export const MAX_INCOMING = 10;
export const MAX_INCOMING_OF_HOST = 3;
/** Connections to peers that look for the metadata too. They do not count for the limits above. */
export const MAX_SEEKERS = 12;
/** A peer that has not sent all of the metadata within this time is replaced by another. */
export const METADATA_MS = 30_000;
/** Wait before looking for candidates again after all were tried. */
const LOOK_AGAIN_MS = 500;
/** Longer metadata of which we have an earlier version is not fetched whole immediately: a peer may come that sends the difference. */
const WHOLE_BYTES = 64 * 1024;
const BEFORE_WHOLE_MS = 1_000;
/** How long seekers can still connect after the metadata has arrived, while the download opens its files. */
const PASS_ON_MS = 10_000;
const SEARCH_OVER = new DOMException('the search for metadata is over', 'AbortError');

export interface MetadataFetchOptions {
  readonly scope?: Scope;
  /** 20 bytes. */
  readonly infoHash: Uint8Array;
  readonly peerId: Uint8Array;
  readonly transport: Pick<PeerTransport, 'connect' | 'avoid'>;
  /** Call `askMore` after adding some. */
  readonly candidates: Candidates;
  readonly handshakes: Handshakes;
  readonly server: BlobServer;
  /** The port on which we listen; undefined if peers must not learn of each other. */
  readonly port: number | undefined;
  /** Returns the torrent of an earlier version. @param name of the content, as a peer claims */
  earlier(name: string | undefined): Promise<Uint8Array | undefined>;
}

interface Attempt {
  readonly sinceMs: number;
  conversation?: MetadataConversation;
}

interface Talk {
  /** Frees the slot of the peer among those that are asked. */
  readonly over: () => void;
  readonly timer: NodeJS.Timeout;
}

/**
 * Fetches an info dictionary from peers until one matches the info-hash: from Swarmkeeper peers as a difference, from other clients
 * by BEP 9. A peer that sends anything else is asked again later, like one that did not reply.
 */
export class MetadataFetch implements BlobHolder {
  readonly server: BlobServer;
  /** True once a peer has said that it has a manifest of the content, or that it has heard of one. */
  isManifestNamed = false;
  readonly #options: MetadataFetchOptions;
  readonly #sha1: string;
  readonly #beganMs = performance.now();
  /** Aborts when the metadata has arrived, or at `close`. */
  readonly #over = new AbortController();
  readonly #talks = new Map<MetadataConversation, Talk>();
  /** Our attempts to connect, until their conversations are over. */
  readonly #asked = new Map<Promise<void>, Attempt>();
  readonly #search: BlobSearch;
  #earlier: Promise<Uint8Array | undefined> | undefined;
  #found: Uint8Array | undefined;
  #sender: MetadataConversation | undefined;
  #isClosed = false;

  constructor(options: MetadataFetchOptions) {
    this.server = options.server;
    this.#options = options;
    this.#sha1 = formatInfoHash(options.infoHash);
    this.#search = this.#newSearch();
  }

  /** True after `close`, and once the metadata is no longer passed on. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** True if a peer that we have connected to has answered, or one has sent the metadata. */
  get isAnswered(): boolean {
    return this.#over.signal.aborted || this.#asked.values().some(({ conversation }) => conversation?.hasIntroduced);
  }

  /** Call it once. @returns undefined after `close` */
  async run(): Promise<Uint8Array | undefined> {
    const timer = setInterval(this.askMore, LOOK_AGAIN_MS);
    this.askMore();
    await once(this.#over.signal, 'abort');
    clearInterval(timer);
    this.#search.close();
    this.#earlier = undefined;
    setTimeout(() => this.close(), PASS_ON_MS).unref();
    await Promise.all(this.#asked.keys());
    // Peers that failed here or were cut off may be asked for pieces immediately.
    this.#options.candidates.retryAll();
    if (this.#over.signal.reason !== SEARCH_OVER) throw this.#over.signal.reason;
    return this.#found;
  }

  /** Also ends the connections on which the metadata is passed on. Can be called twice. */
  close(): void {
    this.#isClosed = true;
    this.#over.abort(SEARCH_OVER);
    for (const conversation of this.#talks.keys()) conversation.end();
    this.#found = undefined;
    this.#sender = undefined;
  }

  /** Takes over a link that a peer has opened. A peer behind a firewall can only do that. @returns undefined if it is not wanted */
  accept(link: PeerLink): PeerLinkEvents | undefined {
    const incoming = [...this.#talks.keys()].filter((each) => each.link.incoming && !each.isSeeker);
    const ofHost = incoming.filter((each) => each.link.remote.host === link.remote.host);
    if (this.#isClosed || incoming.length >= MAX_INCOMING || ofHost.length >= MAX_INCOMING_OF_HOST) return undefined;
    const nothing = () => {};
    return this.#converse(link, nothing, nothing).events;
  }

  get status(): BlobStatus {
    return {
      hasInfo: this.#found !== undefined,
      name: undefined,
      manifest: undefined,
      seeksManifest: this.isManifestNamed,
      isOrigin: false,
      isVisit: true,
    };
  }

  blob(hash: string): HeldBlob | undefined {
    if (hash !== this.#sha1 || !this.#found) return undefined;
    return { hash, refers: false, isLimited: false, load: async () => this.#found };
  }

  #offered(conversation: MetadataConversation): void {
    const waitMs = this.#beganMs + BEFORE_WHOLE_MS - performance.now();
    const request = () => conversation.requestMetadata();
    if (this.#found) conversation.end();
    else if (waitMs <= 0 || conversation.totalBytes <= WHOLE_BYTES) request();
    else {
      this.#earlier ??= this.#options.earlier(undefined).catch(() => undefined);
      void this.#earlier.then((earlier) => setTimeout(request, earlier ? waitMs : 0).unref());
    }
  }

  #ended(conversation: MetadataConversation, bytes: Uint8Array | undefined): void {
    const talk = this.#talks.get(conversation);
    this.#talks.delete(conversation);
    clearTimeout(talk?.timer);
    if (bytes && formatInfoHash(sha1(bytes)) === this.#sha1) this.#finish(bytes, conversation);
    talk?.over();
  }

  readonly askMore = (): void => {
    const { candidates, handshakes } = this.#options;
    while (this.#mayAskAnother()) {
      const endpoint = candidates.next(performance.now(), (each) => handshakes.isFree(each, this.askMore));
      if (!endpoint) return;
      const attempt = { sinceMs: performance.now() };
      const asking = this.#ask(endpoint, attempt)
        .catch((error) => this.#over.abort(error))
        .then(() => {
          this.#asked.delete(asking);
          this.askMore();
        });
      this.#asked.set(asking, attempt);
    }
  };

  #mayAskAnother(): boolean {
    const asked = [...this.#asked.values()].filter(({ conversation }) => !conversation?.isSeeker);
    const recent = asked.filter(({ sinceMs }) => performance.now() - sinceMs < PATIENCE_MS);
    return !this.#over.signal.aborted && asked.length < MAX_ASKED_WITH_SILENT && recent.length < MAX_ASKED;
  }

  async #ask(endpoint: PeerEndpoint, attempt: Attempt): Promise<void> {
    const { infoHash, transport, handshakes, candidates } = this.#options;
    const signal = AbortSignal.any([this.#over.signal, AbortSignal.timeout(METADATA_MS)]);
    const greeted = handshakes.begin(endpoint);
    // Most known addresses belong to peers that have left.
    const link = await transport.connect(endpoint, { infoHash, signal }).catch(() => undefined);
    if (link && signal.aborted) link.close();
    else if (link) {
      const { promise, resolve } = Promise.withResolvers<void>();
      attempt.conversation = this.#converse(link, greeted, resolve);
      link.start(attempt.conversation.events);
      await promise;
    }
    greeted();
    const { conversation } = attempt;
    candidates.ended(performance.now(), endpoint, conversation !== undefined && conversation === this.#sender);
  }

  #converse(link: PeerLink, greeted: () => void, over: () => void): MetadataConversation {
    const conversation: MetadataConversation = new MetadataConversation(link, {
      ...this.#options,
      holder: this,
      greeted,
      offered: () => this.#offered(conversation),
      ended: (bytes) => this.#ended(conversation, bytes),
    });
    this.#talks.set(conversation, { over, timer: setTimeout(() => conversation.end(), METADATA_MS) });
    return conversation;
  }

  /** Ends the fetch. Other seekers stay connected until they have the metadata too. */
  #finish(bytes: Uint8Array, sender: MetadataConversation | undefined): void {
    if (this.#over.signal.aborted) return;
    this.#found = bytes;
    this.#sender = sender;
    this.#over.abort(SEARCH_OVER);
    // Other clients wait a minute before they connect again, so the download must connect to them.
    if (sender) this.#remember(sender);
    for (const [conversation, { over }] of this.#talks) {
      if (conversation.isSeeker) {
        conversation.blobs?.tellStatus();
        this.#remember(conversation);
      } else if (conversation.hasIntroduced || !conversation.link.incoming) conversation.end();
      over();
    }
  }

  /** Lets the download connect to a peer that has connected to us. */
  #remember({ link, listenPort: port, isSeeker }: MetadataConversation): void {
    if (link.incoming && port) this.#options.candidates.add({ host: link.remote.host, port, isHearsay: isSeeker });
  }

  #conversationOf(channel: BlobChannel): MetadataConversation | undefined {
    return this.#talks.keys().find(({ blobs }) => blobs === channel);
  }

  peerChanged(channel: BlobChannel): void {
    const conversation = this.#conversationOf(channel);
    const { manifest, isVisit, seeksManifest } = channel.status ?? {};
    if (manifest || (isVisit && seeksManifest)) this.isManifestNamed = true;
    if (conversation?.isSeeker) {
      const seekers = [...this.#talks.keys()].filter(({ isSeeker }) => isSeeker);
      if (seekers.length > MAX_SEEKERS) conversation.end();
      else if (this.#found) this.#remember(conversation);
      this.askMore();
    } else if (this.#found) conversation?.end();
    this.#search.review();
  }

  #newSearch(): BlobSearch {
    const { candidates, earlier, port } = this.#options;
    return new BlobSearch({
      maxBytes: MAX_METADATA_BYTES,
      channels: () => [...this.#talks.keys()].flatMap((each) => each.blobs ?? []),
      offerOf: ({ status }) => (status?.hasInfo ? this.#sha1 : undefined),
      isSeeking: ({ status }) => status?.hasInfo === false,
      isMeeting: () => this.#asked.values().some(({ conversation }) => !conversation?.hasIntroduced),
      base: async (channel) => {
        const bytes = this.#conversationOf(channel)?.totalBytes ?? 0;
        // A seeker did not know the size when it introduced itself.
        return bytes === 0 || bytes > TOP_BYTES ? await earlier(channel.status?.name) : undefined;
      },
      port: () => port,
      referred: (peers) => {
        for (const peer of peers) candidates.add({ ...peer, isHearsay: true, isWaiting: true });
        this.askMore();
      },
      found: async (bytes, _, channel) => {
        this.#finish(bytes, this.#conversationOf(channel));
        return true;
      },
      failed: (channel) => this.#conversationOf(channel)?.end(),
      now: () => performance.now(),
    });
  }
}
