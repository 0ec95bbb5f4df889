import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { formatEndpoint, formatMagnet } from '../../bittorrent/magnet.ts';
import type { MemberKey } from '../../cluster/transport/member-key.ts';
import type { PeerContent } from '../content/peer-content.ts';
import { type WantedContent, wantedTorrent } from '../content/wanted-content.ts';
import { nobodyHas } from '../discovery/directory.ts';
import type { LanSettings } from '../sending/offer-datagrams.ts';
import type { CodeQuestion, PrivateSenderOptions } from '../sending/private/private-sender.ts';
import { contentHandle, sharedContent, untilAborted } from './completion.ts';
import { ContentEvents } from './content-events.ts';
import { contentStatus } from './content-status.ts';
import { delivery } from './delivery.ts';
import { fileFilter } from './file-filter.ts';
import { FollowingControl, type FollowingOptions, type ShareOnce } from './following-control.ts';
import { findUpdate, getPrevious, startUpdate } from './get-update.ts';
import { LocalContent } from './local-content.ts';
import type { Peer, PeerEvent as PeerNotice } from './peer.ts';
import type {
  ContentHandle,
  ContentStatus,
  Delivery,
  FileStatus,
  FollowerStatus,
  GetOptions,
  NearbyMachine,
  PeerControl,
  PeerEvent,
  RemoveOptions,
  ResumeOptions,
  SendOptions,
  SentContent,
  SharedContent,
  ShareOptions,
} from './peer-control.ts';
import { closedError, PeerError, unknownContent } from './peer-error.ts';
import { SentOffers } from './sent-offers.ts';
import type { PeerService, ServiceOptions } from './service/peer-service.ts';
import type { Hash } from './service/shares.ts';
import { explainMissingDht } from './without-dht.ts';

/** News about trackers, clusters and the network. */
export type { CodeQuestion, PeerNotice };

export interface LocalPeerOptions extends FollowingOptions {
  /** Where offers to other machines travel. */
  readonly lan: LanSettings;
  /** The cluster's key. Machines that have the same accept each other's offers without asking. */
  readonly key: MemberKey | null;
  /** The folder of this peer's state. */
  readonly dataFolder: string;
  /** See `SentOffersOptions`. */
  readonly userFolder?: string | undefined;
  /** The default download folder. */
  readonly downloads: string;
  /** Called last, when the peer has closed. */
  readonly release?: () => Promise<void>;
}

export interface LocalGetOptions extends GetOptions {
  /** The name to show until the metadata is known. */
  readonly name?: string | undefined;
  /** Fetches only the metadata, then waits for `resume`. */
  readonly preview?: boolean | undefined;
  /** `completed` rejects with NO_TRACKER if no cluster answers, and nothing else names a peer or a tracker. */
  readonly givesUp?: boolean | undefined;
  /** With `givesUp`: is told if a link or torrent probably needs the DHT. */
  readonly onWarning?: (message: string) => void;
  /** Is told which machine of this network has a content that was asked for by its name. */
  readonly onFound?: (message: string) => void;
}

export type LocalSendOptions = SendOptions & Pick<PrivateSenderOptions, 'confirm'>;

/** Follows the statuses of all contents at no cost for the idle ones. */
export interface StatusWatch {
  /** Returns the statuses that may have changed since the last call, by sha1; undefined for a content that was removed. */
  take(): Map<string, ContentStatus | undefined>;
  end(): void;
}

/** The content of a torrent file that is not on the disk. */
export interface TorrentBytes {
  readonly bytes: Uint8Array;
  /** Its name in error messages. */
  readonly called: string;
}

/**
 * `PeerControl` for a peer in this process, from `openPeer`. Its further members are for the commands and routes that run the peer, and
 * return plain data too.
 */
