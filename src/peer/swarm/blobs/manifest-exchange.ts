import type { BlobStatus } from '../../../bittorrent/blob-messages.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { TorrentInfo } from '../../../bittorrent/metainfo.ts';
import type { Timer } from '../../../runtime/clock.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { manifestLimits } from '../../base/manifest/manifest.ts';
import type { BlobChannel, BlobHolder } from './blob-channel.ts';
import { BlobSearch } from './blob-search.ts';
import type { BlobServer, HeldBlob } from './blob-server.ts';
import { TOP_BYTES } from './block-tree.ts';
import { type Evidence, ManifestWait } from './manifest-wait.ts';

const POLL_MS = 50;

/** What the peer gives to the exchange of one content. */
export interface ManifestSetting {
  readonly server: BlobServer;
  /** What is known at the start. */
  readonly evidence: Evidence;
  /** Returns the manifest of an earlier version. */
  earlier(): Promise<Uint8Array | undefined>;
  addPeers(peers: readonly PeerEndpoint[]): void;
}

/** The download, as the exchange sees it. */
export interface ManifestOwner {
  readonly scope: Scope;
  readonly info: TorrentInfo;
  readonly sha1: string;
  readonly isShared: boolean;
  readonly isUrgent: boolean;
  readonly connections: {
    readonly port: number | undefined;
    readonly isMeeting: boolean;
    readonly sessions: { readonly size: number };
    blobChannels(): Iterable<BlobChannel>;
    refer(asker: BlobChannel, hash: string): PeerEndpoint[];
  };
}

export interface ManifestEvents {
  /** Returns the stored manifest. */
  load(): Promise<Uint8Array | undefined>;
  /** Stores a manifest. Resolves to false if it does not fit the torrent, or cannot be stored. Never rejects. */
  save(bytes: Uint8Array): Promise<boolean>;
  /** Makes use of the stored manifest, while requests and "done" still wait. Never rejects. */
  use(hash: string): Promise<void>;
  /** A wait may have ended. */
  released(): void;
}

/**
 * Fetches the manifest of one download, says how long the download waits for it, and passes it on. Hashes have 64
 * digits.
 */
export class ManifestExchange implements BlobHolder {
  readonly #owner: ManifestOwner;
  readonly #setting: ManifestSetting;
  readonly #events: ManifestEvents;
  #hash: string | undefined;
  #expected: string | undefined;
  #evidence: Evidence;
  /** Defined from `begin` until the manifest has arrived, or until `end`. */
  #seeking: { readonly search: BlobSearch; readonly wait: ManifestWait } | undefined;
  /** True while a manifest is stored and used. No search runs meanwhile. */
  #isTaking = false;
  #timer: Timer | undefined;
  #isEnded = true;
  #bytesOfEarlierSearches = 0;

  /** @param hash of the stored manifest */
  constructor(owner: ManifestOwner, hash: string | undefined, setting: ManifestSetting, events: ManifestEvents) {
    this.#owner = owner;
    this.#hash = hash;
    this.#setting = setting;
    this.#events = events;
    this.#evidence = setting.evidence;
  }

  /** The stored manifest. */
  get hash(): string | undefined {
    return this.#hash;
  }

  /** True if a manifest is known to exist, and we do not have it. */
  get isMissing(): boolean {
    return this.#isLacking && (this.#evidence === 'named' || this.#evidence === 'signed');
  }

  /** True while requests or the end of the download wait for the manifest. */
  get isAwaited(): boolean {
    return this.#isTaking || (this.#seeking !== undefined && this.#timer !== undefined);
  }

  /** Bytes of manifests that have arrived, as they travelled. */
  get receivedBytes(): number {
    return this.#bytesOfEarlierSearches + (this.#seeking?.search.receivedBytes ?? 0);
  }

  get server(): BlobServer {
    return this.#setting.server;
  }

  get status(): BlobStatus {
    return {
      hasInfo: true,
      name: this.#owner.info.name,
      manifest: this.#isLacking ? undefined : this.#hash,
      seeksManifest: this.#isLacking && !this.#isEnded,
      missesManifest: this.isMissing,
      isOrigin: this.#owner.isShared,
      isVisit: false,
    };
  }

  /** Returns whether requests for data must wait. If so, `released` follows. */
  holdsRequests(): boolean {
    return this.#isTaking || this.#pollIf(this.#seeking?.wait.holdsRequests(this.#owner.scope.clock.now()));
  }

  /** Returns whether a download with all its data must wait. If so, `released` follows. */
  holdsDone(): boolean {
    return this.#isTaking || this.#pollIf(this.#seeking?.wait.holdsDone(this.#owner.scope.clock.now()));
  }

  /** Returns whether a connection is of use even if both ends have all pieces. */
  needs({ status }: BlobChannel): boolean {
    if (!status) return false;
    const ours = this.status;
    if (ours.seeksManifest) return status.seeksManifest || this.#advertisedIn(status) !== undefined;
    return status.seeksManifest && ours.manifest !== undefined;
  }

