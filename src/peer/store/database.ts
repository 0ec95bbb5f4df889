import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { type Clock, SYSTEM_CLOCK } from '../../runtime/clock.ts';
import { closeQuietly, openSqliteFile, storageError } from '../../runtime/files/sqlite-file.ts';
import type { RenamedPaths } from '../disk/disk-names.ts';
import type { FollowedLinks } from '../disk/file-layer.ts';
import type { NotCopiedGroup } from '../disk/tree/not-copied.ts';
import { FILES_PER_ROW, type FileTable, PEER_FORMAT } from './database-format.ts';
import type { JobKind } from './jobs.ts';

export const PEER_FILE = 'peer.db';

type SqlValue = string | number | Uint8Array | null;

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

export interface FileLists {
  /** By file index: `FileStamp.changed`, and the text of its `MadeRecord`. */
  readonly stamps: readonly (string | undefined)[];
  readonly made: readonly (string | undefined)[];
  /** The entry of MADE for the index -1, which stands for the content's folder. */
  readonly madeFolder: string | undefined;
}

/** States of files, by file index. They may be produced only as they are read. */
export type FileStamps = Iterable<readonly [index: number, stamp: FileStamp]> & { readonly size: number };

/** The short columns of a content. Without a row in their table, they are null. */
interface ContentRow {
  readonly folder: string | null;
  readonly clean: number | null;
  readonly added: number | null;
  readonly unwanted: Uint8Array | null;
  readonly renamed: string | null;
  readonly version: Uint8Array | null;
  readonly lacks: string | null;
  readonly mounts: string | null;
  readonly name: string | null;
  readonly shared: number | null;
  readonly follows: FollowedLinks | null;
  readonly hash: string | null;
}

const CONTENT_ROW = `SELECT folder, clean, added, unwanted, renamed, version, lacks, mounts, name, shared, follows, hash
  FROM (SELECT ? AS sha1) LEFT JOIN CONTENT USING (sha1) LEFT JOIN SAVED USING (sha1) LEFT JOIN MANIFEST USING (sha1)`;

/** The changes of one transaction to one content. Chunks are given by their offsets. */
export interface ContentChange {
  readonly removeChunks?: Iterable<number>;
  readonly addChunks?: Iterable<number>;
  readonly removeTail?: Iterable<number>;
  readonly addTail?: Iterable<number>;
  /** Files that this peer created, as in `madeFiles`. An undefined identity removes the entry. */
  readonly made?: Iterable<readonly [index: number, identity: string | undefined]>;
  /** The states in which files were verified. */
  readonly files?: FileStamps;
  /** Indexes of files whose states no longer count. */
  readonly removeFiles?: Iterable<number>;
  /** True on a clean stop; false before the first write after it. */
  readonly clean?: boolean;
}

/**
 * The DB Manager of a peer. It keeps CHUNK, and everything else that must survive a restart, in SQLite. Each write is
 * on the disk when its method returns (synchronous = FULL).
 */
export class PeerDatabase {
  readonly path: string;
  readonly #db: DatabaseSync;
  readonly #clock: Clock;
  readonly #statements = new Map<string, StatementSync>();
  /** Defined during `rememberingRows`. By sha1; any write empties it. */
  #rows: Map<string, ContentRow> | undefined;

  /**
   * Opens the database at `path`, and creates it if it does not exist.
   * @throws {StorageError} if the file belongs to another program or a newer version, is corrupt, or cannot be written
   */
  static open(path: string, clock = SYSTEM_CLOCK): PeerDatabase {
    return new PeerDatabase(path, openSqliteFile(path, PEER_FORMAT), clock);
  }

  private constructor(path: string, db: DatabaseSync, clock: Clock) {
    this.path = path;
    this.#clock = clock;
    this.#db = db;
  }

  /** Reads the columns of a content only once while `act` runs. Opening a content asks for a dozen of them. */
  rememberingRows<Result>(act: () => Result): Result {
    this.#rows = new Map();
    try {
      return act();
    } finally {
      this.#rows = undefined;
    }
  }