export class LocalPeer implements PeerControl {
  readonly sentOffers: SentOffers;
  readonly following: FollowingControl;
  readonly #peer: Peer;
  readonly #options: LocalPeerOptions;
  readonly #events = new ContentEvents();
  /** The contents whose changes become events, by sha1. */
  readonly #watched = new Map<string, PeerContent>();
  /** The calls of `resume` that move a content, by sha1. The peer does not have the content meanwhile. */
  readonly #moves = new Map<string, Promise<unknown>>();
  /** Shares under way. Their threads must end before `close` resolves. */
  readonly #hashing = new Set<Promise<unknown>>();
  readonly #closing = new AbortController();
  #service: PeerService | undefined;
  #closed: Promise<void> | undefined;

  constructor(peer: Peer, options: LocalPeerOptions) {
    this.#peer = peer;
    this.#options = options;
    this.sentOffers = new SentOffers(peer, options);
    this.following = new FollowingControl(options, {
      peer,
      share: this.#hashOnce,
      get: this.#get,
      remove: (sha1) => this.#remove(sha1),
      onChange: (content) => {
        content.wake();
        this.#tell(content);
      },
    });
    for (const content of peer.contents) this.#watch(content);
    this.following.start();
    peer.updates.on((sha1) => this.#closing.signal.aborted || this.#follow(sha1));
  }

  async share(path: string, options: ShareOptions = {}): Promise<SharedContent> {
    return await this.#share(path, options);
  }

  async send(path: string, to: readonly string[], options: LocalSendOptions = {}): Promise<SentContent> {
    const { exclude, followLinks, onProgress, signal, confirm, mirror } = options;
    const { magnet: _, ...content } = await this.#share(path, {
      exclude,
      followLinks,
      onProgress,
      signal,
      to,
      confirm,
      mirror,
    });
    return { ...content, ...this.#delivery(content.sha1) };
  }

