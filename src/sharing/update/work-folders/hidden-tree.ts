import type { BigIntStats } from 'node:fs';
import { dirname, posix } from 'node:path';
import { isDeletedName } from '../../../peer/disk/deleted-names.ts';
import { FOLDER_MARK, lstat, unlock, whileWritable } from '../../../peer/disk/real-tree.ts';
import { withParents } from '../../../peer/disk/slashed-paths.ts';
import { codeOf } from '../../../peer/disk/system-errors.ts';
import { hasCacheName, isCacheFolder } from './cache-names.ts';
import type { Conflict } from './kept-files.ts';
import { asBytes, namesIn, raw } from './raw-names.ts';
import { hasMark, markedEntry } from './stamps.ts';
import { Trash } from './trash.ts';

// Deletes the trees that updates keep out of sight.

/** The entries that this peer put into a tree: their paths and their `markOf`, which may have a stamp (stamps.ts). */
export type Marks = readonly (readonly [path: string, mark: string])[];

/** What a tree held when this peer last listed it: `markOf` by '/' and the path inside it, as bytes. */
export type KnownEntries = ReadonlyMap<string, string>;

/** An entry that this peer did not put there, or that has changed since. */
export interface Stranger extends Pick<Conflict, 'path' | 'why'> {
  readonly from: Buffer;
  /** Its key in `KnownEntries`. */
  readonly inside: string;
  readonly stats: BigIntStats;
}

/** How often a folder is emptied while a program keeps adding to it. */
const MAX_ROUNDS = 20;

export function knownEntries(marks: Marks): KnownEntries {
  const folders = withParents(marks.map(([path]) => path)).values();
  const all = [...folders.map((path) => [path, FOLDER_MARK]), ...marks];
  return new Map([['', FOLDER_MARK], ...all.map(([path, mark]) => [asBytes(`/${path}`), mark] as const)]);
}

/** Returns undefined if all marks stay as they are. */
export function withNewMarks(marks: Marks, newMark: (path: string, mark: string) => string): Marks | undefined {
  const changed = marks.map(([path, mark]) => [path, newMark(path, mark)] as const);
  return changed.some(([, mark], at) => mark !== marks[at][1]) ? changed : undefined;
}

/** Returns whether `dissolveTree` deletes an entry. @param inside its key in `known` */
export function isPeersEntry(known: KnownEntries, inside: string, path: string | Buffer, stats: BigIntStats): boolean {
  const isCache = stats.isDirectory() ? isCacheFolder(inside) : stats.isFile() && hasCacheName(inside);
  return isCache || hasMark(markedEntry(path, stats), known.get(inside));
}

/** Deletes a tree that no other program has ever seen. @param top inside a hidden folder of this peer */
export function deleteTree(top: string): void {
  const trash = new Trash(dirname(top));
  const remove = (path: string) => {
    const stats = lstat(raw(path));
    if (!stats || isDeletedName(posix.basename(path))) return;
    if (!stats.isDirectory()) return trash.removeFile(path);
    unlock(raw(path), stats);
    for (const name of namesIn(path)) remove(`${path}/${name}`);
    trash.removeFolder(path);
  };
  remove(asBytes(top));
}

/**
 * Deletes a tree in which the user may have worked, through a shell or an open file. Caches and deleted
 * files are no work.
 * @param rescue must move a stranger away. If it leaves a folder, it is called for the entries in it
 * @param trash undefined to rescue only
 */
export function dissolveTree(
  top: string,
  known: KnownEntries,
  rescue: (stranger: Stranger) => void,
  trash: Trash | undefined,
): void {
  const base = asBytes(top);
  const dissolve = (inside: string) => {
    const from = raw(base + inside);
    const stats = lstat(from);
    if (!stats || isDeletedName(posix.basename(inside))) return;
    if (!isPeersEntry(known, inside, from, stats)) {
      const why = known.has(inside) ? 'edited' : 'added';
      const stranger = { from, inside, stats, path: raw(inside.slice(1)).toString(), why } as const;
      // A folder gets another parent only if it may be written to.
      if (stats.isDirectory()) unlock(from, stats);
      whileWritable(raw(base + inside.slice(0, inside.lastIndexOf('/'))), () => rescue(stranger));
      if (!lstat(from)?.isDirectory()) return;
    }
    if (!stats.isDirectory()) return trash?.removeFile(base + inside);
    if (trash) unlock(from, stats);
    for (let round = 1; ; round++) {
      for (const name of namesIn(base + inside)) dissolve(`${inside}/${name}`);
      try {
        return trash?.removeFolder(base + inside);
      } catch (error) {
        if (codeOf(error) !== 'ENOTEMPTY' || round === MAX_ROUNDS) throw error;
      }
    }
  };
  dissolve('');
}
