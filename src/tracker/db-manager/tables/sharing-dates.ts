import type { DatabaseSync } from 'node:sqlite';
import { PATH_KEY_BYTES } from '../../../bittorrent/publication.ts';
import { SHARED_FIRST, SHARED_FLAGS, SHARED_PLACE, SHARED_PUBLISHED, SHARED_TIME } from '../../base/log/operations.ts';
import { prepareWithBigInts } from '../sql/statement.ts';

/**
 * When each content was shared, and the place from which it came. Contents from the same place are versions of each other, see
 * `preparePages` in select-contents.ts.
 *
 * - `shared_at`: seconds of cluster time.
 * - `place`: the key of its first publication (bittorrent/publication.ts). It counts only if it came from the peer that brought the
 *   content to the tracker; otherwise it is NULL.
 * - `published_at`: the time in the newest publication for this place.
 * - `is_disputed`: 1 once the content is published in another place too. It still replaces older versions, but nothing replaces it.
 *
 * If it were not for these rules, a stranger could publish the content of somebody else, and then replace it.
 *
 * Release 0.1.0 cannot restore a snapshot while its tables have one more than the snapshot. Therefore the table is created only by
 * the first operation that needs it, which no cluster with that release has in its log.
 */
const CREATE = `CREATE TABLE IF NOT EXISTS SHARED (
    sha1 TEXT STRING(40) PRIMARY KEY NOT NULL,
    shared_at INTEGER NOT NULL,
    place BLOB,
    published_at INTEGER NOT NULL,
    is_disputed INTEGER NOT NULL
  ) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS SHARED_PLACE ON SHARED (place, published_at) WHERE place IS NOT NULL;`;

/** Has the rows of SHARED. See `standInForSharingDates`. */
export const ONLY_SHARED = '(SELECT * FROM SHARED WHERE EXISTS (SELECT 1 FROM main.META))';

/** Applies the operation SHARED to its table. */
export class SharingDates {
  readonly #db: DatabaseSync;
  #statements: ReturnType<typeof prepare> | undefined;

  constructor(db: DatabaseSync) {
    this.#db = db;
  }

  /** @param seen time of the batch, seconds of cluster time */
  apply(sha1: string, batch: Uint8Array, at: number, view: DataView, seen: number): void {
    if (this.#statements === undefined) createSharingDates(this.#db);
    this.#statements ??= prepare(this.#db);
    const { insert, settle, publish, dispute } = this.#statements;
    const flags = batch[at + SHARED_FLAGS];
    insert.run(sha1, seen);
    if ((flags & SHARED_PUBLISHED) === 0) return;
    const place = batch.subarray(at + SHARED_PLACE, at + SHARED_PLACE + PATH_KEY_BYTES);
    const time = view.getFloat64(at + SHARED_TIME, true);
    if ((flags & SHARED_FIRST) !== 0 && settle.run(place, time, sha1).changes === 1n) return;
    if (publish.run(seen, time, sha1, place, time).changes === 0n) dispute.run(sha1, place);
  }

  /** Forgets a content that has no peers. */
  forget(sha1: string): void {
    if (this.#statements === undefined && !hasSharingDates(this.#db)) return;
    this.#statements ??= prepare(this.#db);
    this.#statements.forget.run(sha1, sha1);
  }
}

function prepare(db: DatabaseSync) {
  const sql = (text: string) => prepareWithBigInts(db, text);
  return {
    insert: sql('INSERT OR IGNORE INTO SHARED VALUES (?, ?, NULL, 0, 0)'),
    settle: sql('UPDATE SHARED SET place = ?, published_at = ? WHERE sha1 = ? AND place IS NULL'),
    publish: sql('UPDATE SHARED SET shared_at = ?, published_at = ? WHERE sha1 = ? AND place = ? AND published_at < ?'),
    dispute: sql('UPDATE SHARED SET is_disputed = 1 WHERE sha1 = ? AND place <> ?'),
    forget: sql('DELETE FROM SHARED WHERE sha1 = ? AND NOT EXISTS (SELECT 1 FROM CONTENTS WHERE sha1 = ?)'),
  };
}

/** Creates the table unless it exists. */
export function createSharingDates(db: DatabaseSync): void {
  db.exec(CREATE);
}

/** @param schema a name of an attached file */
export function hasSharingDates(db: DatabaseSync, schema = 'main'): boolean {
  return db.prepare(`SELECT 1 FROM ${schema}.sqlite_schema WHERE name = 'SHARED'`).get() !== undefined;
}

/**
 * Lets a connection that only reads use the table before it exists. An empty one in memory takes its place: SQLite looks for a
 * table in the main file first, and looks again when the tables of that file change, but only for a statement that
 * reads that file. One that needs no other table must select from ONLY_SHARED.
 */
export function standInForSharingDates(db: DatabaseSync): void {
  db.exec(`ATTACH 'file:absent?mode=memory' AS absent;
    CREATE TABLE absent.SHARED (sha1 TEXT PRIMARY KEY, shared_at, place, published_at, is_disputed)`);
}
