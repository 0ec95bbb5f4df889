import type { Content, ContentsSort } from './content.ts';

export type ContentsOrder = 'asc' | 'desc';

/** Selects a page of contents. `search` and `sort` use an index, which may be seconds old if there are very many contents. */
export interface ContentsQuery {
  /** `next` of the previous page. Without `search` and `sort` this is a sha1. */
  readonly after?: string | undefined;
  readonly limit: number;
  /** Only the contents with this name or, if there are none, those whose names start with it. Not with `search` or `sort`. */
  readonly name?: string | undefined;
  /** Part of the name, ignoring case, or the beginning of the sha1. */
  readonly search?: string | undefined;
  readonly sort?: ContentsSort | undefined;
  /** `asc` by default. Contents without a name or size come last in either order. */
  readonly order?: ContentsOrder | undefined;
  /** Accepts an older answer instead of waiting until large tables are written. */
  readonly stale?: boolean | undefined;
}

export interface ContentsPage {
  /** With `name`, a content also has the key of the place that it first came from, in hex, if there is one. */
  readonly contents: readonly (Content & { readonly publisher?: string })[];
  /** Pass as `after` for the next page; null on the last. */
  readonly next: string | null;
  /** Number of matches on all pages. Null if the query has neither `search` nor `sort`. */
  readonly total: number | null;
  /** The log index up to which changes are included. */
  readonly appliedIndex: bigint;
  /** Only with `stale`: the age of the answer. Newer changes may be missing. */
  readonly ageMs?: number;
  /** Only with `stale`: true while only a part of the contents has been read. */
  readonly isPartial?: boolean;
}

export interface PeersQuery {
  /** `next` of the previous page; opaque. */
  readonly after?: string;
  readonly limit: number;
  /** Accepts an older answer instead of waiting until large tables are written. */
  readonly stale?: boolean | undefined;
}

export interface ContentPeer {
  readonly host: string;
  readonly port: number;
  /** Bytes still to download, as of the peer's last logged announce. */
  readonly left: number;
  /** Unix time in milliseconds, by this instance's clock. */
  readonly lastSeen: number;
}

export interface ContentDetail extends Content {
  readonly peers: readonly ContentPeer[];
  readonly next: string | null;
  readonly appliedIndex: bigint;
  /** Only with `stale`: the age of the answer. Newer changes may be missing. */
  readonly ageMs?: number;
}
