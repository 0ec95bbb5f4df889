import { isStorable, POSIX_PATHS, utf8Bytes } from '../../../bittorrent/torrent-paths.ts';
import { MAX_LINK_TARGET_BYTES } from './manifest.ts';

/**
 * Returns whether a manifest may have this link. `..` may only leave a real folder: after another link, it could lead anywhere.
 * So if all links of a folder pass, no chain of them leads outside.
 * @param path of the link, inside the content's folder
 * @param isFolder whether the content has a real folder at a path
 */
export function staysInside(
  path: readonly string[],
  target: string,
  isFolder: (path: readonly string[]) => boolean,
): boolean {
  if (target === '' || target.startsWith('/') || utf8Bytes(target) > MAX_LINK_TARGET_BYTES) return false;
  const at = path.slice(0, -1);
  let isReal = true;
  for (const name of target.split('/')) {
    if (name === '' || name === '.') continue;
    if (name === '..') {
      if (!isReal || at.pop() === undefined) return false;
    } else {
      if (!isStorable(name, POSIX_PATHS)) return false;
      at.push(name);
      isReal &&= isFolder(at);
    }
  }
  return true;
}
