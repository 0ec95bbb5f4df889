// A name that only changes its case is a new name, even on a disk that ignores case. A file with another hard link keeps
// its mode and time; if the publisher changes these, a copy replaces it.

import { MODE_BITS } from '../../../peer/base/manifest/manifest.ts';
import { FOLDER_MARK, linkMark, type WantedAttributes } from '../../../peer/disk/real-tree.ts';
import { parentOf, withParents } from '../../../peer/disk/slashed-paths.ts';
import type { TreeFolder, TreeLink } from '../../../peer/disk/tree/tree.ts';
import { isPublishers } from '../../../peer/store/ownership/owner.ts';
import { modeOfCopy } from '../../../peer/store/pieces/source-attributes.ts';
import { currentUmask } from '../../../runtime/files/umask.ts';
import type { ArrivingFile, Change, Displaced, Touched, TouchedFile } from '../switch/change.ts';
import { hasMark, stampedMark } from '../work-folders/stamps.ts';
import type { VersionTree } from '../work-folders/version-folders.ts';
import type { Delta } from './delta.ts';
import type { LiveFiles } from './live-files.ts';
import type { LiveVersion } from './live-version.ts';
import type { LocalVersion } from './local-version.ts';
import { isCachePath, isProgramCache } from './program-caches.ts';
import type { StagedFiles } from './staged-files.ts';
import type { StagedTree } from './staged-links.ts';
import type { WithheldCopies } from './withheld-copies.ts';

/**
 * Where a file of the next version is.
 * - `live`: at its path already.
 * - `staged`: among the staged files.
 * - `partial`: there too, but it is unwanted, and keeps a temporary name.
 * - undefined: nowhere. If the user has edited it, the edit stays.
 */
export type FileLocation = 'live' | 'staged' | 'partial' | undefined;

/** By file index, for the files of the delta, in order. */
export type Locations = ReadonlyMap<number, FileLocation>;

export interface PlanOptions {
  readonly delta: Delta;
  readonly live: LiveFiles;
  readonly old: LiveVersion;
  readonly next: LocalVersion;
  readonly files: StagedFiles;
  readonly withheld: WithheldCopies;
  readonly isAtomic: boolean;
}

/** Without these rights, the peer could neither verify the files in a folder nor pass them on. */
const OWNER_ENTERS = 0o500;
const EXECUTE_BITS = 0o111;
const WRITE_BITS = 0o222;

/** Decides what a switch does, from the two versions and from what is in the live folder. It changes nothing. */
export class ChangePlan {
  readonly #options: PlanOptions;
  /** The paths of the rewritten caches that `change` retires as if they were the old version's. */
  readonly caches: string[] = [];
  readonly #umask = currentUmask();
  readonly #oldFolders: ReadonlyMap<string, TreeFolder>;
  readonly #oldLinks: ReadonlyMap<string, TreeLink>;
  /** The files that the switch renames, by their old paths. */
  #moving = new Map<string, Displaced>();

