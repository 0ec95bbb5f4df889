import { isAbsolute, relative, resolve, sep } from 'node:path';
import { PeerError } from '../../../base/peer-error.ts';

/**
 * Returns the paths of `include` as the scan takes them: inside the shared folder, and with slashes.
 * @param root absolute
 * @throws {PeerError} BAD_REQUEST
 */
export function namedPaths(root: string, include: readonly string[] = []): string[] {
  return include.map((path) => {
    // An empty variable in a script must not lift every exclusion.
    const inside = path === '' ? undefined : pathInside(root, resolve(root, path));
    if (inside !== undefined) return inside;
    throw new PeerError('BAD_REQUEST', `"${path}" cannot be included; name a path inside ${root}`);
  });
}

/** Returns a path with slashes, which is empty for the folder itself; undefined if it is outside. */
export function pathInside(folder: string, path: string): string | undefined {
  const way = relative(folder, path);
  return way === '..' || way.startsWith(`..${sep}`) || isAbsolute(way) ? undefined : way.replaceAll(sep, '/');
}
