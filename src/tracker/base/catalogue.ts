// The catalogue: the torrents that the operator has published. Import nothing here, so that the pages can bundle this file.

export const MAX_TORRENT_BYTES = 16 << 20;
export const MAX_PUBLISHED = 1_000_000;
export const MAX_STATED_URLS = 20;
/** `recentDownloads` covers this many days, today included. */
export const RECENT_DAYS = 30;

export const CATALOGUE_SORTS = ['publishedAt', 'name', 'size', 'downloads', 'recentDownloads'] as const;
export type CatalogueSort = (typeof CATALOGUE_SORTS)[number];

/** What a torrent file says about itself. */
export interface TorrentFacts {
  /** The info hash that clients announce: that of version 1 if there is one, otherwise the first 20 bytes of `sha256`. */
  readonly sha1: string;
  /** The info hash of version 2 (BEP 52), 64 hexadecimal digits; null for version 1 alone. */
  readonly sha256: string | null;
  readonly name: string;
  readonly size: number;
  readonly comment: string | null;
  /** The publisher's own, by tier. */
  readonly trackers: readonly (readonly string[])[];
  readonly webSeeds: readonly string[];
}

export interface CatalogueEntry extends TorrentFacts {
  /** Unix time in milliseconds. */
  readonly publishedAt: number;
  /** The same; null while it is published. */
  readonly retiredAt: number | null;
  /** Finished while it was published. */
  readonly downloads: number;
  readonly recentDownloads: number;
}

export interface CatalogueQuery {
  readonly state: 'published' | 'retired' | 'all';
  /** Leaves out what the deny-list or the site refuses. */
  readonly isServed?: boolean | undefined;
  /** Words that the name must contain, ignoring case, or the beginning of the info hash. */
  readonly search?: string | undefined;
  /** The whole name. */
  readonly name?: string | undefined;
  readonly sort: CatalogueSort;
  readonly order: 'asc' | 'desc';
  readonly offset: number;
  readonly limit: number;
}

export interface DownloadsQuery {
  readonly sha1?: string | undefined;
  /** Days since 1970, both included. */
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  /** The last row of the previous page. */
  readonly after?: Pick<DayDownloads, 'sha1' | 'day'> | undefined;
  readonly limit: number;
}

export interface DayDownloads {
  readonly sha1: string;
  readonly name: string;
  /** Days since 1970, UTC. */
  readonly day: number;
  readonly downloads: number;
}

/** `updated`: the same info hash was published with other trackers, web seeds or another comment. */
export const PUBLISH_OUTCOMES = ['added', 'updated', 'unchanged'] as const;
export type PublishOutcome = (typeof PUBLISH_OUTCOMES)[number];

export const DAY_MS = 24 * 3_600_000;

export function dayOf(unixMs: number): number {
  return Math.floor(unixMs / DAY_MS);
}

/** Returns the hash under which clients announce a hybrid torrent a second time. */
export function secondHashOf({ sha1, sha256 }: Pick<TorrentFacts, 'sha1' | 'sha256'>): string | undefined {
  const second = sha256?.slice(0, sha1.length);
  return second === sha1 ? undefined : second;
}
