// A status joins what a content knows of its bytes with what its entry knows: the ID, the update, the source and the
// delivery.

import type { PeerContent } from '../../../peer/content/peer-content.ts';
import type { ContentStatus } from '../../base/peer-control.ts';
import type { Deliveries } from '../../send/deliveries/deliveries.ts';
import type { WebDownloads } from '../get/web-downloads.ts';
import type { Peer } from '../peer.ts';
import { publicFolderOf } from '../share/public-folder.ts';
import { contentStatus } from './content-status.ts';

/** Follows the statuses of all contents at no cost for the idle ones. */
export interface StatusWatch {
  /**
   * Returns the statuses that may have changed since the last call, by sha1; undefined for a content that was removed.
   */
  take(): Map<string, ContentStatus | undefined>;
  /** Like `take`, but skips contents that have only made progress. So its cost depends only on the other changes. */
  takeWithoutProgress(): Map<string, ContentStatus | undefined>;
  end(): void;
}

/** The list that the user sees: the contents, and the files from URLs that are none. */
export class StatusList {
  readonly #peer: Peer;
  readonly #deliveries: Deliveries;
  readonly #web: () => WebDownloads | undefined;
  readonly #feedOf: (sha1: string) => ContentStatus['feed'];
  /** The sha1s that each watch has yet to take, besides those that the Download Manager reports. */
  readonly #watches = new Set<Set<string>>();
  /** `publicIn` of each sent content at the last check, by sha1. It changes when other contents come and go. */
  readonly #publicIn = new Map<string, string | undefined>();

  /** @param web returns undefined until the peer has had a URL */
  constructor(
    peer: Peer,
    deliveries: Deliveries,
    web: () => WebDownloads | undefined,
    feedOf: (sha1: string) => ContentStatus['feed'],
  ) {
    this.#feedOf = feedOf;
    this.#peer = peer;
    this.#deliveries = deliveries;
    this.#web = web;
  }

  get all(): ContentStatus[] {
    const sha1s = [...this.#peer.contents.all.map(({ sha1 }) => sha1), ...(this.#web()?.listed ?? [])];
    return sha1s.flatMap((sha1) => this.get(sha1) ?? []);
  }

  get(sha1: string): ContentStatus | undefined {
    const content = this.#peer.contents.get(sha1);
    if (!content) return this.ofUrl(sha1);
    return this.#web()?.isHidden(content) ? undefined : this.of(content);
  }

  /** Returns undefined unless this is the ID of a file from a URL that is no content. */
  ofUrl(sha1: string): ContentStatus | undefined {
    const status = this.#web()?.statusOf(sha1);
    const entry = status && this.#peer.paths.entries.withSha1(sha1);
    if (!entry) return status;
    // The user may have shared the file with another command.
    const isPrivate = status.isPrivate && entry.contents.every((content) => content.isPrivate);
    return { ...status, id: entry.id, isPrivate };
  }

  readonly of = (content: PeerContent): ContentStatus => {
    const { sha1 } = content;
    const { paths } = this.#peer;
    const entry = paths.entries.of(content);
    const ofEntry = {
      // A content has no entry for a moment while it is added or removed.
      id: entry?.id ?? sha1,
      kept: entry?.kept,
      publicIn: publicFolderOf(content, paths.entries),
      copies: paths.twins
        .of(sha1)
        .map(({ id, path, saved }) => ({ id, path, hasChanged: saved?.twins?.[sha1]?.hasChanged })),
      update: paths.updateOf(content),
      following: paths.statusOf(sha1),
      delivery: this.#deliveries.summary(sha1),
    };
    const own = contentStatus(content, ofEntry, entry?.saved?.receipts?.[sha1]);
    const stall = own.stall ?? (own.state === 'paused' ? undefined : this.#deliveries.stallOf(sha1));
    const feed = this.#feedOf(sha1);
    const status = stall || feed ? { ...own, ...(stall && { stall }), ...(feed && { feed }) } : own;
    return this.#web()?.describe(content, status) ?? status;
  };

  changed(sha1: string): void {
    for (const changed of this.#watches) changed.add(sha1);
    if (!this.#peer.contents.get(sha1)?.sent) this.#publicIn.delete(sha1);
    else this.#publicIn.set(sha1, this.#publicFolderOf(sha1));
  }

  #publicFolderOf(sha1: string): string | undefined {
    const content = this.#peer.contents.get(sha1);
    return content && publicFolderOf(content, this.#peer.paths.entries);
  }

  #refreshPublicIn(): void {
    for (const [sha1, before] of this.#publicIn) if (this.#publicFolderOf(sha1) !== before) this.changed(sha1);
  }

  watch(): StatusWatch {
    const { take, end } = this.#peer.manager.contents.watch();
    const changed = new Set<string>();
    this.#watches.add(changed);
    const takeWith = (active: Iterable<string>) => {
      const sha1s = [...active, ...changed];
      changed.clear();
      return new Map(sha1s.map((sha1) => [sha1, this.get(sha1)]));
    };
    return {
      take: () => {
        if (changed.size > 0) this.#refreshPublicIn();
        return takeWith(take());
      },
      takeWithoutProgress: () => takeWith([]),
      end: () => {
        this.#watches.delete(changed);
        end();
      },
    };
  }
}
