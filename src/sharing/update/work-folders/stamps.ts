// A mark does not show an edit that keeps the length and the time, as VeraCrypt and tag editors make them. The ctime
// does, but this peer's own renames and links change it too. So a mark gets the ctime as its *stamp* only for as long as
// this peer leaves the file alone.

import type { BigIntStats } from 'node:fs';
import { markOf, type RealTree } from '../../../peer/disk/real-tree.ts';

/** An entry on the disk now. */
export interface MarkedEntry {
  readonly mark: string;
  readonly mtimeNs: bigint;
  readonly ctimeNs: bigint;
  readonly inode: bigint;
  /** The number of its names. */
  readonly links: number;
}

/** A file of an earlier version. */
export interface HiddenFile {
  /** As in a `Change`. */
  readonly path: string;
  /** With `--atomic`, the number of its version. */
  readonly version?: number | undefined;
}

/** Returns the mark that an entry must have from now on. */
export type ChangeMark = (mark: string, entry: MarkedEntry, file: HiddenFile) => string;

/** No entry has this mark, so the one that it stands for is the user's. */
export const EDITED_MARK = 'edited';

/** Matches only the marks of files. */
const FILE_MARK = /^(\d+ -?\d+)( @-?\d+)?$/;

export function markedEntry(path: string | Buffer, stats: BigIntStats): MarkedEntry {
  const { mtimeNs, ctimeNs, ino, nlink } = stats;
  return { mark: markOf(path, stats), mtimeNs, ctimeNs, inode: ino, links: Number(nlink) };
}

/** A file with several names gets no stamp: losing one of them changes its ctime, and loses none of its bytes. */
export function stampedMark({ mark, ctimeNs, links }: MarkedEntry): string {
  return links === 1 && FILE_MARK.test(mark) ? `${mark} @${ctimeNs}` : mark;
}

export function withoutStamp(mark: string): string {
  return mark.replace(FILE_MARK, '$1');
}

/** Returns whether an entry is still as a mark says, with or without a stamp. */
export function hasMark(entry: MarkedEntry, mark: string | undefined): boolean {
  if (mark === undefined || entry.mark !== withoutStamp(mark)) return false;
  // A disk that stores no ctime, such as exFAT, reports the mtime in its place.
  const tellsNothing = entry.ctimeNs === entry.mtimeNs || entry.links > 1;
  return mark === entry.mark || mark === stampedMark(entry) || tellsNothing;
}

/** Stamps an entry, unless its mark has a stamp already or does not fit. */
export const addStamp: ChangeMark = (mark, entry) => (mark === entry.mark ? stampedMark(entry) : mark);

/** Keeps only the verdict of a stamp. */
export const dropStamp: ChangeMark = (mark, entry) => (hasMark(entry, mark) ? entry.mark : EDITED_MARK);

/** Returns the new mark of a path. Anything but a file keeps its mark. */
export function changedMark(tree: RealTree, file: HiddenFile, mark: string, change: ChangeMark): string {
  const stats = tree.lstat(file.path);
  return stats?.isFile() ? change(mark, markedEntry(tree.at(file.path), stats), file) : mark;
}
