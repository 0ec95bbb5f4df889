// Gives a copy the folders and links of its source. They come from a stranger: README.md lists what must hold whatever they are.

import { lstatSync, lutimesSync, mkdirSync, renameSync, symlinkSync, unlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isStorable } from '../../../bittorrent/torrent-paths.ts';
import { systemReason } from '../../../runtime/file-problem.ts';
import { fileTime } from '../../../runtime/file-time.ts';
import { syncFolder } from '../../../runtime/sync-to-disk.ts';
import { currentUmask } from '../../../runtime/umask.ts';
import { fileError } from '../../store/disk-errors.ts';
import { LOCAL_PATHS } from '../../store/local-paths.ts';
import { type ManifestFolder, type ManifestLink, MODE_BITS } from '../manifest/manifest.ts';
import { CopyFolder, type Found, HAS_MODES, Refusal, setFolderMode, type TreePlace, targetOf } from './copy-folder.ts';
import { plainTarget } from './link-target.ts';
import { isOwnName } from './own-names.ts';
import { namesBelow, realPlace } from './source-links.ts';
import type { NotCopied, Tree } from './tree.ts';
import { keyOf, wantedTree } from './wanted-tree.ts';

export type { TreePlace };

/** Without these rights, the peer could neither verify the files in a folder nor pass them on. */
const OWNER_ENTERS = 0o500;
const OWNER_WRITES = 0o200;
/** FAT stores times in steps of two seconds. */
const COARSEST_US = 2_000_000;
/** A new link has this name until it replaces the former one. */
const NEW_LINK = '.swarmkeeper-link';
/** With these errors, disks and systems say that they have no links, or none for this user. */
const NO_LINKS: ReadonlySet<string> = new Set(['EPERM', 'ENOSYS', 'ENOTSUP', 'EOPNOTSUPP', 'EISDIR']);
/** With these, disks refuse a name in a folder that exists. */
const BAD_NAME: ReadonlySet<string> = new Set(['ENOENT', 'EINVAL', 'EILSEQ']);
const FULL: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT']);
const IN_THE_WAY = 'something else has its name';
const NOT_KEPT = 'this disk does not keep it';

/**
 * Creates the wanted folders and links, and gives them their modes and times. Call it after the files are complete, because each new
 * name changes the time of a folder. After a kill, call it again.
 * @param former the tree that was applied there before. Its links and empty folders are removed or replaced, unless the user changed them
 * @returns what the copy lacks
 * @throws {FileError} if the disk is full or fails
 */
export function applyTree(place: TreePlace, former: Tree = { folders: [], links: [] }): NotCopied[] {
  unlockFolders({ ...place, tree: former });
  unlockFolders(place);
  const [all, before] = [wantedTree(place.tree, place.files), wantedTree(former, place.files)];
  const copy = new CopyFolder(place);
  remove(copy, { folders: without(before.folders, all.folders), links: without(before.links, all.links) });
  return new Applying(copy, wantedTree(place.tree, place.files, place.unwanted), before).run();
}

/** Lets the owner write to this peer's folders that are read-only like their sources, until the next `applyTree`. */
export function unlockFolders(place: TreePlace): void {
  const locked = place.tree.folders.filter(({ mode }) => (mode & OWNER_WRITES) === 0);
  if (locked.length === 0 || !HAS_MODES) return;
  const copy = new CopyFolder(place);
  for (const { path } of wantedTree({ folders: locked, links: [] }, place.files).folders) {
    // The next write to the folder reports the problem.
    ifPossible(() => {
      const found = copy.find(path);
      if (!found.stats?.isDirectory() || !copy.isOurs(found)) return;
      setFolderMode(found.place, found.stats, modeOf(found) | OWNER_WRITES);
    });
  }
}

/** Removes this peer's links that still have their targets, and then its empty folders. Call it after the files are deleted. */
export function removeTree(place: TreePlace): void {
  unlockFolders(place);
  remove(new CopyFolder(place), wantedTree(place.tree, place.files));
}

