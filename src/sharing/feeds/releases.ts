// Adds the torrents of feeds to the peer, and removes retired ones. Only this file deletes anything.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { StartMode } from '../../peer/content/content-options.ts';
import { type WantedContent, wantedTorrent } from '../../peer/content/wanted-content.ts';
import { KeyedQueue } from '../../runtime/queue.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { FILE_POLICIES } from '../base/file-policy.ts';
import type { FeedParts } from './feed-parts.ts';
import type { FeedRecord } from './feed-store.ts';
import type { Item, ItemTable } from './item-table.ts';
import type { Placement } from './placement.ts';
import type { FeedTorrent, TorrentTable } from './torrent-table.ts';

/** An item, and what belongs to its feed. */
export interface Job {
  readonly record: FeedRecord;
  readonly item: Item;
  readonly items: ItemTable;
  readonly signal: AbortSignal;
  fetch(): Promise<WantedContent>;
  /** Is called right before a download begins. */
  onStart(sha1: string): void;
}

export class Releases {
  readonly #parts: FeedParts;
  readonly #torrents: TorrentTable;
  readonly #placement: Placement;
  /** Several feeds may list one sha1. */
  readonly #changes = new KeyedQueue<string>();
  readonly #deleting = new Set<string>();

  constructor(parts: FeedParts, torrents: TorrentTable, placement: Placement) {
    this.#parts = parts;
    this.#torrents = torrents;
    this.#placement = placement;
  }

