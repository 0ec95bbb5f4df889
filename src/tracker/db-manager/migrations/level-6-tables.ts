// The tables ADMISSION_DRAFT and BLOCKED_NETWORK. A member of feature level 5 refuses a file or snapshot that has them, so they are created
// by the first operation that needs one. Until then, an instance can also return to release 0.8.0.

import type { DatabaseSync } from 'node:sqlite';
import { requireLevel } from '../../../runtime/files/sqlite-file.ts';
import { LEVELS } from '../../base/feature-levels.ts';

/** ADMISSION_DRAFT has the parts of a change that has not taken effect yet, see `DraftPart`. */
const SCHEMA = `CREATE TABLE IF NOT EXISTS main.ADMISSION_DRAFT (part INTEGER PRIMARY KEY, draft INTEGER NOT NULL, operations BLOB);
  CREATE TABLE IF NOT EXISTS main.BLOCKED_NETWORK (network TEXT PRIMARY KEY NOT NULL) WITHOUT ROWID`;

/** Creates the tables unless they exist. */
export function createLevel6Tables(db: DatabaseSync): void {
  db.exec(SCHEMA);
  requireLevel(db, LEVELS.blocking);
}

/** @param schema a name of an attached file */
export function hasLevel6Tables(db: DatabaseSync, schema = 'main'): boolean {
  return db.prepare(`SELECT 1 FROM ${schema}.sqlite_schema WHERE name = 'BLOCKED_NETWORK'`).get() !== undefined;
}

/** Creates or drops the tables, so that they exist if the attached file has them. */
export function prepareLevel6TablesLike(db: DatabaseSync, schema: string): void {
  if (hasLevel6Tables(db, schema)) createLevel6Tables(db);
  else db.exec('DROP TABLE IF EXISTS main.ADMISSION_DRAFT; DROP TABLE IF EXISTS main.BLOCKED_NETWORK');
}