function remove(copy: CopyFolder, { folders, links }: Tree): void {
  for (const link of links) ifPossible(() => copy.removeLink(link));
  for (const { path } of folders.toReversed()) ifPossible(() => copy.removeFolder(path));
}

class Applying {
  readonly #copy: CopyFolder;
  readonly #tree: Tree;
  readonly #former: Tree;
  readonly #notCopied: NotCopied[] = [];

  constructor(copy: CopyFolder, tree: Tree, former: Tree) {
    this.#copy = copy;
    this.#tree = tree;
    this.#former = former;
  }

  run(): NotCopied[] {
    const { folders, links } = this.#tree;
    const formerTargets = new Map(this.#former.links.map(({ path, target }) => [keyOf(path), target]));
    const formerModes = new Map(this.#former.folders.map(({ path, mode }) => [keyOf(path), mode]));
    const made = folders.filter((folder) => this.#try(folder, 'folder', () => this.#makeFolder(folder)));
    const linked = links.filter((link) =>
      this.#try(link, 'link', () => this.#makeLink(link, formerTargets.get(keyOf(link.path)))),
    );
    for (const link of linked) {
      if (!this.#try(link, 'link', () => this.#keepInside(link))) continue;
      this.#try(link, 'time', () => this.#setTime(link));
    }
    for (const folder of made.toReversed()) {
      this.#try(folder, 'mode', () => this.#setMode(folder, formerModes.get(keyOf(folder.path))));
      this.#try(folder, 'time', () => this.#setTime(folder));
    }
    if (made.length > 0) this.#sync();
    return this.#notCopied;
  }

  #makeFolder({ path, mode }: ManifestFolder): void {
    const { place, stats } = this.#copy.find(path);
    if (stats?.isDirectory()) return;
    if (stats) throw new Refusal(IN_THE_WAY);
    this.#requireHarmless(path);
    try {
      mkdirSync(place, (mode & MODE_BITS) | OWNER_ENTERS | OWNER_WRITES);
    } catch (cause) {
      if (!BAD_NAME.has((cause as NodeJS.ErrnoException).code ?? '')) throw cause;
      throw new Refusal('this disk does not allow its name', { cause });
    }
    this.#copy.created(place);
  }

  #makeLink({ path, target }: ManifestLink, formerTarget: string | undefined): void {
    const plain = plainTarget(target, path.length - 1);
    if (!plain || path.length === 0) throw new Refusal('it could lead outside the folder');
    if (!plain.names.every((name) => isStorable(name, LOCAL_PATHS))) {
      throw new Refusal('this system does not allow the name of its target');
    }
    const found = this.#copy.find(path);
    const { place, stats } = found;
    const there = targetOf(found);
    if (there === target) return;
    const isFormer = there !== undefined && there === formerTarget && this.#copy.isOurs(found);
    if (stats && !isFormer) throw new Refusal(IN_THE_WAY);
    this.#requireHarmless([...path, ...plain.names]);
    this.#requireInside(place, target);
    if (stats) replaceLink(target, place);
    else createLink(target, place);
    this.#copy.created(place);
  }

  /** A link that was created later may have completed a way to one of the user's links. */
  #keepInside(link: ManifestLink): void {
    try {
      this.#requireInside(this.#copy.find(link.path).place, link.target);
    } catch (error) {
      if (error instanceof Refusal) this.#copy.removeLink(link);
      throw error;
    }
  }

  /** The links of a tree stay inside by their form, but those that the user has there may lead anywhere. */
  #requireInside(place: string, target: string): void {
    const end = realPlace(join(dirname(place), target));
    if (end === undefined || namesBelow(this.#copy.top, end)) return;
    throw new Refusal('it would lead outside the folder, through a link that was there already');
  }

  /** Hidden entries can change what programs do, so the user's folder gets none, as it gets no hidden files (`OwnFiles`). */
  #requireHarmless(names: readonly string[]): void {
    if (names.some(isOwnName)) throw new Refusal('Swarmkeeper needs such names for itself');
    if (this.#copy.isOwn || !names.some((name) => name.startsWith('.'))) return;
    throw new Refusal('it is hidden or leads to something hidden, and this download did not create the folder');
  }

  #setMode({ path, mode }: ManifestFolder, formerMode: number | undefined): void {
    const found = this.#copy.find(path);
    if (!found.stats?.isDirectory()) return;
    if (!HAS_MODES) {
      // Only a private folder loses something.
      if ((mode & 0o007) === 0) throw new Refusal('Windows has no modes, so the folder may not be private');
      return;
    }
    const allowed = (source: number) => (source & MODE_BITS & ~currentUmask()) | OWNER_ENTERS;
    const now = modeOf(found);
    const isTooOpen = (current: number) => (current & ~(mode | OWNER_ENTERS)) !== 0;
    if (!this.#copy.isOurs(found)) {
      if (isTooOpen(now))
        throw new Refusal('this download did not create the folder, which is more open than its source');
      return;
    }
    // If the user has closed a folder, it stays closed.
    const isAsApplied = formerMode !== undefined && now === (allowed(formerMode) | OWNER_WRITES);
    const wanted = isAsApplied ? allowed(mode) : now & (mode | OWNER_ENTERS);
    if (wanted === now) return;
    ifPossible(() => setFolderMode(found.place, found.stats!, wanted));
    // Some disks report success and change nothing.
    if (modeOf(this.#copy.find(path)) !== wanted) throw new Refusal(NOT_KEPT);
  }

  #setTime({ path, mtimeUs }: ManifestFolder | ManifestLink): void {
    const found = this.#copy.find(path);
    const offUs = ({ stats }: Found) => (stats ? Math.abs(Number(stats.mtimeNs / 1_000n) - mtimeUs) : 0);
    if (offUs(found) === 0 || !this.#copy.isOurs(found)) return;
    ifPossible(() => lutimesSync(found.place, fileTime(mtimeUs), fileTime(mtimeUs)));
    if (offUs(this.#copy.find(path)) > COARSEST_US) throw new Refusal(NOT_KEPT);
  }

  #sync(): void {
    for (const folder of new Set([...this.#copy.changed, this.#copy.top])) {
      try {
        syncFolder(folder);
      } catch (error) {
        throw fileError(folder, error);
      }
    }
  }

  /** Returns whether it succeeded. One entry that cannot be created does not keep the others from arriving. */
  #try({ path }: ManifestFolder | ManifestLink, what: NotCopied['what'], act: () => void): boolean {
    try {
      act();
      return true;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === undefined) throw error;
      if (FULL.has(code)) throw fileError(join(this.#copy.top, ...path), error);
      this.#notCopied.push({ path: keyOf(path), what, reason: systemReason(error as Error) });
      return false;
    }
  }
}

function createLink(target: string, place: string): void {
  try {
    symlinkSync(target, place);
  } catch (cause) {
    if (!NO_LINKS.has((cause as NodeJS.ErrnoException).code ?? '')) throw cause;
    const why = HAS_MODES ? 'this disk cannot store links' : 'Windows allows links only in Developer Mode, and on NTFS';
    throw new Refusal(why, { cause });
  }
}

/** Programs see the former link or the new one at any moment. */
function replaceLink(target: string, place: string): void {
  const next = join(dirname(place), NEW_LINK);
  if (lstatSync(next, { throwIfNoEntry: false })?.isSymbolicLink()) unlinkSync(next);
  createLink(target, next);
  try {
    renameSync(next, place);
  } catch (error) {
    unlinkSync(next);
    throw error;
  }
}

function modeOf({ stats }: Found): number {
  return Number(stats?.mode ?? 0) & MODE_BITS;
}

function without<Entry extends ManifestFolder | ManifestLink>(all: readonly Entry[], kept: readonly Entry[]): Entry[] {
  const paths = new Set(all.length === 0 ? [] : kept.map(({ path }) => keyOf(path)));
  return all.filter(({ path }) => !paths.has(keyOf(path)));
}

/** For steps whose failure shows in what stays on the disk. */
function ifPossible(act: () => void): void {
  try {
    act();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
  }
}
