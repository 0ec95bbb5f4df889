import { hash } from 'node:crypto';
import { lstatSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { databaseGuard } from '../../peer/disk/databases/overwritten-databases.ts';
import { requireFile, requireFolder } from '../../peer/disk/disk-errors.ts';
import { stateOf } from '../../peer/disk/file-identity.ts';
import { FileError } from '../../peer/disk/file-layer.ts';
import { FolderInUseError, lockFolder } from '../../peer/disk/folder-lock.ts';
import { requireClosed } from '../../peer/disk/open-files.ts';
import { renameIfFree } from '../../peer/disk/rename-file.ts';
import { isSameStored, type StoredState, storedState } from '../../peer/disk/stored-state.ts';
import { partName } from '../../peer/store/base/part-names.ts';
import { renamePatientlySync } from '../../runtime/files/rename-patiently.ts';
import { syncFolderAsync } from '../../runtime/files/sync-to-disk.ts';
import { UrlError } from './url-error.ts';

const TAG_DIGITS = 8;

/**
 * Holds all that is unfinished of one file, beside its final place. Its lock keeps other commands away from that path.
 * Methods throw `FileError`, or the system's error.
 */
export class UrlWorkFolder {
  readonly path: string;
  readonly #target: string;
  readonly #lock: { release(): void };

  /** Creates it if it is missing. @param target the final path @throws {UrlError} IN_USE */
  constructor(target: string) {
    this.#target = target;
    this.path = workFolderOf(target);
    const found = lstatSync(this.path, { throwIfNoEntry: false });
    if (found) requireFolder(this.path, found);
    // Anybody can put a folder into /tmp.
    if (found && ![process.geteuid?.() ?? found.uid, statSync(dirname(target)).uid].includes(found.uid)) {
      throw new FileError('FILE_EXISTS', this.path, `${this.path} belongs to another user; choose another folder`);
    }
    try {
      this.#lock = lockFolder(this.path);
    } catch (cause) {
      if (!(cause instanceof FolderInUseError)) throw cause;
      throw new UrlError('IN_USE', `another command downloads ${target}; wait for it, or choose another folder`, {
        cause,
      });
    }
  }

  /**
   * Gives a verified and synced file its name, and deletes the rest.
   * @param replaced the state of the existing file when the user allowed overwriting it
   * @throws {FileError} FILE_EXISTS, FILE_OPEN or DATABASE_OPEN
   */
  async finish(file: string, replaced: StoredState | undefined): Promise<StoredState> {
    const target = this.#target;
    const requireReplaceable = replaced && (await databaseGuard(() => false));
    if (requireReplaceable && isSameStored(replaced, fileStateAt(target))) {
      requireClosed(dirname(target), [basename(target)]);
      requireReplaceable(target, file);
      renamePatientlySync(file, target);
    } else if (!renameIfFree(file, target, undefined)) {
      throw inTheWay(target, 'has appeared or changed during the download');
    }
    const state = fileStateAt(target)!;
    await syncFolderAsync(dirname(target));
    await this.delete();
    return state;
  }

  async delete(): Promise<void> {
    // Windows deletes no open file.
    this.release();
    await rm(this.path, { recursive: true, force: true });
  }

  /** Can be called twice. */
  release(): void {
    this.#lock.release();
  }
}

/** Deletes what an unfinished download has left. @throws as `UrlWorkFolder` */
export async function deleteWorkFolder(target: string): Promise<void> {
  if (lstatSync(workFolderOf(target), { throwIfNoEntry: false })) await new UrlWorkFolder(target).delete();
}

/** Its name is that of a part, so it is never shared. */
export function workFolderOf(target: string): string {
  const name = basename(target);
  return join(dirname(target), partName(name, `url-${hash('sha1', name).slice(0, TAG_DIGITS)}`, 0));
}

export function isWorkFolder(path: string): boolean {
  return /\.url-[0-9a-f]{8}(?:-0)?\.swarmkeeper-part$/.test(path);
}

/** Returns undefined if nothing is there. @throws {FileError} if it is a link, or no regular file */
export function fileStateAt(path: string): StoredState | undefined {
  const stats = lstatSync(path, { bigint: true, throwIfNoEntry: false });
  if (stats) requireFile(path, stats);
  return stats && storedState(stateOf(stats));
}

export function inTheWay(path: string, why: string): FileError {
  return new FileError('FILE_EXISTS', path, `${path} ${why}; move it away`);
}
