// A feed that is not paused. One loop reads its source into the table of items, and a scheduler works through that table.

import { isDeepStrictEqual } from 'node:util';
import { Backoff, backoffMs } from '../../runtime/backoff.ts';
import type { Scope } from '../../runtime/scope.ts';
import { Wakeup } from '../../runtime/wakeup.ts';
import type { FeedParts } from './feed-parts.ts';
import type { FeedRecord, FeedStore } from './feed-store.ts';
import { type Item, ItemTable } from './item-table.ts';
import { AFTER_STORAGE_FAILURE_MS, MAX_ACTIVE, RETRIES } from './limits.ts';
import type { Placement } from './placement.ts';
import type { Job, Releases } from './releases.ts';
import type { Reading, Source, SourceAccess } from './sources/reading.ts';
import { fetchWanted, readSource, UnusableError } from './sources/source.ts';
import type { TorrentTable } from './torrent-table.ts';

export interface RunParts extends FeedParts {
  readonly store: FeedStore;
  readonly torrents: TorrentTable;
  readonly releases: Releases;
  readonly placement: Placement;
}

export function accessTo({ source, isConfined, proxies }: Source, parts: FeedParts, scope: Scope): SourceAccess {
  return { source, isConfined, proxies, web: parts.web, limiter: parts.manager.downloadLimiter, scope };
}

/** Stores the items and the position together, so that the cursor never passes a change that is not recorded. */
export function saveReading(store: FeedStore, record: FeedRecord, reading: Reading): void {
  store.transaction(() => {
    store.save(record);
    new ItemTable(store, record.id).record(reading);
  });
}

export class FeedRun {
  /** As it is stored. */
  record: FeedRecord;
  /** Why the last reading has failed. */
  problem: string | null = null;
  /** Unix time in milliseconds. */
  lastRead: number | null = null;
  readonly #parts: RunParts;
  readonly #scope: Scope;
  readonly #items: ItemTable;
  readonly #wakeup: Wakeup;
  /** The keys of the items under way. */
  readonly #jobs = new Set<string>();
  /** The sha1s of its downloads that have not been complete yet. */
  readonly #unfinished = new Set<string>();
  /** Those of them that make progress. A stalled one must not hold up the feed. */
  readonly #active = new Set<string>();

