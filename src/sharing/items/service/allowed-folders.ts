import { lstat, realpath } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join, relative, sep } from 'node:path';
import { compareNames } from '../../../runtime/text/name-order.ts';
import { PeerError } from '../../base/peer-error.ts';
import { freeBytes, visibleEntries } from './folder-contents.ts';

export interface AllowedFoldersOptions {
  /** The folders that downloads may go to, with those inside them. */
  readonly downloads: readonly string[];
  readonly uploads: string;
  /** If set, the peer reads only this folder, the downloads and the uploads. */
  readonly share: string | undefined;
}

/** Returns whether a request comes from a program of the peer's own user. */
export type IsOwner = () => Promise<boolean>;

/** Decides which paths requests may make the peer read or write. Links are resolved first. */
export class AllowedFolders {
  readonly #options: AllowedFoldersOptions;

  constructor(options: AllowedFoldersOptions) {
    this.#options = options;
  }

  /**
   * Checks the target folder of a download. A program of the peer's own user may name any folder, as it could write there itself,
   * unless the peer has a share folder. Everybody else is confined to the download folders. Hidden folders in them are refused,
   * because programs run or obey files there (`.git/hooks`, `.config/autostart`).
   * @param folder an absolute path, which need not exist yet
   * @returns the folder; with links resolved if it is inside a download folder
   * @throws {PeerError} BAD_REQUEST, NOT_ALLOWED
   */
  async toWrite(folder: string, isOwner: IsOwner): Promise<string> {
    const found = await this.#inDownloads(folder);
    if (found !== undefined) return found;
    if (await this.#isFree(isOwner)) return folder;
    throw this.#outsideDownloads();
  }

  /** Lists the folders inside a download folder or one inside it, and the free space there. @throws {PeerError} as `toWrite` */
  async list(folder: string): Promise<{ path: string; folders: string[]; freeBytes: number | null }> {
    const path = await this.#inDownloads(folder);
    if (path === undefined) throw this.#outsideDownloads();
    // It need not exist yet.
    const { found } = await visibleEntries(path, (each) => each.isDirectory()).catch(() => ({ found: [] }));
    return { path, folders: found.sort(compareNames), freeBytes: await freeBytes(path) };
  }

  async #inDownloads(folder: string): Promise<string | undefined> {
    requireAbsolute(folder, 'folder');
    const found = await resolveLinks(folder);
    for (const root of this.#options.downloads) {
      const way = found && (await wayFrom(root, found));
      if (way !== undefined && !way.split(sep).some((name) => name.startsWith('.'))) return found;
    }
    return undefined;
  }

  #outsideDownloads(): PeerError {
    const { downloads } = this.#options;
    return new PeerError(
      'NOT_ALLOWED',
      `downloads must go to ${downloads.join(' or ')} or a folder inside it that is not hidden; to use another folder, start the peer with --downloads`,
    );
  }

  /**
   * Checks a file or folder that the peer is to read. Returns it with links resolved if there is a share folder, else unchanged.
   * @param path an absolute path
   * @param field the name of the request field, for error messages
   * @throws {PeerError} BAD_REQUEST, NOT_ALLOWED
   */
  async toRead(path: string, field = 'path'): Promise<string> {
    const { share, downloads, uploads } = this.#options;
    requireAbsolute(path, field);
    if (share === undefined) return path;
    const found = await resolveLinks(path);
    if (found !== undefined) {
      for (const folder of [share, ...downloads, uploads])
        if ((await wayFrom(folder, found)) !== undefined) return found;
    }
    throw new PeerError(
      'NOT_ALLOWED',
      `this peer may read only its share folder ${share}, its downloads and its uploads; to share from elsewhere, restart it with another --share-folder`,
    );
  }

  /**
   * Checks the path of a torrent file as `toRead` does. A program that may name any folder may also give a path relative to the
   * folder in which the peer was started.
   * @throws {PeerError} BAD_REQUEST, NOT_ALLOWED
   */
  async toReadTorrent(path: string, isOwner: IsOwner): Promise<string> {
    return (await this.#isFree(isOwner)) ? path : await this.toRead(path, 'content');
  }

  async #isFree(isOwner: IsOwner): Promise<boolean> {
    return this.#options.share === undefined && (await isOwner());
  }
}

/** Returns whether `path` is `folder` or inside it. Both must be absolute and without links. */
export function isWithin(folder: string, path: string): boolean {
  const way = relative(folder, path);
  return way !== '..' && !way.startsWith(`..${sep}`) && !isAbsolute(way);
}

/** Returns the relative path from a folder to a path without links; undefined if it is not inside. */
async function wayFrom(folder: string, path: string): Promise<string | undefined> {
  const root = await resolveLinks(folder);
  return root !== undefined && isWithin(root, path) ? relative(root, path) : undefined;
}

/** Refuses relative paths: the client does not know in which folder the peer was started. @throws {PeerError} BAD_REQUEST */
export function requireAbsolute(path: string, field: string): void {
  if (!isAbsolute(path)) throw new PeerError('BAD_REQUEST', `body: ${field} must be an absolute path`);
}

/**
 * Resolves links, even if the last parts of the path do not exist yet. Returns undefined for a link that is broken or unreadable.
 */
async function resolveLinks(path: string): Promise<string | undefined> {
  try {
    return await realpath(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || dirname(path) === path) return undefined;
  }
  const isLink = await lstat(path).then(
    () => true,
    () => false,
  );
  const parent = isLink ? undefined : await resolveLinks(dirname(path));
  return parent === undefined ? undefined : join(parent, basename(path));
}
