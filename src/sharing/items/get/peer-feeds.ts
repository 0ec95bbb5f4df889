// Joins the feeds with the peer. Most peers have none, and never load them.

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Emitter } from '../../../runtime/emitter.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { ContentStatus, FeedOptions, FeedStatus } from '../../base/peer-control.ts';
import { unknownFeed } from '../../base/peer-error.ts';
import { checkedLimits } from '../../base/seeding-limits.ts';
import type { FeedNotice, FeedParts } from '../../feeds/feed-parts.ts';
import type { Feeds } from '../../feeds/feeds.ts';
import type { Peer } from '../peer.ts';
import type { RemovalPlan } from '../removal.ts';
import type { LocalGetOptions } from './start-download.ts';
import type { WebDownloadsOptions } from './web-downloads.ts';

export type { FeedNotice };

export type LocalFeedOptions = FeedOptions & Pick<LocalGetOptions, 'isConfined' | 'proxies'>;

/** What the feeds use of `LocalPeer`. */
interface FeedHost extends WebDownloadsOptions, Pick<FeedParts, 'exclusively' | 'remove'> {
  readonly dataFolder: string;
  status(sha1: string): ContentStatus | undefined;
  planRemoval(sha1: string): Promise<RemovalPlan>;
}

export class PeerFeeds {
  readonly notices = new Emitter<FeedNotice>();
  readonly #peer: Peer;
  readonly #host: FeedHost;
  readonly #scope: Scope;
  readonly #path: string;
  #feeds: Feeds | undefined;
  #loaded: Promise<Feeds> | undefined;

  constructor(peer: Peer, host: FeedHost, scope: Scope) {
    this.#peer = peer;
    this.#host = host;
    this.#scope = scope;
    this.#path = join(host.dataFolder, 'feeds.db');
  }

  get all(): FeedStatus[] {
    this.#scope.signal.throwIfAborted();
    return this.#feeds?.all ?? [];
  }

  async restore(): Promise<void> {
    if (existsSync(this.#path)) (await this.#load()).restore();
  }

  async follow(typed: string, options: LocalFeedOptions): Promise<FeedStatus> {
    const { removeRetired: removesRetired = false, isConfined = false, proxies, signal } = options;
    const { absoluteSource } = await import('../../base/feed-source.ts');
    const source = absoluteSource(typed);
    const folder = resolve(options.folder ?? this.#host.downloads);
    const seedingLimits = checkedLimits(options.seedingLimits);
    const feeds = await this.#load();
    return await feeds.follow({ source, folder, removesRetired, seedingLimits, isConfined, proxies, signal });
  }

  /** @throws {PeerError} NOT_FOUND if the peer has no feeds */
  with(id: string): Feeds {
    this.#scope.signal.throwIfAborted();
    if (!this.#feeds) throw unknownFeed(id);
    return this.#feeds;
  }

  feedOf(sha1: string): ContentStatus['feed'] {
    return this.#feeds?.feedOf(sha1);
  }

  /** See `Feeds.askedByUser`. An earlier command may have followed a feed with the same data. */
  async askedByUser(sha1: string): Promise<void> {
    if (this.#feeds || existsSync(this.#path)) (await this.#load()).askedByUser(sha1);
  }

  #load(): Promise<Feeds> {
    this.#loaded ??= this.#scope.run(async () => {
      const [{ Feeds }, { realWeb }] = await Promise.all([import('../../feeds/feeds.ts'), import('../../urls/web.ts')]);
      this.#feeds = new Feeds({ ...this.#parts(), web: this.#host.web ?? realWeb() }, this.#path);
      return this.#feeds;
    });
    return this.#loaded.catch((error) => {
      // The disk may have room next time.
      this.#loaded = undefined;
      throw error;
    });
  }

  #parts(): Omit<FeedParts, 'web'> {
    const { contents, manager, discovery, paths } = this.#peer;
    const { exclusively, remove, status, planRemoval } = this.#host;
    return {
      scope: this.#scope.child(),
      contents,
      manager,
      discovery,
      entries: paths.entries,
      exclusively,
      remove,
      isInUse(sha1) {
        const { isShared, following, delivery, copies } = status(sha1) ?? {};
        return Boolean(isShared || following || delivery || copies);
      },
      async keptByRemoval(sha1) {
        const { folder, kept } = await planRemoval(sha1);
        return kept.map((path) => join(folder!, path));
      },
      async unfinishedFiles(sha1) {
        const { folder, deleted } = await planRemoval(sha1);
        return deleted.filter(({ kind }) => kind === 'part').map(({ path }) => join(folder!, path));
      },
      notify: (notice) => this.#notify(notice),
    };
  }

  #notify(notice: FeedNotice): void {
    const { logger } = this.#scope;
    if (notice.type === 'problem') logger.warn(notice.message);
    if (notice.type === 'failed') logger.warn(`${notice.name} ${notice.message}`);
    if (notice.type === 'added') logger.info(`a feed has added ${notice.name}`);
    if (notice.type === 'retired') {
      logger.info(`${notice.name} is retired${notice.isRemoved ? ', and was removed' : ''}`);
      for (const path of notice.kept) logger.warn(`${path} stays: it was edited, or the feed did not download it`);
    }
    this.notices.emit(notice);
  }
}