  contents(): Content[] {
    const sql = `SELECT sha1, folder, metainfo, name FROM CONTENT JOIN TORRENT USING (sha1) LEFT JOIN SAVED USING (sha1)
      ORDER BY sha1`;
    const rows = this.#all<Content & { name: string | null }>(sql);
    return rows.map(({ name, ...content }) => (name === null ? content : { ...content, savedAs: name }));
  }

  /** Returns the torrent file of a content; undefined if there is no such content. */
  metainfo(sha1: string): Uint8Array | undefined {
    return this.#value('SELECT metainfo FROM TORRENT WHERE sha1 = ?', sha1);
  }

  hasContent(sha1: string): boolean {
    return this.#row(sha1).folder !== null;
  }

  /** Returns undefined if the content is new, or if only release 0.1.0 has opened it. */
  saved(sha1: string): Saved | undefined {
    const { name, shared, follows } = this.#row(sha1);
    return name === null ? undefined : { name, isShared: shared === 1, ...(follows && { follows }) };
  }

  /** Returns the contents saved in a folder, with their names. */
  savedIn(folder: string): { readonly sha1: string; readonly name: string }[] {
    return this.#all('SELECT sha1, name FROM CONTENT JOIN SAVED USING (sha1) WHERE folder = ?', folder);
  }

  /** Returns the sha1s of the contents that have exactly this name in a folder. */
  savedAs(folder: string, name: string): string[] {
    const sql = 'SELECT sha1 FROM SAVED JOIN CONTENT USING (sha1) WHERE name = ? AND folder = ?';
    return this.#all<{ sha1: string }>(sql, name, folder).map(({ sha1 }) => sha1);
  }

  /** Returns when the content was added, as a Unix time in milliseconds; undefined if not known. */
  added(sha1: string): number | undefined {
    return this.#row(sha1).added ?? undefined;
  }

  /** Returns the files that the user does not want, as a bit field in wire format; undefined if the user wants all. */
  unwanted(sha1: string): Uint8Array | undefined {
    return this.#row(sha1).unwanted ?? undefined;
  }

  /**
   * Returns the download folder, and the paths that were chosen for its disk, if any were; undefined if the content is
   * new.
   */
  renamed(sha1: string): { readonly folder: string; readonly paths: RenamedPaths | undefined } | undefined {
    const { folder, renamed } = this.#row(sha1);
    const pairs = this.#parsed<[number, string[]][]>(renamed);
    return folder === null ? undefined : { folder, paths: pairs && new Map(pairs) };
  }

  /** Returns the bytes of a content's manifest; undefined if it has none. */
  manifest(sha1: string): Uint8Array | undefined {
    return this.#value('SELECT manifest FROM MANIFEST WHERE sha1 = ?', sha1);
  }

  manifestHash(sha1: string): string | undefined {
    return this.#row(sha1).hash ?? undefined;
  }

  /** Replaces the manifest of a content. */
  saveManifest(sha1: string, hash: string, manifest: Uint8Array): void {
    this.#run('INSERT OR REPLACE INTO MANIFEST VALUES (?, ?, ?)', sha1, hash, manifest);
  }

  /** Returns `ContentVersion.stored`; undefined if the content has no version, or is unknown. */
  version(sha1: string): Uint8Array | undefined {
    return this.#row(sha1).version ?? undefined;
  }

  /** Does nothing for an unknown content. */
  saveVersion(sha1: string, stored: Uint8Array | undefined): void {
    this.#run('UPDATE CONTENT SET version = ? WHERE sha1 = ?', stored ?? null, sha1);
  }

  /** Returns undefined if no manifest was applied to the content yet. */
  applied(sha1: string): Applied | undefined {
    const [row] = this.#all<{ hash: string; done: number }>('SELECT hash, done FROM APPLIED WHERE sha1 = ?', sha1);
    return row && { hash: row.hash, isDone: row.done === 1 };
  }

  saveApplied(sha1: string, { hash, isDone }: Applied): void {
    this.#run('INSERT OR REPLACE INTO APPLIED VALUES (?, ?, ?)', sha1, hash, Number(isDone));
  }

  notCopied(sha1: string): NotCopiedGroup[] | undefined {
    return this.#parsed(this.#row(sha1).lacks);
  }

  saveNotCopied(sha1: string, notCopied: readonly NotCopiedGroup[] | undefined): void {
    this.#run('UPDATE CONTENT SET lacks = ? WHERE sha1 = ?', notCopied ? JSON.stringify(notCopied) : null, sha1);
  }

