import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { closeQuietly, openSqliteFile, type SqliteFormat, storageError } from '../../runtime/sqlite-file.ts';
import type { RenamedPaths } from '../disk/disk-names.ts';
import type { FollowedLinks } from '../disk/file-layer.ts';
import type { NotCopiedGroup } from '../disk/tree/not-copied.ts';

export const PEER_FILE = 'peer.db';

/** How long to wait while another process writes to the database. */
const BUSY_MS = 5_000;
const ROWS_TOGETHER = 32;

type SqlValue = string | number | Uint8Array;

/**
 * The peer's database, `peer.db`. Each write is on the disk when its method returns (synchronous = FULL).
 *
 * - CHUNK: the chunks of each content that are on disk, by the offset of their first byte. A column of type STRING(40) would have
 *   numeric affinity and turn a sha1 of digits into a number. The word TEXT in its type prevents that (sqlite.org/datatype3.html,
 *   section 3.1).
 * - TAIL: rows of CHUNK that must be hashed before they are trusted, namely the latest ones, until the peer stops cleanly.
 * - CONTENT: shared and downloaded contents with their folders. `clean` means that the last stop was clean, so that nothing was
 *   written after FILE. `added` is a Unix time in milliseconds, and NULL if an earlier release added the content. `unwanted` is a
 *   bit field of the files that the user does not want, by their index in the torrent; NULL if the user wants all. `renamed` is
 *   `RenamedPaths` as a JSON list of pairs; NULL if only earlier releases have opened the content. `lacks` is a JSON list of
 *   `NotCopiedGroup`; NULL if the copy lacks nothing. `version` is
 *   `ContentVersion.stored`; NULL if the content has no version. `mounts` is a JSON list of the mount points that a download depends on;
 *   NULL if they are not known.
 * - FILE: the state of each file when its rows of CHUNK became true, by its index in the torrent. If the file has another state
 *   now, another program changed it. `edited ` before the time marks such a file until its chunks are hashed again, because its new
 *   state may be saved earlier.
 * - SAVED: the name of the content's file or folder, and whether the content was shared from the user's own files. Release 0.1.0
 *   recorded neither. `follows` is `FollowedLinks`, and NULL if the content is read through no link. A download has it with `--atomic`.
 * - MADE: the files that this peer created, by their index in the torrent. All others belong to the user. Words before an identity
 *   mark files that it may only complete (`MadeRecord`).
 * - APPLIED: how much of which manifest the files of a download have got (`Applied`).
 * - MANIFEST: the current manifest of a content, if it has one, and its `manifestHash`. It agrees with the content's torrent.
 */
const PEER_FORMAT: SqliteFormat = {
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
  ],
};

export interface Content {
  /** The info-hash, 40 lowercase hexadecimal digits. */
  readonly sha1: string;
  /** The download folder, an absolute path. */
  readonly folder: string;
  /** A torrent file. */
  readonly metainfo: Uint8Array;
  /** The name of its file or folder there. Default: the name in the torrent. */
  readonly savedAs?: string;
  readonly renamed?: RenamedPaths;
  readonly follows?: FollowedLinks | undefined;
}

/** Where a content's files come from, and their name. */
export interface Saved {
  readonly name: string;
  /** True if the content was shared from the user's own files. */
  readonly isShared: boolean;
  readonly follows?: FollowedLinks | undefined;
}

export interface Applied {
  /** Of the manifest whose modes and times all complete files have. */
  readonly hash: string;
  /** True if the folders and links are as it says, too. */
  readonly isDone: boolean;
}

/** The state of a file at some moment. */
export interface FileStamp {
  readonly bytes: number;
  /** When it last changed, in any format that differs for different times. */
  readonly changed: string;
}

export interface KnownFiles {
  /** If false, incomplete files may have been written to since. */
  readonly isClean: boolean;
  /** By file index. */
  readonly stamps: ReadonlyMap<number, FileStamp>;
}

