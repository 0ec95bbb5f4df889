// A network disk keeps a deleted file while it is open, and so also its folder. The next version needs the name of that
// folder. So whatever stays behind gets a name that nothing needs, and a later update deletes it.

import { rmdirSync, unlinkSync } from 'node:fs';
import { isDeletedName } from '../../../peer/disk/deleted-names.ts';
import { lstat, unlock } from '../../../peer/disk/real-tree.ts';
import { codeOf, orNothing } from '../../../peer/disk/system-errors.ts';
import { renamePatientlySync } from '../../../runtime/files/rename-patiently.ts';
import { isOnSmbShare } from '../../../runtime/files/smb-share.ts';
import { asBytes, namesIn, raw } from './raw-names.ts';

const NAME = /^trash-(\d+)$/;

/** Deletes the entries below one of this peer's hidden folders. Its methods take paths as bytes (raw-names.ts). */
export class Trash {
  readonly #folder: string;
  #isOnSmbShare: boolean | undefined;
  /** That of the last name. */
  #number: number | undefined;

  constructor(folder: string) {
    this.#folder = asBytes(folder);
  }

  removeFile(path: string): void {
    this.#isOnSmbShare ??= isOnSmbShare(raw(this.#folder));
    // On SMB, a deleted file keeps its name while it is open, and can no longer be renamed.
    if (this.#isOnSmbShare) deleteWhatIsPossible(this.#take(path));
    else unlinkSync(raw(path));
  }

  /** @throws the system's error, ENOTEMPTY if it has more than deleted files */
  removeFolder(path: string): void {
    try {
      rmdirSync(raw(path));
    } catch (error) {
      if (codeOf(error) !== 'ENOTEMPTY' || !namesIn(path).every(isDeletedName)) throw error;
      deleteWhatIsPossible(this.#take(path));
    }
  }

  /** Deletes what has been closed since. It never fails. */
  empty(): void {
    for (const name of this.#names()) deleteWhatIsPossible(`${this.#folder}/${name}`);
  }

  #names(): string[] {
    return orNothing(() => namesIn(this.#folder).filter((name) => NAME.test(name))) ?? [];
  }

  #take(path: string): string {
    // On SMB, only a listing shows the names that deleted files still hold.
    this.#number ??= Math.max(0, ...this.#names().map((name) => Number(NAME.exec(name)![1])));
    const taken = `${this.#folder}/trash-${++this.#number}`;
    renamePatientlySync(raw(path), raw(taken));
    return taken;
  }
}

/** Deletes a tree, except for the entries that the disk keeps. @param path as bytes */
export function deleteWhatIsPossible(path: string): void {
  orNothing(() => {
    const stats = lstat(raw(path));
    if (!stats?.isDirectory()) return unlinkSync(raw(path));
    unlock(raw(path), stats);
    for (const name of namesIn(path)) deleteWhatIsPossible(`${path}/${name}`);
    rmdirSync(raw(path));
  });
}
