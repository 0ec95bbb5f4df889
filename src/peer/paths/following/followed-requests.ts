import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { makeFolder } from '../../../runtime/make-folder.ts';
import { PRIVATE_FOLDER } from '../../../runtime/private-files.ts';
import { replaceFile } from '../../../runtime/replace-file.ts';

const FOLDER = 'followed';
/** Another format gets another ending, so releases never touch each other's files. */
const ENDING = '.v1';
const KEY_DIGITS = 64;

/** What the user asked to follow, and where. */
export interface FollowRequest {
  readonly text: string;
  readonly folder: string;
  readonly saveAs: string | undefined;
}

/** What became of a request. */
export interface Outcome {
  readonly key: string;
  readonly savedAs: string;
}

/**
 * Lets the same command continue a followed folder without a search. Its sha1 may be that of a version that nobody has any more, the
 * publisher may be away, and a stranger may use the name by now. Each request has a file of its own, because several commands may
 * use the folder at a time.
 */
export class FollowedRequests {
  readonly #folder: string;

  constructor(dataFolder: string) {
    this.#folder = join(dataFolder, FOLDER);
  }

  async recall(request: FollowRequest): Promise<Outcome | undefined> {
    const text = await readFile(this.#fileOf(request), 'utf8').catch(() => '');
    return text.length > KEY_DIGITS ? { key: text.slice(0, KEY_DIGITS), savedAs: text.slice(KEY_DIGITS) } : undefined;
  }

  /** @throws the system's error */
  async remember(request: FollowRequest, { key, savedAs }: Outcome): Promise<void> {
    makeFolder(this.#folder, PRIVATE_FOLDER);
    await replaceFile(this.#fileOf(request), key + savedAs, { hasOtherWriters: true });
  }

  #fileOf({ text, folder, saveAs }: FollowRequest): string {
    return join(this.#folder, hash('sha1', JSON.stringify([text, folder, saveAs])) + ENDING);
  }
}
