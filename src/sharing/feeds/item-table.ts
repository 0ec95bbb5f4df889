// The work of one feed. An item is `waiting`, `failed`, or `done` for as long as its source still lists it.

import type { FeedFailure } from '../base/peer-control.ts';
import { PeerError } from '../base/peer-error.ts';
import type { FeedStore } from './feed-store.ts';
import { MAX_ACTIVE, MAX_ITEMS, MAX_NAMED } from './limits.ts';
import type { Listed, Reading } from './sources/reading.ts';

export interface Item extends Listed {
  /** A later change of the same key has another. So the outcome of an earlier one cannot overwrite it. */
  readonly number: number;
  readonly attempts: number;
  /** Of the last attempt. */
  readonly problem: string | null;
}

const INTO = 'INTO ITEM (feed, key, name, link, sha1, isRetired)';
const SELECT = 'SELECT number, key, name, link, sha1, attempts, problem FROM ITEM WHERE feed = ? AND isRetired = ?';
/** One more than can be under way. */
const LIMIT = `LIMIT ${MAX_ACTIVE + 1}`;

/** Methods throw `StorageError`. Times are Unix time in milliseconds. */
export class ItemTable {
  readonly #store: FeedStore;
  readonly #feed: string;

  constructor(store: FeedStore, feed: string) {
    this.#store = store;
    this.#feed = feed;
  }

  get counts(): Partial<Record<string, number>> {
    return this.#store.count('ITEM', this.#feed);
  }

  get failures(): FeedFailure[] {
    const sql = `SELECT name, sha1, problem, dueMs AS nextTry FROM ITEM WHERE feed = ? AND state = 'failed' LIMIT ?`;
    return this.#store.all<FeedFailure>(sql, this.#feed, MAX_NAMED).map((row) => ({ ...row }));
  }

  /** Call it in a transaction. @throws {PeerError} BAD_FEED if there are too many */
  record({ items, isWhole }: Reading): void {
    if (isWhole) this.#forgetUnlisted(items);
    for (const { key, name, link, sha1, isRetired } of items) {
      const sql = `INSERT OR ${isWhole ? 'IGNORE' : 'REPLACE'} ${INTO} VALUES (?, ?, ?, ?, ?, ?)`;
      this.#store.run(sql, this.#feed, key, name, link, sha1, Number(isRetired));
      // A signed link may have expired.
      if (isWhole) this.#store.run(RELINK, link, this.#feed, key, link);
    }
    if (items.length === 0) return;
    const { waiting = 0, failed = 0 } = this.counts;
    if (waiting + failed > MAX_ITEMS)
      throw new PeerError('BAD_FEED', `more than ${MAX_ITEMS} torrents would be waiting`);
  }

  /** Adds work for a known torrent, unless the source has said something newer about it. */
  addAgain({ sha1, name, link }: Pick<Listed, 'sha1' | 'name' | 'link'>, isRetired: boolean): void {
    const sql = `INSERT OR IGNORE ${INTO} VALUES (?, ?, ?, ?, ?, ?)`;
    this.#store.run(sql, this.#feed, sha1, name, link, sha1, Number(isRetired));
  }

  /** Returns the newest waiting item, so that a release need not wait for the archive; or else a failed one that is due. */
  next(isRetired: boolean, nowMs: number, busyKeys: ReadonlySet<string>): Item | undefined {
    const first = (condition: string, dueMs: number) =>
      this.#store
        .all<Item>(`${SELECT} AND ${condition} ${LIMIT}`, this.#feed, Number(isRetired), dueMs)
        .find(({ key }) => !busyKeys.has(key));
    const item =
      first(`state = 'waiting' AND dueMs = ? ORDER BY number DESC`, 0) ??
      first(`state = 'failed' AND dueMs <= ? ORDER BY dueMs`, nowMs);
    return item && { ...item, isRetired };
  }

  /** Returns when the next failed item will be due; Infinity if none will. */
  dueAfter(nowMs: number): number {
    const sql = `SELECT min(dueMs) AS dueMs FROM ITEM WHERE feed = ? AND state = 'failed' AND isRetired = ? AND dueMs > ?`;
    const rows = [0, 1].flatMap((isRetired) =>
      this.#store.all<{ dueMs: number | null }>(sql, this.#feed, isRetired, nowMs),
    );
    return Math.min(...rows.map(({ dueMs }) => dueMs ?? Number.POSITIVE_INFINITY));
  }

  finish({ number, sha1 }: Item): void {
    // The table of torrents has all that must be remembered of a known sha1.
    if (sha1 !== null) this.#store.run('DELETE FROM ITEM WHERE number = ?', number);
    else this.#store.run(`UPDATE ITEM SET state = 'done', problem = NULL WHERE number = ?`, number);
  }

  /** @param dueMs null if only the user can ask for another attempt */
  fail({ number }: Item, problem: string, dueMs: number | null): void {
    const sql = `UPDATE ITEM SET state = 'failed', attempts = attempts + 1, problem = ?, dueMs = ? WHERE number = ?`;
    this.#store.run(sql, problem, dueMs, number);
  }

  forgetDone(): void {
    this.#store.run(`DELETE FROM ITEM WHERE feed = ? AND state = 'done'`, this.#feed);
  }

  retryAll(): void {
    this.#store.run(`UPDATE ITEM SET attempts = 0, dueMs = 0 WHERE feed = ? AND state = 'failed'`, this.#feed);
  }

  /** Returns whether another feed has yet to add this torrent. */
  isAwaitedElsewhere(sha1: string): boolean {
    const sql = 'SELECT 1 FROM ITEM WHERE feed IN (SELECT id FROM FEED WHERE id != ?) AND key = ? AND NOT isRetired';
    return this.#store.all(sql, this.#feed, sha1).length > 0;
  }

  /** An item that has not been tried yet stays. */
  #forgetUnlisted(items: readonly Listed[]): void {
    const sql = `DELETE FROM ITEM WHERE feed = ? AND state != 'waiting' AND sha1 IS NULL
      AND key NOT IN (SELECT value FROM json_each(?))`;
    this.#store.run(sql, this.#feed, JSON.stringify(items.map(({ key }) => key)));
  }
}

const RELINK = `UPDATE ITEM SET link = ? WHERE feed = ? AND key = ? AND state != 'done' AND link != ?`;
