import { realpathSync, statSync } from 'node:fs';
import { lstat, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { CodedError } from '../../../runtime/coded-error.ts';
import { systemReason } from '../../../runtime/files/file-problem.ts';
import { forEachAtOnce } from '../../../runtime/for-each-at-once.ts';
import { compareNames } from '../../../runtime/text/name-order.ts';
import { PeerError } from '../../base/peer-error.ts';
import { isWithin } from './allowed-folders.ts';
import { visibleEntries } from './folder-contents.ts';

export interface FolderListing {
  readonly path: string;
  /** Folders first, then files, each ordered by name. */
  readonly entries: Entry[];
  /** False if the folder has more than MAX_ENTRIES entries. */
  readonly isComplete: boolean;
}

interface Entry {
  readonly name: string;
  readonly kind: 'file' | 'folder';
  readonly size: number | null;
  /** Unix time in milliseconds. */
  readonly modified: number;
}

/** Maximum number of concurrent `lstat` calls. */
const MAX_CONCURRENT_STATS = 16;

/** The share folder does not exist or cannot be read. */
export class ShareFolderError extends CodedError<'NO_SHARE_FOLDER'> {
  override readonly name = 'ShareFolderError';

  constructor(message: string, options?: ErrorOptions) {
    super('NO_SHARE_FOLDER', message, options);
  }
}

/**
 * A folder that pages may browse and share from. Paths that leave it, or lead through any link, are treated as if they
 * did not exist, so pages learn nothing about files elsewhere.
 */
export class ShareFolder {
  /** Absolute, without links. */
  readonly path: string;

  /** @throws {ShareFolderError} */
  constructor(path: string) {
    let reason = 'it is not a folder';
    try {
      this.path = realpathSync(path);
      if (statSync(this.path).isDirectory()) return;
    } catch (error) {
      reason = systemReason(error as Error);
    }
    throw new ShareFolderError(`cannot share from ${path}: ${reason}; choose another folder`);
  }

  /**
   * Returns the absolute path of an entry.
   * @param entry a relative path with slashes; empty for the folder itself
   * @throws {PeerError} NOT_FOUND
   */
  async resolve(entry: string): Promise<string> {
    const wanted = join(this.path, entry);
    const found = await realpath(wanted).catch(() => undefined);
    if (entry.includes('\0') || found !== wanted || !this.contains(found)) throw notFound(entry);
    return found;
  }

  /** Returns whether the path is this folder or inside it. @param path absolute, without links */
  contains(path: string): boolean {
    return isWithin(this.path, path);
  }

  /** Lists the files and folders of an entry. @throws {PeerError} NOT_FOUND if it is not a readable folder */
  async list(entry: string): Promise<FolderListing> {
    const folder = await this.resolve(entry);
    const { found, isComplete } = await visibleEntries(folder, (each) => each.isFile() || each.isDirectory()).catch(
      (error) => {
        throw error.code === 'ENOENT' || error.code === 'ENOTDIR' ? notFound(entry) : unreadable(entry, error);
      },
    );
    const entries: Entry[] = [];
    await forEachAtOnce(found, MAX_CONCURRENT_STATS, async (name) => {
      // Skip entries that were just deleted, or whose names are not valid UTF-8.
      const stats = await lstat(join(folder, name)).catch(() => undefined);
      if (!stats) return;
      const modified = Math.round(stats.mtimeMs);
      if (stats.isFile()) entries.push({ name, kind: 'file', size: stats.size, modified });
      else if (stats.isDirectory()) entries.push({ name, kind: 'folder', size: null, modified });
    });
    return { path: entry, entries: entries.sort(byKindAndName), isComplete };
  }
}

function byKindAndName(a: Entry, b: Entry): number {
  if (a.kind !== b.kind) return a.kind === 'folder' ? -1 : 1;
  return compareNames(a.name, b.name);
}

function notFound(entry: string): PeerError {
  return new PeerError(
    'NOT_FOUND',
    entry === '' ? 'the folder is missing' : `there is no ${JSON.stringify(entry)} in this folder`,
  );
}

function unreadable(entry: string, cause: Error): PeerError {
  const what = entry === '' ? 'the folder' : JSON.stringify(entry);
  return new PeerError('NOT_FOUND', `${what} cannot be read: ${systemReason(cause)}`, { cause });
}
