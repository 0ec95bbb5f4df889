// The tables of release 0.1.0, and the steps from there to today's, which `../database-format.ts` describes. A new database
// takes the same steps. Never edit a released one; append another.

export const FIRST_TABLES = `CREATE TABLE CHUNK (
      sha1 TEXT STRING(40) NOT NULL,
      offset INTEGER NOT NULL,
      PRIMARY KEY (sha1, offset)
    ) WITHOUT ROWID;
    CREATE TABLE TAIL (
      sha1 TEXT STRING(40) NOT NULL,
      offset INTEGER NOT NULL,
      PRIMARY KEY (sha1, offset)
    ) WITHOUT ROWID;
    CREATE TABLE CONTENT (
      sha1 TEXT STRING(40) PRIMARY KEY NOT NULL,
      folder TEXT NOT NULL,
      metainfo BLOB NOT NULL,
      clean INTEGER NOT NULL
    ) WITHOUT ROWID;
    CREATE TABLE FILE (
      sha1 TEXT STRING(40) NOT NULL,
      place INTEGER NOT NULL,
      bytes INTEGER NOT NULL,
      changed TEXT NOT NULL,
      PRIMARY KEY (sha1, place)
    ) WITHOUT ROWID;`;

export const TABLE_STEPS: readonly string[] = [
  `CREATE TABLE SAVED (
      sha1 TEXT STRING(40) PRIMARY KEY NOT NULL,
      name TEXT NOT NULL,
      shared INTEGER NOT NULL
    ) WITHOUT ROWID;
    CREATE TABLE MADE (
      sha1 TEXT STRING(40) NOT NULL,
      place INTEGER NOT NULL,
      identity TEXT NOT NULL,
      PRIMARY KEY (sha1, place)
    ) WITHOUT ROWID;`,
  `ALTER TABLE CONTENT ADD COLUMN added INTEGER;
    ALTER TABLE CONTENT ADD COLUMN unwanted BLOB;`,
  // Earlier releases recorded the times of any file that they found, so those times do not prove a file to be theirs.
  `ALTER TABLE CONTENT ADD COLUMN renamed TEXT;
    UPDATE MADE SET identity = 'unproven ' || identity WHERE identity LIKE '%inode %';`,
  `CREATE TABLE MANIFEST (
      sha1 TEXT STRING(40) PRIMARY KEY NOT NULL,
      hash TEXT STRING(64) NOT NULL,
      manifest BLOB NOT NULL
    );`,
  'ALTER TABLE CONTENT ADD COLUMN version BLOB;',
  `CREATE TABLE APPLIED (
      sha1 TEXT STRING(40) PRIMARY KEY NOT NULL,
      hash TEXT STRING(64) NOT NULL,
      done INTEGER NOT NULL
    ) WITHOUT ROWID;
    CREATE INDEX SAVED_BY_NAME ON SAVED (name);`,
  `ALTER TABLE SAVED ADD COLUMN follows TEXT;
    ALTER TABLE CONTENT ADD COLUMN lacks TEXT;`,
  'ALTER TABLE CONTENT ADD COLUMN mounts TEXT;',
  `CREATE TABLE TORRENT (sha1 TEXT STRING(40) PRIMARY KEY NOT NULL, metainfo BLOB NOT NULL);
    INSERT INTO TORRENT SELECT sha1, metainfo FROM CONTENT;
    ALTER TABLE CONTENT DROP COLUMN metainfo;
    ${joinRows('FILE', "bytes || ' ' || changed")}
    ${joinRows('MADE', 'identity')}`,
  'CREATE TABLE JOB (kind TEXT NOT NULL, id TEXT NOT NULL, state TEXT NOT NULL, UNIQUE (kind, id));',
  `ALTER TABLE FILE RENAME COLUMN sha1 TO owner;
    ALTER TABLE MADE RENAME COLUMN sha1 TO owner;
    ALTER TABLE CONTENT ADD COLUMN owner TEXT;
    ALTER TABLE CONTENT ADD COLUMN slots TEXT;
    ALTER TABLE CONTENT ADD COLUMN torrent_base TEXT;
    ALTER TABLE CONTENT ADD COLUMN manifest_base TEXT;
    UPDATE CONTENT SET owner = sha1;
    CREATE TABLE BASE (key TEXT PRIMARY KEY NOT NULL, bytes BLOB NOT NULL);`,
  'CREATE TABLE ENTRY (id TEXT PRIMARY KEY NOT NULL, folder TEXT, name TEXT, state TEXT NOT NULL, UNIQUE (folder, name));',
  `ALTER TABLE CONTENT ADD COLUMN uploaded INTEGER NOT NULL DEFAULT 0;
    ALTER TABLE CONTENT ADD COLUMN downloaded INTEGER NOT NULL DEFAULT 0;
    ALTER TABLE CONTENT ADD COLUMN seeding_ms INTEGER NOT NULL DEFAULT 0;
    ALTER TABLE CONTENT ADD COLUMN seed_ratio REAL;
    ALTER TABLE CONTENT ADD COLUMN seed_seconds INTEGER;`,
];

/** Returns the migration of a table that had a row for each file. @param entry an expression of its former columns */
function joinRows(table: 'FILE' | 'MADE', entry: string): string {
  return `ALTER TABLE ${table} RENAME TO FORMER;
    CREATE TABLE ${table} (
      sha1 TEXT STRING(40) NOT NULL,
      first INTEGER NOT NULL,
      entries TEXT NOT NULL,
      PRIMARY KEY (sha1, first)
    );
    INSERT INTO ${table} SELECT sha1, first, (
      WITH RECURSIVE files(n) AS (SELECT first UNION ALL SELECT n + 1 FROM files WHERE n < last)
      SELECT json_group_array((SELECT ${entry} FROM FORMER WHERE sha1 = joined.sha1 AND place = n) ORDER BY n) FROM files
    ) FROM (SELECT sha1, place & -64 AS first, max(place) AS last FROM FORMER GROUP BY sha1, first) AS joined;
    DROP TABLE FORMER;`;
}
