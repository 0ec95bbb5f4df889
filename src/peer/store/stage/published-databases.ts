import { companionsOf, databaseOf } from '../../disk/work-folders/database-files.ts';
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
    const old = this.#old;
    const path = this.#next.pathOf(index);
    if (!this.has(path)) return undefined;
    const isRepublished = (member: string) => {
      const own = old.indexOf(member);
      const theirs = this.#next.indexOf(member);
      return own === undefined || theirs === undefined ? own === theirs : old.isRepublished(own, this.#next, theirs);
    };
    const isEdited = (member: string) => this.#live.seen(member) !== undefined && this.#isModified(member);
    return membersOf(path).every(isRepublished) && membersOf(path).some(isEdited) && this.#isModified(path);
  }

  /** Returns the files that could stay, but must be replaced because another file of their database is. */
  replacedWithOthers(locations: Locations): number[] {
    const changes = (path: string) => {
      const index = this.#next.indexOf(path);
      return index === undefined ? this.#old.indexOf(path) !== undefined : locations.get(index) === 'staged';
    };
    const changing = [...this.#databases].map(membersOf).filter((members) => members.some(changes));
    const indexes = changing.flat().flatMap((path) => this.#next.indexOf(path) ?? []);
    return indexes.filter((index) => locations.get(index) === 'live');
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
