import { hash } from 'node:crypto';
import { type BigIntStats, copyFileSync, linkSync, readlinkSync, rmdirSync, symlinkSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { renamePatientlySync as rename } from '../../../../runtime/rename-patiently.ts';
import { type Arrival, type Change, type Displaced, type KeptFile, parentOf, type TouchedFile } from './change.ts';
import {
  attributesOf,
  codeOf,
  isSameEntry,
  keptPath,
  look,
  markOf,
  type RealTree,
  type SwitchCalls,
  setAttributes,
  unlock,
} from './entries.ts';

// Changes a tree entry by entry. Nothing in the tree is deleted or overwritten: what must give up its path moves to
// another tree, and is judged only there, where nobody edits it by its name. If it is the user's work, it returns under a new name.
// After an interruption, each step can be run again from its beginning.

export interface ChangeOptions {
  readonly tree: RealTree;
  /** The folder of the staged files. Each one leaves it when it arrives. */
  readonly staged: string;
  /** Receives the unchanged files of the old version. */
  readonly retired: RealTree;
  readonly calls: SwitchCalls;
  /** Is told before something of the user gets a new name. */
  readonly onKept: (kept: KeptFile) => void;
}

/** Errors of `rmdir` for a folder that the user still needs. */
const STILL_USED: ReadonlySet<string> = new Set(['ENOTEMPTY', 'EEXIST', 'EBUSY', 'ENOENT']);
/** Errors of `link` on disks without hard links, and for files of other users. */
const NO_LINKS: ReadonlySet<string> = new Set(['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EMLINK', 'EISDIR']);

export class TreeChange {
  readonly #change: Change;
  readonly #options: ChangeOptions;
  /** Paths that the new version needs. */
  readonly #reserved: ReadonlySet<string>;

  constructor(change: Change, options: ChangeOptions) {
    this.#change = change;
    this.#options = options;
    this.#reserved = new Set([...change.newFolders, ...change.arriving.map(({ path }) => path)]);
  }

  /** The first step. It must not run again after `add` has begun: some disks take a new name for an old one. */
  remove(): void {
    const { tree } = this.#options;
    this.#unlockFolders();
    for (const leaving of this.#change.leaving) {
      this.#judge(leaving);
      const there = tree.look(leaving.path);
      if (!there || there.isDirectory()) continue;
      rename(tree.at(leaving.path), this.#slot(leaving));
      this.#judge(leaving);
    }
    for (const path of this.#change.goneFolders) {
      try {
        if (tree.isFolder(path)) rmdirSync(tree.at(path));
      } catch (error) {
        if (!STILL_USED.has(codeOf(error))) throw error;
      }
    }
    tree.forget();
  }

  add(): void {
    const { newFolders, folders, arriving } = this.#change;
    this.#unlockFolders();
    const modes = new Map(folders.map(({ path, mode }) => [path, mode === undefined ? mode : mode | 0o700]));
    for (const path of newFolders) this.#makeFolder(path, modes.get(path));
    for (const arrival of arriving) this.#arrive(arrival);
  }

  #unlockFolders(): void {
    const { tree } = this.#options;
    for (const { path } of this.#change.folders) {
      const there = tree.contains(path) ? tree.look(path) : undefined;
      if (there?.isDirectory()) unlock(tree.at(path), there);
    }
  }

  #makeFolder(path: string, mode?: number): void {
    this.#options.tree.makeFolder(path, mode, (taken, stats) => this.#moveAside(taken, stats));
  }

  #arrive(arrival: Arrival): void {
    const { tree, retired } = this.#options;
    const { path } = arrival;
    const staged = join(this.#options.staged, arrival.staged);
    const fresh = look(staged);
    if (fresh) {
      this.#makeFolder(parentOf(path));
      if (!isSameEntry(fresh, tree.look(path))) {
        // An interrupted run may have left a second name of the new file, or of the old one.
        const left = retired.look(slotOf(arrival));
        if (isSameEntry(left, fresh) || isSameEntry(left, tree.look(path))) unlinkSync(this.#slot(arrival));
        this.#judge(arrival);
        this.#replace(staged, arrival);
      }
      if (look(staged)) unlinkSync(staged);
    }
    this.#judge(arrival);
  }

  /** Readers find the old file or the new one at every moment. */
  #replace(staged: string, arrival: Arrival): void {
    const { path } = arrival;
    const { tree, calls } = this.#options;
    const target = tree.at(path);
    let there = look(target);
    if (there?.isDirectory()) {
      this.#moveAside(path, there);
      there = undefined;
    }
    if (!there) {
      // Unlike renaming, this fails if the user has created the file since.
      if (!tryLink(staged, target)) rename(staged, target);
      return;
    }
    const slot = this.#slot(arrival);
    if (look(slot)) unlinkSync(slot);
    // An exchange also catches a file that the user saves in this very moment.
    if (calls.exchange && tryLink(staged, slot)) {
      if (calls.exchange(slot, target)) return;
      unlinkSync(slot);
    }
    if (!tryLink(target, slot)) this.#copy(target, there, slot);
    rename(staged, target);
  }

  #copy(from: string, stats: BigIntStats, to: string): void {
    if (stats.isSymbolicLink()) symlinkSync(readlinkSync(from), to);
    else if (!stats.isFile()) rename(from, to);
    else {
      const part = join(this.#options.staged, 'copy');
      copyFileSync(from, part);
      setAttributes(part, attributesOf(stats));
      rename(part, to);
    }
  }

  /** Returns the place for what is displaced from a path. */
  #slot(displaced: Displaced): string {
    const { retired } = this.#options;
    const path = slotOf(displaced);
    retired.makeFolder(parentOf(path));
    return retired.at(path);
  }

  /** Gives a displaced entry back to the user, unless it is the unchanged one of the old version. */
  #judge(displaced: Displaced): void {
    const { retired } = this.#options;
    const { path, mark, why } = displaced;
    const slot = slotOf(displaced);
    const there = retired.look(slot);
    if (!there || markOf(retired.at(slot), there) === mark) return;
    this.#makeFolder(parentOf(path));
    this.#keep(retired.at(slot), path, why, there.isDirectory());
  }

  #moveAside(path: string, stats: BigIntStats): void {
    const { tree } = this.#options;
    this.#keep(tree.at(path), path, 'added', stats.isDirectory());
    if (stats.isDirectory()) tree.forget();
  }

  #keep(from: string, path: string, why: KeptFile['why'], isFolder: boolean): void {
    const { tree, onKept } = this.#options;
    const keptAs = keptPath(path, why, isFolder, (each) => this.#reserved.has(each) || tree.look(each) !== undefined);
    onKept({ path, keptAs, why });
    rename(from, tree.at(keptAs));
  }
}

