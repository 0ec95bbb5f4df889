// The catalogue: the torrents that the operator has published. Import nothing here, so that the pages can bundle this file.

export const MAX_TORRENT_BYTES = 16 << 20;
export const MAX_PUBLISHED = 1_000_000;
/** A torrent file is logged, stored and sent in parts of this length. */
export const PART_BYTES = 128 << 10;
/** A magnet link and the API name this many web seeds. The torrent file has all. */
export const MAX_NAMED_WEB_SEEDS = 10;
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

/** A torrent whose file is stored without trackers, see ../../bittorrent/published-torrent.ts. */
export interface StoredTorrent extends TorrentFacts {
  /** The length of the stored file. */
  readonly bytes: number;
  readonly trackersAt: number;
  /** Of the stored file and the trackers, 16 hexadecimal digits. */
  readonly digest: string;
}

export interface CatalogueEntry extends StoredTorrent {
  /** Unix time in milliseconds. */
  readonly publishedAt: number;
  /** The same; null while it is published. */
  readonly retiredAt: number | null;
  /** Finished while it was published. */
  readonly downloads: number;
  readonly recentDownloads: number;
}

export interface SwarmCounts {
  readonly seeders: number;
  readonly leechers: number;
}

export type CountedEntry = CatalogueEntry & SwarmCounts;

export interface CatalogueSummary {
  readonly published: number;
  /** Published torrents without a seeder. */
  readonly unseeded: number;
  readonly unseededExamples: { readonly sha1: string; readonly name: string }[];
}

/** What the serve thread tells the main thread. */
export interface CatalogueState {
  /** The last log entry that changed the catalogue, or which of its torrents are served. */
  readonly index: bigint;
  readonly published: number;
  /** Those that the operator has stated. */
  readonly announceUrls: readonly string[];
  /** `sha1s` has the first few. */
  readonly unseeded: { readonly count: number; readonly sha1s: readonly string[] };
}

export type CatalogueChange = { readonly retire: string } | { readonly announceUrls: readonly string[] };

/** The last change of a torrent. */
export interface TorrentChange {
  readonly sha1: string;
  readonly revision: number;
  readonly isRetired: boolean;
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

const SHORT_NAME_BYTES = 255;

/** Returns the UTF-8 of a name, cut to the length that the list of contents allows. */
export function shortName(name: string): Uint8Array {
  // `encodeInto` may stop earlier than it must, and all instances need the same result.
  const bytes = new TextEncoder().encode(name);
  let end = SHORT_NAME_BYTES;
  while ((bytes[end] & 0xc0) === 0x80) end--;
  return bytes.subarray(0, end);
}
