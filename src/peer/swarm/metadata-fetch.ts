import { once } from 'node:events';
import type { BlobStatus } from '../../bittorrent/blob-messages.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { formatEndpoint, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import { MAX_METADATA_BYTES } from '../../bittorrent/metadata-exchange.ts';
import type { Scope } from '../../runtime/scope.ts';
import { failureReason } from '../base/transport/failure-reason.ts';
import {
  describeLink,
  type PeerLink,
  type PeerLinkEvents,
  type PeerTransport,
} from '../base/transport/peer-transport.ts';
import { sha1 } from '../store/local-metainfo.ts';
import type { BlobChannel, BlobHolder } from './blobs/blob-channel.ts';
import { BlobSearch } from './blobs/blob-search.ts';
import type { BlobServer, HeldBlob } from './blobs/blob-server.ts';
import { TOP_BYTES } from './blobs/block-tree.ts';
import type { Candidates } from './connecting/candidates.ts';
import { Failover } from './connecting/failover.ts';
import type { Handshakes } from './connecting/handshakes.ts';
import { MAX_TWINS } from './connecting/twin-connections.ts';
import { MetadataConversation } from './metadata-conversation.ts';

/**
 * Peers asked at the same time. Each of the other clients is asked for all of the metadata; the first correct copy
 * wins.
 */
export const MAX_ASKED = 5;
/** Many known peers are gone, and some never answer. After this time, others are asked too. */
const PATIENCE_MS = 2_000;
const MAX_ASKED_WITH_SILENT = 20;
/** Peers that have connected to us and are asked, and the part of them that may have one address. */
export const MAX_INCOMING = 10;
export const MAX_INCOMING_OF_HOST = 3;
/** Connections to peers that look for the metadata too. They do not count for the limits above. */
export const MAX_SEEKERS = 12;
/** Wait before looking for candidates again after all were tried. */
const LOOK_AGAIN_MS = 500;
/**
 * Longer metadata of which we have an earlier version is not fetched whole immediately: a peer may come that sends the
 * difference.
 */
const WHOLE_BYTES = 64 * 1024;
const BEFORE_WHOLE_MS = 1_000;
/** How long seekers can still connect after the metadata has arrived, while the download opens its files. */
const PASS_ON_MS = 10_000;
const ARRIVED = 'the metadata has arrived';

export interface MetadataFetchOptions {
  readonly scope: Scope;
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

/**
 * Fetches an info dictionary from peers until one matches the info-hash: from Swarmkeeper peers as a difference, from
 * other clients by BEP 9. A peer that sends anything else is asked again later, like one that did not reply.
 */
export class MetadataFetch implements BlobHolder {
  readonly server: BlobServer;
  /** True once a peer has said that it has a manifest of the content, or that it has heard of one. */
  isManifestNamed = false;
  readonly #options: MetadataFetchOptions;
  readonly #sha1: string;
  readonly #beganMs: number;
  /** Owns the conversations. It stays open while the metadata is passed on. */
  readonly #scope: Scope;
  /** Owns our attempts. It closes when the metadata has arrived. */
  readonly #asking: Scope;
  readonly #conversations = new Set<MetadataConversation>();
  /** Our attempts to connect, until their conversations are over. */
  readonly #asked = new Set<Attempt>();
  readonly #failover: Failover;
  readonly #search: BlobSearch;
  #earlier: Promise<Uint8Array | undefined> | undefined;
  #found: Uint8Array | undefined;
  #sender: MetadataConversation | undefined;
  /** Bytes that have arrived by BEP 9. */
  #plainBytes = 0;

