import type { SqliteFormat } from '../../../runtime/files/sqlite-file.ts';
import { BUSY_MS } from '../../base/peer-file.ts';
import { FIRST_TABLES, TABLE_STEPS } from './migrations/table-steps.ts';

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
 * The tables of `peer.db`.
 *
 * - CHUNK: the pieces of each content that are on disk, by the offset of their first byte. A column of type STRING(40)
 *   would have numeric affinity and turn a sha1 of digits into a number. The word TEXT in its type prevents that
 *   (sqlite.org/datatype3.html, section 3.1).
 * - TAIL: rows of CHUNK that must be hashed before they are trusted, namely the latest ones, until the peer stops
 *   cleanly.
 * - CONTENT: shared and downloaded contents with their folders. `clean` means that the last stop was clean, so that
 *   nothing was written after FILE. `added` is a Unix time in milliseconds, and NULL if that is not recorded.
 *   `unwanted` is a bit field of the files that the user does not want, by their index in the torrent; NULL if the user
 *   wants all. `renamed` is `RenamedPaths` as a JSON list of pairs; NULL until the first opening after a migration.
 *   `lacks` is a JSON list of `NotCopiedGroup`; NULL if the copy lacks nothing. `version` is
 *   `ContentVersion.stored`; NULL if the content has no version. `mounts` is a JSON list of the mount points that a
 *   content depends on; NULL if they are not known. `uploaded`, `downloaded`, `seeding_ms`, `seed_ratio` and
 *   `seed_seconds` are its `SeedingRecord`.
 * - TORRENT: the torrent file of each content. In CONTENT, each change of another column would write it again.
 * - BASE: a torrent or manifest that several versions of a path share. If `CONTENT.torrent_base` or
 *   `CONTENT.manifest_base` names one, TORRENT or MANIFEST has only a patch for it (`PatchedBlobs`).
 * - FILE and MADE have a text for each file. Their rows belong to a path: each version passes its `CONTENT.owner` on to
 *   the next. A row has a JSON list of 64, from the slot `first` on. `CONTENT.slots` is `Slots` as JSON; NULL if each
 *   file has the slot of its index in the torrent.
 * - FILE: the length and the time of each file when its rows of CHUNK became true. If the file has another state now,
 *   another program changed it. `edited ` before the time marks such a file until its pieces are hashed again, because
 *   its new state may be saved earlier.
 * - SAVED: the name of the content's file or folder, and whether the content was shared from the user's own files.
 *   `follows` is `FollowedLinks`, and NULL if the content is read through no link. A
 *   download has it if it is behind a link. Further bits of `shared` hold `SharedAs`.
 * - MADE: the identities of the files that this peer created. All others belong to the user. Words before an identity
 *   mark files that it may only complete (`MadeRecord`).
 * - APPLIED: how much of which manifest the files of a download have got (`Applied`). See also `appliedHash`.
 * - ENTRY: the items of the user's list (`entry-table.ts`).
 * - JOB: only `migrations/` uses it, and leaves it empty.
 * - MANIFEST: the current manifest of a content, if it has one, and its `manifestHash`. It agrees with the content's
 *   torrent.
 */
export const PEER_FORMAT: SqliteFormat = {
  what: "the peer's database",
  applicationId: 0x53575042, // "SWPB"
  version: 1,
  pragmas: `PRAGMA busy_timeout = ${BUSY_MS};
    PRAGMA synchronous = FULL;
    PRAGMA wal_autocheckpoint = 0;
    PRAGMA temp_store = MEMORY;`,
  schema: FIRST_TABLES,
  migrations: TABLE_STEPS,
};

/** For a database that is deleted when its peer ends. */
export const TEMPORARY_FORMAT: SqliteFormat = {
  ...PEER_FORMAT,
  pragmas: `${PEER_FORMAT.pragmas} PRAGMA synchronous = OFF;`,
};
