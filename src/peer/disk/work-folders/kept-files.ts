import { appendFileSync, readFileSync } from 'node:fs';
import { withEnding } from '../../../bittorrent/repaired-paths.ts';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { look, type RealTree, whileUnlocked } from './entries.ts';
import { moveEntry } from './move-entry.ts';
import { parentOf } from './paths.ts';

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
  readonly reserved?: ReadonlySet<string>;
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
    const isFolder = look(from)?.isDirectory();
    const start = near.lastIndexOf('/') + 1;
    this.makeFolder(tree, parentOf(near));
    for (let number = 1; ; number++) {
      const ending = ` (${why === 'edited' ? 'edited' : 'yours'}${number > 1 ? ` ${number}` : ''})`;
      const keptAs = near.slice(0, start) + withEnding(near.slice(start), ending, !isFolder);
      if (reserved?.has(keptAs) || tree.look(keptAs)) continue;
      // The line break comes first, in case the last line was cut off.
      appendFileSync(this.#list, `\n${why} ${encodeURIComponent(path)} ${encodeURIComponent(keptAs)} .`);
      whileUnlocked(tree, parentOf(keptAs), () => moveEntry(from, tree.at(keptAs)));
      if (isFolder) tree.forget();
      return;
    }
  }

  /** Creates a folder and its parents, and keeps what has the name of one of them. */
  makeFolder(tree: RealTree, folder: string, mode?: number, reserved: ReadonlySet<string> = new Set()): void {
    tree.makeFolder(folder, mode, (path) => this.keep(tree, { path, why: 'added', reserved }));
  }

  /** Returns those that still have their new names. */
  list(tree: RealTree): KeptFile[] {
    const text = look(this.#list) ? readFileSync(this.#list, 'utf8') : '';
    const byName = new Map<string, KeptFile>();
    for (const [, why, from, to] of text.matchAll(/^(edited|added) (\S+) (\S+) \.$/gm)) {
      const path = decodeURIComponent(from);
      const keptAs = decodeURIComponent(to);
      if (tree.look(keptAs)) byName.set(keptAs, { path, keptAs, why: why as KeptFile['why'] });
    }
    return [...byName.values()];
  }

  /** Call this once they were reported. */
  clear(): void {
    removeFile(this.#list);
  }
}