  /** Call it when a content has left the list. */
  left(sha1: string): void {
    if (!this.#deleting.has(sha1)) this.#torrents.removedByUser(sha1);
  }

  /** Resolves when the files that are there have been checked. @throws as `fetch`; {@link StoreError} */
  async add(job: Job): Promise<void> {
    const { sha1: listed } = job.item;
    const isSettled = listed !== null && (await this.#changes.run(listed, async () => this.#isSettled(job, listed)));
    if (isSettled && !this.#maySetSources(job, listed)) return;
    const wanted = (listed !== null && !isSettled && (await this.#stored(listed))?.wanted) || (await job.fetch());
    const sha1 = formatInfoHash(wanted.infoHash);
    const start = () => this.#changes.run(sha1, () => this.#start(job, wanted, sha1));
    await this.#placement.inTurn(wanted.name ?? sha1, start);
  }

  /** @throws {StoreError} */
  retire(job: Job): Promise<void> {
    const { record, item } = job;
    return this.#changes.run(item.sha1!, async () => {
      const torrent = this.#torrents.get(item.sha1!, record.id);
      if (torrent?.state !== 'added' && torrent?.state !== 'retired') return;
      this.#torrents.put({ ...torrent, state: 'retired' });
      this.#parts.contents.tell(torrent.sha1);
      const kept = await this.#removeIfOwn(job, torrent);
      if (!kept && torrent.state === 'retired') return;
      const { sha1, feed, name } = torrent;
      this.#parts.notify({ type: 'retired', feed, sha1, name, isRemoved: kept !== undefined, kept: kept ?? [] });
    });
  }

  /** Returns true if nothing must be downloaded, because the peer has it, or the user has removed it. */
  #isSettled({ record, item }: Job, sha1: string): boolean {
    const { contents } = this.#parts;
    const known = this.#torrents.get(sha1, record.id);
    const content = contents.get(sha1);
    if (!content) return known?.state === 'removed';
    if (known?.state === 'added') return true;
    const name = content.name ?? item.name;
    this.#torrents.put({ sha1, feed: record.id, name, link: item.link, state: 'added', isOwn: known?.isOwn ?? false });
    // The tracker may have refused it while it was retired.
    if (known?.state === 'retired') content.moved();
    contents.tell(sha1);
    this.#parts.notify({ type: 'added', feed: record.id, sha1, name });
    return true;
  }

  /** A site must not change the trackers of a torrent that the user has from elsewhere. */
  #maySetSources({ record }: Job, sha1: string): boolean {
    if (!this.#parts.contents.get(sha1)) return false;
    return record.position.kind === 'folder' || this.#torrents.get(sha1, record.id)?.isOwn === true;
  }

  async #start(job: Job, wanted: WantedContent, sha1: string): Promise<void> {
    const { record, signal } = job;
    signal.throwIfAborted();
    if (this.#isSettled(job, sha1)) {
      if (this.#maySetSources(job, sha1)) await this.#parts.contents.addSources(sha1, wanted);
      return;
    }
    const earlier = await this.#stored(sha1);
    const folder = earlier?.folder ?? (await this.#placement.folderFor(wanted, sha1, record.folder));
    await this.#parts.exclusively({ folder, sha1 }, async () => {
      const stored = await this.#stored(sha1);
      if (this.#isSettled(job, sha1)) return;
      const known = this.#torrents.get(sha1, record.id);
      // The files of an earlier download belong to whoever asked for it.
      const isOwn = earlier ? known?.isOwn === true : stored === undefined;
      await this.#download(job, wanted, folder, isOwn);
    });
    const content = this.#parts.contents.get(sha1);
    if (!content || !wanted.metainfo) return;
    await untilAborted(content.settled(), signal);
    if (!earlier) await this.#placement.stepAside(sha1, record.folder);
  }

  async #download(job: Job, wanted: WantedContent, folder: string, isOwn: boolean): Promise<void> {
    const { record, item } = job;
    const sha1 = formatInfoHash(wanted.infoHash);
    const name = wanted.name ?? item.name;
    const known = this.#torrents.get(sha1, record.id);
    // The row comes first. After a crash, the content would otherwise look like one that the user has added.
    if (isOwn) this.#torrents.disown(sha1);
    this.#torrents.put({ sha1, feed: record.id, name, link: item.link, state: 'added', isOwn });
    job.onStart(sha1);
    try {
      await this.#open(record, wanted, folder, 'run');
    } catch (error) {
      if (!known) this.#torrents.forget(sha1, record.id);
      throw error;
    }
    this.#parts.notify({ type: 'added', feed: record.id, sha1, name });
  }

  /** @returns the files that have stayed; undefined if the content stays */
  async #removeIfOwn(job: Job, torrent: FeedTorrent): Promise<string[] | undefined> {
    const { sha1 } = torrent;
    const { contents } = this.#parts;
    if (!this.#mayRemove(job, sha1)) return undefined;
    // A peer that does not resume its list has not opened it.
    const stored = contents.get(sha1) ? undefined : await this.#stored(sha1);
    if (stored) {
      const open = () => this.#open(job.record, stored.wanted, stored.folder, 'paused');
      await this.#parts.exclusively({ folder: stored.folder, sha1 }, open);
    }
    const content = contents.get(sha1);
    const planned = content ? await this.#parts.keptByRemoval(sha1) : [];
    // The user may have asked for it meanwhile.
    if (!this.#mayRemove(job, sha1)) return undefined;
    this.#deleting.add(sha1);
    try {
      if (content) await this.#parts.remove(sha1);
    } finally {
      this.#deleting.delete(sha1);
    }
    const path = content?.savedAs && join(content.folder, content.savedAs);
    const kept = planned.length === 0 && path && existsSync(path) ? [path] : planned;
    if (content) await this.#placement.tidy(content, job.record.folder);
    this.#torrents.removedByFeed(torrent, kept);
    return kept;
  }

  #mayRemove({ record, items, signal }: Job, sha1: string): boolean {
    signal.throwIfAborted();
    const rows = this.#torrents.of(sha1);
    const isOwn = rows.some(({ feed, isOwn }) => feed === record.id && isOwn);
    const isListed = rows.some(({ state }) => state === 'added') || items.isAwaitedElsewhere(sha1);
    return record.removesRetired && isOwn && !isListed && !this.#parts.isInUse(sha1);
  }

  async #open(record: FeedRecord, wanted: WantedContent, folder: string, start: StartMode): Promise<void> {
    const choices = { onEdit: FILE_POLICIES.peer.onEdit };
    const { networks, seedingLimits } = record;
    const { mayJoin } = this.#placement;
    await this.#parts.contents.download({ ...wanted, networks }, { folder, choices, start, seedingLimits, mayJoin });
  }

  /** Returns what `peer.db` has of a content. */
  async #stored(sha1: string): Promise<{ wanted: WantedContent; folder: string } | undefined> {
    const stored = await this.#parts.manager.storage.storedVersion(sha1);
    return stored && { wanted: wantedTorrent(stored.metainfo, sha1), folder: stored.folder };
  }
}