  constructor(options: MetadataFetchOptions) {
    this.server = options.server;
    this.#options = options;
    this.#sha1 = formatInfoHash(options.infoHash);
    this.#scope = options.scope.child();
    this.#scope.signal.addEventListener('abort', () => {
      this.#found = undefined;
      this.#sender = undefined;
    });
    this.#asking = this.#scope.child();
    this.#beganMs = this.#scope.clock.now();
    this.#failover = new Failover(options.candidates, options.transport);
    this.#search = this.#newSearch();
  }

  /** True after `close`, and once the metadata is no longer passed on. */
  get isClosed(): boolean {
    return this.#scope.isClosed;
  }

  /** True if a peer that we have connected to has answered, or one has sent the metadata. */
  get isAnswered(): boolean {
    return this.#asking.isClosed || this.#asked.values().some(({ conversation }) => conversation?.hasIntroduced);
  }

  /** Bytes of metadata that have arrived from all peers, as they travelled. */
  get receivedBytes(): number {
    return this.#plainBytes + this.#search.receivedBytes;
  }

  /** The number of peers whose handshake has arrived. */
  get connectedPeers(): number {
    return [...this.#conversations].filter(({ isEstablished }) => isEstablished).length;
  }

  /** Call it once. @returns undefined after `close` */
  async run(): Promise<Uint8Array | undefined> {
    const asking = this.#asking;
    asking.every(LOOK_AGAIN_MS, this.askMore);
    this.askMore();
    if (!asking.isClosed) await once(asking.signal, 'abort');
    this.#search.close();
    this.#earlier = undefined;
    this.#scope.after(PASS_ON_MS, () => this.close()).unref();
    await asking.close();
    // Peers that failed here or were cut off may be asked for pieces immediately.
    this.#options.candidates.retryAll();
    return this.#found;
  }

  /** Also ends the connections on which the metadata is passed on. Can be called twice. */
  close(): void {
    void this.#scope.close();
  }

  /**
   * Takes over a link that a peer has opened. A peer behind a firewall can only do that.
   * @returns undefined if it is not wanted
   */
  accept(link: PeerLink): PeerLinkEvents | undefined {
    const incoming = [...this.#conversations].filter((each) => each.link.incoming && !each.isSeeker);
    const ofHost = incoming.filter((each) => each.link.remote.host === link.remote.host);
    if (this.isClosed) return undefined;
    if (incoming.length < MAX_INCOMING && ofHost.length < MAX_INCOMING_OF_HOST) return this.#converse(link).events;
    this.#scope.logger.debug(`${describeLink(link)} refused: enough peers are asked for the metadata`);
    return undefined;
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
    const waitMs = this.#beganMs + BEFORE_WHOLE_MS - this.#scope.clock.now();
    const request = () => conversation.requestMetadata();
    if (this.#found) conversation.end(ARRIVED);
    else if (waitMs <= 0 || conversation.totalBytes <= WHOLE_BYTES) request();
    else {
      const { scope } = conversation;
      this.#earlier ??= this.#options
        .earlier(undefined)
        .catch((error) => void scope.logger.debug(`cannot read the earlier file list: ${error.message}`));
      void this.#earlier.then((earlier) => scope.after(earlier ? waitMs : 0, request).unref());
    }
  }

  readonly askMore = (): void => {
    const { candidates, handshakes } = this.#options;
    while (this.#mayAskAnother()) {
      const endpoint = candidates.next(this.#scope.clock.now(), (each) => handshakes.isFree(each, this.askMore));
      if (!endpoint) return;
      const attempt = { sinceMs: this.#scope.clock.now() };
      this.#asked.add(attempt);
      this.#asking.spawn(async (signal) => {
        await this.#ask(endpoint, attempt, signal);
        this.#asked.delete(attempt);
        this.askMore();
      });
    }
  };

  #mayAskAnother(): boolean {
    const asked = [...this.#asked.values()].filter(({ conversation }) => !conversation?.isSeeker);
    const recent = asked.filter(({ sinceMs }) => this.#scope.clock.now() - sinceMs < PATIENCE_MS);
    return !this.#asking.isClosed && asked.length < MAX_ASKED_WITH_SILENT && recent.length < MAX_ASKED;
  }

  async #ask(endpoint: PeerEndpoint, attempt: Attempt, signal: AbortSignal): Promise<void> {
    const { infoHash, transport, handshakes, candidates } = this.#options;
    const { clock, logger } = this.#scope;
    const greeted = handshakes.begin(endpoint);
    const link = await transport.connect(endpoint, { infoHash, signal }).catch((error) => {
      logger.debug(`cannot connect to ${formatEndpoint(endpoint)}: ${failureReason(error)}`);
      candidates.failed(clock.now(), endpoint, error);
    });
    if (!link) return greeted();
    if (signal.aborted) link.close();
    else {
      attempt.conversation = this.#converse(link, greeted);
      const over = firstAbort(signal, attempt.conversation.scope.signal);
      link.start(attempt.conversation.events);
      await over;
    }
    greeted();
    const { conversation } = attempt;
    candidates.ended(clock.now(), endpoint, conversation !== undefined && conversation === this.#sender);
  }

  #converse(link: PeerLink, greeted = () => {}): MetadataConversation {
    const conversation: MetadataConversation = new MetadataConversation(link, {
      ...this.#options,
      scope: this.#scope,
      failover: this.#failover,
      holder: this,
      greeted,
      offered: () => this.#offered(conversation),
      received: (bytes) => {
        this.#plainBytes += bytes;
      },
      completed: (bytes) => {
        const isRight = formatInfoHash(sha1(bytes)) === this.#sha1;
        if (isRight) this.#finish(bytes, conversation);
        return isRight;
      },
      stalled: () => this.#stalled(conversation),
      ended: () => this.#conversations.delete(conversation),
    });
    this.#conversations.add(conversation);
    return conversation;
  }

  #stalled({ link, listenPort, liveness }: MetadataConversation): void {
    const { host } = link.remote;
    const port = link.incoming ? listenPort : link.remote.port;
    const ofHost = [...this.#conversations].filter((each) => each.link.remote.host === host);
    if (!port || ofHost.length >= MAX_TWINS) return;
    this.#scope.logger.debug(`${describeLink(link)} delivers nothing; trying other addresses and transports`);
    this.#failover.stalled(this.#scope.clock.now(), link, { host, port }, liveness);
  }

  /** Ends the fetch. Other seekers stay connected until they have the metadata too. */
  #finish(bytes: Uint8Array, sender: MetadataConversation | undefined): void {
    if (this.#asking.isClosed) return;
    this.#found = bytes;
    this.#sender = sender;
    void this.#asking.close();
    // Other clients wait a minute before they connect again, so the download must connect to them.
    if (sender) this.#remember(sender);
    for (const conversation of this.#conversations) {
      if (conversation.isSeeker) {
        conversation.blobs?.tellStatus();
        this.#remember(conversation);
      } else if (conversation.hasIntroduced || !conversation.link.incoming) conversation.end(ARRIVED);
    }
  }

  /** Lets the download connect to a peer that has connected to us. */
  #remember({ link, listenPort: port, isSeeker }: MetadataConversation): void {
    if (link.incoming && port) this.#options.candidates.add({ host: link.remote.host, port, isHearsay: isSeeker });
  }

  #conversationOf(channel: BlobChannel): MetadataConversation | undefined {
    return this.#conversations.values().find(({ blobs }) => blobs === channel);
  }

  peerChanged(channel: BlobChannel): void {
    const conversation = this.#conversationOf(channel);
    const { manifest, isVisit, seeksManifest } = channel.status ?? {};
    if (manifest || (isVisit && seeksManifest)) this.isManifestNamed = true;
    if (conversation?.isSeeker) {
      const seekers = [...this.#conversations].filter(({ isSeeker }) => isSeeker);
      if (seekers.length > MAX_SEEKERS) conversation.end('too many peers look for the metadata');
      else if (this.#found) this.#remember(conversation);
      this.askMore();
    } else if (this.#found) conversation?.end(ARRIVED);
    this.#search.review();
  }

  #newSearch(): BlobSearch {
    const { candidates, earlier, port } = this.#options;
    return new BlobSearch({
      scope: this.#scope,
      maxBytes: MAX_METADATA_BYTES,
      channels: () => [...this.#conversations].flatMap((each) => each.blobs ?? []),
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
      failed: (channel, reason) => this.#conversationOf(channel)?.end(reason, 'peer'),
    });
  }
}

/** Neither signal may have aborted yet. */
async function firstAbort(lasting: AbortSignal, brief: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<unknown>();
  lasting.addEventListener('abort', resolve);
  brief.addEventListener('abort', resolve);
  await promise;
  lasting.removeEventListener('abort', resolve);
}
