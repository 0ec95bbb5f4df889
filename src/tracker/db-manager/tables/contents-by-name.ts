import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { CodedError } from '../../../runtime/coded-error.ts';
import type { Content } from '../../base/content.ts';
import type { ReadPage } from './select-contents.ts';

/**
 * Contents whose names may start with the same text. Each request reads all of them, so this is as many as on a page of
 * the list.
 */
export const MAX_PREFIX_MATCHES = 1_000;
/** Spellings of one name to follow. Anybody can announce more, to make a request expensive. */
const MAX_SPELLINGS = 8;
/** A letter with its accents. */
const LETTER = /\P{M}\p{M}*|\p{M}+/gu;
/** Sorts after every character of a name. */
const LAST_CHARACTER = '\u{10ffff}';

/**
 * Creates the index of names unless it exists. Ordinary clients send no names, so their contents are not in it. Snapshots
 * fit with it and without it.
 */
export function createNameIndex(db: DatabaseSync): void {
  db.exec(`CREATE INDEX IF NOT EXISTS SWARM_NAME ON SWARM (name) WHERE name IS NOT NULL`);
}

export class TooManyMatchesError extends CodedError<'TOO_MANY_MATCHES'> {
  override readonly name = 'TooManyMatchesError';

  constructor(name: string) {
    super(
      'TOO_MANY_MATCHES',
      `more than ${MAX_PREFIX_MATCHES} contents start with ${JSON.stringify(name)}; give more of the name, or the sha1`,
    );
  }
}

/**
 * Looks up names for `get NAME`. Unlike a search, this is always current, and its cost does not grow with the number of
 * contents.
 */
export class ContentsByName {
  readonly #starting: StatementSync;
  readonly #equal: StatementSync;
  readonly #longer: StatementSync;
  readonly #named: ReadPage;

  /** @param readPage from `preparePages` for the same connection */
  constructor(db: DatabaseSync, readPage: ReadPage) {
    this.#starting = db.prepare('SELECT name FROM SWARM WHERE name >= ? AND name < ? LIMIT ?');
    this.#equal = db.prepare('SELECT sha1 FROM SWARM WHERE name = ? LIMIT ?');
    this.#longer = db.prepare('SELECT sha1 FROM SWARM WHERE name > ? AND name < ? LIMIT ?');
    this.#named = readPage;
  }

  /**
   * Returns a page of the listed contents that have this name or, if there are none, whose names start with it. Ordered
   * by sha1.
   * @throws {TooManyMatchesError}
   */
  page(name: string, after: string, limit: number): Content[] {
    const spellings = this.#spellingsOf(name);
    const exists = spellings.some((each) => this.#named('', 1, each).length > 0);
    return (exists ? spellings : this.#namesStartingWith(name, spellings))
      .flatMap((each) => this.#named(after, limit, each) as Content[])
      .sort((a, b) => (a.sha1 < b.sha1 ? -1 : 1))
      .slice(0, limit);
  }

  /** Returns contents that have this name, and contents whose names start with it, whether they are listed or not. */
  sha1sOf(name: string, maxEqual: number, maxLonger: number): string[] {
    return this.#spellingsOf(name)
      .flatMap((each) => [
        ...this.#equal.all(each, maxEqual),
        ...this.#longer.all(each, each + LAST_CHARACTER, maxLonger),
      ])
      .map(({ sha1 }) => sha1 as string);
  }

  /**
   * Unicode can write a letter with an accent as one character or as several. Returns the ways in which known names
   * begin.
   */
  #spellingsOf(name: string): string[] {
    let spellings = [''];
    for (const [letter] of name.normalize().matchAll(LETTER)) {
      const forms = [...new Set([letter, letter.normalize('NFD')])];
      spellings = spellings.flatMap((start) => forms.map((form) => start + form));
      if (forms.length > 1) spellings = spellings.filter((each) => this.#names(each, 1).length > 0);
      spellings = spellings.slice(0, MAX_SPELLINGS);
    }
    return [...new Set([name, ...spellings])];
  }

  #namesStartingWith(name: string, spellings: readonly string[]): string[] {
    const names = spellings.flatMap((each) => this.#names(each, MAX_PREFIX_MATCHES + 1));
    if (names.length > MAX_PREFIX_MATCHES) throw new TooManyMatchesError(name);
    // Written as two characters, é starts with e.
    return [...new Set(names)].filter((each) => each.normalize().startsWith(name.normalize()));
  }

  #names(start: string, limit: number): string[] {
    return this.#starting.all(start, start + LAST_CHARACTER, limit).map(({ name }) => name as string);
  }
}
