// What all kinds of source have in common.

import type { ProxyVariables } from '../../../net/http/proxy.ts';
import type { RateLimiter } from '../../../peer/swarm/exchange/rate-limiter.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { Web } from '../../urls/web.ts';

/** What the user has named. It may hold secrets. */
export interface Source {
  /** A URL, or the absolute path of a folder. */
  readonly source: string;
  /** See `WebAddress`. */
  readonly isConfined: boolean;
  readonly proxies?: ProxyVariables | undefined;
}

/** What a reading needs from the peer. */
export interface SourceAccess extends Source {
  readonly web: Web;
  readonly limiter: RateLimiter;
  readonly scope: Scope;
}

/** Where the last reading has ended. It is stored as JSON, so its keys must not change. */
export type Position = FolderPosition | SitePosition | CataloguePosition;

export interface FolderPosition {
  readonly kind: 'folder';
  /** Of the names, sizes and times of its torrent files. */
  readonly digest: string;
}

export interface SitePosition {
  readonly kind: 'site';
  /** The IP address that has served the feed. The feed's links may lead no nearer to this machine. */
  readonly server: string;
  readonly etag?: string | undefined;
  readonly lastModified?: string | undefined;
  readonly pollMs: number;
}

export interface CataloguePosition {
  readonly kind: 'catalogue';
  /** See `SitePosition`. */
  readonly server: string;
  /** The URL of the changes that the feed has named. It may be that of a proxy, which no instance lists. */
  readonly entry: string;
  /** All URLs of the changes, first the one that answered last. */
  readonly urls: readonly string[];
  /** Since when that one is asked, Unix time in milliseconds. */
  readonly sinceMs?: number | undefined;
  readonly cursor?: string | undefined;
  /** True until all that a restored cluster has from its backup is read. */
  readonly isReplaying?: boolean | undefined;
}

/** One entry of a feed. */
export interface Listed {
  /** Changes if the entry may mean another torrent. */
  readonly key: string;
  /** For the user; free of secrets. */
  readonly name: string;
  /** A URL, a magnet link, or the path of a file in a watched folder. Null if it has none, or needs none. */
  readonly link: string | null;
  /** Null unless the source vouches for it. */
  readonly sha1: string | null;
  readonly isRetired: boolean;
}

export interface Reading {
  /** The oldest first. */
  readonly items: readonly Listed[];
  /** True if `items` is all that the source lists now; false if it has only changes. */
  readonly isWhole: boolean;
  readonly position: Position;
  /** The time until the next reading. */
  readonly nextMs: number;
}