  /** @param firstMs the time until its first reading; undefined if it has not been read just now */
  constructor(parts: RunParts, record: FeedRecord, firstMs?: number) {
    this.record = record;
    this.#parts = parts;
    this.#items = new ItemTable(parts.store, record.id);
    parts.store.transaction(() => this.#findUnfinished());
    this.#scope = parts.scope.child();
    this.#wakeup = new Wakeup(this.#scope, () => this.#schedule());
    if (firstMs !== undefined) this.lastRead = this.#scope.clock.unixMs();
    for (const sha1 of this.#unfinished) this.changed(sha1);
    this.#scope.spawn(() => this.#keepReading(firstMs ?? 0));
    this.#wakeup.notify(true);
  }

  /** Call it when the status of any content may have changed. */
  changed(sha1: string): void {
    if (!this.#unfinished.has(sha1)) return;
    const { contents, placement } = this.#parts;
    const content = contents.get(sha1);
    const isOver = !content || content.state === 'seeding' || content.hasFinishedSeeding;
    if (isOver) this.#unfinished.delete(sha1);
    if (!isOver && content.state !== 'paused' && !content.stall) this.#active.add(sha1);
    else if (this.#active.delete(sha1)) this.#wakeup.notify(true);
    // A magnet link has no name at first, and a small file can be compared only when its piece arrives.
    if (!placement.isBlocked(content, this.record.folder)) return;
    this.#scope.spawn(() =>
      // The content then stays paused, and the list shows why.
      placement.stepAside(sha1, this.record.folder).catch(({ message }) => this.#scope.logger.warn(message)),
    );
  }

  close(): Promise<void> {
    return this.#scope.close();
  }

  #findUnfinished(): void {
    const { torrents, contents } = this.#parts;
    const { id, removesRetired } = this.record;
    for (const torrent of torrents.inState(id, 'added')) {
      if (!contents.get(torrent.sha1)) this.#items.addAgain(torrent, false);
      else if (torrent.isOwn) this.#unfinished.add(torrent.sha1);
    }
    const retired = removesRetired ? torrents.inState(id, 'retired') : [];
    for (const torrent of retired) if (torrent.isOwn) this.#items.addAgain(torrent, true);
  }

  async #keepReading(firstMs: number): Promise<void> {
    const retries = new Backoff(RETRIES[this.record.position.kind].reading);
    for (let delayMs = firstMs; ;) {
      await this.#scope.sleep(delayMs);
      try {
        delayMs = await this.#read();
        retries.reset();
        this.#setProblem(null);
      } catch (error) {
        this.#scope.signal.throwIfAborted();
        delayMs = retries.next();
        this.#setProblem((error as Error).message);
      }
      this.#wakeup.notify(true);
    }
  }

  /** @returns the time until the next reading */
  async #read(): Promise<number> {
    const { store, discovery } = this.#parts;
    const reading = await readSource(this.#access, this.record.position);
    this.#scope.signal.throwIfAborted();
    // A network may have been recognized since.
    const networks = discovery.networks.audience(this.record.networks).ids;
    const record = { ...this.record, networks, position: reading.position };
    const isChanged = reading.isWhole || reading.items.length > 0 || !isDeepStrictEqual(record, this.record);
    if (isChanged) saveReading(store, record, reading);
    this.record = record;
    this.lastRead = this.#scope.clock.unixMs();
    return reading.nextMs;
  }

  #setProblem(message: string | null): void {
    if (message === this.problem) return;
    this.problem = message;
    const feed = this.record.id;
    this.#parts.notify(message === null ? { type: 'recovered', feed } : { type: 'problem', feed, message });
  }

  #schedule(): void {
    const { clock } = this.#scope;
    const nowMs = clock.unixMs();
    try {
      for (let item = this.#next(nowMs); item; item = this.#next(nowMs)) this.#begin(item);
      this.#wakeup.at(clock.now() + this.#items.dueAfter(nowMs) - nowMs);
    } catch (error) {
      this.#setProblem((error as Error).message);
      this.#wakeup.at(clock.now() + AFTER_STORAGE_FAILURE_MS);
    }
  }

  #next(nowMs: number): Item | undefined {
    if (this.#jobs.size >= MAX_ACTIVE) return undefined;
    const retired = this.#items.next(true, nowMs, this.#jobs);
    // While no instance answers, each of thousands of torrents would fail by itself.
    const isCutOff = this.problem !== null && this.record.position.kind === 'catalogue';
    if (retired || isCutOff || this.#jobs.size + this.#active.size >= MAX_ACTIVE) return retired;
    return this.#items.next(false, nowMs, this.#jobs);
  }

  #begin(item: Item): void {
    this.#jobs.add(item.key);
    this.#scope.spawn(async (signal) => {
      try {
        await this.#work(item);
      } catch (error) {
        signal.throwIfAborted();
        this.#setProblem((error as Error).message);
        await this.#scope.sleep(AFTER_STORAGE_FAILURE_MS);
      }
      this.#jobs.delete(item.key);
      this.#wakeup.notify(true);
    });
  }

  /** @throws {StorageError} if the outcome cannot be recorded */
  async #work(item: Item): Promise<void> {
    const { releases, discovery } = this.#parts;
    const { signal } = this.#scope;
    const job: Job = {
      record: this.record,
      item,
      items: this.#items,
      signal,
      fetch: () => fetchWanted(this.#access, this.record.position, item, discovery),
      onStart: (sha1) => this.#unfinished.add(sha1),
    };
    try {
      await (item.isRetired ? releases.retire(job) : releases.add(job));
    } catch (error) {
      signal.throwIfAborted();
      return this.#fail(item, error as Error);
    }
    this.#items.finish(item);
  }

  #fail(item: Item, error: Error): void {
    const { id, position } = this.record;
    const delayMs = backoffMs(RETRIES[position.kind].item, item.attempts);
    const dueMs = error instanceof UnusableError ? null : Math.ceil(this.#scope.clock.unixMs() + delayMs);
    const message = `${item.isRetired ? 'is retired, but cannot be removed' : 'is not added'}: ${error.message}`;
    this.#items.fail(item, message, dueMs);
    if (message === item.problem) return;
    this.#parts.notify({ type: 'failed', feed: id, sha1: item.sha1, name: item.name, message });
  }

  get #access(): SourceAccess {
    return accessTo(this.record, this.#parts, this.#scope);
  }
}
