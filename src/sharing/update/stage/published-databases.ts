import { companionsOf, databaseOf, isScratchFile } from '../../../peer/disk/databases/database-files.ts';
import type { LiveFiles } from './live-files.ts';
import type { LiveVersion } from './live-version.ts';
import type { LocalVersion } from './local-version.ts';
import type { Locations } from './plan-change.ts';

/**
 * The databases that are published with a companion, because a program of the publisher has them open. A version
 * replaces all files of such a database, or none. The switch then keeps the user's together.
 */
export class PublishedDatabases {
  readonly #old: LiveVersion;
  readonly #next: LocalVersion;
  readonly #live: LiveFiles;
  readonly #databases: ReadonlySet<string>;

  /** @param companions see `Delta` */
  constructor(old: LiveVersion, next: LocalVersion, live: LiveFiles, companions: readonly string[]) {
    this.#old = old;
    this.#next = next;
    this.#live = live;
    this.#databases = new Set(companions.filter((path) => live.isCompanion(path)).map((path) => databaseOf(path)!));
  }

  /** Returns whether a file is part of one. */
  has(path: string): boolean {
    return this.#databases.has(databaseOf(path) ?? path);
  }

  /**
   * Returns whether a file of the next version stays as the user has made it, even deleted, because the user has
   * changed its database and the publisher has not. Returns undefined if the file is part of none.
   */
  hasOnlyOwnEdit(index: number): boolean | undefined {
    const path = this.#next.pathOf(index);
    if (!this.has(path)) return undefined;
    return this.isOnlyEdited(path) && (this.#isModified(path) || this.#isScratch(path));
  }

  /** Returns whether a file is part of a database that the user has changed, and the publisher has at most read. */
  isOnlyEdited(path: string): boolean {
    if (!this.has(path)) return false;
    const isAsBefore = (member: string) => this.#isRepublished(member) || this.#isScratch(member);
    const isEdited = (member: string) => this.#live.seen(member) !== undefined && this.#isModified(member);
    return membersOf(path).every(isAsBefore) && membersOf(path).some(isEdited);
  }

  /** Returns the files that could stay, but must be replaced because another file of their database is. */
  replacedWithOthers(locations: Locations, editsStay: boolean): number[] {
    const changes = (path: string) => {
      const index = this.#next.indexOf(path);
      if (index !== undefined) return locations.get(index) === 'staged';
      return this.#old.indexOf(path) !== undefined && !(editsStay && this.isOnlyEdited(path));
    };
    const changing = [...this.#databases].map(membersOf).filter((members) => members.some(changes));
    const indexes = changing.flat().flatMap((path) => this.#next.indexOf(path) ?? []);
    return indexes.filter((index) => locations.get(index) === 'live');
  }

  #isRepublished(path: string): boolean {
    const own = this.#old.indexOf(path);
    const theirs = this.#next.indexOf(path);
    if (own === undefined || theirs === undefined) return own === theirs;
    return this.#old.isRepublished(own, this.#next, theirs);
  }

  /** Returns whether a companion holds no data in either version. A torrent from elsewhere may list such files. */
  #isScratch(path: string): boolean {
    const bytes = Math.max(bytesIn(this.#old, path), bytesIn(this.#next, path));
    return isScratchFile(this.#live.at(path), bytes);
  }

  /** Returns whether a file is not the old version's: the user has added, edited or deleted it. */
  #isModified(path: string): boolean {
    const own = this.#old.indexOf(path);
    const seen = this.#live.seen(path);
    return own === undefined || !seen || this.#old.ownerOf(own, seen) === 'edited';
  }
}

/** Returns the paths of a database and of all its companions. @param path of any of them */
function membersOf(path: string): string[] {
  const database = databaseOf(path) ?? path;
  return [database, ...companionsOf(database)];
}

function bytesIn(version: LocalVersion, path: string): number {
  const index = version.indexOf(path);
  return index === undefined ? 0 : version.info.files.lengthOf(index);
}
