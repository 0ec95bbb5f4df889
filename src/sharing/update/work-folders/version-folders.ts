import {
  linkSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { withEnding } from '../../../bittorrent/repaired-paths.ts';
import { FileError } from '../../../peer/disk/file-layer.ts';
import { hiddenName, type Place, pathOfPlace } from '../../../peer/disk/place.ts';
import {
  FOLDER_MARK,
  isSameEntry,
  lstat,
  markOf,
  RealTree,
  type SwitchCalls,
  setAttributes,
  syncEntries,
  unlessUnsupported,
  type WantedAttributes,
} from '../../../peer/disk/real-tree.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { renamePatientlySync } from '../../../runtime/files/rename-patiently.ts';
import { replaceFileSync } from '../../../runtime/files/replace-file.ts';
import { syncFolder } from '../../../runtime/files/sync-to-disk.ts';
import { deleteTree, dissolveTree, knownEntries, type Marks, type Stranger, withNewMarks } from './hidden-tree.ts';
import type { KeptFiles } from './kept-files.ts';
import { asBytes } from './raw-names.ts';
import { type ChangeMark, changedMark, EDITED_MARK } from './stamps.ts';
import { deleteWhatIsPossible, Trash } from './trash.ts';
import { openOwnFolder } from './work-disks.ts';

const NUMBER = /^[1-9]\d*$/;

export interface VersionTree {
  /** Each after its parent. */
  readonly folders: readonly (WantedAttributes & { readonly path: string })[];
  /** Its files and links, and where each one is now. */
  readonly entries: readonly (readonly [path: string, from: string])[];
}

/**
 * The versions of a place with `--atomic`. Its path is a link such as `.swarmkeeper-versions-lesson/3/lesson`, and a
 * version is never changed once it is shown. Versions share their unchanged files through hard links.
 */
export class VersionFolders {
  readonly #place: Place;
  readonly #name: string;
  readonly #path: string;

  constructor(place: Place) {
    this.#place = place;
    this.#name = hiddenName(place, 'versions');
    this.#path = join(place.folder, this.#name);
  }

  /** The number of the version that the link leads to; undefined if the path is no such link. */
  get shown(): number | undefined {
    const link = pathOfPlace(this.#place);
    const target = lstat(link)?.isSymbolicLink() ? readlinkSync(link) : '';
    const number = target.split(/[\\/]/)[1] ?? '';
    return NUMBER.test(number) && join(this.targetOf(Number(number))) === join(target) ? Number(number) : undefined;
  }

  /** Returns the folder that is to a version what the download folder is to an ordinary download. */
  folderOf(number: number): string {
    return join(this.#path, String(number));
  }

  /** Returns the path of a version's file or folder in the download folder. */
  targetOf(number: number): string {
    return `${this.#name}/${number}/${this.#place.savedAs}`;
  }

  /** Refuses a place that cannot have such versions. @throws {FileError}; the system's error */
  requirePossible(): void {
    const path = pathOfPlace(this.#place);
    if (this.shown !== undefined) return;
    if (lstat(path))
      throw new FileError(
        'FOLDER_EXISTS',
        path,
        `${path} exists, and --atomic needs its name for a link; move it away`,
      );
    mkdirSync(this.#place.folder, { recursive: true });
    openOwnFolder(this.#path, 0o777);
    const trial = join(this.#path, 'trial');
    deleteTree(trial);
    mkdirSync(trial);
    writeFileSync(join(trial, 'file'), '');
    const hasLinks = [linkSync, symlinkSync].every((link, at) =>
      unlessUnsupported(() => link(join(trial, 'file'), join(trial, String(at)))),
    );
    deleteTree(trial);
    if (readdirSync(this.#path).length === 0) rmdirSync(this.#path);
    if (hasLinks) return;
    throw new FileError('UNWRITABLE', path, `the disk of ${path} lacks the links that --atomic needs; choose another`);
  }

  /** Builds the folder of a version, durably. Its files must be durable and read-only. @returns its number */
  build({ folders, entries }: VersionTree, calls: SwitchCalls): number {
    openOwnFolder(this.#path, 0o777);
    const number = Math.max(0, ...this.numbers()) + 1;
    const tree = new RealTree(this.folderOf(number));
    mkdirSync(tree.at(''));
    for (const { path, mode = 0o777 } of folders) mkdirSync(tree.at(path), mode | 0o700);
    const marks: Marks = entries.map(([path, from]) => {
      const stats = lstatSync(from, { bigint: true });
      if (stats.isFile()) linkSync(from, tree.at(path));
      else {
        symlinkSync(readlinkSync(from), tree.at(path));
        setAttributes(tree.at(path), { mtimeUs: Number(stats.mtimeNs / 1_000n) });
      }
      return [path, markOf(from, stats)];
    });
    for (const { path, mode = 0o777, mtimeUs } of folders.toReversed()) {
      const created = Number(lstat(tree.at(path))!.mode);
      setAttributes(tree.at(path), { mode: created & (mode | 0o7000) & ~0o222, mtimeUs });
    }
    replaceFileSync(
      this.marksFile(number),
      JSON.stringify([...marks, ...folders.map(({ path }) => [path, FOLDER_MARK])]),
    );
    syncEntries([...folders.map(({ path }) => tree.at(path)), tree.at(''), this.#path], calls);
    return number;
  }

  /** Returns the entries that a version was built with. */
  marksOf(number: number): Marks | undefined {
    const path = this.marksFile(number);
    return lstat(path) && JSON.parse(readFileSync(path, 'utf8'));
  }

  /** Takes note of files in the shown version that the user has edited, even if their marks do not tell. */
  disown(paths: readonly string[]): void {
    const { shown } = this;
    const edited = new Set(paths);
    if (shown === undefined || edited.size === 0) return;
    this.#rewriteMarks(shown, (path, mark) => (edited.has(path) ? EDITED_MARK : mark));
  }

  /** Changes the marks of all versions that are not shown. */
  changeHiddenMarks(change: ChangeMark): void {
    const { shown } = this;
    for (const number of this.numbers().filter((each) => each !== shown)) {
      const tree = new RealTree(this.folderOf(number));
      this.#rewriteMarks(number, (path, mark) => changedMark(tree, { path, version: number }, mark, change));
    }
  }

  #rewriteMarks(number: number, newMark: (path: string, mark: string) => string): void {
    const changed = withNewMarks(this.marksOf(number) ?? [], newMark);
    if (changed) replaceFileSync(this.marksFile(number), JSON.stringify(changed));
  }

  /** Switches the link. */
  show(number: number, kept: KeptFiles): void {
    const link = pathOfPlace(this.#place);
    const next = join(this.#path, 'link');
    removeFile(next);
    symlinkSync(this.targetOf(number), next);
    if (lstat(link) && this.shown === undefined)
      kept.keep(new RealTree(this.#place.folder), { path: this.#place.savedAs, why: 'added' });
    renamePatientlySync(next, link);
    syncFolder(this.#place.folder);
  }

  /** Deletes the versions whose building was interrupted. */
  dropUnfinished(): void {
    const { shown } = this;
    for (const number of this.numbers())
      if (number !== shown && !lstat(this.marksFile(number))) deleteTree(this.folderOf(number));
  }

  /**
   * Deletes the versions that are not shown. What the user has put there despite their modes moves beside the link,
   * into a folder that is private, because it may have been in one that is.
   * @param stays tells which ones keep the publisher's entries
   */
  dropOthers(kept: KeptFiles, stays: (number: number) => boolean): void {
    const { shown } = this;
    const beside = new RealTree(this.#place.folder);
    const live = new RealTree(this.folderOf(shown ?? 0));
    const yours = withEnding(this.#place.savedAs, ' (yours)', false);
    const trash = new Trash(this.#path);
    for (const number of this.numbers().filter((each) => each !== shown)) {
      const rescue = ({ from, path, why, stats }: Stranger) => {
        // The shown version shares only files with the published bytes.
        if (isSameEntry(stats, live.lstat(path))) return stays(number) ? undefined : removeFile(from);
        const slash = path.indexOf('/');
        if (slash >= 0) kept.makeFolder(beside, yours, PRIVATE_FOLDER);
        kept.keep(beside, { from, path, why, near: slash < 0 ? path : yours + path.slice(slash) });
      };
      const known = knownEntries(this.marksOf(number) ?? []);
      dissolveTree(this.folderOf(number), known, rescue, stays(number) ? undefined : trash);
      if (!stays(number)) removeFile(this.marksFile(number));
    }
    trash.empty();
  }

  /** Deletes the link and all versions. */
  remove(kept: KeptFiles): void {
    if (this.shown !== undefined) removeFile(pathOfPlace(this.#place));
    this.dropOthers(kept, () => false);
    deleteWhatIsPossible(asBytes(this.#path));
  }

  /** A version without this file was never shown. */
  marksFile(number: number): string {
    return `${this.folderOf(number)}.json`;
  }

  numbers(): number[] {
    if (!lstat(this.#path)) return [];
    openOwnFolder(this.#path, 0o777);
    return readdirSync(this.#path)
      .filter((name) => NUMBER.test(name))
      .map(Number);
  }
}