/** The changes of one transaction to one content. Chunks are given by their offsets. */
export interface ContentChange {
  readonly removeChunks?: Iterable<number>;
  readonly addChunks?: Iterable<number>;
  readonly removeTail?: Iterable<number>;
  readonly addTail?: Iterable<number>;
  /** Files that this peer created, as in `madeFiles`. An undefined identity removes the entry. */
  readonly made?: Iterable<readonly [place: number, identity: string | undefined]>;
  /** The states in which files were verified, by file index. */
  readonly files?: ReadonlyMap<number, FileStamp>;
  /** Indexes of files whose states no longer count. */
  readonly removeFiles?: Iterable<number>;
  /** True on a clean stop; false before the first write after it. */
  readonly clean?: boolean;
}

/** The DB Manager of a peer. It keeps CHUNK, and everything else that must survive a restart, in SQLite. */
export class PeerDatabase {
  readonly path: string;
  readonly #db: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();

  /**
   * Opens the database at `path`, and creates it if it does not exist.
   * @throws {StorageError} if the file belongs to another program or a newer version, is corrupt, or cannot be written
   */
  static open(path: string): PeerDatabase {
    return new PeerDatabase(path, openSqliteFile(path, PEER_FORMAT));
  }

  private constructor(path: string, db: DatabaseSync) {
    this.path = path;
    this.#db = db;
  }