  /** Returns undefined if they are not known, or are those of another download folder. */
  mounts(sha1: string, folder: string): string[] | undefined {
    const row = this.#row(sha1);
    return row.folder === folder ? this.#parsed(row.mounts) : undefined;
  }

  saveMounts(sha1: string, mounts: readonly string[]): void {
    this.#run('UPDATE CONTENT SET mounts = ? WHERE sha1 = ?', JSON.stringify(mounts), sha1);
  }

  saveUnwanted(sha1: string, unwanted: Uint8Array): void {
    this.#run('UPDATE CONTENT SET unwanted = ? WHERE sha1 = ?', unwanted, sha1);
  }

  /** Adds a content without chunks, or changes the folder of an existing one. @param version only for a new one */
  saveContent(
    { sha1, folder, metainfo, renamed }: Omit<Content, 'savedAs'>,
    saved?: Saved,
    version?: Uint8Array,
  ): void {
    const paths = renamed && JSON.stringify([...renamed]);
    if (saved && paths) {
      const same = `SELECT 1 FROM CONTENT JOIN SAVED USING (sha1) JOIN TORRENT USING (sha1)
        WHERE sha1 = ? AND folder = ? AND metainfo = ? AND renamed = ? AND name = ? AND shared = ?
          AND ifnull(follows, '') = ?`;
      const values = [sha1, folder, metainfo, paths, saved.name, saved.isShared ? 1 : 0, saved.follows ?? ''];
      // At a start, hardly any content has changed, and none of them should wait for the disk.
      if (this.#value(same, ...values)) return;
    }
    this.#transaction(() => {
      const add = `INSERT INTO CONTENT (sha1, folder, clean, added, version) VALUES (?, ?, 0, ?, ?)
        ON CONFLICT (sha1) DO UPDATE SET folder = excluded.folder`;
      this.#run(add, sha1, folder, this.#clock.unixMs(), version ?? null);
      this.#run('INSERT OR REPLACE INTO TORRENT VALUES (?, ?)', sha1, metainfo);
      if (paths) this.#run('UPDATE CONTENT SET renamed = ? WHERE sha1 = ?', paths, sha1);
      if (!saved) return;
      // Files that this peer created under the former name do not exist under the new one.
      const hasOtherName = 'EXISTS (SELECT 1 FROM SAVED WHERE sha1 = MADE.sha1 AND name <> ?)';
      this.#run(`DELETE FROM MADE WHERE sha1 = ? AND ${hasOtherName}`, sha1, saved.name);
      const values = [sha1, saved.name, Number(saved.isShared), saved.follows ?? null];
      this.#run('INSERT OR REPLACE INTO SAVED VALUES (?, ?, ?, ?)', ...values);
    });
  }

  /** Returns the IDs and states of one kind of jobs, the oldest first. */
  jobs(kind: JobKind): [id: string, state: string][] {
    const sql = 'SELECT id, state FROM JOB WHERE kind = ? ORDER BY rowid';
    return this.#guard(() => this.#all(sql, kind).map(({ id, state }) => [String(id), String(state)]));
  }

  /** @param state undefined deletes the job */
  saveJob(kind: JobKind, id: string, state: string | undefined): void {
    const save = 'INSERT INTO JOB VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET state = excluded.state';
    const remove = 'DELETE FROM JOB WHERE kind = ? AND id = ?';
    this.#guard(() => (state === undefined ? this.#run(remove, kind, id) : this.#run(save, kind, id, state)));
  }

  /** Deletes all rows of a content. */
  removeContent(sha1: string): void {
    this.#transaction(() => {
      for (const table of ['CHUNK', 'TAIL', 'FILE', 'SAVED', 'MADE', 'MANIFEST', 'APPLIED', 'TORRENT', 'CONTENT'])
        this.#run(`DELETE FROM ${table} WHERE sha1 = ?`, sha1);
    });
  }

  /** Returns the identities of the files that this peer created, by their index in the torrent; '' if not known yet. */
  madeFiles(sha1: string): Map<number, string> {
    const made = new Map<number, string>();
    this.#readEntries('MADE', sha1, (index, identity) => made.set(index, identity));
    return made;
  }

  /** Returns all entries of FILE and MADE. An update needs them, and lists cost a fraction of maps. */
  fileLists(sha1: string): FileLists {
    const stamps: (string | undefined)[] = [];
    const made: (string | undefined)[] = [];
    let madeFolder: string | undefined;
    this.#readEntries('FILE', sha1, (index, entry) => {
      stamps[index] = changedIn(entry);
    });
    this.#readEntries('MADE', sha1, (index, identity) => {
      if (index < 0) madeFolder = identity;
      else made[index] = identity;
    });
    return { stamps, made, madeFolder };
  }

  /** Fills FILE and MADE for a content that has no entries yet. @param lengths of its files, by index */
  saveFileLists(sha1: string, { stamps, made, madeFolder }: FileLists, lengths: ArrayLike<number>): void {
    const save = (table: FileTable, entries: readonly (string | undefined)[]) => {
      for (let first = 0; first < entries.length; first += FILES_PER_ROW)
        this.#saveEntries(table, sha1, first, entries.slice(first, first + FILES_PER_ROW));
    };
    this.#transaction(() => {
      save(
        'FILE',
        stamps.map((changed, index) => (changed === undefined ? undefined : `${lengths[index]} ${changed}`)),
      );
      save('MADE', made);
      this.#writeEntries('MADE', sha1, [[-1, madeFolder]]);
    });
  }

  /** Gives a new version the entries of FILE that the version before it has, except for some files. */
  carryStamps(from: string, to: string, except: Iterable<number>): void {
    this.#transaction(() => {
      this.#run('INSERT OR REPLACE INTO FILE SELECT ?, first, entries FROM FILE WHERE sha1 = ?', to, from);
      this.#writeEntries(
        'FILE',
        to,
        Iterator.from(except).map((index) => [index, undefined]),
      );
    });
  }

  /**
   * Records files that are about to be created. The record survives a crash of the process immediately, but a power cut
   * only after the next `change`: a sync for each small file would take longer than its download.
   */
  expectFiles(sha1: string, indexes: Iterable<number>): void {
    this.withoutSyncs(() => this.change(sha1, { made: Iterator.from(indexes).map((index) => [index, '']) }));
  }

  /** Makes changes that survive a power cut only after the next other change, or after `close`. Their order is kept. */
  withoutSyncs<Result>(act: () => Result): Result {
    this.#guard(() => this.#db.exec('PRAGMA synchronous = NORMAL'));
    try {
      return act();
    } finally {
      this.#guard(() => this.#db.exec('PRAGMA synchronous = FULL'));
    }
  }

  /** Returns the offsets of the chunks on disk, in ascending order. */
  chunks(sha1: string): number[] {
    return this.#numbers('SELECT offset AS n FROM CHUNK WHERE sha1 = ? ORDER BY offset', sha1);
  }

  /** Returns the offsets of the chunks that must be hashed before they are trusted, in ascending order. */
  tail(sha1: string): number[] {
    return this.#numbers('SELECT offset AS n FROM TAIL WHERE sha1 = ? ORDER BY offset', sha1);
  }

  /** @param indexes of the files whose stamps are needed. Default: all */
  knownFiles(sha1: string, indexes?: readonly number[]): KnownFiles {
    const stamps = new Map<number, FileStamp>();
    const visit = (index: number, entry: string) =>
      stamps.set(index, { bytes: Number.parseInt(entry, 10), changed: changedIn(entry) });
    this.#readEntries('FILE', sha1, visit, indexes);
    return { isClean: this.#row(sha1).clean === 1, stamps };
  }

  /** Applies the changes in one durable transaction. @throws {StorageError} if it failed and changed nothing */
  change(sha1: string, change: ContentChange): void {
    const withList = (sql: string, offsets: Iterable<number> = []) => {
      const list = [...offsets];
      if (list.length > 0) this.#run(sql, sha1, JSON.stringify(list));
    };
    function* fileEntries() {
      for (const index of change.removeFiles ?? []) yield [index, undefined] as const;
      for (const [index, { bytes, changed }] of change.files ?? []) yield [index, `${bytes} ${changed}`] as const;
    }
    this.#transaction(() => {
      withList('DELETE FROM CHUNK WHERE sha1 = ? AND offset IN (SELECT value FROM json_each(?))', change.removeChunks);
      withList('INSERT OR IGNORE INTO CHUNK SELECT ?, value FROM json_each(?)', change.addChunks);
      withList('DELETE FROM TAIL WHERE sha1 = ? AND offset IN (SELECT value FROM json_each(?))', change.removeTail);
      withList('INSERT OR IGNORE INTO TAIL SELECT ?, value FROM json_each(?)', change.addTail);
      this.#writeEntries('MADE', sha1, change.made ?? []);
      this.#writeEntries('FILE', sha1, fileEntries());
      if (change.clean !== undefined)
        this.#run('UPDATE CONTENT SET clean = ? WHERE sha1 = ?', Number(change.clean), sha1);
    });
  }

  /** May be called more than once. */
  close(): void {
    if (this.#db.isOpen) closeQuietly(this.#db);
  }

  /** Reads the rows that have these files, or all. */
  #readEntries(
    table: FileTable,
    sha1: string,
    visit: (index: number, entry: string) => void,
    indexes?: readonly number[],
  ): void {
    const visitRow = (first: number, entries: readonly (string | null)[]) => {
      for (const [at, entry] of entries.entries()) if (entry !== null) visit(first + at, entry);
    };
    if (indexes) {
      for (const first of new Set(indexes.map(firstOfRow))) visitRow(first, this.#entries(table, sha1, first));
      return;
    }
    const all = `SELECT first, entries FROM ${table} WHERE sha1 = ? ORDER BY first`;
    for (const { first, entries } of this.#all<{ first: number; entries: string }>(all, sha1))
      visitRow(first, this.#parsed(entries)!);
  }

  /**
   * Holds one row at a time, so neighbours should come together.
   * @param changes by file index. Undefined removes an entry
   */
  #writeEntries(table: FileTable, sha1: string, changes: Iterable<readonly [number, string | undefined]>): void {
    let row: { readonly first: number; readonly entries: (string | null)[] } | undefined;
    const save = () => row && this.#saveEntries(table, sha1, row.first, row.entries);
    for (const [index, entry] of changes) {
      const first = firstOfRow(index);
      if (row?.first !== first) {
        save();
        row = { first, entries: this.#entries(table, sha1, first) };
      }
      row.entries[index - first] = entry ?? null;
    }
    save();
  }

  #saveEntries(table: FileTable, sha1: string, first: number, row: readonly (string | null | undefined)[]): void {
    const sql = `INSERT INTO ${table} VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET entries = excluded.entries`;
    this.#run(sql, sha1, first, JSON.stringify(row));
  }

  #entries(table: FileTable, sha1: string, first: number): (string | null)[] {
    return this.#parsed(this.#value(`SELECT entries FROM ${table} WHERE sha1 = ? AND first = ?`, sha1, first)) ?? [];
  }

  #row(sha1: string): ContentRow {
    const row = this.#rows?.get(sha1) ?? this.#all<ContentRow>(CONTENT_ROW, sha1)[0];
    this.#rows?.set(sha1, row);
    return row;
  }

  #numbers(sql: string, sha1: string): number[] {
    return this.#all<{ n: number }>(sql, sha1).map(({ n }) => n);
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

  #all<Row = Record<string, unknown>>(sql: string, ...values: SqlValue[]): Row[] {
    return this.#guard(() => this.#prepare(sql).all(...values) as Row[]);
  }

  /** Returns the first column of the first row; undefined if there is no row, or for NULL. */
  #value<Value>(sql: string, ...values: SqlValue[]): Value | undefined {
    return (Object.values(this.#all(sql, ...values)[0] ?? {})[0] ?? undefined) as Value | undefined;
  }

  #parsed<Value>(json: string | null | undefined): Value | undefined {
    return typeof json === 'string' ? this.#guard(() => JSON.parse(json)) : undefined;
  }

  #run(sql: string, ...values: SqlValue[]): void {
    this.#rows?.clear();
    this.#guard(() => this.#prepare(sql).run(...values));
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

function changedIn(entry: string): string {
  return entry.slice(entry.indexOf(' ') + 1);
}

function firstOfRow(index: number): number {
  return Math.floor(index / FILES_PER_ROW) * FILES_PER_ROW;
}
