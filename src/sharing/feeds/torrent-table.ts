// The torrents that the feeds have brought, with a row for each feed that lists one.

import type { FeedStore } from './feed-store.ts';
import { MAX_NAMED } from './limits.ts';

/**
 * - `added`, `retired`: it should be in the peer's list.
 * - `removed`: the user has removed it, so it never comes back.
 * - `deleted`: it was retired and removed, and files of it have stayed.
 */
export type TorrentState = 'added' | 'retired' | 'removed' | 'deleted';

export interface FeedTorrent {
  readonly sha1: string;
  readonly feed: string;
  readonly name: string;
  /** See `Listed`. */
  readonly link: string | null;
  readonly state: TorrentState;
  /** True if the peer has it only because of this feed. At most one row of a sha1 has it. */
  readonly isOwn: boolean;
}

const SELECT = 'SELECT sha1, feed, name, link, state, isOwn FROM TORRENT';

/** Methods throw `StorageError`. */
export class TorrentTable {
  readonly #store: FeedStore;

  constructor(store: FeedStore) {
    this.#store = store;
  }

  of(sha1: string): FeedTorrent[] {
    return this.#select('sha1 = ?', sha1);
  }

  get(sha1: string, feed: string): FeedTorrent | undefined {
    return this.#select('sha1 = ? AND feed = ?', sha1, feed)[0];
  }

  inState(feed: string, state: TorrentState): FeedTorrent[] {
    return this.#select('feed = ? AND state = ?', feed, state);
  }

  counts(feed: string): Partial<Record<TorrentState, number>> {
    return this.#store.count('TORRENT', feed);
  }

  /** Returns the first files that removals of retired torrents have left. */
  kept(feed: string): string[] {
    const sql = `SELECT value FROM TORRENT, json_each(kept) WHERE feed = ? AND state = 'deleted' LIMIT ?`;
    return this.#store.all<{ value: string }>(sql, feed, MAX_NAMED).map(({ value }) => value);
  }

  put({ sha1, feed, name, link, state, isOwn }: FeedTorrent): void {
    const sql = 'INSERT OR REPLACE INTO TORRENT VALUES (?, ?, ?, ?, ?, ?, NULL)';
    this.#store.run(sql, sha1, feed, name, link, state, Number(isOwn));
  }

  forget(sha1: string, feed: string): void {
    this.#store.run('DELETE FROM TORRENT WHERE sha1 = ? AND feed = ?', sha1, feed);
  }

  /** The user has asked for it too, so no feed may delete it. */
  disown(sha1: string): void {
    this.#store.run('UPDATE TORRENT SET isOwn = 0 WHERE sha1 = ? AND isOwn', sha1);
  }

  removedByUser(sha1: string): void {
    const sql = `UPDATE TORRENT SET state = 'removed', isOwn = 0 WHERE sha1 = ? AND state IN ('added', 'retired')`;
    this.#store.run(sql, sha1);
  }

  /** @param kept the absolute paths of its files that have stayed */
  removedByFeed({ sha1, feed }: FeedTorrent, kept: readonly string[]): void {
    this.#store.transaction(() => {
      const sql = `UPDATE TORRENT SET state = 'deleted', isOwn = 0, kept = ? WHERE sha1 = ? AND feed = ?`;
      if (kept.length > 0) this.#store.run(sql, JSON.stringify(kept.slice(0, MAX_NAMED)), sha1, feed);
      this.#store.run(`DELETE FROM TORRENT WHERE sha1 = ? AND state = 'retired'`, sha1);
    });
  }

  #select(condition: string, ...values: string[]): FeedTorrent[] {
    const rows = this.#store.all<FeedTorrent>(`${SELECT} WHERE ${condition}`, ...values);
    return rows.map((row) => ({ ...row, isOwn: Boolean(row.isOwn) }));
  }
}
