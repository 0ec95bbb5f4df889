import { join } from 'node:path';
import { piecesOf } from '../../../bittorrent/content-layout.ts';
import { Bitfield } from '../../../peer/base/bitfield.ts';
import { timesOf } from '../../../peer/disk/file-layer.ts';
import type { Place } from '../../../peer/disk/place.ts';
import { stateTable } from '../../../peer/disk/state-table.ts';
import type { NotCopied } from '../../../peer/disk/tree/tree.ts';
import { USER_MODIFIED } from '../../../peer/store/base/file-stamp.ts';
import { formatRecord, GIVEN_BACK } from '../../../peer/store/base/made-record.ts';
import type { NewEntries, Replacement, VersionRecord } from '../../../peer/store/database/version-records.ts';
import { type FolderOwner, folderRecord } from '../../../peer/store/ownership/owner.ts';
import { type Bases, bytesOf, textOf } from '../switch/bases.ts';
import { changedPaths, retiredBy } from '../switch/change.ts';
import type { JournalVersion } from '../switch/journal.ts';
import type { Switched } from '../switch/work-folder.ts';
import type { KeptFile } from '../work-folders/kept-files.ts';
import { LiveFiles, type Seen } from './live-files.ts';
import { LocalVersion } from './local-version.ts';
import { hasPublishedBytes, type ReadFile } from './piece-check.ts';
import { removeEscapingLinks } from './staged-links.ts';

/** A version whose files are in place, and that the store must take over. */
export interface HandOver extends Replacement {
  readonly kept: readonly KeptFile[];
  /** The visible folder that has the retired files, if there is one. */
  readonly replaced: { readonly folder: string; readonly files: number } | undefined;
  /** False if the folder had this version already, and needed no repair. */
  readonly hasChanged: boolean;
}

/** What the run that made a switch still knows. */
export interface Verified {
  readonly next: LocalVersion;
  /** As it was seen right before the switch. */
  readonly live: LiveFiles;
  /** See `NewRecord`. */
  readonly hasSeenAll: boolean;
}

/** @param verified without it, the store hashes the content again */
export function handOverOf(place: Place, switched: Switched, verified?: Verified): HandOver {
  const { journal, folder, kept, refused, bases } = switched;
  const { next: stored, change, from, isRepair, keptIn, shown } = journal;
  const next = verified?.next ?? new LocalVersion(place, recordOf(stored, bases));
  const live = new LiveFiles(folder);
  const top = live.seen(place.savedAs);
  const { sha1, metainfo, renamed, manifestBytes: manifest } = next;
  const have = Bitfield.fromWire(bytesOf(stored.have), next.info.pieceCount);
  return {
    from,
    kept,
    replaced:
      keptIn === undefined ? undefined : { folder: join(place.folder, keptIn), files: retiredBy(change).length },
    notCopied: [...next.refusedLinks, ...removeEscapingLinks(next, folder, live), ...notKept(refused, 'mode')],
    hasChanged: !isRepair || shown !== undefined || changedPaths(change).length + change.files.length > 0,
    record: {
      sha1,
      metainfo,
      renamed,
      manifest,
      unwanted: next.unwanted.bytes,
      manifestHash: next.manifestHash,
      version: stored.version === undefined ? undefined : bytesOf(stored.version),
      pieceOffsets: [...have].map((piece) => piece * next.info.pieceLength),
      runs: stored.runs,
      files: newEntries(switched, next, have, live, verified),
      madeFolder: top?.kind === 'folder' ? madeFolderOf(stored, top.identity) : undefined,
      isBehindLink: folder !== place.folder,
      isProven: verified !== undefined,
      hasSeenAll: verified?.hasSeenAll ?? false,
    },
  };
}

