// Two sites often have a torrent each for the same files, which differ only in a tag or in the length of their pieces.
// The second one seeds the files of the first in place. Any other torrent of that name gets a numbered name.

import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import type { ContentInfo } from '../../bittorrent/metainfo.ts';
import type { Place } from '../disk/place.ts';
import { infoSavedAs, storedInfo } from '../store/base/content-info.ts';
import type { Storage } from '../store/storage.ts';

const CHECKS_UNDER_WAY = 8;

export interface CrossSeed {
  readonly info: ContentInfo;
  readonly place: Place;
  /** The sha1 of the content that is saved there. */
  readonly other: string;
  readonly signal: AbortSignal;
}

/** Returns whether another content has exactly the files of a new torrent at this place, all of them whole. */
export async function hasSameFiles(storage: Storage, crossSeed: CrossSeed): Promise<boolean> {
  const { info, place, signal } = crossSeed;
  const other = await storage.storedVersion(crossSeed.other);
  if (!other || other.follows || info.sent) return false;
  const theirs = storedInfo({ sha1: other.sha1, metainfo: other.metainfo, savedAs: place.savedAs });
  const ours = infoSavedAs(info, place.savedAs);
  const indexes = matchFiles(ours, theirs);
  if (theirs.sent || !indexes) return false;
  const renamed = new Map(Array.from(other.renamed ?? [], ([index, path]) => [indexes.get(index)!, path]));
  const onDisk = infoSavedAs(info, place.savedAs, renamed);
  if (!(await haveLengths(place.folder, onDisk))) return false;
  // Opening the content hashes its files anyway, and these need not be read twice.
  if (hasSameLayout(ours, theirs, indexes)) {
    return Buffer.compare(ours.pieceHashes, theirs.pieceHashes) === 0 && !(await storage.isUnfinished(other.sha1));
  }
  return await hasAllPieces(storage, place.folder, onDisk, signal);
}

/** Maps the indexes of their files to ours; undefined unless both have the same paths and lengths, in any order. */
function matchFiles({ files: ours }: ContentInfo, { files: theirs }: ContentInfo): Map<number, number> | undefined {
  const indexes = new Map<number, number>();
  for (const index of theirs.stored()) {
    const own = ours.indexOf(theirs.textOf(index));
    if (own === undefined || ours.lengthOf(own) !== theirs.lengthOf(index)) return undefined;
    indexes.set(index, own);
  }
  return indexes.size === ours.count((index) => ours.isStored(index)) ? indexes : undefined;
}

function hasSameLayout(ours: ContentInfo, theirs: ContentInfo, indexes: ReadonlyMap<number, number>): boolean {
  if (ours.pieceLength !== theirs.pieceLength || ours.size !== theirs.size) return false;
  return indexes.entries().every(([their, own]) => theirs.files.offsetOf(their) === ours.files.offsetOf(own));
}

async function haveLengths(folder: string, { files }: ContentInfo): Promise<boolean> {
  for (const index of files.stored()) {
    const stats = await lstat(join(folder, ...files.pathOf(index))).catch(() => undefined);
    if (!stats?.isFile() || stats.size !== files.lengthOf(index)) return false;
  }
  return true;
}

/** Stops at the first wrong piece. */
async function hasAllPieces(
  storage: Storage,
  folder: string,
  info: ContentInfo,
  signal: AbortSignal,
): Promise<boolean> {
  await using files = storage.readOnly(folder, info);
  let next = 0;
  let areRight = true;
  const checkNext = async () => {
    while (areRight && next < info.pieceCount) {
      // A file that cannot be read cannot be seeded either.
      const isRight = !signal.aborted && (await files.check(next++).catch(() => false));
      areRight &&= isRight;
    }
  };
  await Promise.all(Array.from({ length: CHECKS_UNDER_WAY }, checkNext));
  return areRight;
}
