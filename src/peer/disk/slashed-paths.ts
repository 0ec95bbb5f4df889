// Paths here have slashes, and begin with the name of the content in its download folder. So a single file is changed like a file in
// a folder.

/** Returns '' for the content's own file or folder. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}

/** Returns these paths and the folders that contain them, without the download folder. */
export function withParents(paths: Iterable<string>): Set<string> {
  const all = new Set<string>();
  for (const path of paths) for (let at = path; at !== '' && !all.has(at); at = parentOf(at)) all.add(at);
  return all;
}
