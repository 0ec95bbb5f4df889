import { join } from 'node:path';
import { Bitfield } from '../../base/bitfield.ts';
import { manifestHash } from '../../base/manifest/manifest-hash.ts';
import { changedPaths, retiredBy } from '../../disk/switch/change.ts';
import type { StoredVersion } from '../../disk/switch/journal.ts';
import type { Switched } from '../../disk/switch/work-folder.ts';
import type { NotCopied } from '../../disk/tree/tree.ts';
import type { KeptFile } from '../../disk/work-folders/kept-files.ts';
import type { Place } from '../../disk/work-folders/place.ts';
import { USER_MODIFIED } from '../ownership/file-stamp.ts';
import { formatRecord, GIVEN_BACK } from '../ownership/made-record.ts';
import { type FolderOwner, folderRecord } from '../ownership/owner.ts';
import { listStates, type StateList } from '../ownership/state-list.ts';
import { LiveFiles } from './live-files.ts';
import { LocalVersion } from './local-version.ts';
import type { NewRecord, VersionRecord } from './records.ts';
import { removeEscapingLinks } from './staged-links.ts';

/** A version whose files are in place, and that the store must take over. */
export interface HandOver {
  /** The sha1 of the version that it has replaced. */
  readonly from: string;
  readonly record: NewRecord;
  /** See `ChunkStoreOptions`. It has only files that are as published, in the states of `record.stamps`. */
  readonly carried: StateList | undefined;
  readonly kept: readonly KeptFile[];
  /** The visible folder that has the retired files, if there is one. */
  readonly replaced: { readonly folder: string; readonly files: number } | undefined;
  readonly notCopied: readonly NotCopied[];
  /** False if the folder had this version already, and needed no repair. */
  readonly hasChanged: boolean;
}

/** What the run that made a switch still knows. */
export interface Verified {
  readonly next: LocalVersion;
  /** As it was seen right before the switch. */
  readonly live: LiveFiles;
}

/** @param verified without it, the store hashes the content again */
export function handOverOf(place: Place, { journal, folder, kept, refused }: Switched, verified?: Verified): HandOver {
  const { next: stored, change, from, isRepair, keptIn, shown } = journal;
  const record = verified ? undefined : recordOf(stored);
  const next = verified?.next ?? new LocalVersion(place, record!);
  const live = new LiveFiles(folder);
  const retouched = new Set(change.files.map(({ path }) => path));
  const changed = new Set(changedPaths(change));
  // A second name changes the state of a file too.
  const isTouched = (path: string) => shown !== undefined || changed.has(path) || retouched.has(path);
  const foreign = new Set(stored.foreign);
  const added = new Set(stored.added);
  const partial = new Set(stored.partial);
  const seen = stored.marks.map((mark, at) => {
    if (mark === null) return undefined;
    const path = partial.has(at) ? next.partPath(at) : next.paths[at];
    const there = verified && !isTouched(path) ? verified.live.seen(path) : live.seen(path);
    const isAsSet = retouched.has(path) && there?.kind === 'file' && hasTime(there.mtimeUs, next, at);
    // The store finds no record of any other file, and so hashes it and takes it for the user's.
    return there?.mark === mark || (isAsSet && there.bytes === next.info.files[at].length) ? there : undefined;
  });
  const top = live.seen(place.savedAs);
  const { sha1, metainfo, renamed, manifestBytes: manifest } = next;
  const { files, pieceCount, pieceLength } = next.info;
  const have = Bitfield.fromWire(bytesOf(stored.have)!, pieceCount);
  const isWhole = (index: number) => seen[index]?.bytes === files[index].length && files[index].length > 0;
  // Without its times, the store trusts no piece of a file that was left to the user.
  const isLeft = (index: number) =>
    stored.marks[index] === null &&
    files[index].kind === 'file' &&
    files[index].length > 0 &&
    !next.unwanted.has(index);
  return {
    from,
    carried:
      verified && have.isFull && partial.size === 0
        ? listStates(files.length, (index) => (isWhole(index) ? seen[index] : null))
        : undefined,
    kept,
    replaced:
      keptIn === undefined ? undefined : { folder: join(place.folder, keptIn), files: retiredBy(change).length },
    notCopied: [...removeEscapingLinks(next, folder, live), ...notKept(refused, 'mode')],
    hasChanged: !isRepair || shown !== undefined || changed.size + retouched.size > 0,
    record: {
      sha1,
      metainfo,
      renamed,
      manifest,
      unwanted: next.unwanted.bytes,
      manifestHash: manifest && manifestHash(manifest),
      version: bytesOf(stored.version),
      chunks: [...have].map((piece) => piece * pieceLength),
      lengths: Float64Array.from(files, ({ length }) => length),
      stamps: seen.map((each, index) => (each?.bytes ? each.changed : isLeft(index) ? USER_MODIFIED : undefined)),
      made: seen.map((each, at) =>
        added.has(at) ? formatRecord(GIVEN_BACK) : foreign.has(at) ? undefined : each?.identity,
      ),
      madeFolder: top?.kind === 'folder' ? madeFolderOf(stored, top.identity) : undefined,
      isApplied: true,
      isAtomic: folder !== place.folder,
      isProven: verified !== undefined,
    },
  };
}

/** @param paths of the entries whose attribute the disk refused, as in a `Change` */
export function notKept(paths: readonly string[], what: 'mode' | 'time'): NotCopied[] {
  const reason = `this disk does not keep it${paths.length > 1 ? `, nor that of ${paths.length - 1} more` : ''}`;
  return paths.slice(0, 1).map((path) => ({ path: path.slice(path.indexOf('/') + 1), what, reason }));
}

export function storedOf(local: LocalVersion, version: Uint8Array | undefined, owner: FolderOwner): StoredVersion {
  const { sha1, metainfo, manifestBytes, renamed, unwanted } = local;
  return {
    sha1,
    metainfo: textOf(metainfo),
    manifest: manifestBytes && textOf(manifestBytes),
    version: version && textOf(version),
    renamed: [...renamed],
    unwanted: textOf(unwanted.bytes),
    isOwnFolder: owner === 'peer',
    isLent: owner === 'lent',
    isCopied: owner === 'copied',
  };
}

export function recordOf({ sha1, metainfo, manifest, renamed, unwanted }: StoredVersion): VersionRecord {
  return {
    sha1,
    metainfo: bytesOf(metainfo)!,
    manifest: bytesOf(manifest),
    renamed: new Map(renamed),
    unwanted: bytesOf(unwanted),
  };
}

export function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64');
}

export function bytesOf(text: string | undefined): Uint8Array | undefined {
  return text === undefined ? undefined : new Uint8Array(Buffer.from(text, 'base64'));
}

function madeFolderOf({ isOwnFolder, isLent, isCopied }: StoredVersion, identity: string): string | undefined {
  const owner = isOwnFolder ? 'peer' : isLent ? 'lent' : isCopied ? 'copied' : undefined;
  return owner && formatRecord(folderRecord(owner, identity));
}

/** FAT stores times in steps of two seconds. */
const COARSEST_US = 2_000_000;

function hasTime(mtimeUs: number, { manifest }: LocalVersion, index: number): boolean {
  const offUs = mtimeUs - (manifest?.mtimesUs[index] ?? Number.NaN);
  return offUs === 0 || (mtimeUs % 10_000 === 0 && Math.abs(offUs) <= COARSEST_US);
}
