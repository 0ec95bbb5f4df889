import type { ContentList } from '../../peer/content/content-list.ts';
import type { DownloadManager } from '../../peer/content/download-manager.ts';
import type { Discovery } from '../../peer/discovery/discovery.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { Entries } from '../entries/entries.ts';
import type { Web } from '../urls/web.ts';

/** What feeds need from the peer. */
export interface FeedParts {
  readonly scope: Scope;
  readonly contents: ContentList;
  readonly manager: DownloadManager;
  readonly discovery: Discovery;
  readonly entries: Entries;
  readonly web: Web;
  /** Runs a start of a download that no other peer of the user writes to. It may first take over their rows. */
  exclusively<Result>(asked: { folder: string; sha1: string }, start: () => Promise<Result>): Promise<Result>;
  /** Returns whether the user shares, follows or delivers a content. */
  isInUse(sha1: string): boolean;
  /** Returns the absolute paths of the files that `remove` would leave, if it would delete any. */
  keptByRemoval(sha1: string): Promise<string[]>;
  /** Returns the absolute paths of the unfinished files that the peer has created for a content. */
  unfinishedFiles(sha1: string): Promise<string[]>;
  /** Removes a content, and deletes the unchanged files that the peer has created for it. */
  remove(sha1: string): Promise<void>;
  notify(notice: FeedNotice): void;
}

/** `feed` is its ID. */
export type FeedNotice = { readonly feed: string } & (
  | { readonly type: 'problem'; readonly message: string }
  | { readonly type: 'recovered' }
  | { readonly type: 'added'; readonly sha1: string; readonly name: string }
  | { readonly type: 'failed'; readonly sha1: string | null; readonly name: string; readonly message: string }
  | {
      readonly type: 'retired';
      readonly sha1: string;
      readonly name: string;
      readonly isRemoved: boolean;
      /** Absolute paths. */
      readonly kept: readonly string[];
    }
);
