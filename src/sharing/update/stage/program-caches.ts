import { hasCacheName } from '../work-folders/cache-names.ts';
import type { LiveFiles, Seen } from './live-files.ts';

const GIT_INDEX = /\/\.git\/((modules|worktrees)\/.+\/)?index$/;
/** The extension with the tree that the index equals. Staging a change sets the count of its root to -1 (gitformat-index). */
const VALID_TREE = /TREE.{4}\0\d+ \d+\n/s;
const LONGEST_INDEX_BYTES = 64 * 1024 * 1024;

/** Returns whether programs rewrite the file at this path by themselves. */
export function isCachePath(path: string): boolean {
  return hasCacheName(path) || GIT_INDEX.test(path);
}

/** Returns whether a file holds no work of the user, however often a program rewrites it. A conflict needs no copy of it. */
export function isProgramCache(live: LiveFiles, path: string, seen: Seen): boolean {
  if (seen.kind !== 'file') return false;
  if (!GIT_INDEX.test(path) || seen.bytes > LONGEST_INDEX_BYTES) return hasCacheName(path);
  const bytes = Buffer.allocUnsafe(seen.bytes);
  if (!live.read(path, seen, 0, bytes)) return false;
  const text = bytes.toString('latin1');
  return !text.startsWith('DIRC') || VALID_TREE.test(text);
}
