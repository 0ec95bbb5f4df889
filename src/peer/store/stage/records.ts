import type { RenamedPaths } from '../../disk/disk-names.ts';
import { awayDisk, mountsOf } from '../../disk/mount-points.ts';
import { UpdateError } from '../../disk/switch/update-error.ts';
import type { Place } from '../../disk/work-folders/place.ts';
import type { FileLists, PeerDatabase } from '../database.ts';
import { storedVersion } from '../earlier-version.ts';
import { knownInfo } from '../known-info.ts';
import { markIn } from '../ownership/file-stamp.ts';

// What an update reads from `peer.db`, and what it writes there. These functions run on the writing thread.

export interface VersionRecord {
  readonly sha1: string;
  readonly metainfo: Uint8Array;
  readonly manifest: Uint8Array | undefined;
  readonly renamed: RenamedPaths;
  /** Files that the user does not want, as a bit field of their indexes. */
  readonly unwanted: Uint8Array | undefined;
}

/** A version, and the state of its files. */
export interface LiveRecord extends VersionRecord, FileLists {
  readonly manifestHash: string | undefined;
  /** See `ContentVersion.stored`. */
  readonly version: Uint8Array | undefined;
  /** The offsets of the verified pieces. */
  readonly chunks: readonly number[];
  /** Whether the folder has got the modes, times and links of the manifest. */
  readonly isApplied: boolean;
}

/** A version that was switched in. */
export interface NewRecord extends LiveRecord {
  /** Of the files, by their index. */
  readonly lengths: Float64Array;
  /** False if the store must hash the pieces before it trusts them. */
  readonly isProven: boolean;
  /** True if its path is the link of `--atomic`. */
  readonly isAtomic: boolean;
}

/** What is known of a place without reading its torrent. */
export interface PlacedRecord {
  readonly sha1: string;
  readonly isShared: boolean;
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
  const files = () => knownInfo(storedVersion(database, last.sha1)!).files;
  return last && { ...last, away: awayDisk(database.mounts(last.sha1, folder) ?? [], folder, files) };
}

/** @throws {UpdateError} NO_EARLIER */
export function liveRecord(database: PeerDatabase, sha1: string): LiveRecord {
  const metainfo = database.metainfo(sha1);
  if (!metainfo) throw new UpdateError('NO_EARLIER', `the version ${sha1} was removed before it could be updated`);
  const doubtful = new Set(database.tail(sha1));
  return {
    sha1,
    metainfo,
    manifest: database.manifest(sha1),
    manifestHash: database.manifestHash(sha1),
    version: database.version(sha1),
    renamed: database.renamed(sha1)?.paths ?? new Map(),
    unwanted: database.unwanted(sha1),
    chunks: database.chunks(sha1).filter((offset) => !doubtful.has(offset)),
    ...database.fileLists(sha1),
    isApplied: database.applied(sha1)?.isDone ?? false,
  };
}

/** Returns whether a content lacks pieces, and no edit is known that could have spoiled them. */
export function isUnfinished(database: PeerDatabase, sha1: string): boolean {
  const metainfo = database.metainfo(sha1);
  if (!metainfo || database.saved(sha1)?.follows) return false;
  if (database.chunks(sha1).length >= knownInfo({ sha1, metainfo }).pieceCount) return false;
  return !database
    .knownFiles(sha1)
    .stamps.values()
    .some(({ changed }) => markIn(changed));
}

/** Replaces the contents at a place, none of which may be open. After a crash in between, the journal has this done again. */
export function installRecord(database: PeerDatabase, { folder, savedAs }: Place, record: NewRecord): void {
  const { sha1, metainfo, renamed, manifest, manifestHash, unwanted, version, chunks, lengths } = record;
  database.withoutSyncs(() => {
    const replaced = database.savedIn(folder).flatMap((each) => (each.name === savedAs ? each.sha1 : []));
    for (const each of new Set([...replaced, sha1])) database.removeContent(each);
    const follows = record.isAtomic ? 'top' : undefined;
    database.saveContent({ sha1, folder, metainfo, renamed }, { name: savedAs, isShared: false, follows });
    database.saveMounts(sha1, mountsOf(folder, knownInfo({ sha1, metainfo, savedAs, renamed }).files));
    database.saveFileLists(sha1, record, lengths);
    if (unwanted) database.saveUnwanted(sha1, unwanted);
    if (version) database.saveVersion(sha1, version);
    if (!manifest || !manifestHash) return;
    database.saveManifest(sha1, manifestHash, manifest);
    database.saveApplied(sha1, { hash: manifestHash, isDone: record.isApplied });
  });
  database.change(sha1, { addChunks: chunks, addTail: record.isProven ? [] : chunks, clean: true });
}
