import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { isDeletedName } from './deleted-names.ts';

/**
 * Returns whether a folder has at least one file, and none besides these. A folder that cannot be read may hold anything.
 * @param name stands for the folder in `paths`, which have slashes
 */
export function hasOnlyFiles(top: string, name: string, paths: Pick<ReadonlySet<string>, 'has'>): boolean {
  let hasFile = false;
  const isKnown = (folder: string, path: string): boolean =>
    readdirSync(folder, { withFileTypes: true }).every((entry) => {
      if (isDeletedName(entry.name)) return true;
      hasFile ||= entry.isFile();
      const inner = `${path}/${entry.name}`;
      return entry.isDirectory() ? isKnown(join(folder, entry.name), inner) : !entry.isFile() || paths.has(inner);
    });
  try {
    return isKnown(top, name) && hasFile;
  } catch {
    return false;
  }
}
