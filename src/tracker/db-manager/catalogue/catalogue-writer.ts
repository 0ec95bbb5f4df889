import type { DatabaseSync, SQLInputValue } from 'node:sqlite';
import { type StoredTorrent, secondHashOf, shortName } from '../../base/catalogue.ts';
import { type CatalogueHead, headAfter, readCatalogue } from '../../base/log/catalogue-operations.ts';
import { ADMISSION_PUBLISHED } from '../../base/log/operations.ts';
import { prepareWithBigInts, type Statement } from '../sql/statement.ts';
import { createCatalogueTables, DRAFT, folded, hasCatalogueTables, readCatalogueHead } from './catalogue-tables.ts';

/** Applies the operations of the catalogue in the caller's transaction, as ../../state/catalogue.ts does in memory. */
export class CatalogueWriter {
  readonly #db: DatabaseSync;
  /** Prepared at their first use, because the tables may not exist before. */
  readonly #statements = new Map<string, Statement>();
  /** Undefined while there are no tables. */
  #head: CatalogueHead | undefined;

  constructor(db: DatabaseSync) {
    this.#db = db;
  }

  /** Call this at the start of each transaction, since a snapshot may have replaced the tables. */
  begin(): void {
    this.#head = hasCatalogueTables(this.#db) ? readCatalogueHead(this.#db) : undefined;
  }

  /** Applies the operation CATALOGUE at `at`. @throws {BatchError} */
  apply(batch: Uint8Array, at: number): void {
    const { operation, bytes } = readCatalogue(batch, at);
    if (this.#head === undefined) createCatalogueTables(this.#db);
    this.#head ??= readCatalogueHead(this.#db);
    const head = headAfter(this.#head, operation, bytes.length);
    if (head === undefined) return;
    this.#head = head;
    this.#run('UPDATE CATALOGUE SET head = ?', JSON.stringify(head));
    if ('draft' in operation && operation.at === 0) this.#deleteFile(DRAFT);
    switch (operation.type) {
      case 'part':
        this.#addPart(DRAFT, operation.at, bytes);
        break;
      case 'publish': {
        const { sha1 } = operation.torrent;
        this.#deleteFile(sha1);
        this.#run('UPDATE TORRENT_PART SET sha1 = ? WHERE sha1 = ?', sha1, DRAFT);
        this.#addPart(sha1, operation.at, bytes);
        this.#publish(operation.torrent, head.revision, operation.unixMs);
        break;
      }
      case 'retire':
        this.#retire(operation.sha1, head.revision, operation.unixMs);
    }
  }

  /** Adds downloads to the present day, if the content is published. */
  count(sha1: string, downloads: number): void {
    if (this.#head === undefined) return;
    const total = 'UPDATE TORRENT SET downloads = downloads + ? WHERE sha1 = ? AND retired_at IS NULL';
    if (this.#run(total, downloads, sha1) === 0n) return;
    const ofDay = `INSERT INTO DOWNLOADS VALUES (?, ?, ?)
      ON CONFLICT (sha1, day) DO UPDATE SET downloads = downloads + excluded.downloads`;
    this.#run(ofDay, sha1, this.#head.day, downloads);
  }

  #publish(torrent: StoredTorrent, revision: number, unixMs: number): void {
    const { sha1, sha256, name, size, digest } = torrent;
    // A torrent keeps its date, unless it was retired in between.
    const row = `INSERT INTO TORRENT VALUES (?, ?, ?, ?, ?, ?, NULL, 0, ?, ?, ?) ON CONFLICT (sha1) DO UPDATE SET
      revision = excluded.revision, digest = excluded.digest, record = excluded.record, retired_at = NULL,
      published_at = iif(retired_at IS NULL, published_at, excluded.published_at)`;
    this.#run(row, sha1, revision, name, folded(name), size, unixMs, sha256, digest, JSON.stringify(torrent));
    const swarm = `INSERT INTO SWARM (sha1, name, size, completed) VALUES (?, CAST(? AS TEXT), ?, 0)
      ON CONFLICT (sha1) DO UPDATE SET name = excluded.name, size = excluded.size`;
    this.#run(swarm, sha1, shortName(name), size);
    const listed = `INSERT OR IGNORE INTO ADMISSION VALUES (${ADMISSION_PUBLISHED}, ?1), (${ADMISSION_PUBLISHED}, ?2)`;
    this.#run(listed, sha1, secondHashOf(torrent) ?? sha1);
  }

  #retire(sha1: string, revision: number, unixMs: number): void {
    const row = 'UPDATE TORRENT SET revision = ?, retired_at = ? WHERE sha1 = ? AND retired_at IS NULL';
    if (this.#run(row, revision, unixMs, sha1) === 0n) return;
    this.#deleteFile(sha1);
    const unlisted = `DELETE FROM ADMISSION WHERE list = ${ADMISSION_PUBLISHED}
      AND sha1 IN (?1, (SELECT substr(sha256, 1, length(?1)) FROM TORRENT WHERE sha1 = ?1))`;
    this.#run(unlisted, sha1);
  }

  #addPart(sha1: string, at: number, bytes: Uint8Array): void {
    this.#run('INSERT INTO TORRENT_PART VALUES (?, ?, ?)', sha1, at, bytes);
    this.#run('UPDATE CATALOGUE SET file_bytes = file_bytes + ?', bytes.length);
  }

  #deleteFile(sha1: string): void {
    const length = 'SELECT total(length(bytes)) FROM TORRENT_PART WHERE sha1 = ?';
    this.#run(`UPDATE CATALOGUE SET file_bytes = file_bytes - (${length})`, sha1);
    this.#run('DELETE FROM TORRENT_PART WHERE sha1 = ?', sha1);
  }

  /** Returns the number of changed rows. */
  #run(sql: string, ...values: SQLInputValue[]): bigint {
    return this.#statements.getOrInsertComputed(sql, () => prepareWithBigInts(this.#db, sql)).run(...values).changes;
  }
}
