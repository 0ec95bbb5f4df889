// Compares two versions by their manifests, without reading any file.

import { type Manifest, sharedPathOf } from './manifest.ts';

/** Sorted paths of files, links and folders. That of a folder ends with a slash. */
export interface TreeDifferences {
  readonly added: string[];
  readonly changed: string[];
  readonly removed: string[];
}

/** Times do not count. A file with bytes and no chunks counts as changed. */
export function differencesOf(earlier: Manifest, later: Manifest): TreeDifferences {
  const before = statesByPath(earlier);
  const after = statesByPath(later);
  const paths = [...after.keys()].sort();
  const isSame = (path: string) => after.get(path) !== undefined && after.get(path) === before.get(path);
  return {
    added: paths.filter((path) => !before.has(path)),
    changed: paths.filter((path) => before.has(path) && !isSame(path)),
    removed: [...before.keys()].filter((path) => !after.has(path)).sort(),
  };
}

/**
 * Returns whether two manifests have the same paths with the same chunks, in any order. False if a file with bytes has no chunks. Equal
 * chunks are a hint, and only piece hashes prove that the bytes are equal.
 */
export function haveSameChunks(one: Manifest, other: Manifest): boolean {
  const [ours, theirs] = [chunksByPath(one), chunksByPath(other)];
  return ours.size === theirs.size && ours.entries().every(([path, chunks]) => chunks && chunks === theirs.get(path));
}

/**
 * Returns whether a version has the same files as a file or folder inside another one, by their chunks.
 * @param inside its path there, with slashes; empty for the whole
 * @param ignored paths that do not count if they are only in `part`
 */
export function hasSameFilesAt(whole: Manifest, inside: string, part: Manifest, ignored: RegExp): boolean {
  const theirs = chunksByPath(whole);
  const joined = (path: string) => (inside && path ? `${inside}/${path}` : inside || path);
  const ours = [...chunksByPath(part)].filter(([path]) => theirs.has(joined(path)) || !ignored.test(path));
  const isInside = (path: string) => inside === '' || path === inside || path.startsWith(`${inside}/`);
  if ([...theirs.keys()].filter(isInside).length !== ours.length) return false;
  return ours.every(([path, chunks]) => chunks !== undefined && chunks === theirs.get(joined(path)));
}

function statesByPath(manifest: Manifest): Map<string, string | undefined> {
  const { info, modes, links, folders } = manifest;
  const states = chunksByPath(manifest);
  for (let index = 0; index < info.files.length; index++) {
    const path = sharedPathOf(info.files, index);
    const chunks = states.get(path);
    if (chunks) states.set(path, `${modes[index]} ${chunks}`);
  }
  for (const { path, target } of links) states.set(path.join('/'), `link ${target}`);
  for (const { path } of folders.slice(1)) states.set(`${path.join('/')}/`, 'folder');
  return states;
}

function chunksByPath({ info, chunks: { first, hashes } }: Manifest): Map<string, string | undefined> {
  const byPath = new Map<string, string | undefined>();
  for (let index = 0; index < info.files.length; index++) {
    if (!info.files.isStored(index)) continue;
    const length = info.files.lengthOf(index);
    const own = hashes.subarray(first[index], first[index + 1]);
    byPath.set(sharedPathOf(info.files, index), own.length > 0 || length === 0 ? `${length} ${own}` : undefined);
  }
  return byPath;
}