  async get(what: string | TorrentBytes, options: LocalGetOptions = {}): Promise<ContentHandle> {
    if (options.atomic && options.files)
      throw new PeerError('BAD_REQUEST', 'an atomic download has whole versions, so its files cannot be chosen');
    this.#signal(options.signal).throwIfAborted();
    return await (options.follow ? this.#getFollowed(what, options) : this.#getOnce(what, options));
  }

  async #getOnce(what: string | TorrentBytes, options: LocalGetOptions): Promise<ContentHandle> {
    const { folder = this.#options.downloads, peers = [], files, sequential, overwrite, paused, preview } = options;
    const signal = this.#signal(options.signal);
    const text = typeof what === 'string' ? what : undefined;
    if (options.previous) return await this.#getPrevious(text ?? '', folder);
    const { publisher, atomic: isAtomic, follow: isFollowed } = options;
    const isUpdate = options.update || isAtomic || isFollowed;
    // Updates run unattended. While the publisher is away, a longer name would be somebody else's content.
    const match = isUpdate ? 'whole' : 'start';
    const find = async () =>
      typeof what === 'string'
        ? await untilAborted(this.#peer.find(what, signal, match), signal)
        : wantedTorrent(what.bytes, what.called);
    const request = { text, find, folder, peers, publisher, isAtomic, isFollowed, saveAs: options.saveAs, signal };
    const update = isUpdate ? await findUpdate(this.#peer, request) : undefined;
    const found = update?.wanted ?? (await find());
    if (found.origin) options.onFound?.(`Found ${found.name}, ${found.origin}`);
    const wanted = { ...found, name: found.name ?? options.name, saveAs: options.saveAs ?? found.saveAs };
    // Without patterns, also download the files that an earlier run left out.
    const choices = { sequential, overwrite, wants: files ? fileFilter(files) : () => true };
    const start = paused ? 'paused' : preview ? 'preview' : 'run';
    const isKnown = this.#peer.content(formatInfoHash(found.infoHash)) !== undefined;
    const content = update
      ? await startUpdate(this.#peer, { ...update, wanted }, { peers, choices, start, publisher, isAtomic }, signal)
      : await this.#get(wanted, { folder, peers, choices, start, publisher });
    const { sha1 } = content;
    this.#follow(sha1);
    const warnings = [...warningsOf(found), ...(update?.warnings ?? [])];
    for (const { path, keptAs } of this.#peer.updates.takeUntold()) {
      warnings.push(`an interrupted update is finished now, and has kept your ${path} as ${keptAs}`);
    }
    if (isKnown && files) {
      if (content.download) await this.content(sha1).alsoWant(files);
      else warnings.push('the peer is already looking for this content; choose its files once they are known');
    }
    const needsCluster = found.trackers.length === 0 && found.peers.length === 0 && peers.length === 0;
    const isLink = found.metainfo !== undefined || (typeof what === 'string' && /^magnet:/i.test(what));
    const hope = () => {
      const located = this.#clusterOrNeighbours(content).catch((error) => {
        // The wait for a manifest ends by itself.
        if (!content.download?.picker.isDone) throw error;
      });
      return isLink ? explainMissingDht(content, located, options.onWarning) : located;
    };
    return contentHandle(this, {
      sha1,
      warnings,
      files,
      publisher,
      follow: (listener) => this.#events.on(listener, sha1),
      hope: options.givesUp && needsCluster ? hope : undefined,
    });
  }

  async list(): Promise<ContentStatus[]> {
    this.#closing.signal.throwIfAborted();
    return this.contents;
  }

  async status(sha1: string): Promise<ContentStatus> {
    await this.#moves.get(sha1);
    return this.#statusOf(this.#existing(await this.following.present(sha1)));
  }

  async pause(sha1: string): Promise<void> {
    if (await this.following.pause(sha1)) return;
    this.#existing(sha1);
    await this.#peer.pause(sha1);
  }

  async resume(sha1: string, options: ResumeOptions = {}): Promise<void> {
    await this.following.resume(sha1, options, (each) => this.#resume(each, options));
  }

  async #resume(sha1: string, { overwrite, folder, saveAs }: ResumeOptions): Promise<void> {
    this.#existing(sha1);
    const options = { overwrite, saveAs, folder: folder === undefined ? undefined : resolve(folder) };
    const resumed = this.#peer.resume(sha1, options);
    if (folder === undefined && saveAs === undefined) return await resumed;
    const moved = resumed.finally(() => {
      this.#moves.delete(sha1);
      this.#follow(sha1);
    });
    this.#moves.set(sha1, Promise.allSettled([moved]));
    await moved;
  }

  async files(sha1: string): Promise<FileStatus[]> {
    return this.content(await this.following.present(sha1)).files().files;
  }

  async choose(sha1: string, paths: readonly string[], isWanted: boolean): Promise<void> {
    await this.content(sha1).choose(paths, isWanted);
  }

  async torrent(sha1: string): Promise<Uint8Array> {
    return this.content(sha1).torrent();
  }

  machines(): Promise<NearbyMachine[]> {
    return this.sentOffers.machines();
  }

  async offer(sha1: string, to: readonly string[]): Promise<Delivery> {
    await this.sentOffers.offer(this.#existing(sha1), to);
    return this.#delivery(sha1);
  }

  async remove(sha1: string, { deleteFiles }: RemoveOptions = {}): Promise<void> {
    const content = deleteFiles && this.#peer.content(await this.following.present(sha1));
    if (content) await this.#peer.updates.requireDisks(content);
    const staying = await this.following.end(sha1);
    if (staying === undefined) this.#existing(sha1);
    await this.#remove(staying ?? sha1, deleteFiles);
  }

  async stopFollowing(sha1: string): Promise<void> {
    if ((await this.following.end(sha1)) === undefined) this.#existing(sha1);
  }

  async followers(sha1: string): Promise<FollowerStatus[]> {
    const { version, following } = await this.status(sha1);
    return this.following.followersOf(
      following?.role === 'watch' ? following.key : version?.isOwn ? version.key : null,
    );
  }

  async #remove(sha1: string, deleteFiles = false): Promise<void> {
    await this.#peer.remove(sha1, deleteFiles).finally(() => this.#follow(sha1));
  }

  on(listener: (event: PeerEvent) => void): () => void {
    return this.#events.on(listener);
  }

  /** Cancels hashing, tells the trackers, and makes all written data durable. */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** The port for other peers. */
  get port(): number {
    return this.#peer.port;
  }

  /** The same as `list`, for callers that cannot wait. */
  get contents(): ContentStatus[] {
    return this.#peer.contents.map(this.#statusOf);
  }

  watchStatuses(): StatusWatch {
    const { take, end } = this.#peer.watch();
    const statusOf = (content: PeerContent | undefined) => content && this.#statusOf(content);
    return {
      take: () =>
        new Map(
          take()
            .values()
            .map((sha1) => [sha1, statusOf(this.#peer.content(sha1))]),
        ),
      end,
    };
  }

  has(sha1: string): boolean {
    return this.#peer.content(sha1) !== undefined;
  }

  /** See `Peer.isOutdated`. */
  isOutdated(sha1: string): Promise<boolean> {
    return this.#peer.isOutdated(sha1);
  }

  /** Returns the details of a content. @throws {PeerError} NOT_FOUND */
  content(sha1: string): LocalContent {
    const content = this.#existing(sha1);
    return new LocalContent(content, () => this.#peer.content(sha1) === content, this.#statusOf);
  }

  /** @returns a function that removes the listener */
  onNotice(listener: (notice: PeerNotice) => void): () => void {
    return this.#peer.on(listener);
  }

  /** Resolves once a tracker of the cluster has answered. @throws {TrackerError} NO_TRACKER; the peer keeps looking */
  async locateTracker(): Promise<void> {
    await this.#peer.requester.locate();
  }

  /**
   * Adds what a peer with pages and an API needs. It ends with the peer.
   * @throws as `PeerService.open`
   */
  async serve(options: ServiceOptions): Promise<PeerService> {
    const { PeerService } = await import('./service/peer-service.ts');
    const parts = { ...this.#options, peer: this.#peer, hash: this.#hash, get: this.#get };
    this.#service = await PeerService.open(parts, options);
    return this.#service;
  }

  async #getPrevious(name: string, folder: string): Promise<ContentHandle> {
    const { sha1 } = await getPrevious(this.#peer, name, folder);
    const follow = (listener: (event: PeerEvent) => void) => this.#events.on(listener, sha1);
    return contentHandle(this, { sha1, warnings: [], files: undefined, follow });
  }

  async #share(path: string, options: Parameters<Hash>[1]): Promise<SharedContent> {
    const hashed = await this.#hash(path, options).catch((error) => {
      this.#signal(options.signal).throwIfAborted();
      throw error;
    });
    return await sharedContent(this, path, hashed);
  }

  #delivery(sha1: string): Delivery {
    return delivery(async () => {
      this.#existing(sha1);
      return this.sentOffers.status(sha1).machines;
    });
  }

  async #getFollowed(what: string | TorrentBytes, options: LocalGetOptions): Promise<ContentHandle> {
    const text = typeof what === 'string' ? what : undefined;
    const begin = () => this.#getOnce(what, options);
    const started = await this.following.follow(text, options, begin);
    const follow = (listener: (event: PeerEvent) => void) => this.#events.on(listener);
    return contentHandle(this, { ...started, files: options.files, follow, isFollowed: true });
  }

  readonly #statusOf = (content: PeerContent): ContentStatus =>
    contentStatus(content, this.following.statusOf(content));

  readonly #hash: Hash = (path, options) =>
    this.following.share(path, { ...options, signal: this.#signal(options.signal) });

  readonly #hashOnce: ShareOnce = async (path, options) => {
    const { trackers = [], isPrivate = false, areCopies = false, onProgress, signal, to, confirm, mirror } = options;
    if (to?.length === 0) throw new PeerError('BAD_REQUEST', 'name at least one machine to send to');
    if (to && trackers.length > 0) throw new PeerError('BAD_REQUEST', 'what is sent privately can have no trackers');
    if (mirror && !to) throw new PeerError('BAD_REQUEST', 'only what is sent privately can be mirrored; give `to`');
    const stop = this.#signal(signal);
    stop.throwIfAborted();
    const sharing = this.#peer.share(path, {
      trackers: trackers.length > 0 ? [trackers] : [],
      isPrivate,
      areCopies,
      exclude: options.exclude,
      followLinks: options.followLinks,
      own: this.#options.own,
      onSecrets: to ? undefined : options.onSecrets,
      source: options.source,
      sentBy: to && hostname(),
      createdBy: 'Swarmkeeper',
      signal: stop,
      ...(onProgress && { onProgress }),
    });
    this.#hashing.add(sharing);
    const { content, skipped, leftOut, replaced } = await sharing.finally(() => this.#hashing.delete(sharing));
    const { infoHash, sha1, name = '', size = 0, tiers } = content;
    for (const each of [sha1, ...replaced]) this.#follow(each);
    if (to) await this.sentOffers.offer(content, to, { confirm, mirror });
    return {
      sha1,
      skipped,
      leftOut,
      magnet: formatMagnet({ infoHash, name, size, trackers: tiers.flat(), peers: [] }),
    };
  };

  readonly #get: Peer['get'] = async (wanted, options) => {
    this.#closing.signal.throwIfAborted();
    const content = await this.#peer.get(wanted, options);
    this.#follow(content.sha1);
    return content;
  };

  async #clusterOrNeighbours(content: PeerContent): Promise<void> {
    await this.locateTracker().catch((error) => {
      if (content.knownPeers > 0) return;
      throw error.code === 'NO_TRACKER' && this.#peer.mdns ? nobodyHas(content.name ?? content.sha1, error) : error;
    });
  }

