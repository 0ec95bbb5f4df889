import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SeedingNotes } from '../../../api/publishing/path-publisher.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { lastingFolder } from '../../../sharing/base/data-folder/peer-folder.ts';

/**
 * The items that `publish` has added to the user's peer: an empty file for each ID. A path that the user removes and shares
 * again has a new ID, so an old note does no harm.
 */
export class StoredSeedingNotes implements SeedingNotes {
  readonly #folder: string;

  /** @param data as `--data` */
  constructor(data: string | undefined) {
    this.#folder = join(lastingFolder(data), 'published');
  }

  /** False if `publish` has never used this peer. */
  get exist(): boolean {
    return existsSync(this.#folder);
  }

  has(id: string): boolean {
    return existsSync(join(this.#folder, id));
  }

  add(id: string): void {
    makeFolder(this.#folder, PRIVATE_FOLDER);
    writeFileSync(join(this.#folder, id), '');
  }

  delete(id: string): void {
    removeFile(join(this.#folder, id));
  }
}
