import { appendFileSync, readFileSync } from 'node:fs';
import { withEnding } from '../../../bittorrent/repaired-paths.ts';
import { companionsOf } from '../../../peer/disk/databases/database-files.ts';
import { lstat, type RealTree, whileUnlocked } from '../../../peer/disk/real-tree.ts';
import { parentOf } from '../../../peer/disk/slashed-paths.ts';
import { orNothing } from '../../../peer/disk/system-errors.ts';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { moveEntry } from './move-entry.ts';

/** Something of the user that an update has moved out of its way. */
export interface KeptFile {
  readonly path: string;
  readonly keptAs: string;
  /** `added`: it was no part of the old version, or this peer did not write it. */
  readonly why: 'edited' | 'added';
}

export interface Conflict extends Omit<KeptFile, 'keptAs'> {
  /** Where the entry is on the disk now. Default: at its path. */
  readonly from?: string | Buffer;
  /** The path that its new name is made from. Default: its own. */
  readonly near?: string;
  /** Paths that the new version needs. */
  readonly reserved?: ReadonlySet<string> | undefined;
}

/**
 * Renames the user's entries in conflicts, and lists them in a file, so that a run that finishes a switch reports them
 * too.
 */
export class KeptFiles {
  readonly #list: string;

  constructor(list: string) {
    this.#list = list;
  }

  /** Gives an entry a free name that says whose it is, such as `task (edited).txt` or `notes (yours 2)`. */
  keep(tree: RealTree, { path, why, from = tree.at(path), near = path, reserved }: Conflict): void {
    const isFolder = lstat(from)?.isDirectory();
    this.makeFolder(tree, parentOf(near));
    this.#move(tree, from, { path, why, keptAs: freeName(tree, { path: near, why, reserved }, isFolder) });
    if (isFolder) tree.forget();
  }

  /** Renames a database and its companions, so that they still belong together. Any of them may be missing. */
  keepDatabase(tree: RealTree, conflict: Pick<Conflict, 'path' | 'why' | 'reserved'>): void {
    const { path, why } = conflict;
    const isFile = (each: string) => orNothing(() => tree.lstat(each))?.isFile() === true;
    const members = [path, ...companionsOf(path)].filter(isFile);
    const isFree = (name: string) => members.every((each) => !tree.lstat(name + each.slice(path.length)));
    // An interrupted run may have renamed only the database.
    const begun = this.list(tree).findLast((each) => each.path === path && isFree(each.keptAs));
    const name = begun?.keptAs ?? freeName(tree, conflict);
    for (const each of members) {
      this.#move(tree, tree.at(each), { path: each, why, keptAs: name + each.slice(path.length) });
    }
  }

  #move(tree: RealTree, from: string | Buffer, { path, keptAs, why }: KeptFile): void {
    // The line break comes first, in case the last line was cut off.
    appendFileSync(this.#list, `\n${why} ${encodeURIComponent(path)} ${encodeURIComponent(keptAs)} .`);
    whileUnlocked(tree, parentOf(keptAs), () => moveEntry(from, tree.at(keptAs)));
  }

  /** Creates a folder and its parents, and keeps what has the name of one of them. */
  makeFolder(tree: RealTree, folder: string, mode?: number, reserved: ReadonlySet<string> = new Set()): void {
    tree.makeFolder(folder, mode, (path) => this.keep(tree, { path, why: 'added', reserved }));
  }

  /** Returns those that still have their new names. */
  list(tree: RealTree): KeptFile[] {
    const text = lstat(this.#list) ? readFileSync(this.#list, 'utf8') : '';
    const byName = new Map<string, KeptFile>();
    for (const [, why, from, to] of text.matchAll(/^(edited|added) (\S+) (\S+) \.$/gm)) {
      const path = decodeURIComponent(from);
      const keptAs = decodeURIComponent(to);
      if (tree.lstat(keptAs)) byName.set(keptAs, { path, keptAs, why: why as KeptFile['why'] });
    }
    return [...byName.values()];
  }

  /** Call this once they were reported. */
  clear(): void {
    removeFile(this.#list);
  }
}

/** The companions of another database must not be there either, since a database would take them for its own. */
function freeName(tree: RealTree, { path, why, reserved }: Conflict, isFolder = false): string {
  const start = path.lastIndexOf('/') + 1;
  for (let number = 1; ; number++) {
    const ending = ` (${why === 'edited' ? 'edited' : 'yours'}${number > 1 ? ` ${number}` : ''})`;
    const name = path.slice(0, start) + withEnding(path.slice(start), ending, !isFolder);
    const hasCompanion = companionsOf(name).some((each) => reserved?.has(each) || orNothing(() => tree.lstat(each)));
    if (!reserved?.has(name) && !tree.lstat(name) && !hasCompanion) return name;
  }
}