  /** Reports that a content was added, replaced or removed. */
  #follow(sha1: string): void {
    const content = this.#peer.content(sha1);
    if (content === this.#watched.get(sha1) || this.#moves.has(sha1)) return;
    if (content) {
      this.#watch(content);
      return;
    }
    this.#watched.delete(sha1);
    this.#events.remove(sha1);
    void this.sentOffers.withdraw(sha1);
  }

  #watch(content: PeerContent): void {
    this.#watched.set(content.sha1, content);
    content.on(({ type }) => type === 'state' && this.#tell(content));
    this.#tell(content);
  }

  #tell(content: PeerContent): void {
    const isCurrent = this.#peer.content(content.sha1) === content && !this.#closing.signal.aborted;
    if (isCurrent) this.#events.update(this.#statusOf(content));
  }

  #existing(sha1: string): PeerContent {
    this.#closing.signal.throwIfAborted();
    const content = this.#peer.content(sha1);
    if (!content) throw unknownContent(sha1);
    return content;
  }

  #signal(signal: AbortSignal | undefined): AbortSignal {
    return signal ? AbortSignal.any([signal, this.#closing.signal]) : this.#closing.signal;
  }

  async #close(): Promise<void> {
    this.#closing.abort(closedError());
    this.#events.close();
    try {
      await this.following.close();
      await Promise.all([this.#service?.close(), this.sentOffers.close(), Promise.allSettled(this.#hashing)]);
      await this.#peer.close();
    } finally {
      await this.#options.release?.();
    }
  }
}

function warningsOf({ refusedPeers = [], namesakes = 0 }: WantedContent): string[] {
  const warnings: string[] = [];
  if (refusedPeers.length > 0) {
    const where = refusedPeers.map((each) => formatEndpoint(each)).join(', ');
    warnings.push(
      `ignoring ${where}: a magnet link must not make this machine connect to itself or to its local network; if you trust these peers, add them with --peer`,
    );
  }
  if (namesakes > 0) {
    const others = namesakes === 1 ? '1 other content has' : `${namesakes} other contents have`;
    warnings.push(
      `${others} the same name but no seeders. To get another one, give its sha1 from \`swarmkeeper contents\``,
    );
  }
  return warnings;
}
