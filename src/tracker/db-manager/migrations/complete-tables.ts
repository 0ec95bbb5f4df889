// Releases up to 0.8.0 created some tables and columns only when they first needed them, so the version of a file does not say which it
// has. This adds the missing ones whenever a data folder, a snapshot or a backup is opened. 0.8.0 can read the result.
//
// One difference stays. In files that 0.3.0 or an earlier release created, PEER_INFO also has `UNIQUE (host, port)`. The ID implies
// that, so the index only costs space and time.

import type { DatabaseSync } from 'node:sqlite';
import { requireLevel } from '../../../runtime/files/sqlite-file.ts';
import { LEVELS } from '../../base/feature-levels.ts';
import { HAS_NOTES } from '../users/private-tables.ts';

/** ../tables/sharing-dates.ts describes the columns. */
const ADD_SHARED = `CREATE TABLE SHARED (
    sha1 TEXT STRING(40) PRIMARY KEY NOT NULL,
    shared_at INTEGER NOT NULL,
    place BLOB,
    published_at INTEGER NOT NULL,
    is_disputed INTEGER NOT NULL
  ) WITHOUT ROWID;
  CREATE INDEX SHARED_PLACE ON SHARED (place, published_at) WHERE place IS NOT NULL;`;

/** What the private tables of feature level 3 lack. Their baselines stay until each client announces, see ../users/level-3/adopt.ts. */
const ADD_LEVEL_4 = `ALTER TABLE SITE ADD denied_client_prefixes TEXT NOT NULL DEFAULT '[]';
  ALTER TABLE SITE ADD max_downloads INTEGER NOT NULL DEFAULT 0;
  ALTER TABLE SITE ADD gap_from INTEGER;
  ALTER TABLE SITE ADD gap_to INTEGER;
  ALTER TABLE USERS ADD max_downloads INTEGER;
  ALTER TABLE SITE_CONTENTS ADD second_hash TEXT;
  ALTER TABLE SITE_CONTENTS ADD removal_reason TEXT;
  ALTER TABLE TOTALS ADD touched INTEGER;
  ALTER TABLE TOTALS ADD implausible_upload INTEGER NOT NULL DEFAULT 0;
  ALTER TABLE TOTALS ADD implausible_download INTEGER NOT NULL DEFAULT 0;
  ALTER TABLE TOTALS ADD own_upload_factor REAL NOT NULL DEFAULT 1;
  ALTER TABLE TOTALS ADD own_download_factor REAL NOT NULL DEFAULT 1;
  CREATE INDEX WITH_SECOND_HASH ON SITE_CONTENTS (second_hash) WHERE second_hash IS NOT NULL;
  CREATE INDEX WITH_NOTES ON SITE_CONTENTS (sha1) WHERE ${HAS_NOTES};
  CREATE INDEX TOTALS_TOUCHED ON TOTALS (touched) WHERE touched IS NOT NULL;
  CREATE TABLE PRESENT (place INTEGER PRIMARY KEY);
  CREATE TABLE REMOVED_USERS (removed INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE);`;

/** Adds what the tables lack, in one transaction. Several connections may do this at the same time. Complete tables are only read. */
export function completeTables(db: DatabaseSync): void {
  if (has(db, 'SHARED') && !hasOnlyLevel3(db)) return;
  db.exec('BEGIN IMMEDIATE');
  try {
    if (!has(db, 'SHARED')) db.exec(ADD_SHARED);
    if (hasOnlyLevel3(db)) {
      db.exec(ADD_LEVEL_4);
      requireLevel(db, LEVELS.presentClients);
    }
    db.exec('COMMIT');
  } finally {
    if (db.isTransaction) db.exec('ROLLBACK');
  }
}

function hasOnlyLevel3(db: DatabaseSync): boolean {
  return has(db, 'SITE') && !has(db, 'PRESENT');
}

function has(db: DatabaseSync, table: string): boolean {
  return db.prepare('SELECT 1 FROM sqlite_schema WHERE name = ?').get(table) !== undefined;
}
