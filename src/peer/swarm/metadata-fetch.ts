import { once } from 'node:events';
import type { BlobStatus } from '../../bittorrent/blob-messages.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { Metainfo } from '../../bittorrent/metainfo.ts';
import { encodeMetainfo, type MetainfoFields } from '../../bittorrent/metainfo-create.ts';
import { freeBuffer } from '../../runtime/free-buffer.ts';
import type { Scope } from '../../runtime/scope.ts';
import { describeLink, type PeerLink, type PeerTransport } from '../base/transport/peer-transport.ts';
import { sha1 } from '../store/base/local-metainfo.ts';
import type { BlobChannel, BlobHolder } from './blobs/blob-channel.ts';
import { BlobSearch, TOO_SLOW } from './blobs/blob-search.ts';
import type { BlobServer, HeldBlob } from './blobs/blob-server.ts';
import { TOP_BYTES } from './blobs/block-tree.ts';
import { TOO_LONG } from './blobs/fetch-blob.ts';
import type { Candidates, KnownPeer } from './connecting/candidates.ts';
import { Failover, NO_DATA } from './connecting/failover.ts';
import type { LinkHeir, LinkOwner } from './connecting/link-owner.ts';
import { MAX_SESSIONS } from './connecting/make-room.ts';
import { MAX_TWINS } from './connecting/twin-connections.ts';
import { MetadataConversation } from './metadata-conversation.ts';
import type { DialLimits } from './neighbours/dial-choice.ts';
import { WANTED_NEIGHBOURS } from './neighbours/neighbour-graph.ts';

/**
 * Peers asked at the same time. Each of the other clients is asked for all of the metadata; the first correct copy
 * wins.
 */
export const MAX_ASKED = 5;
/** Many known peers are gone, and some never answer. After this time, others are asked too. */
const SLOW_AFTER_TICKS = 2;
const SLOW_AFTER_MS = 1_000 * SLOW_AFTER_TICKS;
const MAX_ASKED_WITH_SILENT = 20;
/** Peers that have connected to us and are asked, and the part of them that may have one address. */
export const MAX_INCOMING = 10;
export const MAX_INCOMING_OF_HOST = 3;
/** Connections to peers that look for the metadata too. They do not count for the limits above. */
export const MAX_SEEKERS = 12;
/** Wait before looking for candidates again after all were tried. */
const REDIAL_MS = 500;
/**
 * Longer metadata of which we have an earlier version is not fetched whole immediately: a peer may come that sends the
 * difference.
 */
const WHOLE_BYTES = 64 * 1024;
const BEFORE_WHOLE_MS = 1_000;
/** How long seekers can still connect to a preview that has paused. */
const PASS_ON_MS = 10_000;
const ARRIVED = 'the metadata has arrived';

export interface MetadataFetchOptions {
  readonly scope: Scope;
  /** 20 bytes. */
  readonly infoHash: Uint8Array;
  readonly peerId: Uint8Array;
  readonly transport: Pick<PeerTransport, 'avoid'>;
  readonly candidates: Candidates;
  /** See `Traffic`. */
  readonly earlyLinks: Set<PeerLink>;
  readonly server: BlobServer;
  /** The port on which we listen. */
  readonly port: number | undefined;
  /** True if the content is known to be private. */
  readonly isPrivate: boolean;
  /** Returns the length of the longest metadata that is wanted now. */
  maxBytes(): number;
  /** For the torrent file. */
  trackers(): readonly (readonly string[])[];
  readonly webSeeds?: readonly string[] | undefined;
  /** Connects to candidates while `seeksPeers` holds. */
  dial(): void;
  /** Opens the firewall for introduced peers, and connects to them. */
  meet(peers: readonly KnownPeer[]): void;
  /** Returns the torrent of an earlier version. @param name of the content, as a peer claims */
  earlier(name: string | undefined): Promise<Uint8Array | undefined>;
}

/**
 * Fetches an info dictionary from peers until one matches the info-hash: from Swarmkeeper peers as a difference, from
 * other clients by BEP 9. A peer that sends anything else is asked again later, like one that did not reply.
 *
 * It holds the connections of the content until the download is ready for them. Without `run`, that is all it does.
 */
