import { isStorable, POSIX_PATHS, utf8Bytes } from '../../../bittorrent/torrent-paths.ts';
import { MAX_LINK_TARGET_BYTES } from './manifest.ts';

/** The folders in a folder by name, and its links as null. */
export type FolderTree = Map<string, FolderTree | null>;

/**
 * Returns whether a manifest may have this link. `..` may only leave a real folder: after another link, it could lead anywhere.
 * So if all links of a folder pass, no chain of them leads outside.
 * @param path of the link, inside the content's folder
 * @param root the entries of the content's folder
 */
export function staysInside(path: readonly string[], target: string, root: FolderTree): boolean {
  if (target === '' || target.startsWith('/') || utf8Bytes(target) > MAX_LINK_TARGET_BYTES) return false;
  // The way from the content's folder. Its last step has entries only if all steps are real folders.
  const way: (FolderTree | null | undefined)[] = [root];
  for (const name of path.slice(0, -1)) way.push(way.at(-1)?.get(name));
  for (const name of target.split('/')) {
    if (name === '' || name === '.') continue;
    if (name === '..') {
      if (!way.pop() || way.length === 0) return false;
    } else {
      if (!isStorable(name, POSIX_PATHS)) return false;
      way.push(way.at(-1)?.get(name));
    }
  }
  return true;
}
