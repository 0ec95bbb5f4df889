// All feeds of a peer, and the user's commands for them.

import { hash } from 'node:crypto';
import { Queue } from '../../runtime/queue.ts';
import { realFolder } from '../base/data-folder/peer-folder.ts';
import { isAnyUrl, shownSource } from '../base/feed-source.ts';
import type { ContentStatus, FeedStatus } from '../base/peer-control.ts';
import { PeerError, unknownFeed } from '../base/peer-error.ts';
import type { FeedParts } from './feed-parts.ts';
import { accessTo, FeedRun, type RunParts, saveReading } from './feed-run.ts';
import { type FeedRecord, FeedStore } from './feed-store.ts';
import { ItemTable } from './item-table.ts';
import { MAX_FEEDS } from './limits.ts';
import { Placement } from './placement.ts';
import { Releases } from './releases.ts';
import type { Reading, Source } from './sources/reading.ts';
import { readSource } from './sources/source.ts';
import { TorrentTable } from './torrent-table.ts';

export interface FeedRequest extends Source {
  /** Absolute. */
  readonly folder: string;
  readonly removesRetired: boolean;
  readonly seedingLimits?: FeedRecord['seedingLimits'];
  readonly signal?: AbortSignal | undefined;
}

/** Methods throw `StorageError`, and those with an ID `PeerError` NOT_FOUND. */
export class Feeds {
  readonly #parts: RunParts;
  /** By their IDs. A paused feed has only its record. */
  readonly #feeds = new Map<string, FeedRun | { readonly record: FeedRecord }>();
  readonly #commands = new Queue();

  /** @param path of the database. It closes with the scope */
  constructor(parts: FeedParts, path: string) {
    const store = new FeedStore(path);
    const torrents = new TorrentTable(store);
    const placement = new Placement(parts);
    this.#parts = { ...parts, store, torrents, placement, releases: new Releases(parts, torrents, placement) };
    parts.scope.defer(() => store.close());
    parts.scope.defer(parts.contents.on((sha1) => this.#changed(sha1)));
  }

  get all(): FeedStatus[] {
    return Array.from(this.#feeds.keys(), (id) => this.#status(id));
  }

  /** Continues the feeds of earlier runs, whether their sources answer or not. */
  restore(): void {
    for (const record of this.#parts.store.feeds) this.#begin(record);
  }

  /**
   * Reads a source once, and keeps following it. If that fails, nothing changes.
   * @throws {PeerError} BAD_FEED, TOO_MANY
   */
  async follow({ signal, ...request }: FeedRequest): Promise<FeedStatus> {
    const { store } = this.#parts;
    const id = idOf(request);
    const known = () => store.feeds.find((each) => each.id === id);
    const before = known();
    // Its stored instances may answer while the named one is down. But they have the old passkey.
    const isSame = before?.source === request.source;
    const reading = await this.#readFirst(request, isSame ? before : undefined, signal);
    return await this.#command(async () => {
      if (!this.#feeds.has(id) && this.#feeds.size >= MAX_FEEDS) {
        throw new PeerError('TOO_MANY', `the peer already follows ${MAX_FEEDS} feeds; remove some of them`);
      }
      await this.#change(id, () => {
        const latest = known();
        const record = { ...request, id, isPaused: false, networks: this.#withHere(latest) };
        // With a new passkey, all torrent files are fetched again.
        if (!isSame) new ItemTable(store, id).forgetDone();
        // The running feed may have moved on meanwhile.
        if (isSame && latest) store.save({ ...record, position: latest.position });
        else saveReading(store, { ...record, position: reading.position }, reading);
        new ItemTable(store, id).retryAll();
        return isSame && latest ? 0 : reading.nextMs;
      });
      return this.#status(id);
    });
  }

  pause(id: string): Promise<void> {
    return this.#command(() =>
      this.#change(id, () => void this.#parts.store.save({ ...this.#record(id), isPaused: true })),
    );
  }