  constructor(options: PlanOptions) {
    this.#options = options;
    ({ folders: this.#oldFolders, links: this.#oldLinks } = options.old.tree);
  }

  /** @param stays returns whether a file of the old version stays as the user has made it */
  change(
    locations: Locations,
    { folders: wanted, links, keptFolders, isFolder }: StagedTree,
    stays: (path: string) => boolean,
  ): Change {
    const { old, next, withheld } = this.#options;
    this.#moving = this.#moves(locations);
    const arriving: ArrivingFile[] = [];
    const files: TouchedFile[] = [];
    /** The links of the next version, and its files in the delta. */
    const occupied = new Set(links.keys());
    for (const [index, where] of locations) {
      if (where === undefined) continue;
      const path = where === 'partial' ? next.partPath(index) : next.pathOf(index);
      occupied.add(path);
      if (where === 'live') files.push(...this.#retouched(index));
      if (where === 'live' && this.#options.files.originOf(index) === path) continue;
      arriving.push({ ...this.#displaced(path), staged: this.#options.files.nameOf(index) });
    }
    for (const [path, staged] of links) if (staged !== undefined) arriving.push({ ...this.#displaced(path), staged });
    const needed = withParents([...wanted.keys(), ...keptFolders, ...new Set(occupied.values().map(parentOf))]);
    const leaving = [...this.#moving.values(), ...this.#leaving(occupied, stays)];
    const emptied = withParents(this.#knowsWhatIsGone ? [...this.#oldFolders.keys(), ...withheld.earlier.keys()] : []);
    for (const path of withParents(leaving.map((each) => parentOf(each.path)))) emptied.add(path);
    const goneFolders = parentsFirst(emptied.difference(needed))
      .filter((path) => isFolder(path) && !withheld.stays(path) && (path !== old.savedAs || occupied.has(path)))
      .reverse();
    const newFolders = parentsFirst(needed.values().filter((path) => !isFolder(path)));
    const changed = [...leaving, ...arriving].map(({ path }) => parentOf(path));
    const touched = withParents([...changed, ...goneFolders, ...newFolders, ...this.#withOtherAttributes(wanted)]);
    const { folderOwner } = old;
    const isOwn = (path: string) => folderOwner === 'peer' || (folderOwner === 'lent' && path !== old.savedAs);
    const folders = parentsFirst(touched).map((path) => this.#folder(path, wanted.get(path), isOwn(path)));
    return { leaving, goneFolders, newFolders, arriving, files, folders };
  }

  /**
   * Returns all entries of the next version and the withheld copies, for a folder of its own.
   * @param stagedPath see `WorkDisks`
   */
  whole(locations: Locations, tree: StagedTree, stagedPath: (path: string, name: string) => string): VersionTree {
    const { live, next, files, withheld } = this.#options;
    const kept = Map.groupBy(withheld.unedited(), (path) => live.seen(path)!.kind === 'folder');
    const whereIs = (index: number) =>
      locations.get(index) === 'live' ? live.at(files.originOf(index)) : files.pathOf(index);
    const entries = [
      ...next.indexes.map((index) => [next.pathOf(index), whereIs(index)] as const),
      ...[...tree.links].map(([path, name]) => [path, name ? stagedPath(path, name) : live.at(path)] as const),
      ...(kept.get(false) ?? []).map((path) => [path, live.at(path)] as const),
    ];
    const folders = [...tree.folders.keys(), ...(kept.get(true) ?? []), ...entries.map(([path]) => parentOf(path))];
    const attributesOf = (path: string) => (withheld.stays(path) ? live.seen(path) : tree.folders.get(path));
    return { entries, folders: parentsFirst(withParents(folders)).map((path) => newFolder(path, attributesOf(path))) };
  }

  /**
   * Returns whether a file that has the right bytes must be replaced anyway: a new mode or time would reach its other
   * names.
   */
  needsCopy(index: number): boolean {
    const { live, old, next, files, isAtomic } = this.#options;
    const origin = files.originOf(index);
    const seen = live.seen(origin)!;
    const oldIndex = old.indexOf(origin);
    // A part has neither its final mode nor a place in the previous version.
    if (oldIndex === undefined && origin !== next.pathOf(index)) return true;
    // Versions share only the publisher's files.
    if (isAtomic && (oldIndex === undefined || !isPublishers(old.ownerOf(oldIndex, seen)))) return true;
    return (isAtomic || seen.links > 1) && this.#retouched(index).length > 0;
  }

  /** Returns what a staged file must have. Without a manifest, it keeps the mode of the file that it replaces. */
  attributesOf(index: number): WantedAttributes & { readonly mode: number } {
    const { live, next, isAtomic } = this.#options;
    const { manifest } = next;
    const umask = isAtomic ? this.#umask | WRITE_BITS : this.#umask;
    if (manifest) return { mode: modeOfCopy(manifest.modes[index], umask), mtimeUs: manifest.mtimesUs[index] };
    const there = live.seen(next.pathOf(index));
    const mode = (there?.kind === 'file' ? there.mode : 0o666) & ~EXECUTE_BITS;
    return { mode: modeOfCopy(next.info.files.isExecutable(index) ? mode | ((mode & 0o444) >> 2) : mode, umask) };
  }

  /** Returns whether this peer wrote a file of the next version that is at its path already. */
  isMade(index: number): boolean {
    const { old, files } = this.#options;
    const oldIndex = old.indexOf(files.originOf(index));
    return oldIndex !== undefined && old.hasMade(oldIndex);
  }

  /**
   * Without a manifest, nothing says that a folder or link of the old manifest is gone, unless it loses its files. But a
   * torrent lists all its links.
   */
  get #knowsWhatIsGone(): boolean {
    const { old, next } = this.#options;
    return next.manifest !== undefined || old.info.linkTargets !== undefined;
  }

  #moves(locations: Locations): Map<string, Displaced> {
    const { live, next, files } = this.#options;
    const moves = new Map<string, Displaced>();
    for (const [index, where] of locations) {
      const path = files.originOf(index);
      if (where !== 'live' || path === next.pathOf(index)) continue;
      moves.set(path, { path, mark: live.seen(path)!.mark, why: 'edited', becomes: files.nameOf(index) });
    }
    return moves;
  }

  #displaced(path: string): Displaced {
    const { live, old, withheld } = this.#options;
    const copy = withheld.earlier.get(path);
    // A folder leaves only once it is empty, because the user may have put files there.
    if (copy && copy.mark !== FOLDER_MARK) {
      const now = live.statAgain(path);
      return { path, mark: now && hasMark(now, copy.mark) ? copy.mark : undefined, why: 'edited' };
    }
    const link = this.#oldLinks.get(path);
    if (link) return { path, mark: linkMark(link.target), why: 'edited' };
    const index = old.indexOf(path);
    const mayBeRetired = (index !== undefined || isCachePath(path)) && !this.#moving.has(path);
    // The last stat may be seconds old, and a mark does not show an edit that keeps the length and the time.
    const seen = mayBeRetired ? live.statAgain(path) : undefined;
    if (!seen) return { path, why: 'added' };
    const owner = index === undefined ? 'user' : old.ownerOf(index, seen);
    const isCache = !isPublishers(owner) && isProgramCache(live, path, seen);
    if (isCache) this.caches.push(path);
    const mark = (isCache || isPublishers(owner)) && { mark: stampedMark(seen) };
    return { path, ...mark, why: owner === 'user' ? 'added' : 'edited' };
  }

  #leaving(occupied: ReadonlySet<string>, stays: (path: string) => boolean): Displaced[] {
    const { live, old, next, delta, withheld } = this.#options;
    const leaving: Displaced[] = [];
    const consider = (path: string) => {
      if (occupied.has(path) || stays(path) || (live.seen(path)?.kind ?? 'folder') === 'folder') return;
      const displaced = this.#displaced(path);
      // What the user brought stays as it is. So does an edit of a file that the next version has, but does not bring.
      const isGone = displaced.why === 'edited' && next.indexOf(path) === undefined;
      if (displaced.mark !== undefined || isGone) leaving.push(displaced);
    };
    const mayHaveParts = !old.isComplete || old.unwanted.count > 0;
    for (const index of delta.oldIndexes) {
      consider(old.pathOf(index));
      const part = mayHaveParts ? old.ownPart(index) : undefined;
      if (part?.kind === 'file' && !occupied.has(old.partPath(index))) {
        const mark = old.isMarkedEdited(index) ? undefined : part.mark;
        leaving.push({ path: old.partPath(index), mark, why: 'edited' });
      }
    }
    for (const path of withheld.earlier.keys()) consider(path);
    if (this.#knowsWhatIsGone) for (const path of this.#oldLinks.keys()) consider(path);
    return leaving;
  }

  /** Only what the publisher has changed is set, so that a mode that the user has chosen stays. */
  #retouched(index: number): TouchedFile[] {
    const { live, old, next, files } = this.#options;
    const path = next.pathOf(index);
    const origin = files.originOf(index);
    if (old.isBrought(origin)) return [];
    const oldIndex = old.indexOf(origin)!;
    const before = old.record.isApplied ? old.manifest : undefined;
    const after = next.manifest;
    const hasOtherMode = after
      ? before?.modes[oldIndex] !== after.modes[index]
      : old.info.files.isExecutable(oldIndex) !== next.info.files.isExecutable(index);
    const hasOtherTime = after !== undefined && before?.mtimesUs[oldIndex] !== after.mtimesUs[index];
    if (!hasOtherMode && !hasOtherTime) return [];
    const seen = live.seen(origin)!;
    const wanted = this.attributesOf(index);
    const mode = hasOtherMode && seen.mode !== wanted.mode ? wanted.mode : undefined;
    const mtimeUs = hasOtherTime && seen.mtimeUs !== wanted.mtimeUs ? wanted.mtimeUs : undefined;
    return mode === undefined && mtimeUs === undefined ? [] : [{ path, mark: seen.mark, mode, mtimeUs }];
  }

  #withOtherAttributes(folders: StagedTree['folders']): string[] {
    const { old } = this.#options;
    const isOther = ([path, { mode, mtimeUs }]: [string, TreeFolder]) => {
      const before = old.record.isApplied ? this.#oldFolders.get(path) : undefined;
      return before?.mode !== mode || before?.mtimeUs !== mtimeUs;
    };
    return [...folders].filter(isOther).map(([path]) => path);
  }

  #folder(path: string, after: TreeFolder | undefined, isOwnFolder: boolean): Touched {
    const { live, old } = this.#options;
    const seen = live.seen(path);
    const before = this.#oldFolders.get(path);
    const allowed = (mode: number) => (mode & MODE_BITS & ~this.#umask) | OWNER_ENTERS;
    if (seen?.kind !== 'folder') return newFolder(path, after);
    if (after?.mode === undefined || !isOwnFolder) return { path, mode: seen.mode };
    if (old.record.isApplied && before?.mode === after.mode) return { path, mode: seen.mode, mtimeUs: after.mtimeUs };
    // If the user has closed a folder, it stays closed.
    const isAsApplied = before?.mode !== undefined && (seen.mode & MODE_BITS) === allowed(before.mode);
    const mode = isAsApplied ? allowed(after.mode) : seen.mode & (after.mode | OWNER_ENTERS);
    return { path, mode: (seen.mode & ~MODE_BITS) | mode, mtimeUs: after.mtimeUs };
  }
}

function newFolder(path: string, source: Omit<TreeFolder, 'path'> | undefined): Touched {
  if (source?.mode === undefined) return { path };
  return { path, mode: (source.mode & MODE_BITS) | OWNER_ENTERS, mtimeUs: source.mtimeUs };
}

function parentsFirst(paths: Iterable<string>): string[] {
  return [...paths].sort();
}
