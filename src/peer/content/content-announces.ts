import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { Version } from '../base/versions/version.ts';
import type { AnnouncedContent, AnnouncingStatus, TrackerReport } from '../discovery/announcement.ts';
import { type AnnounceTargets, ContentPresence } from '../discovery/content-presence.ts';
import type { PresentNetworks } from '../discovery/network/present-networks.ts';
import { refusalOf } from '../discovery/trackers/tracker-error.ts';
import type { Place } from '../disk/place.ts';
import type { Candidates, KnownPeer } from '../swarm/connecting/candidates.ts';
import type { Download } from '../swarm/download.ts';
import type { Problem } from '../swarm/download-status.ts';
import type { MetadataFetch } from '../swarm/metadata-fetch.ts';
import type { PeerContentOptions } from './content-options.ts';
import type { ContentState } from './content-state.ts';
import { GivenNeighbours, type Supply } from './given-neighbours.ts';

/** With fewer connections, a long download may be missing a faster source. */
const ENOUGH_SESSIONS = 3;

/** Keeps private files from leaving unasked. */
export interface PrivacyGuard {
  /** Returns why a share must not be served; undefined if it may. Never rejects. */
  holdOf(sha1: string, path: string, info: TorrentInfo): Promise<Problem | undefined>;
  /** Is awaited before a sent content writes its first byte. @throws {StoreError} */
  noteArriving(place: Place): Promise<void>;
  noteArrived(place: Place): void;
}

/** Signs what the cluster learns of the user's own files (../../bittorrent/publication.ts). */
export interface Publications {
  of(content: PublishedContent): Uint8Array | undefined;
  /** See `AnnouncedContent.fallbackPublication`. @param isNew true if it was shared in this run */
  fallbackOf(content: PublishedContent, isNew: boolean): Uint8Array | undefined;
}

export interface PublishedContent {
  readonly scope: Scope;
  readonly infoHash: Uint8Array;
  /** Both are undefined for a download. */
  readonly sharedPath: string | undefined;
  readonly sharedAt: number | undefined;
  /** Undefined if it was stored without one. */
  readonly version: Version | undefined;
}

/** What all contents of a peer use to find other peers, and to be found. */
export interface PeerSources extends AnnounceTargets {
  readonly guard?: PrivacyGuard | undefined;
  /** Without it, contents are announced in all networks. */
  readonly networks?: Pick<PresentNetworks, 'audience'> | undefined;
  /** True if the user has named the instances of the cluster. They then count like a content's own trackers. */
  readonly isTrackerNamed?: boolean | undefined;
  readonly publications?: Publications | undefined;
  /** Receives each warning of a tracker once. */
  readonly warned?: (content: Pick<AnnouncingContent, 'sha1' | 'name'>, message: string) => void;
}

interface AnnouncingContent extends AnnouncedContent, Pick<PeerContentOptions, 'sent'> {
  readonly scope: Scope;
  readonly sha1: string;
  readonly name: string | undefined;
  readonly state: ContentState;
  readonly isOpening: boolean;
  readonly tiers: readonly (readonly string[])[];
  readonly areTrackersTyped: boolean;
  readonly candidates: Pick<Candidates, 'busy' | 'areUntried'>;
  readonly search: MetadataFetch | undefined;
  readonly download: Download | undefined;
  readonly wake: () => void;
  addPeers(peers: readonly KnownPeer[]): void;
  refused(message: string): void;
}

/** Derives from the state of a content whether it is announced, and when it needs more peers. */
export class ContentAnnounces {
  readonly #neighbours: GivenNeighbours | undefined;
  readonly #content: AnnouncingContent;
  readonly #sources: PeerSources;
  readonly #presence: ContentPresence;
  /** True if the content began without a torrent file. */
  readonly #isFromLink: boolean;
  readonly #notBefore: Promise<void> | undefined;
  /** `left` is final. */
  #wanted: 'absent' | 'present' | 'left' = 'absent';
  /** As of the last tick, and whether they had grown since the one before. */
  #receivedBytes = 0;
  #isReceiving = false;

  constructor(content: AnnouncingContent, sources: PeerSources, options: PeerContentOptions) {
    this.#content = content;
    this.#sources = sources;
    this.#presence = new ContentPresence(content, sources, content.scope);
    this.#isFromLink = options.metainfo === undefined;
    this.#notBefore = options.announcedAfter;
    if (options.neighbours?.length) this.#neighbours = this.#relyOn(options.neighbours);
  }

  /** The latest replies of the trackers; undefined while it is not announced. */
  get status(): AnnouncingStatus | undefined {
    return this.#presence.announcing?.status;
  }

