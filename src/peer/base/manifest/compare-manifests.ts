import type { ContentFile } from '../../../bittorrent/content-layout.ts';
import { type Manifest, sharedPathOf } from './manifest.ts';

/** How the files of two manifests differ. Files are matched by their paths inside the content's folder. */
export interface FileChanges {
  /** For each file index of the newer manifest, the index of the same path in the older one, or -1. */
  readonly earlier: Int32Array;
  /** Indexes in the newer manifest of files that are new, have other chunks, or have no chunks to compare. */
  readonly changed: readonly number[];
  /** Indexes in the newer manifest of files with the same chunks, but another mode or time. */
  readonly touched: readonly number[];
  /** Indexes in the older manifest of files that the newer one lacks. */
  readonly removed: readonly number[];
}

/** Compares the files of two manifests. Equal chunks are a hint, and only piece hashes prove that the bytes are equal. */
export function compareManifests(older: Manifest, newer: Manifest): FileChanges {
  const unmatched = new Map<string, number>();
  for (const [place, file] of older.info.files.entries()) if (file.kind === 'file') unmatched.set(keyOf(file), place);
  const earlier = new Int32Array(newer.info.files.length).fill(-1);
  const changed: number[] = [];
  const touched: number[] = [];
  for (const [place, file] of newer.info.files.entries()) {
    if (file.kind !== 'file') continue;
    const key = keyOf(file);
    const before = unmatched.get(key) ?? -1;
    unmatched.delete(key);
    earlier[place] = before;
    if (before < 0 || !hasSameChunks(older, before, newer, place)) changed.push(place);
    else if (older.modes[before] !== newer.modes[place] || older.mtimesUs[before] !== newer.mtimesUs[place]) {
      touched.push(place);
    }
  }
  return { earlier, changed, touched, removed: [...unmatched.values()] };
}

/** Returns whether two files, given by their indexes, have the same chunks. False if a file with bytes has none. */
export function hasSameChunks(one: Manifest, onePlace: number, other: Manifest, otherPlace: number): boolean {
  const { length } = one.info.files[onePlace];
  if (length !== other.info.files[otherPlace].length) return false;
  const [a, b] = [one.chunks, other.chunks];
  const [fromA, fromB] = [a.first[onePlace], b.first[otherPlace]];
  const count = a.first[onePlace + 1] - fromA;
  if (count !== b.first[otherPlace + 1] - fromB) return false;
  for (let i = 0; i < count; i++) {
    if (a.hashes[fromA + i] !== b.hashes[fromB + i] || a.lengths[fromA + i] !== b.lengths[fromB + i]) return false;
  }
  return count > 0 || length === 0;
}

function keyOf(file: ContentFile): string {
  return sharedPathOf(file).join('/');
}