  /** Also reads the source now, and tries all failed torrents again. */
  resume(id: string): Promise<void> {
    const { store } = this.#parts;
    return this.#command(() =>
      this.#change(id, () => {
        const record = this.#record(id);
        store.save({ ...record, isPaused: false, networks: this.#withHere(record) });
        new ItemTable(store, id).retryAll();
      }),
    );
  }

  /** Its torrents stay, and become the user's. */
  remove(id: string): Promise<void> {
    const { store, torrents, contents } = this.#parts;
    return this.#command(async () => {
      const listed = [...torrents.inState(id, 'added'), ...torrents.inState(id, 'retired')];
      await this.#change(id, () => void store.delete(this.#record(id).id));
      for (const { sha1 } of listed) contents.tell(sha1);
    });
  }

  /** Call it when the user asks for a content. No feed removes it then. */
  askedByUser(sha1: string): void {
    this.#parts.torrents.disown(sha1);
  }

  /** See `ContentStatus.feed`. */
  feedOf(sha1: string): ContentStatus['feed'] {
    if (this.#parts.scope.isClosed) return undefined;
    const rows = this.#parts.torrents.of(sha1);
    const row = rows.find(({ state }) => state === 'added') ?? rows.find(({ state }) => state === 'retired');
    return row && { id: row.feed, isRetired: row.state === 'retired' };
  }

  async #readFirst(request: FeedRequest, before: FeedRecord | undefined, signal?: AbortSignal): Promise<Reading> {
    signal?.throwIfAborted();
    const scope = this.#parts.scope.child();
    const cancel = () => void scope.close(signal!.reason);
    signal?.addEventListener('abort', cancel);
    try {
      const reading = await readSource(accessTo(request, this.#parts, scope), before?.position);
      if (!request.removesRetired || reading.position.kind === 'catalogue') return reading;
      const problem = `${shownSource(request.source)} is not the feed of a Swarmkeeper tracker`;
      throw new PeerError('BAD_FEED', `${problem}, so it cannot say what is retired; leave out --remove-retired`);
    } finally {
      signal?.removeEventListener('abort', cancel);
      await scope.close();
    }
  }

  #command<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#commands.run(() => this.#parts.scope.run(work));
  }

  /**
   * Stops a feed, changes its record, and continues with whatever is stored then, also after a failure.
   * @param change returns the time until the next reading, if there has just been one
   */
  async #change(id: string, change: () => number | undefined): Promise<void> {
    const feed = this.#feeds.get(id);
    if (feed instanceof FeedRun) await feed.close();
    let firstMs: number | undefined;
    try {
      firstMs = change();
    } finally {
      const record = this.#parts.store.feeds.find((each) => each.id === id);
      if (record) this.#begin(record, firstMs);
      else this.#feeds.delete(id);
    }
  }

  #begin(record: FeedRecord, firstMs?: number): void {
    this.#feeds.set(record.id, record.isPaused ? { record } : new FeedRun(this.#parts, record, firstMs));
  }

  #changed(sha1: string): void {
    const { scope, contents, releases } = this.#parts;
    if (scope.isClosed) return;
    for (const feed of this.#feeds.values()) if (feed instanceof FeedRun) feed.changed(sha1);
    try {
      if (!contents.get(sha1)) releases.left(sha1);
    } catch (error) {
      scope.logger.warn(`a feed may add ${sha1} again: ${(error as Error).message}`);
    }
  }

  #record(id: string): FeedRecord {
    const feed = this.#feeds.get(id);
    if (!feed) throw unknownFeed(id);
    return feed.record;
  }

  #withHere(record: FeedRecord | undefined): FeedRecord['networks'] {
    const { networks } = this.#parts.discovery;
    return networks.audience([...(record?.networks ?? []), ...networks.here().ids]).ids;
  }

  #status(id: string): FeedStatus {
    const { store, torrents } = this.#parts;
    const { source, folder, position, removesRetired, isPaused } = this.#record(id);
    const feed = this.#feeds.get(id);
    const { problem = null, lastRead = null } = feed instanceof FeedRun ? feed : {};
    const items = new ItemTable(store, id);
    const { waiting = 0, failed = 0 } = items.counts;
    const { added = 0, retired = 0 } = torrents.counts(id);
    return {
      id,
      source: shownSource(source),
      kind: position.kind,
      folder,
      removesRetired,
      state: isPaused ? 'paused' : problem === null ? 'following' : 'failing',
      problem,
      lastRead,
      counts: { added, waiting, failed, retired },
      failures: items.failures,
      kept: torrents.kept(id),
    };
  }
}

/** A new passkey or password makes no second feed. */
function idOf({ source, folder }: FeedRequest): string {
  const url = isAnyUrl(source) ? URL.parse(source) : null;
  if (url) {
    url.searchParams.delete('passkey');
    url.password = '';
  }
  return hash('sha1', JSON.stringify([url?.href ?? realFolder(source), realFolder(folder)]));
}
