import type { PeerDatabase, RenamedPaths } from '../../database.ts';
import { Bitfield } from '../../picking/bitfield.ts';
import { knownInfo } from '../../store/known-info.ts';
import { TOP_FOLDER } from '../../store/ownership/own-files.ts';
import { EDITED } from '../../store/ownership/verified-files.ts';
import type { Place } from './place.ts';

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
export interface LiveRecord extends VersionRecord {
  readonly manifestHash: string | undefined;
  /** See `ContentVersion.stored`. */
  readonly version: Uint8Array | undefined;
  /** The verified pieces, as a bit field. */
  readonly have: Uint8Array;
  /** By file index: `FileStamp.changed`, and the text of its `MadeRecord`. */
  readonly stamps: readonly (string | undefined)[];
  readonly made: readonly (string | undefined)[];
  readonly madeFolder: string | undefined;
  /** Whether the folder has got the modes, times and links of the manifest. */
  readonly isApplied: boolean;
  /** True if pieces were never downloaded, and no edit is known. */
  readonly isUnfinished?: boolean;
}

/** A version that was switched in. */
export interface NewRecord extends LiveRecord {
  /** False if the store must hash the pieces before it trusts them. */
  readonly isProven: boolean;
}

/** What is known of a place without reading its torrent. */
export interface PlacedRecord {
  readonly sha1: string;
  readonly isShared: boolean;
}

/** Returns the content that was saved at a place last, or one that is shared from there. */
export function recordAt(database: PeerDatabase, { folder, savedAs }: Place): PlacedRecord | undefined {
  const all = database
    .savedIn(folder)
    .filter(({ name }) => name === savedAs)
    .map(({ sha1 }) => ({ sha1, isShared: database.saved(sha1)!.isShared, added: database.added(sha1) ?? 0 }));
  const [last] = all.sort((a, b) => Number(b.isShared) - Number(a.isShared) || b.added - a.added);
  return last;
}

/** Returns undefined if the content was removed. */
export function liveRecord(database: PeerDatabase, sha1: string): LiveRecord | undefined {
  const metainfo = database.metainfo(sha1);
  if (!metainfo) return undefined;
  const { pieceCount, pieceLength, files } = knownInfo({ sha1, metainfo });
  const have = new Bitfield(pieceCount);
  const isChunk = (offset: number) => offset % pieceLength === 0 && offset / pieceLength < pieceCount;
  for (const offset of database.chunks(sha1).filter(isChunk)) have.add(offset / pieceLength);
  const isWhole = have.isFull;
  for (const offset of database.tail(sha1).filter(isChunk)) have.remove(offset / pieceLength);
  const [{ stamps }, made] = [database.knownFiles(sha1), database.madeFiles(sha1)];
  return {
    sha1,
    metainfo,
    manifest: database.manifest(sha1),
    manifestHash: database.manifestHash(sha1),
    version: database.version(sha1),
    renamed: database.renamed(sha1)?.paths ?? new Map(),
    unwanted: database.unwanted(sha1),
    have: have.bytes,
    stamps: files.map((_, place) => stamps.get(place)?.changed),
    made: files.map((_, place) => made.get(place)),
    madeFolder: made.get(TOP_FOLDER),
    isApplied: database.applied(sha1)?.isDone ?? false,
    isUnfinished: !isWhole && !stamps.values().some(({ changed }) => changed.startsWith(EDITED)),
  };
}

/** Replaces the contents at a place, none of which may be open. After a crash in between, the journal has this done again. */
export function installRecord(database: PeerDatabase, { folder, savedAs }: Place, record: NewRecord): void {
  const { sha1, metainfo, renamed, manifest, manifestHash, unwanted, version } = record;
  const { pieceCount, pieceLength, files } = knownInfo({ sha1, metainfo });
  database.withoutSyncs(() => {
    const replaced = database.savedIn(folder).flatMap((each) => (each.name === savedAs ? each.sha1 : []));
    for (const each of new Set([...replaced, sha1])) database.removeContent(each);
    database.saveContent({ sha1, folder, metainfo, renamed }, { name: savedAs, isShared: false });
    if (unwanted) database.saveUnwanted(sha1, unwanted);
    if (version) database.saveVersion(sha1, version);
    if (!manifest || !manifestHash) return;
    database.saveManifest(sha1, manifestHash, manifest);
    database.saveApplied(sha1, { hash: manifestHash, isDone: record.isApplied });
  });
  const offsets = [...Bitfield.fromWire(record.have, pieceCount)].map((piece) => piece * pieceLength);
  const stamps = record.stamps.flatMap((changed, place) =>
    changed === undefined ? [] : [[place, { bytes: files[place].length, changed }] as const],
  );
  const made = [...record.made.entries(), [TOP_FOLDER, record.madeFolder] as const];
  database.change(sha1, {
    addChunks: offsets,
    addTail: record.isProven ? [] : offsets,
    files: new Map(stamps),
    made: made.filter(([, identity]) => identity !== undefined),
    clean: true,
  });
}
