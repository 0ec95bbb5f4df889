import type { SqliteFormat } from '../../runtime/files/sqlite-file.ts';

/** How long to wait while another process writes to the database. */
export const BUSY_MS = 5_000;
/**
 * The files that one row of FILE or MADE is for. Such a row fits into a page of SQLite. The migration has this number
 * too.
 */
export const FILES_PER_ROW = 64;

/** SQL for a key that no other database has, so that rows can move between them. */
export const NEW_KEY = 'lower(hex(randomblob(12)))';

/** The tables whose rows have a `sha1`, and those whose rows have an `owner`. */
export const CONTENT_TABLES = ['CHUNK', 'TAIL', 'SAVED', 'MANIFEST', 'APPLIED', 'TORRENT', 'CONTENT'] as const;
export const FILE_TABLES = ['FILE', 'MADE'] as const;

export type FileTable = (typeof FILE_TABLES)[number];

/**
 * The tables of `peer.db`, and their migrations.
 *
 * - CHUNK: the chunks of each content that are on disk, by the offset of their first byte. A column of type STRING(40)
 *   would have numeric affinity and turn a sha1 of digits into a number. The word TEXT in its type prevents that
 *   (sqlite.org/datatype3.html, section 3.1).
 * - TAIL: rows of CHUNK that must be hashed before they are trusted, namely the latest ones, until the peer stops
 *   cleanly.
 * - CONTENT: shared and downloaded contents with their folders. `clean` means that the last stop was clean, so that
 *   nothing was written after FILE. `added` is a Unix time in milliseconds, and NULL if an earlier release added the
 *   content. `unwanted` is a bit field of the files that the user does not want, by their index in the torrent; NULL if
 *   the user wants all. `renamed` is `RenamedPaths` as a JSON list of pairs; NULL if only earlier releases have opened
 *   the content. `lacks` is a JSON list of `NotCopiedGroup`; NULL if the copy lacks nothing. `version` is
 *   `ContentVersion.stored`; NULL if the content has no version. `mounts` is a JSON list of the mount points that a
 *   download depends on; NULL if they are not known.
 * - TORRENT: the torrent file of each content. In CONTENT, each change of another column would write it again.
 * - BASE: a torrent or manifest that several versions of a path share. If `CONTENT.torrent_base` or
 *   `CONTENT.manifest_base` names one, TORRENT or MANIFEST has only a patch for it (`PatchedBlobs`).
 * - FILE and MADE have a text for each file. Their rows belong to a path: each version passes its `CONTENT.owner` on to
 *   the next. A row has a JSON list of 64, from the slot `first` on. `CONTENT.slots` is `Slots` as JSON; NULL if each
 *   file has the slot of its index in the torrent.
 * - FILE: the length and the time of each file when its rows of CHUNK became true. If the file has another state now,
 *   another program changed it. `edited ` before the time marks such a file until its chunks are hashed again, because
 *   its new state may be saved earlier.
 * - SAVED: the name of the content's file or folder, and whether the content was shared from the user's own files.
 *   Release 0.1.0 recorded neither. `follows` is `FollowedLinks`, and NULL if the content is read through no link. A
 *   download has it with `--atomic`. Further bits of `shared` hold `SharedAs`.
 * - MADE: the identities of the files that this peer created. All others belong to the user. Words before an identity
 *   mark files that it may only complete (`MadeRecord`).
 * - APPLIED: how much of which manifest the files of a download have got (`Applied`). See also `appliedHash`.
 * - ENTRY: the items of the user's list (`entry-table.ts`).
 * - JOB: what releases up to 0.5.0 had instead. It is empty once `migrations/former-jobs.ts` has run.
 * - MANIFEST: the current manifest of a content, if it has one, and its `manifestHash`. It agrees with the content's
 *   torrent.
 */
export const PEER_FORMAT: SqliteFormat = {
  what: "the peer's database",
  applicationId: 0x53575042, // "SWPB"
  version: 1,
  pragmas: `PRAGMA busy_timeout = ${BUSY_MS};
    PRAGMA synchronous = FULL;
    PRAGMA temp_store = MEMORY;`,
  schema: `CREATE TABLE CHUNK (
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
    ) WITHOUT ROWID;`,
  migrations: [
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
  ],
};

/** Returns the migration of a table that had a row for each file. @param entry an expression of its former columns */
function joinRows(table: FileTable, entry: string): string {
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

/** For a database that is deleted when its peer ends. */
export const TEMPORARY_FORMAT: SqliteFormat = {
  ...PEER_FORMAT,
  pragmas: `${PEER_FORMAT.pragmas} PRAGMA synchronous = OFF;`,
};