  contents(): Content[] {
    return this.#guard(() =>
      this.#all('SELECT sha1, folder, metainfo, name FROM CONTENT LEFT JOIN SAVED USING (sha1) ORDER BY sha1').map(
        (row) => ({
          sha1: String(row.sha1),
          folder: String(row.folder),
          metainfo: row.metainfo as Uint8Array,
          ...(row.name === null ? {} : { savedAs: String(row.name) }),
        }),
      ),
    );
  }

  /** Returns the torrent file of a content; undefined if there is no such content. */
  metainfo(sha1: string): Uint8Array | undefined {
    return this.#guard(() => {
      const [row] = this.#all('SELECT metainfo FROM CONTENT WHERE sha1 = ?', sha1);
      return row?.metainfo as Uint8Array | undefined;
    });
  }

  hasContent(sha1: string): boolean {
    return this.#guard(() => this.#all('SELECT 1 FROM CONTENT WHERE sha1 = ?', sha1).length > 0);
  }

  /** Returns undefined if the content is new, or if only release 0.1.0 has opened it. */
  saved(sha1: string): Saved | undefined {
    return this.#guard(() => {
      const [row] = this.#all('SELECT name, shared, follows FROM SAVED WHERE sha1 = ?', sha1);
      const follows = row?.follows as FollowedLinks | null | undefined;
      return row && { name: String(row.name), isShared: row.shared === 1, ...(follows && { follows }) };
    });
  }

  /** Returns the contents saved in a folder, with their names. */
  savedIn(folder: string): { readonly sha1: string; readonly name: string }[] {
    return this.#guard(() =>
      this.#all('SELECT sha1, name FROM CONTENT JOIN SAVED USING (sha1) WHERE folder = ?', folder).map((row) => ({
        sha1: String(row.sha1),
        name: String(row.name),
      })),
    );
  }

  /** Returns the sha1s of the contents that have exactly this name in a folder. */
  savedAs(folder: string, name: string): string[] {
    const sql = 'SELECT sha1 FROM SAVED JOIN CONTENT USING (sha1) WHERE name = ? AND folder = ?';
    return this.#guard(() => this.#all(sql, name, folder).map((row) => String(row.sha1)));
  }

  /** Returns when the content was added, as a Unix time in milliseconds; undefined if not known. */
  added(sha1: string): number | undefined {
    return this.#guard(() => {
      const [row] = this.#all('SELECT added FROM CONTENT WHERE sha1 = ?', sha1);
      return row && row.added !== null ? Number(row.added) : undefined;
    });
  }

  /** Returns the files that the user does not want, as a bit field in wire format; undefined if the user wants all. */
  unwanted(sha1: string): Uint8Array | undefined {
    return this.#guard(() => {
      const [row] = this.#all('SELECT unwanted FROM CONTENT WHERE sha1 = ?', sha1);
      return (row?.unwanted as Uint8Array | null | undefined) ?? undefined;
    });
  }

  /** Returns the download folder, and the paths that were chosen for its disk, if any were; undefined if the content is new. */
  renamed(sha1: string): { readonly folder: string; readonly paths: RenamedPaths | undefined } | undefined {
    return this.#guard(() => {
      const [row] = this.#all('SELECT folder, renamed FROM CONTENT WHERE sha1 = ?', sha1);
      if (!row) return undefined;
      const paths: RenamedPaths | undefined =
        row.renamed === null ? undefined : new Map(JSON.parse(String(row.renamed)));
      return { folder: String(row.folder), paths };
    });
  }

  /** Returns the bytes of a content's manifest; undefined if it has none. */
  manifest(sha1: string): Uint8Array | undefined {
    return this.#guard(() => {
      const [row] = this.#all('SELECT manifest FROM MANIFEST WHERE sha1 = ?', sha1);
      return row?.manifest as Uint8Array | undefined;
    });
  }

  manifestHash(sha1: string): string | undefined {
    return this.#guard(() => {
      const [row] = this.#all('SELECT hash FROM MANIFEST WHERE sha1 = ?', sha1);
      return row?.hash as string | undefined;
    });
  }

  /** Replaces the manifest of a content. */
  saveManifest(sha1: string, hash: string, manifest: Uint8Array): void {
    this.#guard(() => this.#run('INSERT OR REPLACE INTO MANIFEST VALUES (?, ?, ?)', sha1, hash, manifest));
  }

  /** Returns `ContentVersion.stored`; undefined if the content has no version, or is unknown. */
  version(sha1: string): Uint8Array | undefined {
    return this.#guard(() => {
      const [row] = this.#all('SELECT version FROM CONTENT WHERE sha1 = ?', sha1);
      return (row?.version as Uint8Array | null | undefined) ?? undefined;
    });
  }

  /** Does nothing for an unknown content. */
  saveVersion(sha1: string, stored: Uint8Array | undefined): void {
    this.#guard(() => this.#run("UPDATE CONTENT SET version = nullif(?, '') WHERE sha1 = ?", stored ?? '', sha1));
  }

  /** Returns undefined if no manifest was applied to the content yet. */
  applied(sha1: string): Applied | undefined {
    return this.#guard(() => {
      const [row] = this.#all('SELECT hash, done FROM APPLIED WHERE sha1 = ?', sha1);
      return row && { hash: String(row.hash), isDone: row.done === 1 };
    });
  }

  saveApplied(sha1: string, { hash, isDone }: Applied): void {
    this.#guard(() => this.#run('INSERT OR REPLACE INTO APPLIED VALUES (?, ?, ?)', sha1, hash, isDone ? 1 : 0));
  }

  notCopied(sha1: string): NotCopiedGroup[] | undefined {
    return this.#guard(() => {
      const [row] = this.#all('SELECT lacks FROM CONTENT WHERE sha1 = ?', sha1);
      return row?.lacks ? JSON.parse(String(row.lacks)) : undefined;
    });
  }

  saveNotCopied(sha1: string, notCopied: readonly NotCopiedGroup[] | undefined): void {
    const lacks = notCopied ? JSON.stringify(notCopied) : '';
    this.#guard(() => this.#run("UPDATE CONTENT SET lacks = nullif(?, '') WHERE sha1 = ?", lacks, sha1));
  }

  /** Returns undefined if they are not known, or are those of another download folder. */
  mounts(sha1: string, folder: string): string[] | undefined {
    return this.#guard(() => {
      const [row] = this.#all('SELECT mounts FROM CONTENT WHERE sha1 = ? AND folder = ?', sha1, folder);
      return row?.mounts ? JSON.parse(String(row.mounts)) : undefined;
    });
  }

  saveMounts(sha1: string, mounts: readonly string[]): void {
    this.#guard(() => this.#run('UPDATE CONTENT SET mounts = ? WHERE sha1 = ?', JSON.stringify(mounts), sha1));
  }

  saveUnwanted(sha1: string, unwanted: Uint8Array): void {
    this.#guard(() => this.#run('UPDATE CONTENT SET unwanted = ? WHERE sha1 = ?', unwanted, sha1));
  }

  /** Adds a content without chunks, or changes the folder of an existing one. */
  saveContent({ sha1, folder, metainfo, renamed }: Omit<Content, 'savedAs'>, saved?: Saved): void {
    const paths = renamed && JSON.stringify([...renamed]);
    if (saved && paths) {
      const same = `SELECT 1 FROM CONTENT JOIN SAVED USING (sha1)
        WHERE sha1 = ? AND folder = ? AND metainfo = ? AND renamed = ? AND name = ? AND shared = ?
          AND ifnull(follows, '') = ?`;
      const values = [sha1, folder, metainfo, paths, saved.name, saved.isShared ? 1 : 0, saved.follows ?? ''];
      // At a start, hardly any content has changed, and none of them should wait for the disk.
      if (this.#guard(() => this.#all(same, ...values).length > 0)) return;
    }
    this.#transaction(() => {
      this.#run(
        `INSERT INTO CONTENT (sha1, folder, metainfo, clean, added) VALUES (?, ?, ?, 0, ?)
         ON CONFLICT (sha1) DO UPDATE SET folder = excluded.folder, metainfo = excluded.metainfo`,
        sha1,
        folder,
        metainfo,
        Date.now(),
      );
      if (paths) this.#run('UPDATE CONTENT SET renamed = ? WHERE sha1 = ?', paths, sha1);
      if (!saved) return;
      // Files that this peer created under the former name do not exist under the new one.
      const hasOtherName = 'EXISTS (SELECT 1 FROM SAVED WHERE sha1 = MADE.sha1 AND name <> ?)';
      this.#run(`DELETE FROM MADE WHERE sha1 = ? AND ${hasOtherName}`, sha1, saved.name);
      const values = [sha1, saved.name, saved.isShared ? 1 : 0, saved.follows ?? ''];
      this.#run("INSERT OR REPLACE INTO SAVED VALUES (?, ?, ?, nullif(?, ''))", ...values);
    });
  }

  /** Deletes all rows of a content. */
  removeContent(sha1: string): void {
    this.#transaction(() => {
      for (const table of ['CHUNK', 'TAIL', 'FILE', 'SAVED', 'MADE', 'MANIFEST', 'APPLIED', 'CONTENT'])
        this.#run(`DELETE FROM ${table} WHERE sha1 = ?`, sha1);
    });
  }

  /** Returns the identities of the files that this peer created, by their index in the torrent; '' if not known yet. */
  madeFiles(sha1: string): Map<number, string> {
    return this.#guard(() => {
      return new Map(this.#rowsOf<[number, string]>('MADE', 'place, identity', sha1));
    });
  }

  /**
   * Records files that are about to be created. The record survives a crash of the process immediately, but a power cut only
   * after the next `change`: a sync for each small file would take longer than its download.
   */
  expectFiles(sha1: string, places: Iterable<number>): void {
    this.withoutSyncs(() => this.change(sha1, { made: Iterator.from(places).map((place) => [place, '']) }));
  }

  /** Makes changes that survive a power cut only after the next other change, or after `close`. Their order is kept. */
  withoutSyncs(act: () => void): void {
    this.#guard(() => this.#db.exec('PRAGMA synchronous = NORMAL'));
    try {
      act();
    } finally {
      this.#guard(() => this.#db.exec('PRAGMA synchronous = FULL'));
    }
  }

  /** Returns the offsets of the chunks on disk, in ascending order. */
  chunks(sha1: string): number[] {
    return this.#offsets('SELECT offset FROM CHUNK WHERE sha1 = ? ORDER BY offset', sha1);
  }

  /** Returns the offsets of the chunks that must be hashed before they are trusted, in ascending order. */
  tail(sha1: string): number[] {
    return this.#offsets('SELECT offset FROM TAIL WHERE sha1 = ? ORDER BY offset', sha1);
  }

  knownFiles(sha1: string): KnownFiles {
    return this.#guard(() => {
      const isClean = this.#all('SELECT 1 FROM CONTENT WHERE sha1 = ? AND clean = 1', sha1).length > 0;
      const stamps = new Map<number, FileStamp>();
      const rows = this.#rowsOf<[number, number, string]>('FILE', 'place, bytes, changed', sha1);
      for (const [place, bytes, changed] of rows) stamps.set(place, { bytes, changed });
      return { isClean, stamps };
    });
  }

  /** Applies the changes in one durable transaction. @throws {StorageError} if it failed and changed nothing */
  change(sha1: string, change: ContentChange): void {
    const each = (sql: string, offsets: Iterable<number> = []) => {
      for (const offset of offsets) this.#run(sql, sha1, offset);
    };
    this.#transaction(() => {
      each('DELETE FROM CHUNK WHERE sha1 = ? AND offset = ?', change.removeChunks);
      each('INSERT OR IGNORE INTO CHUNK VALUES (?, ?)', change.addChunks);
      each('DELETE FROM TAIL WHERE sha1 = ? AND offset = ?', change.removeTail);
      each('INSERT OR IGNORE INTO TAIL VALUES (?, ?)', change.addTail);
      const made: SqlValue[] = [];
      for (const [place, identity] of change.made ?? []) {
        if (identity === undefined) this.#run('DELETE FROM MADE WHERE sha1 = ? AND place = ?', sha1, place);
        else made.push(place, identity);
      }
      this.#replaceRows('MADE', sha1, 2, made);
      each('DELETE FROM FILE WHERE sha1 = ? AND place = ?', change.removeFiles);
      const files: SqlValue[] = [];
      for (const [place, { bytes, changed }] of change.files ?? []) files.push(place, bytes, changed);
      this.#replaceRows('FILE', sha1, 3, files);
      if (change.clean !== undefined) {
        this.#run('UPDATE CONTENT SET clean = ? WHERE sha1 = ?', change.clean ? 1 : 0, sha1);
      }
    });
  }

  /** May be called more than once. */
  close(): void {
    if (this.#db.isOpen) closeQuietly(this.#db);
  }

  /** Writes many rows with each statement, which halves their cost. @param values `columns` of them for each row, after its sha1 */
  #replaceRows(table: string, sha1: string, columns: number, values: readonly SqlValue[]): void {
    const row = `(:sha1${', ?'.repeat(columns)})`;
    let at = 0;
    for (const rows of [ROWS_TOGETHER, 1]) {
      const step = rows * columns;
      if (at + step > values.length) continue;
      const statement = this.#prepare(`INSERT OR REPLACE INTO ${table} VALUES ${new Array(rows).fill(row).join(', ')}`);
      for (; at + step <= values.length; at += step) statement.run({ sha1 }, ...values.slice(at, at + step));
    }
  }

  /** Reads the rows of a content as one text, which costs a fraction of an object for each. */
  #rowsOf<Row>(table: string, columns: string, sha1: string): Row[] {
    const [{ text }] = this.#all(
      `SELECT json_group_array(json_array(${columns})) AS text FROM ${table} WHERE sha1 = ?`,
      sha1,
    );
    return JSON.parse(String(text));
  }

  #offsets(sql: string, sha1: string): number[] {
    return this.#guard(() => this.#all(sql, sha1).map(({ offset }) => Number(offset)));
  }

  #transaction(act: () => void): void {
    this.#guard(() => {
      this.#db.exec('BEGIN IMMEDIATE');
      try {
        act();
        this.#db.exec('COMMIT');
      } catch (error) {
        if (this.#db.isTransaction) this.#db.exec('ROLLBACK');
        throw error;
      }
    });
  }

  #all(sql: string, ...values: SqlValue[]) {
    return this.#prepare(sql).all(...values);
  }

  #run(sql: string, ...values: SqlValue[]): void {
    this.#prepare(sql).run(...values);
  }

  #prepare(sql: string): StatementSync {
    let statement = this.#statements.get(sql);
    if (!statement) {
      statement = this.#db.prepare(sql);
      this.#statements.set(sql, statement);
    }
    return statement;
  }

  #guard<Result>(act: () => Result): Result {
    try {
      return act();
    } catch (error) {
      throw storageError(this.path, PEER_FORMAT.what, error);
    }
  }
}
