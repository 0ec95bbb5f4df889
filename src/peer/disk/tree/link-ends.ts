// Follows the links of a copy. A stranger chooses them, so the work must grow only with their total length: the disk is asked once
// about each entry and never about one below a missing one, and each link is followed once, however many others lead through it.

import { lstatSync, readlinkSync } from 'node:fs';
import { join, parse, sep } from 'node:path';
import type { Steps } from '../../../runtime/steps.ts';

const SEPARATOR = sep === '/' ? '/' : /[\\/]/;

/** What will be at a path of the copy, in place of what the disk has there now. */
export interface PlannedEntry {
  /** Names inside the content's folder. */
  readonly path: readonly string[];
  /** Of a link. Undefined for a file, a new folder, or nothing. */
  readonly target?: string | undefined;
}

interface Entry {
  /** Undefined for the root of a file system. */
  readonly folder: Entry | undefined;
  readonly isInCopy: boolean;
  /** Its absolute path if it is a folder on the disk, where its other entries are looked up. */
  fullPath?: string | undefined;
  /** Those that are known. */
  entries?: Map<string, Entry>;
  target?: string | undefined;
  /** Of a link. It is `circle` while the link is being followed, so that a way back to it ends. */
  end?: End | 'circle';
}

/** The last entry on a way, and the number of missing ones that follow it. */
interface End {
  readonly entry: Entry;
  readonly missing: number;
}

/** Remembers the disk, so use a new one after links were created or removed. */
export class LinkEnds {
  readonly #roots = new Map<string, Entry>();
  readonly #top: Entry;

  /** @param top the content's folder: absolute, without links */
  constructor(top: string) {
    const { root } = parse(top);
    const names = top.slice(root.length).split(sep);
    this.#top = names.reduce((folder, name, at) => {
      const entry = { folder, isInCopy: at === names.length - 1, fullPath: join(folder.fullPath!, name) };
      folder.entries = new Map([[name, entry]]);
      return entry;
    }, this.#root(root));
  }

  /** Call this before the first question. */
  plan({ path, target }: PlannedEntry): void {
    if (path.length > 0) Object.assign(this.#at(path), { fullPath: undefined, target });
  }

  /** Returns whether a link at this path would end outside the copy, even if nothing is there. A circle has no end. */
  *leadsOutside(path: readonly string[], target: string): Steps<boolean> {
    const link: Entry = { folder: this.#at(path.slice(0, -1)), isInCopy: true, target };
    // A chain can be longer than the call stack.
    const ways = [this.#follow(link)];
    while (ways.length > 0) {
      const next = ways.at(-1)!.next();
      if (next.done) ways.pop();
      else ways.push(this.#follow(next.value));
      yield;
    }
    return link.end !== 'circle' && !link.end!.entry.isInCopy;
  }

  /** Sets the end of a link. Yields each other link that must be followed first. */
  *#follow(link: Entry): Generator<Entry, void, void> {
    link.end = 'circle';
    const { root } = parse(link.target!);
    let [entry, missing] = [root === '' ? link.folder! : this.#root(root), 0];
    for (const name of link.target!.slice(root.length).split(SEPARATOR)) {
      if (name === '' || name === '.') continue;
      if (name === '..') {
        if (missing > 0) missing--;
        else entry = entry.folder ?? entry;
      } else if (missing > 0 || (entry.fullPath === undefined && !entry.entries?.has(name))) missing++;
      else {
        entry = entryIn(entry, name);
        if (entry.target === undefined) continue;
        if (!entry.end) yield entry;
        if (entry.end === 'circle') return;
        ({ entry, missing } = entry.end!);
      }
    }
    link.end = { entry, missing };
  }

  #at(path: readonly string[]): Entry {
    return path.reduce(entryIn, this.#top);
  }

  #root(fullPath: string): Entry {
    if (!this.#roots.has(fullPath)) this.#roots.set(fullPath, { folder: undefined, isInCopy: false, fullPath });
    return this.#roots.get(fullPath)!;
  }
}

function entryIn(folder: Entry, name: string): Entry {
  folder.entries ??= new Map();
  let entry = folder.entries.get(name);
  if (!entry) {
    entry = { folder, isInCopy: folder.isInCopy, ...(folder.fullPath && lstatEntry(join(folder.fullPath, name))) };
    folder.entries.set(name, entry);
  }
  return entry;
}

function lstatEntry(fullPath: string): Pick<Entry, 'fullPath' | 'target'> {
  try {
    const stats = lstatSync(fullPath, { throwIfNoEntry: false });
    if (stats?.isSymbolicLink()) return { target: readlinkSync(fullPath) };
    return stats?.isDirectory() ? { fullPath } : {};
  } catch {
    // The user's programs cannot get any further either.
    return {};
  }
}
