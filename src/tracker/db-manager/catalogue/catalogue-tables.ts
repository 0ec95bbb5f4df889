// The tables of the catalogue. A member of feature level 5 refuses a file that has them, so the first operation that needs them creates them.

import type { DatabaseSync } from 'node:sqlite';
import { requireLevel } from '../../../runtime/files/sqlite-file.ts';
import type { StoredTorrent } from '../../base/catalogue.ts';
import { LEVELS } from '../../base/feature-levels.ts';
import { type CatalogueHead, NEW_CATALOGUE } from '../../base/log/catalogue-operations.ts';
import { query } from '../sql/statement.ts';

/**
 * - CATALOGUE has the `CatalogueHead` as JSON, and the length of all parts.
 * - TORRENT keeps a retired torrent, for its name and its counts. `revision` is that of its last change. `folded` is the name for searching.
 *   `record` is the `StoredTorrent` as JSON. The index TORRENT_LISTED has all that a search reads.
 * - TORRENT_PART has the files of the published torrents, and the draft under the sha1 DRAFT.
 * - DOWNLOADS has a row for each day (since 1970, UTC) on which a published torrent was downloaded.
 *
 * The hashes of the published torrents are also in ADMISSION, on the list ADMISSION_PUBLISHED.
 */
const SCHEMA = `CREATE TABLE main.CATALOGUE (
    only INTEGER PRIMARY KEY CHECK (only = 1),
    head TEXT NOT NULL,
    file_bytes INTEGER NOT NULL
  );
  CREATE TABLE main.TORRENT (
    sha1 TEXT STRING(40) PRIMARY KEY NOT NULL,
    revision INTEGER NOT NULL UNIQUE,
    name TEXT NOT NULL,
    folded TEXT NOT NULL,
    size INTEGER NOT NULL,
    published_at INTEGER NOT NULL,
    retired_at INTEGER,
    downloads INTEGER NOT NULL,
    sha256 TEXT,
    digest TEXT NOT NULL,
    record TEXT NOT NULL
  );
  CREATE INDEX main.TORRENT_LISTED ON TORRENT (retired_at, published_at, sha1, folded, size);
  CREATE INDEX main.TORRENT_NAME ON TORRENT (name);
  CREATE TABLE main.TORRENT_PART (sha1 TEXT NOT NULL, at INTEGER NOT NULL, bytes BLOB NOT NULL, PRIMARY KEY (sha1, at));
  CREATE TABLE main.DOWNLOADS (
    sha1 TEXT STRING(40) NOT NULL,
    day INTEGER NOT NULL,
    downloads INTEGER NOT NULL,
    PRIMARY KEY (sha1, day)
  ) WITHOUT ROWID;
  INSERT INTO main.CATALOGUE VALUES (1, '${JSON.stringify(NEW_CATALOGUE)}', 0)`;
const TABLES = ['CATALOGUE', 'TORRENT', 'TORRENT_PART', 'DOWNLOADS'];

export const DRAFT = '';

/** @param schema a name of an attached file */
export function hasCatalogueTables(db: DatabaseSync, schema = 'main'): boolean {
  return query(db, `SELECT 1 FROM ${schema}.sqlite_schema WHERE name = 'CATALOGUE'`).get() !== undefined;
}

/** Creates the tables unless they exist. */
export function createCatalogueTables(db: DatabaseSync): void {
  if (hasCatalogueTables(db)) return;
  db.exec(SCHEMA);
  requireLevel(db, LEVELS.catalogue);
}

/** Creates or drops the tables, so that they exist if the attached file has them. */
export function prepareCatalogueTablesLike(db: DatabaseSync, schema: string): void {
  if (hasCatalogueTables(db, schema)) createCatalogueTables(db);
  else for (const table of TABLES) db.exec(`DROP TABLE IF EXISTS main.${table}`);
}

export function readCatalogueHead(db: DatabaseSync): CatalogueHead {
  if (!hasCatalogueTables(db)) return NEW_CATALOGUE;
  return JSON.parse(query(db, 'SELECT head FROM CATALOGUE').get()!.head as string);
}

/** Returns the length of all stored torrent files. */
export function readFileBytes(db: DatabaseSync): number {
  return hasCatalogueTables(db) ? (query(db, 'SELECT file_bytes FROM CATALOGUE').get()!.file_bytes as number) : 0;
}

export function readPublished(db: DatabaseSync): Iterable<Pick<StoredTorrent, 'sha1' | 'sha256' | 'digest'>> {
  if (!hasCatalogueTables(db)) return [];
  return db.prepare('SELECT sha1, sha256, digest FROM TORRENT NOT INDEXED WHERE retired_at IS NULL').iterate() as never;
}

/** Returns the form in which a search compares names: without case and accents. */
export function folded(text: string): string {
  return text.toLowerCase().normalize('NFKD').replaceAll(/\p{M}/gu, '');
}
