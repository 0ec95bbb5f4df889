// Reading causes events too: Windows reports a new time of last access, and SQLite creates and deletes files beside a
// database. An `lstat` distinguishes such an event from a change.

import { type BigIntStats, lstatSync } from 'node:fs';
import { join } from 'node:path';
import { isScratchFile } from '../../../peer/disk/databases/database-files.ts';
import { stateOf } from '../../../peer/disk/file-identity.ts';
import { isSameState } from '../../../peer/disk/file-layer.ts';
import { orNothing } from '../../../peer/disk/system-errors.ts';
import { stampOf } from '../../../peer/disk/tree/found-entries.ts';
import { fileIn } from '../../../peer/disk/tree/found-files.ts';
import type { FoundFile, Source } from '../../../peer/disk/tree/source.ts';

export class ScannedStates {
  readonly #source: Source;
  /** By path. Made for the first event that names a folder. */
  #folderStamps: ReadonlyMap<string, string | undefined> | undefined;

  constructor(source: Source) {
    this.#source = source;
  }

  /** Returns whether a new scan would certainly find the same at this path. A folder's files have their own events. */
  isCurrent(path: string): boolean {
    const { folder, name, files } = this.#source;
    const fullPath = join(folder, name, path);
    const stats = orNothing(() => lstatSync(fullPath, { bigint: true }));
    if (stats?.isDirectory()) return this.#hasFolder(path, stats);
    if (stats && !stats.isFile()) return false;
    const file = fileIn(files, path);
    if (file) return stats !== undefined && isUnchanged(file, stats);
    return isScratchFile(fullPath, Number(stats?.size ?? 0));
  }

  #hasFolder(folder: string, stats: BigIntStats): boolean {
    this.#folderStamps ??= new Map(this.#source.folders.map(({ path, stamp }) => [path.join('/'), stamp]));
    // Windows also names a folder whenever a companion comes or goes, and its folders have no mode that could change.
    if (process.platform === 'win32') return this.#folderStamps.has(folder);
    return this.#folderStamps.get(folder) === stampOf(stats);
  }
}

function isUnchanged({ state, isSettled }: FoundFile, stats: BigIntStats): boolean {
  return isSettled && isSameState(state, stateOf(stats));
}
