// What the list of private paths (../disk/tree/private-paths.ts) needs from a running peer: it records what arrives by `send`, and it
// holds the stored shares that were made without that list.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import { makePrivate } from '../../runtime/files/private-files.ts';
import { replaceFile } from '../../runtime/files/replace-file.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { PrivacyGuard } from '../content/content-announces.ts';
import type { OwnData } from '../disk/tree/own-data.ts';
import type { ReceivedLog } from '../disk/tree/received-items.ts';
import { type Place, pathOfPlace } from '../disk/work-folders/place.ts';
import type { Storage } from '../store/storage.ts';
import { toStoreError } from '../store/storage-messages.ts';
import type { Problem } from '../swarm/download-status.ts';

/** In the folder of the peer. It has the reason for each held sha1. Without it, the stored shares have not been checked yet. */
const HELD_FILE = 'held-shares.1';

export class PrivateFiles implements PrivacyGuard {
  readonly #file: string;
  readonly #dataFolder: string;
  readonly #own: OwnData | undefined;
  readonly #scope: Scope;
  #held: Record<string, string> = {};
  /** Loaded for the first item. */
  #log: Promise<ReceivedLog> | undefined;

  constructor(dataFolder: string, own: OwnData | undefined, scope: Scope) {
    this.#file = join(dataFolder, HELD_FILE);
    this.#dataFolder = dataFolder;
    this.#own = own;
    this.#scope = scope;
  }

  /** Call this before any stored content is opened. @throws {StoreError} */
  async restore(storage: Storage): Promise<void> {
    makePrivate(this.#file);
    const saved = await readFile(this.#file, 'utf8')
      .then(JSON.parse)
      .catch(() => undefined);
    this.#held = saved ?? {};
    if (saved || !this.#own) return;
    const stored = await storage.contents();
    if (stored.length > 0) {
      const { checkStored } = await import('./migrations/unchecked-shares.ts');
      const parts = { dataFolder: this.#dataFolder, own: this.#own, clock: this.#scope.clock };
      this.#held = await checkStored(stored, parts);
    }
    await this.#save();
  }

  holdOf(sha1: string): Problem | undefined {
    return sha1 in this.#held ? { code: 'PRIVATE_FILES', message: this.#held[sha1] } : undefined;
  }

  /** Call this when a scan has led to the sha1, so the user has named its private files. */
  async release(sha1: string): Promise<void> {
    if (!(sha1 in this.#held)) return;
    delete this.#held[sha1];
    await this.#save();
  }

  async noteArriving(place: Place): Promise<void> {
    const path = pathOfPlace(place);
    try {
      await (await this.#openLog())?.notePath(path);
    } catch (error) {
      const message = `cannot record that ${path} is private: ${fileProblem(error as Error)}; make room in the data folder, and resume it`;
      throw toStoreError({ code: 'UNWRITABLE', message });
    }
  }

  noteArrived(place: Place): void {
    const note = async () => {
      await this.noteArriving(place);
      await (await this.#openLog())?.noteIdentity(pathOfPlace(place));
    };
    // The record has its path already, and the user may just have moved it.
    this.#scope.spawn(() => note().catch((error) => this.#scope.logger.debug(error.message)));
  }

  #openLog(): Promise<ReceivedLog> | undefined {
    const [userFolder] = this.#own?.receivers ?? [];
    if (userFolder === undefined) return undefined;
    this.#log ??= import('../disk/tree/received-items.ts').then(({ ReceivedLog }) => new ReceivedLog(userFolder));
    return this.#log;
  }

  /** After a failure, the next start checks again, and holds rather too much. */
  async #save(): Promise<void> {
    await replaceFile(this.#file, JSON.stringify(this.#held), { isPrivate: true }).catch((error) => {
      this.#scope.logger.warn(`cannot write ${this.#file}: ${fileProblem(error)}`);
    });
  }
}