/** Returns the rows of the files in the delta. @param live as it is after the switch */
function newEntries(
  { journal, wasInterrupted }: Switched,
  next: LocalVersion,
  have: Bitfield,
  live: LiveFiles,
  verified: Verified | undefined,
): NewEntries {
  const { next: stored, change, shown } = journal;
  const { files } = next.info;
  const { looked } = stored;
  const retouched = new Set(change.files.map(({ path }) => path));
  const changed = new Set(changedPaths(change));
  // A second name changes the state of a file too.
  const isTouched = (path: string) => shown !== undefined || changed.has(path) || retouched.has(path);
  const foreign = new Set(stored.foreign);
  const added = new Set(stored.added);
  const partial = new Set(stored.partial);
  const pathOf = (index: number) => (partial.has(index) ? next.partPath(index) : next.pathOf(index));
  const read: ReadFile = (index, offset, into) => live.read(pathOf(index), undefined, offset, into);
  // A mark does not show an edit that keeps the length and the time.
  const isEdited = (index: number) =>
    wasInterrupted && !partial.has(index) && !hasPublishedBytes(next, index, read, () => false);
  const seen = looked.map(([index, mark]) => {
    if (mark === null) return undefined;
    const path = pathOf(index);
    const there = verified && !isTouched(path) ? verified.live.seen(path) : live.seen(path);
    const isAsSet = retouched.has(path) && there?.kind === 'file' && hasTime(there.mtimeUs, next, index);
    // The store finds no record of any other file, and so hashes it and takes it for the user's.
    const hasMark = there?.mark === mark || (isAsSet && there.bytes === files.lengthOf(index));
    return hasMark && !isEdited(index) ? there : undefined;
  });
  // Without its times, the store trusts no piece of a file that was left to the user.
  const isLeft = (index: number) => files.isStored(index) && files.lengthOf(index) > 0 && !next.unwanted.has(index);
  const isProven = (index: number, { bytes }: Seen) =>
    bytes === files.lengthOf(index) &&
    bytes > 0 &&
    !partial.has(index) &&
    piecesOf(next.info, index).every((piece) => have.has(piece));
  return {
    indexes: Uint32Array.from(looked, ([index]) => index),
    stamps: looked.map(([index, mark], at) => {
      if (seen[at]?.bytes) return timesOf(seen[at]);
      return mark === null && isLeft(index) ? USER_MODIFIED : undefined;
    }),
    made: looked.map(([index], at) => {
      if (added.has(index)) return formatRecord(GIVEN_BACK);
      return foreign.has(index) ? undefined : seen[at]?.identity;
    }),
    states: stateTable(looked.length, (at) =>
      verified && seen[at] && isProven(looked[at][0], seen[at]) ? seen[at] : null,
    ),
  };
}

/** @param paths of the entries whose attribute the disk refused, as in a `Change` */
export function notKept(paths: readonly string[], what: 'mode' | 'time'): NotCopied[] {
  const reason = `this disk does not keep it${paths.length > 1 ? `, nor that of ${paths.length - 1} more` : ''}`;
  return paths.slice(0, 1).map((path) => ({ path: path.slice(path.indexOf('/') + 1), what, reason }));
}

export function storedOf(
  local: LocalVersion,
  version: Uint8Array | undefined,
  owner: FolderOwner,
  bases: Bases,
): JournalVersion {
  const { sha1, metainfo, manifestBytes, renamed, unwanted } = local;
  return {
    sha1,
    metainfo: bases.save('torrent', metainfo),
    manifest: manifestBytes && bases.save('manifest', manifestBytes),
    version: version && textOf(version),
    renamed: [...renamed],
    unwanted: textOf(unwanted.bytes),
    isOwnFolder: owner === 'peer',
    isLent: owner === 'lent',
    isCopied: owner === 'copied',
  };
}

/** @throws {UpdateError} BAD_WORK_FOLDER */
export function recordOf({ sha1, metainfo, manifest, renamed, unwanted }: JournalVersion, bases: Bases): VersionRecord {
  return {
    sha1,
    metainfo: bases.read('torrent', metainfo),
    manifest: manifest === undefined ? undefined : bases.read('manifest', manifest),
    renamed: new Map(renamed),
    unwanted: bytesOf(unwanted),
  };
}

function madeFolderOf({ isOwnFolder, isLent, isCopied }: JournalVersion, identity: string): string | undefined {
  const owner = isOwnFolder ? 'peer' : isLent ? 'lent' : isCopied ? 'copied' : undefined;
  return owner && formatRecord(folderRecord(owner, identity));
}

/** FAT stores times in steps of two seconds. */
const COARSEST_US = 2_000_000;

function hasTime(mtimeUs: number, { manifest }: LocalVersion, index: number): boolean {
  const offUs = mtimeUs - (manifest?.mtimesUs[index] ?? Number.NaN);
  return offUs === 0 || (mtimeUs % 10_000 === 0 && Math.abs(offUs) <= COARSEST_US);
}
