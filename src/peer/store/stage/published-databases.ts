import { companionsOf, databaseOf } from '../../disk/work-folders/database-files.ts';
import type { Delta } from './delta.ts';
import type { LiveFiles } from './live-files.ts';
import type { LiveVersion } from './live-version.ts';
import type { LocalVersion } from './local-version.ts';

/**
 * The databases that are published with a companion, because a program of the publisher has them open. A version
 * replaces all files of such a database, or none. The switch then keeps the user's together.
 */
export class PublishedDatabases {
  readonly #old: LiveVersion;
  readonly #next: LocalVersion;
  readonly #live: LiveFiles;
  readonly #databases: ReadonlySet<string>;

  constructor(old: LiveVersion, next: LocalVersion, live: LiveFiles, { companions }: Delta) {
    this.#old = old;
    this.#next = next;
    this.#live = live;
    this.#databases = new Set(companions.filter((path) => live.isCompanion(path)).map((path) => databaseOf(path)!));
  }

  /** Returns the paths of all files that belong together with this one; undefined if it is part of no such database. */
  membersOf(path: string): string[] | undefined {
    const database = databaseOf(path) ?? path;
    return this.#databases.has(database) ? [database, ...companionsOf(database)] : undefined;
  }

  /** Returns whether the user has changed a database, and the publisher has not. All its files then stay as they are. */
  hasOnlyOwnEdit(members: readonly string[]): boolean {
    const old = this.#old;
    const isRepublished = (path: string) => {
      const own = old.indexOf(path);
      const index = this.#next.indexOf(path);
      return own === undefined || index === undefined ? own === index : old.isRepublished(own, this.#next, index);
    };
    return members.every(isRepublished) && members.some((path) => this.#live.seen(path) && this.isModified(path));
  }

  /** Returns whether a file is not the old version's: the user has added, edited or deleted it. */
  isModified(path: string): boolean {
    const own = this.#old.indexOf(path);
    const seen = this.#live.seen(path);
    return own === undefined || !seen || this.#old.ownerOf(own, seen) === 'edited';
  }
}
