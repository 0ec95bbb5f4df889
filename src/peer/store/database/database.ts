// The DB Manager of a peer. It keeps CHUNK, and everything else that must survive a restart, in SQLite. Each write is
// on the disk when its method returns (synchronous = FULL).

import { join, relative, sep } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import type { FileRun } from '../../../bittorrent/files/file-runs.ts';
import { type Clock, SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { openSqliteFile } from '../../../runtime/files/sqlite-file.ts';
import { withBytes } from '../../../runtime/free-buffer.ts';
import type { SeedingRecord } from '../../base/seeding.ts';
import type { RenamedPaths } from '../../disk/disk-names.ts';
import type { FollowedLinks } from '../../disk/file-layer.ts';
import type { NotCopiedGroup } from '../../disk/tree/not-copied.ts';
import { CONTENT_TABLES, NEW_KEY, PEER_FORMAT, TEMPORARY_FORMAT } from './database-format.ts';
import { EntryTable } from './entry-table.ts';
import { type EntryKeys, FileEntries, type PackedEntries } from './file-entries.ts';
import { JobTable } from './migrations/job-table.ts';
import { PatchedBlobs, type StoredBlob } from './patched-blobs.ts';
import { Statements } from './statements.ts';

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

/** What the user has shared: files that removal must leave, or copies that were uploaded for it. */
export type SharedAs = 'originals' | 'copies';

/** The bits of `SAVED.shared`. */
const SHARED_BITS = { source: 1, originals: 2, copies: 4 } as const;

/** These count only for a content that has no row yet. */
export interface NewContent {
  /** See `ContentVersion.stored`. */
  readonly version?: Uint8Array | undefined;
  /** The sha1 of the version before it. Only the difference from that one is stored. */
  readonly replaces?: string | undefined;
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
  /** Reads one row of FILE at a time, so ask for the files in order, and before FILE changes. */
  readonly stampOf: (index: number) => FileStamp | undefined;
  /** Returns whether any `FileStamp.changed` begins with this word and its space. */
  readonly hasMark: (mark: string) => boolean;
}

/** The entries of FILE and MADE. That of MADE for the index -1 stands for the content's folder. */
export interface FileLists {
  readonly stamps: PackedEntries;
  readonly made: PackedEntries;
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
  readonly owner: string | null;
  readonly slots: string | null;
  readonly torrent_base: string | null;
  readonly manifest_base: string | null;
  readonly uploaded: number | null;
  readonly downloaded: number | null;
  readonly seeding_ms: number | null;
  readonly seed_ratio: number | null;
  readonly seed_seconds: number | null;
}

type BaseColumn = 'torrent_base' | 'manifest_base';

const CONTENT_ROW = `SELECT folder, clean, added, unwanted, renamed, version, lacks, mounts, name, shared, follows, hash,
    owner, slots, torrent_base, manifest_base, uploaded, downloaded, seeding_ms, seed_ratio, seed_seconds
  FROM (SELECT ? AS sha1) LEFT JOIN CONTENT USING (sha1) LEFT JOIN SAVED USING (sha1) LEFT JOIN MANIFEST USING (sha1)`;

/** The changes of one transaction to one content. Pieces are given by their offsets. */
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

/** Counting takes time on the writing thread, so it stops after this many rows of CHUNK. */
export const MAX_COUNTED_CHUNKS = 20_000;

/** Consecutive rows of CHUNK of one content. A count is null if it exceeds `MAX_COUNTED_CHUNKS`. */
export interface ChunkPage {
  readonly chunks: { readonly sha1: string; readonly offset: number }[];
  /** The number of rows before this page. */
  readonly before: number | null;
  readonly total: number | null;
  /** The last offset of this page, if more rows follow. */
  readonly next: number | null;
}

export class PeerDatabase {
  readonly path: string;
  /** True if no later run will open it, so that nothing in it need reach the disk. */
  readonly isTemporary: boolean;
  readonly entries: EntryTable;
  readonly formerJobs: JobTable;
  readonly #db: DatabaseSync;
  readonly #clock: Clock;
  readonly #sql: Statements;
  readonly #stamps: FileEntries;
  readonly #made: FileEntries;
  readonly #blobs: PatchedBlobs;
  /** Defined during `rememberingRows`. By sha1; any write empties it. */
  #rows: Map<string, ContentRow> | undefined;

  /**
   * Opens the database at `path`, and creates it if it does not exist.
   * @throws {StorageError} if the file belongs to another program or a newer version, is corrupt, or cannot be written
   */
  static open(path: string, clock = SYSTEM_CLOCK, isTemporary = false): PeerDatabase {
    const format = isTemporary ? TEMPORARY_FORMAT : PEER_FORMAT;
    return new PeerDatabase(path, openSqliteFile(path, format), clock, isTemporary);
  }

  private constructor(path: string, db: DatabaseSync, clock: Clock, isTemporary: boolean) {
    this.path = path;
    this.isTemporary = isTemporary;
    this.#clock = clock;
    this.#db = db;
    this.#sql = new Statements(path, db, () => this.#rows?.clear());
    this.entries = new EntryTable(db, this.#sql);
    this.formerJobs = new JobTable(this.#sql);
    this.#stamps = new FileEntries(this.#sql, 'FILE');
    this.#made = new FileEntries(this.#sql, 'MADE');
    this.#blobs = new PatchedBlobs(this.#sql);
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
    const sql = `SELECT sha1, folder, name, metainfo AS bytes, torrent_base AS base
      FROM CONTENT JOIN TORRENT USING (sha1) LEFT JOIN SAVED USING (sha1) ORDER BY sha1`;
    const rows = this.#sql.all<StoredBlob & { sha1: string; folder: string; name: string | null }>(sql);
    return rows.map((row) => {
      const content = { sha1: row.sha1, folder: row.folder, metainfo: this.#blobs.unpack(row) };
      return row.name === null ? content : { ...content, savedAs: row.name };
    });
  }

  /** Returns the torrent file of a content; undefined if there is no such content. */
  metainfo(sha1: string): Uint8Array | undefined {
    const bytes = this.#sql.value<Uint8Array>('SELECT metainfo FROM TORRENT WHERE sha1 = ?', sha1);
    return bytes && this.#blobs.unpack({ bytes, base: this.#row(sha1).torrent_base });
  }

  hasContent(sha1: string): boolean {
    return this.#row(sha1).folder !== null;
  }

  /** Returns undefined if the content is new, or still needs `noteFormerFiles`. */
  saved(sha1: string): Saved | undefined {
    const { name, shared, follows } = this.#row(sha1);
    const isShared = ((shared ?? 0) & SHARED_BITS.source) !== 0;
    return name === null ? undefined : { name, isShared, ...(follows && { follows }) };
  }

  /** Returns undefined if the user has not shared the files of a content. See also `unmarkedOriginals`. */
  sharedAs(sha1: string): SharedAs | undefined {
    const bits = this.#row(sha1).shared ?? 0;
    return (['originals', 'copies'] as const).find((kind) => bits & SHARED_BITS[kind]);
  }

  /** Marks a content, and by default the downloads in the same place. The mark lasts as long as each stays there. */
  saveSharedAs(sha1: string, kind: SharedAs, marksDownloads = true): void {
    const { folder, name } = this.#row(sha1);
    const isThere = 'shared = 0 AND (SELECT folder FROM CONTENT WHERE CONTENT.sha1 = SAVED.sha1) = ?';
    const mark = `UPDATE SAVED SET shared = shared | ? WHERE name = ? AND (sha1 = ? OR ${isThere})`;
    this.#sql.run(mark, SHARED_BITS[kind], name, sha1, marksDownloads ? folder : null);
  }

  /**
   * Returns the shared paths at or below that of a content. Like those of its files, they begin with its name.
   * @param except sha1s of shares that do not count
   */
  sharedWithin(sha1: string, except: readonly string[]): string[][] {
    const { folder, name } = this.#row(sha1);
    return folder === null || name === null ? [] : this.sharedBelow(folder, name, except);
  }

  /** The same for any name in a folder. */
  sharedBelow(folder: string, name: string, except: readonly string[] = []): string[][] {
    const sql = `SELECT sha1, folder, name FROM SAVED JOIN CONTENT USING (sha1)
      WHERE shared & ${SHARED_BITS.source} AND (folder = ? AND name = ? OR instr(folder || ?, ?) = 1)`;
    const rows = this.#sql.all<{ sha1: string; folder: string; name: string }>(
      sql,
      folder,
      name,
      sep,
      join(folder, name, sep),
    );
    const staying = rows.filter((row) => !except.includes(row.sha1));
    return staying.map((row) => relative(folder, join(row.folder, row.name)).split(sep));
  }

  /** Returns the downloads that have this name in any folder, or lie above or below its path. */
  downloadsNear(folder: string, name: string): { sha1: string; folder: string; name: string }[] {
    const sql = `SELECT sha1, folder, name FROM SAVED JOIN CONTENT USING (sha1) WHERE NOT shared & ${SHARED_BITS.source}
      AND (name = ? OR instr(folder || ?, ?) = 1 OR instr(?, folder || ? || name || ?) = 1)`;
    const path = join(folder, name, sep);
    return this.#sql.all(sql, name, sep, path, path, sep, sep);
  }

  /** Returns the contents saved in a folder, with their names. */
  savedIn(folder: string): { readonly sha1: string; readonly name: string }[] {
    return this.#sql.all('SELECT sha1, name FROM CONTENT JOIN SAVED USING (sha1) WHERE folder = ?', folder);
  }

  /** Returns the sha1s of the contents that have exactly this name in a folder. */
  savedAs(folder: string, name: string): string[] {
    const sql = 'SELECT sha1 FROM SAVED JOIN CONTENT USING (sha1) WHERE name = ? AND folder = ?';
    return this.#sql.all<{ sha1: string }>(sql, name, folder).map(({ sha1 }) => sha1);
  }

  /** Returns the folders that have a content of this name. */
  foldersWith(name: string): string[] {
    const sql = 'SELECT DISTINCT folder FROM SAVED JOIN CONTENT USING (sha1) WHERE name = ?';
    return this.#sql.all<{ folder: string }>(sql, name).map(({ folder }) => folder);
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
    const pairs = this.#sql.parsed<[number, string[]][]>(renamed);
    return folder === null ? undefined : { folder, paths: pairs && new Map(pairs) };
  }

  /** Returns the bytes of a content's manifest; undefined if it has none. */
  manifest(sha1: string): Uint8Array | undefined {
    const bytes = this.#sql.value<Uint8Array>('SELECT manifest FROM MANIFEST WHERE sha1 = ?', sha1);
    return bytes && this.#blobs.unpack({ bytes, base: this.#row(sha1).manifest_base });
  }

  manifestHash(sha1: string): string | undefined {
    return this.#row(sha1).hash ?? undefined;
  }

  /** Replaces the manifest of a content. @param replaces see `NewContent` */
  saveManifest(sha1: string, hash: string, manifest: Uint8Array, replaces?: string): void {
    this.#sql.transaction(() => {
      const similar = this.manifestHash(sha1) === undefined ? replaces : sha1;
      const { bytes, base } = this.#pack(manifest, similar, 'manifest_base');
      this.#sql.run('INSERT OR REPLACE INTO MANIFEST VALUES (?, ?, ?)', sha1, hash, bytes);
      this.#useBase(sha1, 'manifest_base', base);
    });
  }

  removeManifest(sha1: string): void {
    this.#sql.transaction(() => {
      this.#sql.run('DELETE FROM MANIFEST WHERE sha1 = ?', sha1);
      this.#useBase(sha1, 'manifest_base', null);
    });
  }

  /** Returns `ContentVersion.stored`; undefined if the content has no version, or is unknown. */
  version(sha1: string): Uint8Array | undefined {
    return this.#row(sha1).version ?? undefined;
  }

  /** Does nothing for an unknown content. */
  saveVersion(sha1: string, stored: Uint8Array | undefined): void {
    this.#sql.run('UPDATE CONTENT SET version = ? WHERE sha1 = ?', stored ?? null, sha1);
  }

  /** Returns undefined if no manifest was applied to the content yet. */
  applied(sha1: string): Applied | undefined {
    const [row] = this.#sql.all<{ hash: string; done: number }>('SELECT hash, done FROM APPLIED WHERE sha1 = ?', sha1);
    return row && { hash: row.hash, isDone: row.done === 1 };
  }

  saveApplied(sha1: string, { hash, isDone }: Applied): void {
    this.#sql.run('INSERT OR REPLACE INTO APPLIED VALUES (?, ?, ?)', sha1, hash, Number(isDone));
  }

  notCopied(sha1: string): NotCopiedGroup[] | undefined {
    return this.#sql.parsed(this.#row(sha1).lacks);
  }

  saveNotCopied(sha1: string, notCopied: readonly NotCopiedGroup[] | undefined): void {
    this.#sql.run('UPDATE CONTENT SET lacks = ? WHERE sha1 = ?', notCopied ? JSON.stringify(notCopied) : null, sha1);
  }

  /** Returns undefined if they are not known, or are those of another download folder. */
  mounts(sha1: string, folder: string): string[] | undefined {
    const row = this.#row(sha1);
    return row.folder === folder ? this.#sql.parsed(row.mounts) : undefined;
  }

  saveMounts(sha1: string, mounts: readonly string[]): void {
    this.#sql.run('UPDATE CONTENT SET mounts = ? WHERE sha1 = ?', JSON.stringify(mounts), sha1);
  }

  seeding(sha1: string): SeedingRecord {
    const row = this.#row(sha1);
    return {
      uploaded: row.uploaded ?? 0,
      downloaded: row.downloaded ?? 0,
      seedingMs: row.seeding_ms ?? 0,
      ratio: row.seed_ratio ?? undefined,
      seconds: row.seed_seconds ?? undefined,
    };
  }

  /** Skips unknown contents. Totals never fall, because another command may be seeding the same download. */
  saveSeeding(records: ReadonlyMap<string, SeedingRecord>): void {
    const sql = `UPDATE CONTENT SET uploaded = max(uploaded, ?), downloaded = max(downloaded, ?),
      seeding_ms = max(seeding_ms, ?), seed_ratio = ifnull(?, seed_ratio), seed_seconds = ifnull(?, seed_seconds)
      WHERE sha1 = ?`;
    this.#sql.transaction(() => {
      for (const [sha1, { uploaded, downloaded, seedingMs, ratio = null, seconds = null }] of records) {
        this.#sql.run(sql, uploaded, downloaded, seedingMs, ratio, seconds, sha1);
      }
    });
  }

  /** Replaces the torrent file of a content by one with the same info hash. Does nothing for an unknown content. */
  replaceTorrent(sha1: string, metainfo: Uint8Array): void {
    if (this.hasContent(sha1)) this.#sql.transaction(() => this.#saveTorrent(sha1, metainfo));
  }

  saveUnwanted(sha1: string, unwanted: Uint8Array): void {
    // Most downloads want every file, and need no sync for that.
    if (!this.unwanted(sha1) && unwanted.every((byte) => byte === 0)) return;
    this.#sql.run('UPDATE CONTENT SET unwanted = ? WHERE sha1 = ?', unwanted, sha1);
  }

  /** Adds a content without pieces, or changes the folder of an existing one. */
  saveContent(
    { sha1, folder, metainfo, renamed }: Omit<Content, 'savedAs'>,
    saved?: Saved,
    { version, replaces }: NewContent = {},
  ): void {
    const paths = renamed && JSON.stringify([...renamed]);
    const stored = this.metainfo(sha1);
    const hasTorrent = stored !== undefined && withBytes(stored, (bytes) => Buffer.compare(bytes, metainfo) === 0);
    const row = this.#row(sha1);
    const isSamePlace = row.folder === folder && row.name === saved?.name;
    const marks = isSamePlace ? (row.shared ?? 0) & ~SHARED_BITS.source : 0;
    const shared = marks | (saved?.isShared ? SHARED_BITS.source : 0);
    // At a start, hardly any content has changed, and none of them should wait for the disk.
    if (saved && paths && hasTorrent) {
      const isSameKind = row.shared === shared && row.follows === (saved.follows ?? null);
      if (isSameKind && isSamePlace && row.renamed === paths) return;
    }
    this.#sql.transaction(() => {
      const add = `INSERT INTO CONTENT (sha1, folder, clean, added, version, owner) VALUES (?, ?, 0, ?, ?, ${NEW_KEY})
        ON CONFLICT (sha1) DO UPDATE SET folder = excluded.folder`;
      this.#sql.run(add, sha1, folder, this.#clock.unixMs(), version ?? null);
      if (!hasTorrent) this.#saveTorrent(sha1, metainfo, replaces);
      if (paths) this.#sql.run('UPDATE CONTENT SET renamed = ? WHERE sha1 = ?', paths, sha1);
      if (!saved) return;
      // Files that this peer created under the former name do not exist under the new one.
      if ((this.#row(sha1).name ?? saved.name) !== saved.name) this.removeMade(sha1);
      const values = [sha1, saved.name, shared, saved.follows ?? null];
      this.#sql.run('INSERT OR REPLACE INTO SAVED VALUES (?, ?, ?, ?)', ...values);
    });
  }

  /** Deletes all rows of a content. */
  removeContent(sha1: string): void {
    this.#sql.transaction(() => {
      const { torrent_base, manifest_base } = this.#row(sha1);
      const { owner } = this.#keys(sha1);
      for (const table of [this.#stamps, this.#made]) table.remove(owner);
      for (const table of CONTENT_TABLES) this.#sql.run(`DELETE FROM ${table} WHERE sha1 = ?`, sha1);
      this.#blobs.release(torrent_base, manifest_base);
    });
  }

  /** Makes a content as if it were new, except for its torrent, its manifest and the entries of its files. */
  resetContent(sha1: string): void {
    const reset = 'UPDATE CONTENT SET added = ?, unwanted = NULL, version = NULL, lacks = NULL WHERE sha1 = ?';
    this.#sql.transaction(() => {
      for (const table of ['CHUNK', 'TAIL', 'APPLIED']) this.#sql.run(`DELETE FROM ${table} WHERE sha1 = ?`, sha1);
      this.#sql.run(reset, this.#clock.unixMs(), sha1);
    });
  }

  /** Returns the identities of the files that this peer created, by their index in the torrent; '' if not known yet. */
  madeFiles(sha1: string): Iterable<readonly [index: number, identity: string]> {
    return this.#made.all(this.#keys(sha1));
  }

  /** Forgets which files this peer has created. */
  removeMade(sha1: string): void {
    this.#made.remove(this.#keys(sha1).owner);
  }

  fileLists(sha1: string): FileLists {
    const keys = this.#keys(sha1);
    return { stamps: this.#stamps.packed(keys), made: this.#made.packed(keys) };
  }

  /**
   * Moves the entries of FILE and MADE from one version of a path to the next, which may be the same.
   * @param runs the files that keep their entries
   * @param count of the next version's files
   */
  passEntries(from: string, to: string, runs: readonly FileRun[], count: number): void {
    this.#sql.transaction(() => {
      const keys = this.#keys(from);
      this.#stamps.renumber(keys, runs, count);
      const slots = this.#made.renumber(keys, runs, count);
      if (from !== to) for (const table of [this.#stamps, this.#made]) table.remove(this.#keys(to).owner);
      this.#sql.run(`UPDATE CONTENT SET owner = ${NEW_KEY}, slots = NULL WHERE sha1 = ?`, from);
      const give = 'UPDATE CONTENT SET owner = ?, slots = ? WHERE sha1 = ?';
      this.#sql.run(give, keys.owner, slots ? JSON.stringify(slots) : null, to);
    });
  }

  /** Makes all changes of `act` in one transaction. */
  together(act: () => void): void {
    this.#sql.transaction(act);
  }

  /** Like `together`, for work that uses files too. Their errors keep their codes. */
  atomically<Result>(act: () => Result): Result {
    return this.#sql.atomically(act);
  }

  /**
   * Records files that are about to be created. The record survives a crash of the process immediately, but a power cut
   * only after the next `change`: a sync for each small file would take longer than its download.
   */
  expectFiles(sha1: string, indexes: Iterable<number>): void {
    this.withoutSyncs(() => this.change(sha1, { made: Iterator.from(indexes).map((index) => [index, '']) }));
  }

  /**
   * Makes changes that survive a power cut only after the next other change, or after `close`. Their order is kept.
   * Within a transaction, they are as durable as that one.
   */
  withoutSyncs<Result>(act: () => Result): Result {
    if (this.isTemporary || this.#sql.isInTransaction) return act();
    this.#sql.guard(() => this.#db.exec('PRAGMA synchronous = NORMAL'));
    try {
      return act();
    } finally {
      this.#sql.guard(() => this.#db.exec('PRAGMA synchronous = FULL'));
    }
  }

  /** Returns the offsets of the pieces on disk, in ascending order. */
  chunks(sha1: string): number[] {
    return this.#numbers('SELECT offset AS n FROM CHUNK WHERE sha1 = ? ORDER BY offset', sha1);
  }

  /** Returns up to `limit` rows of CHUNK, by ascending offset. @param after an offset; by default, from the first row */
  chunkPage(sha1: string, limit: number, after = -1): ChunkPage {
    const sql = 'SELECT sha1, offset FROM CHUNK WHERE sha1 = ? AND offset > ? ORDER BY offset LIMIT ?';
    const rows = this.#sql.all<ChunkPage['chunks'][number]>(sql, sha1, after, limit + 1);
    return {
      chunks: rows.slice(0, limit),
      before: this.#countChunks(sha1, after),
      total: this.#countChunks(sha1, Number.MAX_SAFE_INTEGER),
      next: rows.length > limit ? rows[limit - 1].offset : null,
    };
  }

  #countChunks(sha1: string, lastOffset: number): number | null {
    const sql = 'SELECT count(*) AS count FROM (SELECT 1 FROM CHUNK WHERE sha1 = ? AND offset <= ? LIMIT ?)';
    const [{ count }] = this.#sql.all<{ count: number }>(sql, sha1, lastOffset, MAX_COUNTED_CHUNKS + 1);
    return count > MAX_COUNTED_CHUNKS ? null : count;
  }

  /** Returns the offsets of the pieces that must be hashed before they are trusted, in ascending order. */
  tail(sha1: string): number[] {
    return this.#numbers('SELECT offset AS n FROM TAIL WHERE sha1 = ? ORDER BY offset', sha1);
  }

  knownFiles(sha1: string): KnownFiles {
    const keys = this.#keys(sha1);
    const entryOf = this.#stamps.reader(keys);
    const stampOf = (index: number) => {
      const entry = entryOf(index);
      return entry === undefined ? undefined : { bytes: Number.parseInt(entry, 10), changed: changedIn(entry) };
    };
    return {
      isClean: this.#row(sha1).clean === 1,
      stampOf,
      hasMark: (mark) => this.#stamps.includes(keys, ` ${mark}`),
    };
  }

  /** Applies the changes in one durable transaction. @throws {StorageError} if it failed and changed nothing */
  change(sha1: string, change: ContentChange): void {
    const withList = (sql: string, offsets: Iterable<number> = []) => {
      const list = [...offsets];
      if (list.length > 0) this.#sql.run(sql, sha1, JSON.stringify(list));
    };
    function* fileEntries() {
      for (const index of change.removeFiles ?? []) yield [index, undefined] as const;
      for (const [index, { bytes, changed }] of change.files ?? []) yield [index, `${bytes} ${changed}`] as const;
    }
    this.#sql.transaction(() => {
      withList('DELETE FROM CHUNK WHERE sha1 = ? AND offset IN (SELECT value FROM json_each(?))', change.removeChunks);
      withList('INSERT OR IGNORE INTO CHUNK SELECT ?, value FROM json_each(?)', change.addChunks);
      withList('DELETE FROM TAIL WHERE sha1 = ? AND offset IN (SELECT value FROM json_each(?))', change.removeTail);
      withList('INSERT OR IGNORE INTO TAIL SELECT ?, value FROM json_each(?)', change.addTail);
      const keys = this.#keys(sha1);
      this.#made.write(keys, change.made ?? []);
      this.#stamps.write(keys, fileEntries());
      if (change.clean !== undefined)
        this.#sql.run('UPDATE CONTENT SET clean = ? WHERE sha1 = ?', Number(change.clean), sha1);
    });
  }

  /** May be called more than once. */
  close(): void {
    this.#sql.close();
  }

  #saveTorrent(sha1: string, metainfo: Uint8Array, replaces?: string): void {
    const { bytes, base } = this.#pack(metainfo, replaces, 'torrent_base');
    this.#sql.run('INSERT OR REPLACE INTO TORRENT VALUES (?, ?)', sha1, bytes);
    this.#useBase(sha1, 'torrent_base', base);
  }

  /** @param similar the sha1 of a content with almost the same bytes, if there is one */
  #pack(bytes: Uint8Array, similar: string | undefined, column: BaseColumn): StoredBlob {
    return similar === undefined ? { bytes, base: null } : this.#blobs.pack(bytes, this.#row(similar)[column]);
  }

  #useBase(sha1: string, column: BaseColumn, base: string | null): void {
    const former = this.#row(sha1)[column];
    if (base === former) return;
    this.#sql.run(`UPDATE CONTENT SET ${column} = ? WHERE sha1 = ?`, base, sha1);
    this.#blobs.release(former);
  }

  #keys(sha1: string): EntryKeys {
    const { owner, slots } = this.#row(sha1);
    return { owner: owner ?? sha1, slots: this.#sql.parsed(slots) };
  }

  #row(sha1: string): ContentRow {
    const row = this.#rows?.get(sha1) ?? this.#sql.all<ContentRow>(CONTENT_ROW, sha1)[0];
    this.#rows?.set(sha1, row);
    return row;
  }

  #numbers(sql: string, sha1: string): number[] {
    return JSON.parse(this.#sql.value(`SELECT json_group_array(n) FROM (${sql})`, sha1)!);
  }
}

/** Returns `FileStamp.changed` from an entry of FILE. */
export function changedIn(entry: string): string {
  return entry.slice(entry.indexOf(' ') + 1);
}
