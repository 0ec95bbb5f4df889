/** Files that programs derive from other files, or in which they remember how a folder was shown. */
const CACHES = /\/(\.DS_Store|Thumbs\.db|[^/]+\.pyc|\.git\/FETCH_HEAD)$/;

/** Returns whether the name of a file alone shows that it holds no work of the user. */
export function hasCacheName(path: string): boolean {
  return CACHES.test(path);
}

export function isCacheFolder(path: string): boolean {
  return path.endsWith('/__pycache__');
}
