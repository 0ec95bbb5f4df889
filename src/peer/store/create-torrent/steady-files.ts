// One file that vanishes or keeps changing must not stop the delivery of a folder. So each further try leaves out the
// files that have changed. Once a version is offered, no try takes new bytes: a later edit may be private.

import { Scope } from '../../../runtime/scope.ts';
import { companionsOf, databaseOf } from '../../disk/databases/database-files.ts';
import { differentFiles, type FoundFile, fileIn, withFiles } from '../../disk/tree/found-files.ts';
import { findSource, type ScanOptions, type Source, SourceError } from './source-files.ts';

export const MAX_TRIES = 5;
/** A file that changes again within this time gets no second chance. */
const QUIET_MS = 500;

/** The scans of one path for all tries of one command. */
export class SteadyFiles {
  /** Later tries have only files of this scan. */
  #chosen: Source | undefined;
  /** Paths inside the folder. */
  readonly #changed = new Set<string>();
  #tries = 0;
  #isOffered = false;

  /** A single file has no others that could still arrive. */
  get mayRetry(): boolean {
    return this.#tries < MAX_TRIES && this.#chosen !== undefined && this.#chosen.folders.length > 0;
  }

  get isRetry(): boolean {
    return this.#tries > 1;
  }

  get isOffered(): boolean {
    return this.#isOffered;
  }

  /** Call this once other machines can get a version. */
  noteOffered(): void {
    this.#isOffered = true;
  }

  /** Returns the files of the next try. @throws as `findSource`; {@link SourceError} CHANGED if none is left */
  async find(path: string, options: ScanOptions): Promise<Source> {
    this.#tries++;
    if (this.#tries === 2 && !this.#isOffered) await this.#chooseAgain(path, options);
    const present = await findSource(path, options);
    this.#chosen ??= present;
    return this.isRetry ? this.#withoutChanged(path, this.#chosen, present) : present;
  }

  /** A file that was saved only once can still take part. */
  async #chooseAgain(path: string, options: ScanOptions): Promise<void> {
    const { scope = Scope.root(), signal } = options;
    const again = await findSource(path, options);
    const vanished = differentFiles(this.#chosen!.files, again.files).filter((each) => !fileIn(again.files, each));
    // SQLite deletes a log after it has moved its data into the database.
    for (const each of vanished) if (databaseOf(each) === undefined) this.#changed.add(each);
    this.#chosen = again;
    // The next scan reports that it was cancelled.
    await scope.sleep(QUIET_MS, signal).catch(() => {});
  }

  #withoutChanged(path: string, chosen: Source, present: Source): Source {
    const changes = new Map<string, FoundFile | undefined>();
    for (const each of differentFiles(chosen.files, present.files)) {
      const before = fileIn(chosen.files, each);
      const now = fileIn(present.files, each);
      if (!before) continue;
      // A backup program or a new hard link changes only the state.
      if (now?.length === before.length && now.mtimeUs === before.mtimeUs) changes.set(each, now);
      else for (const member of withDatabase(each, chosen)) this.#changed.add(member);
    }
    for (const each of this.#changed) changes.set(each, undefined);
    const files = withFiles(chosen.files, changes);
    if (files.table.length === 0) {
      const message = `all files of ${path} have changed or vanished; try again when no program is writing to them`;
      this.#tries = MAX_TRIES;
      throw new SourceError('CHANGED', message);
    }
    const changed = [...this.#changed].map((each) => ({ path: each, reason: 'changed' as const }));
    const leftOut = [...chosen.leftOut, ...changed].sort((a, b) => (a.path < b.path ? -1 : 1));
    return { ...chosen, files, leftOut };
  }
}

/** A database and its logs are right only together. */
function withDatabase(path: string, { files }: Source): string[] {
  const database = databaseOf(path) ?? path;
  return [database, ...companionsOf(database)].filter((member) => fileIn(files, member));
}
