// Gives each version of a path its number. All peers of a user share these files, without a lock: the last version of
// each key is in `ab/abcd...ef.NUMBER`. Creating that file fails if another process has taken the number.

import { type FileHandle, mkdir, open, readdir, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import {
  encodeVersion,
  isSameContent,
  MAX_VERSION_NUMBER,
  parseVersion,
  signVersion,
  succession,
  type Version,
  type VersionedContent,
} from '../../../peer/base/versions/version.ts';
import type { SigningKey } from '../../../runtime/ed25519.ts';
import { PRIVATE_FILE, PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { syncFolderAsync } from '../../../runtime/files/sync-to-disk.ts';
import type { Scope } from '../../../runtime/scope.ts';

/** The folder in the folder of the user's peers. */
export const VERSIONS_FOLDER = 'versions';
/**
 * Trackers order the contents of a path by a time: the path's epoch plus the number. The epoch is fixed at the first
 * version, this far ahead, so that it follows a share without a version, whose time is that of a clock that may be
 * fast. Trackers accept twice as much.
 */
export const EPOCH_LEAD_MS = 12 * 60 * 60 * 1_000;
/** Each attempt but the last fails only because another process succeeded. */
const MAX_ATTEMPTS = 100;

/** The highest number that is taken. Its version is undefined if there is none, or if its file is damaged. */
interface Last {
  readonly number: number;
  readonly version: Version | undefined;
}

export class VersionCounter {
  readonly #folder: string;
  readonly #scope: Scope;
  /** The last versions that could not be written, by key. */
  readonly #unsaved = new Map<string, Version>();

  constructor(folder: string, scope: Scope) {
    this.#folder = folder;
    this.#scope = scope;
  }

  /**
   * Returns the path's last version if it has this content, and otherwise the next one. If the disk fails, the number
   * is only kept in memory, and the log says so.
   * @param known a genuine version of the path from elsewhere, in case the files were lost or restored from a backup
   * @param taken a new version gets a number above this one
   */
  async next(signer: SigningKey, content: VersionedContent, known?: Version, taken = 0): Promise<Version> {
    const key = Buffer.from(signer.publicKey).toString('hex');
    for (let attempt = 1; ; attempt++) {
      const { number, version: last } = await this.#last(key);
      const isKnownAhead = known && (known.number > number || (last && succession(last, known) === 'conflict'));
      if (last && !isKnownAhead && isSameContent(last, content)) return last;
      const isKnownRight = known && known.number > number && isSameContent(known, content);
      const version = isKnownRight
        ? known
        : signVersion(signer, {
            ...content,
            number: Math.min(MAX_VERSION_NUMBER, Math.max(number, known?.number ?? 0, taken) + 1),
            epochMs:
              Math.max(last?.epochMs ?? 0, known?.epochMs ?? 0) ||
              Math.max(1, this.#scope.clock.unixMs() + EPOCH_LEAD_MS),
          });
      try {
        if (await this.#take(version)) return version;
        if (attempt === MAX_ATTEMPTS) throw new Error('other processes keep taking the next number');
      } catch (error) {
        this.#scope.logger.warn(`cannot save the number of a version in ${this.#folder}: ${(error as Error).message}`);
        this.#unsaved.set(key, version);
        return version;
      }
    }
  }

  /** Returns the last version that a peer of this user has given out, if it is later than this one. */
  async later({ key, number }: Pick<Version, 'key' | 'number'>): Promise<Version | undefined> {
    const last = await this.#last(key);
    return last.number > number ? last.version : undefined;
  }

  async #last(key: string): Promise<Last> {
    const number = Math.max(0, ...(await this.#numbersOf(key)));
    const unsaved = this.#unsaved.get(key);
    if (unsaved && unsaved.number >= number) return { number: unsaved.number, version: unsaved };
    const bytes = number === 0 ? undefined : await readFile(this.#fileOf(key, number)).catch(() => undefined);
    const version = bytes && parseVersion(bytes);
    return { number, version: version?.key === key && version.number === number ? version : undefined };
  }

  /** @returns false if another process was quicker */
  async #take(version: Version): Promise<boolean> {
    const { key, number } = version;
    const path = this.#fileOf(key, number);
    const file = await this.#create(path);
    if (!file) return false;
    try {
      await file.writeFile(encodeVersion(version));
      // The name may have been free only because another process has used it and moved on. Check that before the sync.
      // During a sync, other processes take the next numbers, so a later check could make all of them retry forever.
      const numbers = await this.#numbersOf(key);
      if (numbers.some((other) => other > number)) return false;
      // Most paths never get a second version, and should not wait for the disk. A lost number is repaired like a lost
      // counter.
      if (number > 1) {
        await file.sync();
        await syncFolderAsync(dirname(path));
      }
      for (const other of numbers) if (other < number) await rm(this.#fileOf(key, other), { force: true });
      return true;
    } finally {
      await file.close();
    }
  }

  /** @returns false if the file exists */
  async #create(path: string): Promise<FileHandle | false> {
    const create = () => open(path, 'wx', PRIVATE_FILE).catch(unlessItExists);
    return await create().catch(async (error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
      for (const each of [this.#folder, dirname(path)]) await mkdir(each, PRIVATE_FOLDER).catch(unlessItExists);
      return await create();
    });
  }

  async #numbersOf(key: string): Promise<number[]> {
    const names = await readdir(dirname(this.#fileOf(key, 1))).catch(() => []);
    const endings = names.filter((name) => name.startsWith(`${key}.`)).map((name) => name.slice(key.length + 1));
    return endings.filter((each) => /^[1-9]\d*$/.test(each) && Number(each) <= MAX_VERSION_NUMBER).map(Number);
  }

  /** The subfolders keep each listing short for a user with thousands of paths. */
  #fileOf(key: string, number: number): string {
    return join(this.#folder, key.slice(0, 2), `${key}.${number}`);
  }
}

function unlessItExists(error: NodeJS.ErrnoException): false {
  if (error.code !== 'EEXIST') throw error;
  return false;
}
