import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';

const FOLDER = 'senders';

/**
 * The keys of the sent folders whose sender has signed a channel, as empty files in the data folder. Release 0.3.0
 * signs none, so without this list anybody could pass a version on by posing as that release.
 */
export class SigningSenders {
  readonly #folder: string;

  constructor(dataFolder: string) {
    this.#folder = join(dataFolder, FOLDER);
  }

  /** @param key of a version, 64 digits */
  has(key: string): boolean {
    return existsSync(join(this.#folder, key));
  }

  /** @throws the system's error */
  async add(key: string): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: PRIVATE_FOLDER });
    await writeFile(join(this.#folder, key), '');
  }
}
