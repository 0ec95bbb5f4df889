import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import { replaceFile } from '../../runtime/files/replace-file.ts';
import type { Logger } from '../../runtime/logger.ts';
import { decodeProfiles, type MemberProfile } from './profile-codec.ts';

export const PROFILES_FILE = 'member-profiles.json';

/**
 * Returns the profiles in a data folder, that of its own instance first; undefined if a newer release wrote them. A missing or damaged
 * file counts as empty, because the members tell each other everything again.
 */
export function readProfiles(folder: string): MemberProfile[] | undefined {
  try {
    return decodeProfiles(readFileSync(join(folder, PROFILES_FILE), 'utf8'));
  } catch {
    return [];
  }
}

/** Keeps the profiles in the data folder. The log thread never waits for the disk, so they are written in the background. */
export class ProfileFile {
  /** The content when the instance started. */
  readonly stored: readonly MemberProfile[];
  readonly #path: string;
  readonly #logger: Logger;
  readonly #isOfNewerRelease: boolean;
  #latest = '';
  #writing: Promise<void> = Promise.resolve();

  constructor(folder: string, logger: Logger) {
    const stored = readProfiles(folder);
    this.stored = stored ?? [];
    this.#isOfNewerRelease = stored === undefined;
    this.#path = join(folder, PROFILES_FILE);
    this.#logger = logger;
  }

  /** Writes the text unless it is unchanged. A failure is only logged. @param text from `encodeProfiles` */
  save(text: string): void {
    if (this.#isOfNewerRelease || text === this.#latest) return;
    this.#latest = text;
    this.#writing = this.#writing.then(() => this.#write(text));
  }

  /** Resolves when all writes so far have ended. */
  saved(): Promise<void> {
    return this.#writing;
  }

  async #write(text: string): Promise<void> {
    if (text !== this.#latest) return;
    try {
      await replaceFile(this.#path, text);
    } catch (error) {
      this.#logger.info(`cannot store the names of the instances in ${this.#path}: ${fileProblem(error as Error)}`);
    }
  }
}
