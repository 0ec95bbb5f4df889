import { hash } from 'node:crypto';
import { type BigIntStats, rmdirSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { databaseOf, presentCompanions } from '../../../peer/disk/databases/database-files.ts';
import { mayBeDatabase, requireMovable } from '../../../peer/disk/databases/open-databases.ts';
import { fileOpen } from '../../../peer/disk/open-files.ts';
import {
  isSameEntry,
  lstat,
  markOf,
  RealTree,
  type SwitchCalls,
  setAttributes,
  tryLink,
  unlock,
} from '../../../peer/disk/real-tree.ts';
import { renameIfFree } from '../../../peer/disk/rename-file.ts';
import { parentOf } from '../../../peer/disk/slashed-paths.ts';
import { codeOf } from '../../../peer/disk/system-errors.ts';
import { renamePatientlySync as rename } from '../../../runtime/files/rename-patiently.ts';
import type { KeptFiles } from '../work-folders/kept-files.ts';
import { hasMark, markedEntry, withoutStamp } from '../work-folders/stamps.ts';
import type { WorkDisks } from '../work-folders/work-disks.ts';
import type { ArrivingFile, Change, Displaced, TouchedFile } from './change.ts';

// Changes a tree entry by entry. Nothing in the tree is deleted or overwritten. The user's work is renamed where it is. An entry of the
// old version moves to the work folder, and is judged there again, so that an edit in the last moment returns too.
// After an interruption, each step can be run again from its beginning.

export interface ChangeOptions {
  readonly tree: RealTree;
  readonly disks: WorkDisks;
  readonly kept: KeptFiles;
  readonly calls: SwitchCalls;
}

/** Errors of `rmdir` for a folder that the user still needs. */
const STILL_USED: ReadonlySet<string> = new Set(['ENOTEMPTY', 'EEXIST', 'EBUSY', 'ENOENT']);

export class TreeChange {
  readonly #change: Change;
  readonly #options: ChangeOptions;
  /** Paths that the new version needs. */
  readonly #reserved: ReadonlySet<string>;
  /** The databases whose companions are in the change, each with its files in there, itself first. */
  readonly #databases: ReadonlyMap<string, Displaced[]>;

  constructor(change: Change, options: ChangeOptions) {
    this.#change = change;
    this.#options = options;
    this.#reserved = new Set([...change.newFolders, ...change.arriving.map(({ path }) => path)]);
    this.#databases = databasesIn(change);
  }

  /** False if `remove` has nothing to do. */
  get hasRemovals(): boolean {
    return this.#change.leaving.length + this.#change.goneFolders.length + this.#databases.size > 0;
  }

  /** The first step. It must not run again after `add` has begun: some disks take a new name for an old one. */
  remove(): void {
    const { tree } = this.#options;
    this.#unlockFolders();
    for (const [database, members] of this.#databases) this.#removeDatabase(database, members);
    for (const leaving of this.#change.leaving) this.#leave(leaving);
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
    const { tree, kept } = this.#options;
    this.#unlockFolders();
    const modes = new Map(folders.map(({ path, mode }) => [path, mode === undefined ? mode : mode | 0o700]));
    for (const path of newFolders) kept.makeFolder(tree, path, modes.get(path), this.#reserved);
    for (const arrival of arriving) this.#arrive(arrival);
  }

  #leave(leaving: Displaced): void {
    const { tree } = this.#options;
    this.#judgeRetired(leaving);
    const there = tree.lstat(leaving.path);
    this.#requireMovable(leaving.path, there);
    this.#keepIfInUse(leaving);
    if (there?.isDirectory() !== false || !this.#keepUnlessOld(leaving)) return;
    this.#moveAway(leaving.path, this.#slot(leaving));
    this.#judgeRetired(leaving);
  }

  #moveAway(path: string, slot: string): void {
    try {
      rename(this.#options.tree.at(path), slot);
    } catch (error) {
      // A program on Windows has it open.
      throw codeOf(error) === 'EBUSY' ? fileOpen(path, error) : error;
    }
  }

  /** All files of a database with published companions leave before any new one arrives, so none meets a stranger. */
  #removeDatabase(path: string, members: readonly Displaced[]): void {
    const { tree, disks, kept } = this.#options;
    const arrival = members.find((each): each is ArrivingFile => each.path === path && 'staged' in each);
    this.#requireMovable(path, tree.lstat(path), arrival && disks.stagedPath(path, arrival.staged));
    const companions = presentCompanions(tree, path);
    const isOld = (each: string) => {
      const there = tree.lstat(each);
      if (!there?.isFile()) return true;
      return members.some((old) => old.path === each && hasMark(markedEntry(tree.at(each), there), old.mark));
    };
    // A lone companion may be left from a run that was interrupted after it had renamed the database.
    const isBegun = kept.list(tree).some((each) => each.path === path);
    if (companions.length > 0 && (isBegun || ![path, ...companions].every(isOld))) {
      kept.keepDatabase(tree, { path, why: members[0].why, reserved: this.#reserved });
    }
    // The database comes last, as it must have no companion then.
    for (const member of members.toReversed()) this.#leave(member);
  }

  /** A program may have connected since the plan, above all if the switch was interrupted. */
  #requireMovable(path: string, there: BigIntStats | undefined, successor?: string): void {
    const { tree, calls } = this.#options;
    if (there?.isFile() && mayBeDatabase(Number(there.size))) requireMovable(tree.at(path), successor, calls);
  }

  /** A database is the user's while it has a companion of theirs, even if its own bytes are still the published ones. */
  #keepIfInUse({ path, why }: Displaced): void {
    const { tree, kept } = this.#options;
    if (presentCompanions(tree, path).every((each) => this.#reserved.has(each))) return;
    kept.keepDatabase(tree, { path, why, reserved: this.#reserved });
  }

  #unlockFolders(): void {
    const { tree } = this.#options;
    for (const { path } of this.#change.folders) {
      const there = tree.contains(path) ? tree.lstat(path) : undefined;
      if (there?.isDirectory()) unlock(tree.at(path), there);
    }
  }

  #arrive(arrival: ArrivingFile): void {
    const { tree, disks, kept } = this.#options;
    const { path } = arrival;
    const staged = disks.stagedPath(path, arrival.staged);
    const fresh = lstat(staged);
    if (fresh) {
      kept.makeFolder(tree, parentOf(path), undefined, this.#reserved);
      const there = tree.lstat(path);
      if (!isSameEntry(fresh, there)) {
        // An interrupted run may have left a second name of the new file, or of the old one.
        const left = this.#retired(arrival).lstat(slotOf(arrival));
        if (isSameEntry(left, fresh) || isSameEntry(left, there)) unlinkSync(this.#slot(arrival));
        this.#judgeRetired(arrival);
        this.#requireMovable(path, there, staged);
        this.#replace(staged, arrival);
      }
      if (lstat(staged)) unlinkSync(staged);
    }
    this.#judgeRetired(arrival);
  }

  /**
   * Never renames onto the old file. That would lose what the user has saved since the last stat, and on SMB it deletes
   * an open file. So without an exchange, the path is empty for a moment.
   */
  #replace(staged: string, arrival: ArrivingFile): void {
    this.#keepIfInUse(arrival);
    if (this.#keepUnlessOld(arrival)) {
      const slot = this.#slot(arrival);
      if (lstat(slot)) unlinkSync(slot);
      if (this.#exchange(staged, arrival.path, slot)) return;
      this.#moveAway(arrival.path, slot);
    }
    this.#moveToFreePath(staged, arrival.path);
  }

  /** Puts the staged file at a path, and the old one into the slot, in one step. @returns false if the disk cannot */
  #exchange(staged: string, path: string, slot: string): boolean {
    const { tree, calls } = this.#options;
    if (!calls.exchange || !tryLink(staged, slot)) return false;
    if (calls.exchange(slot, tree.at(path))) return true;
    unlinkSync(slot);
    return false;
  }

  /** @throws an error with the code EEXIST if the user has just created a file there */
  #moveToFreePath(staged: string, path: string): void {
    const { tree, calls } = this.#options;
    const target = tree.at(path);
    if (tryLink(staged, target) || renameIfFree(staged, target, calls.renameNoReplace)) return;
    throw Object.assign(new Error(`${target} has just been created`), { code: 'EEXIST' });
  }

  /** Returns whether the entry at a path is the unchanged one of the old version. Anything else gets a new name. */
  #keepUnlessOld({ path, mark, why }: Displaced): boolean {
    const { tree, kept } = this.#options;
    const there = tree.lstat(path);
    if (!there) return false;
    if (hasMark(markedEntry(tree.at(path), there), mark)) return true;
    kept.keep(tree, { path, why: there.isDirectory() ? 'added' : why, reserved: this.#reserved });
    return false;
  }

  /** Gives a retired entry back to the user, unless it is the unchanged one of the old version. */
  #judgeRetired(displaced: Displaced): void {
    const { tree, kept } = this.#options;
    const { path, mark, why } = displaced;
    const retired = this.#retired(displaced);
    const slot = slotOf(displaced);
    const from = retired.at(slot);
    const there = retired.lstat(slot);
    if (!there || (mark !== undefined && markOf(from, there) === withoutStamp(mark))) return;
    kept.keep(tree, { from, path, why, reserved: this.#reserved });
  }

  /** Returns the place for what is retired from a path. */
  #slot(displaced: Displaced): string {
    const [retired, path] = [this.#retired(displaced), slotOf(displaced)];
    retired.makeFolder(parentOf(path));
    return retired.at(path);
  }

  #retired({ path, becomes }: Displaced): RealTree {
    return new RealTree(join(this.#options.disks.folderFor(path), becomes ? 'staged' : 'retired/files'));
  }
}

function databasesIn({ leaving, arriving }: Change): Map<string, Displaced[]> {
  const vacated = new Set(leaving.map(({ path }) => path));
  const all = [...leaving, ...arriving.filter(({ path }) => !vacated.has(path))];
  const databases = new Set(all.flatMap(({ path }) => databaseOf(path) ?? []));
  const databaseFor = ({ path }: Displaced) => databaseOf(path) ?? path;
  const members = all.filter((each) => databases.has(databaseFor(each)));
  members.sort((one, other) => one.path.length - other.path.length);
  return Map.groupBy(members, databaseFor);
}

/** Entries of the old version keep their paths. Only a journal with a `standIn` moves those of the user too. */
function slotOf({ path, mark, becomes }: Displaced): string {
  return becomes ?? (mark === undefined ? `.swarmkeeper-${hash('sha1', path)}` : path);
}

/** The last step: sets modes and times. @returns the paths for which that was refused */
export function applyAttributes({ files, folders, newFolders }: Change, tree: RealTree): string[] {
  const isRefused = (file: TouchedFile) => {
    const at = tree.at(file.path);
    const there = tree.lstat(file.path);
    // The user may have given it a second name since the plan.
    return there && markOf(at, there) === file.mark && (there.nlink > 1 || !setAttributes(at, file));
  };
  const refused = files.filter(isRefused).map(({ path }) => path);
  const areNew = new Set(newFolders);
  for (const { path, mode, mtimeUs } of folders.filter((each) => tree.isFolder(each.path)).reverse()) {
    // A new folder keeps what it has inherited, such as the setgid bit.
    const limited = mode !== undefined && areNew.has(path) ? Number(tree.lstat(path)?.mode) & (mode | 0o7000) : mode;
    if (!setAttributes(tree.at(path), { mode: limited, mtimeUs })) refused.push(path);
  }
  return refused;
}