/** Entries of the old version keep their paths. Those of the user could collide with them, and stay only for a moment. */
function slotOf({ path, mark }: Displaced): string {
  return mark === undefined ? `.swarmkeeper-${hash('sha1', path)}` : path;
}

/** The last step: sets modes and times. @returns the paths for which the disk refused that */
export function applyAttributes({ files, folders }: Pick<Change, 'files' | 'folders'>, tree: RealTree): string[] {
  const isUnchanged = ({ path, mark }: TouchedFile) => {
    const there = tree.look(path);
    return there !== undefined && markOf(tree.at(path), there) === mark;
  };
  const wanted = [
    ...files.filter(isUnchanged),
    ...folders.filter(({ path }) => tree.contains(path) && tree.isFolder(path)).reverse(),
  ];
  return wanted.filter((each) => !setAttributes(tree.at(each.path), each)).map(({ path }) => path);
}

/** Gives a file or link a second name. @returns false if the disk does not allow that */
export function tryLink(from: string, to: string): boolean {
  // macOS would give the name to the target of a link.
  if (process.platform !== 'linux' && look(from)?.isSymbolicLink()) return false;
  try {
    linkSync(from, to);
    return true;
  } catch (error) {
    if (NO_LINKS.has(codeOf(error))) return false;
    throw error;
  }
}