  /** Looks for a manifest, unless the right one is there. The waits start anew. */
  begin(): void {
    this.#isEnded = false;
    if (this.#isTaking) return;
    this.#stop();
    if (!this.#isLacking) return;
    const search = this.#newSearch();
    this.#seeking = { search, wait: this.#newWait(search) };
    this.#tellStatus();
    search.review();
  }

  /** Takes no more manifests until `begin`. */
  end(): void {
    const wasSeeking = this.#seeking !== undefined;
    this.#isEnded = true;
    this.#stop();
    if (wasSeeking) this.#tellStatus();
  }

  /** From now on, takes only this manifest. @returns true if that changes the search, which must then `begin` */
  expect(hash: string): boolean {
    if (this.#owner.isShared || (hash === this.#expected && !this.#isEnded)) return false;
    const wasLacking = this.#isLacking;
    this.#expected = hash;
    this.#evidence = 'signed';
    if (!this.#isLacking && !wasLacking) return false;
    if (!this.#isLacking) this.#tellStatus();
    return true;
  }

  /** Tells the peers of another manifest that was stored for the content, because the user shares it anew. */
  replace(hash: string): void {
    if (hash === this.#hash || this.#isTaking) return;
    this.#hash = hash;
    this.#expected = undefined;
    this.#stop();
    this.#tellStatus();
  }

  blob(hash: string, asker?: BlobChannel): HeldBlob | undefined {
    const { info, sha1, isShared, connections } = this.#owner;
    // The peers of a private content must not learn of each other from us (BEP 27).
    const refer = asker && isShared && !info.isPrivate ? () => connections.refer(asker, hash) : undefined;
    if (hash === sha1) return { hash, refer, isLimited: false, load: async () => info.infoBytes };
    if (hash !== this.status.manifest) return undefined;
    const load = async () => {
      const bytes = await this.#events.load();
      return hash === this.#hash ? bytes : undefined;
    };
    return { hash, refer, isLimited: true, load };
  }

  peerChanged({ status }: BlobChannel): void {
    if (!this.#seeking) return;
    if (status?.manifest && this.#evidence !== 'signed') this.#evidence = 'named';
    this.#seeking.search.review();
  }

  get #isLacking(): boolean {
    return !this.#owner.isShared && (this.#hash === undefined || this.#hash !== (this.#expected ?? this.#hash));
  }

  #advertisedIn(status: BlobStatus | undefined): string | undefined {
    const advertised = status?.manifest;
    return advertised === (this.#expected ?? advertised) ? advertised : undefined;
  }

  #newSearch(): BlobSearch {
    const owner = this.#owner;
    const { connections, info } = owner;
    return new BlobSearch({
      scope: owner.scope,
      maxBytes: manifestLimits(info).bytes,
      trees: this.server.trees,
      channels: () => connections.blobChannels(),
      advertisedBy: ({ status }) => this.#advertisedIn(status),
      isSeeking: ({ status }) => status?.seeksManifest ?? false,
      isMeeting: () => connections.isMeeting,
      base: async () => {
        if (this.#hash) return await this.#events.load();
        // A content with so few files and pieces has a short manifest too.
        return info.infoBytes.length > TOP_BYTES ? await this.#setting.earlier() : undefined;
      },
      port: () => (info.isPrivate ? undefined : connections.port),
      referred: (peers) => this.#setting.addPeers(peers),
      found: (bytes, hash) => this.#take(bytes, hash),
      failed: () => {},
    });
  }

  #newWait(search: BlobSearch): ManifestWait {
    const owner = this.#owner;
    return new ManifestWait(owner.scope.clock.now(), {
      evidence: () => this.#evidence,
      hasSource: () => search.hasSource,
      receivedBytes: () => search.receivedBytes,
      isMeeting: () => owner.connections.isMeeting,
      isAlone: () => owner.connections.sessions.size === 0,
      isUrgent: () => owner.isUrgent,
    });
  }

  async #take(bytes: Uint8Array, hash: string): Promise<boolean> {
    const expected = this.#expected;
    this.#isTaking = true;
    const isSaved = await this.#events.save(bytes);
    if (isSaved) {
      this.#owner.scope.logger.debug(`manifest ${hash.slice(0, 8)} has arrived`);
      this.#stop();
      this.#hash = hash;
      this.#tellStatus();
      if (!this.#isLacking && !this.#isEnded) await this.#events.use(hash);
    }
    this.#isTaking = false;
    // A version may have named another manifest meanwhile.
    if (!this.#isEnded && (isSaved || expected !== this.#expected)) this.begin();
    this.#events.released();
    return isSaved;
  }

  #pollIf(isHeld = false): boolean {
    if (!isHeld) return false;
    this.#timer ??= this.#owner.scope.after(POLL_MS, () => {
      this.#timer = undefined;
      this.#events.released();
    });
    return true;
  }

  #tellStatus(): void {
    for (const channel of this.#owner.connections.blobChannels()) channel.tellStatus();
  }

  #stop(): void {
    this.#bytesOfEarlierSearches = this.receivedBytes;
    this.#seeking?.search.close();
    this.#seeking = undefined;
  }
}
