import type { SqliteFormat } from '../../../runtime/files/sqlite-file.ts';
import { NEWEST_LEVEL } from '../../base/feature-levels.ts';
import { completeTables } from '../migrations/complete-tables.ts';
import { MIGRATIONS } from '../migrations/versions.ts';

export const TABLES_FILE = 'tracker.db';

/** Page cache of the writing connection, except during a large transaction. */
export const CACHE_KIB = 2_048;
/** After a checkpoint the WAL file is truncated to this size. */
export const WAL_KEPT_BYTES = 16 << 20;

/**
 * The tables of one instance, `tracker.db`. They follow the log and can always catch up from it, so a commit need not wait for
 * the disk (synchronous = NORMAL). After a power cut they have an earlier applied index.
 *
 * - The type STRING(40) alone would have numeric affinity and turn a sha1 that consists of digits into a number. The word TEXT
 *   prevents that (sqlite.org/datatype3.html, section 3.1).
 * - `PEER_INFO.id` is computed from host and port (peer-id.ts). `contents` counts the peer's rows in CONTENTS; when it reaches
 *   0, the row is deleted. An index on CONTENTS (peer_id) would do the same, but for a million arrivals it doubles the cost of
 *   a row and adds 60 MB.
 * - SWARM has a row for each content that was announced and not forgotten since. `name` is NULL if no peer sent one.
 * - META: the state after log entry `applied_index`.
 */
export const TABLES_FORMAT: SqliteFormat = {
  what: 'the database',
  applicationId: 0x53575442, // "SWTB"
  version: 1,
  level: NEWEST_LEVEL,
  migrations: MIGRATIONS.map(({ sql }) => sql),
  complete: completeTables,
  pragmas: `PRAGMA synchronous = NORMAL;
    PRAGMA wal_autocheckpoint = 0;
    PRAGMA journal_size_limit = ${WAL_KEPT_BYTES};
    PRAGMA cache_size = -${CACHE_KIB};
    PRAGMA temp_store = MEMORY;`,
  schema: `CREATE TABLE PEER_INFO (
      id INTEGER PRIMARY KEY,
      host VARCHAR(255) NOT NULL,
      port INTEGER NOT NULL,
      contents INTEGER NOT NULL
    );
    CREATE TABLE CONTENTS (
      sha1 TEXT STRING(40) NOT NULL,
      peer_id INTEGER NOT NULL,
      "left" INTEGER NOT NULL,
      last_seen INTEGER NOT NULL,
      PRIMARY KEY (sha1, peer_id)
    ) WITHOUT ROWID;
    CREATE TABLE SWARM (
      sha1 TEXT STRING(40) PRIMARY KEY NOT NULL,
      name TEXT,
      size INTEGER,
      completed INTEGER NOT NULL
    ) WITHOUT ROWID;
    CREATE TABLE ADMISSION (
      list INTEGER NOT NULL,
      sha1 TEXT STRING(40) NOT NULL,
      PRIMARY KEY (list, sha1)
    ) WITHOUT ROWID;
    CREATE TABLE META (
      only INTEGER PRIMARY KEY CHECK (only = 1),
      applied_index INTEGER NOT NULL,
      cluster_time REAL NOT NULL,
      admission_mode INTEGER NOT NULL,
      secret BLOB
    );
    INSERT INTO META VALUES (1, 0, 0, 0, NULL);`,
};
