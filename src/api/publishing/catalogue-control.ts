// The interface of a cluster's catalogue. The library exports these types, so they may only grow.

import type { LeftOut, PeerControl, ShareOptions, SourceChoices } from '../../sharing/base/peer-control.ts';

/** The torrents that a cluster publishes. Changes are harmless to repeat, and wait for a new master if necessary. */
export interface Catalogue {
  /** Publishes a torrent file. Rejects with BAD_TORRENT, TOO_LARGE or BLOCKED. */
  publish(torrent: Uint8Array): Promise<Publication>;
  /**
   * Makes the torrent of a file or folder, and publishes it. Resolves once the peer seeds it at the cluster. The peer no
   * longer seeds an earlier version from the same path. Rejects with NEEDS_PASSKEY, NOT_PRIVATE, INCOMPLETE or NOT_SEEDING,
   * and as `share`.
   */
  publishPath(path: string, peer: PeerControl, options?: PublishPathOptions): Promise<PathPublication>;
  /** Takes a torrent out of the catalogue. Peers keep it until you `remove` it there. Rejects with NOT_FOUND. */
  retire(sha1: string): Promise<Retirement>;
  list(query?: TorrentQuery): AsyncIterable<PublishedTorrent>;
}

export interface PublishedTorrent {
  readonly sha1: string;
  /** The info hash of version 2; null for a torrent of version 1. */
  readonly sha256: string | null;
  readonly name: string;
  /** Bytes. */
  readonly size: number;
  readonly comment: string | null;
  readonly webSeeds: readonly string[];
  /** Unix time in milliseconds. */
  readonly publishedAt: number;
  readonly retiredAt: number | null;
  readonly seeders: number;
  readonly leechers: number;
  readonly downloads: number;
  /** Those of the last 30 days. */
  readonly recentDownloads: number;
  /** In a private tracker, PASSKEY stands for a user's passkey here and in `url`. */
  readonly magnet: string;
  /** Of the torrent file. */
  readonly url: string;
}

export interface Retirement {
  readonly torrent: PublishedTorrent;
  /** The living instances that do not have the change yet. The change is durable all the same. */
  readonly behind: readonly string[];
}

export interface Publication extends Retirement {
  /** `updated`: it was published before, with other trackers, web seeds or another comment. */
  readonly outcome: 'added' | 'updated' | 'unchanged';
  readonly warnings: readonly string[];
}

export interface PathPublication extends Publication {
  /** What was excluded from the torrent of a folder, such as secrets. */
  readonly leftOut: readonly LeftOut[];
}

export interface PublishPathOptions extends SourceChoices, Pick<ShareOptions, 'onFound' | 'onProgress' | 'signal'> {
  /** URLs of web servers that have the files too (BEP 19). Default: those of the published torrent. */
  readonly webSeeds?: readonly string[] | undefined;
  /** Default: that of the published torrent. */
  readonly comment?: string | undefined;
  /** Needed for a private tracker: the passkey with which the peer seeds. It is not published. */
  readonly passkey?: string | undefined;
}

export interface TorrentQuery {
  /** Default: `published`. */
  readonly state?: 'published' | 'retired' | 'all' | undefined;
  /** The whole name. */
  readonly name?: string | undefined;
  /** Words of the name, or the start of the info hash. */
  readonly search?: string | undefined;
  /** Default: `publishedAt`. */
  readonly sort?: 'publishedAt' | 'name' | 'size' | 'downloads' | 'recentDownloads' | undefined;
  /** Default: `desc`. */
  readonly order?: 'asc' | 'desc' | undefined;
}
