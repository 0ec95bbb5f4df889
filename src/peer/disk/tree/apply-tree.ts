// Gives a copy the folders and links of its source. They come from a stranger: README.md lists what must hold whatever they are.

import { closeSync, lstatSync, lutimesSync, mkdirSync, openSync, symlinkSync, unlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { systemReason } from '../../../runtime/files/file-problem.ts';
import { fileTime } from '../../../runtime/files/file-time.ts';
import { renamePatientlySync } from '../../../runtime/files/rename-patiently.ts';
import { syncFolder } from '../../../runtime/files/sync-to-disk.ts';
import { currentUmask } from '../../../runtime/files/umask.ts';
import type { Steps } from '../../../runtime/steps.ts';
import { MODE_BITS } from '../../base/manifest/manifest.ts';
import { COARSEST_US, HAS_MODES } from '../disk-attributes.ts';
import { fileError } from '../disk-errors.ts';
import { type FileCalls, SYNC_ALL_FROM } from '../disk-files.ts';
import { codeOf, orNothing } from '../system-errors.ts';
import { CopyFolder, type Found, Refusal, setFolderMode, type TreeRoot, targetOf } from './copy-folder.ts';
import { judgeLinks, judgeNames } from './judge-entries.ts';
import type { NotCopied, Tree, TreeFolder, TreeLink } from './tree.ts';
import { unchosenTargets } from './unchosen-targets.ts';
import { keyOf, wantedTree } from './wanted-tree.ts';

export type { TreeRoot };

type TreeEntry = TreeFolder | TreeLink;

/** Without these rights, the peer could neither verify the files in a folder nor pass them on. */
const OWNER_ENTERS = 0o500;
const OWNER_WRITES = 0o200;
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
export function* applyTree(
  root: TreeRoot,
  former: Tree = { folders: [], links: [] },
  calls: FileCalls = {},
): Steps<NotCopied[]> {
  yield* unlockFolders({ ...root, tree: former });
  yield* unlockFolders(root);
  const [all, before] = [wantedTree(root.tree, root.files), wantedTree(former, root.files)];
  const copy = new CopyFolder(root);
  const gone = { folders: yield* without(before.folders, all.folders), links: yield* without(before.links, all.links) };
  yield* remove(copy, gone);
  const failed = yield* new Applying(copy, calls).run(wantedTree(root.tree, root.files, root.unwanted), before);
  return [...failed, ...(yield* unchosenTargets(root, failed))];
}

/** Lets the owner write to this peer's folders that are read-only like their sources, until the next `applyTree`. */
export function* unlockFolders(root: TreeRoot): Steps {
  const locked = root.tree.folders.filter(({ mode }) => mode !== undefined && (mode & OWNER_WRITES) === 0);
  if (locked.length === 0 || !HAS_MODES) return;
  const copy = new CopyFolder(root);
  for (const { path } of wantedTree({ folders: locked, links: [] }, root.files).folders) {
    // The next write to the folder reports the problem.
    yield ifPossible(() => {
      const found = copy.find(path);
      if (!found.stats?.isDirectory() || !copy.isOurs(found)) return;
      setFolderMode(found.fullPath, found.stats, modeOf(found) | OWNER_WRITES);
    });
  }
}

/** Removes this peer's links that still have their targets, and then its empty folders. Call it after the files are deleted. */
export function* removeTree(root: TreeRoot): Steps {
  yield* unlockFolders(root);
  yield* remove(new CopyFolder(root), wantedTree(root.tree, root.files));
}

/** Returns the full paths of the links that `removeTree` removes. */
export function ownLinks(root: TreeRoot): string[] {
  const copy = new CopyFolder(root);
  return wantedTree(root.tree, root.files).links.flatMap((link) => orNothing(() => copy.ownLink(link)) ?? []);
}

function* remove(copy: CopyFolder, { folders, links }: Tree): Steps {
  for (const link of links) yield ifPossible(() => copy.removeLink(link));
  for (const { path } of folders.toReversed()) yield ifPossible(() => copy.removeFolder(path));
}

class Applying {
  readonly #copy: CopyFolder;
  readonly #calls: FileCalls;
  readonly #notCopied: NotCopied[] = [];

  constructor(copy: CopyFolder, calls: FileCalls) {
    this.#calls = calls;
    this.#copy = copy;
  }

  *run(tree: Tree, before: Tree): Steps<NotCopied[]> {
    const made = yield* this.#tryAll(tree.folders, 'folder', (folder) => this.#makeFolder(folder));
    yield* this.#tryAll(yield* this.#makeLinks(tree, before), 'time', (link) => this.#setTime(link));
    const former = yield* byPath(before.folders);
    for (const folder of made.toReversed()) {
      this.#try(folder, 'mode', () => this.#setMode(folder, former.get(keyOf(folder.path))?.mode));
      this.#try(folder, 'time', () => this.#setTime(folder));
      yield;
    }
    if (made.length > 0) yield* this.#sync();
    return this.#notCopied;
  }

  /** Returns the links that the copy has afterwards. */
  *#makeLinks(tree: Tree, before: Tree): Steps<TreeLink[]> {
    const former = yield* byPath(before.links);
    const formerTarget = ({ path }: TreeLink) => former.get(keyOf(path))?.target;
    const placed = yield* this.#tryAll(tree.links, 'link', (link) => this.#findFullPath(link, formerTarget(link)));
    const { top, allowsHidden } = this.#copy;
    const refused = yield* judgeLinks(placed, { top, allowsHidden, planned: placed });
    const linked = yield* this.#tryAll(placed, 'link', (link) => {
      this.#removeIfRefused(link, refused.get(link));
      this.#makeLink(link, formerTarget(link));
    });
    // Only the disk knows which names it takes for the same.
    const late = yield* judgeLinks(linked, { top, allowsHidden });
    return yield* this.#tryAll(linked, 'link', (link) => this.#removeIfRefused(link, late.get(link)));
  }

  #makeFolder({ path, mode = MODE_BITS }: TreeFolder): void {
    const { fullPath, stats } = this.#copy.find(path);
    if (stats?.isDirectory()) return;
    if (stats) throw new Refusal(IN_THE_WAY);
    const problem = judgeNames(path, this.#copy.allowsHidden);
    if (problem) throw new Refusal(problem);
    try {
      mkdirSync(fullPath, (mode & MODE_BITS) | OWNER_ENTERS | OWNER_WRITES);
    } catch (cause) {
      if (!BAD_NAME.has(codeOf(cause))) throw cause;
      throw new Refusal('this disk does not allow its name', { cause });
    }
    this.#copy.created(fullPath);
  }

  /** @throws {Refusal} unless the place of a link is free, or has this link or the former one */
  #findFullPath({ path, target }: TreeLink, formerTarget: string | undefined): Found {
    const found = this.#copy.find(path);
    const there = targetOf(found);
    const isFormer = there !== undefined && there === formerTarget && this.#copy.isOurs(found);
    if (found.stats && there !== target && !isFormer) throw new Refusal(IN_THE_WAY);
    return found;
  }

  #makeLink(link: TreeLink, formerTarget: string | undefined): void {
    const found = this.#findFullPath(link, formerTarget);
    if (targetOf(found) === link.target) return;
    if (found.stats) replaceLink(link.target, found.fullPath);
    else createLink(link.target, found.fullPath);
    this.#copy.created(found.fullPath);
  }

  #removeIfRefused(link: TreeLink, reason: string | undefined): void {
    if (reason === undefined) return;
    this.#copy.removeLink(link);
    throw new Refusal(reason);
  }

  #setMode({ path, mode }: TreeFolder, formerMode: number | undefined): void {
    if (mode === undefined) return;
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
    ifPossible(() => setFolderMode(found.fullPath, found.stats!, wanted));
    // Some disks report success and change nothing.
    if (modeOf(this.#copy.find(path)) !== wanted) throw new Refusal(NOT_KEPT);
  }

  #setTime({ path, mtimeUs }: TreeEntry): void {
    if (mtimeUs === undefined) return;
    const found = this.#copy.find(path);
    const offUs = ({ stats }: Found) => (stats ? Math.abs(Number(stats.mtimeNs / 1_000n) - mtimeUs) : 0);
    if (offUs(found) === 0 || !this.#copy.isOurs(found)) return;
    ifPossible(() => lutimesSync(found.fullPath, fileTime(mtimeUs), fileTime(mtimeUs)));
    if (offUs(this.#copy.find(path)) > COARSEST_US) throw new Refusal(NOT_KEPT);
  }

  *#sync(): Steps {
    const folders = new Set([...this.#copy.changed, this.#copy.top]);
    const areMany = folders.size >= SYNC_ALL_FROM;
    // Another disk may be mounted inside the copy.
    const syncedDevices = new Set<bigint>();
    for (const folder of folders) {
      try {
        const { dev } = lstatSync(folder, { bigint: true });
        if (areMany && !syncedDevices.has(dev) && syncDiskOf(folder, this.#calls)) syncedDevices.add(dev);
        if (!syncedDevices.has(dev)) syncFolder(folder);
      } catch (error) {
        throw fileError(folder, error);
      }
      yield;
    }
  }

  /** Returns the entries for which it succeeded. */
  *#tryAll<Entry extends TreeEntry>(
    all: readonly Entry[],
    what: NotCopied['what'],
    act: (entry: Entry) => void,
  ): Steps<Entry[]> {
    const done: Entry[] = [];
    for (const entry of all) {
      if (this.#try(entry, what, () => act(entry))) done.push(entry);
      yield;
    }
    return done;
  }

  /** Returns whether it succeeded. One entry that cannot be created does not keep the others from arriving. */
  #try({ path }: TreeEntry, what: NotCopied['what'], act: () => void): boolean {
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

/** @returns false if the system cannot sync a whole file system */
function syncDiskOf(folder: string, { syncFileSystem }: FileCalls): boolean {
  if (!syncFileSystem) return false;
  const fd = openSync(folder, 'r');
  try {
    return syncFileSystem(fd, folder);
  } finally {
    closeSync(fd);
  }
}

function createLink(target: string, fullPath: string): void {
  try {
    symlinkSync(target, fullPath);
  } catch (cause) {
    if (!NO_LINKS.has(codeOf(cause))) throw cause;
    const why = HAS_MODES ? 'this disk cannot store links' : 'Windows allows links only in Developer Mode, and on NTFS';
    throw new Refusal(why, { cause });
  }
}

/** Programs see the former link or the new one at any moment. */
function replaceLink(target: string, fullPath: string): void {
  const next = join(dirname(fullPath), NEW_LINK);
  if (lstatSync(next, { throwIfNoEntry: false })?.isSymbolicLink()) unlinkSync(next);
  createLink(target, next);
  try {
    renamePatientlySync(next, fullPath);
  } catch (error) {
    unlinkSync(next);
    throw error;
  }
}

function modeOf({ stats }: Found): number {
  return Number(stats?.mode ?? 0) & MODE_BITS;
}

function* byPath<Entry extends TreeEntry>(all: readonly Entry[]): Steps<Map<string, Entry>> {
  const entries = new Map<string, Entry>();
  for (const entry of all) {
    entries.set(keyOf(entry.path), entry);
    yield;
  }
  return entries;
}

function* without<Entry extends TreeEntry>(all: readonly Entry[], kept: readonly Entry[]): Steps<Entry[]> {
  const rest = yield* byPath(all);
  for (const { path } of all.length === 0 ? [] : kept) {
    rest.delete(keyOf(path));
    yield;
  }
  return [...rest.values()];
}

/** For steps whose failure shows in what stays on the disk. */
function ifPossible(act: () => void): void {
  try {
    act();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
  }
}
