// Records what a scan must keep on this machine: the items that arrive by `send`, and the paths that commands exclude. It also holds
// the shares that were scanned too early, before the list of private paths (../../peer/disk/tree/private-paths.ts) or before an exclusion.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { FileTable } from '../../bittorrent/files/file-table.ts';
import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import type { PrivacyGuard } from '../../peer/content/content-announces.ts';
import { type Place, pathOfPlace } from '../../peer/disk/place.ts';
import type { ExcludedPaths } from '../../peer/disk/tree/excluded-paths.ts';
import type { OwnData } from '../../peer/disk/tree/own-data.ts';
import type { ReceivedLog } from '../../peer/disk/tree/received-items.ts';
import type { LeftOut, ScanChoices } from '../../peer/disk/tree/source.ts';
import { toStoreError } from '../../peer/store/messages/storage-messages.ts';
import type { Storage } from '../../peer/store/storage.ts';
import type { Problem } from '../../peer/swarm/download-status.ts';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import { makePrivate } from '../../runtime/files/private-files.ts';
import { replaceFile } from '../../runtime/files/replace-file.ts';
import { Queue } from '../../runtime/queue.ts';
import type { Scope } from '../../runtime/scope.ts';
import { reasonToHold } from './reason-to-hold.ts';

/** In the folder of the peer. It has the reason for each held sha1. Without it, the stored shares have not been checked yet. */
const HELD_FILE = 'held-shares.1';
/** The code of the problem. */
export const HELD = 'PRIVATE_FILES';

export class PrivateFiles implements PrivacyGuard {
  readonly #file: string;
  readonly #dataFolder: string;
  readonly #own: OwnData | undefined;
  readonly #scope: Scope;
  readonly #writes = new Queue();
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

  async holdOf(sha1: string, path: string, { files, isFolder, sent }: TorrentInfo): Promise<Problem | undefined> {
    const message =
      this.#held[sha1] ?? (isFolder ? await this.laterExclusion(path, files, sent !== undefined) : undefined);
    return message === undefined ? undefined : { code: HELD, message };
  }

  /** Returns why these files of a folder must not leave, if the last command of their kind has excluded one of them. Never rejects. */
  async laterExclusion(path: string, files: FileTable, isSent: boolean): Promise<string | undefined> {
    try {
      const excluded = (await (await this.#openExcluded())?.of(path, isSent)) ?? [];
      const found = excluded.filter((each) => files.has(`${files.top}/${each}`));
      return found.length > 0 ? reasonToHold('files that you have excluded since', { path, isSent, found }) : undefined;
    } catch (error) {
      return (error as Error).message;
    }
  }

  /** Call this with the scan of a command, before its content is added. Never rejects. @param path absolute */
  async noteExcluded(path: string, leftOut: readonly LeftOut[], choices: ScanChoices): Promise<void> {
    const note = async () => await (await this.#openExcluded())?.note(path, leftOut, choices);
    await this.#writes.run(note).catch((error) => {
      this.#scope.logger.warn(`cannot remember what is excluded from ${path}: ${fileProblem(error)}`);
    });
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
    this.#log ??= import('../../peer/disk/tree/received-items.ts').then(
      ({ ReceivedLog }) => new ReceivedLog(userFolder),
    );
    return this.#log;
  }

  /** Many peers only receive. */
  async #openExcluded(): Promise<ExcludedPaths | undefined> {
    const [userFolder] = this.#own?.receivers ?? [];
    if (userFolder === undefined) return undefined;
    const { ExcludedPaths } = await import('../../peer/disk/tree/excluded-paths.ts');
    return new ExcludedPaths(userFolder);
  }

  /** After a failure, the next start checks again, and holds rather too much. */
  async #save(): Promise<void> {
    await replaceFile(this.#file, JSON.stringify(this.#held), { isPrivate: true }).catch((error) => {
      this.#scope.logger.warn(`cannot write ${this.#file}: ${fileProblem(error)}`);
    });
  }
}
