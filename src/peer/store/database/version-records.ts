import { piecesOf } from '../../../bittorrent/content-layout.ts';
import { type FileRun, filterRuns, outsideRuns, withoutFiles } from '../../../bittorrent/files/file-runs.ts';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import type { RenamedPaths } from '../../disk/disk-names.ts';
import type { FollowedLinks } from '../../disk/file-layer.ts';
import { awayDisk, mountsOf } from '../../disk/mount-points.ts';
import type { Place } from '../../disk/place.ts';
import { copyRow, isKnown, type StateTable, statesOfRuns, stateTable } from '../../disk/state-table.ts';
import type { NotCopied } from '../../disk/tree/tree.ts';
import { appliedHash } from '../base/applied-hash.ts';
import { infoSavedAs, type PassedInfo, storedInfo } from '../base/content-info.ts';
import { EDITED, USER_MODIFIED } from '../base/file-stamp.ts';
import { TOP_FOLDER } from '../base/made-record.ts';
import type { FileLists, FileStamp, PeerDatabase } from './database.ts';
import { storedVersion } from './earlier-version.ts';

// What an update reads from `peer.db`, and what it writes there. These functions run on the writing thread.

export interface VersionRecord {
  readonly sha1: string;
  readonly metainfo: Uint8Array;
  /** If another thread has parsed it. */
  readonly info?: PassedInfo | undefined;
  readonly manifest: Uint8Array | undefined;
  /** If it is at hand. */
  readonly manifestHash?: string | undefined;
  readonly renamed: RenamedPaths;
  /** Files that the user does not want, as a bit field of their indexes. */
  readonly unwanted: Uint8Array | undefined;
}

/** A version, and the pieces that the disk has of it. */
interface StoredRecord extends VersionRecord {
  readonly manifestHash: string | undefined;
  /** See `ContentVersion.stored`. */
  readonly version: Uint8Array | undefined;
  /** The offsets of the verified pieces. */
  readonly pieceOffsets: readonly number[];
}

/** The version that a place has. */
export interface LiveRecord extends StoredRecord {
  readonly lists: FileLists;
  /** Whether the folder has got the modes, times and links of the manifest. */
  readonly isApplied: boolean;
  /** True if the place has no version yet, and this stands for the files that are there. See `prepared-files.ts`. */
  readonly isAssumed?: boolean | undefined;
  /** Indexes of the files that may not be as `lists` has them. By default, the update looks for them. */
  readonly suspects?: readonly number[] | undefined;
}

/** The files of a `Delta` after the switch. The lists are in the order of `indexes`. */
export interface NewEntries {
  readonly indexes: Uint32Array;
  /** `FileStamp.changed`, and the text of the `MadeRecord`. */
  readonly stamps: readonly (string | undefined)[];
  readonly made: readonly (string | undefined)[];
  /** Of those that are whole and verified. */
  readonly states: StateTable;
}

/** A version that was switched in. */
export interface NewRecord extends StoredRecord {
  /** See `Delta.runs`. Those that are not in `files` keep their entries. */
  readonly runs: readonly FileRun[];
  readonly files: NewEntries;
  readonly madeFolder: string | undefined;
  /** False if the store must hash the pieces before it trusts them. */
  readonly isProven: boolean;
  /** True if the kept files were found to have their recorded states right before the switch. */
  readonly hasSeenAll: boolean;
  /** See `ContentParts.isBehindLink`. */
  readonly isBehindLink: boolean;
}

/** A version whose files a higher layer has put in the place of another. */
export interface Replacement {
  /** The sha1 of the version that it has replaced. */
  readonly from: string;
  readonly record: NewRecord;
  readonly notCopied: readonly NotCopied[];
}

/** What is known of a place without reading its torrent. */
export interface PlacedRecord {
  readonly sha1: string;
  readonly isShared: boolean;
  readonly follows?: FollowedLinks | undefined;
  /** True also for a download that the user has shared since. */
  readonly hasOriginals: boolean;
  /** The mount point of one of its disks that is away. */
  readonly away: string | undefined;
}

/** Returns the content that was saved at a place last, or one that is shared from there. */
export function recordAt(database: PeerDatabase, { folder, savedAs }: Place): PlacedRecord | undefined {
  const all = database
    .savedIn(folder)
    .filter(({ name }) => name === savedAs)
    .map(({ sha1 }) => ({ sha1, isShared: database.saved(sha1)!.isShared, added: database.added(sha1) ?? 0 }));
  const [last] = all.sort((a, b) => Number(b.isShared) - Number(a.isShared) || b.added - a.added);
  const files = () => storedInfo(storedVersion(database, last.sha1)!).files;
  const hasOriginals = all.some(({ sha1 }) => database.sharedAs(sha1) === 'originals');
  return (
    last && {
      ...last,
      follows: database.saved(last.sha1)!.follows,
      hasOriginals,
      away: last.isShared ? undefined : awayDisk(database.mounts(last.sha1, folder) ?? [], folder, files),
    }
  );
}