export class MetadataFetch implements BlobHolder, LinkOwner {
  readonly server: BlobServer;
  /** True once a peer has said that it has a manifest of the content, or that it knows of one. */
  isManifestNamed = false;
  /** True once a peer has said that the metadata is longer than `maxBytes`. */
  isSaidTooLong = false;
  readonly #options: MetadataFetchOptions;
  readonly #sha1: string;
  readonly #beganMs: number;
  /** Owns the conversations. It stays open until they are handed over. */
  readonly #scope: Scope;
  /** Defined from `run` on. It closes when the metadata has arrived. */
  #asking: Scope | undefined;
  readonly #conversations = new Set<MetadataConversation>();
  readonly #failover: Failover;
  readonly #search: BlobSearch;
  #earlier: Promise<Uint8Array | undefined> | undefined;
  /** `info` is a part of `torrent`. */
  #found: { readonly torrent: Uint8Array; readonly info: Uint8Array } | undefined;
  /** Bytes that have arrived by BEP 9. */
  #plainBytes = 0;

  constructor(options: MetadataFetchOptions) {
    this.server = options.server;
    this.#options = options;
    this.#sha1 = formatInfoHash(options.infoHash);
    this.#scope = options.scope.child();
    this.#scope.signal.addEventListener('abort', () => {
      this.#found = undefined;
    });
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
    return !this.#isSeeking || this.#outgoing().some(({ hasIntroduced }) => hasIntroduced);
  }

  get seeksPeers(): boolean {
    if (!this.#isSeeking) return false;
    const { candidates } = this.#options;
    const seekers = this.#outgoing().filter(({ isSeeker }) => isSeeker);
    const recent = candidates.busySince(this.#scope.clock.now() - SLOW_AFTER_MS);
    const asked = recent.filter(({ endpoint }) => !seekers.some((each) => isAt(each, endpoint)));
    return candidates.busy - seekers.length < MAX_ASKED_WITH_SILENT && asked.length < MAX_ASKED;
  }

  get dialLimits(): DialLimits {
    const nearby = [...this.#conversations].filter(({ link }) => link.isNearby);
    // Only if all of them have said that they lack the metadata do they give way to others.
    const hasHope = nearby.some(({ isSeeker }) => !isSeeker);
    const neighbours = nearby
      .filter(({ liveness }) => hasHope || liveness.ageTicks < SLOW_AFTER_TICKS)
      .map(({ endpoint, link }) => endpoint ?? link.remote);
    return { neighbours, wanted: WANTED_NEIGHBOURS };
  }

  isConnectedTo(endpoint: PeerEndpoint): boolean {
    return this.#conversations.values().some((each) => isAt(each, endpoint) && !each.liveness.isSilent);
  }

  /** Bytes of metadata that have arrived from all peers, as they travelled. */
  get receivedBytes(): number {
    return this.#plainBytes + this.#search.receivedBytes;
  }

  /** The number of peers whose handshake has arrived. */
  get connectedPeers(): number {
    return [...this.#conversations].filter(({ isEstablished }) => isEstablished).length;
  }

  /** Call it once. @returns the torrent file; undefined after `close` */
  async run(): Promise<Uint8Array | undefined> {
    const asking = this.#scope.child();
    this.#asking = asking;
    asking.every(REDIAL_MS, this.#options.dial);
    this.#options.dial();
    if (!asking.isClosed) await once(asking.signal, 'abort');
    this.#search.close();
    this.#earlier = undefined;
    // Peers that failed here may still have pieces.
    this.#options.candidates.retryAll();
    return this.#found?.torrent;
  }

  /** Ends the search with a torrent file from elsewhere, which has the right info hash. Its sources follow the link's. */
  supply({ info, trackers, webSeeds, createdBy }: Metainfo): void {
    if (!this.#isSeeking) return;
    const linked = this.#options.trackers();
    const known = new Set(linked.flat());
    this.#keep(info.infoBytes, {
      trackers: [...linked, ...trackers.map((tier) => tier.filter((url) => !known.has(url)))],
      webSeeds: [...new Set([...(this.#options.webSeeds ?? []), ...webSeeds])],
      createdBy,
    });
  }

  /** Also ends the connections on which the metadata is passed on. Can be called twice. */
  close(): void {
    void this.#scope.close();
  }

  /** For a content that downloads nothing yet: keeps only the peers that wait for the metadata, and not for long. */
  passOnAndClose(): void {
    for (const conversation of this.#conversations) if (!conversation.isSeeker) conversation.end(ARRIVED);
    this.#scope.after(PASS_ON_MS, () => this.close()).unref();
  }

  /** Gives all working connections to the download, and closes. @param heirOf returns undefined to refuse a link */
  handOver(heirOf: (link: PeerLink) => LinkHeir | undefined): void {
    // If both ends have connected, this order lets the peer IDs decide, so that both keep the same connection.
    const ordered = [...this.#conversations].sort((a, b) => Number(b.link.incoming) - Number(a.link.incoming));
    for (const conversation of ordered) {
      // Its session would not know of the silence, and might keep the replacement out.
      const isReplaced = conversation.liveness.isSilent && ordered.some((other) => areTwins(conversation, other));
      if (isReplaced) conversation.end(NO_DATA, 'silence');
      const heir = !conversation.scope.isClosed && heirOf(conversation.link);
      if (!heir) continue;
      this.#forget(conversation);
      conversation.handOver(heir);
    }
    this.close();
  }

  open(link: PeerLink): MetadataConversation | undefined {
    if (this.isClosed) return undefined;
    if (!link.incoming || this.#hasRoomFor(link)) return this.#converse(link);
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
    return { hash, isLimited: false, load: async () => this.#found?.info };
  }

  get #isSeeking(): boolean {
    return this.#asking?.isClosed === false;
  }

  #outgoing(): MetadataConversation[] {
    return [...this.#conversations].filter(({ link }) => !link.incoming);
  }

  #hasRoomFor({ remote }: PeerLink): boolean {
    // A check may take hours, and these links must leave room for the sessions of other contents.
    if (!this.#isSeeking) return this.#options.earlyLinks.size < MAX_SESSIONS;
    const incoming = [...this.#conversations].filter((each) => each.link.incoming && !each.isSeeker);
    const ofHost = incoming.filter((each) => each.link.remote.host === remote.host);
    return incoming.length < MAX_INCOMING && ofHost.length < MAX_INCOMING_OF_HOST;
  }

  #metadataAvailable(conversation: MetadataConversation): void {
    const waitMs = this.#beganMs + BEFORE_WHOLE_MS - this.#scope.clock.now();
    const request = () => conversation.requestMetadata();
    if (waitMs <= 0 || conversation.totalBytes <= WHOLE_BYTES) request();
    else {
      const { scope } = conversation;
      this.#earlier ??= this.#options
        .earlier(undefined)
        .catch((error) => void scope.logger.debug(`cannot read the earlier file list: ${error.message}`));
      void this.#earlier.then((earlier) => scope.after(earlier ? waitMs : 0, request).unref());
    }
  }

  #converse(link: PeerLink): MetadataConversation {
    const conversation: MetadataConversation = new MetadataConversation(link, {
      ...this.#options,
      scope: this.#scope,
      failover: this.#failover,
      holder: this,
      isSeeking: () => this.#isSeeking,
      isDuplicate: () => this.#conversations.values().some((other) => isDuplicateOf(conversation, other)),
      tooLong: () => {
        this.isSaidTooLong = true;
      },
      metadataAvailable: () => this.#metadataAvailable(conversation),
      received: (bytes) => {
        this.#plainBytes += bytes;
      },
      completed: (bytes) => {
        const isRight = formatInfoHash(sha1(bytes)) === this.#sha1;
        if (isRight) this.#finish(bytes, conversation);
        return isRight;
      },
      stalled: () => this.#stalled(conversation),
      ended: () => this.#ended(conversation),
    });
    this.#conversations.add(conversation);
    this.#options.earlyLinks.add(link);
    return conversation;
  }

  #forget(conversation: MetadataConversation): void {
    this.#conversations.delete(conversation);
    this.#options.earlyLinks.delete(conversation.link);
  }

  #ended(conversation: MetadataConversation): void {
    const { link } = conversation;
    this.#forget(conversation);
    if (!link.incoming) this.#options.candidates.ended(this.#scope.clock.now(), link.remote, false);
    if (this.#isSeeking) this.#options.dial();
  }

  #stalled({ link, endpoint, liveness }: MetadataConversation): void {
    const ofHost = [...this.#conversations].filter((each) => each.link.remote.host === link.remote.host);
    if (!endpoint || ofHost.length >= MAX_TWINS) return;
    this.#scope.logger.debug(`${describeLink(link)} delivers nothing; trying other addresses and transports`);
    this.#failover.stalled(this.#scope.clock.now(), link, endpoint, liveness);
  }

  #finish(bytes: Uint8Array, sender: MetadataConversation | undefined): void {
    if (!this.#isSeeking) return;
    const { trackers, webSeeds = [], candidates } = this.#options;
    // A preview closes the connection, and other clients wait a minute before they connect again.
    if (sender?.endpoint) candidates.add(sender.endpoint);
    this.#keep(bytes, { trackers: trackers(), webSeeds });
    freeBuffer(bytes);
  }

  #keep(info: Uint8Array, fields: MetainfoFields): void {
    const torrent = encodeMetainfo(info, fields);
    // Only the web seeds and the end of the dictionary follow the info dictionary.
    const start = encodeMetainfo([], { ...fields, webSeeds: [] }).length - 1;
    this.#found = { torrent, info: torrent.subarray(start, start + info.length) };
    void this.#asking!.close();
    for (const { isSeeker, blobs } of this.#conversations) if (isSeeker) blobs?.tellStatus();
  }

  #conversationOf(channel: BlobChannel): MetadataConversation | undefined {
    return this.#conversations.values().find(({ blobs }) => blobs === channel);
  }

  peerChanged(channel: BlobChannel): void {
    const conversation = this.#conversationOf(channel);
    const { manifest, isVisit, seeksManifest, missesManifest } = channel.status ?? {};
    if (manifest || missesManifest || (isVisit && seeksManifest)) this.isManifestNamed = true;
    if (!this.#isSeeking) return;
    if (conversation?.isSeeker) {
      const seekers = [...this.#conversations].filter(({ isSeeker }) => isSeeker);
      if (seekers.length > MAX_SEEKERS) conversation.end('too many peers look for the metadata');
      this.#options.dial();
    }
    this.#search.review();
  }

  #newSearch(): BlobSearch {
    const { candidates, earlier, port, isPrivate, maxBytes, dial } = this.#options;
    return new BlobSearch({
      scope: this.#scope,
      get maxBytes() {
        return maxBytes();
      },
      trees: this.server.trees,
      channels: () => [...this.#conversations].flatMap((each) => each.blobs ?? []),
      advertisedBy: ({ status }) => (status?.hasInfo ? this.#sha1 : undefined),
      isSeeking: ({ status }) => status?.hasInfo === false,
      isMeeting: () => candidates.busy > this.#outgoing().filter(({ hasIntroduced }) => hasIntroduced).length,
      base: async (channel) => {
        const bytes = this.#conversationOf(channel)?.totalBytes ?? 0;
        // A seeker did not know the size when it introduced itself.
        return bytes === 0 || bytes > TOP_BYTES ? await earlier(channel.status?.name) : undefined;
      },
      port: () => (isPrivate ? undefined : port),
      referred: (peers) => {
        for (const peer of peers) candidates.add({ ...peer, isFromPeer: true, isWaiting: true });
        dial();
      },
      found: async (bytes, _, channel) => {
        this.#finish(bytes, this.#conversationOf(channel));
        return true;
      },
      failed: (channel, reason) => {
        const conversation = this.#conversationOf(channel);
        this.isSaidTooLong ||= reason === TOO_LONG;
        // We need a busy publisher for the pieces, and connecting again would only add to its work.
        const isBusy = reason === TOO_SLOW && channel.status?.isOrigin && !conversation?.link.incoming;
        if (!isBusy) conversation?.end(reason, 'peer');
      },
    });
  }
}

function isAt({ endpoint }: MetadataConversation, { host, port }: PeerEndpoint): boolean {
  return endpoint?.host === host && endpoint.port === port;
}

/**
 * A neighbour may connect to several of our addresses at the same time. If we answered on each, the two ends might keep
 * different connections. A later one is accepted, because the first may have failed.
 */
function isDuplicateOf(conversation: MetadataConversation, other: MetadataConversation): boolean {
  const { link, liveness } = other;
  return areTwins(conversation, other) && link.incoming && link.isNearby && liveness.ageTicks < SLOW_AFTER_TICKS;
}

function areTwins(a: MetadataConversation, b: MetadataConversation): boolean {
  return a !== b && a.peerId !== undefined && b.peerId !== undefined && Buffer.compare(a.peerId, b.peerId) === 0;
}