  /** What each tracker has replied last. A paused content keeps these replies. */
  get reports(): readonly TrackerReport[] {
    return this.#presence.reports;
  }

  get isClosed(): boolean {
    return this.#wanted === 'left';
  }

  followState(before: ContentState | undefined): void {
    const { state } = this.#content;
    // Until files are hashed, it is unknown what is missing. A tracker told now would count a finished download
    // afterwards.
    const isUnknown = state === 'checking' || (state === 'metadata' && !this.#isFromLink);
    if (isUnknown || this.isClosed) return;
    this.#wanted = state === 'paused' ? 'absent' : 'present';
    if (state === 'seeding') this.#neighbours?.completed();
    else if (state === 'paused' || before === 'seeding') this.#neighbours?.end();
    const lacksMore = before === 'seeding' && state === 'downloading';
    if (state === 'seeding' || lacksMore) this.changed();
    if (lacksMore) this.#presence.announcing?.morePeers();
    this.#apply();
  }

  /** Tells the trackers immediately that something has changed. */
  changed(): void {
    this.#presence.announcing?.changed();
  }

  /** See `Announcing.widened`. */
  widened(): void {
    this.#presence.announcing?.widened();
  }

  /** Sends `stopped` to the trackers so far, and then `started` to those that the content has now. */
  enterAnew(): void {
    this.#presence.setAbsent();
    this.#apply();
  }

  askIfHungry(): void {
    if (this.#isHungry) this.#presence.announcing?.morePeers();
  }

  /** Returns whether the trackers know more leechers than the connected ones, and asks for them. */
  meetLeechers(connected: number): boolean {
    return this.#presence.announcing?.meetLeechers(connected) ?? false;
  }

  tick(nowMs: number): void {
    const bytes = this.#content.download?.transfer?.connections.downMeter.total ?? 0;
    this.#isReceiving = bytes !== this.#receivedBytes;
    this.#receivedBytes = bytes;
    this.#presence.tick(nowMs, this.#isHungry && !this.#neighbours?.areEnough);
  }

  /** Resolves when the trackers know that this peer has left. */
  async close(): Promise<void> {
    this.#wanted = 'left';
    this.#apply();
    await this.#presence.farewell;
  }

  /** True if no connected peer has anything we need, or none sends it. The known peers may be only a few of all. */
  get #isHungry(): boolean {
    const { state, download } = this.#content;
    if (state !== 'downloading') return state === 'metadata';
    if (!this.#isReceiving) return true;
    return !download!.connections.sessions.values().some(({ requests }) => requests.amInterested);
  }

  #apply(): void {
    const content = this.#content;
    if (this.#wanted !== 'present' || content.sent) {
      this.#presence.setAbsent();
      return;
    }
    const turn = content.state === 'seeding' ? this.#notBefore : undefined;
    this.#presence.setPresent(
      { tiers: content.tiers, areTyped: content.areTrackersTyped, turn },
      {
        peers: (peers, { kind }) => {
          if (kind !== 'tracker' && this.#neighbours?.areEnough) this.#neighbours.keepInReserve(peers);
          else content.addPeers(peers);
        },
        isServed: () => this.#neighbours?.areEnough ?? false,
        switched: () => content.download?.connections.leaveSwarm(),
        entered: content.wake,
        counted: content.wake,
        warned: (message) => this.#sources.warned?.(content, message),
        failed: (error) => {
          content.wake();
          const refusal = refusalOf(error);
          if (refusal) content.refused(refusal.message);
        },
      },
    );
  }

  get #supply(): Supply {
    const { download, search, isOpening, candidates } = this.#content;
    const needsPeers = download
      ? download.state === 'downloading' && (!download.picker.isDone || download.manifest.isMissing)
      : !isOpening;
    if (!needsPeers) return 'not needed';
    const sessions = download?.connections.sessions.size ?? Number(search?.isAnswered ?? false);
    if (sessions === 0 && candidates.areUntried) return 'queued';
    if (sessions === 0) return candidates.busy > 0 ? 'connecting' : 'refused';
    return this.#isHungry || sessions < ENOUGH_SESSIONS ? 'scarce' : 'ample';
  }

  #relyOn(neighbours: readonly KnownPeer[]): GivenNeighbours {
    const owner = {
      peersInNetwork: () => this.#sources.neighbours?.roster?.recentSize ?? 0,
      supply: () => this.#supply,
      addPeers: (peers: readonly KnownPeer[]) => this.#content.addPeers(peers),
      ask: () => this.#presence.announcing?.morePeers(),
    };
    return new GivenNeighbours(neighbours, owner, this.#content.scope);
  }
}