/** @throws {CodedError} NO_EARLIER */
export function liveRecord(database: PeerDatabase, sha1: string): LiveRecord {
  const metainfo = database.metainfo(sha1);
  if (!metainfo) throw new CodedError('NO_EARLIER', `the version ${sha1} was removed before it could be updated`);
  const unverified = new Set(database.tail(sha1));
  return {
    sha1,
    metainfo,
    manifest: database.manifest(sha1),
    manifestHash: database.manifestHash(sha1),
    version: database.version(sha1),
    renamed: database.renamed(sha1)?.paths ?? new Map(),
    unwanted: database.unwanted(sha1),
    pieceOffsets: database.chunks(sha1).filter((offset) => !unverified.has(offset)),
    lists: database.fileLists(sha1),
    isApplied: database.applied(sha1)?.isDone ?? false,
  };
}

/** Returns the long parts of a record, for `moving`. */
export function bytesIn({ metainfo, manifest, lists }: LiveRecord): (Uint8Array | undefined)[] {
  return [metainfo, manifest, lists.stamps.bytes, lists.made.bytes];
}

/** Returns whether a content lacks pieces, and no edit is known that could have spoiled them. @param info if it is open */
export function isUnfinished(database: PeerDatabase, sha1: string, info?: ContentInfo): boolean {
  if (!database.hasContent(sha1) || database.saved(sha1)?.follows) return false;
  const { pieceCount } = info ?? storedInfo({ sha1, metainfo: database.metainfo(sha1)! });
  if (database.chunks(sha1).length >= pieceCount) return false;
  return ![EDITED, USER_MODIFIED].some(database.knownFiles(sha1).hasMark);
}

/**
 * Replaces the contents at a place, none of which may be open, in one transaction.
 * @param from the version that the switch has replaced
 * @param proven its `PieceStore.provenStates`, if it was open until now
 * @returns `PieceStoreOptions.carried` for the new version
 */
export function installRecord(
  database: PeerDatabase,
  { folder, savedAs }: Place,
  from: string,
  record: NewRecord,
  torrent: ContentInfo,
  proven?: StateTable,
): StateTable {
  const { sha1, metainfo, renamed, manifest, manifestHash, unwanted, version, pieceOffsets, runs, files } = record;
  const info = infoSavedAs(torrent, savedAs, renamed);
  const count = info.files.length;
  const mounts = mountsOf(folder, info.files);
  const { carried, unverified } = carriedStates(info, record, proven);
  const stamped = new Map<number, FileStamp>();
  for (const [at, changed] of files.stamps.entries()) {
    if (changed !== undefined)
      stamped.set(files.indexes[at], { bytes: info.files.lengthOf(files.indexes[at]), changed });
  }
  database.together(() => {
    const there = database.savedAs(folder, savedAs);
    // After a crash, this may have been done already. Another database may not know the old version at all.
    const replaces = there.includes(from) ? from : there.find((each) => each === sha1);
    if (replaces === sha1) database.resetContent(sha1);
    else database.removeContent(sha1);
    const saved = { name: savedAs, isShared: false, follows: record.isBehindLink ? ('top' as const) : undefined };
    database.saveContent({ sha1, folder, metainfo, renamed }, saved, { replaces });
    if (manifest && manifestHash) database.saveManifest(sha1, manifestHash, manifest, replaces);
    else database.removeManifest(sha1);
    const applied = appliedHash(manifestHash, info);
    if (applied) database.saveApplied(sha1, { hash: applied, isDone: true });
    if (replaces === from && from !== sha1) database.passEntries(from, sha1, runs, count);
    for (const each of there) if (each !== sha1) database.removeContent(each);
    database.saveMounts(sha1, mounts);
    if (unwanted) database.saveUnwanted(sha1, unwanted);
    if (version) database.saveVersion(sha1, version);
    database.change(sha1, {
      addChunks: pieceOffsets,
      addTail: record.isProven
        ? pieceOffsets.filter((offset) => unverified.has(offset / info.pieceLength))
        : pieceOffsets,
      removeFiles: files.indexes.filter((index) => !stamped.has(index)),
      files: stamped,
      made: [[TOP_FOLDER, record.madeFolder], ...files.made.map((made, at) => [files.indexes[at], made] as const)],
      clean: true,
    });
  });
  return carried;
}

/**
 * A kept file that the old version no longer vouches for was changed during the update, so its pieces are unverified.
 * @param vouched undefined if the old version was not open. Opening the new one then compares the kept files with FILE
 */
function carriedStates(info: ContentInfo, { runs, files, hasSeenAll }: NewRecord, vouched: StateTable | undefined) {
  const proven = vouched ?? stateTable(0);
  const needsProof = vouched !== undefined || !hasSeenAll;
  const kept = filterRuns(withoutFiles(runs, files.indexes), (from) => isKnown(proven, from));
  const carried = statesOfRuns(proven, kept, info.files.length);
  for (const [at, index] of files.indexes.entries()) copyRow(files.states, at, carried, index);
  const inDelta = new Set(files.indexes);
  const unverified = new Set<number>();
  for (const index of needsProof ? outsideRuns(kept, info.files.length) : []) {
    if (info.files.isStored(index) && !inDelta.has(index))
      for (const piece of piecesOf(info, index)) unverified.add(piece);
  }
  return { carried, unverified };
}
